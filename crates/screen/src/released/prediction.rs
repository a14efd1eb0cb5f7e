//! Deprecated predictions of commits and elections, based on a `ClusterView` alone. The inspector
//! uses a `ClusterOutlook`, which also has the record of earlier events.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_simulator::__private::explain::{ClusterOutlook, NextCommitStatus, ReplicationStage, VoteProspect};
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use crate::describe::prediction::{Count, count_acknowledged_copies};

/// Why an entry is not committed, from the point of view of one server.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitOutlook {
    /// All entries are committed, and the server knows it.
    AllCommitted,
    /// The server is down.
    Down,
    /// The server knows no leader, and only a leader can commit entries.
    NoLeader,
    /// The leader has committed the entry, but the server doesn't know it yet.
    LeaderKnows {
        /// The leader.
        leader: NodeId,
    },
    /// The leader has not committed the entry either.
    LeaderWaits {
        /// The leader.
        leader: NodeId,
        /// True if the leader has a different entry at this index, or none.
        differs: bool,
    },
    /// The server leads, and the entry is from an earlier term. Counting replicas does not commit
    /// it: the leader commits it together with an entry of its current term (§5.4.2).
    EarlierTerm {
        /// The term of the entry.
        term: Term,
        /// The servers that have acknowledged the entry.
        known: Count,
        /// The leader's first entry of its own term, and the servers that have acknowledged it.
        own: Option<(LogIndex, Count)>,
        /// True if an earlier leader has committed the entry. This leader doesn't know it.
        is_committed: bool,
    },
    /// The server leads, and too few servers have acknowledged the entry.
    Waits {
        /// The servers that have acknowledged the entry.
        known: Count,
        /// Why each of the other voters has not acknowledged it.
        missing: Vec<(NodeId, Missing)>,
    },
}

/// Why a server has not acknowledged an entry.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Missing {
    /// The server is writing the entry to its disk. The write finishes after this time.
    Disk(Duration),
    /// The response is in flight. It arrives after this time.
    Answer(Duration),
    /// The request is in flight. It arrives after this time.
    Request(Duration),
    /// The leader has not sent the entry yet.
    Unsent,
    /// The server is frozen.
    Frozen,
    /// The link to or from the server is cut.
    CutOff,
    /// The server is down.
    Down,
    /// The server is real, so the reason is unknown.
    Unknown,
}

/// The prediction for an election: a running one, or one that starts now. Contains voters only.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionOutlook {
    /// The term of the election.
    pub term: Term,
    /// Servers that would grant their vote, including the candidate. In a running election: those
    /// whose votes the candidate has received.
    pub granting: BTreeSet<NodeId>,
    /// Running election: servers that have voted for the candidate, which has not received the vote
    /// yet.
    pub unreceived: BTreeSet<NodeId>,
    /// Running election: servers that can still vote for the candidate.
    pub asked: BTreeSet<NodeId>,
    /// Servers with a more up-to-date log.
    pub ahead: BTreeSet<NodeId>,
    /// Servers in a later term, and servers that have voted for another candidate in this term.
    pub taken: BTreeSet<NodeId>,
    /// Servers that ignore candidates because they have a leader (CheckQuorum, thesis §4.2.3).
    pub loyal: BTreeSet<NodeId>,
    /// Servers that are cut off, frozen or down.
    pub unreachable: BTreeSet<NodeId>,
}

