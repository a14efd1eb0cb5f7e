//! Each command that the program prints about a file can be pasted into a shell.

use std::path::Path;
use std::process::Command;

use crate::common::program::{Ran, folder_with, piped};
use crate::common::tools::works;

/// File names without an extension. Unquoted, a shell would split, expand or run them.
const NAMES: [&str; 3] = ["Week 5", "it's $(touch ran) `touch ran`", "a{1,2}"];
const TASK: &str = r#"(title: "Elect", start: (nodes: 3), goals: ["a leader"])"#;

/// Asserts that a shell passes `name` as one argument to the command in `text` that begins with
/// `raft-play {start}`.
#[track_caller]
fn assert_hint_passes(folder: &Path, text: &str, start: &str, name: &str) {
    let offset = text.rfind(&format!("raft-play {start}")).expect(text);
    let hint = text[offset..].lines().next().unwrap();
    let hint = hint.split("</code>").next().unwrap();

    // bash expands more than `sh`. In place of the program, `printf` lists the arguments.
    let shell = if works("bash") { "bash" } else { "sh" };
    let output = Command::new(shell)
        .args(["-c", &format!("printf '%s\\n' {hint}")])
        .current_dir(folder)
        .output()
        .unwrap();

    let arguments = String::from_utf8(output.stdout).unwrap();
    assert!(
        arguments.lines().any(|word| word.ends_with(name)),
        "{hint}\n{arguments}"
    );
    assert!(!folder.join("ran").exists(), "{hint}");
}

fn all_output(ran: Ran) -> String {
    ran.out + &ran.error
}

#[test]
fn hints_about_a_lecture_can_be_pasted() {
    for name in NAMES.map(|name| format!("{name}.md")) {
        let folder = folder_with(&[
            (
                &name,
                "One\n\n{{< include a.md >}}\n\n```raft\nopen ./mine.ron\n```\n",
            ),
            (&"mine.ron".to_owned(), "(nodes: 3)"),
        ]);
        let folder = folder.path();

        let lecturer = all_output(piped(folder, &["--repl", "--lecture", &name], "notes on\n"));
        assert_hint_passes(folder, &lecturer, "check", &name);
        assert_hint_passes(folder, &lecturer, "--lecture", &name);

        let student = all_output(piped(folder, &["--repl", &name], "notes on\n"));
        assert_hint_passes(folder, &student, "", &name);

        piped(folder, &["check", &name, "--slides", "out"], "");
        let handout = std::fs::read_to_string(folder.join("out/index.html")).unwrap();
        assert_hint_passes(folder, &handout, "--lecture", &name);
    }
}

#[test]
fn hints_about_a_task_and_its_solution_can_be_pasted() {
    for name in NAMES {
        let [task, solution] = [format!("{name}.ron"), format!("my {name}.ron")];
        let folder = folder_with(&[(&task, TASK)]);
        let folder = folder.path();

        let without_terminal = piped(folder, &["--task", &task], "").error;
        assert_hint_passes(folder, &without_terminal, "grade", &task);

        piped(
            folder,
            &["--repl", "--task", &task],
            format!("crash 1\nscript {solution}\n"),
        );
        let header = std::fs::read_to_string(folder.join(&solution)).unwrap();
        assert_hint_passes(folder, &header, "grade", name);
        assert_hint_passes(folder, &header, "grade", &solution);

        let refusal = piped(folder, &["check", &solution], "").error;
        assert_hint_passes(folder, &refusal, "grade", name);
        assert_hint_passes(folder, &refusal, "grade", &solution);
    }
}

#[test]
fn command_in_a_recorded_script_can_be_pasted() {
    for name in NAMES {
        let [save, script] = [format!("{name}.ron"), format!("my {name}.ron")];
        let folder = folder_with(&[(&save, "(nodes: 3)")]);
        let folder = folder.path();

        piped(
            folder,
            &["--repl", "--load", &save],
            format!("crash 1\nscript {script}\n"),
        );
        let header = std::fs::read_to_string(folder.join(&script)).unwrap();
        assert_hint_passes(folder, &header, "run", &save);
        assert_hint_passes(folder, &header, "run", &script);
    }
}

#[test]
fn hints_about_an_experiment_and_typed_logs_can_be_pasted() {
    let experiment = r#"(title: "T", start: (nodes: 3), measure: Time(until: "a leader"), trials: 2)"#;
    for name in NAMES.map(|name| format!("{name}.ron")) {
        let folder = folder_with(&[(&name, experiment)]);
        let report = all_output(piped(&folder, &["experiment", &name], ""));
        assert_hint_passes(folder.path(), &report, "experiment", &name);
    }

    let folder = tempfile::tempdir().unwrap();
    let logs = r#"1:"$(touch ran)" / 1"#;
    let refusal = piped(&folder, &["possible", logs], "").error;
    assert_hint_passes(folder.path(), &refusal, "possible", logs);
}

#[test]
fn path_that_was_typed_on_the_screen_is_expanded_before_it_is_quoted() {
    let folder = folder_with(&[("my save.ron", "(nodes: 3)")]);
    let path = folder.path().join("my save.ron").display().to_string();

    for (typed_path, script) in [("~/my save.ron", "a.ron"), (&format!("'{path}'"), "b.ron")] {
        piped(
            &folder,
            &["--repl"],
            format!("open {typed_path}\ncrash 1\nscript {script}\n"),
        );
        let header = std::fs::read_to_string(folder.path().join(script)).unwrap();
        assert_hint_passes(folder.path(), &header, "run", &path);
    }
}
