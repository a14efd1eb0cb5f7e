//! The nodes with their complete state.

use std::collections::BTreeSet;
use std::fmt;

use bytes::Bytes;
use raft_consensus::types::{
    ClusterTime, Incarnation, LocalTime, LogIndex, LogPosition, NodeId, ProposalId, ProposalOutcome,
    RemoteCaller, RouteVersion, Term, VirtualTime, WriteSequence,
};
use raft_consensus::{ForwardedRequest, Reading, RoleName, Transfer};
use raft_server::node::KnownRoute;
use raft_server::storage::simulated::DiskImage;
use raft_simulator::playground::{BacklogImage, Clock, Condition, WriteImage};
use serde::de::value::SeqAccessDeserializer;
use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{
    DiskSettingsFile, ENTRIES_MAX, EntryFile, FollowerProgressFile, IncomingSnapshotFile, LIST_LENGTH_MAX,
    MessageContentFile, NODES_MAX, SnapshotFile,
};
use crate::language::typed_logs::{LogNotationAmbiguity, LogTableLabels, TypedLogs};
use crate::save::scalar::{List, Milliseconds, Seconds, is_default, serialize_without_some};

/// The number of new servers, a list of servers, or their logs as a text.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::save) enum NodesFile {
    /// A number of new servers, e.g. `5`.
    Count(u64),
    /// The state of each server, e.g. `[(role: Leader, log: [1]), (term: 1)]`.
    Listed(List<NodeFile, NODES_MAX>),
    /// Logs in typed notation, e.g. `"1 1 2 / 1"`. The program reads this form but never writes it.
    Typed { logs: TypedLogs, text: String },
}

impl NodesFile {
    /// Returns the labels of typed logs, such as server names. The other forms have none.
    pub(in crate::save) fn labels(&self) -> Option<LogTableLabels> {
        match self {
            Self::Typed { logs, .. } => Some(logs.labels.clone()),
            Self::Count(_) | Self::Listed(_) => None,
        }
    }

    /// Returns each disk that the file contains, with the ID of its server.
    pub(in crate::save) fn list_disks(&self) -> Vec<(NodeId, DiskImage)> {
        let Self::Listed(nodes) = self else {
            return Vec::new();
        };
        let numbered_nodes = (1..).map(NodeId::new).zip(nodes.iter());
        numbered_nodes
            .filter_map(|(position, node)| Some((node.id.unwrap_or(position), node.disk.clone()?)))
            .collect()
    }
}

impl Default for NodesFile {
    fn default() -> Self {
        Self::Count(0)
    }
}

impl Serialize for NodesFile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Count(count) => count.serialize(serializer),
            Self::Listed(nodes) => nodes.serialize(serializer),
            Self::Typed { .. } => unreachable!("the program writes a list of servers"),
        }
    }
}

impl<'de> Deserialize<'de> for NodesFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NodesVisitor)
    }
}

struct NodesVisitor;

impl<'de> Visitor<'de> for NodesVisitor {
    type Value = NodesFile;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a number of servers, a list of them, or their logs as a text")
    }

    /// Parses typed logs, e.g. `"1 1 2 / 1"`.
    fn visit_str<E: Error>(self, text: &str) -> Result<NodesFile, E> {
        let logs = text.parse::<TypedLogs>().map_err(E::custom)?;

        // Loading a file can't show warnings, so ambiguous notation is an error. The exceptions are a
        // row that counts up and a possible heading, which released files may contain.
        for ambiguity in &logs.ambiguities {
            let is_accepted = matches!(
                ambiguity,
                LogNotationAmbiguity::ReadAsIndices
                    | LogNotationAmbiguity::HeadingReadAsIndices(_)
                    | LogNotationAmbiguity::HeadingReadAsLog(_)
            );
            if !is_accepted {
                return Err(E::custom(ambiguity));
            }
        }

        if logs.rows.iter().any(|row| row.is_unknown) {
            return Err(E::custom(
                "a save has no unknown logs. Write `-` for an empty one",
            ));
        }
        if text.trim().parse::<u64>().is_ok() {
            return Err(E::custom("write the number of servers without quotation marks"));
        }
        let text = text.to_owned();
        Ok(NodesFile::Typed { logs, text })
    }

    fn visit_u64<E>(self, count: u64) -> Result<NodesFile, E> {
        Ok(NodesFile::Count(count))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, sequence: A) -> Result<NodesFile, A::Error> {
        Deserialize::deserialize(SeqAccessDeserializer::new(sequence)).map(NodesFile::Listed)
    }
}

