//! The lookup of a name that several things have, and the warnings about it.

use std::fs;

use tempfile::TempDir;

use crate::common::learner::Learner;
use crate::common::program::{Ran, at_home, folder_with, piped};

const LOGS: &str = "S1: 1 1 2\nS2: 1 1\nS3: 1 3\n";
const SAVE: &str = "(title: \"Mine\", nodes: 2)";

/// Returns a home folder with these files. The user has made the `distant` saves in its folder `far`.
fn home_with(distant: &[&str], files: &[(&str, &str)]) -> TempDir {
    let home = folder_with(files);
    fs::create_dir(home.path().join("far")).unwrap();

    let lines: Vec<String> = distant
        .iter()
        .map(|name| format!("save far/{name}.ron\n"))
        .collect();
    let saved = piped(&home, &["--repl", "--nodes", "2", "--seed", "1"], lines.concat());
    assert_eq!(saved.code, 0, "{}", saved.error);
    home
}

fn run_in(home: &TempDir, command: &str, input: &str) -> Ran {
    piped(home, &command.split(' ').collect::<Vec<_>>(), input)
}

/// Returns the end of the path of a distant save.
fn distant_path(name: &str) -> String {
    format!("far{}{name}.ron", std::path::MAIN_SEPARATOR)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn distant_save_hides_no_included_lecture_or_task() {
    let home = home_with(&["raft-basics", "15-minutes", "lost-value"], &[]);
    assert_same_start_as_without_saves(
        &home,
        &[
            ("--repl --lecture raft-basics", ""),
            ("--repl raft-basics", ""),
            ("--repl 15-minutes", ""),
            ("run lost-value --for 0s", ""),
            ("run --load lost-value --for 0s", ""),
            ("--repl --seed 1", "open raft-basics"),
            ("--repl --seed 1", "open 15-minutes"),
            ("--repl --seed 1", "open lost-value"),
        ],
    );

    let task = run_in(&home, "run lost-value --for 0s", "");
    assert!(task.error.contains(&distant_path("lost-value")), "{}", task.error);
    let asked = run_in(&home, "possible lost-value", "");
    assert!(asked.out.contains("cluster of 2 servers"), "{}", asked.error);
}

#[test]
fn distant_save_does_not_hide_the_task_lost_value() {
    let home = home_with(&["lost-value"], &[]);
    assert_same_start_as_without_saves(&home, &[("run lost-value --for 0s", "")]);
}

/// Each case has the arguments and the standard input.
fn assert_same_start_as_without_saves(home: &TempDir, cases: &[(&str, &str)]) {
    let other_home = home_with(&[], &[]);

    for &(command, input) in cases {
        let ran = run_in(home, command, input);
        let expected = run_in(&other_home, command, input);
        assert_eq!(
            (ran.code, expected.code),
            (0, 0),
            "{command} {input}: {}",
            ran.error
        );

        // The task also reminds the user of the save.
        let title = |ran: &Ran| ran.out.lines().take(3).collect::<Vec<_>>().join("\n");
        assert_eq!(title(&ran), title(&expected), "{command} {input}");
        assert!(
            ran.out.len() >= expected.out.len(),
            "{command} {input}: {}",
            ran.out
        );
    }
}

#[test]
fn distant_file_is_named_on_standard_error() {
    let lecture = "```raft\nopen hw1\n```\nText\n";
    let files = [
        ("a.md", lecture),
        ("list.ron", "(scenes: [\"hw1\"])"),
        ("script.txt", "open hw1\nwait 1ms\n"),
        ("start.txt", "open hw1\n"),
    ];
    let home = home_with(&["hw1"], &files);

    for (command, input) in [
        ("run hw1.ron --for 0s", ""),
        ("run hw1 --for 0s", ""),
        ("run --load hw1 --for 0s", ""),
        ("run a.md", ""),
        ("run list.ron", ""),
        ("run script.txt", ""),
        ("run start.txt --for 0s", ""),
        ("check hw1", ""),
        ("possible hw1", ""),
        ("--repl hw1", ""),
        ("--repl a.md", ""),
        ("--repl --lecture hw1", ""),
        ("--repl --seed 1", "open hw1\nstatus"),
        ("--repl --seed 1", "open list.ron"),
    ] {
        let ran = run_in(&home, command, input);
        assert_eq!(ran.code, 0, "{command} {input}: {}", ran.error);
        let mentions = ran.error.matches(&distant_path("hw1")).count();
        assert_eq!(mentions, 1, "{command} {input}: {}", ran.error);
    }

    let mut beside = at_home(home.path(), &["run", "hw1", "--for", "0s"]);
    let beside = beside.current_dir(home.path().join("far")).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&beside.stderr), "");
}

