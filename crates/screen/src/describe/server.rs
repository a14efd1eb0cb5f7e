//! The role of a server, and what it is doing, in a few words.

use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::__private::Names;
use raft_simulator::__private::explain::without_log_file;
use raft_simulator::playground::{Condition, NodeView, Place, RoleView, Snapshot};
use serde::Serialize;

use super::election::Tally;
use super::prediction::{copies, counted, known};
use crate::cluster::story::Story;

/// The current status of a server. Its condition hides its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Standing {
    Leader,
    /// A leader whose term is over. It does not know that yet.
    StaleLeader,
    Candidate,
    PreCandidate,
    Follower,
    Learner,
    Outsider,
    Down,
    Frozen,
    /// A real server that does not answer.
    Unreachable,
    /// The log of another implementation does not name the role.
    Unknown,
}

impl Standing {
    pub(crate) fn of(node: &NodeView, snapshot: &Snapshot) -> Self {
        match (node.condition, &node.role) {
            _ if node.unreachable.is_some() => Self::Unreachable,
            (Condition::Down, _) => Self::Down,
            (Condition::Frozen, _) => Self::Frozen,
            _ if node.unknown.role => Self::Unknown,
            (_, RoleView::Leader { .. }) if is_stale(node, snapshot) => Self::StaleLeader,
            (_, RoleView::Leader { .. }) => Self::Leader,
            (_, RoleView::Candidate { .. }) => Self::Candidate,
            (_, RoleView::PreCandidate { .. }) => Self::PreCandidate,
            (_, RoleView::Follower { .. }) => match snapshot.place_in(node.id, node) {
                Place::Voter => Self::Follower,
                Place::Learner => Self::Learner,
                Place::Outsider => Self::Outsider,
            },
        }
    }

    /// Returns the status as the server itself knows it. Its card and its row of the logs show this one.
    pub(crate) fn own(node: &NodeView, snapshot: &Snapshot) -> Self {
        match Self::of(node, snapshot) {
            Self::StaleLeader => Self::Leader,
            standing => standing,
        }
    }

    /// Returns its name, and a form of up to nine letters.
    pub(crate) const fn words(self) -> [&'static str; 2] {
        match self {
            Self::Leader => ["leader"; 2],
            Self::StaleLeader => ["stale leader", "stale"],
            Self::Candidate => ["candidate"; 2],
            Self::PreCandidate => ["pre-candidate", "pre-cand."],
            Self::Follower => ["follower"; 2],
            Self::Learner => ["learner"; 2],
            Self::Outsider => ["not a member", "outside"],
            Self::Down => ["down"; 2],
            Self::Frozen => ["frozen"; 2],
            Self::Unreachable => ["unreachable", "silent"],
            Self::Unknown => ["unknown"; 2],
        }
    }

    /// True if it sends requests to the others.
    pub(crate) const fn is_active(self) -> bool {
        matches!(
            self,
            Self::Leader | Self::StaleLeader | Self::Candidate | Self::PreCandidate
        )
    }
}

/// Returns the words for the role of a server that joins or leaves, as far as its own log tells, longest first.
pub(crate) fn membership(node: &NodeView, snapshot: &Snapshot) -> Option<[&'static str; 2]> {
    let members = snapshot.configuration_of(node)?;
    let is_new = members.voters.contains(&node.id);
    let is_old = members.outgoing.as_ref().is_none_or(|old| old.contains(&node.id));
    let was_member = || {
        node.log
            .configurations()
            .iter()
            .any(|(_, own)| own.is_member(node.id))
    };

    Some(match Standing::own(node, snapshot) {
        Standing::Leader if !is_new => ["leader, leaving", "leaving"],
        Standing::Leader if !is_old => ["leader, joining", "joining"],
        Standing::Follower if !is_new => ["follower, leaving", "leaving"],
        Standing::Follower if !is_old => ["follower, joining", "joining"],
        Standing::Learner => Standing::Learner.words(),
        Standing::Outsider if was_member() => ["removed"; 2],
        // A new server has an empty log, which names no members.
        Standing::Outsider if node.log.configuration().voters.is_empty() => ["joining"; 2],
        Standing::Outsider => Standing::Outsider.words(),
        _ => return None,
    })
}

