//! Results of the measurements. Each is printed as one line of JSON.

use std::time::Duration;

use serde::Serialize;

use super::{Client, SnapshotWork, Wire, Workload};

/// Throughput and latency with a fixed number of open commands.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Report {
    /// Name of the measured library.
    pub peer: &'static str,
    /// Name of the measurement.
    pub mode: &'static str,
    /// Number of servers.
    pub nodes: u64,
    /// Size of a command in bytes.
    pub payload: usize,
    /// Number of commands that were open at the same time.
    pub inflight: u64,
    /// Storage of the logs: `mem` or `file`.
    pub storage: &'static str,
    /// How the client sent its commands: `single` or `batch`.
    pub client: &'static str,
    /// Form of the messages between servers: `struct` or `bytes`.
    pub wire: &'static str,
    /// Number of measured commands.
    pub proposals: u64,
    /// Duration of the measurement.
    pub seconds: f64,
    /// Commands per second.
    pub commits_per_s: f64,
    /// Median latency in microseconds.
    pub p50_us: f64,
    /// 99th percentile of the latency in microseconds.
    pub p99_us: f64,
}

/// Speed of the playground's world.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SimulatedReport {
    /// Name of the measured library.
    pub peer: &'static str,
    /// Name of the measurement.
    pub mode: &'static str,
    /// Number of nodes.
    pub nodes: u64,
    /// Simulated seconds per second, without clients.
    pub idle_s_per_s: f64,
    /// Additional time that the checks take without clients, in per cent of the time without
    /// checks.
    pub idle_oracles_percent: f64,
    /// Simulated seconds per second, with 1,000 commands per simulated second.
    pub busy_s_per_s: f64,
    /// Additional time that the checks take with clients, in per cent of the time without checks.
    pub busy_oracles_percent: f64,
}

/// Median latencies of single requests in an idle cluster, in microseconds.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LatencyReport {
    /// Name of the measured library.
    pub peer: &'static str,
    /// Name of the measurement.
    pub mode: &'static str,
    /// Number of servers.
    pub nodes: u64,
    /// Storage of the logs: `mem` or `file`.
    pub storage: &'static str,
    /// Number of measured proposals at each server, and of reads.
    pub requests: u64,
    /// Latency of a proposal at the leader.
    pub leader_propose_us: f64,
    /// Latency of a proposal at a follower.
    pub follower_propose_us: f64,
    /// Latency of a linearizable read at the leader.
    pub leader_read_us: f64,
    /// Latency of a linearizable read at a follower.
    pub follower_read_us: f64,
}

impl LatencyReport {
    /// Creates the report. `proposals` and `reads` contain the latencies at the leader, then those
    /// at the follower.
    pub(super) fn of(work: &Workload, proposals: [Vec<Duration>; 2], reads: [Vec<Duration>; 2]) -> Self {
        let requests = proposals[0].len() as u64;
        let median = |mut latencies: Vec<Duration>| {
            latencies.sort_unstable();
            latencies[latencies.len() / 2].as_secs_f64() * 1e6
        };
        let [leader_propose_us, follower_propose_us] = proposals.map(median);
        let [leader_read_us, follower_read_us] = reads.map(median);
        Self {
            peer: "raft-play",
            mode: "latency",
            nodes: work.nodes,
            storage: work.storage.name(),
            requests,
            leader_propose_us,
            follower_propose_us,
            leader_read_us,
            follower_read_us,
        }
    }
}

/// Speed of the consensus algorithm without clients.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct IdleReport {
    /// Name of the measured library.
    pub peer: &'static str,
    /// Name of the measurement.
    pub mode: &'static str,
    /// Number of nodes.
    pub nodes: u64,
    /// Simulated seconds per second, with a heartbeat every 100 simulated milliseconds.
    pub core_idle_s_per_s: f64,
}

/// Latency of requests and use of memory while a server installed a snapshot.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SnapshotReport {
    /// Name of the measured library.
    pub peer: &'static str,
    /// Name of the measurement.
    pub mode: &'static str,
    /// Size of each server's state, in MiB.
    pub state_mib: f64,
    /// Number of entries between two snapshots.
    pub every: u64,
    /// Number of commands that were answered.
    pub writes: u64,
    /// Seconds from the start of the third server until it had caught up.
    pub install_s: f64,
    /// Longest time from a command to its answer, in milliseconds.
    pub slowest_write_ms: f64,
    /// Longest duration of a `status()` call on any server, in milliseconds.
    pub slowest_status_ms: f64,
    /// Number of new terms during the measurement. 0 if there was no election.
    pub terms: u64,
    /// Maximum memory of the process, divided by the total size of the three servers' states.
    pub memory_per_state: f64,
}

impl SnapshotReport {
    pub(super) fn of(
        work: &SnapshotWork,
        writes: u64,
        install: Duration,
        [slowest_write_ms, slowest_status_ms]: [f64; 2],
        terms: u64,
        memory: u64,
    ) -> Self {
        Self {
            peer: "raft-play",
            mode: "snapshots",
            state_mib: as_float(work.state_bytes) / as_float(1 << 20),
            every: work.every,
            writes,
            install_s: install.as_secs_f64(),
            slowest_write_ms,
            slowest_status_ms,
            terms,
            memory_per_state: as_float(memory) / as_float(3 * work.state_bytes),
        }
    }
}

impl Report {
    /// Creates the report. `latencies` are in nanoseconds and in ascending order.
    pub(super) fn of(work: &Workload, mode: &'static str, elapsed: Duration, latencies: &[u64]) -> Self {
        let proposals = latencies.len() as u64;
        Self {
            peer: "raft-play",
            mode,
            nodes: work.nodes,
            payload: work.payload,
            inflight: work.inflight,
            storage: work.storage.name(),
            client: match work.client {
                Client::Single => "single",
                Client::Batch => "batch",
            },
            wire: match work.wire {
                Wire::Struct => "struct",
                Wire::Bytes => "bytes",
            },
            proposals,
            seconds: elapsed.as_secs_f64(),
            commits_per_s: as_float(proposals) / elapsed.as_secs_f64(),
            p50_us: micros_at(latencies, 50),
            p99_us: micros_at(latencies, 99),
        }
    }
}

fn micros_at(ascending: &[u64], percent: usize) -> f64 {
    let place = (ascending.len() * percent).div_ceil(100).saturating_sub(1);
    ascending
        .get(place)
        .map_or(0.0, |&nanos| as_float(nanos) / 1_000.0)
}

#[expect(
    clippy::cast_precision_loss,
    reason = "measured values have fewer significant digits"
)]
fn as_float(number: u64) -> f64 {
    number as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_elements_of_the_list() {
        let nanos: Vec<u64> = (1..=100).map(|number| number * 1_000).collect();
        assert_eq!((micros_at(&nanos, 50), micros_at(&nanos, 99)), (50.0, 99.0));
        assert_eq!((micros_at(&nanos[..1], 99), micros_at(&[], 50)), (1.0, 0.0));
    }
}
