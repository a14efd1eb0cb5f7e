//! Describes the groups into which a partition splits the cluster, and the links cut within them.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::explain::Wordings;
use raft_simulator::playground::{ClusterView, NodeView};
use serde::Serialize;

use super::prediction::Count;

/// Servers on the same side of a network partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PartitionGroup {
    pub(crate) servers: BTreeSet<NodeId>,
    /// True if the group's running voters can elect and commit. `None` while the picture must not
    /// reveal it.
    pub(crate) is_enough: Option<bool>,
    /// The number of voters in the group, e.g. `3 of 5`.
    share: String,
    /// The short form of `share`, e.g. `3/5`.
    #[serde(skip)]
    short: String,
    /// What that number means, e.g. `a majority`. `None` while the picture must not reveal it.
    pub(crate) verdict: Option<&'static str>,
    /// True if the group is only a majority together with voters that are down.
    #[serde(skip)]
    needs_restarts: bool,
}

impl PartitionGroup {
    /// Counts the voters among `servers`. Returns `None` if there are no servers.
    fn from_servers(
        servers: BTreeSet<NodeId>,
        cluster: &ClusterView,
        reveals_majority: bool,
    ) -> Option<Self> {
        // Each server counts by the configuration in its own log (§6). Use the group's most
        // up-to-date server, which can win an election.
        let nodes = servers.iter().filter_map(|id| cluster.node(*id));
        let most_up_to_date = nodes.max_by_key(|node| node.log.last_position())?;
        let voter_count = Count::of(&servers, most_up_to_date, cluster);

        let is_up = |id: &NodeId| cluster.node(*id).is_some_and(NodeView::is_up);
        let running_servers = servers.iter().copied().filter(is_up).collect();
        let running_count = Count::of(&running_servers, most_up_to_date, cluster);
        let needs_restarts = voter_count.is_enough() && !running_count.is_enough();

        let verdict = match running_count.describe_if_enough() {
            Some(amount) => amount,
            None if needs_restarts => "too few are up",
            None => "no majority",
        };
        Some(Self {
            servers,
            is_enough: reveals_majority.then_some(running_count.is_enough()),
            share: voter_count.format_out_of_total(),
            short: voter_count.format_compact(),
            verdict: reveals_majority.then_some(verdict),
            needs_restarts,
        })
    }

    /// Removes the number of voters, for when it would come too early or give an answer away.
    pub(crate) fn without_voter_count(self) -> Self {
        Self {
            share: String::new(),
            short: String::new(),
            ..self
        }
    }

    /// Removes the number of voters and the verdict if the number only looks like a majority
    /// because it includes servers that are down.
    pub(crate) fn without_misleading_count(self) -> Self {
        if self.needs_restarts {
            Self {
                verdict: None,
                ..self.without_voter_count()
            }
        } else {
            self
        }
    }

    /// Returns the group's title, e.g. from `3 of 5: a majority` to `3/5`.
    pub(crate) fn format_title(&self) -> Wordings {
        let mut titles = Wordings::default();
        if let Some(verdict) = self.verdict {
            titles.push(format!("{}: {verdict}", self.share));
            titles.push(format!("{}: {verdict}", self.short));
        }

        // Beside a group that is called a majority, a bare count would look like no majority.
        if let (Some(true), Some(verdict)) = (self.is_enough, self.verdict) {
            titles.push(verdict.trim_start_matches("a ").to_owned());
        }

        titles.push(self.share.clone());
        titles.push(self.short.clone());
        titles
    }
}

/// Returns the groups that are not empty, in the order of `partition`. Without a partition, all
/// servers are one group.
pub(crate) fn build_partition_groups(
    cluster: &ClusterView,
    partition: &[BTreeSet<NodeId>],
    reveals_majority: bool,
) -> Vec<PartitionGroup> {
    // As in the network, the servers that no group lists reach each other. They form one more
    // group.
    let unlisted_group = partition.len();
    let mut servers_by_group = vec![BTreeSet::new(); partition.len() + 1];
    for node in &cluster.nodes {
        let listed_group = partition.iter().position(|group| group.contains(&node.id));
        servers_by_group[listed_group.unwrap_or(unlisted_group)].insert(node.id);
    }

    servers_by_group
        .into_iter()
        .filter_map(|servers| PartitionGroup::from_servers(servers, cluster, reveals_majority))
        .collect()
}

/// A link that is cut within a group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CutLink {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) is_both_ways: bool,
}

/// Returns the links that are cut within a group. A link that is cut both ways is listed once.
pub(crate) fn find_cut_links_within_groups(cluster: &ClusterView) -> Vec<CutLink> {
    let group_of = |id: NodeId| cluster.partition.iter().position(|group| group.contains(&id));

    let mut links = Vec::new();
    for &(from, to) in &cluster.cut {
        let is_both_ways = cluster.cut.contains(&(to, from));
        let is_duplicate = is_both_ways && from >= to;
        if group_of(from) == group_of(to) && !is_duplicate {
            links.push(CutLink {
                from,
                to,
                is_both_ways,
            });
        }
    }
    links
}
