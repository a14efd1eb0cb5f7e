//! `raft-play grade` for students who hand in their solutions of several tasks together.

use raft_play::types::VirtualTime;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::{Solution, TaskText};
use serde_json::json;

use super::grade::zip;
use crate::common::program::{Ran, folder_with, run};

const INCLUDED_TASKS: [&str; 3] = ["lost-value", "split-twice", "two-down"];

/// The teacher's tasks differ only in their goal. Waiting meets each goal.
fn task_with_goal(goal: &str) -> String {
    format!(
        r#"(title: "T", start: (nodes: 3), goals: ["{goal}"], questions: [(text: "How many?", right: "2")])"#
    )
}

fn solve(text: &TaskText, student: Option<&str>, answer: &str) -> String {
    let task = text.task(student).unwrap();
    let script = Script {
        task: Some(task.name.clone()),
        revision: task.revision,
        student: student.map(str::to_owned),
        start: Some(task.start_hash()),
        answers: vec![answer.to_owned()],
        until: Some(VirtualTime::from_nanos(1_000_000_000)),
        ..Script::default()
    };
    Solution::of(&task, script).text("").unwrap()
}

fn solve_included(task: &str, student: Option<&str>) -> String {
    solve(&TaskText::included(task).unwrap(), student, "2")
}

/// Returns a file for each included task. Its path is `prefix` and the name of the task.
fn three_solutions(prefix: &str, student: Option<&str>) -> Vec<(String, String)> {
    let to_file = |task| (format!("{prefix}{task}.ron"), solve_included(task, student));
    INCLUDED_TASKS.map(to_file).to_vec()
}

/// Requires this number of rows, each for a file `split-twice.ron` that has a grade and is no copy.
#[track_caller]
fn assert_graded_split_twice(ran: &Ran, row_count: usize) {
    let rows = ran.json();
    assert_eq!(rows.len(), row_count, "{}{}", ran.out, ran.error);
    for row in rows {
        assert!(
            row["file"].as_str().unwrap().ends_with("split-twice.ron"),
            "{row}"
        );
        assert_eq!(
            json!([row["faults"], row["duplicates"]]),
            json!([[], []]),
            "{row}"
        );
    }
}

#[test]
fn upload_with_three_solutions_gets_the_grade_of_this_task() {
    let nested = zip(&three_solutions("work/", Some("Anna")));
    let downloads = [
        zip(&three_solutions("Anna_1_assignsubmission_file/", Some("Anna"))),
        zip(&three_solutions("Anna_1_assignsubmission_file/", None)),
        zip(&three_solutions("anna_1_9_", Some("Anna"))),
        zip(&[("Anna_1_assignsubmission_file/all.zip", &nested)]),
        zip(&[("anna_1_9_all.zip", &nested)]),
    ];
    for download in downloads {
        let ran = run(
            folder_with(&[("class.zip", download)]),
            "grade split-twice class.zip --format json",
        );
        assert_graded_split_twice(&ran, 1);
        assert_eq!(ran.error.matches("another task").count(), 2, "{}", ran.error);
    }
}

#[test]
fn plain_folders_get_one_row_for_each_student() {
    for (prefixes, students) in [
        (["class/anna-", "class/ben-"], [Some("Anna"), Some("Ben")]),
        (["class/anna/", "class/ben/"], [Some("Anna"), Some("Ben")]),
        (["class/anna/", "class/ben/work/"], [None, None]),
    ] {
        let files = [0, 1]
            .map(|student| three_solutions(prefixes[student], students[student]))
            .concat();
        let ran = run(folder_with(&files), "grade split-twice class --format json");
        assert_graded_split_twice(&ran, 2);
    }
}

#[test]
fn attachment_beside_three_solutions_gets_no_row() {
    let mut files = [three_solutions("anna/", None), three_solutions("ben/", None)].concat();
    files.push(("anna/notes.pdf".to_owned(), "%PDF".to_owned()));
    let ran = run(
        folder_with(&[("class.zip", zip(&files))]),
        "grade split-twice class.zip --format json",
    );
    assert_graded_split_twice(&ran, 2);
}

