//! Counts the copies of entries and predicts the result of reads, for the panes.

mod count;
mod reads;

use std::collections::BTreeSet;

pub use self::count::Count;
pub(crate) use self::count::QuorumCount;
pub use self::reads::{ReadOutlook, Round, reads};

use raft_consensus::types::{Entry, LogIndex, NodeId, Payload};
use raft_simulator::explain::ClusterOutlook;
use raft_simulator::playground::{ClusterView, NodeView};

use crate::cluster::story::Story;

/// The entry whose copies a leader counts for its next commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counted {
    /// The index of the entry.
    pub index: LogIndex,
    /// The servers that have acknowledged the entry.
    pub known: Count,
    /// True if the entry is from an earlier term, so that counting its copies doesn't commit it
    /// (§5.4.2).
    pub is_of_earlier_term: bool,
}

impl Counted {
    /// Names the entry as the subject of a sentence about its copies, e.g. `x=1` or `entry 5`.
    pub(crate) fn format_entry_name(&self, leader: &NodeView, entry: &Entry, story: &Story) -> String {
        match entry.payload {
            // The rest of the sentence names an earlier term, so the subject leaves it out.
            Payload::Noop if self.is_of_earlier_term => format!("entry {}", self.index),
            // The usual name is a verb, e.g. `add S6`, which can't be a subject.
            Payload::Configuration(_) => format!("entry {}", self.index),
            _ => super::content::name_entry(&leader.log, self.index, entry, story),
        }
    }
}

/// Returns the entry whose copies a leader counts. This is its first uncommitted entry. If that is
/// from an earlier term, it is the first entry of the leader's own term, which commits both
/// (§5.4.2). An entry of an earlier term is returned only if it looks committed, because a majority
/// has it.
pub fn counted(leader: &NodeView, cluster: &ClusterView) -> Option<Counted> {
    let outlook = ClusterOutlook::from_cluster(cluster);
    let index = outlook.find_entry_being_counted(leader)?;
    Some(Counted {
        index,
        known: count_acknowledged_copies(leader, index, cluster),
        is_of_earlier_term: !outlook.can_commit_by_counting(leader, index),
    })
}

/// Counts the voters that have `node`'s entry at `index` on disk. All panes use this count.
pub(crate) fn count_copies_on_disk(node: &NodeView, index: LogIndex, cluster: &ClusterView) -> Count {
    let (holders, counting_node) =
        ClusterOutlook::from_cluster(cluster).find_holders_and_counting_server(node, index);
    Count::of(&holders, counting_node, cluster)
}

/// Counts the copies of an entry that a leader knows of.
pub(crate) fn count_acknowledged_copies(leader: &NodeView, index: LogIndex, cluster: &ClusterView) -> Count {
    Count::of(&acknowledged(leader, index), leader, cluster)
}

/// Returns the servers that have acknowledged an entry, as far as the leader knows. Includes the
/// leader if the entry is on its disk.
pub fn acknowledged(leader: &NodeView, index: LogIndex) -> BTreeSet<NodeId> {
    leader.find_acknowledging_servers(index)
}
