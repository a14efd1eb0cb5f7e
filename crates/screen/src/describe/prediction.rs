//! Predictions from the current state: why an entry is not committed, who could win an election,
//! and how reads would be answered.
//!
//! Nothing here runs the algorithm. The functions check the same values as the algorithm, in the
//! same order.

mod count;
mod reads;

use std::collections::BTreeSet;
use std::time::Duration;

pub use count::Count;
pub use reads::{ReadOutlook, Round, reads};

use crate::consensus::__private::is_plain_figure_2;
use crate::consensus::Rule;
use crate::explain::{Names, Played};
use crate::playground::{Condition, NodeView, Place, RoleView, Snapshot};
use crate::types::{AppendEntriesResponse, Entry, LogIndex, Message, NodeId, Payload, Term};

/// Why an entry is not committed, from the point of view of one server.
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

/// Returns the first entry of the log that the server doesn't know to be committed.
pub fn first_uncommitted(node: &NodeView) -> Option<LogIndex> {
    let next = node.commit.next();
    (next <= node.log.last_index()).then_some(next)
}

/// Returns why the first entry after the server's commit index is not committed.
pub fn commit(node: &NodeView, snapshot: &Snapshot) -> CommitOutlook {
    let Some(index) = first_uncommitted(node) else {
        return CommitOutlook::AllCommitted;
    };
    if node.condition == Condition::Down {
        return CommitOutlook::Down;
    }
    match &node.role {
        RoleView::Leader { .. } => leaders_commit(node, index, snapshot),
        RoleView::PreCandidate { .. } | RoleView::Candidate { .. } | RoleView::Follower { leader: None } => {
            CommitOutlook::NoLeader
        }
        RoleView::Follower { leader: Some(leader) } => followers_commit(node, *leader, index, snapshot),
    }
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
    pub(crate) fn name(&self, entry: &Entry, played: &Played, names: &Names) -> String {
        match entry.payload {
            Payload::Noop if self.is_of_earlier_term => format!("entry {}", self.index),
            _ => super::content::named(self.index, entry, played, names),
        }
    }
}

/// Returns the entry whose copies a leader counts. This is its first uncommitted entry. If that is from
/// an earlier term, it is the first entry of the leader's own term, which commits both (§5.4.2). An
/// entry of an earlier term is returned only if it looks committed, because a majority has it.
pub fn counted(leader: &NodeView, snapshot: &Snapshot) -> Option<Counted> {
    let first = first_uncommitted(leader)?;
    let known = |index| Count::of(&acknowledged(leader, index), leader, snapshot);
    let counted = |index, is_of_earlier_term| Counted {
        index,
        known: known(index),
        is_of_earlier_term,
    };
    if counts_copies(leader, first, snapshot) {
        return Some(counted(first, false));
    }

    // Without a no-op, old entries wait as long as no client writes, and the first one is of no interest.
    if is_plain_figure_2(snapshot.settings.rules) {
        return first_of_own_term(leader).map(|own| counted(own, false));
    }

    let looks_committed = known(first).is_enough() && !snapshot.is_committed(leader, first);
    let own = first_of_own_term(leader).filter(|_| !looks_committed);
    Some(own.map_or_else(|| counted(first, true), |own| counted(own, false)))
}

/// Counts the voters that have an entry of `node` on disk. This is the picture's one count of copies.
///
/// Servers can disagree about the voters (§6). A leader that has the entry decides, because it would
/// commit it.
pub(crate) fn copies(node: &NodeView, index: LogIndex, snapshot: &Snapshot) -> Count {
    let has_entry = |leader: &&NodeView| leader.log.term_at(index) == node.log.term_at(index);
    let counter = match node.role {
        RoleView::Leader { .. } => node,
        _ => snapshot.leaders().into_iter().find(has_entry).unwrap_or(node),
    };

    let mut holders = snapshot.holders(node, index);
    // If the disks can't be seen, or only with a delay, an acknowledgement proves a copy.
    if snapshot.is_observed || snapshot.nodes.iter().any(|other| other.unknown.log) {
        holders.extend(acknowledged(counter, index));
    }
    Count::of(&holders, counter, snapshot)
}

/// Returns true if a leader commits this entry as soon as a majority has it.
fn counts_copies(leader: &NodeView, index: LogIndex, snapshot: &Snapshot) -> bool {
    let is_own = leader.log.term_at(index) == Some(leader.term);
    is_own || !snapshot.settings.rules.keeps(Rule::CommitOwnTermOnly)
}

/// Returns the first uncommitted entry of the leader's own term.
fn first_of_own_term(leader: &NodeView) -> Option<LogIndex> {
    let entries = first_uncommitted(leader)?.number()..=leader.log.last_index().number();
    let mut entries = entries.map(LogIndex::new);
    entries.find(|index| leader.log.term_at(*index) == Some(leader.term))
}

fn leaders_commit(node: &NodeView, index: LogIndex, snapshot: &Snapshot) -> CommitOutlook {
    let known = acknowledged(node, index);
    let count = Count::of(&known, node, snapshot);
    if !counts_copies(node, index, snapshot) {
        let own = first_of_own_term(node);
        return CommitOutlook::EarlierTerm {
            term: node.log.term_at(index).unwrap_or(node.term),
            known: count,
            own: own.map(|own| (own, Count::of(&acknowledged(node, own), node, snapshot))),
            is_committed: snapshot.is_committed(node, index),
        };
    }
    let missing = snapshot
        .nodes
        .iter()
        .filter(|other| !known.contains(&other.id) && snapshot.place_in(other.id, node) == Place::Voter)
        .map(|other| (other.id, missing(node, other, index, snapshot)))
        .collect();
    CommitOutlook::Waits {
        known: count,
        missing,
    }
}