/// A server. The defaults are those of a server that has just started with an empty disk.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Node", deny_unknown_fields, default)]
pub(in crate::save) struct NodeFile {
    /// Server ID. By default the position in the list, counted from 1.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) id: Option<NodeId>,
    /// `Up`, `Frozen` or `Down`.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) state: Condition,
    /// Reason why the server stopped, if it failed by itself.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) failure: Option<String>,
    /// By default the term of its last entry, or at least 1 for candidates and leaders.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "currentTerm", alias = "current_term")]
    pub(in crate::save) term: Option<Term>,
    /// By default none, or itself for candidates and leaders.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "votedFor", alias = "voted_for")]
    pub(in crate::save) vote: Option<NodeId>,
    /// `Follower`, `PreCandidate`, `Candidate` or `Leader`.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) role: RoleName,
    /// The leader, for a follower.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "leaderId", alias = "leader_id")]
    pub(in crate::save) leader: Option<NodeId>,
    /// Servers that voted for the candidate. By default itself.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "votes")]
    pub(in crate::save) granted: Option<BTreeSet<NodeId>>,
    /// Servers that refused their vote.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) refused: BTreeSet<NodeId>,
    /// A leader's replication progress. By default nothing is known of a follower.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) peers: List<FollowerProgressFile, NODES_MAX>,
    /// Instead of `peers`: the next index of each other server, in their order.
    #[serde(skip_serializing, alias = "nextIndex", alias = "next_index")]
    pub(in crate::save) next: Option<List<LogIndex, NODES_MAX>>,
    /// Instead of `peers`: the match index of each other server, in their order.
    #[serde(skip_serializing, alias = "matchIndex", alias = "match_index")]
    pub(in crate::save) matched: Option<List<LogIndex, NODES_MAX>>,
    /// A leader's current transfer.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) transfer: Option<Transfer>,
    /// A leader's rounds of heartbeats, and the reads that wait for them. By default the first round
    /// begins now.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) reading: Option<Reading>,
    /// Reads without an answer: request ID, query, and the index that they wait for, if it is known.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) reads: List<(ProposalId, Bytes, Option<LogIndex>), LIST_LENGTH_MAX>,
    /// Entries that were executed although their serial numbers had been executed before. This only
    /// happens if a rule is broken on purpose.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) executed_again: List<LogIndex, LIST_LENGTH_MAX>,
    /// Latest cluster time that the leader appended, and its clock reading at that moment.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) stamped: Option<(ClusterTime, LocalTime)>,
    /// Requests that the server forwarded to a leader and that have no response yet, oldest first.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) passed_on: List<ForwardedRequest, LIST_LENGTH_MAX>,
    /// Requests that were forwarded to this current or former leader, with their outcomes.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) served: List<(RemoteCaller, Option<ProposalOutcome>), LIST_LENGTH_MAX>,
    /// Term of its last leadership, if it is no longer the leader.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) led: Option<Term>,
    /// Time of the last message from a leader.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) heard: Option<LocalTime>,
    /// Time at which the server last had proof that it can reach a majority.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) contact: Option<LocalTime>,
    /// Time since which client requests have been waiting without the log making progress.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) waiting_since: Option<LocalTime>,
    /// Requests that two leaders could have accepted.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) repeated: BTreeSet<ProposalId>,
    /// Deadline of the first waiting client request, and its order.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) waits_due: Option<(VirtualTime, u64)>,
    /// Current snapshot.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) snapshot: Option<SnapshotFile>,
    /// Last entry before the log. By default the last one that the snapshot covers.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) base: Option<LogPosition>,
    /// Entries after that.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) log: List<EntryFile, ENTRIES_MAX>,
    /// Commit index.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "commitIndex", alias = "commit_index")]
    pub(in crate::save) commit: LogIndex,
    /// By default the commit index. It is at least the last index of the snapshot.
    #[serde(skip_serializing_if = "is_default")]
    #[serde(alias = "lastApplied", alias = "last_applied")]
    pub(in crate::save) applied: Option<LogIndex>,
    /// Last entry that would survive a power failure. By default the last entry.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) durable: Option<LogIndex>,
    /// Time at which the timer expires: a leader's heartbeat timer, or any other server's election
    /// timer. By default the timer starts now.
    #[serde(skip_serializing_if = "is_default", serialize_with = "serialize_without_some")]
    pub(in crate::save) timer: Option<Seconds>,
    /// Full duration of the timer. By default the remaining time.
    #[serde(skip_serializing_if = "is_default", serialize_with = "serialize_without_some")]
    pub(in crate::save) timer_set_for: Option<Seconds>,
    /// Order of the timer among events at the same time.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) timer_order: Option<u64>,
    /// Number of address changes.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) moves: u64,
    /// Version of the server's own route. By default the first one of this start.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) route_version: Option<RouteVersion>,
    /// Known routes. By default those to all servers.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) routes: Option<List<(NodeId, KnownRoute), LIST_LENGTH_MAX>>,
    /// Time and order of the next round of gossip. By default after a random pause.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) gossip: Option<(VirtualTime, u64)>,
    /// Last entry of the snapshot that the server is taking.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) taking: Option<LogIndex>,
    /// Time and order of that snapshot's completion. Omitted if it completed while the server was
    /// frozen.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) taking_due: Option<(VirtualTime, u64)>,
    /// The received part of a snapshot from the leader.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) incoming: Option<IncomingSnapshotFile>,
    /// Pending writes, each with the last index that it makes durable.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) writes: List<(LogIndex, WriteImage), LIST_LENGTH_MAX>,
    /// Messages that wait for one of these writes.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) held: List<HeldMessageFile, LIST_LENGTH_MAX>,
    /// Events that wait for a frozen server.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) backlog: List<BacklogImage, LIST_LENGTH_MAX>,
    /// Client requests without a known outcome.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) proposals: List<ProposalFile, LIST_LENGTH_MAX>,
    /// Counters that are needed to resume the run exactly.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) counters: NodeCountersFile,
    /// Local clock. By default without drift.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) clock: Clock,
    /// By default those of the cluster.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) disk_settings: Option<DiskSettingsFile>,
    /// The last committed entry at the time when the disk was wiped or replaced.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) disk_replaced_after: Option<LogPosition>,
    /// By default those of the cluster.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) election_timeout_ms: Option<(Milliseconds, Milliseconds)>,
    /// Contents of the disk. By default a disk is created from the term, vote and log.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) disk: Option<DiskImage>,
}

