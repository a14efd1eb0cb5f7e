use raft_consensus::Rule;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{
    Command, HostKind, MachineVtable, Settings, Simulation, Switch, World, WorldOptions,
};

use super::*;
use crate::teaching::without::Counterexample;

fn new_world() -> Simulation {
    let options = WorldOptions {
        nodes: 3,
        seed: 5,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    World::<KeyValue>::new(options).map(Simulation::from).unwrap()
}

fn at_millis(millis: u64) -> VirtualTime {
    VirtualTime::from_nanos(millis * 1_000_000)
}

fn command_at(millis: u64, command: Command) -> TimedCommand {
    TimedCommand {
        at: at_millis(millis),
        after: 0,
        command,
    }
}

fn player_until(text: &str) -> CommandPlayer {
    CommandPlayer::until_condition(text.parse().unwrap(), None, 0, at_millis(0))
}

const S1: NodeId = NodeId::new(1);

#[test]
fn reports_refused_command_and_then_resumes() {
    let commands = [
        command_at(100, Command::Restart(S1)),
        command_at(700, Command::Crash(S1)),
    ];
    let mut player = CommandPlayer::through_time(at_millis(1_000)).with_commands(commands.clone());
    let mut cluster = new_world();
    assert!(
        matches!(player.play(&mut cluster), PlayerStopReason::Refused(command, _) if command == commands[0])
    );
    assert_eq!(
        (cluster.now(), player.pending_command_count()),
        (at_millis(100), 1)
    );
    assert_eq!(player.play(&mut cluster), PlayerStopReason::Goal);

    let mut expected = new_world();
    expected.run_into(at_millis(700), 0);
    expected.command(Command::Crash(S1)).unwrap();
    expected.run_until(at_millis(1_000));
    assert_eq!(
        (cluster.now(), cluster.trace_hash()),
        (at_millis(1_000), expected.trace_hash())
    );
}

/// The screen plays a few milliseconds in each frame, and moves time between two events.
#[test]
fn frames_and_interruptions_do_not_move_the_goal() {
    for text in [
        "a leader",
        "S1 accepts",
        "no leader for 70 ms",
        "a leader, for 130 ms",
        "time 333 ms",
    ] {
        let mut uninterrupted = new_world();
        assert_eq!(
            player_until(text).play(&mut uninterrupted),
            PlayerStopReason::Goal,
            "{text}"
        );

        let mut framed = new_world();
        let mut player = player_until(text);
        let mut frame_millis = 0;
        while !player.is_done() {
            player = player.with_time_limit(at_millis(frame_millis));
            if player.play_while(&mut framed, |_, _| false) == PlayerStopReason::Limit {
                framed.run_until(at_millis(frame_millis));
                frame_millis += 7;
            }
        }
        let end_state = |world: &Simulation| (world.now(), world.carried_out(), world.trace_hash());
        assert_eq!(end_state(&framed), end_state(&uninterrupted), "{text}");
    }
}

#[test]
fn stays_at_the_last_event_before_the_limit() {
    let mut world = new_world();
    assert_eq!(
        player_until("term 9")
            .with_time_limit(at_millis(900))
            .play(&mut world),
        PlayerStopReason::Limit
    );
    assert!(world.now() <= at_millis(900) && world.next_event_at() > Some(at_millis(900)));
}

#[test]
fn counts_events_after_the_last_command() {
    let mut event_times = Vec::new();
    let mut player = CommandPlayer::for_event_count(3).with_commands([command_at(900, Command::Crash(S1))]);
    player.play_while(&mut new_world(), |world, step| {
        if step == PlayerStep::Event {
            event_times.push(world.now());
        }
        true
    });
    assert_eq!(
        event_times.iter().filter(|time| **time >= at_millis(900)).count(),
        3
    );
}

#[test]
fn stops_at_a_violation_only_if_asked() {
    let scene = Counterexample::of(Rule::OneVotePerTerm).scene().unwrap().save;
    let restore_world = || {
        Simulation::restore(
            MachineVtable::key_value(),
            scene.image.clone(),
            HostKind::Inline,
            None,
        )
        .unwrap()
    };
    let player = CommandPlayer::through_time(at_millis(2_000)).with_commands(scene.then.clone());

    let mut stopped = restore_world();
    let stop = player.clone().stopping_at_violations(true).play(&mut stopped);
    assert_eq!(stop, PlayerStopReason::Violation);
    assert!(stopped.is_halted() && stopped.now() < at_millis(2_000));

    let mut continued = restore_world();
    assert_eq!(player.clone().play(&mut continued), PlayerStopReason::Goal);
    assert!(!continued.violations().is_empty() && continued.now() == at_millis(2_000));
}

#[test]
fn manual_mode_executes_commands_at_once_and_never_reaches_a_later_time() {
    let mut world = new_world();
    let commands = [
        command_at(10, Command::Manual(Switch::On)),
        command_at(500, Command::Crash(S1)),
    ];
    assert_eq!(
        CommandPlayer::through_time(at_millis(900))
            .with_commands(commands)
            .play(&mut world),
        PlayerStopReason::Goal
    );
    assert_eq!(world.now(), at_millis(10));
    assert!(!world.snapshot().nodes[0].is_up());
    assert_eq!(
        player_until("time 20 ms").play(&mut world),
        PlayerStopReason::Limit
    );
}
