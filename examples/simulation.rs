//! The fuzzer and the simulator without a screen, as a test would call them.
//!
//! In your crate, put `impl Workload` into a module with `#[cfg(test)]`. Files in `tests/` are crates of
//! their own, and can't implement it for your type. `fuzz::shrink` shortens a failed run.

use std::io::Read;
use std::ops::RangeInclusive;

use bytes::Bytes;
use raft_server::machine::{
    Inspect, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all,
};
use raft_server::types::{LogIndex, VirtualTime};
use raft_simulator::fuzz::{self, Random, Workload};
use raft_simulator::playground::{Command, HostKind, Settings, World, WorldOptions};

/// Counts the bytes of all commands.
#[derive(Default)]
struct Counter {
    count: u64,
    snapshots: Snapshots,
}

impl StateMachine for Counter {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        self.count += command.len() as u64;
        self.query(command)
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::from(self.count.to_string())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshots.keep(index, self.count.to_string())
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let text = String::from_utf8_lossy(&read_all(reader)?).into_owned();
        self.count = text.parse().map_err(|_| RestoreError::Malformed("no count"))?;
        Ok(())
    }
}

impl Inspect for Counter {
    fn describe(command: &[u8]) -> String {
        format!("+{}", command.len())
    }

    fn contents(&self) -> Vec<(String, String)> {
        vec![("count".to_owned(), self.count.to_string())]
    }

    // With a name, the simulator compares copies of the state after each command.
    fn machine_name() -> Option<&'static str> {
        Some("counter")
    }
}

impl Workload for Counter {
    fn command(random: &mut Random) -> String {
        random.one_of(&["x", "xx", "xxx"]).to_owned()
    }

    fn question(_: &mut Random) -> String {
        String::new()
    }
}

/// Runs one random cluster with faults for each seed.
fn find_mistakes(seeds: RangeInclusive<u64>) -> Result<(), String> {
    for seed in seeds {
        if let Some(failure) = fuzz::run::<Counter>(seed, &fuzz::Options::default()).failure {
            return Err(format!("seed {seed}: {}: {}", failure.broken, failure.detail));
        }
    }
    Ok(())
}

/// Runs one cluster with a fault that we choose.
fn crash_the_leader() -> Result<(), Box<dyn std::error::Error>> {
    let mut world = World::<Counter>::new(WorldOptions {
        nodes: 3,
        seed: 42,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    })?;
    world.run_until(VirtualTime::from_nanos(1_000_000_000));
    world.command(Command::Propose {
        to: None,
        command: "xxxx".to_owned(),
    })?;
    let leader = world.leader().expect("a leader after a second");
    world.command(Command::Crash(leader))?;
    world.run_until(VirtualTime::from_nanos(3_000_000_000));
    assert!(world.violations().is_empty());
    Ok(())
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    find_mistakes(1..=200)?;
    crash_the_leader()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counter_survives_a_few_runs() {
        find_mistakes(1..=3).unwrap();
        crash_the_leader().unwrap();
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn the_counter_survives_all_runs() {
        main().unwrap();
    }
}
