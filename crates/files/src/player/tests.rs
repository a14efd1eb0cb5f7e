use raft_consensus::Rule;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, Settings, Switch, World, WorldOptions};

use super::*;
use crate::teaching::without::Story;

fn world() -> World<KeyValue> {
    let options = WorldOptions {
        nodes: 3,
        seed: 5,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    World::new(options).unwrap()
}

fn at(millis: u64) -> VirtualTime {
    VirtualTime::from_nanos(millis * 1_000_000)
}

fn timed(millis: u64, command: Command) -> TimedCommand {
    TimedCommand {
        at: at(millis),
        after: 0,
        command,
    }
}

fn until(text: &str) -> CommandPlayer {
    CommandPlayer::until(text.parse().unwrap(), None, 0, at(0))
}

const S1: NodeId = NodeId::new(1);

#[test]
fn reports_a_refused_command_and_goes_on() {
    let commands = [timed(100, Command::Restart(S1)), timed(700, Command::Crash(S1))];
    let mut player = CommandPlayer::through(at(1_000)).after(commands.clone());
    let mut cluster = world();
    assert!(
        matches!(player.play(&mut cluster), PlayerStopReason::Refused(command, _) if command == commands[0])
    );
    assert_eq!((cluster.now(), player.commands_left()), (at(100), 1));
    assert_eq!(player.play(&mut cluster), PlayerStopReason::Goal);

    let mut expected = world();
    expected.run_into(at(700), 0);
    expected.command(Command::Crash(S1)).unwrap();
    expected.run_until(at(1_000));
    assert_eq!(
        (cluster.now(), cluster.trace_hash()),
        (at(1_000), expected.trace_hash())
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
        let mut whole = world();
        assert_eq!(until(text).play(&mut whole), PlayerStopReason::Goal, "{text}");

        let mut framed = world();
        let mut player = until(text);
        let mut frame = 0;
        while !player.is_done() {
            player = player.up_to(at(frame));
            if player.play_while(&mut framed, |_, _| false) == PlayerStopReason::Limit {
                framed.run_until(at(frame));
                frame += 7;
            }
        }
        let end = |world: &World<KeyValue>| (world.now(), world.carried_out(), world.trace_hash());
        assert_eq!(end(&framed), end(&whole), "{text}");
    }
}

#[test]
fn stays_at_the_last_event_before_the_limit() {
    let mut played = world();
    assert_eq!(
        until("term 9").up_to(at(900)).play(&mut played),
        PlayerStopReason::Limit
    );
    assert!(played.now() <= at(900) && played.next_event_at() > Some(at(900)));
}

#[test]
fn counts_events_after_the_last_command() {
    let mut events_at = Vec::new();
    let mut player = CommandPlayer::events(3).after([timed(900, Command::Crash(S1))]);
    player.play_while(&mut world(), |world, step| {
        events_at.extend((step == PlayerStep::Event).then(|| world.now()));
        true
    });
    assert_eq!(events_at.iter().filter(|time| **time >= at(900)).count(), 3);
}

#[test]
fn stops_at_a_violation_only_if_asked() {
    let scene = Story::of(Rule::OneVotePerTerm).scene().unwrap().save;
    let begin = || World::<KeyValue>::restore(scene.image.clone(), HostKind::Inline, None).unwrap();
    let player = CommandPlayer::through(at(2_000)).after(scene.then.clone());

    let mut stopped = begin();
    let stop = player.clone().stopping_at_violations(true).play(&mut stopped);
    assert_eq!(stop, PlayerStopReason::Violation);
    assert!(stopped.is_halted() && stopped.now() < at(2_000));

    let mut continued = begin();
    assert_eq!(player.clone().play(&mut continued), PlayerStopReason::Goal);
    assert!(!continued.violations().is_empty() && continued.now() == at(2_000));
}

#[test]
fn in_manual_mode_commands_come_at_once_and_a_time_never_comes() {
    let mut played = world();
    let commands = [
        timed(10, Command::Manual(Switch::On)),
        timed(500, Command::Crash(S1)),
    ];
    assert_eq!(
        CommandPlayer::through(at(900)).after(commands).play(&mut played),
        PlayerStopReason::Goal
    );
    assert_eq!(played.now(), at(10));
    assert!(!played.snapshot().nodes[0].is_up());
    assert_eq!(until("time 20 ms").play(&mut played), PlayerStopReason::Limit);
}
