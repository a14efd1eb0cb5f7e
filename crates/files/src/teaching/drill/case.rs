//! A server and a message, with only the fields of Figure 2.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::NodeId;
use serde::Serialize;

/// A server, and what happens to it.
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
    /// The votes of a candidate, with its own. Empty in other roles.
    pub(super) votes: BTreeSet<NodeId>,
    /// What a leader knows of each follower. Empty in other roles.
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
    /// `previous` and `count` describe the request: its `prevLogIndex`, and the number of its entries.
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
    pub(super) entries: Vec<u64>,
    #[serde(rename = "leaderCommit")]
    pub(super) commit: u64,
}

/// What a server has done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrillOutcome {
    /// `voteGranted` or `success`, if the message was a request.
    pub(super) reply: Option<bool>,
    /// `None` if the paper leaves that open.
    pub(super) restarts_timer: Option<bool>,
    pub(super) state: DrillServerState,
}

impl DrillCase {
    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> {
        (1..=self.servers).map(NodeId::new).filter(|id| *id != self.id)
    }

    pub(super) fn majority(&self) -> u64 {
        self.servers / 2 + 1
    }
}

impl DrillServerState {
    pub(super) fn last(&self) -> u64 {
        self.log.len() as u64
    }

    /// The place before the first entry has term 0.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        match usize::try_from(index).ok()?.checked_sub(1) {
            Some(place) => self.log.get(place).copied(),
            None => Some(0),
        }
    }

    pub(super) fn last_term(&self) -> u64 {
        self.log.last().copied().unwrap_or(0)
    }

    /// Returns the highest index that a leader knows to be in this number of logs.
    pub(super) fn copied_to(&self, count: u64) -> u64 {
        let ends = || self.followers.values().map(|it| it.matched).chain([self.last()]);
        let is_common = |index: &u64| ends().filter(|end| end >= index).count() as u64 >= count;
        ends().filter(is_common).max().unwrap_or(0)
    }
}

impl DrillRole {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        }
    }
}

impl DrillAppendEntries {
    pub(super) fn last(&self) -> u64 {
        self.previous + self.entries.len() as u64
    }
}
