//! `raft-play possible`, `quiz --sheet`, and the warning of `run` about an impossible start.

use std::fs;

use super::run::run_with_arguments;
use crate::common::program::{folder_with, run};

#[test]
fn the_answer_is_json_and_its_run_can_be_played() {
    let folder = tempfile::tempdir().unwrap();
    let ask = |arguments: &[&str]| {
        let (code, out, error) = run_with_arguments(
            folder.path(),
            &[&["possible", "--format", "json"], arguments].concat(),
        );
        assert_eq!(code, Some(0), "{error}");
        let answer: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert!(answer["reason"].as_str().unwrap().ends_with('.'));
        format!("{} {}", answer["answer"], answer["elections"])
    };
    assert_eq!(ask(&["figure-7"]), "\"yes\" 7");
    assert_eq!(ask(&["figure-7", "S3", "leads", "next"]), "\"never\" null");
    assert_eq!(ask(&["naive-swap", "S1 leads next"]), "\"unknown\" null");
    assert_eq!(
        ask(&[
            "--logs",
            "- / 2 / 1 1 3 / 1 4 / 1 4",
            "entry 1 of term 1 lost",
            "--save",
            "run.ron"
        ]),
        "\"yes\" 2"
    );
    let (code, _, error) = run_with_arguments(
        folder.path(),
        &["run", "run.ron", "--for", "3s", "--save", "end.ron"],
    );
    assert_eq!((code, error.as_str()), (Some(0), ""));
    let (code, _, error) =
        run_with_arguments(folder.path(), &["possible", "end.ron", "entry 1 of term 1 lost"]);
    assert!(
        code == Some(2) && error.contains("No voter has entry 1 of term 1. There is entry 1 of term 2."),
        "{error}"
    );
}

#[test]
fn unrecognized_question_prints_all_answers_and_exits_with_code_2() {
    let folder = tempfile::tempdir().unwrap();
    let ask = |question, format| {
        let arguments = [
            "possible",
            "--logs",
            "1 2 / 1 2 / 1",
            question,
            "--format",
            format,
        ];
        run_with_arguments(folder.path(), &arguments)
    };
    let (code, told, _) = ask("which entries are safe?", "text");
    let (_, all, _) = ask("all", "text");

    let (remarks, rest): (Vec<&str>, Vec<&str>) =
        told.lines().partition(|line| line.contains("not understood"));
    assert_eq!((code, remarks.len(), rest), (Some(2), 1, all.lines().collect()));

    let (code, told, _) = ask("S3 leds next", "json");
    let told: serde_json::Value = serde_json::from_str(&told).unwrap();
    assert_eq!((code, &told["answer"]), (Some(2), &"unknown".into()));
    assert!(
        told["reason"].as_str().unwrap().contains("S3 can't lead"),
        "{told}"
    );
}

#[test]
fn an_impossible_start_runs_with_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let script = r#"(commands: [(at: 0.0, do: Crash(1)), (at: 0.001, do: FireTimer(2)), (at: 0.3, do: Propose(to: 2, command: "x=1"))])"#;
    fs::write(folder.path().join("script.ron"), script).unwrap();
    let (code, _, error) =
        run_with_arguments(folder.path(), &["run", "figure-7", "--commands", "script.ron"]);
    assert_eq!((code, error.as_str()), (Some(0), ""));
    let (code, _, error) =
        run_with_arguments(folder.path(), &["run", "figure-7@2", "--commands", "script.ron"]);
    assert_eq!(code, Some(1));
    assert!(
        error.contains("Set `term: 7` for S2 S3.") && error.contains("The cause is the impossible start"),
        "{error}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn quiz_answer_key_agrees_with_the_possible_command() {
    assert_answer_key_agrees(&[], 10);
}

#[test]
fn answer_key_of_a_short_quiz_agrees_with_the_possible_command() {
    assert_answer_key_agrees(&["--questions", "2"], 2);
}

fn assert_answer_key_agrees(options: &[&str], question_count: usize) {
    let folder = tempfile::tempdir().unwrap();
    let arguments = ["quiz", "--seed", "7", "--sheet", "exam.html", "--page", "a\"<b"];
    let arguments = [&arguments[..], options].concat();
    assert_eq!(run_with_arguments(folder.path(), &arguments).0, Some(0));
    let [exam, key] =
        ["exam.html", "exam-key.html"].map(|name| fs::read_to_string(folder.path().join(name)).unwrap());
    assert_eq!(exam.matches("<table>").count(), question_count);
    assert!(!exam.contains("Never.") && !exam.contains("seed") && !key.contains("a\"<b"));
    for section in key.split("<section>").skip(1) {
        let command = section
            .split_once("--logs \"")
            .unwrap()
            .1
            .split_once("</code>")
            .unwrap()
            .0;
        let (logs, question) = command.split_once("\" ").unwrap();
        let (_, out, _) = run_with_arguments(folder.path(), &["possible", "--logs", logs, question]);
        assert_eq!(out.contains("? Yes."), section.contains("<p>Yes."), "{command}");
    }
    let (code, _, error) = run_with_arguments(folder.path(), &arguments);
    assert!(code != Some(0) && error.contains("exam.html"), "{error}");
}