#[test]
fn lone_solution_of_another_task_keeps_its_row() {
    let files = [
        ("class/anna/s.ron", solve_included("split-twice", Some("Anna"))),
        ("class/ben/s.ron", solve_included("two-down", Some("Anna"))),
        ("class/cem.ron", solve_included("two-down", None)),
        (
            "class/Dora_4_assignsubmission_file/s.ron",
            solve_included("two-down", None),
        ),
    ];
    let rows = run(folder_with(&files), "grade split-twice class --format json").json();
    let has_fault = |row: &serde_json::Value| row["faults"][0].is_string();
    assert_eq!(
        rows.iter().map(has_fault).collect::<Vec<_>>(),
        [true, false, true, true]
    );
}

/// Returns a Moodle class of one student, who had these tasks under these names. The teacher's task is
/// `hw1.ron`, and only the first solution has the right answer.
fn class_with_own_tasks(tasks: &[(&str, &str)]) -> tempfile::TempDir {
    let book = "Identifier,Full name,Grade,Maximum grade\nParticipant 1,Anna,,10\n";
    let mut files = vec![
        ("hw1.ron".to_owned(), task_with_goal("a leader")),
        ("book.csv".to_owned(), book.to_owned()),
    ];
    for (position, (name, goal)) in tasks.iter().enumerate() {
        let text = TaskText::of(task_with_goal(goal), name);
        let solution = solve(&text, Some("Anna"), if position == 0 { "2" } else { "3" });
        files.push((
            format!("class/Anna_1_assignsubmission_file/{}.ron", 9 - position),
            solution,
        ));
    }
    folder_with(&files)
}

#[test]
fn teachers_task_is_recognised_under_any_name() {
    for names in [
        ["hw1.ron", "hw2.ron"],
        ["handout1.ron", "handout2.ron"],
        ["hw2.ron", "hw1.ron"],
        ["hw1.ron"; 2],
    ] {
        let class = class_with_own_tasks(&[(names[0], "a leader"), (names[1], "term 1")]);
        let ran = run(class, "grade hw1.ron class --gradebook book.csv");
        assert!(
            ran.code == 0 && ran.out.contains("Anna,10.00"),
            "{names:?}: {}",
            ran.error
        );
    }
}

#[test]
fn every_format_grades_the_solution_of_this_task() {
    let class = class_with_own_tasks(&[("hw1.ron", "a leader"), ("hw2.ron", "term 1")]);
    for format in ["text", "json", "csv", "excel", "junit", "gradescope"] {
        let ran = run(&class, &format!("grade hw1.ron class --format {format}"));
        assert_eq!(ran.code, 0, "{format}: {}{}", ran.out, ran.error);
    }
}

#[test]
fn gradescope_takes_this_task_from_solutions_without_names() {
    let folder = folder_with(&three_solutions("submission/", None));
    let [all, one] = ["submission", "submission/split-twice.ron"]
        .map(|path| run(&folder, &format!("grade split-twice {path} --format gradescope")).out);
    assert_eq!(all, one);
}

#[test]
fn two_attempts_at_this_task_are_left_to_the_teacher() {
    let class = class_with_own_tasks(&[
        ("hw1.ron", "a leader"),
        ("hw2.ron", "term 1"),
        ("x/hw1.ron", "a leader"),
    ]);
    let error = &run(class, "grade hw1.ron class --format json").json()[0]["error"];
    assert!(
        error.as_str().unwrap().contains("9.ron is another solution"),
        "{error}"
    );
}

#[test]
fn upload_with_only_other_tasks_is_reported_as_an_error() {
    let files = three_solutions("class/Anna_1_assignsubmission_file/", Some("Anna"));
    let ran = run(folder_with(&files), "grade high-term class");
    assert!(
        ran.code == 2 && ran.error.contains("for other tasks"),
        "{}",
        ran.error
    );
}

#[test]
fn classmates_solution_of_this_task_is_found_as_a_copy() {
    let book = "Identifier,Full name,Grade,Maximum grade\nParticipant 1,Anna,,10\nParticipant 2,Ben,,10\n";
    let copied = solve_included("split-twice", Some("Anna"));
    let other_task = solve_included("two-down", Some("Ben"));
    let folder = folder_with(&[
        ("book.csv", book),
        ("class/Anna_1_assignsubmission_file/s.ron", &copied),
        ("class/Ben_2_assignsubmission_file/s.ron", &copied),
        ("class/Ben_2_assignsubmission_file/t.ron", &other_task),
    ]);
    let ran = run(folder, "grade split-twice class --gradebook book.csv");
    assert!(ran.error.contains("is of the same student"), "{}", ran.error);
    assert!(ran.out.contains("Ben,,10"), "{}", ran.out);
}
