//! A task's refusal names what the user has asked for, and leaves no line half done.

use std::fs;

use raft_play_screen::state::action::{Action, DialogKind, Verb};
use raft_play_screen::state::view::Overlay;
use tempfile::TempDir;

use crate::common::learner::Learner;
use crate::common::program::{folder_with, run};

/// Returns a folder with a task that has these fields.
fn with_task(fields: &str) -> TempDir {
    let task = format!("(title: \"T\", start: (nodes: 5), {fields}, goals: [(end: \"S2 is up\")])");
    folder_with(&[("task.ron", task)])
}

/// Returns what `grade` prints for a solution with these lines.
fn graded(folder: &TempDir, lines: &[&str]) -> String {
    let commands: Vec<String> = lines
        .iter()
        .map(|line| format!("(at: 1, do: {line:?})"))
        .collect();
    let solution = format!("(until: 2, commands: [{}])", commands.join(", "));
    fs::write(folder.path().join("solution.ron"), solution).unwrap();

    let words = run(folder, "grade task.ron solution.ron").out;
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_refusal_names_the_typed_command() {
    let folder = with_task(r#"permit: ["read", "read", "break"]"#);
    let mut screen = Learner::load(folder.path(), "task");
    for (line, name) in [
        ("loss 10%", "loss"),
        ("loss 0%", "loss"),
        ("isolate 1", "isolate"),
        ("elect 1", "elect"),
        ("cut-pow 1,2", "cut-power"),
        ("kill 1", "crash"),
        ("shape flaky", "shape"),
        ("checkquorum on", "checkquorum"),
    ] {
        let refusal = format!("This task does not allow `{name}`. It allows read");
        let error = screen.does(line).error().to_owned();
        assert!(error.ends_with(&refusal), "{error}");
        assert!(graded(&folder, &[line]).contains(&refusal), "{line}");

        screen.app.update(Action::Ask(DialogKind::Palette("")));
        screen.app.update(Action::Paste(line.to_owned()));
        screen.app.update(Action::Confirm);
        let Some(Overlay::Palette(palette)) = &screen.app.frame_input().view.overlay else {
            panic!("{line} was not refused");
        };
        assert_eq!(palette.error, Some(error));
        screen.app.update(Action::Back);
    }

    for (action, name) in [
        (Action::OnSelected(Verb::CutPower), "`cut-power`"),
        (Action::OnSelected(Verb::FireTimer), "`fire-timer`"),
        (Action::ToggleWorkload, "`workload`"),
        (Action::ToggleManual, "`manual`"),
    ] {
        screen.app.update(action);
        assert!(screen.error().contains(name), "{}", screen.error());
    }
}

#[test]
fn the_allowed_commands_are_listed_once() {
    let all_crash = format!("permit: [{}]", "\"crash\", ".repeat(25));
    for (fields, list) in [
        (r#"permit: ["partition", "isolate", "heal"]"#, "partition, heal"),
        (r#"permit: ["lease"]"#, "lease, prevote, checkquorum"),
        (&all_crash, "crash"),
    ] {
        let folder = with_task(fields);
        let mut screen = Learner::load(folder.path(), "task");
        let refusal = format!("This task does not allow `freeze`. It allows {list}");
        assert_eq!(screen.does("freeze 1").error(), refusal);
    }
}

#[test]
fn a_line_is_refused_as_a_whole() {
    let folder = with_task(r#"permit: ["crash", "freeze", "restart", "cut", "heal"], most: 5"#);
    let before = ["crash 2", "freeze 3", "cut 4-5"];
    for (line, refusal) in [
        ("restart all", "does not allow `thaw`, which this `restart` needs"),
        ("heal all", "does not allow `thaw`, which this `heal` needs"),
        (
            "crash 1,4,5",
            "counts as 3 commands, and the task allows only 2 more",
        ),
    ] {
        let mut screen = Learner::load(folder.path(), "task");
        let hash = screen.does(&before.join(";")).trace_hash();
        assert!(screen.does(line).error().contains(refusal), "{}", screen.error());
        assert_eq!(screen.trace_hash(), hash, "{line}");

        let grade = graded(&folder, &[&before[..], &[line]].concat());
        assert!(grade.contains(refusal) && grade.contains("3 commands"), "{grade}");
    }
}