#[test]
fn without_command_matches_the_manual_and_saves_a_playable_scene() {
    let folder = tempfile::tempdir().unwrap();
    let run = |line: &str| run_with_arguments(folder.path(), &line.split(' ').collect::<Vec<_>>());
    let manual = concat!(
        include_str!("../../docs/COURSE.md"),
        include_str!("../../docs/POSSIBLE.md")
    );
    assert!(manual.contains(&run("without up-to-date-check --format text").1));
    let logs = ["possible", "--logs", "1 2 4 / 1 2 / 1 2 / 1 / 1 3", "--all"];
    assert!(manual.contains(&run_with_arguments(folder.path(), &logs).1));
    let (_, out, _) = run("without commit-own-term-only --format json --save story.ron");
    let expected = serde_json::json!({"rule": "commit-own-term-only", "harm": "a confirmed write is lost", "actions": 7});
    assert_eq!(serde_json::from_str::<serde_json::Value>(&out).unwrap(), expected);
    assert_eq!(
        run("run story.ron --for 1s --expect violation:LeaderCompleteness").0,
        Some(0)
    );
    assert_eq!(
        (run("without").1.lines().count(), run("without nothing").0),
        (34, Some(2))
    );
}

#[test]
fn file_with_wrong_logs_is_refused_with_the_true_cause() {
    for (logs, cause) in [
        ("Node 1: 1 1\nFollower 1: 1\n", "Two logs have the name `S1`"),
        ("1 1\n1 x2\n1\n", "S2: `x2`"),
    ] {
        let folder = folder_with(&[("logs.txt", logs)]);
        for arguments in ["possible logs.txt", "run logs.txt"] {
            let error = run(&folder, arguments).error;
            assert!(error.contains(cause), "{error}");
        }
    }
}

#[test]
fn leader_without_a_name_does_not_collide_with_follower_1() {
    let ask = |logs: &str| {
        let folder = tempfile::tempdir().unwrap();
        let (_, out, error) = run_with_arguments(folder.path(), &["possible", "--logs", logs]);
        out + &error
    };

    for (logs, expected) in [
        (
            "Leader Log: 1 1 2\nFollower 1: 1 1\nFollower 2: 1",
            "Leader: 1 1 2 t2 leader / S1: 1 1",
        ),
        (
            "Follower 2: 1 / Leader's log: 1 1 / Follower 1: 1",
            "Leader: 1 1 t1 leader",
        ),
        ("Follower log: 1 1 / Follower 1: 1", "Log 1 has no name"),
        ("Node 1: 1 1 / Follower 1: 1", "`Follower 1` mean S1"),
    ] {
        let answer = ask(logs);
        assert!(answer.contains(expected), "{logs}: {answer}");
    }
}

#[test]
fn warning_quotes_a_heading_that_is_read_as_part_of_the_logs() {
    for (heading, reading) in [
        ("Question 3", "index: 3 /"),
        ("# Exercise 3", "index: 3 /"),
        ("Question 3 (exam)", "index: 3 /"),
        ("3.", "index: 3 /"),
        ("Question 1", "Question: 1"),
        ("Question 3 (5 points)", "Question: "),
    ] {
        let folder = folder_with(&[("logs.txt", format!("{heading}\nS1: 1 1 2\nS2: 1 1\nS3: 1\n"))]);
        let out = run(&folder, "possible logs.txt").out;
        assert!(out.starts_with(&format!("Logs: {reading}")), "{out}");
        assert!(out.contains(&format!("`{heading}` is read as")), "{out}");
    }

    let folder = folder_with(&[("logs.txt", "Homework 2\nQuestion 3\nS1: 1 1 2\nS2: 1 1\nS3: 1\n")]);
    let out = run(&folder, "possible logs.txt").out;
    assert!(
        out.contains("`Homework 2` is read as the log of a server"),
        "{out}"
    );
}

#[test]
#[cfg(feature = "tui")]
fn file_of_logs_with_commands_is_answered_and_a_script_is_not() {
    use crate::common::program::piped;

    for logs in [
        "1:x=3 2:y=1 / 1:x=3 / 1:x=3",
        "1:x=3\n1:x=3\n-\n",
        "(1,x=3) (2,y=1) / (1,x=3) / (1,x=3)",
        "S1=1 1 2\nS2=1\nS3=1\n",
    ] {
        let folder = folder_with(&[("logs.txt", logs)]);
        let expected = piped(&folder, &["possible", "--logs", logs], "").out;
        assert!(expected.contains("Can this state occur?"), "{logs}");
        assert_eq!(run(&folder, "possible logs.txt").out, expected);
        assert_eq!(piped(&folder, &["possible", "-"], logs).out, expected);
    }

    for script in ["a=1\nb=2\nc=3\n", "crash 2\nrestart 2\n", "1:x=3\ncrash 2\n"] {
        let ran = run(folder_with(&[("script.txt", script)]), "possible script.txt");
        assert!(
            ran.error.contains("Save the end of this run"),
            "{script}: {}",
            ran.out
        );
    }

    let ran = run(folder_with(&[("script.txt", "1:x=3\n1:x=4\n")]), "run script.txt");
    assert!(ran.out.contains("you propose 1:x=4"), "{}", ran.out);
}
