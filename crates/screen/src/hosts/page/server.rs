//! Servers and logs, for a web page that draws them.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Configuration, LogIndex, NodeId, Payload};
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, Condition, NodeView, Place, RoleView};
use serde::Serialize;

use super::{Millis, last_column};
use crate::describe::content;
use crate::describe::prediction::{self, Count};

/// Maximum length of a value in a cell, in characters.
const LETTERS: usize = 24;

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
#[non_exhaustive]
pub struct Members {
    /// The voters. In a joint configuration, the new ones.
    pub voters: BTreeSet<NodeId>,
    /// The old voters of a joint configuration.
    pub outgoing: Option<BTreeSet<NodeId>>,
    /// The learners.
    pub learners: BTreeSet<NodeId>,
}

impl Members {
    pub(super) fn of(configuration: &Configuration) -> Self {
        Self {
            voters: configuration.voters.clone(),
            outgoing: configuration.outgoing.clone(),
            learners: configuration.learners.clone(),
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

/// The entry whose copies a leader counts to commit its next one.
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
    pub(super) fn of(
        node: &NodeView,
        cluster: &ClusterView,
        names: &ServerNames,
        first: u64,
        shows_values: bool,
    ) -> Self {
        let count = |granted| Count::of(granted, node, cluster);
        let (votes, peers) = match &node.role {
            RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. } => {
                (Some(count(granted)), None)
            }
            RoleView::Leader { peers, .. } => (None, Some(peers)),
            RoleView::Follower { .. } => (None, None),
        };
        let of_peers = |index: fn(&raft_simulator::playground::PeerView) -> LogIndex| {
            let peers = peers.into_iter().flatten();
            peers
                .map(|(id, peer)| (id.number(), index(peer).number()))
                .collect()
        };
        let saves_own_vote = matches!(
            &node.role,
            RoleView::Candidate { granted, .. } if !granted.contains(&node.id)
        );
        let last = node.log.last_index().number();
        let visible = first.max(node.log.first_index().number())..=last_column(first).min(last);
        let timer = node
            .timer
            .filter(|_| peers.is_none() && cluster.place_in(node.id, node) == Place::Voter);
        Self {
            id: node.id,
            role: role(node, cluster),
            current_term: node.term.number(),
            voted_for: node.vote,
            votes,
            saves_own_vote,
            timer: timer.map(|timer| {
                let left = timer.deadline.nanos();
                let whole = u64::try_from(timer.duration.as_nanos()).unwrap_or(u64::MAX);
                let start = raft_consensus::types::VirtualTime::from_nanos(left.saturating_sub(whole));
                (start.into(), timer.deadline.into())
            }),
            commit_index: node.commit.number(),
            last_applied: node.applied.number(),
            on_disk: node.durable.number(),
            written: node.writes.iter().map(|&(_, done)| done).max().map(Millis::from),
            snapshot: node.log.base().index.number(),
            last_index: last,
            log: visible
                .filter_map(|index| cell(node, LogIndex::new(index), cluster, names))
                .collect(),
            next_index: of_peers(|peer| peer.next),
            match_index: of_peers(|peer| peer.matched),
            pending: pending(node, cluster, names),
            lease_end: match node.role {
                RoleView::Leader { lease_end, .. } => {
                    lease_end.filter(|end| *end > cluster.now).map(Millis::from)
                }
                _ => None,
            },
            values: if shows_values {
                content::values(node)
            } else {
                String::new()
            },
            members: cluster.configuration_of(node).map(Members::of),
        }
    }
}

fn role(node: &NodeView, cluster: &ClusterView) -> Role {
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

fn cell(node: &NodeView, index: LogIndex, cluster: &ClusterView, names: &ServerNames) -> Option<Cell> {
    let entry = node.log.entry(index)?;
    Some(Cell {
        index: index.number(),
        term: entry.term.number(),
        value: value(&entry.payload, names),
        is_committed: cluster.is_committed(node, index),
    })
}

/// Describes the content of an entry. The text is shortened.
pub(super) fn value(payload: &Payload, names: &ServerNames) -> String {
    let whole = match payload {
        Payload::Noop => return "no-op".to_owned(),
        Payload::Configuration(configuration) => super::notation::members(configuration, names),
        _ => payload.brief(KeyValue::describe),
    };
    match whole.char_indices().nth(LETTERS) {
        Some((end, _)) => format!("{}…", &whole[..end]),
        None => whole,
    }
}

fn pending(node: &NodeView, cluster: &ClusterView, names: &ServerNames) -> Option<Pending> {
    if !matches!(node.role, RoleView::Leader { .. }) || node.condition == Condition::Down {
        return None;
    }
    let counted = prediction::counted(node, cluster)?;
    Some(Pending {
        entry: cell(node, counted.index, cluster, names)?,
        acknowledged: counted.known,
        on_disk: Count::of(&cluster.holders(node, counted.index), node, cluster),
        is_of_earlier_term: counted.is_of_earlier_term,
    })
}