#[test]
fn file_that_hides_another_wins_with_a_warning() {
    let names = ["election.ron", "lost-value.ron", "raft-basics.ron", "saves/a.ron"];
    let mut files = names.map(|name| (name, SAVE)).to_vec();
    files.push(("a.ron", "(nodes: 3)"));
    let home = home_with(&[], &files);

    for name in ["election", "lost-value", "raft-basics", "a"] {
        let ran = run_in(&home, &format!("possible {name}"), "");
        assert!(ran.out.contains("cluster of 2 servers"), "{name}: {}", ran.out);
        assert!(
            ran.error.contains(&format!("{name}.ron hides")),
            "{name}: {}",
            ran.error
        );

        let at_prompt = run_in(&home, "--repl --seed 1", &format!("open {name}"));
        assert!(at_prompt.error.contains(&format!("{name}.ron hides")), "{name}");
        assert_eq!(run_in(&home, &format!("run {name}.ron --for 0s"), "").error, "");
    }

    let lecture = run_in(&home, "--repl --lecture raft-basics", "");
    assert!(
        lecture.error.contains("raft-basics.ron hides"),
        "{}",
        lecture.error
    );
}

#[test]
fn screen_shows_that_a_file_hides_a_scene() {
    let folder = folder_with(&[("election.ron", SAVE)]);
    let screen = Learner::load(folder.path(), "election");
    let toast = screen.app.frame_input().view.toast.clone().unwrap();
    assert!(toast.text.contains("election.ron hides"), "{}", toast.text);
}

#[test]
fn check_warns_if_a_lecture_needs_a_file_from_elsewhere() {
    let files = [
        ("a.md", "Text\n\n```raft\nopen hw1\n```\n"),
        ("list.ron", "(scenes: [\n\"one-node\",\n\n\"hw1\"])"),
        ("week/list.ron", "(scenes: [\n\n\n\"mine\"])"),
        ("hiding.ron", "(scenes: [\n\n\n\"election\"])"),
        (
            "fine.ron",
            "(scenes: [\"mine\", \"election.ron\", \"far/hw1.ron\"])",
        ),
        ("mine.ron", SAVE),
        ("election.ron", SAVE),
    ];
    let home = home_with(&["hw1"], &files);

    for name in ["a.md", "list.ron", "week/list.ron", "hiding.ron"] {
        let ran = run_in(&home, &format!("check {name}"), "");
        assert_eq!(ran.code, 0, "{name}: {}", ran.error);
        assert!(
            ran.out.contains(&format!("{name}: line 4: remark")),
            "{}",
            ran.out
        );
    }
    assert!(!run_in(&home, "check fine.ron", "").out.contains("remark"));
}

#[test]
fn file_with_typed_logs_opens_everywhere() {
    let home = folder_with(&[("logs.txt", LOGS), ("script.txt", "crash 2\nelect 1\n")]);
    let typed = piped(&home, &["possible", "--logs", LOGS, "S3 leads next"], "");

    for (file, input) in [("logs.txt", ""), ("--load logs.txt", ""), ("-", LOGS)] {
        let ran = run_in(&home, &format!("possible {file} S3 leads next"), input);
        assert_eq!((ran.code, &ran.out), (0, &typed.out), "{file}: {}", ran.error);
    }
    assert_eq!(run_in(&home, "--repl --seed 1", "open logs.txt").code, 0);

    let script = run_in(&home, "possible script.txt", "");
    assert!(
        script.code == 2 && script.error.contains("run script.txt --save"),
        "{}",
        script.error
    );
    assert_ne!(run_in(&home, "--repl --seed 1", "open script.txt").code, 0);
}

/// The command line detects the kind of a file. `open` takes each of these names for a save.
#[test]
fn command_line_accepts_more_than_open() {
    let home = folder_with(&[
        ("script.txt", "crash 2\nelect 1\n"),
        ("pairs.txt", "(1,x=3) (2,y=1) / (1,x=3)"),
        ("numbered.txt", "1 1 1 2\n2 1 1\n3 1 1\n"),
    ]);
    let assert_open_fails = |name: &str, error: &str| {
        let opened = run_in(&home, "--repl --seed 1", &format!("open {name}"));
        assert_ne!(opened.code, 0, "{name}");
        assert!(opened.error.contains(error), "{name}: {}", opened.error);
    };

    for (name, error_of_open) in [
        ("script.txt", "it should begin with `(`"),
        ("pairs.txt", "the name of a field belongs here"),
        ("election,figure-8", "there is no scene or save"),
    ] {
        let started = run_in(&home, &format!("--repl {name}"), "");
        assert_eq!(started.code, 0, "{name}: {}", started.error);
        assert_open_fails(name, error_of_open);
    }

    // Both refuse ambiguous logs, but only the command line recognizes them as logs.
    let error = run_in(&home, "--repl numbered.txt", "").error;
    assert!(error.contains("Begin each row with a name"), "{error}");
    assert_open_fails("numbered.txt", "it should begin with `(`");
}

#[test]
fn scenes_in_the_source_folder_are_not_called_your_saves() {
    let scene = include_str!("../../saves/election.ron");
    let folder = folder_with(&[("saves/election.ron", scene), ("saves/mine.ron", scene)]);

    let error = piped(&folder, &["run", "42"], "").error;
    assert!(error.contains("Your saves: mine. The scenes"), "{error}");
}
