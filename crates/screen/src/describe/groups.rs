//! The groups of a partition.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, NodeView};
use serde::Serialize;

use super::prediction::Count;

/// Servers that a partition leaves together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PartitionGroup {
    pub(crate) servers: BTreeSet<NodeId>,
    /// True if its running voters are a majority. `None` while the picture must not tell.
    pub(crate) is_majority: Option<bool>,
    /// The number of its voters: `3 of 5`.
    share: String,
    /// The same in few characters: `3/5`.
    #[serde(skip)]
    short: String,
    /// The meaning of that number: `a majority`. `None` while the picture must not tell.
    verdict: Option<&'static str>,
    /// True if it is a majority only with voters that are down.
    #[serde(skip)]
    needs_restarts: bool,
}

impl PartitionGroup {
    /// Leaves out the number of voters, while it would be too early or give an answer away.
    pub(crate) fn uncounted(self) -> Self {
        Self {
            share: String::new(),
            short: String::new(),
            ..self
        }
    }

    /// Leaves out a count that includes servers which are down, if it looks like a majority.
    pub(crate) fn plain(self) -> Self {
        if self.needs_restarts {
            Self {
                verdict: None,
                ..self.uncounted()
            }
        } else {
            self
        }
    }

    /// Returns its description in several lengths, longest first.
    pub(crate) fn titles(&self) -> Vec<String> {
        let Self { share, short, .. } = self;
        let told = self
            .verdict
            .into_iter()
            .flat_map(|verdict| [share, short].map(|count| format!("{count}: {verdict}")));
        // Beside a group that is called a majority, a bare count would look like none.
        let brief = (self.is_majority == Some(true)).then(|| "majority".to_owned());
        told.chain(brief).chain([share.clone(), short.clone()]).collect()
    }
}

/// Returns the groups that are not empty, in the order of `partition`. Without a partition, all
/// servers are one group.
pub(crate) fn groups(
    cluster: &ClusterView,
    partition: &[BTreeSet<NodeId>],
    tells_majority: bool,
) -> Vec<PartitionGroup> {
    // As in the network, the servers that no group names reach each other.
    let mut sets = vec![BTreeSet::new(); partition.len() + 1];
    for node in &cluster.nodes {
        let place = partition.iter().position(|group| group.contains(&node.id));
        sets[place.unwrap_or(partition.len())].insert(node.id);
    }
    let group = |servers: BTreeSet<NodeId>| {
        // Each server counts by its own log (§6). In a group, the most up-to-date one can win.
        let members = servers.iter().filter_map(|id| cluster.node(*id));
        let reference = members.max_by_key(|node| node.log.last_position())?;
        let count = Count::of(&servers, reference, cluster);
        let is_up = |id: &NodeId| cluster.node(*id).is_some_and(NodeView::is_up);
        let running = Count::of(
            &servers.iter().copied().filter(is_up).collect(),
            reference,
            cluster,
        );
        let verdict = match (count.is_enough(), running.is_enough()) {
            (_, true) => "a majority",
            (true, false) => "too few are up",
            (false, false) => "no majority",
        };
        Some(PartitionGroup {
            servers,
            is_majority: tells_majority.then_some(running.is_enough()),
            share: count.of_all(),
            short: count.brief(),
            verdict: tells_majority.then_some(verdict),
            needs_restarts: count.is_enough() && !running.is_enough(),
        })
    };
    sets.into_iter().filter_map(group).collect()
}

/// A link that is cut within a group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CutLink {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) is_both_ways: bool,
}

/// Returns the links that are cut within a group. A link that is cut both ways is there once.
pub(crate) fn cut_links(cluster: &ClusterView) -> Vec<CutLink> {
    let group = |id: NodeId| cluster.partition.iter().position(|group| group.contains(&id));
    let cut = |&(from, to): &(NodeId, NodeId)| {
        let is_both_ways = cluster.cut.contains(&(to, from));
        (group(from) == group(to) && (from < to || !is_both_ways)).then_some(CutLink {
            from,
            to,
            is_both_ways,
        })
    };
    cluster.cut.iter().filter_map(cut).collect()
}
