//! Predictions for reads: how a server would answer each kind of read now (§8, thesis §6.4).

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::explain::ClusterOutlook;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::Count;

/// How a server would answer linearizable reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadOutlook {
    /// The server doesn't lead. It refuses the read or forwards it.
    Elsewhere {
        /// The leader that the server knows.
        leader: Option<NodeId>,
        /// True if the server forwards the read.
        is_passed_on: bool,
    },
    /// The server leads, or believes so.
    Here {
        /// True if the leader has not committed an entry of its term yet. Until then, it doesn't
        /// know which entries are committed.
        is_new: bool,
        /// The result of a round of heartbeats.
        round: Round,
        /// The remaining time of the leader's lease, if it has one.
        lease: Option<Duration>,
        /// The entry that a read through the log would create.
        entry: LogIndex,
    },
}

/// The result of a round of heartbeats that confirms the leadership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Round {
    /// The leader answers without such a round, because the rule is switched off.
    Unasked,
    /// These servers, a majority, confirm the leadership.
    Confirmed(BTreeSet<NodeId>),
    /// Too few servers confirm the leadership.
    Unconfirmed(Count),
}

/// Predicts how a running server would answer linearizable reads.
pub fn reads(node: &NodeView, cluster: &ClusterView) -> ReadOutlook {
    match &node.role {
        RoleView::Leader { lease_end, .. } => {
            let lease_time_left = lease_end.map(|end| end.since(cluster.now));
            let has_committed_in_term = node.log.term_at(node.commit) == Some(node.term);
            let waits_for_first_commit = cluster.settings.rules.keeps(Rule::NoopBeforeReads);
            ReadOutlook::Here {
                is_new: waits_for_first_commit && !has_committed_in_term,
                round: predict_heartbeat_round(node, cluster),
                lease: lease_time_left.filter(|time_left| !time_left.is_zero()),
                entry: node.log.last_index().next(),
            }
        }
        RoleView::Follower { leader } => predict_read_at_non_leader(*leader, cluster),
        RoleView::PreCandidate { .. } | RoleView::Candidate { .. } => {
            predict_read_at_non_leader(None, cluster)
        }
    }
}

fn predict_read_at_non_leader(known_leader: Option<NodeId>, cluster: &ClusterView) -> ReadOutlook {
    ReadOutlook::Elsewhere {
        leader: known_leader,
        is_passed_on: cluster.settings.reroute,
    }
}

/// Predicts which voters would confirm the leadership: those that are connected to the leader and
/// know no later term.
fn predict_heartbeat_round(leader: &NodeView, cluster: &ClusterView) -> Round {
    if !cluster.settings.rules.keeps(Rule::ReadIndexQuorum) {
        return Round::Unasked;
    }

    let confirming_voters = ClusterOutlook::from_cluster(cluster).find_voters_confirming_leader(leader);
    let count = Count::of(&confirming_voters, leader, cluster);
    if count.is_enough() {
        Round::Confirmed(confirming_voters)
    } else {
        Round::Unconfirmed(count)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use raft_consensus::Log;
    use raft_consensus::types::{Configuration, Entries, Entry};

    use super::*;
    use crate::testing::fixture::{id, ids, minority_leader, stable_cluster};

    fn predict_reads_at(server_number: u64, cluster: &ClusterView) -> ReadOutlook {
        reads(cluster.node(id(server_number)).unwrap(), cluster)
    }

    fn expect_round(outlook: ReadOutlook) -> Round {
        match outlook {
            ReadOutlook::Here { round, .. } => round,
            ReadOutlook::Elsewhere { .. } => panic!("it leads"),
        }
    }

    #[test]
    fn fully_connected_leader_is_confirmed_by_all_voters() {
        let cluster = stable_cluster(5);
        assert_eq!(
            expect_round(predict_reads_at(1, &cluster)),
            Round::Confirmed(ids([1, 2, 3, 4, 5]))
        );
    }

    #[test]
    fn only_voters_confirm_a_leader() {
        let mut cluster = stable_cluster(5);
        let configuration = Configuration {
            voters: ids([1, 2, 3, 4]),
            ..Configuration::default()
        };
        let leader = &mut cluster.nodes[0];
        let base = leader.log.base();
        let entries: Vec<Entry> = leader.log.iter().map(|(_, entry)| entry.clone()).collect();
        let entries = Entries::new(base.index.next(), entries);
        leader.log = Log::recovered(base, Arc::new(configuration), entries);
        assert_eq!(
            expect_round(predict_reads_at(1, &cluster)),
            Round::Confirmed(ids([1, 2, 3, 4]))
        );
    }

    #[test]
    fn a_stale_leader_is_confirmed_by_too_few_unless_the_rule_is_broken() {
        let mut cluster = minority_leader();
        let Round::Unconfirmed(count) = expect_round(predict_reads_at(1, &cluster)) else {
            panic!("only S2 hears S1");
        };
        assert_eq!((count.has(), count.is_enough()), (2, false));
        cluster.settings.rules = cluster.settings.rules.without(Rule::ReadIndexQuorum);
        assert_eq!(expect_round(predict_reads_at(1, &cluster)), Round::Unasked);
    }

    #[test]
    fn voters_in_a_later_term_do_not_confirm_the_leader() {
        let mut cluster = stable_cluster(3);
        for node in &mut cluster.nodes[1..] {
            node.term = node.term.next();
        }
        assert!(matches!(
            expect_round(predict_reads_at(1, &cluster)),
            Round::Unconfirmed(_)
        ));
    }

    #[test]
    fn a_leader_that_has_committed_nothing_of_its_term_makes_reads_wait() {
        let mut cluster = stable_cluster(3);
        let is_new = |cluster: &ClusterView| match predict_reads_at(1, cluster) {
            ReadOutlook::Here { is_new, .. } => is_new,
            ReadOutlook::Elsewhere { .. } => panic!("it leads"),
        };
        assert!(!is_new(&cluster));
        cluster.nodes[0].term = cluster.nodes[0].term.next();
        assert!(is_new(&cluster));
    }

    #[test]
    fn follower_forwards_reads_only_if_rerouting_is_on() {
        let mut cluster = stable_cluster(3);
        let leader = Some(id(1));
        let expected = |is_passed_on| ReadOutlook::Elsewhere { leader, is_passed_on };
        assert_eq!(predict_reads_at(2, &cluster), expected(false));
        cluster.settings.reroute = true;
        assert_eq!(predict_reads_at(2, &cluster), expected(true));
    }
}
