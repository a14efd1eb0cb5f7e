//! Clusters with broken rules. They can violate properties, but they must never panic, and all of
//! their saves must load.

use std::time::Duration;

use raft_consensus::Rule;
use raft_play_files::save;
use raft_simulator::playground::{
    Command, HostKind, LinkSettings, MachineVtable, Settings, Simulation, Span,
};

use crate::common::choices::Choices;
use crate::{capture_save, drain_failure_reasons, new_world, restore_world, run_for_millis};

/// Creates a cluster of 1 to 5 servers on an unreliable network, and breaks up to 3 random rules.
fn new_world_with_broken_rules(seed: u64, choices: &mut Choices) -> Simulation {
    let link = LinkSettings {
        latency: Span::of_millis(0, 1 + seed % 300),
        loss_ppm: 50_000,
        duplication_ppm: 50_000,
        reordering_ppm: 200_000,
        ..LinkSettings::default()
    };
    let settings = Settings {
        link,
        ..Settings::default()
    };
    let mut world = new_world(1 + choices.below(5), seed, settings);
    for _ in 0..=choices.below(3) {
        world.command(Command::Break(choices.rule())).unwrap();
    }
    world
}

#[test]
fn a_few_worlds_with_broken_rules_can_be_loaded() {
    assert_random_runs_can_be_loaded(0..10);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn worlds_with_broken_rules_never_panic_and_always_load() {
    assert_random_runs_can_be_loaded(0..150);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_worlds_with_broken_rules_can_be_loaded_again() {
    assert_random_runs_can_be_loaded(150..1_500);
}

/// Executes random commands for each seed, and asserts that the state after each can be restored.
/// Every tenth run is also written as a save and parsed again.
fn assert_random_runs_can_be_loaded(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut choices = Choices(seed);
        let mut world = new_world_with_broken_rules(seed, &mut choices);
        for _ in 0..60 {
            let nodes = world.snapshot().nodes.len() as u64;
            run_for_millis(&mut world, choices.below(200));
            world.go_on();
            // The simulator refuses commands that are invalid at this moment.
            let _ = world.command(choices.command(nodes));
            world.go_on();

            assert_eq!(drain_failure_reasons(&mut world), [""; 0], "seed {seed}");
            let image = world.image().expect("no disk has failed");
            if let Err(error) = Simulation::restore(MachineVtable::key_value(), image, HostKind::Inline, None)
            {
                panic!("seed {seed}: {error}");
            }
        }

        if seed % 10 == 0 {
            let save = capture_save(&mut world);
            let parsed = save::parse(&save::render(&save), "test")
                .unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            assert_eq!(parsed, save, "seed {seed}");
        }
    }
}

/// Logs in which a broken rule soon has an effect, because they differ at several places.
const UNEQUAL_LOGS: [&str; 4] = [
    "2 / 1 1 3 / 1 1 3",
    "1 4 4 / 1 2 2 2 / 1 2 / 1 3 3 3 3 / -",
    "3 3 / 1 1 1 1 t4 / 1 2 2 2 2 t4",
    "1 1 5 / 1 2 3 4 4 / 1 2 3 / 1 2",
];

#[test]
fn a_run_from_unequal_logs_reopens_with_each_rule_broken() {
    assert_runs_from_unequal_logs_reopen(0..1, 4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn many_runs_from_unequal_logs_reopen_with_each_rule_broken() {
    assert_runs_from_unequal_logs_reopen(0..8, 16);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_runs_from_unequal_logs_reopen_with_each_rule_broken() {
    assert_runs_from_unequal_logs_reopen(8..200, 30);
}

/// Breaks each rule for each seed, and gives `command_count` random commands. They can also break
/// further rules, or restore them. After each command, the save must open unchanged.
fn assert_runs_from_unequal_logs_reopen(seeds: std::ops::Range<u64>, command_count: usize) {
    for (seed, logs) in seeds.zip(UNEQUAL_LOGS.iter().cycle()) {
        for (rule, rule_number) in Rule::ALL.iter().copied().zip(0..) {
            let start = format!("(seed: {seed}, nodes: {logs:?})");
            let mut image = save::parse(&start, "start").unwrap().image;
            image.settings.rules = image.settings.rules.without(rule);
            let mut world = restore_world(image);
            let mut choices = Choices(100 * seed + rule_number);

            for step in 0..command_count {
                let nodes = world.snapshot().nodes.len() as u64;
                let command = match choices.below(3) {
                    0 => Command::FireTimer(choices.node(nodes)),
                    _ => choices.command(nodes),
                };
                // The simulator refuses commands that are invalid at this moment.
                let _ = world.command(command);

                // Short runs end while messages and writes are on their way.
                let longest_run = [15, 60, 400][step % 3];
                let end = world
                    .now()
                    .after(Duration::from_millis(choices.below(longest_run)));
                while world.now() < end {
                    world.go_on();
                    world.run_until(end);
                }

                let save = capture_save(&mut world);
                let parsed = save::parse(&save::render(&save), "test")
                    .unwrap_or_else(|error| panic!("{rule}, seed {seed}, step {step}: {error}"));
                assert!(parsed == save, "{rule}, seed {seed}, step {step}");
            }
        }
    }
}
