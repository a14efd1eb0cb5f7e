//! The reference machine, which checks the answers to clients. It accepts a deterministic state
//! machine, and reports one whose answers depend on the server.

use std::io::Read;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use raft_consensus::ReadWay;
use raft_consensus::types::{LogIndex, NodeId, VirtualTime};
use raft_server::machine::{
    Inspect, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all,
};
use raft_simulator::check::Property;
use raft_simulator::playground::{Command, HostKind, Settings, Switch, World, WorldOptions};

/// The answer to a command or a query that begins with this sign depends on the server.
const FAULTY: &str = "!";

/// The number of machines created so far.
static MACHINES: AtomicU64 = AtomicU64::new(0);

/// A state machine that counts the bytes of its commands. It offers no commands of its own.
pub struct Counter {
    count: u64,
    snapshots: Snapshots,
    /// Different in each machine.
    number: u64,
}

impl Default for Counter {
    fn default() -> Self {
        Self {
            count: 0,
            snapshots: Snapshots::default(),
            number: MACHINES.fetch_add(1, Ordering::Relaxed),
        }
    }
}

impl StateMachine for Counter {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        self.count += command.len() as u64;
        self.query(command)
    }

    fn query(&self, query: &[u8]) -> Bytes {
        let is_faulty = query.starts_with(FAULTY.as_bytes());
        let error = if is_faulty { self.number } else { 0 };
        Bytes::from(format!("{} {error}", self.count))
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
}

/// Runs commands, reads from all servers, snapshots and a restart. Returns the first violated
/// property.
fn first_broken(command: &str, query: &str) -> Option<Property> {
    let mut world = World::<Counter>::new(WorldOptions {
        nodes: 3,
        seed: 42,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    })
    .expect("three nodes begin");
    let mut millis = 1_000;
    let mut act = |world: &mut World<Counter>, command| {
        millis += 37;
        world.run_until(VirtualTime::from_nanos(millis * 1_000_000));
        // Requests to a stopped server are refused.
        let _ = world.command(command);
    };
    act(&mut world, Command::Reroute(Switch::On));
    for round in 0..12 {
        let command = command.repeat(round + 1);
        act(&mut world, Command::Propose { to: None, command });
        for node in (1..=3).map(NodeId::new) {
            let (at, query) = (Some(node), query.to_owned());
            let way = [ReadWay::Index, ReadWay::Log, ReadWay::Lease][round % 3];
            act(&mut world, Command::Read { at, query, way });
        }
        match round {
            3 => act(&mut world, Command::Snapshot(NodeId::new(1))),
            5 => act(&mut world, Command::Crash(NodeId::new(1))),
            7 => act(&mut world, Command::Restart(NodeId::new(1))),
            _ => {}
        }
    }
    world.violations().first().map(|violation| violation.property)
}

#[test]
fn a_machine_that_is_one_is_believed() {
    assert_eq!(first_broken("x", ""), None);
}

#[test]
fn answers_that_hang_on_the_machine_are_found() {
    assert_eq!(first_broken(FAULTY, ""), Some(Property::ClientsSeeOneLog));
}

#[test]
fn reads_that_hang_on_the_machine_are_found() {
    assert_eq!(first_broken("x", FAULTY), Some(Property::ClientsSeeOneLog));
}
