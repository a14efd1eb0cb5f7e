//! Helpers for tests with a small simulated cluster.

use std::time::Duration;

use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;
use raft_play_files::save::{self, Save};
use raft_server::machine::KeyValue;
use raft_server::node::ClientAnswer;
use raft_simulator::playground::{
    Command, HostKind, LinkSettings, Settings, Span, TraceEvent, World, WorldOptions,
};

pub type Lab = World<KeyValue>;

/// Creates a cluster with default settings. All servers run on one thread, without files.
pub fn lab(nodes: u64, seed: u64) -> Lab {
    lab_with(nodes, seed, Settings::default())
}

pub fn lab_with(nodes: u64, seed: u64, settings: Settings) -> Lab {
    lab_on(HostKind::Inline, nodes, seed, settings)
}

pub fn lab_on(host: HostKind, nodes: u64, seed: u64, settings: Settings) -> Lab {
    let options = WorldOptions {
        nodes,
        seed,
        settings,
        host,
        data_dir: None,
    };
    World::new(options).expect("a world of a few nodes begins")
}

/// Returns the default settings with other links.
pub fn linked(link: LinkSettings) -> Settings {
    Settings {
        link,
        ..Settings::default()
    }
}

/// Returns links with a latency of 1 to `most_millis` ms and this loss rate in parts per million.
pub fn lossy(most_millis: u64, loss_ppm: u32) -> LinkSettings {
    LinkSettings {
        latency: Span::of_millis(1, most_millis),
        loss_ppm,
        ..LinkSettings::default()
    }
}

pub fn id(number: u64) -> NodeId {
    NodeId::new(number)
}

pub fn ids(numbers: &[u64]) -> Vec<NodeId> {
    numbers.iter().copied().map(NodeId::new).collect()
}

/// Runs the cluster for this time.
pub fn run(world: &mut Lab, millis: u64) {
    world.run_until(world.now().after(Duration::from_millis(millis)));
}

/// Executes a command, which must be valid.
#[track_caller]
pub fn act(world: &mut Lab, command: Command) {
    world.command(command).expect("it can be done");
}

/// Creates a cluster and runs it for a second, so that it has a leader.
pub fn settled(nodes: u64, seed: u64) -> Lab {
    settled_with(nodes, seed, Settings::default())
}

pub fn settled_with(nodes: u64, seed: u64, settings: Settings) -> Lab {
    let mut world = lab_with(nodes, seed, settings);
    run(&mut world, 1_000);
    assert!(
        world.leader().is_some(),
        "seed {seed}: nobody leads after a second"
    );
    world
}

/// Returns the leader and the other servers.
pub fn cast(world: &Lab, nodes: u64) -> (NodeId, Vec<NodeId>) {
    let leader = world.leader().expect("somebody leads");
    let others = (1..=nodes).map(NodeId::new).filter(|id| *id != leader);
    (leader, others.collect())
}

/// Returns a proposal. `None` means the leader.
pub fn propose(to: impl Into<Option<NodeId>>, command: impl Into<String>) -> Command {
    Command::Propose {
        to: to.into(),
        command: command.into(),
    }
}

/// Returns a read of `x`. `None` means the leader.
pub fn read(at: impl Into<Option<NodeId>>, way: ReadWay) -> Command {
    Command::Read {
        at: at.into(),
        query: "x".to_owned(),
        way,
    }
}

/// Returns a command that separates one server from all others.
pub fn isolate(alone: NodeId, nodes: u64) -> Command {
    let others = (1..=nodes).map(NodeId::new).filter(|id| *id != alone);
    Command::Partition(vec![vec![alone], others.collect()])
}

/// Returns a command that takes a snapshot after every `entries` entries. `keep` entries before it
/// stay in the log.
pub fn compact(entries: impl Into<Option<u64>>, keep: u64) -> Command {
    Command::Compact {
        entries: entries.into(),
        bytes: None,
        keep,
    }
}

/// Returns the answers to clients since the last call, with the servers that sent them.
pub fn told(world: &mut Lab) -> Vec<(NodeId, ClientAnswer)> {
    let records = world.drain_records().into_iter();
    let answers = records.filter_map(|record| match record.what {
        TraceEvent::Answered { node, answer, .. } => Some((node, answer)),
        _ => None,
    });
    answers.collect()
}

/// Saves the cluster and loads it again, with each server on its own thread.
#[track_caller]
pub fn loaded(world: &mut Lab) -> Lab {
    let save = Save {
        title: None,
        notes: Vec::new(),
        image: world.image().expect("every disk works"),
        then: Vec::new(),
        solution: None,
    };
    let read = save::parse(&save::render(&save), "the save").expect("what was written can be read");
    assert!(read == save, "what was read is not what was written");
    Lab::restore(read.image, HostKind::Threads, None).expect("a save goes on")
}
