//! A run that was saved and loaded has the same later violations as one that was not.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_play_files::save;
use raft_simulator::check::{Property, Violation};
use raft_simulator::playground::{Command, LinkSettings, Settings, Simulation, Switch};

use crate::common::choices::Choices;
use crate::{capture_save, new_world, restore_world, run_for_millis};

/// Creates a cluster of 3 to 5 servers, with request forwarding and links that duplicate messages.
fn new_world_with_duplicates(seed: u64) -> Simulation {
    let link = LinkSettings {
        duplication_ppm: 200_000,
        ..LinkSettings::default()
    };
    let settings = Settings {
        link,
        ..Settings::default()
    };
    let mut world = new_world(3 + seed % 3, seed, settings);
    world.command(Command::Reroute(Switch::On)).unwrap();
    world
}

/// Executes random commands that don't change the rules. Returns right after the last command,
/// while its effects are still pending.
fn play_random_commands(world: &mut Simulation, seed: u64) {
    let mut choices = Choices(seed);
    for _ in 0..25 {
        let end = world.now().after(Duration::from_millis(choices.below(120)));
        while world.now() < end {
            world.go_on();
            world.run_until(end);
        }

        let command = match choices.command(world.snapshot().nodes.len() as u64) {
            Command::Break(_) | Command::Keep(_) => Command::TieTimers(Vec::new()),
            // The checks can't tell equal commands from before and after the save apart.
            Command::Propose { to, .. } => Command::Propose {
                to,
                command: "x=1".to_owned(),
            },
            command => command,
        };
        world.go_on();
        // The simulator refuses commands that are invalid at this moment.
        drop(world.command(command));
    }
}

fn save_and_reload(world: &mut Simulation) -> Simulation {
    let text = save::render(&capture_save(world));
    restore_world(save::parse(&text, "test").unwrap().image)
}

/// Continues a random run both directly and from a save, and asserts that the loaded run violates
/// the same properties. Returns the violations that involve no term or index from before the save.
fn compare_violations_after_save(rule: Option<Rule>, seed: u64) -> Vec<Violation> {
    let mut world = new_world_with_duplicates(seed);
    if let Some(rule) = rule {
        world.command(Command::Break(rule)).unwrap();
    }
    play_random_commands(&mut world, seed);

    let earlier_count = world.violations().len();
    let saved_term = world.snapshot().nodes.iter().map(|node| node.term).max().unwrap();
    let saved_index = world
        .snapshot()
        .nodes
        .iter()
        .map(|node| node.log.last_index())
        .max()
        .unwrap();
    let mut loaded = save_and_reload(&mut world);
    play_random_commands(&mut world, !seed);
    play_random_commands(&mut loaded, !seed);
    assert_eq!(loaded.trace_hash(), world.trace_hash());

    let mut later = world.violations()[earlier_count..].to_vec();
    later.retain(|violation| violation.terms.iter().all(|term| *term > saved_term));
    later.retain(|violation| violation.indices.iter().all(|index| *index > saved_index));

    // If the logs had already diverged, a save does not say which state is the right one.
    if world.violations()[..earlier_count]
        .iter()
        .any(|violation| violation.property == Property::LogMatching)
    {
        later.retain(|violation| violation.indices.is_empty());
    }
    for violation in &later {
        let mut loaded_violations = loaded.violations().iter();
        assert!(
            loaded_violations.any(|other| other.property == violation.property),
            "{rule:?}, seed {seed}: {violation:?}"
        );
    }
    if rule.is_none() {
        assert_eq!(loaded.violations(), [], "seed {seed}");
    }
    later
}

fn assert_same_violations(seeds: Range<u64>) {
    let mut properties = BTreeSet::new();
    for seed in seeds {
        for rule in [None, Some(Rule::OneVotePerTerm)] {
            properties.extend(
                compare_violations_after_save(rule, seed)
                    .iter()
                    .map(|violation| violation.property),
            );
        }
    }
    assert!(
        properties.contains(&Property::ElectedByMajority),
        "{properties:?}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_loaded_run_has_the_same_later_violations() {
    assert_same_violations(0..40);
}

#[test]
fn loaded_runs_in_rare_states_have_the_same_later_violations() {
    // Here a restarted server has kept entries from before a change of the configuration.
    assert_eq!(compare_violations_after_save(None, 750), []);

    // Here a server still writes entries that a leader's snapshot has replaced in its memory.
    assert_eq!(compare_violations_after_save(None, 6_078), []);

    // Here a snapshot gets a wrong configuration, after a save with compacted logs.
    let later = compare_violations_after_save(Some(Rule::OneVotePerTerm), 2_461);
    assert!(
        later
            .iter()
            .any(|violation| violation.property == Property::SnapshotEqualsPrefix)
    );
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_loaded_runs_have_the_same_later_violations() {
    assert_same_violations(40..3_000);
}

/// With the rule broken, a former leader refuses a late copy of a request that it has executed, so
/// the request is sent again.
#[test]
fn request_in_flight_during_a_save_is_still_checked() {
    let [leader, follower] = [1, 2].map(NodeId::new);

    for (rule, expected) in [
        (Command::Keep(Rule::RefuseOnlyWithoutEffect), None),
        (
            Command::Break(Rule::RefuseOnlyWithoutEffect),
            Some(Property::RefusedHasNoEffect),
        ),
    ] {
        let start = save::parse("(nodes: \"1 leader / 1 / 1\")", "test").unwrap();
        let mut world = restore_world(start.image);
        drop(world.command(rule));
        world.command(Command::Reroute(Switch::On)).unwrap();
        run_for_millis(&mut world, 110);

        let to = Some(follower);
        let command = "x=1".to_owned();
        world.command(Command::Propose { to, command }).unwrap();
        let request = world
            .snapshot()
            .messages
            .iter()
            .map(|message| message.id)
            .max()
            .unwrap();
        world.command(Command::Duplicate(request)).unwrap();
        world.command(Command::Hold(request)).unwrap();

        let mut world = save_and_reload(&mut world);
        world
            .command(Command::CutOneWay {
                from: leader,
                to: follower,
            })
            .unwrap();
        run_for_millis(&mut world, 60);
        for command in [
            Command::Crash(leader),
            Command::Restart(leader),
            Command::Heal,
            Command::Deliver(request),
        ] {
            world.command(command).unwrap();
        }
        run_for_millis(&mut world, 1_000);
        assert_eq!(
            world.violations().first().map(|violation| violation.property),
            expected
        );
    }
}
