//! The role of a server, and what it is doing, in a few words.

use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::without_log_file;
use raft_simulator::playground::{ClusterView, Condition, NodeView, Place, RoleView};
use serde::Serialize;

use super::election::VoteTally;
use super::prediction::{copies, counted, known};
use crate::cluster::story::Story;

/// The current status of a server. Its condition hides its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum ServerStatus {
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

impl ServerStatus {
    pub(crate) fn of(node: &NodeView, cluster: &ClusterView) -> Self {
        match (node.condition, &node.role) {
            _ if node.unreachable.is_some() => Self::Unreachable,
            (Condition::Down, _) => Self::Down,
            (Condition::Frozen, _) => Self::Frozen,
            _ if node.unknown.role => Self::Unknown,
            (_, RoleView::Leader { .. }) if is_stale(node, cluster) => Self::StaleLeader,
            (_, RoleView::Leader { .. }) => Self::Leader,
            (_, RoleView::Candidate { .. }) => Self::Candidate,
            (_, RoleView::PreCandidate { .. }) => Self::PreCandidate,
            (_, RoleView::Follower { .. }) => match cluster.place_in(node.id, node) {
                Place::Voter => Self::Follower,
                Place::Learner => Self::Learner,
                Place::Outsider => Self::Outsider,
            },
        }
    }

