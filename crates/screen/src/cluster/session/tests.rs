//! Tests of sessions whose events happen at fixed times.

use raft_simulator::playground::{Command, TimedCommand};

use super::run::SEARCH_LIMIT;
use super::*;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::speed::{Rate, Speed};
use crate::testing::new_world;

/// Returns a session whose only server is down, and that has a command with one line at each of these times.
fn session_with_events_at(due_micros: &[u64]) -> RewindableCluster {
    let ClusterBackend::Simulated(mut world) = new_world(1, 1) else {
        unreachable!();
    };
    world.command(Command::Crash(NodeId::new(1))).unwrap();
    world.drain_narrated_lines();

    let commands = due_micros.iter().map(|micros| TimedCommand {
        at: VirtualTime::from_nanos(micros * 1000),
        after: 0,
        command: Command::Heal,
    });
    RewindableCluster::new(world.followed_by(commands.collect()).into())
}

const FAR_FUTURE_MICROS: u64 = 1_000_000_000;

fn fixed_speed(numerator: u32, denominator: u32) -> Speed {
    Speed::Times {
        numerator,
        denominator,
    }
}

/// The virtual time that passes doesn't depend on the length of the ticks, except for rounding.
#[test]
fn no_time_is_lost_between_ticks() {
    for (numerator, denominator) in [(1, 1000), (1, 40), (3, 7), (1, 1), (7, 1)] {
        let mut session = session_with_events_at(&[FAR_FUTURE_MICROS]);
        let mut wall = Duration::ZERO;
        let mut tick_nanos = 1;
        let mut ticks = 0;
        while wall < Duration::from_secs(2) {
            // A pseudo-random length of up to 33 ms.
            tick_nanos = tick_nanos * 7919 % 33_000_001;
            let elapsed = Duration::from_nanos(tick_nanos);
            session
                .runner()
                .tick(elapsed, fixed_speed(numerator, denominator));
            wall += elapsed;
            ticks += 1;
        }

        let expected = Rate::new(numerator, denominator).virtual_in(wall);
        let passed = session.cluster().now.since(VirtualTime::default());
        let difference = expected.abs_diff(passed);
        assert!(
            difference <= Duration::from_nanos(2 * ticks * u64::from(numerator)),
            "{numerator}/{denominator}: {difference:?}"
        );
    }
}

#[test]
fn the_automatic_speed_loses_no_time_at_events() {
    let mut session = session_with_events_at(&[1, 2, 3, 500, 501, 2_000, FAR_FUTURE_MICROS]);
    for _ in 0..100 {
        session.runner().tick(Duration::from_millis(1), Speed::Auto);
    }
    // No message is in flight, so the speed stays at 1/8 despite the events.
    let passed = session.cluster().now.since(VirtualTime::default());
    let difference = passed.abs_diff(Duration::from_micros(12_500));
    assert!(difference < Duration::from_nanos(10), "{passed:?}");
    assert_eq!(session.story().len(), 6);
}

#[test]
fn search_stops_after_event_that_produces_line() {
    let mut session = session_with_events_at(&[40_000, 40_000, 90_000, FAR_FUTURE_MICROS]);
    for line in 1..=3 {
        let mut ticks = 0;
        while session
            .runner()
            .tick_to_line(Duration::from_millis(33), Speed::Auto)
            == Ticked::RunsOn
        {
            ticks += 1;
            assert!(ticks < 60, "a line that is near comes within two seconds");
        }
        assert_eq!(session.story().len(), line);
    }
    assert_eq!(session.cluster().now, VirtualTime::from_nanos(90_000_000));
}

#[test]
fn search_gives_up_at_its_limit() {
    let mut session = session_with_events_at(&[FAR_FUTURE_MICROS]);
    assert_eq!(session.runner().finish_line(), Ticked::NoLine);
    assert_eq!(session.cluster().now, VirtualTime::default().after(SEARCH_LIMIT));
    assert!(!session.is_searching());
}

#[test]
fn records_only_accepted_commands() {
    let mut session = session_with_events_at(&[FAR_FUTURE_MICROS]);
    session.runner().tick(Duration::from_millis(5), fixed_speed(1, 1));
    session.command(Command::Heal).unwrap();
    session.command(Command::Crash(NodeId::new(1))).unwrap_err();
    let [recorded] = session.commands() else {
        panic!("one command was accepted");
    };
    assert_eq!(recorded.at, VirtualTime::from_nanos(5_000_000));
    assert_eq!(recorded.command, Command::Heal);
}

#[test]
fn long_story_stays_within_line_limit() {
    let due: Vec<u64> = (1..=60_000).collect();
    let mut session = session_with_events_at(&due);
    for _ in 0..100 {
        session
            .runner()
            .tick(Duration::from_millis(10), fixed_speed(10, 1));
        assert!(session.story().len() <= LINES_MAX);
    }
    assert_eq!(
        session.story().last().map(|line| line.at.nanos()),
        Some(60_000_000)
    );
}