/// Returns true if another server leads a later term, or did so before it stopped.
pub(crate) fn is_stale(leader: &NodeView, snapshot: &Snapshot) -> bool {
    let current = snapshot.current_leader();
    current.is_none_or(|current| current.term > leader.term)
}

/// Describes what matters more than a server's values, in several lengths, longest first.
pub(crate) fn activity(node: &NodeView, snapshot: &Snapshot, names: &Names) -> Vec<String> {
    if let Some(reason) = node.unreachable.as_ref().or(node.failure.as_ref()) {
        let brief = node
            .failure
            .as_ref()
            .filter(|_| node.disk.syncs_fail || node.disk.room.is_some());
        let brief = brief.map(|_| "disk failed".to_owned());
        let forms = [reason.clone(), without_log_file(reason).to_owned()];
        return forms.into_iter().chain(brief).collect();
    }
    match (node.condition, &node.role) {
        (Condition::Down, _) => vec![format!("log up to {}", node.durable), "down".to_owned()],
        (Condition::Frozen, RoleView::Leader { .. }) => vec!["as leader".to_owned(), "leader".to_owned()],
        (Condition::Frozen, _) => Vec::new(),
        (_, RoleView::Leader { transfer, .. }) => {
            let forms = |target| ["transfers to", "transfer:", "to"].map(|words| format!("{words} {target}"));
            transfer.iter().map(|id| names.of(*id)).flat_map(forms).collect()
        }
        (_, RoleView::Candidate { .. } | RoleView::PreCandidate { .. }) => {
            Tally::of(node, snapshot).map_or_else(Vec::new, |tally| tally.forms(names))
        }
        (_, RoleView::Follower { .. }) => node.incoming.map_or_else(Vec::new, |(incoming, received)| {
            let pieces = pieces(received, incoming.bytes, snapshot);
            vec![
                format!("snapshot: piece {pieces}"),
                format!("piece {pieces}"),
                pieces,
            ]
        }),
    }
}

/// Returns the server that this one has voted for, while that vote can decide an election.
pub(crate) fn deciding_vote(node: &NodeView, snapshot: &Snapshot) -> Option<NodeId> {
    let vote = node.vote.filter(|vote| *vote != node.id)?;

    let is_open = match node.role {
        // A server that is down knows no leader. Its log shows if it has had one in this term.
        _ if !node.is_up() => node.log.last_position().term < node.term,
        RoleView::Follower { leader } => leader.is_none(),
        _ => false,
    };
    let is_active = |other: &NodeView| Standing::of(other, snapshot).is_active();
    let competes = |other: &NodeView| is_active(other) && other.term == node.term;
    let is_in_race = snapshot.node(vote).is_some_and(competes);
    let is_rival = |other: &NodeView| {
        // The next election of such a server would be for this very term.
        let would_ask = other.is_up()
            && !is_active(other)
            && snapshot.place_in(other.id, other) == Place::Voter
            && other.term.next() == node.term;
        other.id != vote && (would_ask || (is_in_race && competes(other)))
    };
    (is_open || snapshot.nodes.iter().any(is_rival)).then_some(vote)
}

/// True if a server waits for its disk. Shorter writes do not count, because the word would only flicker.
pub(crate) fn is_saving(node: &NodeView, snapshot: &Snapshot) -> bool {
    const SLOW_WRITE: Duration = Duration::from_millis(10);

    let mut ends = node.writes.iter().map(|(_, done)| done);
    ends.any(|done| done.since(snapshot.now) > SLOW_WRITE)
}

