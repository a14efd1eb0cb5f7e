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
    /// Creates the report from the latencies at each server. No list may be empty.
    pub(super) fn new(work: &Workload, leader: RequestLatencies, follower: RequestLatencies) -> Self {
        Self {
            peer: "raft-play",
            mode: "latency",
            nodes: work.nodes,
            storage: work.storage.name_in_report(),
            requests: leader.proposals.len() as u64,
            leader_propose_us: median_in_micros(leader.proposals),
            follower_propose_us: median_in_micros(follower.proposals),
            leader_read_us: median_in_micros(leader.reads),
            follower_read_us: median_in_micros(follower.reads),
        }
    }
}

/// The latencies of single requests at one server.
#[derive(Default)]
pub(super) struct RequestLatencies {
    pub(super) proposals: Vec<Duration>,
    pub(super) reads: Vec<Duration>,
}

fn median_in_micros(mut latencies: Vec<Duration>) -> f64 {
    latencies.sort_unstable();
    latencies[latencies.len() / 2].as_secs_f64() * 1e6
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

/// The raw results of the benchmark `snapshots`.
pub(super) struct SnapshotMeasurements {
    pub(super) answered_writes: u64,
    pub(super) install_duration: Duration,
    pub(super) slowest_write_ms: f64,
    pub(super) slowest_status_ms: f64,
    pub(super) new_terms: u64,
    /// The largest increase of the resident memory.
    pub(super) memory_bytes: u64,
}

impl SnapshotReport {
    pub(super) fn new(work: &SnapshotWork, measurements: &SnapshotMeasurements) -> Self {
        const BYTES_PER_MIB: u64 = 1 << 20;
        const SERVER_COUNT: u64 = 3;

        Self {
            peer: "raft-play",
            mode: "snapshots",
            state_mib: to_f64(work.state_bytes) / to_f64(BYTES_PER_MIB),
            every: work.every,
            writes: measurements.answered_writes,
            install_s: measurements.install_duration.as_secs_f64(),
            slowest_write_ms: measurements.slowest_write_ms,
            slowest_status_ms: measurements.slowest_status_ms,
            terms: measurements.new_terms,
            memory_per_state: to_f64(measurements.memory_bytes) / to_f64(SERVER_COUNT * work.state_bytes),
        }
    }
}

impl Report {
    /// Creates the report. `latencies` are in nanoseconds and in ascending order.
    pub(super) fn new(work: &Workload, mode: &'static str, elapsed: Duration, latencies: &[u64]) -> Self {
        let proposals = latencies.len() as u64;
        Self {
            peer: "raft-play",
            mode,
            nodes: work.nodes,
            payload: work.payload,
            inflight: work.inflight,
            storage: work.storage.name_in_report(),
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
            commits_per_s: to_f64(proposals) / elapsed.as_secs_f64(),
            p50_us: percentile_in_micros(latencies, 50),
            p99_us: percentile_in_micros(latencies, 99),
        }
    }
}

/// Returns a percentile by the nearest-rank method, or 0 for an empty list.
fn percentile_in_micros(sorted_nanos: &[u64], percent: usize) -> f64 {
    let rank = (sorted_nanos.len() * percent).div_ceil(100);
    match sorted_nanos.get(rank.saturating_sub(1)) {
        Some(&nanos) => to_f64(nanos) / 1_000.0,
        None => 0.0,
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "measured values have fewer significant digits"
)]
fn to_f64(number: u64) -> f64 {
    number as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_elements_of_the_list() {
        let nanos: Vec<u64> = (1..=100).map(|number| number * 1_000).collect();
        let p50 = percentile_in_micros(&nanos, 50);
        let p99 = percentile_in_micros(&nanos, 99);
        assert_eq!((p50, p99), (50.0, 99.0));

        let of_one_element = percentile_in_micros(&nanos[..1], 99);
        let of_empty_list = percentile_in_micros(&[], 50);
        assert_eq!((of_one_element, of_empty_list), (1.0, 0.0));
    }
}