impl NodeFile {
    /// The fields that people write by hand (see `docs/reference/scene.md`). The program writes the
    /// others.
    pub(in crate::save) const HAND_WRITTEN_FIELDS: &[&str] = &[
        "role", "term", "vote", "leader", "log", "commit", "timer", "state", "snapshot",
    ];
}

/// A message that waits for a write.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Held", deny_unknown_fields)]
pub(in crate::save) struct HeldMessageFile {
    /// The write that must be durable first.
    pub(in crate::save) write: WriteSequence,
    /// The receiver.
    pub(in crate::save) to: NodeId,
    /// Term of the message.
    pub(in crate::save) term: Term,
    /// Kind and content of the message.
    pub(in crate::save) says: MessageContentFile,
}

/// A command without a known outcome.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Proposal", deny_unknown_fields)]
pub(in crate::save) struct ProposalFile {
    /// Request ID.
    pub(in crate::save) id: ProposalId,
    /// Index of its entry.
    pub(in crate::save) index: LogIndex,
    /// Term of its entry.
    pub(in crate::save) term: Term,
}

/// Counters of a server.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "NodeCounters", deny_unknown_fields, default)]
pub(in crate::save) struct NodeCountersFile {
    /// Number of starts.
    pub(in crate::save) starts: Incarnation,
    /// Time of the last start.
    pub(in crate::save) started: LocalTime,
    /// Election timers that expired in this term.
    pub(in crate::save) timeouts: u64,
    /// Completed writes since the last start.
    pub(in crate::save) writes: WriteSequence,
    /// Latest write with the term and vote.
    pub(in crate::save) term_write: WriteSequence,
    /// Rounds of gossip, including the scheduled one.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) gossips: u64,
    /// Latest write with a snapshot from a leader.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) snapshot_write: WriteSequence,
    /// Syncs, including pending ones.
    pub(in crate::save) syncs: u64,
    /// Time at which the last sync completes.
    pub(in crate::save) last_sync_due: VirtualTime,
    /// Durable length of the log's last file, in bytes.
    pub(in crate::save) synced_bytes: u64,
}

impl Default for NodeCountersFile {
    fn default() -> Self {
        Self {
            starts: Incarnation::new(1),
            started: LocalTime::default(),
            timeouts: 0,
            writes: WriteSequence::default(),
            term_write: WriteSequence::default(),
            gossips: 0,
            snapshot_write: WriteSequence::default(),
            syncs: 0,
            last_sync_due: VirtualTime::default(),
            synced_bytes: 0,
        }
    }
}