/// True if a server waits for its disk while its vote can decide an election.
pub(crate) fn is_saving_vote(node: &NodeView, snapshot: &Snapshot) -> bool {
    node.is_up() && is_saving(node, snapshot) && deciding_vote(node, snapshot).is_some()
}

/// Formats the progress of a snapshot transfer in chunks: `3 of 8`.
pub(crate) fn pieces(received: u64, total: u64, snapshot: &Snapshot) -> String {
    let piece = snapshot.settings.limits.chunk_bytes.max(1);
    format!("{} of {}", received.div_ceil(piece), total.div_ceil(piece))
}

/// Returns the time until a server campaigns, in thousandths of the longest timeout. So the timers of
/// all servers have one scale. `None` if it has no election timer.
pub(crate) fn time_left(node: &NodeView, snapshot: &Snapshot) -> Option<u64> {
    let waits =
        !matches!(node.role, RoleView::Leader { .. }) && snapshot.place_in(node.id, node) == Place::Voter;
    let timer = node.timer.filter(|_| waits)?;
    let longest = snapshot.settings.election_timeout.max().max(timer.duration);
    let left = timer.deadline.since(snapshot.now).as_nanos() * 1000 / longest.as_nanos().max(1);
    u64::try_from(left.min(1000)).ok()
}

/// Describes the copies of the entry that a leader waits for, or else its lease. The longest form is first.
///
/// The number of copies is that of the row below the logs. The leader's own number follows if it differs.
pub(crate) fn progress(
    leader: &NodeView,
    snapshot: &Snapshot,
    story: &Story,
    is_asked: bool,
) -> Option<Vec<String>> {
    let RoleView::Leader { lease_end, .. } = &leader.role else {
        return None;
    };
    let name = story.names().of(leader.id);
    let Some(counted) = counted(leader, snapshot) else {
        let left = lease_end.filter(|end| *end > snapshot.now)?.since(snapshot.now);
        let text = format!("{name}'s lease: {} ms left", left.as_millis());
        // Its server would say another number.
        let real = (leader.clock.drift_ppm != 0).then(|| format!("{text}, in real time"));
        return Some(real.into_iter().chain([text]).collect());
    };

    let entry = leader.log.entry(counted.index)?;
    let known = counted.known;
    let (fact, knowledge) = copies_and_knowledge(leader, counted.index, snapshot, story.names());
    let rest = match counted.is_of_earlier_term {
        _ if is_asked || known.is_joint() => String::new(),
        true if knowledge.is_empty() => format!(", but it is from term {}", entry.term),
        true => format!(", and it is from term {}", entry.term),
        false => format!(", and {}", known.goal()),
    };

    let entry = counted.name(leader, entry, story);
    let short = format!("{entry} has {fact}{knowledge}");
    let shortest = format!("{entry}: {fact}{}", knowledge.replace(" but", ""));
    Some(vec![format!("{short}{rest}"), short, shortest])
}

/// Describes the copies of an entry, and what its leader knows if that is another number.
pub(crate) fn copies_and_knowledge(
    leader: &NodeView,
    index: LogIndex,
    snapshot: &Snapshot,
    names: &Names,
) -> (String, String) {
    let name = names.of(leader.id);
    let (real, known) = (copies(leader, index, snapshot), known(leader, index, snapshot));
    let fact = match real.has() {
        _ if real.is_joint() => format!("copies at {} voters", real.of_all()),
        // "0 copies" would contradict the entry in the leader's log.
        0 => "no copy on disk".to_owned(),
        _ => real.with_noun("copy", "copies"),
    };
    let knowledge = match known.has() {
        _ if known == real => String::new(),
        _ if known.is_joint() => format!(", but {name} knows of {}", known.brief()),
        0 => format!(", but {name} knows of none"),
        // A disk can lose what it has acknowledged, and a broken rule acknowledges too early.
        more if more > real.has() => format!(", but {name} counts {more}"),
        fewer => format!(", but {name} knows of only {fewer}"),
    };
    (fact, knowledge)
}
