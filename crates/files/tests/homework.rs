//! The built-in tasks. The model solution passes. A wrong solution fails, and so does a solution
//! that was recorded from an easier starting state.

use std::path::Path;

use proptest::prelude::*;
use raft_consensus::Rule;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::homework::{Aim, Grade, Task, grade, grade_while, named, shipped_names};
use raft_play_files::lesson::{CommandKind, Step};
use raft_play_files::save::DocumentError;
use raft_play_files::save::script::Script;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, TRACE_VERSION, TimedCommand, World};

fn text(file: &str) -> String {
    let path = format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn shipped(name: &str) -> Task {
    let task = Task::parse(&text(&format!("assets/tasks/{name}.ron")), name);
    task.unwrap_or_else(|error| panic!("{error}"))
}

fn handed_in(name: &str, kind: &str) -> Script {
    handed_in_for(&shipped(name), name, kind)
}

/// Returns the servers that aren't in the list, separated by commas.
fn others(task: &Task, not: &[String]) -> String {
    let nodes = task.start.image.nodes.len();
    let ids = (1..=nodes).map(|id| id.to_string());
    let others: Vec<String> = ids.filter(|id| !not.contains(id)).collect();
    others.join(", ")
}

/// Replaces the placeholders of solutions that depend on more than the values of the variant.
fn filled(task: &Task, text: &str) -> String {
    let mut text = task.variant.fill(text);
    if text.contains("{leader}") {
        let image = task.start.image.clone();
        let mut world = World::<KeyValue>::restore(image, HostKind::Inline, None).expect("a valid start");
        world.run_until(VirtualTime::from_nanos(1_000_000_000));
        let leader = world
            .leader()
            .expect("a leader after a second")
            .number()
            .to_string();
        // S3 must have the value, so it is in the minority.
        let partner = if leader == "3" { "1" } else { "3" };
        let minority = [leader.clone(), partner.to_owned()];
        text = text
            .replace("{leader}", &leader)
            .replace("{minority}", &minority.join(", "))
            .replace("{majority}", &others(task, &minority));
    }
    let up = others(task, &[task.variant.fill("{a}"), task.variant.fill("{b}")]);
    text = ["{x}", "{y}", "{z}"]
        .iter()
        .zip(up.split(", "))
        .fold(text, |text, (placeholder, id)| text.replace(placeholder, id));
    let elections = task
        .variant
        .fill("{t}")
        .parse()
        .map_or(0, |term: usize| term.saturating_sub(4));
    text.replace("{timers}", &"(at: 0.2, do: FireTimer(5)), ".repeat(elections))
}

/// Returns the solution for a variant of the task. `{others}` are the servers except S{n}, and `{a}`
/// and `{b}` the first two of them.
fn handed_in_for(task: &Task, name: &str, kind: &str) -> Script {
    let text = filled(task, &text(&format!("tests/homework/{name}.{kind}.ron")));
    let own = task.variant.fill("{n}");
    let nodes = task.start.image.nodes.len();
    let others = (1..=nodes).map(|id| id.to_string());
    let others: Vec<String> = others.filter(|id| *id != own).collect();
    let text = text.replace("{others}", &others.join(", "));
    let text = ["{a}", "{b}"]
        .iter()
        .zip(&others)
        .fold(text, |text, (placeholder, id)| text.replace(placeholder, id));
    let script = Script::parse(&text).unwrap_or_else(|error| panic!("{name}.{kind}: {error}"));
    Script {
        // The screen writes the start, and a solution of a student needs it.
        start: task.variant.student.is_some().then(|| task.start_hash()),
        student: task.variant.student.clone(),
        ..script
    }
}

fn graded(task: &Task, script: &Script) -> Grade {
    grade(task, script).expect("parsing has tried it")
}

/// Returns the task with an easier starting state, as a student might forge it.
fn forged(name: &str) -> Task {
    let text = text(&format!("assets/tasks/{name}.ron"));
    let start = text.find("start: ").expect("it has a start");
    let end = start + text[start..].find('\n').expect("of one line");
    let easier = self::text(&format!("tests/homework/{name}.start.ron"));
    let text = format!("{}start: {},{}", &text[..start], easier.trim(), &text[end..]);
    Task::parse(&text, name).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn a_model_solution_passes_a_wrong_one_fails_and_so_does_one_from_a_forged_start() {
    for name in shipped_names() {
        let task = shipped(name);
        assert_eq!(named(name).expect("it comes with the program"), task);
        let model = graded(&task, &handed_in(name, "model"));
        assert!(model.passes(), "{name}: {model:#?}");
        let wrong = graded(&task, &handed_in(name, "wrong"));
        assert!(!wrong.passes() && wrong.faults.is_empty(), "{name}: {wrong:#?}");

        let (forged, mut easy) = (forged(name), handed_in(name, "forged"));
        let there = graded(&forged, &easy);
        assert!(there.passes(), "{name}: it is no temptation: {there:#?}");
        let here = graded(&task, &easy);
        assert!(here.faults.is_empty() && !here.passes(), "{name}: {here:#?}");
        // Scripts that the screen writes contain a hash of their starting state.
        easy.start = Some(forged.start_hash());
        assert!(graded(&forged, &easy).passes());
        let told = graded(&task, &easy);
        assert!(
            told.faults[0].contains("different starting state"),
            "{:?}",
            told.faults
        );
        assert_ne!(forged.start_hash(), task.start_hash());
    }
}

/// Each student has another run, and other servers and values in the text.
#[test]
#[ignore = "slow; ./check runs it"]
fn every_student_can_solve_the_own_variant_and_no_other() {
    for name in shipped_names() {
        let text = text(&format!("assets/tasks/{name}.ron"));
        assert!(text.contains("variants: {"), "{name}");
        let has_own =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/homework/{name}.variant.ron"));
        let kind = if has_own.exists() { "variant" } else { "model" };
        let of = |student| Task::parse_for(&text, name, Some(student)).expect("the task is valid");
        for student in ["anna", "ben", "chen", "dilek"] {
            let task = of(student);
            let script = handed_in_for(&task, name, kind);
            let grade = graded(&task, &script);
            assert!(grade.passes(), "{name} of {student}: {grade:#?}");
            // A copy under another name is noticed, even if it happens to solve the task.
            let copied = Script {
                start: Some(task.start_hash()),
                student: Some("eve".to_owned()),
                ..script
            };
            let grade = graded(&of("eve"), &copied);
            assert!(
                grade.faults[0].contains("different starting state"),
                "{:?}",
                grade.faults
            );
            // Deleting the line does not help.
            let copied = Script {
                start: None,
                ..copied
            };
            let grade = graded(&of("eve"), &copied);
            assert!(
                grade.faults[0].contains("`start:` is missing"),
                "{:?}",
                grade.faults
            );
        }
    }
}

/// A student mixes up two files.
#[test]
fn a_solution_of_another_task_is_named() {
    let task = shipped("two-down");
    let other = Script {
        task: Some("lost-value".to_owned()),
        start: Some(shipped("lost-value").start_hash()),
        ..handed_in("lost-value", "model")
    };
    let grade = graded(&task, &other);
    assert_eq!(
        grade.faults[0],
        "this is a solution of `lost-value`, not of `two-down`"
    );
    // The teacher has renamed the file.
    let own = Script {
        task: Some("week-3".to_owned()),
        start: Some(task.start_hash()),
        ..handed_in("two-down", "model")
    };
    assert!(graded(&task, &own).passes());
}

#[test]
fn the_same_is_graded_the_same_and_the_screens_stamps_change_nothing() {
    let task = shipped("lost-value");
    let plain = handed_in("lost-value", "model");
    let stamped = Script {
        start: Some(task.start_hash()),
        trace: Some(TRACE_VERSION),
        ..plain.clone()
    };
    let stamped = Script::parse(&stamped.text("handed in")).expect("it was just written");
    assert_eq!(graded(&task, &plain), graded(&task, &stamped));
}

fn simple(rest: &str) -> Task {
    let text = format!("(title: \"t\", start: (nodes: 3, seed: 1), {rest})");
    Task::parse(&text, "t").unwrap_or_else(|error| panic!("{error}"))
}

fn script(commands: &str) -> Script {
    Script::parse(&format!("(until: 5, commands: [{commands}])")).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn what_is_not_permitted_is_left_out_and_told() {
    let task = simple(
        "permit: [\"propose\"], goals: [(keep: \"S1 is up and S2 is up and S3 is up\")], time: 4, most: 2",
    );
    for (commands, fault) in [
        (
            "(at: 1, do: Crash(1))",
            "does not allow `crash`. It allows propose",
        ),
        (
            "(at: 1, do: Break(UpToDateCheck))",
            "does not allow you to break up-to-date-check",
        ),
        (
            "(at: 1, do: Via(node: 1, command: Break(UpToDateCheck)))",
            "does not allow you to break up-to-date-check",
        ),
        (
            "(at: 1, do: Via(node: 1, command: Remove(2)))",
            "does not allow `remove`",
        ),
        (
            "(at: 4.5, do: Propose(command: \"x=1\"))",
            "the task ends at 4.000",
        ),
        ("(at: 0, do: Propose(to: 9, command: \"x=1\"))", "There is no S9"),
        (
            "(at: 1, do: Propose(command: \"a\")), (at: 1, do: Propose(command: \"b\")), (at: 1, do: Propose(command: \"c\"))",
            "3 commands, but the task allows 2",
        ),
    ] {
        let grade = graded(&task, &script(commands));
        assert!(grade.faults[0].contains(fault), "{:?}", grade.faults);
        assert!(grade.goals[0].is_met, "it had no effect: {commands}");
        assert!(!grade.passes());
    }
    let late = "(title: \"t\", start: (now: 3, nodes: 3), goals: [\"a leader\"], permit: [\"crash\"])";
    let grade = graded(&Task::parse(late, "t").unwrap(), &script("(at: 1, do: Crash(1))"));
    assert!(grade.faults[0].contains("begins at 3.000"), "{:?}", grade.faults);
}

#[test]
fn goals_are_reached_kept_or_there_in_the_end() {
    let goals = "goals: [\"a leader\", (end: \"S1 is up\"), (keep: \"S1 is up\"), (reach: \"S1 is down\"), (end: \"term 99\")]";
    let task = simple(&format!("{goals}, permit: [\"crash\", \"restart\"]"));
    let met = |commands: &str| -> Vec<bool> {
        let grade = graded(&task, &script(commands));
        grade.goals.iter().map(|goal| goal.is_met).collect()
    };
    assert_eq!(met(""), [true, true, true, false, false]);
    assert_eq!(met("(at: 1, do: Crash(1))"), [true, false, false, true, false]);
    assert_eq!(
        met("(at: 1, do: Crash(1)), (at: 1, do: Restart(1))"),
        [true, true, false, true, false]
    );
    // The run ends at the script's end time, or at the end of the task.
    let ends = |until: Option<u64>| {
        let until = until.map(|seconds| VirtualTime::from_nanos(seconds * 1_000_000_000));
        graded(
            &task,
            &Script {
                until,
                ..Script::default()
            },
        )
        .end
    };
    assert_eq!(ends(Some(2)).nanos(), 2_000_000_000);
    assert_eq!(ends(Some(1_000)).nanos(), 60_000_000_000);
    assert_eq!(ends(None).nanos(), 60_000_000_000);
}

#[test]
fn answers_are_judged_where_they_can_be_and_read_where_they_can_not() {
    let task =
        simple("goals: [\"a leader\"], questions: [(text: \"How many?\", right: \"Three\"), \"Why?\"]");
    let right = |answers: &str| -> (bool, Vec<Option<bool>>) {
        let script = Script::parse(&format!("(until: 1, answers: [{answers}], commands: [])")).unwrap();
        let grade = graded(&task, &script);
        (
            grade.passes(),
            grade.questions.iter().map(|question| question.is_right).collect(),
        )
    };
    assert_eq!(right("\" three\", \"because\""), (true, vec![Some(true), None]));
    assert_eq!(right("\"two\", \"because\""), (false, vec![Some(false), None]));
    assert_eq!(
        right("\"3 of 5, because …\", \"because\""),
        (true, vec![Some(true), None])
    );
    assert_eq!(right(""), (false, vec![Some(false), None]));
    assert_eq!(
        right("\"three\", \" \""),
        (false, vec![Some(true), None]),
        "an open question"
    );
    let single = simple("goals: [\"a leader\"], questions: [(text: \"How many?\", right: \"Three\")]");
    let script = Script::parse("(until: 1, answer: \"Three\", commands: [])").unwrap();
    assert!(graded(&single, &script).passes());
}

/// A solution can contain so many events that it would take for ever. Grading must stop after its
/// time limit.
#[test]
fn what_would_take_for_ever_is_given_up() {
    let task = simple("goals: [\"term 99\"], permit: [\"link\", \"propose\", \"set\"], time: 600");
    let flood = script(
        "(at: 0.5, do: Heartbeat(every_ms: 1)), (at: 0.5, do: Link(settings: (latency: (0, 0), duplication_ppm: 1000000)))",
    );
    let flood = Script { until: None, ..flood };
    let mut questions = 0;
    let mut goes_on = |_| {
        questions += 1;
        questions < 20
    };
    let grade = grade_while(&task, &flood, &mut goes_on).expect("the start was read");
    assert!(
        grade.faults.iter().any(|fault| fault.contains("stopped at")),
        "{:?}",
        grade.faults
    );
    assert_eq!(questions, 20, "it stops at the first no");
}

/// A mistake can concern only some students.
#[test]
fn every_value_of_a_variant_is_checked() {
    let text = |values: &str| {
        format!(
            "(title: \"t\", variants: {{\"n\": [{values}]}}, start: (nodes: 3), goals: [\"S{{n}} leads\"])"
        )
    };
    assert!(Task::check(&text("\"1\", \"3\""), "t").is_ok());
    assert!(
        Task::parse(&text("\"1\", \"4\""), "t").is_ok(),
        "the first value is valid"
    );
    let error = Task::check(&text("\"1\", \"4\""), "t").unwrap_err().to_string();
    assert!(error.contains("there is no S4"), "{error}");
    for name in shipped_names() {
        Task::check(&self::text(&format!("assets/tasks/{name}.ron")), name).expect(name);
    }
}

/// Without `permit`, a student may do everything, but break no rule. With `join`, there can be more
/// servers than at the start.
#[test]
fn without_a_list_all_actions_are_permitted() {
    let task = simple("goals: [\"a leader\"]");
    assert_eq!(task.permits(&Command::Crash(NodeId::new(1))), Ok(()));
    assert!(task.permits(&Command::Break(Rule::OneVotePerTerm)).is_err());
    assert!(task.steps()[0].text.starts_with("Allowed: all actions. "));
    let nothing = simple("goals: [\"a leader\"], permit: []");
    assert!(nothing.permits(&Command::Heal).is_err());
    assert!(nothing.steps()[0].text.starts_with("Allowed: only waiting. "));
    simple("goals: [\"S5 leads\"], permit: [\"join\", \"reconfigure\"]");
}

/// Cuts off the list in an error message, because it grows with new commands.
fn without_the_list(error: &str, before: &str) -> String {
    let end = error.find(before).expect("there is a list") + before.len();
    format!("{}…", &error[..end])
}

#[test]
fn errors_say_where_and_what() {
    let error = |text: &str| Task::parse(text, "t.ron").unwrap_err().to_string();
    insta::assert_snapshot!(
        [
            error("(title: \"t\""),
            error("(title: \"t\", start: (nodes: 3), goals: [\"fame\"])"),
            error("(title: \"t\", start: (nodes: 3), goals: [(text: \"t\")])"),
            error("(title: \"t\", start: (nodes: 3), goals: [(end: \"a leader\", keep: \"a leader\")])"),
            error("(title: \"t\",\n start: (nodes: 3),\n  goals: [])"),
            error("(title: \"t\",\n start: (nodes: 3,\n   term: 4), goals: [\"a leader\"])"),
            error("(title: \"t\",\n start: (nodes: [\n   (log: [2, 1]), ()]), goals: [\"a leader\"])"),
            without_the_list(&error("(title: \"t\",\n start: \"/etc/passwd\", goals: [\"a leader\"])"), "scenes are "),
            without_the_list(
                &error("(title: \"t\", start: (nodes: 3), goals: [\"a leader\"], permit: [\"fly\"])"),
                "Actions: ",
            ),
            error("(title: \"t\", start: (nodes: 3), goals: [\"a leader\"], most: 5000)"),
            error("(title: \"t\", start: (nodes: 3), goals: [\"a leader\"], time: 6000)"),
            error("(title: \"t\", start: (nodes: 3, then: [(at: 1, do: Heal)]), goals: [\"a leader\"])"),
            error("(version: 2, hints: [])"),
            error("(title: \"t\", start: (nodes: 3),\n goals: [\"S{n} leads\"])"),
            error("(title: \"t\", variants: {\"n\": [\"1\"]}, start: (nodes: 3), goals: [\"a leader\"])"),
            error("(title: \"t\", start: (nodes: 3), goals: [\"S4 leads\"])"),
            error("(title: \"t\", start: (nodes: 3), goals: [\"no leader for 2 s while 3 of 5 are up\"])"),
            error("(title: \"t\", notes: [(text: \"t\", until: \"S4 is up\")], start: (nodes: 3), goals: [\"a leader\"])"),
            error("(task: \"two-down\",\n commands: [])"),
            error("(nodes: 3)"),
            named("no-such").unwrap_err().to_string(),
        ]
        .join("\n"),
        @r"
    t.ron: line 1, column 12: the text ends here, but the `(` of line 1, column 1 is not closed; add `)`
    t.ron: line 1, column 42: `fame` is not a condition. Examples: S2 leads, a new leader, S2 is down, S2 votes, logs match, entry x=1 committed, x is 1 at S2. Join them with and, or, not. `raft-play grade --words` lists all
    t.ron: line 1, column 51: a goal has one of reach, keep and end
    t.ron: line 1, column 75: a goal has one of reach, keep and end
    t.ron: line 3, column 10: a task needs at least one goal
    its start: t.ron: line 3, column 4: there is no field `term` here; the fields are `version`, `trace`, `machine`, `title`, `notes`, `labels`, `seed`, `now`, `settings`, `partition`, `counters`, `trace_hash`, `clients`, `violations`, `stopped`, `links`, `messages`, `founders`, `joining`, `then`, `solution`, `nodes`, `past`
    its start: t.ron: line 3, column 4: S1: terms in a log never go down, but entry 1 is of term 2 and entry 2 of term 1
    its start: t.ron: line 2, column 9: `/etc/passwd` is not a scene. The scenes are …
    t.ron: line 1, column 64: Unknown action `fly`. Actions: …
    t.ron: line 1, column 60: `most` is 5000, but the limit is 1000
    t.ron: line 1, column 60: `time` must be 0.001 to 600 seconds
    t.ron: line 1, column 21: the start contains scheduled commands (`then`), which a task can't have. Let the save run past them, and save it again
    t.ron: task version 2, but this program reads up to 1. Use a newer raft-play
    t.ron: line 2: `variants` contains no values for `{n}`
    t.ron: line 1, column 24: the text does not contain `{n}`
    t.ron: line 1, column 40: there is no S4. The servers are S1 to S3
    t.ron: line 1, column 40: `no leader for 2 s while 3 of 5 are up`, but the cluster has 3 servers
    t.ron: line 1, column 21: there is no S4. The servers are S1 to S3
    t.ron: line 2, column 12: this is a solution, not a task. Name the task first: raft-play grade TASK SOLUTION
    t.ron: line 1, column 9: this is a save, not a task. raft-play --load opens it
    there is no task and no file called `no-such`. The included tasks are choose-leader, two-down, split-twice, lost-value, no-quorum, high-term, grow, count-too-much, second-vote
    "
    );
    assert!(
        matches!(named("src").unwrap_err(), DocumentError::Text { .. }),
        "a folder"
    );
}

#[test]
fn what_one_reads_says_what_may_be_done_and_waits_for_each_goal() {
    for name in shipped_names() {
        let task = shipped(name);
        let steps = task.steps();
        let waits: Vec<String> = steps
            .iter()
            .filter_map(|step| step.until.as_ref().map(ToString::to_string))
            .collect();
        let reached = task.goals.iter().filter(|goal| matches!(goal.aim, Aim::Reach(_)));
        assert_eq!(
            waits,
            reached
                .map(|goal| goal.aim.condition().to_string())
                .collect::<Vec<_>>()
        );
        // Two rows of a narrow screen.
        let is_long = |step: &&Step| step.text.chars().count() > 2 * 74;
        assert_eq!(steps.iter().find(is_long), None, "{name}");
        assert!(steps.iter().any(|step| step.text.starts_with("Allowed: ")));
    }
    let task = shipped("count-too-much");
    assert_eq!(task.permits(&Command::Break(Rule::CommitOwnTermOnly)), Ok(()));
    assert!(task.permits(&Command::Break(Rule::OneVotePerTerm)).is_err());
    assert!(task.permits(&Command::Crash(NodeId::new(1))).is_err());
    assert_eq!(
        task.permit,
        [CommandKind::Time, CommandKind::Partition, CommandKind::Heal]
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Grading any solution ends without a panic.
    #[test]
    fn no_text_is_too_odd_to_be_graded(text in "[ -~]{0,60}", cut in 0usize..400, at: u64) {
        let _ = Task::parse(&text, "t");
        let model = self::text("tests/homework/lost-value.model.ron");
        let cut: String = model.chars().take(cut).collect();
        let _ = Script::parse(&cut);
        let task = shipped("no-quorum");
        let commands = vec![TimedCommand { at: VirtualTime::from_nanos(at), after: 0, command: Command::Heal }];
        let until = Some(VirtualTime::from_nanos(at % 1_000_000_000));
        graded(&task, &Script { commands, until, ..Script::default() });
    }
}

#[test]
fn a_task_is_not_passed_without_its_point() {
    let cuts = "(at: 0, do: CutOnly([(1, 2), (1, 3), (1, 4), (1, 5), (2, 3), (2, 4), (2, 5), (3, 4), (3, 5), (4, 5)]))";
    let instant = format!(
        "{cuts}, (at: 3, do: Crash(1)), (at: 3, do: Crash(3)), (at: 3, do: Restart(1)), (at: 3, do: Restart(3)), (at: 3, do: Heal)"
    );
    let other = "(at: 0, do: Partition([[1], [2], [3, 4, 5]])), (at: 3, do: Partition([[2], [1, 3, 4, 5]]))";
    for (name, revision, commands) in [("no-quorum", 2, &*instant), ("high-term", 3, other)] {
        let meets_all = |name: &str| {
            let grade = graded(&named(name).unwrap(), &script(commands));
            grade.goals.iter().all(|goal| goal.is_met)
        };
        assert!(meets_all(&format!("{name}@{revision}")), "{name}");
        assert!(!meets_all(name), "{name}");
    }
}
