//! Predictions from a `ClusterView` alone. The inspector asks a `ClusterOutlook`, which also has the record.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_simulator::__private::explain::{ClusterOutlook, NextCommitStatus, ReplicationStage, VoteProspect};
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use crate::describe::prediction::{Count, known};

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
    /// The server leads, and the entry is from an earlier term. Copies do not commit it: the leader
    /// commits it together with an entry of its own term (§5.4.2).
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
    /// The server writes the entry to its disk. This takes this much longer.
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
    let index = node.commit.next();
    match ClusterOutlook::of(cluster).commit(node) {
        NextCommitStatus::Complete => CommitOutlook::AllCommitted,
        NextCommitStatus::Down => CommitOutlook::Down,
        NextCommitStatus::NoLeader => CommitOutlook::NoLeader,
        NextCommitStatus::Unannounced(leader)
            if cluster.node(leader).is_some_and(|own| own.commit >= index) =>
        {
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
        NextCommitStatus::EarlierTerm(own) => CommitOutlook::EarlierTerm {
            term: node.log.term_at(index).unwrap_or(node.term),
            known: known(node, index, cluster),
            own: own.map(|own| (own, known(node, own, cluster))),
            is_committed: cluster.is_committed(node, index),
        },
        NextCommitStatus::Awaits(stages) => CommitOutlook::Waits {
            known: known(node, index, cluster),
            missing: stages
                .into_iter()
                .map(|(id, stage)| (id, missing(stage)))
                .collect(),
        },
    }
}

const fn missing(stage: ReplicationStage) -> Missing {
    match stage {
        ReplicationStage::Disk(left) => Missing::Disk(left),
        ReplicationStage::Answer(left) => Missing::Answer(left),
        ReplicationStage::Request(left) => Missing::Request(left),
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
    let forecast = ClusterOutlook::of(cluster).forecast_election(candidate);
    let (term, is_running) = (
        forecast.term,
        matches!(candidate.role, RoleView::Candidate { .. }),
    );

    let mut outlook = ElectionOutlook {
        term,
        ..ElectionOutlook::default()
    };
    for (id, prospect) in forecast.prospects {
        let has_voted = cluster
            .node(id)
            .is_some_and(|own| (own.term, own.vote) == (term, Some(candidate.id)));
        let group = match prospect {
            VoteProspect::Counted => &mut outlook.granting,
            VoteProspect::Unheard | VoteProspect::Unreached => &mut outlook.unreachable,
            VoteProspect::Loyal => &mut outlook.loyal,
            VoteProspect::NewerLog => &mut outlook.ahead,
            VoteProspect::Taken => &mut outlook.taken,
            _ if !is_running => &mut outlook.granting,
            _ if has_voted => &mut outlook.unreceived,
            _ => &mut outlook.asked,
        };
        group.insert(id);
    }
    outlook
}

#[cfg(test)]
mod tests {
    use raft_consensus::Rule;
    use raft_simulator::playground::Condition;

    use super::*;
    use crate::testing::fixture::{id, ids, minority_leader, stable};

    #[test]
    fn the_minority_leader_waits_for_its_own_disk_and_is_cut_off_from_two() {
        let cluster = minority_leader();
        let leader = cluster.node(id(3)).unwrap();
        let CommitOutlook::Waits { known, missing } = commit(leader, &cluster) else {
            panic!("S3 leads and has an entry to commit");
        };
        assert_eq!(known.has(), 0);
        let of = |node| missing.iter().find(|(other, _)| *other == id(node)).unwrap().1;
        assert!(matches!(of(3), Missing::Disk(_)));
        assert!(matches!(of(4), Missing::Request(_)));
        assert_eq!(of(1), Missing::CutOff);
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
    fn with_check_quorum_nobody_votes_while_there_is_a_leader() {
        let mut cluster = stable(5);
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
    fn who_stands_may_still_win_in_the_term_that_it_stands_in() {
        let mut cluster = stable(5);
        for node in &mut cluster.nodes {
            node.role = RoleView::Follower { leader: None };
        }
        let candidate = &mut cluster.nodes[1];
        (candidate.term, candidate.vote) = (candidate.term.next(), Some(candidate.id));
        candidate.role = RoleView::Candidate {
            granted: ids([2, 3]),
            refused: BTreeSet::new(),
        };
        let term = candidate.term;
        (cluster.nodes[3].term, cluster.nodes[3].vote) = (term, Some(id(2)));
        (cluster.nodes[4].term, cluster.nodes[4].vote) = (term, Some(id(1)));
        let outlook = election(cluster.node(id(2)).unwrap(), &cluster);
        assert_eq!(outlook.term, term);
        assert_eq!(outlook.granting, ids([2, 3]));
        assert_eq!(outlook.unreceived, ids([4]));
        assert_eq!(outlook.asked, ids([1]));
        assert_eq!(outlook.taken, ids([5]));
    }

    #[test]
    fn a_shorter_log_gets_no_vote_from_a_longer_one_while_the_rule_is_kept() {
        let mut cluster = minority_leader();
        cluster.cut.clear();
        cluster.partition.clear();
        let ahead = |cluster: &ClusterView| election(cluster.node(id(2)).unwrap(), cluster);
        // S2 would start an election in term 4, but S3, S4 and S5 have voted for S3 in that term.
        assert_eq!(ahead(&cluster).taken, ids([3, 4, 5]));
        cluster.nodes[1].term = Term::new(7);
        assert_eq!(ahead(&cluster).ahead, ids([3, 4, 5]));
        cluster.settings.rules = cluster.settings.rules.without(Rule::UpToDateCheck);
        assert_eq!(ahead(&cluster).granting, ids([1, 2, 3, 4, 5]));
    }

    #[test]
    fn where_all_is_committed_nothing_is_asked() {
        let cluster = stable(5);
        assert!(
            cluster
                .nodes
                .iter()
                .all(|node| commit(node, &cluster) == CommitOutlook::AllCommitted)
        );
    }
}
