//! A script of recorded commands reproduces the run exactly.

use std::time::Duration;

use proptest::prelude::*;
use raft_consensus::types::NodeId;
use raft_play_files::save::script::Script;
use raft_simulator::playground::{Command, Settings, TimedCommand};

use crate::new_world;

#[derive(Clone, Debug)]
enum UserAction {
    Step(u8),
    Wait(Duration),
    Execute(Command),
}

fn any_user_action() -> impl Strategy<Value = UserAction> {
    let node = || (1..=3u64).prop_map(NodeId::new);
    let command = prop_oneof![
        Just(Command::Propose {
            to: None,
            command: "x=1".to_owned()
        }),
        node().prop_map(Command::Crash),
        node().prop_map(Command::CutPower),
        node().prop_map(Command::Restart),
        node().prop_map(Command::Freeze),
        node().prop_map(Command::Thaw),
        node().prop_map(Command::FireTimer),
        // All these timers expire at the same time. The order of events and commands must be
        // preserved.
        Just(Command::TieTimers(Vec::new())),
        Just(Command::SpreadTimers),
        Just(Command::Partition(vec![vec![NodeId::new(1)]])),
        Just(Command::Heal),
    ];
    prop_oneof![
        3 => (1..20u8).prop_map(UserAction::Step),
        1 => (0..400_000u64).prop_map(|micros| UserAction::Wait(Duration::from_micros(micros))),
        4 => command.prop_map(UserAction::Execute),
    ]
}

fn assert_recorded_scripts_reproduce_runs(cases: u32) {
    proptest!(ProptestConfig::with_cases(cases), |(
        seed: u64,
        actions in proptest::collection::vec(any_user_action(), 1..60),
    )| {
        let mut original = new_world(3, seed, Settings::default());
        let mut commands = Vec::new();
        for action in actions {
            match action {
                UserAction::Step(events) => (0..events).for_each(|_| {
                    original.step();
                }),
                UserAction::Wait(time) => original.run_until(original.now().after(time)),
                UserAction::Execute(command) => {
                    let at = original.now();
                    let after = original.carried_out();
                    if original.command(command.clone()).is_ok() {
                        commands.push(TimedCommand { at, after, command });
                    }
                }
            }
        }
        let end = original.now().after(Duration::from_millis(500));
        original.run_until(end);

        let script = Script { commands, ..Script::default() };
        let script = Script::parse(&script.text("recorded")).expect("a script that was just written");
        let mut replayed = new_world(3, seed, Settings::default());
        for timed in script.commands {
            replayed.run_into(timed.at, timed.after);
            prop_assert_eq!(replayed.command(timed.command), Ok(()));
        }
        replayed.run_until(end);
        prop_assert_eq!(replayed.drain_records(), original.drain_records());
        prop_assert_eq!(replayed.trace_hash(), original.trace_hash());
    });
}

#[test]
fn a_few_recorded_scripts_reproduce_their_runs() {
    assert_recorded_scripts_reproduce_runs(32);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn recorded_script_reproduces_the_run() {
    assert_recorded_scripts_reproduce_runs(256);
}

#[test]
fn commands_have_the_same_spellings_in_all_files() {
    let others = [
        "Workload(per_second: 10)",
        "Workload(Some((per_second: 10)))",
        "Workload(None)",
        "Workload(())",
        "Crash(leader)",
        "Propose(to: Some(2), command: \"x=1\")",
    ];
    for command in raft_play_files::teaching::homework::COMMANDS
        .iter()
        .map(|(example, _)| *example)
        .chain(others)
    {
        let script = Script::parse(&format!("(commands: [(at: 1, do: {command})])")).expect(command);
        // This also covers lectures, which use the same notes, and experiments, which are parsed
        // like scripts.
        let note = format!("(text: \"\", lecture: (show: \"\", do: [{command}]))");
        let note: raft_play_files::lesson::SceneNote = raft_play_files::save::ron_options()
            .from_str(&note)
            .expect(command);
        assert_eq!(
            note.lecture.unwrap().commands,
            [script.commands[0].command.clone()]
        );
        assert_eq!(Script::parse(&script.text("")).as_ref(), Ok(&script));
    }
}
