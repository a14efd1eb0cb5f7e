//! A task can permit the shortcuts to its goals, and `check` names what a goal lacks.

use crate::common::program::{folder_with, piped, run};

const STALE_READ: &str = "violation ReadsSeeAcknowledged";

fn format_task(fields: &str, goal: &str) -> String {
    let start = if fields.contains("start:") {
        ""
    } else {
        "start: \"1 leader / 1 / 1\","
    };
    format!("(title: \"T\", {start} {fields}, time: 2, goals: [{goal:?}])")
}

#[test]
fn a_solution_can_use_a_local_read_and_a_single_timeout_if_they_are_permitted() {
    let permit = r#"permit: ["propose", "partition", "local-read", "server-timeout"]"#;
    let goal = format!("{STALE_READ} and you read and you local-read and you set");
    let folder = folder_with(&[("task.ron", format_task(permit, &goal))]);

    let lines = "pause\nelection-timeout 3 900\nisolate 3\nwrite x=1\nwait 100ms\nread 3 x locally\nwait 10ms\nhand-in\n";
    let played = piped(&folder, &["--task", "task.ron", "--repl"], lines);
    assert!(
        played.out.contains("local reads, timeouts for a single server"),
        "{}",
        played.out
    );

    let graded = run(&folder, "grade task.ron task-solution.ron");
    assert_eq!(graded.code, 0, "{}{}", graded.out, graded.error);
}

#[test]
fn a_verb_and_its_special_form_are_permitted_separately() {
    for (permit, line) in [
        ("read", "read 1 x locally"),
        ("local-read", "read 1 x"),
        ("election-timeout", "election-timeout 3 900"),
        ("server-timeout", "election-timeout 900"),
    ] {
        let task = format_task(&format!("permit: [{permit:?}]"), "term 9");
        let ran = piped(
            folder_with(&[("task.ron", task)]),
            &["--task", "task.ron", "--repl"],
            line,
        );
        assert!(
            ran.error.contains("This task does not allow"),
            "{line}: {}",
            ran.error
        );
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn check_warns_only_if_a_goal_needs_a_forbidden_command() {
    for (fields, goal, addition) in [
        (
            r#"permit: ["read", "partition", "propose"]"#,
            STALE_READ,
            Some("\"local-read\""),
        ),
        (r#"permit: ["local-read"]"#, STALE_READ, None),
        (r#"permit: ["read", "lease", "drift"]"#, STALE_READ, None),
        (
            "most: 5",
            "violation LeaderCompleteness",
            Some("\"wipe\" to `permit`, or a rule"),
        ),
        ("rules: [UpToDateCheck]", "violation LeaderCompleteness", None),
        ("most: 5", "you wipe", Some("\"wipe\"")),
        ("most: 5", "you server-timeout", Some("\"server-timeout\"")),
        ("permit: []", "you break", Some("a rule to `rules`")),
        ("permit: []", "S2 is down and a leader", Some("\"crash\"")),
        ("permit: []", "not all are up", Some("\"crash\"")),
        ("permit: []", "S2 is down or term 9", None),
        ("permit: []", "S2 is frozen earlier", Some("\"freeze\"")),
        ("permit: []", "entry x=1 committed", Some("\"propose\"")),
        ("permit: []", "x is 1 at S2", Some("\"propose\"")),
        (
            r#"start: "1:x=1 / 1:x=1 / -", permit: []"#,
            "entry x=1 committed and term 9",
            None,
        ),
        ("permit: []", "snapshot at S1", Some("\"compact\"")),
        ("permit: []", "voters 1,2", Some("\"reconfigure\"")),
        ("permit: []", "not you crash and term 9", None),
    ] {
        let ran = run(
            folder_with(&[("task.ron", format_task(fields, goal))]),
            "check task.ron",
        );
        let context = format!("{fields} {goal}: {}{}", ran.out, ran.error);
        let warning = ran.out.lines().find(|line| line.starts_with("warning:"));

        assert_eq!(ran.code, 0, "{context}");
        assert_eq!(warning.is_some(), addition.is_some(), "{context}");
        if let Some((warning, addition)) = warning.zip(addition) {
            assert!(warning.contains(&format!("Add {addition}")), "{context}");
        }
    }
}
