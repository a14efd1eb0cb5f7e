//! The built-in tasks. The model solution passes. A wrong solution fails, and so does a solution
//! that was recorded from an easier starting state.

use std::path::Path;

use proptest::prelude::*;
use raft_consensus::Rule;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::save::DocumentError;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::{Grade, Task, grade, grade_while, named, shipped_names};
use raft_simulator::playground::{Command, TRACE_VERSION, TimedCommand};

use crate::{meets_all_goals, read_repo_file, restore_world};

fn load_shipped_task(name: &str) -> Task {
    let task = Task::parse(&read_repo_file(&format!("assets/tasks/{name}.ron")), name);
    task.unwrap_or_else(|error| panic!("{error}"))
}

/// Loads the solution `tests/homework/{name}.{kind}.ron` for the task's default variant.
fn load_solution(name: &str, kind: &str) -> Script {
    load_solution_for_variant(&load_shipped_task(name), name, kind)
}

/// Returns the numbers of the task's servers that aren't in `excluded`.
fn servers_except(task: &Task, excluded: &[String]) -> Vec<String> {
    let nodes = task.start.image.nodes.len();
    let ids = (1..=nodes).map(|id| id.to_string());
    ids.filter(|id| !excluded.contains(id)).collect()
}

/// Fills in a solution's placeholders: the variant's values, and derived ones such as `{leader}`.
fn fill_placeholders(task: &Task, text: &str) -> String {
    let mut text = task.variant.fill(text);
    if text.contains("{leader}") {
        let mut world = restore_world(task.start.image.clone());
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
            .replace("{majority}", &servers_except(task, &minority).join(", "));
    }

    let running = servers_except(task, &[task.variant.fill("{a}"), task.variant.fill("{b}")]);
    for (placeholder, id) in ["{x}", "{y}", "{z}"].iter().zip(&running) {
        text = text.replace(placeholder, id);
    }

    let elections = task
        .variant
        .fill("{t}")
        .parse()
        .map_or(0, |term: usize| term.saturating_sub(4));
    text.replace("{timers}", &"(at: 0.2, do: FireTimer(5)), ".repeat(elections))
}

/// Loads the solution for a variant of the task. In the file, `{others}` stands for all servers
/// except S{n}, and `{a}` and `{b}` for the first two of them.
fn load_solution_for_variant(task: &Task, name: &str, kind: &str) -> Script {
    let text = fill_placeholders(
        task,
        &read_repo_file(&format!("tests/homework/{name}.{kind}.ron")),
    );
    let others = servers_except(task, &[task.variant.fill("{n}")]);
    let mut text = text.replace("{others}", &others.join(", "));
    for (placeholder, id) in ["{a}", "{b}"].iter().zip(&others) {
        text = text.replace(placeholder, id);
    }

    let script = Script::parse(&text).unwrap_or_else(|error| panic!("{name}.{kind}: {error}"));
    Script {
        // A student's solution must contain the start's hash, which the screen normally writes.
        start: task.variant.student.is_some().then(|| task.start_hash()),
        student: task.variant.student.clone(),
        ..script
    }
}

fn grade_solution(task: &Task, script: &Script) -> Grade {
    grade(task, script).expect("parsing has tried it")
}

/// Returns the task with an easier starting state, as a student might forge it.
fn load_forged_task(name: &str) -> Task {
    let text = read_repo_file(&format!("assets/tasks/{name}.ron"));
    let start = text.find("start: ").expect("it has a start");
    let end = start + text[start..].find('\n').expect("of one line");
    let easier = read_repo_file(&format!("tests/homework/{name}.start.ron"));
    let text = format!("{}start: {},{}", &text[..start], easier.trim(), &text[end..]);
    Task::parse(&text, name).unwrap_or_else(|error| panic!("{error}"))
}

fn assert_only_the_model_solution_passes(name: &str) {
    let task = load_shipped_task(name);
    assert_eq!(named(name).expect("it comes with the program"), task);
    let model = grade_solution(&task, &load_solution(name, "model"));
    assert!(model.passes(), "{name}: {model:#?}");
    let wrong = grade_solution(&task, &load_solution(name, "wrong"));
    assert!(!wrong.passes() && wrong.faults.is_empty(), "{name}: {wrong:#?}");

    let forged = load_forged_task(name);
    let mut easy = load_solution(name, "forged");
    let on_forged = grade_solution(&forged, &easy);
    assert!(on_forged.passes(), "{name}: it is no temptation: {on_forged:#?}");
    let on_real = grade_solution(&task, &easy);
    assert!(
        on_real.faults.is_empty() && !on_real.passes(),
        "{name}: {on_real:#?}"
    );

    // Scripts that the screen writes contain a hash of their starting state.
    easy.start = Some(forged.start_hash());
    assert!(grade_solution(&forged, &easy).passes());
    let with_hash = grade_solution(&task, &easy);
    assert!(
        with_hash.faults[0].contains("different starting state"),
        "{:?}",
        with_hash.faults
    );
    assert_ne!(forged.start_hash(), task.start_hash());
}

