//! Predictions from a snapshot alone. The inspector asks an `Outlook`, which also has the record.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_simulator::__private::explain::{Commit, Outlook, Prospect, Stage};
use raft_simulator::playground::{NodeView, RoleView, Snapshot};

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
pub fn commit(node: &NodeView, snapshot: &Snapshot) -> CommitOutlook {
    let index = node.commit.next();
    match Outlook::of(snapshot).commit(node) {
        Commit::Complete => CommitOutlook::AllCommitted,
        Commit::Down => CommitOutlook::Down,
        Commit::NoLeader => CommitOutlook::NoLeader,
        Commit::Unannounced(leader) if snapshot.node(leader).is_some_and(|own| own.commit >= index) => {
            CommitOutlook::LeaderKnows { leader }
        }
        Commit::Unannounced(leader) | Commit::AtLeader(leader) => CommitOutlook::LeaderWaits {
            leader,
            differs: false,
        },
        Commit::Differs(leader) => CommitOutlook::LeaderWaits {
            leader,
            differs: true,
        },
        Commit::EarlierTerm(own) => CommitOutlook::EarlierTerm {
            term: node.log.term_at(index).unwrap_or(node.term),
            known: known(node, index, snapshot),
            own: own.map(|own| (own, known(node, own, snapshot))),
            is_committed: snapshot.is_committed(node, index),
        },
        Commit::Awaits(stages) => CommitOutlook::Waits {
            known: known(node, index, snapshot),
            missing: stages
                .into_iter()
                .map(|(id, stage)| (id, missing(stage)))
                .collect(),
        },
    }
}

const fn missing(stage: Stage) -> Missing {
    match stage {
        Stage::Disk(left) => Missing::Disk(left),
        Stage::Answer(left) => Missing::Answer(left),
        Stage::Request(left) => Missing::Request(left),
        Stage::Held | Stage::Lost | Stage::Unsent | Stage::IgnoresTerm | Stage::LaterTerm => Missing::Unsent,
        Stage::Unheard | Stage::Unreached => Missing::CutOff,
        Stage::Frozen => Missing::Frozen,
        Stage::Down => Missing::Down,
        Stage::Unknown => Missing::Unknown,
    }
}

