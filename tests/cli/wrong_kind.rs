//! A file of the wrong kind is called that, whatever its version is.

use crate::common::program::{folder_with, piped, run};

#[test]
fn file_of_another_kind_is_named() {
    let folder = folder_with(&[
        ("script.ron", "(version: 3, commands: [])"),
        (
            "task.ron",
            r#"(title: "Elect", start: (nodes: 3), goals: ["a leader"])"#,
        ),
        ("lecture.ron", r#"(scenes: ["election"])"#),
    ]);
    piped(
        &folder,
        &["--repl", "--logs", "A: 1 / B: 1"],
        "crash A\nsave ./save.ron\n",
    );

    for (command, message) in [
        ("--task save.ron", "this is a save, not a task"),
        ("grade save.ron script.ron", "this is a save, not a task"),
        ("grade script.ron task.ron", "this is a solution, not a task"),
        ("grade two-down save.ron", "this is a save, not a script"),
        ("run --commands task.ron", "this is a task, not a script"),
        ("run --commands save.ron", "this is a save, not a script"),
        ("experiment save.ron", "this is a save, not an experiment"),
        ("--config save.ron", "this is a save, not a configuration"),
        ("--task lecture.ron", "this is a lecture, not a task"),
    ] {
        let ran = piped(&folder, &command.split(' ').collect::<Vec<_>>(), "");
        assert!(ran.error.contains(message), "{command}: {}{}", ran.out, ran.error);
        assert_eq!(ran.code, 2, "{command}");
    }
}

#[test]
fn later_version_of_the_right_kind_asks_for_a_newer_program() {
    for (command, text) in [
        (&["--task"][..], "(version: 9, goals: [], nodes: 3)"),
        (&["grade", "two-down"], "(version: 9, commands: [], nodes: 3)"),
        (&["grade", "two-down"], "(version: 9, nodes: 3, solution: ())"),
        (&["--config"], "(version: 9, nodes: 3)"),
    ] {
        let ran = piped(
            folder_with(&[("later.ron", text)]),
            &[command, &["later.ron"]].concat(),
            "",
        );
        assert!(
            ran.error.contains("Use a newer raft-play"),
            "{text}: {}",
            ran.error
        );
    }
}

#[test]
fn a_compressed_file_is_called_that() {
    let gzip = b"\x1f\x8b\x08\0\0\0\0\0\0\x03\xab\xe0\x02\0\x1f\x08\xea\x46\x02\0\0\0";
    let folder = folder_with(&[("file.gz", &gzip[..]), ("file.xz", b"\xfd7zXZ\0\0\x04")]);
    for command in ["check-history", "replay", "run", "run --commands", "experiment"] {
        for name in ["file.gz", "file.xz"] {
            let ran = run(&folder, &format!("{command} {name}"));
            assert!(
                ran.code == 2 && ran.error.contains("Unpack it"),
                "{command} {name}: {}",
                ran.error
            );
        }
    }
}

#[test]
fn file_in_a_legacy_encoding_is_refused_with_its_line() {
    // `Łódź` in Windows-1250.
    let with_city =
        |before: &str, after: &str| [before.as_bytes(), b"\xa3\xf3d\x9f", after.as_bytes()].concat();
    let folder = folder_with(&[
        ("week.md", with_city("# Raft\r\n", "\r\n")),
        (
            "week.ron",
            with_city("(scenes: [\"election\"],\ntitle: \"", "\")"),
        ),
        ("script.txt", with_city("wait 1s\nwrite x=", "\n")),
    ]);
    for (command, name) in [
        ("check", "week.md"),
        ("run", "week.md"),
        ("check", "week.ron"),
        ("run", "script.txt"),
        ("run --commands", "script.txt"),
    ] {
        let ran = run(&folder, &format!("{command} {name}"));
        assert!(
            ran.code == 2
                && ran
                    .error
                    .contains(&format!("{name}: line 2 is not text in UTF-8")),
            "{command} {name}: {}",
            ran.error
        );
    }
}
