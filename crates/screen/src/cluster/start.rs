//! The facts about a cluster at the moment when it is opened. The layout depends on them, and not on the
//! present, so that it stays the same while time runs.

use raft_consensus::Log;
use raft_consensus::types::{Entry, Payload, VirtualTime};
use raft_simulator::playground::ClusterView;

/// The number of entries of each log that are searched for signs of an author.
const SEARCHED: usize = 64;

/// A cluster as it was opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialClusterFacts {
    pub(crate) at: VirtualTime,
    /// The last index of the logs if an author has typed them, or else 0.
    pub(crate) typed: u64,
}

impl InitialClusterFacts {
    /// `has_labels` is true if the logs come from a board.
    pub(crate) fn of(cluster: &ClusterView, has_labels: bool) -> Self {
        let logs = || cluster.nodes.iter().map(|node| &node.log);
        let is_typed = has_labels || logs().any(repeats_no_op);
        let last = logs().map(|log| log.last_index().number()).max();
        Self {
            at: cluster.now,
            typed: last.filter(|_| is_typed).unwrap_or(0),
        }
    }
}

/// True for a log as in Figure 7, which only an author can write. A leader appends one no-op in its term.
fn repeats_no_op(log: &Log) -> bool {
    let is_no_op = |entry: &Entry| entry.payload == Payload::Noop;
    log.iter().take(SEARCHED).any(|(index, entry)| {
        let next = log.entry(index.next());
        is_no_op(entry) && next.is_some_and(|next| is_no_op(next) && next.term == entry.term)
    })
}
