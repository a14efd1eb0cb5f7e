//! The included lectures, as their lecturer and their students use them.

use std::fs;

use tempfile::TempDir;

use crate::common::program::{Ran, folder_with, piped};

const LECTURES: [&str; 2] = [
    include_str!("../../assets/lectures/raft-basics.md"),
    include_str!("../../assets/lectures/raft-in-practice.md"),
];

const GRADEBOOK: &str = "Identifier,Full name,Status,Grade,Maximum grade,Feedback comments\n\
                         Participant 101,Student One,Submitted,,10.00,\n\
                         Participant 102,Student Two,Submitted,,10.00,\n";

#[track_caller]
fn succeed(home: &TempDir, arguments: &[&str], input: &str) -> Ran {
    let ran = piped(home, arguments, input);
    assert_eq!(ran.code, 0, "{arguments:?}: {}{}", ran.out, ran.error);
    ran
}

/// Returns the arguments of each command that the last slide of a lecture gives for a task.
fn homework_commands(lecture: &str) -> Vec<Vec<&str>> {
    let (_, slide) = lecture.rsplit_once("\n## Homework").unwrap();
    let commands = slide
        .split('`')
        .filter_map(|code| code.strip_prefix("raft-play "));
    commands
        .filter(|command| *command != "lab")
        .map(|command| command.split(' ').collect())
        .collect()
}

/// Runs a command of a slide as a student, and puts the solution where Moodle's download has it.
fn submit_solution(home: &TempDir, command: &[&str], student: &str, participant: u32) {
    let named = command
        .iter()
        .map(|word| if *word == "\"NAME\"" { student } else { word });
    let arguments: Vec<&str> = named.chain(["--repl"]).collect();
    succeed(home, &arguments, "answer 1 3\nhand-in\n");

    let file = format!("{}-{}.ron", command[0], student.replace(' ', "-"));
    let upload = home
        .path()
        .join(format!("class/{student}_{participant}_assignsubmission_file"));
    fs::create_dir_all(&upload).unwrap();
    fs::rename(home.path().join(&file), upload.join(&file)).unwrap();
}

/// Gives each answer in the table of free texts one point.
fn mark_answers(home: &TempDir) {
    let path = home.path().join("answers.csv");
    if let Ok(table) = fs::read_to_string(&path) {
        fs::write(path, table.replace(",1,,,", ",1,1,,")).unwrap();
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_homework_goes_from_its_slide_to_a_filled_gradebook() {
    for lecture in LECTURES {
        let commands = homework_commands(lecture);
        assert_eq!(commands.len(), 3);

        for command in commands {
            assert_homework_fills_the_gradebook(&command);
        }
    }
}

#[test]
fn one_task_goes_from_its_slide_to_a_filled_gradebook() {
    assert_homework_fills_the_gradebook(&homework_commands(LECTURES[0])[0]);
}

fn assert_homework_fills_the_gradebook(command: &[&str]) {
    let home = folder_with(&[("export.csv", GRADEBOOK)]);
    submit_solution(&home, command, "Student One", 101);
    submit_solution(&home, command, "Student Two", 102);

    let grade = [
        "grade",
        command[0],
        "class",
        "--gradebook",
        "export.csv",
        "--answers",
        "answers.csv",
    ];
    piped(&home, &grade, "");
    mark_answers(&home);
    let import = piped(&home, &grade, "").out;

    // The first answer is the only work of these students, and gets its point.
    let grades = import.lines().skip(1).map(|row| row.split(',').nth(3).unwrap());
    let grades: Vec<f64> = grades.map(|grade| grade.parse().expect(&import)).collect();
    assert!(
        grades.len() == 2 && grades.iter().all(|grade| *grade > 0.0),
        "{import}"
    );
}

#[test]
fn naming_the_student_late_keeps_the_answers_and_restarts_the_cluster() {
    let home = TempDir::new().unwrap();
    let input = "write x=1\nanswer 1 It was never committed\nstudent ada\nhand-in\n";
    let ran = succeed(&home, &["lost-value", "--repl"], input);
    assert!(ran.out.contains("Your answers are kept"), "{}", ran.out);

    let solution = fs::read_to_string(home.path().join("lost-value-ada.ron")).unwrap();
    assert!(solution.contains("It was never committed"), "{solution}");
    assert!(!solution.contains("\"x=1\""), "{solution}");
}

#[test]
fn another_student_does_not_get_the_answers() {
    let home = TempDir::new().unwrap();
    let input = "answer 1 It was never committed\nstudent bea\nhand-in\n";
    succeed(&home, &["lost-value", "--student", "ada", "--repl"], input);

    let solution = fs::read_to_string(home.path().join("lost-value-bea.ron")).unwrap();
    assert!(!solution.contains("It was never committed"), "{solution}");
}

#[test]
fn the_prompt_prints_no_cluster_for_a_slide_with_only_text() {
    let home = TempDir::new().unwrap();
    let ran = piped(
        &home,
        &["--repl", "--lecture", "raft-basics", "--from", "13.2"],
        "notes on\n",
    );

    let (_, slide) = ran.out.split_once("Choosing the timeout").unwrap();
    assert!(slide.contains("round trip"), "{slide}");
    assert!(!slide.contains("S1") && !slide.contains("iolat"), "{slide}");
}
