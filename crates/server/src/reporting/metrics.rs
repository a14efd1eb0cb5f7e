//! Measurements of a server, for the recorder of the application.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use metrics::{Counter, Gauge, Histogram};
use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, NodeId};

use crate::node::shortage::Shortage;
use crate::reporting::status::Status;

/// Returns the value of a gauge.
type GaugeReader = fn(&Status) -> u64;

/// Names and descriptions of the gauges.
const GAUGES: [(&str, &str, GaugeReader); 12] = [
    ("raft_is_leader", "1 if the server is the leader", |status| {
        u64::from(status.role == RoleName::Leader)
    }),
    ("raft_term", "Current term", |status| status.term.number()),
    ("raft_last_index", "Index of the last log entry", |status| {
        status.last.number()
    }),
    (
        "raft_durable_index",
        "Index of the last entry on disk",
        |status| status.durable.number(),
    ),
    (
        "raft_commit_index",
        "Index of the last committed entry",
        |status| status.commit.number(),
    ),
    (
        "raft_applied_index",
        "Index of the last applied entry",
        |status| status.applied.number(),
    ),
    (
        "raft_snapshot_index",
        "Index of the last entry in the snapshot",
        |status| status.snapshot.number(),
    ),
    ("raft_log_bytes", "Size of the log in memory", |status| {
        status.log_weight
    }),
    ("raft_open_requests", "Requests without an answer", |status| {
        status.open as u64
    }),
    ("raft_voters", "Number of voters", |status| {
        status.configuration.voters.len() as u64
    }),
    (
        "raft_unreachable_servers",
        "Servers that this server can't send to",
        |status| status.unreachable.len() as u64,
    ),
    (
        "raft_link_errors",
        "Links that were closed because of invalid bytes or their number, since the start",
        |status| status.link_errors,
    ),
];

/// The metrics of one server. Each has the label `server`.
pub(crate) struct ServerMetrics {
    server: String,
    gauges: [(Gauge, GaugeReader); GAUGES.len()],
    /// Entries that each follower lacks.
    lags: BTreeMap<NodeId, Gauge>,
    /// One gauge for each cause.
    shortages: [(Gauge, Shortage); 3],
    alarm: Gauge,
    elections: Counter,
    commit_time: Histogram,
    /// The entry whose commit is measured. One at a time is enough.
    measured: Option<CommitMeasurement>,
}

/// A running measurement of the time until an entry is committed.
#[derive(Clone, Copy)]
struct CommitMeasurement {
    index: LogIndex,
    /// When the leader had the entry.
    since: Instant,
}

impl ServerMetrics {
    pub(crate) fn new(node: NodeId) -> Self {
        let server = node.number().to_string();
        metrics::describe_gauge!("raft_lag", "Entries that a follower lacks");
        metrics::describe_counter!("raft_elections_total", "Elections that the server started");
        metrics::describe_histogram!(
            "raft_commit_seconds",
            "Time until an entry of the leader is committed"
        );
        metrics::describe_gauge!(
            "raft_shortage",
            "1 if the server lacks memory, disk space or a majority for writes"
        );
        metrics::describe_gauge!(
            "raft_alarm",
            "1 if a leader has contradicted a committed entry of the server"
        );

        let shortage_gauge = |(name, cause)| {
            let gauge = metrics::gauge!("raft_shortage", "server" => server.clone(), "of" => name);
            (gauge, cause)
        };
        Self {
            shortages: [
                ("memory", Shortage::Memory),
                ("disk", Shortage::Disk),
                ("majority", Shortage::Majority),
            ]
            .map(shortage_gauge),
            gauges: GAUGES.map(|(name, description, read_value)| {
                metrics::describe_gauge!(name, description);
                (metrics::gauge!(name, "server" => server.clone()), read_value)
            }),
            lags: BTreeMap::new(),
            alarm: metrics::gauge!("raft_alarm", "server" => server.clone()),
            elections: metrics::counter!("raft_elections_total", "server" => server.clone()),
            commit_time: metrics::histogram!("raft_commit_seconds", "server" => server.clone()),
            measured: None,
            server,
        }
    }

    pub(crate) fn update(&mut self, status: &Status, is_new_term: bool) {
        for (gauge, read_value) in &self.gauges {
            #[expect(clippy::cast_precision_loss, reason = "exact up to 2^53")]
            gauge.set(read_value(status) as f64);
        }
        if is_new_term && matches!(status.role, RoleName::Candidate | RoleName::Leader) {
            self.elections.increment(1);
        }
        self.update_lags(status);
        self.sample_commit_latency(status);
    }

    pub(crate) fn raise_alarm(&self) {
        self.alarm.set(1);
    }

    /// Only a server with a certificate has this metric.
    pub(crate) fn set_certificate_time_left(&self, time_left: Duration) {
        const NAME: &str = "raft_certificate_expiry_seconds";
        metrics::describe_gauge!(NAME, "Time until the certificate of the server expires");
        metrics::gauge!(NAME, "server" => self.server.clone()).set(time_left.as_secs_f64().floor());
    }

    pub(crate) fn set_shortage(&self, shortage: Option<Shortage>) {
        for (gauge, cause) in &self.shortages {
            gauge.set(u8::from(shortage == Some(*cause)));
        }
    }

    /// Updates the lag of each follower. It is 0 for a follower that was removed or has another leader.
    fn update_lags(&mut self, status: &Status) {
        for (follower, gauge) in &self.lags {
            if !status.peers.iter().any(|peer| peer.id == *follower) {
                gauge.set(0.0);
            }
        }

        for peer in &status.peers {
            let gauge = self.lags.entry(peer.id).or_insert_with(|| {
                let follower = peer.id.number().to_string();
                metrics::gauge!("raft_lag", "server" => self.server.clone(), "follower" => follower)
            });
            #[expect(clippy::cast_precision_loss, reason = "exact up to 2^53")]
            gauge.set(peer.lag as f64);
        }
    }

    fn sample_commit_latency(&mut self, status: &Status) {
        if status.role != RoleName::Leader {
            self.measured = None;
            return;
        }

        match self.measured {
            Some(CommitMeasurement { index, since }) if status.commit >= index => {
                self.commit_time.record(since.elapsed());
                self.measured = None;
            }
            None if status.last > status.commit => {
                self.measured = Some(CommitMeasurement {
                    index: status.last,
                    since: Instant::now(),
                });
            }
            Some(_) | None => {}
        }
    }
}
