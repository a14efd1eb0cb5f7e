//! A run that was saved and loaded has the same later violations as one that was not.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_play_files::save::{self, Save};
use raft_server::machine::KeyValue;
use raft_simulator::check::{Property, Violation};
use raft_simulator::playground::{Command, HostKind, LinkSettings, Settings, Switch, World, WorldOptions};

use crate::common::choices::Choices;

type Lab = World<KeyValue>;

fn begin(seed: u64) -> Lab {
    let link = LinkSettings {
        duplication_ppm: 200_000,
        ..LinkSettings::default()
    };
    let options = WorldOptions {
        nodes: 3 + seed % 3,
        seed,
        settings: Settings {
            link,
            ..Settings::default()
        },
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = Lab::new(options).unwrap();
    world.command(Command::Reroute(Switch::On)).unwrap();
    world
}

/// Gives random commands that leave the rules alone. It ends directly after one, which is still under way.
fn play(world: &mut Lab, seed: u64) {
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

fn reloaded(world: &mut Lab) -> Lab {
    let save = Save {
        title: None,
        notes: Vec::new(),
        image: world.image().unwrap(),
        then: Vec::new(),
        solution: None,
    };
    let loaded = save::parse(&save::render(&save), "test").unwrap();
    Lab::restore(loaded.image, HostKind::Inline, None).unwrap()
}

/// Returns the violations that are about nothing from before the save, after comparing both runs.
fn later_violations(rule: Option<Rule>, seed: u64) -> Vec<Violation> {
    let mut world = begin(seed);
    if let Some(rule) = rule {
        world.command(Command::Break(rule)).unwrap();
    }
    play(&mut world, seed);

    let earlier = world.violations().len();
    let term = world.snapshot().nodes.iter().map(|node| node.term).max().unwrap();
    let last = world
        .snapshot()
        .nodes
        .iter()
        .map(|node| node.log.last_index())
        .max()
        .unwrap();
    let mut loaded = reloaded(&mut world);
    play(&mut world, !seed);
    play(&mut loaded, !seed);
    assert_eq!(loaded.trace_hash(), world.trace_hash());

    let mut later = world.violations()[earlier..].to_vec();
    later.retain(|violation| violation.terms.iter().all(|own| *own > term));
    later.retain(|violation| violation.indices.iter().all(|own| *own > last));

    // If the logs had already diverged, a save does not say which state is the right one.
    if world.violations()[..earlier]
        .iter()
        .any(|violation| violation.property == Property::LogMatching)
    {
        later.retain(|violation| violation.indices.is_empty());
    }
    for violation in &later {
        let mut found = loaded.violations().iter();
        assert!(
            found.any(|own| own.property == violation.property),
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
                later_violations(rule, seed)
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
fn a_loaded_run_has_the_same_later_violations() {
    assert_same_violations(0..40);

    // Here a restarted server has kept entries from before a change of the configuration.
    assert_eq!(later_violations(None, 750), []);

    // Here a server still writes entries that a leader's snapshot has replaced in its memory.
    assert_eq!(later_violations(None, 6_078), []);

    // Here a snapshot gets a wrong configuration, after a save with compacted logs.
    let later = later_violations(Some(Rule::OneVotePerTerm), 2_461);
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

/// A former leader refuses a late copy of a request that it has executed, so the request is sent again.
#[test]
fn a_request_that_is_under_way_in_a_save_is_still_checked() {
    let [leader, follower] = [1, 2].map(NodeId::new);
    let wait = |world: &mut Lab, millis| world.run_until(world.now().after(Duration::from_millis(millis)));

    for (rule, expected) in [
        (Command::Keep(Rule::RefuseOnlyWithoutEffect), None),
        (
            Command::Break(Rule::RefuseOnlyWithoutEffect),
            Some(Property::RefusedHasNoEffect),
        ),
    ] {
        let start = save::parse("(nodes: \"1 leader / 1 / 1\")", "test").unwrap();
        let mut world = Lab::restore(start.image, HostKind::Inline, None).unwrap();
        drop(world.command(rule));
        world.command(Command::Reroute(Switch::On)).unwrap();
        wait(&mut world, 110);

        let (to, command) = (Some(follower), "x=1".to_owned());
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

        let mut world = reloaded(&mut world);
        world
            .command(Command::CutOneWay {
                from: leader,
                to: follower,
            })
            .unwrap();
        wait(&mut world, 60);
        for command in [
            Command::Crash(leader),
            Command::Restart(leader),
            Command::Heal,
            Command::Deliver(request),
        ] {
            world.command(command).unwrap();
        }
        wait(&mut world, 1_000);
        assert_eq!(
            world.violations().first().map(|violation| violation.property),
            expected
        );
    }
}