    /// Returns the status as the server itself knows it. Its card and its row of the logs show this one.
    pub(crate) fn own(node: &NodeView, cluster: &ClusterView) -> Self {
        match Self::of(node, cluster) {
            Self::StaleLeader => Self::Leader,
            status => status,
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
pub(crate) fn membership(node: &NodeView, cluster: &ClusterView) -> Option<[&'static str; 2]> {
    let members = cluster.configuration_of(node)?;
    let is_new = members.voters.contains(&node.id);
    let is_old = members.outgoing.as_ref().is_none_or(|old| old.contains(&node.id));
    let was_member = || {
        node.log
            .configurations()
            .iter()
            .any(|(_, own)| own.is_member(node.id))
    };

    Some(match ServerStatus::own(node, cluster) {
        ServerStatus::Leader if !is_new => ["leader, leaving", "leaving"],
        ServerStatus::Leader if !is_old => ["leader, joining", "joining"],
        ServerStatus::Follower if !is_new => ["follower, leaving", "leaving"],
        ServerStatus::Follower if !is_old => ["follower, joining", "joining"],
        ServerStatus::Learner => ServerStatus::Learner.words(),
        ServerStatus::Outsider if was_member() => ["removed"; 2],
        // A new server has an empty log, which names no members.
        ServerStatus::Outsider if node.log.configuration().voters.is_empty() => ["joining"; 2],
        ServerStatus::Outsider => ServerStatus::Outsider.words(),
        _ => return None,
    })
}

/// Returns true if another server leads a later term, or did so before it stopped.
pub(crate) fn is_stale(leader: &NodeView, cluster: &ClusterView) -> bool {
    let current = cluster.current_leader();
    current.is_none_or(|current| current.term > leader.term)
}

/// Describes what matters more than a server's values, in several lengths, longest first.
pub(crate) fn activity(node: &NodeView, cluster: &ClusterView, names: &ServerNames) -> Vec<String> {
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
            VoteTally::of(node, cluster).map_or_else(Vec::new, |tally| tally.forms(names))
        }
        (_, RoleView::Follower { .. }) => node.incoming.map_or_else(Vec::new, |(incoming, received)| {
            let pieces = pieces(received, incoming.bytes, cluster);
            vec![
                format!("snapshot: piece {pieces}"),
                format!("piece {pieces}"),
                pieces,
            ]
        }),
    }
}

/// Returns the server that this one has voted for, while that vote can decide an election.
pub(crate) fn deciding_vote(node: &NodeView, cluster: &ClusterView) -> Option<NodeId> {
    let vote = node.vote.filter(|vote| *vote != node.id)?;

    let is_open = match node.role {
        // A server that is down knows no leader. Its log shows if it has had one in this term.
        _ if !node.is_up() => node.log.last_position().term < node.term,
        RoleView::Follower { leader } => leader.is_none(),
        _ => false,
    };
    let is_active = |other: &NodeView| ServerStatus::of(other, cluster).is_active();
    let competes = |other: &NodeView| is_active(other) && other.term == node.term;
    let is_in_race = cluster.node(vote).is_some_and(competes);
    let is_rival = |other: &NodeView| {
        // The next election of such a server would be for this very term.
        let would_ask = other.is_up()
            && !is_active(other)
            && cluster.place_in(other.id, other) == Place::Voter
            && other.term.next() == node.term;
        other.id != vote && (would_ask || (is_in_race && competes(other)))
    };
    (is_open || cluster.nodes.iter().any(is_rival)).then_some(vote)
}

/// True if a server waits for its disk. Shorter writes do not count, because the word would only flicker.
pub(crate) fn is_saving(node: &NodeView, cluster: &ClusterView) -> bool {
    const SLOW_WRITE: Duration = Duration::from_millis(10);

    let mut ends = node.writes.iter().map(|(_, done)| done);
    ends.any(|done| done.since(cluster.now) > SLOW_WRITE)
}

/// True if a server waits for its disk while its vote can decide an election.
pub(crate) fn is_saving_vote(node: &NodeView, cluster: &ClusterView) -> bool {
    node.is_up() && is_saving(node, cluster) && deciding_vote(node, cluster).is_some()
}

/// Formats the progress of a snapshot transfer in chunks: `3 of 8`.
pub(crate) fn pieces(received: u64, total: u64, cluster: &ClusterView) -> String {
    let piece = cluster.settings.limits.chunk_bytes.max(1);
    format!("{} of {}", received.div_ceil(piece), total.div_ceil(piece))
}

/// Returns the time until a server campaigns, in thousandths of the longest timeout. So the timers of
/// all servers have one scale. `None` if it has no election timer.
pub(crate) fn time_left(node: &NodeView, cluster: &ClusterView) -> Option<u64> {
    let waits =
        !matches!(node.role, RoleView::Leader { .. }) && cluster.place_in(node.id, node) == Place::Voter;
    let timer = node.timer.filter(|_| waits)?;
    let longest = cluster.settings.election_timeout.max().max(timer.duration);
    let left = timer.deadline.since(cluster.now).as_nanos() * 1000 / longest.as_nanos().max(1);
    u64::try_from(left.min(1000)).ok()
}

/// Describes the copies of the entry that a leader waits for, or else its lease. The longest form is first.
///
/// The number of copies is that of the row below the logs. The leader's own number follows if it differs.
pub(crate) fn progress(
    leader: &NodeView,
    cluster: &ClusterView,
    story: &Story,
    is_asked: bool,
) -> Option<Vec<String>> {
    let RoleView::Leader { lease_end, .. } = &leader.role else {
        return None;
    };
    let name = story.names().of(leader.id);
    let Some(counted) = counted(leader, cluster) else {
        let left = lease_end.filter(|end| *end > cluster.now)?.since(cluster.now);
        let text = format!("{name}'s lease: {} ms left", left.as_millis());
        // Its server would say another number.
        let real = (leader.clock.drift_ppm != 0).then(|| format!("{text}, in real time"));
        return Some(real.into_iter().chain([text]).collect());
    };

    let entry = leader.log.entry(counted.index)?;
    let known = counted.known;
    let (fact, knowledge) = copies_and_knowledge(leader, counted.index, cluster, story.names());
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
    cluster: &ClusterView,
    names: &ServerNames,
) -> (String, String) {
    let name = names.of(leader.id);
    let (real, known) = (copies(leader, index, cluster), known(leader, index, cluster));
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
