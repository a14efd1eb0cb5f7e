//! Servers and logs, for a web page that draws them.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, Entry, LogIndex, NodeId, Payload, VirtualTime};
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::explain::format_entry_content;
use raft_simulator::explain::phrases::shorten;
use raft_simulator::playground::{ClusterView, Condition, NodeView, Place, RoleView, ServerNames};
use serde::Serialize;

use super::{Millis, visible_log_indices};
use crate::describe::content;
use crate::describe::prediction::{self, Count};
use crate::state::frame::FrameInput;

/// Maximum length of a value in a cell, in characters.
const MAX_CELL_LENGTH: usize = 24;
/// The large cells of a slide would cut off a longer label.
const MAX_LENGTH_ON_SLIDE: usize = 10;

/// The role of a server. Each role has its own shape and name on the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Role {
    /// A leader.
    Leader,
    /// A follower.
    Follower,
    /// A candidate.
    Candidate,
    /// A server in the pre-vote phase, which asks if it could win an election (thesis §9.6).
    PreCandidate,
    /// A server that receives the log but doesn't vote.
    Learner,
    /// A server that was removed, or that has not joined yet.
    Outsider,
    /// A server that is down.
    Crashed,
    /// A frozen server.
    Frozen,
}

/// A server.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// The server ID.
    pub id: NodeId,
    /// The role.
    pub role: Role,
    /// True if the server's files are damaged or missing. Its term, vote and log are then unknown.
    pub is_unreadable: bool,
    /// The current term.
    pub current_term: u64,
    /// The candidate that the server has voted for in the current term.
    pub voted_for: Option<NodeId>,
    /// The votes for this candidate or pre-candidate.
    pub votes: Option<Count>,
    /// True for a candidate whose vote for itself is not on disk yet, so that it does not count.
    pub saves_own_vote: bool,
    /// The start and the end of the election timer. `None` for leaders and for servers that do not vote.
    pub timer: Option<(Millis, Millis)>,
    /// The last index that the server knows to be committed.
    pub commit_index: u64,
    /// The last index that the server has applied.
    pub last_applied: u64,
    /// The last index that survives a power failure.
    pub on_disk: u64,
    /// The time at which the pending writes will be on disk.
    pub written: Option<Millis>,
    /// The last index of the snapshot. 0 if there is none.
    pub snapshot: u64,
    /// The last index of the log.
    pub last_index: u64,
    /// The visible entries of the log.
    pub log: Vec<Cell>,
    /// Leader only: the next entry to send to each follower.
    pub next_index: BTreeMap<u64, u64>,
    /// Leader only: the last entry that each follower has acknowledged.
    pub match_index: BTreeMap<u64, u64>,
    /// Leader only: the entry whose copies it counts.
    pub pending: Option<Pending>,
    /// Leader only: the end of its lease, while it has one.
    pub lease_end: Option<Millis>,
    /// The first values that the server has applied: `x=1 y=2 +3`.
    pub values: String,
    /// The configuration that the server uses.
    pub members: Option<Members>,
}

/// A configuration.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Members {
    /// The voters. In a joint configuration, the new ones.
    pub voters: BTreeSet<NodeId>,
    /// The old voters of a joint configuration.
    pub outgoing: Option<BTreeSet<NodeId>>,
    /// The learners.
    pub learners: BTreeSet<NodeId>,
    /// True if half of the voters are enough, because the rule `majority` is off.
    pub is_half_enough: bool,
}

impl Members {
    pub(super) fn from_configuration(configuration: &Configuration, threshold: Threshold) -> Self {
        Self {
            voters: configuration.voters.clone(),
            outgoing: configuration.outgoing.clone(),
            learners: configuration.learners.clone(),
            is_half_enough: threshold == Threshold::Half,
        }
    }
}

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Cell {
    /// The index of the entry.
    pub index: u64,
    /// The term of the entry.
    pub term: u64,
    /// The content of the entry, shortened.
    pub value: String,
    /// True if the entry is committed, whether this server knows it or not.
    pub is_committed: bool,
}

/// The entry whose copies a leader is counting in order to advance its commit index.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Pending {
    /// The entry.
    pub entry: Cell,
    /// The servers that have acknowledged the entry.
    pub acknowledged: Count,
    /// The servers that have the entry on disk.
    pub on_disk: Count,
    /// True if the entry is from an earlier term, so that counting copies doesn't commit it
    /// (§5.4.2).
    pub is_of_earlier_term: bool,
}

impl Server {
    /// Converts a server, with its log from the index `first_column` on.
    pub(super) fn from_node(node: &NodeView, frame: &FrameInput<'_>, first_column: u64) -> Self {
        let cluster = frame.cluster;

        // Only candidates count votes.
        let votes = match &node.role {
            RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. } => {
                Some(Count::of(granted, node, cluster))
            }
            RoleView::Leader { .. } | RoleView::Follower { .. } => None,
        };
        let saves_own_vote = matches!(
            &node.role,
            RoleView::Candidate { granted, .. } if !granted.contains(&node.id)
        );

