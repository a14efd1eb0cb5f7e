//! A server and a message, with only the fields of Figure 2.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::NodeId;
use serde::Serialize;

/// A server, and the message or election timeout that it must handle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillCase {
    pub(super) id: NodeId,
    /// The number of voters.
    pub(super) servers: u64,
    pub(super) state: DrillServerState,
    /// `None` means that the election timeout elapses.
    pub(super) message: Option<DrillMessage>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct DrillServerState {
    pub(super) role: DrillRole,
    #[serde(rename = "currentTerm")]
    pub(super) term: u64,
    #[serde(rename = "votedFor")]
    pub(super) vote: Option<NodeId>,
    /// The term of each entry.
    pub(super) log: Vec<u64>,
    #[serde(rename = "commitIndex")]
    pub(super) commit: u64,
    /// The servers that have voted for a candidate, including itself. Empty in other roles.
    pub(super) votes: BTreeSet<NodeId>,
    /// A leader's replication progress for each follower. Empty in other roles.
    pub(super) followers: BTreeMap<NodeId, DrillFollowerProgress>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum DrillRole {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct DrillFollowerProgress {
    #[serde(rename = "nextIndex")]
    pub(super) next: u64,
    #[serde(rename = "matchIndex")]
    pub(super) matched: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DrillMessage {
    pub(super) from: NodeId,
    pub(super) term: u64,
    pub(super) body: DrillMessageBody,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "type")]
pub(super) enum DrillMessageBody {
    RequestVote {
        #[serde(rename = "lastLogIndex")]
        last_index: u64,
        #[serde(rename = "lastLogTerm")]
        last_term: u64,
    },
    AppendEntries(DrillAppendEntries),
    #[serde(skip)]
    VoteReply {
        is_granted: bool,
    },
    /// `previous` is the `prevLogIndex` of the answered request, and `count` its number of entries.
    #[serde(skip)]
    AppendReply {
        is_success: bool,
        previous: u64,
        count: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct DrillAppendEntries {
    #[serde(rename = "prevLogIndex")]
    pub(super) previous: u64,
    #[serde(rename = "prevLogTerm")]
    pub(super) previous_term: u64,
    /// The term of each entry.
    pub(super) entries: Vec<u64>,
    #[serde(rename = "leaderCommit")]
    pub(super) commit: u64,
}

/// The result of a case: the server's reply, the effect on its election timer, and its new state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrillOutcome {
    /// `voteGranted` or `success`, if the message was a request.
    pub(super) reply: Option<bool>,
    /// True if the election timer restarts. `None` if the paper doesn't specify it.
    pub(super) restarts_timer: Option<bool>,
    pub(super) state: DrillServerState,
}

impl DrillCase {
    /// Returns the IDs of all servers except this one, in ascending order.
    pub(super) fn peer_ids(&self) -> impl Iterator<Item = NodeId> {
        (1..=self.servers).map(NodeId::new).filter(|id| *id != self.id)
    }

    pub(super) fn majority_size(&self) -> u64 {
        self.servers / 2 + 1
    }
}

impl DrillServerState {
    pub(super) fn last_index(&self) -> u64 {
        self.log.len() as u64
    }

    /// Returns the term of the entry at `index`, or `None` past the end. Index 0 has term 0.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        if index == 0 {
            return Some(0);
        }
        let offset = usize::try_from(index).ok()? - 1;
        self.log.get(offset).copied()
    }

    pub(super) fn last_term(&self) -> u64 {
        self.log.last().copied().unwrap_or(0)
    }

    /// Returns the highest index that a leader knows to be stored on at least `server_count`
    /// servers, including itself. Returns 0 if there is none.
    pub(super) fn highest_index_stored_on_at_least(&self, server_count: u64) -> u64 {
        let mut match_indices: Vec<u64> = self.followers.values().map(|progress| progress.matched).collect();
        match_indices.push(self.last_index());

        let count_copies =
            |index: u64| match_indices.iter().filter(|matched| **matched >= index).count() as u64;
        match_indices
            .iter()
            .copied()
            .filter(|index| count_copies(*index) >= server_count)
            .max()
            .unwrap_or(0)
    }
}

impl DrillRole {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        }
    }
}

impl DrillAppendEntries {
    /// Returns the index of the request's last entry, or `prevLogIndex` for a heartbeat.
    pub(super) fn last_index(&self) -> u64 {
        self.previous + self.entries.len() as u64
    }
}
