//! All integration tests of this crate in one program, and the helpers that they share.

#[path = "../../simulator/tests/common"]
mod common {
    pub mod choices;
}

#[expect(dead_code, reason = "the tests of the servers use the rest")]
mod crash_points {
    #[path = "../../../server/tests/crash_points/disk.rs"]
    mod disk;
    #[path = "../../../server/tests/crash_points/mutants.rs"]
    mod mutants;
    mod saves;
    #[path = "../../../server/tests/crash_points/survivors.rs"]
    mod survivors;
}

mod broken_rules;
mod every_scene;
mod field_names;
mod homework;
mod loaded_checks;
mod named_servers;
mod possible;
mod save_exact;
mod save_files;
mod save_hostile;
mod save_shipped;
mod scenarios;
mod scenes;
mod script;
mod shortcuts;
mod two_machines;
mod without;

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_files::save::script::Script;
use raft_play_files::save::{self, Save};
use raft_play_files::teaching::homework::{Task, grade};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{
    Command, HostKind, MachineVtable, Settings, Simulation, Stop, TimedCommand, TraceEvent, World,
    WorldImage, WorldOptions,
};

/// Creates a cluster whose servers run on the test's thread.
fn new_world(nodes: u64, seed: u64, settings: Settings) -> Simulation {
    new_world_on_host(HostKind::Inline, nodes, seed, settings)
}

fn new_world_on_host(host: HostKind, nodes: u64, seed: u64, settings: Settings) -> Simulation {
    let options = WorldOptions {
        nodes,
        seed,
        settings,
        host,
        data_dir: None,
    };
    World::<KeyValue>::new(options)
        .map(Simulation::from)
        .expect("the options are valid")
}

/// Restores a cluster whose servers run on the test's thread.
#[track_caller]
fn restore_world(image: WorldImage) -> Simulation {
    Simulation::restore(MachineVtable::key_value(), image, HostKind::Inline, None)
        .expect("the image is valid")
}

/// Returns a save of the cluster's current state, without a title, notes or scheduled commands.
fn capture_save(world: &mut Simulation) -> Save {
    Save {
        title: None,
        notes: Vec::new(),
        image: world.image().expect("no disk has failed"),
        then: Vec::new(),
        solution: None,
    }
}

/// Advances virtual time by `millis`. Stops early at a violation.
fn run_for_millis(world: &mut Simulation, millis: u64) {
    world.run_until(world.now().after(Duration::from_millis(millis)));
}

/// Executes events until the cluster has a leader, and returns that leader.
#[track_caller]
fn run_until_leader(world: &mut Simulation) -> NodeId {
    loop {
        if let Some(leader) = world.leader() {
            return leader;
        }
        assert!(world.step());
    }
}

/// Executes each command at its recorded moment. Panics if the simulator refuses one.
#[track_caller]
fn replay_commands(world: &mut Simulation, commands: &[TimedCommand]) {
    for timed in commands {
        world.run_into(timed.at, timed.after);
        world.command(timed.command.clone()).unwrap();
    }
}

/// Drains the trace, and returns the error of each server that failed by itself.
fn drain_failure_reasons(world: &mut Simulation) -> Vec<String> {
    let mut reasons = Vec::new();
    for record in world.drain_records() {
        if let TraceEvent::Stopped {
            how: Stop::Failed { reason },
            ..
        } = record.what
        {
            reasons.push(reason);
        }
    }
    reasons
}

/// Parses a command in the syntax of scripts, e.g. `Crash(3)`.
fn parse_command(command: &str) -> Command {
    let text = format!("(commands: [(at: 0, do: {command})])");
    let script = Script::parse(&text).unwrap_or_else(|error| panic!("`{command}`: {error}"));
    script.commands[0].command.clone()
}

/// Parses a duration in milliseconds, e.g. `300ms`.
fn parse_duration(text: &str) -> Duration {
    let millis = text
        .strip_suffix("ms")
        .and_then(|number| number.parse().ok())
        .unwrap_or_else(|| panic!("`{text}` is not a duration such as 300ms"));
    Duration::from_millis(millis)
}

/// Reads a text file, given its path from the root of the repository.
fn read_repo_file(relative_path: &str) -> String {
    let path = format!("{}/../../{relative_path}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Parses `text` as the save `x.ron`, and returns the error message. Panics if the save is valid.
#[track_caller]
fn expect_save_error(text: &str) -> String {
    save::parse(text, "x.ron").expect_err(text).to_string()
}

/// Asserts that each save is refused with a one-line error that names the file. Each case is the
/// text of a save and a part of the expected error.
fn assert_saves_refused<const COUNT: usize>(cases: [(&str, &str); COUNT]) {
    for (text, expected) in cases {
        let error = expect_save_error(text);
        let is_expected = error.starts_with("x.ron: ") && error.contains(expected);
        assert!(is_expected, "{text}\n  says {error}\n  not  {expected}");
        assert!(!error.contains('\n'), "{error}");
    }
}

/// Returns true if the solution meets every goal of the task. Ignores faults and questions.
fn meets_all_goals(task: &Task, solution: &Script) -> bool {
    let grade = grade(task, solution).expect("the task is valid");
    grade.goals.iter().all(|goal| goal.is_met)
}
