//! The facts about a cluster at the moment when it is opened. The layout depends on them, and not on the
//! present, so that it stays the same while time runs.

use raft_consensus::Log;
use raft_consensus::types::{Entry, Payload, VirtualTime};
use raft_play_files::teaching::possible;
use raft_simulator::playground::ClusterView;

/// The number of entries of each log that are checked for signs that the log was typed by hand.
const ENTRIES_SEARCHED: usize = 64;

/// A cluster as it was opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialClusterFacts {
    /// The time at which the cluster was opened.
    pub(crate) opened_at: VirtualTime,
    /// The last index of the longest log if the logs were typed by hand, or else 0.
    pub(crate) last_typed_index: u64,
    /// True for a hand-written state that Raft can't reach.
    pub(crate) is_impossible: bool,
}

impl InitialClusterFacts {
    /// Collects the facts from a cluster that was just opened. `has_labels` is true if its logs
    /// come from a typed table. `trace_len` is the number of trace records that have led to it.
    pub(crate) fn from_cluster(cluster: &ClusterView, has_labels: bool, trace_len: u64) -> Self {
        let logs = || cluster.nodes.iter().map(|node| &node.log);
        let are_logs_typed = has_labels || logs().any(has_repeated_no_op);
        let last_typed_index = if are_logs_typed {
            logs().map(|log| log.last_index().number()).max().unwrap_or(0)
        } else {
            0
        };

        Self {
            opened_at: cluster.now,
            last_typed_index,
            // A hand-written state has no trace.
            is_impossible: trace_len == 0 && possible::obstacle(cluster).is_some(),
        }
    }
}

/// True if a log has two consecutive no-ops of the same term, like the logs for Figure 7. A leader
/// appends only one no-op in its term, so such a log was typed by hand.
fn has_repeated_no_op(log: &Log) -> bool {
    let is_no_op = |entry: &Entry| entry.payload == Payload::Noop;
    log.iter().take(ENTRIES_SEARCHED).any(|(index, entry)| {
        let next_entry = log.entry(index.next());
        is_no_op(entry) && next_entry.is_some_and(|next| is_no_op(next) && next.term == entry.term)
    })
}
