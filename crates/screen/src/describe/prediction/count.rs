//! Counting votes and copies. During joint consensus, the old and the new voters are counted
//! separately (§6).

use std::collections::BTreeSet;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, NodeId};
use raft_simulator::explain::ClusterOutlook;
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
    /// The number of voters that were counted.
    pub(crate) has: usize,
    /// The number that is enough. That is a majority, unless the rule `majority` is off.
    pub(crate) needs: usize,
    /// The number of all voters.
    pub(crate) of: usize,
}

impl QuorumCount {
    /// Counts how many of `voters` are among `nodes`.
    fn new(voters: &BTreeSet<NodeId>, threshold: Threshold, nodes: &BTreeSet<NodeId>) -> Self {
        Self {
            has: voters.intersection(nodes).count(),
            needs: threshold.count_needed(voters.len()),
            of: voters.len(),
        }
    }

    pub(crate) fn is_enough(self) -> bool {
        self.has >= self.needs
    }

    pub(crate) fn is_majority(self) -> bool {
        2 * self.has > self.of
    }

    fn has_all_voters(self) -> bool {
        self.has == self.of
    }
}

impl Count {
    /// Counts the voters among `nodes`, according to the latest configuration in the log of
    /// `counting_node`. If that configuration is unknown, every server counts as a voter. Learners
    /// count too while `learners-do-not-count` is off.
    pub fn of(nodes: &BTreeSet<NodeId>, counting_node: &NodeView, cluster: &ClusterView) -> Self {
        let members = ClusterOutlook::from_cluster(cluster).effective_configuration(counting_node);

        // Count the old voters even if a broken rule ignores them: their count shows the harm.
        let old_voters = cluster
            .configuration_of(counting_node)
            .and_then(|configuration| configuration.outgoing.as_ref());
        Self {
            voters: QuorumCount::new(&members.voters, cluster.threshold(), nodes),
            outgoing: old_voters.map(|old_voters| QuorumCount::new(old_voters, cluster.threshold(), nodes)),
        }
    }

    /// Counts the voters of a configuration among `nodes`.
    pub(crate) fn in_configuration(
        configuration: &Configuration,
        threshold: Threshold,
        nodes: &BTreeSet<NodeId>,
    ) -> Self {
        Self {
            voters: QuorumCount::new(&configuration.voters, threshold, nodes),
            outgoing: configuration
                .outgoing
                .as_ref()
                .map(|old_voters| QuorumCount::new(old_voters, threshold, nodes)),
        }
    }

    /// Returns the number of voters that were counted. During joint consensus, these are the new
    /// ones.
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

    /// Returns true if these voters can elect and commit. During joint consensus, both sets of voters
    /// must be enough.
    pub fn is_enough(&self) -> bool {
        self.voters.is_enough() && self.outgoing.is_none_or(QuorumCount::is_enough)
    }