/// Returns the servers that have acknowledged an entry, as far as the leader knows. Includes the
/// leader if the entry is on its disk.
pub fn acknowledged(leader: &NodeView, index: LogIndex) -> BTreeSet<NodeId> {
    let RoleView::Leader { peers, .. } = &leader.role else {
        return BTreeSet::new();
    };
    let others = peers.iter().filter(|(_, peer)| peer.matched >= index);
    let own = (leader.durable >= index).then_some(leader.id);
    others.map(|(id, _)| *id).chain(own).collect()
}

fn followers_commit(node: &NodeView, leader: NodeId, index: LogIndex, snapshot: &Snapshot) -> CommitOutlook {
    let term = node.log.term_at(index);
    let Some(leading) = snapshot.node(leader) else {
        return CommitOutlook::NoLeader;
    };
    if leading.commit >= index && leading.log.term_at(index) == term {
        return CommitOutlook::LeaderKnows { leader };
    }
    CommitOutlook::LeaderWaits {
        leader,
        differs: leading.log.term_at(index) != term,
    }
}

/// Returns why a server (or the leader itself) has not acknowledged the leader's entry.
fn missing(leader: &NodeView, other: &NodeView, index: LogIndex, snapshot: &Snapshot) -> Missing {
    if snapshot.is_observed {
        return Missing::Unknown;
    }
    match other.condition {
        Condition::Down => return Missing::Down,
        Condition::Frozen => return Missing::Frozen,
        Condition::Up => {}
    }
    if other.log.term_at(index) == leader.log.term_at(index) {
        let done = other.writes.iter().map(|&(_, done)| done).max();
        if let Some(done) = done.filter(|_| other.durable < index) {
            return Missing::Disk(done.since(snapshot.now));
        }
    }
    if !hear_each_other(leader.id, other.id, snapshot) {
        return Missing::CutOff;
    }
    let under_way = snapshot.messages.iter().filter_map(|message| {
        let left = || message.due.since(snapshot.now);
        let envelope = &message.envelope;
        match &envelope.message {
            Message::AppendEntries(request)
                if envelope.from == leader.id
                    && envelope.to == other.id
                    && request.entries.entry(index).is_some() =>
            {
                Some(Missing::Request(left()))
            }
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. })
                if envelope.from == other.id && envelope.to == leader.id && *through >= index =>
            {
                Some(Missing::Answer(left()))
            }
            _ => None,
        }
    });
    under_way.min().unwrap_or(Missing::Unsent)
}

fn hear_each_other(one: NodeId, other: NodeId, snapshot: &Snapshot) -> bool {
    one == other || !(snapshot.cut.contains(&(one, other)) || snapshot.cut.contains(&(other, one)))
}

/// The prediction for an election: a running one, or one that starts now. Contains voters only.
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

/// Predicts the result of the candidate's election. For any other server, predicts the result if
/// its election timer expired now.
pub fn election(candidate: &NodeView, snapshot: &Snapshot) -> ElectionOutlook {
    let granted = match &candidate.role {
        RoleView::Candidate { granted, .. } => Some(granted),
        RoleView::PreCandidate { .. } | RoleView::Follower { .. } | RoleView::Leader { .. } => None,
    };
    let term = match granted {
        Some(_) => candidate.term,
        None => candidate.term.next(),
    };
    let mut outlook = ElectionOutlook {
        term,
        ..ElectionOutlook::default()
    };
    let last = candidate.log.last_position();
    let checks_logs = snapshot.settings.rules.keeps(Rule::UpToDateCheck);
    let is_voter = |node: &&NodeView| snapshot.place_in(node.id, candidate) == Place::Voter;
    for voter in snapshot.nodes.iter().filter(is_voter) {
        let group = if granted.is_some_and(|granted| granted.contains(&voter.id)) {
            &mut outlook.granting
        } else if granted.is_none() && is_loyal(voter, snapshot) {
            &mut outlook.loyal
        } else if granted.is_none() && voter.id == candidate.id {
            &mut outlook.granting
        } else if !voter.is_up() || !hear_each_other(candidate.id, voter.id, snapshot) {
            &mut outlook.unreachable
        } else if granted.is_some() && voter.term == term && voter.vote == Some(candidate.id) {
            &mut outlook.unreceived
        } else if is_loyal(voter, snapshot) {
            &mut outlook.loyal
        } else if voter.term > term
            || voter.term == term && voter.vote.is_some_and(|vote| vote != candidate.id)
        {
            &mut outlook.taken
        } else if checks_logs && voter.log.last_position() > last {
            &mut outlook.ahead
        } else if granted.is_some() {
            &mut outlook.asked
        } else {
            &mut outlook.granting
        };
        group.insert(voter.id);
    }
    outlook
}

/// Returns true if a server ignores candidates, because it leads or has recently heard from a leader.
fn is_loyal(node: &NodeView, snapshot: &Snapshot) -> bool {
    let settings = &snapshot.settings;
    let hears_leader = || {
        let timer = node.timer.as_ref();
        let age = timer.map(|timer| timer.duration.saturating_sub(timer.deadline.since(snapshot.now)));
        age.is_some_and(|age| age < settings.election_timeout.min())
    };
    settings.protections.check_quorum
        && settings.rules.keeps(Rule::PromiseRunOut)
        && node.is_up()
        && match node.role {
            RoleView::Leader { .. } => true,
            RoleView::Follower { leader } => leader.is_some() && hears_leader(),
            RoleView::PreCandidate { .. } | RoleView::Candidate { .. } => false,
        }
}

#[cfg(test)]
mod tests {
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
