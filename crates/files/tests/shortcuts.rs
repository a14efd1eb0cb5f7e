//! Scripts that miss the point of an included task must not meet its goals.

use std::ops::Range;

use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::{Task, TaskText, shipped_names};

use crate::meets_all_goals;

/// Returns true if a four-second run with these commands meets all goals of the task.
fn commands_meet_goals(task: &Task, commands: &str) -> bool {
    let script = Script::parse(&task.variant.fill(&format!("(until: 4, commands: [{commands}])"))).unwrap();
    meets_all_goals(task, &script)
}

/// Returns a built-in task by name, e.g. `two-down`, or an earlier revision, e.g. `two-down@2`.
fn load_included_task(name: &str) -> Task {
    TaskText::included(name).unwrap().task(None).unwrap()
}

fn assert_waiting_solves_no_task(students: Range<u32>) {
    for name in shipped_names() {
        for student in students.clone() {
            let task = TaskText::included(name)
                .unwrap()
                .task(Some(&student.to_string()))
                .unwrap();
            assert!(!commands_meet_goals(&task, ""), "{name}, {student}");
        }
    }
}

#[test]
fn waiting_solves_no_task_of_one_student() {
    assert_waiting_solves_no_task(0..1);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn waiting_solves_no_variant() {
    assert_waiting_solves_no_task(0..8);
}

#[test]
fn shortcuts_meet_only_the_goals_of_earlier_revisions() {
    for (name, commands) in [
        (
            "split-twice",
            "(at: 0, do: FireTimer(1)), (at: 0, do: FireTimer(1)), (at: 0, do: FireTimer(1))",
        ),
        (
            "high-term",
            "(at: 0, do: Partition([[2], [1, 3, 4, 5]])), (at: 0.3, do: Partition([[3], [1, 2, 4, 5]])), (at: 0.5, do: Propose(command: \"x=1\")), (at: 2.5, do: Heal)",
        ),
        (
            "two-down",
            "(at: 0, do: Crash(1)), (at: 1, do: Propose(command: \"x=7\")), (at: 2, do: Crash(4)), (at: 2, do: Restart(4)), (at: 2, do: Restart(1))",
        ),
    ] {
        assert!(
            commands_meet_goals(&load_included_task(&format!("{name}@2")), commands),
            "{name}"
        );
        assert!(
            !commands_meet_goals(&load_included_task(name), commands),
            "{name}"
        );
    }
    let late_split = "(at: 0, do: FireTimer(1)), (at: 0, do: FireTimer(1)), (at: 0, do: FireTimer(1)), (at: 1, do: TieTimers([2, 3]))";
    let one_leader = "(at: 0.5, do: Propose(command: \"x=kept\")), (at: 1, do: Partition([[3], [1, 2, 4, 5]])), \
        (at: 1, do: Propose(to: 3, command: \"x=lost\")), (at: 2.5, do: Heal)";
    let other_forgets = "(at: 0, do: Break(PersistVoteBeforeAnswering)), (at: 0, do: Cut(from: 2, to: 3)), (at: 0, do: FireTimer(2)), \
        (at: 0.035, do: Cut(from: 1, to: 2)), (at: 0.04, do: CutPower(1)), (at: 0.04, do: Restart(1)), (at: 0.04, do: FireTimer(1))";
    let no_votes =
        "(at: 0, do: TieTimers([1, 2])), (at: 0, do: TieTimers([1, 2])), (at: 0, do: FireTimer(1))";
    for (name, revision, commands) in [
        ("second-vote", 3, other_forgets),
        ("split-twice", 3, no_votes),
        ("split-twice", 3, late_split),
        ("lost-value", 2, one_leader),
    ] {
        assert!(
            commands_meet_goals(&load_included_task(&format!("{name}@{revision}")), commands),
            "{name}"
        );
        assert!(
            !commands_meet_goals(&load_included_task(name), commands),
            "{name}"
        );
    }
}

#[test]
fn two_down_needs_both_crashes_before_the_command() {
    let commands = ["Crash(1)", "Crash(4)", "Propose(command: \"set x 7\")"];
    for order in [[0, 1, 2], [1, 0, 2], [0, 2, 1], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let [first, second, third] = order.map(|place| commands[place]);
        let script = format!(
            "(at: 0.5, do: {first}), (at: 1.2, do: {second}), (at: 1.9, do: {third}), (at: 2.5, do: Restart(1)), (at: 2.5, do: Restart(4))"
        );
        assert_eq!(
            commands_meet_goals(&load_included_task("two-down"), &script),
            order[2] == 2,
            "{order:?}"
        );
    }
}