        // Only leaders track their followers and hold a lease.
        let mut next_index = BTreeMap::new();
        let mut match_index = BTreeMap::new();
        let mut active_lease_end = None;
        if let RoleView::Leader { peers, lease_end, .. } = &node.role {
            for (id, peer) in peers {
                next_index.insert(id.number(), peer.next.number());
                match_index.insert(id.number(), peer.matched.number());
            }
            active_lease_end = lease_end.filter(|end| *end > cluster.now);
        }

        let log = visible_log_indices(node, first_column)
            .filter_map(|index| build_log_cell(node, LogIndex::new(index), frame))
            .collect();
        let last_write_end = node.writes.iter().map(|&(_, end)| end).max();
        let values = if frame.view.shown().values {
            content::format_applied_values(node)
        } else {
            String::new()
        };

        Self {
            id: node.id,
            role: classify_role(node, cluster),
            is_unreadable: node.has_unreadable_disk(),
            current_term: node.term.number(),
            voted_for: node.vote,
            votes,
            saves_own_vote,
            timer: election_timer_span(node, cluster),
            commit_index: node.commit.number(),
            last_applied: node.applied.number(),
            on_disk: node.durable.number(),
            written: last_write_end.map(Millis::from),
            snapshot: node.log.base().index.number(),
            last_index: node.log.last_index().number(),
            log,
            next_index,
            match_index,
            pending: find_leader_entry_awaiting_commit(node, frame),
            lease_end: active_lease_end.map(Millis::from),
            values,
            members: cluster
                .configuration_of(node)
                .map(|members| Members::from_configuration(members, cluster.threshold())),
        }
    }
}

/// Returns when a server's election timer started and when it expires. Returns `None` for leaders
/// and for servers that do not vote.
fn election_timer_span(node: &NodeView, cluster: &ClusterView) -> Option<(Millis, Millis)> {
    let timer = node.timer?;
    let is_leader = matches!(node.role, RoleView::Leader { .. });
    if is_leader || cluster.place_in(node.id, node) != Place::Voter {
        return None;
    }

    let duration_nanos = u64::try_from(timer.duration.as_nanos()).unwrap_or(u64::MAX);
    let start = VirtualTime::from_nanos(timer.deadline.nanos().saturating_sub(duration_nanos));
    Some((start.into(), timer.deadline.into()))
}

fn classify_role(node: &NodeView, cluster: &ClusterView) -> Role {
    match (node.condition, &node.role) {
        (Condition::Down, _) => Role::Crashed,
        (Condition::Frozen, _) => Role::Frozen,
        (Condition::Up, RoleView::Leader { .. }) => Role::Leader,
        (Condition::Up, RoleView::Candidate { .. }) => Role::Candidate,
        (Condition::Up, RoleView::PreCandidate { .. }) => Role::PreCandidate,
        (Condition::Up, RoleView::Follower { .. }) => match cluster.place_in(node.id, node) {
            Place::Voter => Role::Follower,
            Place::Learner => Role::Learner,
            Place::Outsider => Role::Outsider,
        },
    }
}

/// Returns `None` if the server's log has no entry at `index`.
fn build_log_cell(node: &NodeView, index: LogIndex, frame: &FrameInput<'_>) -> Option<Cell> {
    let entry = node.log.entry(index)?;
    Some(Cell {
        index: index.number(),
        term: entry.term.number(),
        value: label_cell(node, index, entry, frame),
        is_committed: frame.cluster.is_committed(node, index),
    })
}

/// Returns e.g. `x=1`, `no-op` or `add S4`.
fn label_cell(node: &NodeView, index: LogIndex, entry: &Entry, frame: &FrameInput<'_>) -> String {
    if matches!(entry.payload, Payload::Noop | Payload::Command(_)) {
        return format_payload(&entry.payload, frame.story.names());
    }

    let label = content::format_entry_in_log(&node.log, index, entry, frame.story);
    let is_too_long = frame.view.presents && label.chars().count() > MAX_LENGTH_ON_SLIDE;
    match entry.payload {
        Payload::Configuration(_) if is_too_long => "members".to_owned(),
        Payload::OpenSession { .. } if is_too_long => "session".to_owned(),
        _ => label,
    }
}

/// Describes the content of an entry without its log, in up to [`MAX_CELL_LENGTH`] characters.
pub(super) fn format_payload(payload: &Payload, names: &ServerNames) -> String {
    let full_text = format_entry_content(payload, names, KeyValue::describe);
    shorten(&full_text, MAX_CELL_LENGTH)
}

/// Returns the entry whose copies a leader is counting. Returns `None` if there is none, or if the
/// server is down or not a leader.
fn find_leader_entry_awaiting_commit(node: &NodeView, frame: &FrameInput<'_>) -> Option<Pending> {
    let cluster = frame.cluster;
    let is_leader = matches!(node.role, RoleView::Leader { .. });
    if !is_leader || node.condition == Condition::Down {
        return None;
    }

    let counted = prediction::counted(node, cluster)?;
    Some(Pending {
        entry: build_log_cell(node, counted.index, frame)?,
        acknowledged: counted.known,
        on_disk: Count::of(&cluster.holders(node, counted.index), node, cluster),
        is_of_earlier_term: counted.is_of_earlier_term,
    })
}