    /// Returns `a majority` for more than half of the voters, and `enough` if fewer suffice because
    /// the rule `majority` is off. Returns `None` if these voters are too few.
    pub(crate) fn describe_if_enough(&self) -> Option<&'static str> {
        if !self.is_enough() {
            return None;
        }
        Some(if self.is_majority() {
            "a majority"
        } else {
            "enough"
        })
    }

    /// True if these are more than half of the voters, and also of the old voters.
    pub(crate) fn is_majority(&self) -> bool {
        self.voters.is_majority() && self.outgoing.is_none_or(QuorumCount::is_majority)
    }

    /// True if no voter is missing. During joint consensus, that includes the old voters.
    pub(crate) fn has_all_voters(&self) -> bool {
        self.voters.has_all_voters() && self.outgoing.is_none_or(QuorumCount::has_all_voters)
    }

    /// Returns true during joint consensus.
    pub fn is_joint(&self) -> bool {
        self.outgoing.is_some()
    }

    /// Formats the count as `2 of 5`, or as `4 of 5 old and 1 of 3 new` during joint consensus.
    pub(crate) fn format_out_of_total(&self) -> String {
        let counted = self.voters.has;
        let total = self.voters.of;
        match self.outgoing {
            None => format!("{counted} of {total}"),
            Some(old) => format!("{} of {} old and {counted} of {total} new", old.has, old.of),
        }
    }

    /// Formats the count as `2/5`, or as `4 old, 1 new` during joint consensus.
    pub(crate) fn format_compact(&self) -> String {
        let counted = self.voters.has;
        match self.outgoing {
            None => format!("{counted}/{}", self.voters.of),
            Some(old) => format!("{} old, {counted} new", old.has),
        }
    }

    /// Formats the count as `2 votes`, or as `votes from 4 old and 1 new voters` during joint
    /// consensus.
    pub(crate) fn format_with_noun(&self, singular: &str, plural: &str) -> String {
        let counted = self.voters.has;
        match self.outgoing {
            None if counted == 1 => format!("1 {singular}"),
            None => format!("{counted} {plural}"),
            Some(old) => format!("{plural} from {} old and {counted} new voters", old.has),
        }
    }

    /// Formats the size of a majority as `needs 3`, or as `needs 3 old and 2 new` during joint
    /// consensus.
    pub(crate) fn format_needed_majority(&self) -> String {
        let majority = self.voters.needs;
        match self.outgoing {
            None => format!("needs {majority}"),
            Some(old) => format!("needs {} old and {majority} new", old.needs),
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::Log;
    use raft_consensus::types::{Configuration, Entries, Entry, LogIndex, Term};

    use super::*;
    use crate::testing::fixture::{ids, stable_cluster};

    /// Returns five servers whose logs have only this configuration.
    fn cluster_with_configuration(configuration: &Configuration) -> ClusterView {
        let mut cluster = stable_cluster(5);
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
        let cluster = cluster_with_configuration(&configuration);
        let count = Count::of(&ids([1, 4, 5]), &cluster.nodes[0], &cluster);
        assert_eq!(count.format_compact(), "1/3");
        assert_eq!(count.format_with_noun("vote", "votes"), "1 vote");
        assert_eq!(count.format_needed_majority(), "needs 2");
        assert!(!count.is_enough());
    }

    /// During a membership change, servers can have different configurations. Each one counts by
    /// its own.
    #[test]
    fn every_node_counts_by_the_configuration_in_its_own_log() {
        let mut cluster = cluster_with_configuration(&Configuration::of_voters(ids([1, 2, 3, 4, 5])));
        let smaller = cluster_with_configuration(&Configuration::of_voters(ids([1, 2, 3])));
        cluster.nodes[0].log = smaller.nodes[0].log.clone();

        let count_at =
            |position: usize| Count::of(&ids([1, 2]), &cluster.nodes[position], &cluster).format_compact();
        assert_eq!(count_at(0), "2/3");
        assert_eq!(count_at(1), "2/5");
    }

    #[test]
    fn joint_configuration_needs_majorities_of_old_and_new_voters() {
        let configuration = Configuration {
            outgoing: Some(ids([1, 2, 3])),
            ..Configuration::of_voters(ids([3, 4, 5]))
        };
        let cluster = cluster_with_configuration(&configuration);

        for (nodes, short_text, is_majority) in [
            (ids([1, 2]), "2 old, 0 new", false),
            (ids([3, 4, 5]), "1 old, 3 new", false),
            (ids([1, 3, 4]), "2 old, 2 new", true),
        ] {
            let count = Count::of(&nodes, &cluster.nodes[0], &cluster);
            assert_eq!(
                (count.format_compact().as_str(), count.is_enough()),
                (short_text, is_majority)
            );
        }

        let count = Count::of(&ids([1, 3, 4]), &cluster.nodes[0], &cluster);
        assert_eq!(count.format_out_of_total(), "2 of 3 old and 2 of 3 new");
    }
}
