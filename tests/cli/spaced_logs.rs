//! Typed logs read `1:x = 3` as `1:x=3`, but a file keeps the start that it had in release 0.1.9.

use serde_json::{Value, json};
use tempfile::tempdir;

use crate::common::program::{folder_with, piped, run};

fn open_logs(logs: &str) -> Value {
    let ran = piped(tempdir().unwrap(), &["--repl", "--logs", logs], "status json");
    ran.status()["nodes"].clone()
}

#[test]
fn spaces_around_the_equals_sign_do_not_change_typed_logs() {
    let expected = open_logs("1:x=3 2:y=1 t4 / 1:x=3");
    for logs in [
        "1:x = 3 2:y = 1 term = 4 / 1:x = 3",
        "S1 = 1:x =3 2:y= 1 t4\nS2 = 1:x\u{a0}= 3",
        "(1, x = 3) (2, y = 1) t4 / [1 x = 3]",
        "1(x = 3) 2(y = 1) t4 / 1",
    ] {
        assert_eq!(open_logs(logs), expected, "{logs}");
    }

    let ask = |logs| piped(tempdir().unwrap(), &["possible", "--logs", logs], "").out;
    assert_eq!(
        ask("1:x = 3 2:y = 1 / 1:x = 3 / 1:x = 3"),
        ask("1:x=3 2:y=1 / 1:x=3 / 1:x=3")
    );
}

#[test]
fn a_file_keeps_its_start_and_check_warns() {
    let logs = "1:x = 3 / 1:x = 3 / 1:x = 3";
    let files = [
        ("scene.ron", format!("(nodes: {logs:?})")),
        (
            "talk.md",
            format!("Look.\n\n```raft\nlogs {logs}\nwait 1ms\n```\n"),
        ),
        ("script.txt", format!("logs {logs}\nwait 1ms\n")),
        (
            "task.ron",
            format!("(title: \"T\", start: {logs:?}, goals: [(reach: \"a leader\")])"),
        ),
        (
            "trial.ron",
            format!("(title: \"T\", start: {logs:?}, measure: Time(until: \"a leader\"))"),
        ),
    ];
    let folder = folder_with(&files);

    for (name, _) in &files {
        let ran = run(&folder, &format!("check {name}"));
        assert!(
            ran.out.contains("Write `1:x=3` without spaces"),
            "{name}: {}{}",
            ran.out,
            ran.error
        );
    }
    for (name, _) in &files[..3] {
        let status = run(&folder, &format!("run {name} --for 1ms --format json")).status();
        assert_eq!(status["nodes"][0]["log"], json!([[1, "x"], [3, null]]), "{name}");
    }
}