/// Predicts the result of the candidate's election. For any other server, predicts the result if
/// its election timer expired now.
#[deprecated = "the screen no longer uses it, and it knows nothing about timing or lost messages"]
pub fn election(candidate: &NodeView, snapshot: &Snapshot) -> ElectionOutlook {
    let candidacy = Outlook::of(snapshot).candidacy(candidate);
    let (term, is_running) = (
        candidacy.term,
        matches!(candidate.role, RoleView::Candidate { .. }),
    );

    let mut outlook = ElectionOutlook {
        term,
        ..ElectionOutlook::default()
    };
    for (id, prospect) in candidacy.prospects {
        let has_voted = snapshot
            .node(id)
            .is_some_and(|own| (own.term, own.vote) == (term, Some(candidate.id)));
        let group = match prospect {
            Prospect::Counted => &mut outlook.granting,
            Prospect::Unheard | Prospect::Unreached => &mut outlook.unreachable,
            Prospect::Loyal => &mut outlook.loyal,
            Prospect::NewerLog => &mut outlook.ahead,
            Prospect::Taken => &mut outlook.taken,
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
        let snapshot = minority_leader();
        let leader = snapshot.node(id(3)).unwrap();
        let CommitOutlook::Waits { known, missing } = commit(leader, &snapshot) else {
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
        let mut snapshot = minority_leader();
        snapshot.nodes[3].unknown.log = true;
        snapshot.nodes[4].condition = Condition::Down;

        let CommitOutlook::Waits { missing, .. } = commit(&snapshot.nodes[2], &snapshot) else {
            panic!("S3 leads and has an entry to commit");
        };
        assert!(missing.contains(&(id(1), Missing::CutOff)) && missing.contains(&(id(5), Missing::Down)));
    }

    #[test]
    fn a_stale_leader_could_not_win() {
        let snapshot = minority_leader();
        let outlook = election(snapshot.node(id(1)).unwrap(), &snapshot);
        assert_eq!(outlook.granting, ids([1, 2]));
        assert_eq!(outlook.unreachable, ids([3, 4, 5]));
    }

    #[test]
    fn with_check_quorum_nobody_votes_while_there_is_a_leader() {
        let mut snapshot = stable(5);
        let outlook = |snapshot: &Snapshot| election(snapshot.node(id(2)).unwrap(), snapshot);
        assert_eq!(outlook(&snapshot).granting, ids([1, 2, 3, 4, 5]));
        snapshot.settings.protections.check_quorum = true;
        for timer in snapshot.nodes.iter_mut().filter_map(|node| node.timer.as_mut()) {
            timer.deadline = snapshot.now.after(timer.duration);
        }
        assert_eq!(outlook(&snapshot).loyal, ids([1, 2, 3, 4, 5]));
        // S1 crashes, and S3 has not heard from it for the shortest election timeout.
        let timeout = snapshot.settings.election_timeout.min();
        snapshot.nodes[0].condition = Condition::Down;
        let now = snapshot.now;
        snapshot.nodes[2].timer.as_mut().unwrap().duration = timeout;
        snapshot.nodes[2].timer.as_mut().unwrap().deadline = now;
        assert_eq!(outlook(&snapshot).loyal, ids([2, 4, 5]));
        assert_eq!(outlook(&snapshot).granting, ids([3]));
    }

    #[test]
    fn who_stands_may_still_win_in_the_term_that_it_stands_in() {
        let mut snapshot = stable(5);
        for node in &mut snapshot.nodes {
            node.role = RoleView::Follower { leader: None };
        }
        let candidate = &mut snapshot.nodes[1];
        (candidate.term, candidate.vote) = (candidate.term.next(), Some(candidate.id));
        candidate.role = RoleView::Candidate {
            granted: ids([2, 3]),
            refused: BTreeSet::new(),
        };
        let term = candidate.term;
        (snapshot.nodes[3].term, snapshot.nodes[3].vote) = (term, Some(id(2)));
        (snapshot.nodes[4].term, snapshot.nodes[4].vote) = (term, Some(id(1)));
        let outlook = election(snapshot.node(id(2)).unwrap(), &snapshot);
        assert_eq!(outlook.term, term);
        assert_eq!(outlook.granting, ids([2, 3]));
        assert_eq!(outlook.unreceived, ids([4]));
        assert_eq!(outlook.asked, ids([1]));
        assert_eq!(outlook.taken, ids([5]));
    }

    #[test]
    fn a_shorter_log_gets_no_vote_from_a_longer_one_while_the_rule_is_kept() {
        let mut snapshot = minority_leader();
        snapshot.cut.clear();
        snapshot.partition.clear();
        let ahead = |snapshot: &Snapshot| election(snapshot.node(id(2)).unwrap(), snapshot);
        // S2 would start an election in term 4, but S3, S4 and S5 have voted for S3 in that term.
        assert_eq!(ahead(&snapshot).taken, ids([3, 4, 5]));
        snapshot.nodes[1].term = Term::new(7);
        assert_eq!(ahead(&snapshot).ahead, ids([3, 4, 5]));
        snapshot.settings.rules = snapshot.settings.rules.without(Rule::UpToDateCheck);
        assert_eq!(ahead(&snapshot).granting, ids([1, 2, 3, 4, 5]));
    }

    #[test]
    fn where_all_is_committed_nothing_is_asked() {
        let snapshot = stable(5);
        assert!(
            snapshot
                .nodes
                .iter()
                .all(|node| commit(node, &snapshot) == CommitOutlook::AllCommitted)
        );
    }
}
