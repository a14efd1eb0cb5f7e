//! Counting votes and copies. During joint consensus, the old and the new voters are counted
//! separately (§6).

use std::collections::BTreeSet;

use raft_consensus::types::{Configuration, NodeId, majority_of};
use raft_simulator::playground::{ClusterView, NodeView};
use serde::Serialize;

/// The number of voters in a set of servers, and the number needed for a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Count {
    pub(crate) voters: QuorumCount,
    pub(crate) outgoing: Option<QuorumCount>,
}

/// The count for one set of voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct QuorumCount {
    pub(crate) has: usize,
    pub(crate) needs: usize,
    pub(crate) of: usize,
}

impl QuorumCount {
    fn of(electorate: &BTreeSet<NodeId>, nodes: &BTreeSet<NodeId>) -> Self {
        Self {
            has: electorate.intersection(nodes).count(),
            needs: majority_of(electorate),
            of: electorate.len(),
        }
    }

    pub(crate) fn is_enough(self) -> bool {
        self.has >= self.needs
    }
}

impl Count {
    /// Counts the voters among `nodes`, according to the latest configuration in the log of `by`.
    pub fn of(nodes: &BTreeSet<NodeId>, by: &NodeView, cluster: &ClusterView) -> Self {
        let Some(configuration) = cluster.configuration_of(by) else {
            let all = cluster.nodes.iter().map(|node| node.id).collect();
            return Self {
                voters: QuorumCount::of(&all, nodes),
                outgoing: None,
            };
        };
        Self::within(configuration, nodes)
    }

    /// Counts the voters of a configuration among `nodes`.
    pub(crate) fn within(configuration: &Configuration, nodes: &BTreeSet<NodeId>) -> Self {
        Self {
            voters: QuorumCount::of(&configuration.voters, nodes),
            outgoing: configuration
                .outgoing
                .as_ref()
                .map(|old| QuorumCount::of(old, nodes)),
        }
    }

    /// Returns the number of voters that count.
    pub fn has(&self) -> usize {
        self.voters.has
    }

    /// Returns the number of voters in the cluster.
    pub fn voters(&self) -> usize {
        self.voters.of
    }

    /// Returns the number of voters that are a majority.
    pub fn needs(&self) -> usize {
        self.voters.needs
    }

    /// Returns true if this is a majority. During joint consensus, both sets of voters need a
    /// majority.
    pub fn is_enough(&self) -> bool {
        self.voters.is_enough() && self.outgoing.is_none_or(QuorumCount::is_enough)
    }

    /// True if no voter is missing, also of the old ones.
    pub(crate) fn is_all(&self) -> bool {
        self.outgoing
            .iter()
            .chain([&self.voters])
            .all(|count| count.has == count.of)
    }

    /// Returns true during joint consensus.
    pub fn is_joint(&self) -> bool {
        self.outgoing.is_some()
    }

    /// Formats the count as `2 of 5`, or as `4 of 5 old and 1 of 3 new` during joint consensus.
    pub(crate) fn of_all(&self) -> String {
        let QuorumCount { has, of, .. } = self.voters;
        match self.outgoing {
            None => format!("{has} of {of}"),
            Some(old) => format!("{} of {} old and {has} of {of} new", old.has, old.of),
        }
    }

    /// Formats the count as `2/5`, or as `4 old, 1 new`.
    pub(crate) fn brief(&self) -> String {
        let QuorumCount { has, of, .. } = self.voters;
        match self.outgoing {
            None => format!("{has}/{of}"),
            Some(old) => format!("{} old, {has} new", old.has),
        }
    }

    /// Formats the count as `2 votes`, or as `votes from 4 old and 1 new voters`.
    pub(crate) fn with_noun(&self, one: &str, many: &str) -> String {
        match (self.outgoing, self.voters.has) {
            (Some(old), new) => format!("{many} from {} old and {new} new voters", old.has),
            (None, 1) => format!("1 {one}"),
            (None, has) => format!("{has} {many}"),
        }
    }

    /// Formats the majority as `needs 3`, or as `needs 3 old and 2 new`.
    pub(crate) fn goal(&self) -> String {
        let needs = self.voters.needs;
        match self.outgoing {
            None => format!("needs {needs}"),
            Some(old) => format!("needs {} old and {needs} new", old.needs),
        }
    }
}

#[cfg(test)]
#[expect(deprecated, reason = "the released forms must stay as they are")]
mod tests {
    use raft_consensus::Log;
    use raft_consensus::types::{Configuration, Entries, Entry, LogIndex, Term};

    use super::*;
    use crate::testing::fixture::{ids, stable};

    fn in_force(configuration: &Configuration) -> ClusterView {
        let mut cluster = stable(5);
        for node in &mut cluster.nodes {
            let entry = Entry::configuration(Term::new(1), configuration.clone());
            node.log = Log::of(
                Configuration::default(),
                Entries::new(LogIndex::new(1), vec![entry]),
            );
        }
        cluster
    }

    #[test]
    fn learners_do_not_count() {
        let configuration = Configuration {
            learners: ids([4, 5]),
            ..Configuration::of_voters(ids([1, 2, 3]))
        };
        let cluster = in_force(&configuration);
        let count = Count::of(&ids([1, 4, 5]), &cluster.nodes[0], &cluster);
        assert_eq!(count.short(), "1/3");
        assert_eq!(count.full("vote", "votes"), "1 vote, needs 2");
        assert!(!count.is_enough());
    }

    /// During a membership change, servers can have different configurations. Each one counts by
    /// its own.
    #[test]
    fn every_node_counts_by_the_configuration_in_its_own_log() {
        let mut cluster = in_force(&Configuration::of_voters(ids([1, 2, 3, 4, 5])));
        let smaller = in_force(&Configuration::of_voters(ids([1, 2, 3])));
        cluster.nodes[0].log = smaller.nodes[0].log.clone();
        let counted = |node: usize| Count::of(&ids([1, 2]), &cluster.nodes[node], &cluster).short();
        assert_eq!((counted(0), counted(1)), ("2/3".to_owned(), "2/5".to_owned()));
    }

    #[test]
    fn a_joint_configuration_asks_the_old_and_the_new() {
        let configuration = || Configuration {
            outgoing: Some(ids([1, 2, 3])),
            ..Configuration::of_voters(ids([3, 4, 5]))
        };
        let cluster = in_force(&configuration());
        for (nodes, short, enough) in [
            (ids([1, 2]), "2/3>0/3", false),
            (ids([3, 4, 5]), "1/3>3/3", false),
            (ids([1, 3, 4]), "2/3>2/3", true),
        ] {
            let count = Count::of(&nodes, &cluster.nodes[0], &cluster);
            assert_eq!((count.short().as_str(), count.is_enough()), (short, enough));
        }
        let count = Count::of(&ids([1, 3, 4]), &cluster.nodes[0], &cluster);
        assert_eq!(count.full("vote", "votes"), "2/3 of old, 2/3 of new");
    }
}
