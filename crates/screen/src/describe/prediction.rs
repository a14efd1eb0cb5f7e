//! Counts for the panes, from the outlook of the cluster.

mod count;
mod reads;

use std::collections::BTreeSet;

pub use self::count::Count;
pub(crate) use self::count::QuorumCount;
pub use self::reads::{ReadOutlook, Round, reads};

use raft_consensus::types::{Entry, LogIndex, NodeId, Payload};
use raft_simulator::__private::explain;
use raft_simulator::__private::explain::ClusterOutlook;
use raft_simulator::playground::{ClusterView, NodeView};

use crate::cluster::story::Story;
#[expect(deprecated, reason = "released names stay")]
pub use crate::released::prediction::{CommitOutlook, ElectionOutlook, Missing, commit, election};

/// Returns the first entry of the log that the server doesn't know to be committed.
pub fn first_uncommitted(node: &NodeView) -> Option<LogIndex> {
    let next = node.commit.next();
    (next <= node.log.last_index()).then_some(next)
}

/// The entry whose copies a leader counts for its next commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counted {
    /// The entry.
    pub index: LogIndex,
    /// The servers that have acknowledged the entry.
    pub known: Count,
    /// True if the entry is from an earlier term, so that counting its copies doesn't commit it
    /// (§5.4.2).
    pub is_of_earlier_term: bool,
}

impl Counted {
    /// Names the entry. An earlier term is left out, because the text goes on to object to it.
    pub(crate) fn name(&self, leader: &NodeView, entry: &Entry, story: &Story) -> String {
        match entry.payload {
            Payload::Noop if self.is_of_earlier_term => format!("entry {}", self.index),
            // Its name is a verb, which can't begin a sentence about copies.
            Payload::Configuration(_) => format!("entry {}", self.index),
            _ => super::content::named(&leader.log, self.index, entry, story),
        }
    }
}

/// Returns the entry whose copies a leader counts. This is its first uncommitted entry. If that is from
/// an earlier term, it is the first entry of the leader's own term, which commits both (§5.4.2). An
/// entry of an earlier term is returned only if it looks committed, because a majority has it.
pub fn counted(leader: &NodeView, cluster: &ClusterView) -> Option<Counted> {
    let outlook = ClusterOutlook::of(cluster);
    let index = outlook.counted(leader)?;
    Some(Counted {
        index,
        known: known(leader, index, cluster),
        is_of_earlier_term: !outlook.counts_copies(leader, index),
    })
}

/// Counts the voters that have an entry of `node` on disk. This is the screen's one count of copies.
pub(crate) fn copies(node: &NodeView, index: LogIndex, cluster: &ClusterView) -> Count {
    let (holders, counter) = ClusterOutlook::of(cluster).copies(node, index);
    Count::of(&holders, counter, cluster)
}

/// Counts the copies of an entry that a leader knows of.
pub(crate) fn known(leader: &NodeView, index: LogIndex, cluster: &ClusterView) -> Count {
    Count::of(&acknowledged(leader, index), leader, cluster)
}

/// Returns the servers that have acknowledged an entry, as far as the leader knows. Includes the
/// leader if the entry is on its disk.
pub fn acknowledged(leader: &NodeView, index: LogIndex) -> BTreeSet<NodeId> {
    explain::acknowledged(leader, index)
}
