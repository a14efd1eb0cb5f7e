//! Replication progress of a leader's followers.

use raft_consensus::types::{LocalTime, LogIndex, NodeId, Round};
use raft_consensus::{CatchUp, Sending};
use serde::{Deserialize, Serialize};

use super::LIST_LENGTH_MAX;
use crate::save::scalar::{List, is_default};

/// Replication progress of a follower.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Peer", deny_unknown_fields)]
pub(in crate::save) struct FollowerProgressFile {
    /// The follower.
    pub(in crate::save) node: NodeId,
    /// Match index.
    #[serde(default, alias = "matchIndex", alias = "match_index")]
    pub(in crate::save) matched: LogIndex,
    /// Next index. By default after the leader's last entry.
    #[serde(default, skip_serializing_if = "is_default")]
    #[serde(alias = "nextIndex", alias = "next_index")]
    pub(in crate::save) next: Option<LogIndex>,
    /// Replication state. By default `Probe`.
    #[serde(default)]
    pub(in crate::save) flow: ReplicationStateFile,
    /// Time of the last message from the follower. By default now.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) heard: Option<LocalTime>,
    /// Latest round of heartbeats that the follower answered.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) answered: Round,
    /// The leader's round when the follower first rejected an entry that it had acknowledged.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) doubted: Option<Round>,
    /// If the follower lost data: the last index that it had acknowledged, and the first round
    /// after that.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) lost: Option<(LogIndex, Round)>,
    /// Current catch-up round of a learner. By default the first one, which begins now.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) round: Option<CatchUp>,
}

impl FollowerProgressFile {
    /// Creates a follower's progress from its match index and next index, with defaults otherwise.
    pub(in crate::save) fn from_indices(node: NodeId, matched: LogIndex, next: Option<LogIndex>) -> Self {
        Self {
            node,
            matched,
            next,
            flow: ReplicationStateFile::default(),
            heard: None,
            answered: Round::default(),
            doubted: None,
            lost: None,
            round: None,
        }
    }
}

/// Replication state of a follower.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Flow")]
pub(in crate::save) enum ReplicationStateFile {
    /// The leader can send a probe.
    #[default]
    Probe,
    /// The leader waits for the response to a probe.
    Awaiting,
    /// The leader pipelines requests. Holds the last index and size of each unacknowledged request.
    Replicate(List<(LogIndex, u64), LIST_LENGTH_MAX>),
    /// The follower needs a snapshot first.
    Snapshot(Sending),
}
