//! A teacher edits a task after students have solved it.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Simulation, TRACE_VERSION, TimedCommand};

use super::*;

const TASK: &str = r#"(
    title: "One down",
    variants: {"n": ["1", "2", "3"]},
    start: (nodes: 3),
    permit: ["crash"],
    time: 1,
    goals: [(text: "Stop S{n}", reach: "S{n} is down"), (text: "Be safe", keep: "no violation")],
    questions: [
        (text: "Which server?", right: "S{n}"),
        (text: "Do they go on?", choices: ["They stop", "They go on"], right: "They go on"),
    ],
)"#;
const STUDENTS: [&str; 6] = ["Ada", "Ben", "Cem", "Dee", "Eve", "Fay"];

/// Returns the solution file of a student who solves `TASK`, and picks `letter` for question 2.
fn build_solution_file(student: &str, letter: &str) -> String {
    let task = TaskText::of(TASK.to_owned(), "down").task(Some(student)).unwrap();
    let number = task.variant.fill("{n}");
    let at = VirtualTime::default();
    let command = Command::Crash(NodeId::new(number.parse().unwrap()));

    let mut world = Simulation::restore(
        MachineVtable::key_value(),
        task.start.image.clone(),
        HostKind::Inline,
        None,
    )
    .unwrap();
    world.command(command.clone()).unwrap();

    let script = Script {
        task: Some(task.name.clone()),
        student: Some(student.to_owned()),
        variant: task.variant.key.clone(),
        trace: Some(TRACE_VERSION),
        start: Some(task.start_hash()),
        until: Some(at),
        after: Some(0),
        answers: vec![format!("S{number}"), letter.to_owned()],
        commands: vec![TimedCommand {
            at,
            after: 0,
            command,
        }],
        ..Script::default()
    };
    let script = script.reaching(Fingerprint::of(&world.snapshot()));
    Solution::of(&task, script).text("").unwrap()
}

/// Grades a solution file against `TASK`, after replacing `from` with `to` in the task.
fn grade_with_edited_task(file: &str, (from, to): (&str, &str)) -> Grade {
    assert!(TASK.contains(from), "{from}");
    let solution = Solution::parse(file, Path::new("file")).unwrap();
    let task = solution
        .task(&TaskText::of(TASK.replace(from, to), "down"))
        .unwrap();
    solution.grade(&task, &mut |_| true).unwrap()
}

fn assert_harmless_edits_keep_verdicts(students: &[&str]) {
    let first_question = "        (text: \"Which server?\", right: \"S{n}\"),\n";
    let reordered_task = TASK
        .replace(first_question, "")
        .replace("    ],\n)", &format!("{first_question}    ],\n)"));
    let edits = [
        ("One down", "Two up"),
        (r#""3"]"#, r#""3", "1"]"#),
        (r#"["1", "2", "3"]"#, r#"["3", "1", "2"]"#),
        (
            r#"["They stop", "They go on"]"#,
            r#"["They go on", "They wait", "They stop"]"#,
        ),
        ("Which server?", "Which one did you stop?"),
        ("Be safe", "Violate nothing"),
        ("(nodes: 3)", "(/* three */ nodes: 3, notes: [\"Hello\"])"),
        (TASK, &reordered_task),
    ];

    for student in students {
        for (letter, passes) in [("b", true), ("a", false)] {
            let file = build_solution_file(student, letter);
            for edit in edits {
                let grade = grade_with_edited_task(&file, edit);
                assert_eq!(
                    (grade.verdict(), &grade.unrepeatable),
                    (Some(passes), &None),
                    "{student} {edit:?}"
                );
            }
        }
    }
}

#[test]
fn an_edit_that_keeps_the_meaning_keeps_the_verdicts_of_one_student() {
    assert_harmless_edits_keep_verdicts(&STUDENTS[..1]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_edit_that_keeps_the_meaning_keeps_each_verdict() {
    assert_harmless_edits_keep_verdicts(&STUDENTS);
}

#[test]
fn a_task_that_has_really_changed_gives_no_verdict_and_a_reason() {
    let (before_questions, _) = TASK.split_once("questions:").unwrap();
    let swapped = format!(
        r#"{before_questions}questions: [(text: "And then?", right: "They go on"), (text: "Who?", right: "S{{n}}")])"#
    );
    let edits = [
        (("(nodes: 3)", "(nodes: 5)"), "starts from another state"),
        ((r#"["1", "2", "3"]"#, r#"["01", "02", "03"]"#), "can't be"),
        (("no violation", "a leader"), "other goals"),
        ((r#"["crash"]"#, r#"["heal"]"#), "permits other commands"),
        (
            ("questions: [", "questions: [\"Why?\","),
            "has 3 questions, and had 2",
        ),
        (
            ("They go on", "They continue"),
            "`They go on` is no longer a choice",
        ),
        ((TASK, &swapped), "may have changed places"),
    ];
    for (edit, reason) in edits {
        let grade = grade_with_edited_task(&build_solution_file("Ada", "b"), edit);
        assert_eq!(grade.verdict(), None, "{edit:?}");
        let message = grade.unrepeatable.unwrap();
        assert!(
            message.contains(reason) && message.contains(env!("CARGO_PKG_VERSION")),
            "{message}"
        );
    }
}

#[test]
fn copied_or_forged_solutions_never_pass() {
    let file = build_solution_file("Ada", "b");
    assert_eq!(
        grade_with_edited_task(&file.replace("Ada", "Ben"), ("", "")).verdict(),
        Some(false)
    );

    // Forge a solution that crashes a different server than Ada's variant requires.
    let solution = Solution::parse(&file, Path::new("file")).unwrap();
    let real_value = solution.fingerprints.unwrap().values["n"].clone();
    let forged_value = if real_value == "1" { "2" } else { "1" };
    let mut forged_file = file;
    for pattern in [r#""n":"N""#, "Crash(N)", "\"SN\""] {
        let real_text = pattern.replace('N', &real_value);
        assert!(forged_file.contains(&real_text), "{pattern} {forged_file}");
        forged_file = forged_file.replace(&real_text, &pattern.replace('N', forged_value));
    }
    assert_eq!(grade_with_edited_task(&forged_file, ("", "")).verdict(), None);
}

/// Students' files contain these numbers.
#[test]
fn task_fingerprints_are_the_same_in_every_version() {
    let solution = Solution::parse(&build_solution_file("Ada", "b"), Path::new("file")).unwrap();
    let fingerprints = solution.fingerprints.unwrap();
    let numbers =
        [fingerprints.state, fingerprints.goals, fingerprints.questions[0]].map(Fingerprint::number);
    insta::assert_snapshot!(format!("{numbers:?}"), @"[4094274475, 2131859735, 387443188]");
}
