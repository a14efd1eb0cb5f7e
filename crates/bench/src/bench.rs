//! Benchmarks of whole clusters, for `raft-play bench`.
//!
//! In the modes `threads` and `inline`, one client keeps a fixed number of commands in flight. A
//! command is done when the client has its answer. The first 0.4 s, or the first tenth of the
//! commands, are a warm-up and not counted. Every state machine keeps a digest of all commands in
//! their order. If two digests differ at the end, the measurement fails.
//!
//! - **threads**: [servers](raft_server), each on its own thread, with logs in memory or in files.
//! - **latency**: the same servers with one request at a time, at the leader and at a follower.
//! - **inline**: only the consensus algorithm. One thread runs all nodes. The client sends the next
//!   commands when all earlier ones are done.
//! - **idle**: only the consensus algorithm, without clients. Measures simulated seconds per second.
//! - **sim**: the playground's world with its checks. Measures simulated seconds per second.
//! - **snapshots**: servers with a large state, while one of them installs a snapshot.

mod inline;
mod report;
mod simulated;
mod snapshots;
mod threads;
mod work;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

pub use self::report::{IdleReport, LatencyReport, Report, SimulatedReport, SnapshotReport};
pub use self::work::Digest;

use raft_server::{AskError, ClusterError};

/// False if this crate was compiled without optimisation, as by a plain `cargo run`.
pub const IS_OPTIMISED: bool = cfg!(optimised);
use raft_simulator::playground::WorldError;

/// Settings of a measurement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Workload {
    /// Number of servers.
    pub nodes: u64,
    /// Size of a command in bytes, at least 8.
    pub payload: usize,
    /// Number of commands that are in flight at the same time.
    pub inflight: u64,
    /// Maximum number of measured commands. `None` means no limit.
    pub proposals: Option<u64>,
    /// Maximum duration of the measurement.
    pub duration: Duration,
    /// Storage of the logs.
    pub storage: Storage,
    /// How the client sends its commands to the leader.
    pub client: Client,
    /// Form of the messages between servers.
    pub wire: Wire,
}

/// Settings for measuring snapshots of a large state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotWork {
    /// Size of each server's state, in bytes.
    pub state_bytes: u64,
    /// Number of entries between two snapshots.
    pub every: u64,
    /// Directory for the files of the servers. They are removed afterwards.
    pub under: PathBuf,
}

/// Storage of the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Storage {
    /// In memory.
    Memory,
    /// In a new directory inside this one. It is removed afterwards.
    Files(PathBuf),
}

impl Storage {
    fn name_in_report(&self) -> &'static str {
        match self {
            Self::Memory => "mem",
            Self::Files(_) => "file",
        }
    }
}

/// Form of the messages between servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wire {
    /// Rust values, passed through a channel.
    Struct,
    /// Encoded bytes, as on a real network.
    Bytes,
}

/// How the client sends its commands to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Client {
    /// One call for each command.
    Single,
    /// One call for all commands that can be sent at that moment.
    Batch,
}

/// Reason why a measurement failed.
#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    /// The cluster can't start.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The simulated world can't start.
    #[error(transparent)]
    World(#[from] WorldError),
    /// The directory for the files can't be created.
    #[error("can't create a directory for the files: {0}")]
    Directory(#[from] io::Error),
    /// A request failed.
    #[error("a request failed: {0}")]
    Command(#[from] AskError),
    /// The leader changed during the measurement, or did not respond.
    #[error("the leader changed or did not respond; try again when the machine has less other work")]
    LeaderLost,
    /// The server that installs a snapshot did not reach the end of the log in time.
    #[error("a server did not catch up within five minutes; try a smaller --state")]
    NotCaughtUp,
    /// Two state machines differ after the same commands.
    #[error("internal error: the state machines of two servers differ")]
    Differing,
}

/// Measures the throughput of servers on threads.
///
/// # Errors
///
/// If the cluster can't start, a request fails, or the leader changes.
pub fn threads(work: &Workload) -> Result<Report, BenchError> {
    threads::measure_throughput(work)
}

/// Measures how long a single request takes at the leader and at a follower.
///
/// # Errors
///
/// If the cluster can't start, or a request fails.
pub fn latency(work: &Workload) -> Result<LatencyReport, BenchError> {
    threads::measure_latency(work)
}

/// Measures the throughput of the consensus algorithm without server threads.
///
/// # Errors
///
/// If the state machines differ at the end, which would be a bug.
pub fn inline(work: &Workload) -> Result<Report, BenchError> {
    inline::measure_throughput(work)
}

/// Measures the consensus algorithm without clients. The leader sends ten heartbeats per simulated
/// second.
///
/// # Errors
///
/// If the leader changes, which would be a bug, because no message is lost.
pub fn idle(nodes: u64, duration: Duration) -> Result<IdleReport, BenchError> {
    inline::measure_idle_speed(nodes, duration)
}

/// Measures the playground's world without clients, and with 1,000 commands per simulated second.
///
/// # Errors
///
/// If the world can't start.
pub fn simulated(nodes: u64, duration: Duration) -> Result<SimulatedReport, BenchError> {
    simulated::measure_simulation_speed(nodes, duration)
}

/// Measures the latency of requests and the memory while a server installs a large snapshot.
///
/// # Errors
///
/// If a server can't start, or the new server does not catch up in time.
pub fn snapshots(work: &SnapshotWork) -> Result<SnapshotReport, BenchError> {
    snapshots::measure_snapshot_install(work)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_memory_workload(nodes: u64, inflight: u64) -> Workload {
        Workload {
            nodes,
            payload: 16,
            inflight,
            proposals: Some(20_000),
            duration: Duration::from_secs(60),
            storage: Storage::Memory,
            client: Client::Single,
            wire: Wire::Struct,
        }
    }

    #[test]
    fn inline_measures_every_command_once() {
        for (nodes, inflight) in [(1, 1), (3, 64), (5, 1024)] {
            // 20,000 commands are enough to compact the logs.
            let report = inline(&in_memory_workload(nodes, inflight)).unwrap();
            assert_eq!((report.proposals, report.mode), (20_000, "inline"));
        }
    }

    /// Runs the `threads` benchmark up to five times. On a busy machine, a late sync or heartbeat
    /// can depose the leader, which correctly ends a measurement.
    fn measure_with_retries(work: &Workload) -> Report {
        let mut attempts = (0..5).map(|_| threads(work));
        let result = attempts.find(|result| !matches!(result, Err(BenchError::LeaderLost)));
        result.expect("a leader lasts in one of the attempts").unwrap()
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn threads_measure_every_command_in_every_setting() {
        let mut work = in_memory_workload(3, 64);
        work.proposals = Some(1_000);
        for (client, wire) in [(Client::Single, Wire::Struct), (Client::Batch, Wire::Bytes)] {
            work.client = client;
            work.wire = wire;
            assert_eq!(measure_with_retries(&work).proposals, 1_000);
        }

        // Log files are removed after the measurement.
        let directory = tempfile::tempdir().unwrap();
        work.storage = Storage::Files(directory.path().to_owned());
        assert_eq!(measure_with_retries(&work).proposals, 1_000);
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);

        work.storage = Storage::Memory;
        work.proposals = Some(10);
        assert_eq!(latency(&work).unwrap().requests, 10);
    }
}