#[test]
fn only_the_model_solution_passes_two_down() {
    assert_only_the_model_solution_passes("two-down");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn model_solutions_pass_and_wrong_or_forged_ones_fail() {
    for name in shipped_names() {
        assert_only_the_model_solution_passes(name);
    }
}

/// Each student gets a different run, and different servers and values in the task's text.
#[test]
#[ignore = "slow; ./check runs it"]
fn student_solution_passes_only_that_students_variant() {
    for name in shipped_names() {
        let text = read_repo_file(&format!("assets/tasks/{name}.ron"));
        assert!(text.contains("variants: {"), "{name}");
        let variant_solution =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/homework/{name}.variant.ron"));
        let kind = if variant_solution.exists() {
            "variant"
        } else {
            "model"
        };
        let task_for = |student| Task::parse_for(&text, name, Some(student)).expect("the task is valid");
        for student in ["anna", "ben", "chen", "dilek"] {
            let task = task_for(student);
            let script = load_solution_for_variant(&task, name, kind);
            let grade = grade_solution(&task, &script);
            assert!(grade.passes(), "{name} of {student}: {grade:#?}");
            // A copy under another name is noticed, even if it happens to solve the task.
            let copied = Script {
                start: Some(task.start_hash()),
                student: Some("eve".to_owned()),
                ..script
            };
            let grade = grade_solution(&task_for("eve"), &copied);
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
            let grade = grade_solution(&task_for("eve"), &copied);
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
fn fault_names_the_task_that_a_misplaced_solution_belongs_to() {
    let task = load_shipped_task("two-down");
    let other = Script {
        task: Some("lost-value".to_owned()),
        start: Some(load_shipped_task("lost-value").start_hash()),
        ..load_solution("lost-value", "model")
    };
    let grade = grade_solution(&task, &other);
    assert_eq!(
        grade.faults[0],
        "this is a solution of `lost-value`, not of `two-down`"
    );
    // The teacher has renamed the file.
    let renamed = Script {
        task: Some("week-3".to_owned()),
        start: Some(task.start_hash()),
        ..load_solution("two-down", "model")
    };
    assert!(grade_solution(&task, &renamed).passes());
}

#[test]
fn start_hash_and_trace_version_do_not_change_the_grade() {
    let task = load_shipped_task("lost-value");
    let plain = load_solution("lost-value", "model");
    let stamped = Script {
        start: Some(task.start_hash()),
        trace: Some(TRACE_VERSION),
        ..plain.clone()
    };
    let stamped = Script::parse(&stamped.text("handed in")).expect("it was just written");
    assert_eq!(grade_solution(&task, &plain), grade_solution(&task, &stamped));
}

/// Parses a task for three servers with these extra fields, e.g. `goals: ["a leader"]`.
fn parse_small_task(fields: &str) -> Task {
    let text = format!("(title: \"t\", start: (nodes: 3, seed: 1), {fields})");
    Task::parse(&text, "t").unwrap_or_else(|error| panic!("{error}"))
}

/// Parses a solution that lasts five seconds, from commands such as `(at: 1, do: Crash(1))`.
fn parse_solution(commands: &str) -> Script {
    Script::parse(&format!("(until: 5, commands: [{commands}])")).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn forbidden_commands_are_skipped_and_reported() {
    let task = parse_small_task(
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
        let grade = grade_solution(&task, &parse_solution(commands));
        assert!(grade.faults[0].contains(fault), "{:?}", grade.faults);
        assert!(grade.goals[0].is_met, "it had no effect: {commands}");
        assert!(!grade.passes());
    }
    let late = "(title: \"t\", start: (now: 3, nodes: 3), goals: [\"a leader\"], permit: [\"crash\"])";
    let grade = grade_solution(
        &Task::parse(late, "t").unwrap(),
        &parse_solution("(at: 1, do: Crash(1))"),
    );
    assert!(grade.faults[0].contains("begins at 3.000"), "{:?}", grade.faults);
}

#[test]
fn grades_reach_keep_and_end_goals() {
    let goals = "goals: [\"a leader\", (end: \"S1 is up\"), (keep: \"S1 is up\"), (reach: \"S1 is down\"), (end: \"term 99\")]";
    let task = parse_small_task(&format!("{goals}, permit: [\"crash\", \"restart\"]"));
    let met = |commands: &str| -> Vec<bool> {
        let grade = grade_solution(&task, &parse_solution(commands));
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
        grade_solution(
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
fn closed_questions_are_graded_and_open_ones_only_need_an_answer() {
    let task = parse_small_task(
        "goals: [\"a leader\"], questions: [(text: \"How many?\", right: \"Three\"), \"Why?\"]",
    );
    let right = |answers: &str| -> (bool, Vec<Option<bool>>) {
        let script = Script::parse(&format!("(until: 1, answers: [{answers}], commands: [])")).unwrap();
        let grade = grade_solution(&task, &script);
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
    let single =
        parse_small_task("goals: [\"a leader\"], questions: [(text: \"How many?\", right: \"Three\")]");
    let script = Script::parse("(until: 1, answer: \"Three\", commands: [])").unwrap();
    assert!(grade_solution(&single, &script).passes());
}

/// A solution can cause enough events to run almost forever. Grading must stop at its time limit.
#[test]
fn grading_stops_when_the_callback_returns_false() {
    let task = parse_small_task("goals: [\"term 99\"], permit: [\"link\", \"propose\", \"set\"], time: 600");
    let flood = parse_solution(
        "(at: 0.5, do: Heartbeat(every_ms: 1)), (at: 0.5, do: Link(settings: (latency: (0, 0), duplication_ppm: 1000000)))",
    );
    let flood = Script { until: None, ..flood };
    let mut polls = 0;
    let mut should_continue = |_| {
        polls += 1;
        polls < 20
    };
    let grade = grade_while(&task, &flood, &mut should_continue).expect("the start was read");
    assert!(
        grade.faults.iter().any(|fault| fault.contains("stopped at")),
        "{:?}",
        grade.faults
    );
    assert_eq!(polls, 20, "it stops at the first no");
}

/// A mistake in a task may affect only some students' variants.
#[test]
fn every_value_of_a_variant_is_checked() {
    let task_text = |values: &str| {
        format!(
            "(title: \"t\", variants: {{\"n\": [{values}]}}, start: (nodes: 3), goals: [\"S{{n}} leads\"])"
        )
    };
    assert!(Task::check(&task_text("\"1\", \"3\""), "t").is_ok());
    assert!(
        Task::parse(&task_text("\"1\", \"4\""), "t").is_ok(),
        "the first value is valid"
    );
    let error = Task::check(&task_text("\"1\", \"4\""), "t")
        .unwrap_err()
        .to_string();
    assert!(error.contains("there is no S4"), "{error}");
    for name in shipped_names() {
        Task::check(&read_repo_file(&format!("assets/tasks/{name}.ron")), name).expect(name);
    }
}

/// Without `permit`, a student may do anything except break a rule. If `join` is permitted, goals
/// may name servers that don't exist at the start.
#[test]
fn task_without_permit_list_allows_all_actions() {
    let task = parse_small_task("goals: [\"a leader\"]");
    assert_eq!(task.permits(&Command::Crash(NodeId::new(1))), Ok(()));
    assert!(task.permits(&Command::Break(Rule::OneVotePerTerm)).is_err());
    assert!(task.limits().starts_with("Allowed: all actions. "));
    let nothing = parse_small_task("goals: [\"a leader\"], permit: []");
    assert!(nothing.permits(&Command::Heal).is_err());
    assert!(nothing.limits().starts_with("Allowed: only waiting. "));
    parse_small_task("goals: [\"S5 leads\"], permit: [\"join\", \"reconfigure\"]");
}

/// Cuts off the list in an error message, because it grows with new commands.
fn truncate_list_after(error: &str, prefix: &str) -> String {
    let end = error.find(prefix).expect("there is a list") + prefix.len();
    format!("{}…", &error[..end])
}

#[test]
fn task_errors_name_the_position_and_the_problem() {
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
            truncate_list_after(&error("(title: \"t\",\n start: \"/etc/passwd\", goals: [\"a leader\"])"), "scenes are "),
            truncate_list_after(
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

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Grading any solution ends without a panic.
    #[test]
    fn arbitrary_input_never_panics_the_parsers_or_the_grader(text in "[ -~]{0,60}", cut in 0usize..400, at: u64) {
        let _ = Task::parse(&text, "t");
        let model = read_repo_file("tests/homework/lost-value.model.ron");
        let cut: String = model.chars().take(cut).collect();
        let _ = Script::parse(&cut);
        let task = load_shipped_task("no-quorum");
        let commands = vec![TimedCommand { at: VirtualTime::from_nanos(at), after: 0, command: Command::Heal }];
        let until = Some(VirtualTime::from_nanos(at % 1_000_000_000));
        grade_solution(&task, &Script { commands, until, ..Script::default() });
    }
}

#[test]
fn current_task_revisions_reject_solutions_that_miss_the_point() {
    let cuts = "(at: 0, do: CutOnly([(1, 2), (1, 3), (1, 4), (1, 5), (2, 3), (2, 4), (2, 5), (3, 4), (3, 5), (4, 5)]))";
    let instant = format!(
        "{cuts}, (at: 3, do: Crash(1)), (at: 3, do: Crash(3)), (at: 3, do: Restart(1)), (at: 3, do: Restart(3)), (at: 3, do: Heal)"
    );
    let other = "(at: 0, do: Partition([[1], [2], [3, 4, 5]])), (at: 3, do: Partition([[2], [1, 3, 4, 5]]))";
    for (name, revision, commands) in [("no-quorum", 2, &*instant), ("high-term", 3, other)] {
        let meets_all = |name: &str| meets_all_goals(&named(name).unwrap(), &parse_solution(commands));
        assert!(meets_all(&format!("{name}@{revision}")), "{name}");
        assert!(!meets_all(name), "{name}");
    }
}