/// Returns why the first entry after the server's commit index is not committed.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
pub fn commit(node: &NodeView, cluster: &ClusterView) -> CommitOutlook {
    let entry_index = node.commit.next();
    let has_committed_entry = |id| {
        cluster
            .node(id)
            .is_some_and(|server| server.commit >= entry_index)
    };
    let count_acknowledgements = |index| count_acknowledged_copies(node, index, cluster);

    match ClusterOutlook::from_cluster(cluster).next_commit_status(node) {
        NextCommitStatus::Complete => CommitOutlook::AllCommitted,
        NextCommitStatus::Down => CommitOutlook::Down,
        NextCommitStatus::NoLeader => CommitOutlook::NoLeader,
        NextCommitStatus::Unannounced(leader) if has_committed_entry(leader) => {
            CommitOutlook::LeaderKnows { leader }
        }
        NextCommitStatus::Unannounced(leader) | NextCommitStatus::AtLeader(leader) => {
            CommitOutlook::LeaderWaits {
                leader,
                differs: false,
            }
        }
        NextCommitStatus::Differs(leader) => CommitOutlook::LeaderWaits {
            leader,
            differs: true,
        },
        NextCommitStatus::EarlierTerm(first_index_of_current_term) => CommitOutlook::EarlierTerm {
            term: node.log.term_at(entry_index).unwrap_or(node.term),
            known: count_acknowledgements(entry_index),
            own: first_index_of_current_term.map(|index| (index, count_acknowledgements(index))),
            is_committed: cluster.is_committed(node, entry_index),
        },
        NextCommitStatus::Awaits(stages) => CommitOutlook::Waits {
            known: count_acknowledgements(entry_index),
            missing: stages
                .into_iter()
                .map(|(id, stage)| (id, to_missing_reason(stage)))
                .collect(),
        },
    }
}

/// Converts a replication stage to the coarser reason of the deprecated API.
const fn to_missing_reason(stage: ReplicationStage) -> Missing {
    match stage {
        ReplicationStage::Disk(time_left) => Missing::Disk(time_left),
        ReplicationStage::Answer(time_left) => Missing::Answer(time_left),
        ReplicationStage::Request(time_left) => Missing::Request(time_left),
        ReplicationStage::Held
        | ReplicationStage::Lost
        | ReplicationStage::Unsent
        | ReplicationStage::IgnoresTerm
        | ReplicationStage::LaterTerm => Missing::Unsent,
        ReplicationStage::Unheard | ReplicationStage::Unreached => Missing::CutOff,
        ReplicationStage::Frozen => Missing::Frozen,
        ReplicationStage::Down => Missing::Down,
        ReplicationStage::Unknown => Missing::Unknown,
    }
}

/// Predicts the result of the candidate's election. For any other server, predicts the result if
/// its election timer expired now.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
pub fn election(candidate: &NodeView, cluster: &ClusterView) -> ElectionOutlook {
    let forecast = ClusterOutlook::from_cluster(cluster).forecast_election(candidate);
    let term = forecast.term;
    let is_campaigning = matches!(candidate.role, RoleView::Candidate { .. });

    let mut outlook = ElectionOutlook {
        term,
        ..ElectionOutlook::default()
    };
    for (voter_id, prospect) in forecast.prospects {
        let has_voted_for_candidate = cluster
            .node(voter_id)
            .is_some_and(|voter| voter.term == term && voter.vote == Some(candidate.id));

        let group = match prospect {
            VoteProspect::Counted => &mut outlook.granting,
            VoteProspect::Unheard | VoteProspect::Unreached => &mut outlook.unreachable,
            VoteProspect::Loyal => &mut outlook.loyal,
            VoteProspect::NewerLog => &mut outlook.ahead,
            VoteProspect::Taken => &mut outlook.taken,
            // The remaining voters have no reason to refuse, but their vote is not counted yet.
            _ if !is_campaigning => &mut outlook.granting,
            _ if has_voted_for_candidate => &mut outlook.unreceived,
            _ => &mut outlook.asked,
        };
        group.insert(voter_id);
    }
    outlook
}

#[cfg(test)]
mod tests {
    use raft_consensus::Rule;
    use raft_simulator::playground::Condition;

    use super::*;
    use crate::testing::fixture::{id, ids, minority_leader, stable_cluster};

    #[test]
    fn minority_leader_waits_for_its_disk_and_for_cut_off_followers() {
        let cluster = minority_leader();
        let leader = cluster.node(id(3)).unwrap();
        let CommitOutlook::Waits { known, missing } = commit(leader, &cluster) else {
            panic!("S3 leads and has an entry to commit");
        };
        assert_eq!(known.has(), 0);

        let reason_for = |number| missing.iter().find(|(voter, _)| *voter == id(number)).unwrap().1;
        assert!(matches!(reason_for(3), Missing::Disk(_)));
        assert!(matches!(reason_for(4), Missing::Request(_)));
        assert_eq!(reason_for(1), Missing::CutOff);
    }

