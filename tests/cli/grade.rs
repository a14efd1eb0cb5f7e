//! `raft-play grade` with files as they arrive from a class.

use std::io::{Cursor, Write as _};

use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::{Solution, TaskText};
use serde_json::{Value, json};
use zip::write::{SimpleFileOptions, ZipWriter};

use crate::common::program::{folder_with, run, utf16};

const RIGHT: &str = include_str!("../cases/two-down-right.ron");
const WRONG: &str = include_str!("../cases/two-down-wrong.ron");

/// Returns [`RIGHT`] without the answer that a teacher must mark. So its 4 of 5 points are final.
fn without_open_answer() -> String {
    RIGHT.replace("It waits.", "")
}

pub(super) fn zip(files: &[(impl AsRef<str>, impl AsRef<[u8]>)]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive
            .start_file(name.as_ref(), SimpleFileOptions::default())
            .unwrap();
        archive.write_all(content.as_ref()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn sixty_untidy_submissions_get_sixty_right_rows() {
    let mut files = Vec::new();
    let mut expected = Vec::new();
    for student in 0..60 {
        let text = [RIGHT, WRONG, RIGHT][student % 3];
        let folder = format!("Jürgen {student:02}_17_assignsubmission_file_");
        let (name, content) = match student % 10 {
            0 => ("s.ron.txt", text.into()),
            1 => ("solution", utf16(text)),
            2 => (
                "S.RON",
                text.replace(", ", ",\u{a0}")
                    .replace("\",\u{a0}\"", "\", \"")
                    .into(),
            ),
            3 => (
                "s.zip",
                zip(&[("work/s.ron", text), ("__MACOSX/work/._s.ron", "\0")]),
            ),
            4 => ("s.ron", [b"// gr\xfcn\r", text.as_bytes()].concat()),
            5 => ("s.docx", zip(&[("[Content_Types].xml", "")])),
            6 => ("s.ron", text[..40].into()),
            7 => ("", Vec::new()),
            _ => {
                files.push((format!("{folder}/notes.pdf"), b"%PDF\0".to_vec()));
                ("s.ron", text.into())
            }
        };
        files.push((format!("{folder}/{name}"), content));
        files.push((format!("__MACOSX/{folder}/._{name}"), vec![0]));
        expected.push(if (4..=7).contains(&(student % 10)) {
            Value::Null
        } else {
            json!(text == RIGHT)
        });
    }
    let folder = folder_with(&[("class.zip", zip(&files))]);
    let ran = run(&folder, "grade two-down class.zip --format json");
    let rows = ran.json();
    assert_eq!(
        rows.iter().map(|row| row["passed"].clone()).collect::<Vec<_>>(),
        expected
    );
    assert!(
        rows.iter()
            .all(|row| row["passed"].is_null() == row["error"].is_string())
    );
    assert_eq!(
        (
            ran.code,
            ran.error.matches("notes.pdf: its folder has a solution").count()
        ),
        (2, 12)
    );
}

#[test]
fn rejects_deeply_nested_oversized_and_damaged_archives() {
    let nested = |levels| (0..levels).fold(RIGHT.as_bytes().to_vec(), |inner, _| zip(&[("s", inner)]));
    let padded = |bytes: usize| zip(&[("s", RIGHT.to_owned() + &" ".repeat(bytes - RIGHT.len()))]);
    for (archive, error) in [
        (nested(3), ""),
        (nested(4), "more than 3 archives"),
        (padded(1 << 20), ""),
        (padded((1 << 20) + 1), "larger than 1 MiB"),
        (nested(1)[..60].to_vec(), "damaged"),
    ] {
        let ran = run(folder_with(&[("s.zip", archive)]), "grade two-down s.zip");
        assert_eq!(
            (ran.code, ran.error.contains(error)),
            (if error.is_empty() { 0 } else { 2 }, true),
            "{}",
            ran.error
        );
    }
}

#[test]
fn unclear_answer_is_neither_passed_nor_zero() {
    let folder = folder_with(&[("s.ron", RIGHT.replace("\"4\"", "\"less than half <&>\""))]);
    let ran = run(&folder, "grade two-down s.ron --format json");
    let row = &ran.json()[0];
    assert_eq!(
        json!([
            ran.code,
            row["passed"],
            row["points"],
            row["points_open"],
            row["points_possible"]
        ]),
        json!([3, null, 3, 2, 5])
    );
    let results = &run(&folder, "grade two-down s.ron --format gradescope").json()[0];
    assert_eq!(
        json!([
            results["score"],
            results["tests"][0]["status"],
            results["tests"][3]["status"]
        ]),
        json!([3, "passed", null])
    );
    let junit = run(&folder, "grade two-down s.ron --format junit").out;
    assert!(
        junit.contains(r#"tests="5" failures="0" errors="0" skipped="2""#) && junit.contains("&lt;&amp;&gt;"),
        "{junit}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn excel_table_grows_linearly_and_escapes_answers() {
    assert_excel_table_is_short_and_escaped(200);
}

#[test]
fn excel_table_of_a_small_class_escapes_answers() {
    assert_excel_table_is_short_and_escaped(20);
}

/// All students hand in the same solution. A row names only three of the other students.
fn assert_excel_table_is_short_and_escaped(student_count: usize) {
    let solution = r#"(answers: ["4/9", "=grün"], until: 0.1, commands: [(at: 0, do: Crash(1))])"#;
    let files: Vec<_> = (0..student_count)
        .map(|student| (format!("class/{student:03}.ron"), solution))
        .collect();
    let table = run(folder_with(&files), "grade two-down class --format excel").out;
    assert!(
        table.starts_with("\u{feff}file,") && table.len() < student_count * 300,
        "{}",
        table.len()
    );

    let cells = format!("and {} more,,'4/9,'=grün,", student_count - 4);
    assert_eq!(table.matches(&cells).count(), student_count, "{table}");
}

#[test]
fn handout_has_no_answers_and_its_solutions_count_for_the_named_student() {
    let task = r#"( // The answer is Paris.
        title: "T", start: (nodes: 3), variants: {"n": ["1", "2"]}, goals: [(reach: "a leader", points: 4)],
        questions: [(text: "Where, right: here?", choices: ["Rome", "Oslo"], right: "Oslo"), (text: "How many?", right: "{n}", points: 0)],
    )"#;
    let handout = run(folder_with(&[("t.ron", task)]), "grade t.ron --handout").out;
    assert!(
        !handout.contains("Paris") && handout.matches("right:").count() == 1,
        "{handout}"
    );
    let given = TaskText::of(handout, "handout.ron").task(Some("Zoë")).unwrap();
    assert!(given.questions[0].check("Bern").is_err() && given.questions[1].check("many").is_err());

    // Only the teacher's task has the values of a placeholder that is an answer.
    assert_eq!(given.variant.fill("{n}"), "{n}");
    let original = TaskText::of(task.to_owned(), "t.ron").task(Some("Zoë")).unwrap();
    let right_number = original.variant.fill("{n}");
    let solution = Script {
        student: Some("Zoë".to_owned()),
        start: Some(given.start_hash()),
        answers: vec!["B)".to_owned(), right_number],
        until: Some(raft_play::types::VirtualTime::from_nanos(1_000_000_000)),
        ..Script::default()
    };
    let nameless = r#"(answers: ["oslo", "one"], until: 1, commands: [])"#;
    let folder = folder_with(&[
        ("t.ron", task),
        ("s.ron", &solution.text("")),
        ("nameless.ron", nameless),
    ]);
    for (rest, code, points) in [
        ("--student ZOE\u{308}", 0, 5),
        ("--student Zoe", 1, 1),
        ("nameless.ron", 0, 5),
    ] {
        let ran = run(&folder, &format!("grade t.ron s.ron --format json {rest}"));
        assert_eq!(
            (ran.code, &ran.json()[0]["points"]),
            (code, &json!(points)),
            "{}",
            ran.out
        );
    }
}

#[test]
fn solution_for_a_renamed_and_edited_task_is_undecided_not_failed() {
    let task = r#"(title: "T", start: (nodes: 3), goals: [(reach: "a leader")])"#;
    let given = TaskText::of(task.to_owned(), "handout.ron").task(None).unwrap();
    let script = Script {
        task: Some(given.name.clone()),
        start: Some(given.start_hash()),
        until: Some(raft_play::types::VirtualTime::from_nanos(1_000_000_000)),
        ..Script::default()
    };
    let edited = task.replace("nodes: 3", "nodes: 5");
    let folder = folder_with(&[
        ("same.ron", task),
        ("edited.ron", &edited),
        ("other.ron", &edited.replace("a leader", "S2 is down")),
        ("s.ron", &Solution::of(&given, script).text("").unwrap()),
    ]);
    for (task, code) in [
        ("same.ron", 0),
        ("edited.ron", 3),
        ("other.ron", 1),
        ("two-down", 1),
    ] {
        let ran = run(&folder, &format!("grade {task} s.ron"));
        assert_eq!(ran.code, code, "{task}: {}", ran.out);
    }
}

#[test]
fn differing_canvas_grade_is_left_to_the_teacher_without_replace() {
    let sheet = |grade| format!("Student,ID,Section,Raft (8)\n    Points Possible,,,5\nAl,1,Main,{grade}\n");
    for (grade, options, code) in [("3", "", 3), ("3", "--replace", 1), ("4.00", "", 1), ("", "", 1)] {
        let files = [
            ("class/al_1_9_s.ron", without_open_answer()),
            ("book.csv", sheet(grade)),
        ];
        let command = format!("grade two-down class --gradebook book.csv {options}");
        let ran = run(folder_with(&files), command.trim());
        assert_eq!(ran.code, code, "{grade} {options}: {}", ran.error);
    }
}

#[test]
fn solution_that_misses_a_corrected_goal_keeps_its_points() {
    let folder = folder_with(&[(
        "s.ron",
        WRONG.replacen('(', "(task: \"two-down\", revision: 2, ", 1),
    )]);
    let ran = run(&folder, "grade two-down s.ron");
    assert!(
        ran.code == 0 && ran.out.contains("corrected later"),
        "{}",
        ran.out
    );
}

/// Returns the files of a student, and the share of the points that a program can give.
fn handed_in(student: usize) -> (Vec<(&'static str, Vec<u8>)>, Option<f64>) {
    let solution = &*without_open_answer();
    let right = ("s.ron", solution.into());
    let notes = ("notes.pdf", b"%PDF\0".to_vec());
    match student % 6 {
        0 => (vec![right], Some(0.8)),
        1 => (vec![notes, right], Some(0.8)),
        2 => (
            vec![(
                "s.zip",
                zip(&[("a/s.ron", solution), ("b/s.ron", solution), ("README", "")]),
            )],
            Some(0.8),
        ),
        3 => (
            vec![("s.ron", solution.replace("\"4\"", "\"5\"").into())],
            Some(0.6),
        ),
        4 => (vec![notes, ("more.pdf", vec![0])], None),
        _ => (vec![right, ("old.ron", WRONG.into())], None),
    }
}

#[test]
fn a_classmates_name_is_noticed_in_any_order_and_a_team_is_no_copy() {
    let sheet = "Identifier,Full name,Group,Grade,Maximum grade
Participant 1,Li Wei,,,5
Participant 2,Wei Li,,,5
Participant 3,明 王,,,5
Participant 4,Ann Lee,Red,,5
Participant 5,Bo Chan,Red,,5
";
    for (folders, signed, graded) in [
        (&["Li Wei_1"][..], "Li Wei", 1),
        (&["Li Wei_1"], "Wei Li", 0),
        (&["Li Wei_1"], "王明", 0),
        (&["明 王_3"], "王明", 1),
        (&["Red-Ann Lee_4", "Red-Bo Chan_5"], "Lee Ann", 2),
    ] {
        let solution = without_open_answer().replacen('(', &format!("(student: \"{signed}\", "), 1);
        let mut files = vec![("sheet.csv".to_owned(), sheet)];
        for folder in folders {
            files.push((format!("class/{folder}_assignsubmission_file/s.ron"), &solution));
        }

        let said = run(folder_with(&files), "grade two-down class --gradebook sheet.csv").error;
        assert!(said.contains(&format!("{graded} of the students got")), "{said}");
        assert_eq!(said.contains("look at"), graded == 0, "{said}");
    }
}

#[test]
fn gradebook_leaves_doubtful_and_locked_grades_empty() {
    let with = |field: &str| without_open_answer().replacen('(', &format!("({field}, "), 1);
    let students = [
        ("Anna", with("student: \"Anna\""), "Yes,"),
        ("Ben", with("student: \"Anna\""), "Yes,"),
        ("Cem", with("student: \"ninja\""), "Yes,Talk to me."),
        ("Dora", with("task: \"lost-value\""), "Yes,"),
        ("Eva", without_open_answer(), "No,"),
    ];
    let mut sheet = "Identifier,Grade,Maximum grade,Grade can be changed,Feedback comments\n".to_owned();
    let mut files = Vec::new();
    for ((name, solution, rest), id) in students.into_iter().zip(1..) {
        sheet = format!("{sheet}Participant {id},,5,{rest}\n");
        files.push((format!("class/{name}_{id}_assignsubmission_file/s.ron"), solution));
    }
    files.push(("sheet.csv".to_owned(), sheet + "Participant 9,,5,Yes,\n"));
    let ran = run(folder_with(&files), "grade two-down class --gradebook sheet.csv");
    let rows = ran.out.lines().skip(1);
    let is_filled: Vec<bool> = rows.map(|row| row.split(',').nth(1) != Some("")).collect();
    assert_eq!(
        is_filled,
        [true, false, true, false, false, false],
        "{}",
        ran.error
    );
    assert!(ran.out.contains("Talk to me. "), "{}", ran.out);
    for reason in [
        "name of a classmate",
        "another task",
        "has locked",
        "1 of the students",
    ] {
        assert!(ran.error.contains(reason), "{}", ran.error);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn sixty_students_get_their_points_in_the_gradebooks_of_moodle_and_canvas() {
    let mut moodle = Vec::new();
    let mut canvas = Vec::new();
    let mut sheet = "\u{feff}Identifier,\"Full name\",Grade,\"Maximum grade\",\"Last modified (grade)\",\"Feedback comments\"\n".to_owned();
    let mut book =
        "Student,ID,Section,Quiz (7),Raft (8),Current Score\n    Points Possible,,,3.00,20.00,(read only)\n"
            .to_owned();
    for student in 0..=60 {
        let id = 100 + student;
        sheet = format!("{sheet}\"Participant {id}\",\"Å, B\",,100.00,-,\n");
        book = format!("{book}\"Å, B\",{id},Main,1,,50\n");

        // The last student hands in nothing.
        if student == 60 {
            continue;
        }
        let (files, _) = handed_in(student);
        for (place, (name, content)) in files.into_iter().enumerate() {
            moodle.push((format!("B Å_{id}_assignsubmission_file/{name}"), content.clone()));
            let late = if student % 7 == 0 { "LATE_" } else { "" };
            canvas.push((format!("åb_{late}{id}_{student}{place}_{name}"), content));
        }
    }
    let folder = folder_with(&[
        ("moodle.zip", zip(&moodle)),
        ("canvas.zip", zip(&canvas)),
        ("sheet.csv", sheet.into()),
        ("book.csv", book.into()),
    ]);
    for (options, heads, column, most) in [
        ("moodle.zip --gradebook sheet.csv", 1, 3, 100.0),
        ("canvas.zip --gradebook book.csv --column Raft", 2, 4, 20.0),
    ] {
        let ran = run(&folder, &format!("grade two-down {options}"));
        let cells: Vec<_> = ran
            .out
            .lines()
            .skip(heads)
            .map(|line| line.split(',').nth(column).unwrap())
            .collect();
        let shares = (0..60).map(|student| handed_in(student).1).chain([None]);
        let expected: Vec<_> = shares
            .map(|share| {
                share
                    .map(|share| format!("{:.2}", share * most))
                    .unwrap_or_default()
            })
            .collect();
        assert_eq!(cells, expected, "{}", ran.error);
        assert_eq!(ran.error.matches("you must decide").count(), 20);
        assert_eq!(ran.out.contains("3 of 5 points. Missed: How many"), heads == 1);
        assert!(!ran.out.contains("Quiz"));
    }
    assert_eq!(
        run(&folder, "grade two-down canvas.zip --format json")
            .json()
            .len(),
        60
    );
    let ran = run(
        &folder,
        "grade two-down canvas.zip --gradebook book.csv --column Quiz",
    );
    assert!(
        ran.out.contains(",100,Main,1\n") && ran.error.contains("kept the grade 1 of"),
        "{}",
        ran.out
    );
    let ran = run(&folder, "grade two-down canvas.zip --gradebook book.csv");
    assert!(
        ran.code == 2 && ran.error.contains("There are: Quiz (7), Raft (8)"),
        "{}",
        ran.error
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_student_changes_the_row_of_another() {
    let many: Vec<_> = (0..20_001).map(|number| (number.to_string(), "")).collect();
    let foreign = RIGHT.replacen("answers:", "student: \"Cleo\", answers:", 1);
    let files = [
        ("al_1_9_s.zip", zip(&many)),
        (
            "bo_2_8_s.zip",
            zip(&[("s.ron", RIGHT), ("cleo_3_7_s.ron", &foreign)]),
        ),
    ];
    let rows = run(
        folder_with(&[("c.zip", zip(&files))]),
        "grade two-down c.zip --format json",
    )
    .json();
    assert_eq!(
        json!([rows.len(), rows[0]["passed"], rows[1]["passed"]]),
        json!([2, null, true])
    );
    assert!(
        rows[1]["duplicates"][0]
            .as_str()
            .unwrap()
            .ends_with("names the student `Cleo`")
    );
}

#[test]
fn waiting_earns_no_point() {
    let folder = folder_with(&[("s.ron", "(until: 2, commands: [])")]);
    for task in raft_play_files::teaching::homework::shipped_names() {
        assert_eq!(
            run(&folder, &format!("grade {task} s.ron --format json")).json()[0]["points"],
            0,
            "{task}"
        );
    }
}

#[cfg(unix)]
#[test]
fn autograder_of_the_manual_always_has_a_result_that_keeps_the_answers_secret() {
    let (_, script) = include_str!("../../docs/HOMEWORK.md")
        .split_once("```sh\n")
        .unwrap();
    let script = script
        .split_once("```")
        .unwrap()
        .0
        .replace("lost-value", "two-down");
    let program = format!(
        "#!/bin/sh\nexec {} \"$@\"",
        crate::common::program::quoted_program()
    );
    let result = |solution: &str| {
        let folder = folder_with(&[
            ("source/raft-play", &*program),
            ("results/.keep", ""),
            ("submission/README.md", "Hi"),
            ("submission/s.ron", solution),
        ]);
        let mut shell = std::process::Command::new("sh");
        assert!(
            shell
                .args(["-c", &script])
                .env("AUTOGRADER", folder.path())
                .output()
                .unwrap()
                .status
                .success()
        );
        let mut result: Value =
            serde_json::from_slice(&std::fs::read(folder.path().join("results/results.json")).unwrap())
                .unwrap();
        result["tests"]
            .as_array_mut()
            .unwrap()
            .retain(|test| test["visibility"] == "visible");
        (result["score"].take(), result)
    };
    let right = result(RIGHT);
    let wrong = result(&RIGHT.replace("\"4\"", "\"5\""));
    assert_eq!(json!([right.0, wrong.0, result("no").0]), json!([4, 3, 0]));
    assert_eq!(right.1, wrong.1);
    let junit = run(
        folder_with(&[("a", "no"), ("b", WRONG)]),
        "grade two-down a b --format junit",
    )
    .out;
    assert!(
        junit.contains("<error message=\"a") && junit.contains("<failure message=\"Not met: "),
        "{junit}"
    );
}

#[test]
fn handout_of_a_question_without_a_right_answer_is_a_valid_task() {
    let task =
        r#"(title: "t", start: (nodes: 3), goals: ["S2 leads"], questions: [(text: "Why?", right: None)])"#;
    let handout = run(folder_with(&[("t.ron", task)]), "grade t.ron --handout").out;

    let ran = run(folder_with(&[("t.ron", &handout)]), "run --task t.ron --for 1ms");
    assert_eq!(ran.code, 0, "{handout}{}", ran.error);
}