    #[test]
    fn an_incomplete_log_still_shows_crashes_and_cuts() {
        let mut cluster = minority_leader();
        cluster.nodes[3].unknown.log = true;
        cluster.nodes[4].condition = Condition::Down;

        let CommitOutlook::Waits { missing, .. } = commit(&cluster.nodes[2], &cluster) else {
            panic!("S3 leads and has an entry to commit");
        };
        assert!(missing.contains(&(id(1), Missing::CutOff)) && missing.contains(&(id(5), Missing::Down)));
    }

    #[test]
    fn a_stale_leader_could_not_win() {
        let cluster = minority_leader();
        let outlook = election(cluster.node(id(1)).unwrap(), &cluster);
        assert_eq!(outlook.granting, ids([1, 2]));
        assert_eq!(outlook.unreachable, ids([3, 4, 5]));
    }

    #[test]
    fn check_quorum_prevents_votes_while_the_leader_is_heard() {
        let mut cluster = stable_cluster(5);
        let outlook = |cluster: &ClusterView| election(cluster.node(id(2)).unwrap(), cluster);
        assert_eq!(outlook(&cluster).granting, ids([1, 2, 3, 4, 5]));

        cluster.settings.protections.check_quorum = true;
        for timer in cluster.nodes.iter_mut().filter_map(|node| node.timer.as_mut()) {
            timer.deadline = cluster.now.after(timer.duration);
        }
        assert_eq!(outlook(&cluster).loyal, ids([1, 2, 3, 4, 5]));

        // S1 crashes, and S3 has not heard from it for the shortest election timeout.
        let timeout = cluster.settings.election_timeout.min();
        cluster.nodes[0].condition = Condition::Down;
        let now = cluster.now;
        cluster.nodes[2].timer.as_mut().unwrap().duration = timeout;
        cluster.nodes[2].timer.as_mut().unwrap().deadline = now;
        assert_eq!(outlook(&cluster).loyal, ids([2, 4, 5]));
        assert_eq!(outlook(&cluster).granting, ids([3]));
    }

    #[test]
    fn running_election_groups_voters_by_their_vote_in_the_candidates_term() {
        let mut cluster = stable_cluster(5);
        for node in &mut cluster.nodes {
            node.role = RoleView::Follower { leader: None };
        }

        // S2 campaigns, and has received the vote of S3.
        let candidate = &mut cluster.nodes[1];
        candidate.term = candidate.term.next();
        candidate.vote = Some(candidate.id);
        candidate.role = RoleView::Candidate {
            granted: ids([2, 3]),
            refused: BTreeSet::new(),
        };
        let term = candidate.term;

        // In the same term, S4 has voted for S2, and S5 for S1.
        cluster.nodes[3].term = term;
        cluster.nodes[3].vote = Some(id(2));
        cluster.nodes[4].term = term;
        cluster.nodes[4].vote = Some(id(1));

        let outlook = election(cluster.node(id(2)).unwrap(), &cluster);
        assert_eq!(outlook.term, term);
        assert_eq!(outlook.granting, ids([2, 3]));
        assert_eq!(outlook.unreceived, ids([4]));
        assert_eq!(outlook.asked, ids([1]));
        assert_eq!(outlook.taken, ids([5]));
    }

    #[test]
    fn voters_with_newer_logs_refuse_unless_the_up_to_date_check_is_off() {
        let mut cluster = minority_leader();
        cluster.cut.clear();
        cluster.partition.clear();
        let outlook = |cluster: &ClusterView| election(cluster.node(id(2)).unwrap(), cluster);

        // S2 would start an election in term 4, but S3, S4 and S5 have voted for S3 in that term.
        assert_eq!(outlook(&cluster).taken, ids([3, 4, 5]));

        cluster.nodes[1].term = Term::new(7);
        assert_eq!(outlook(&cluster).ahead, ids([3, 4, 5]));

        cluster.settings.rules = cluster.settings.rules.without(Rule::UpToDateCheck);
        assert_eq!(outlook(&cluster).granting, ids([1, 2, 3, 4, 5]));
    }

    #[test]
    fn every_server_of_a_stable_cluster_reports_all_committed() {
        let cluster = stable_cluster(5);
        assert!(
            cluster
                .nodes
                .iter()
                .all(|node| commit(node, &cluster) == CommitOutlook::AllCommitted)
        );
    }
}
