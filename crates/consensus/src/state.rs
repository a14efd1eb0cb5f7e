//! State of a server, grouped as in the paper: persistent, volatile, and per role (Figure 2).

mod validate;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::durable::{Metadata, Write};
use super::event::RoleName;
use super::extensions::forwarding::SeenRequests;
use super::log::Log;
use super::progress::Progress;
use crate::types::{
    Caller, ClientRequest, ClusterTime, Configuration, InstallSnapshot, LocalTime, LogIndex, LogPosition,
    NodeId, NodeMap, ProposalId, ProposalRefusal, Round, Snapshot, Term, WriteSequence,
};

/// The complete state of a server.
///
/// Observers can read all of it. Only [`Raft`](super::Raft) changes the state of a running server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// State that survives a crash.
    pub persistent: Persistent,
    /// State that is lost in a crash and exists in every role.
    pub volatile: Volatile,
    /// The current role and its state.
    pub role: Role,
}

/// State that survives a crash (paper, Figure 2: "persistent state on all servers").
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Persistent {
    /// The current term and the vote in it.
    pub metadata: Metadata,
    /// The log entries.
    pub log: Log,
    /// The latest snapshot. It covers all entries that the log has discarded, and possibly some
    /// that the log still has.
    pub snapshot: Option<Snapshot>,
}

impl Persistent {
    /// Applies a write to this state. A [store](crate::durable::Store) that keeps a list of its writes can
    /// recover by applying them in order.
    ///
    /// # Panics
    ///
    /// Panics if the write does not follow from this state.
    pub fn apply(&mut self, write: &Write) {
        self.metadata = write.metadata.unwrap_or(self.metadata);
        if let Some(snapshot) = &write.snapshot {
            self.snapshot = Some(snapshot.clone());
        }

        // The order matters: compaction, truncation, then the new entries.
        if let Some(base) = write.compact
            && base.index >= self.log.base().index
        {
            let snapshot = self
                .snapshot
                .as_ref()
                .expect("a snapshot covers compacted entries");
            self.log.compact(base, Arc::clone(&snapshot.configuration));
        }
        if let Some(from) = write.truncate {
            self.log.truncate_from(from);
        }
        self.log.extend(write.append.clone());
    }
}

/// State that is lost in a crash and exists in every role (paper, Figure 2: "volatile state on all
/// servers").
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Volatile {
    /// Index of the last entry known to be committed.
    #[doc(alias = "commitIndex")]
    pub commit: LogIndex,
    /// Index of the last entry that the state machine has applied.
    #[doc(alias = "lastApplied")]
    pub applied: LogIndex,
    /// Last time that the server heard from a leader. With CheckQuorum, it ignores other candidates
    /// for an election timeout after that.
    pub heard: Option<LocalTime>,
    /// Last time that the server had evidence of a reachable majority: a message from a leader, or
    /// an election after a successful PreVote.
    pub contact: Option<LocalTime>,
    /// Forwarded requests without an answer, oldest first.
    pub passed_on: VecDeque<ForwardedRequest>,
    /// Last term in which this server was the leader since it started, or 0.
    pub led: Term,
    /// Requests that other servers forwarded to it in that term. Used only when it is no longer the
    /// leader.
    pub served: SeenRequests,
    /// Writes in progress, and what is on disk.
    pub durability: Durability,
}

/// A client request that was forwarded to a leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct ForwardedRequest {
    /// Request ID. Matches the answer to the client.
    pub id: ProposalId,
    /// The request. It is kept so that it can be forwarded again.
    pub request: ClientRequest,
    /// The leader that it was last forwarded to.
    pub to: NodeId,
    /// The term of that leader.
    pub term: Term,
    /// When the client sent the request.
    pub since: LocalTime,
    /// When it was last forwarded.
    pub sent: LocalTime,
    /// Why that leader refused it. The request had no effect and waits for the next leader.
    pub refusal: Option<ProposalRefusal>,
    /// When this server learned of a later leader, if it still waits for an answer from the earlier
    /// one.
    pub superseded: Option<LocalTime>,
}

/// Writes in progress, and what is on disk.
///
/// This type maps writes to log indices. When the log is truncated, the indices are reduced, too.
/// So a write that completes after its entries were replaced does not count for the new entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durability {
    /// Last write that was started.
    pub begun: WriteSequence,
    /// Last write that is durable together with all earlier ones.
    pub flushed: WriteSequence,
    /// Last write that contained the term and vote.
    pub metadata: WriteSequence,
    /// Last write that contained a snapshot from a leader.
    pub installed: WriteSequence,
    /// Last log index on disk.
    pub through: LogIndex,
    /// Writes in progress. Each has the last log index that is on disk when the write completes.
    /// Both values are ascending.
    pub under_way: VecDeque<(WriteSequence, LogIndex)>,
}

impl Durability {
    /// Creates the state after recovery: everything up to `last` is on disk.
    pub fn recovered(last: LogIndex) -> Self {
        Self {
            through: last,
            ..Self::default()
        }
    }

    /// True if the current term and vote are on disk.
    pub fn is_metadata_flushed(&self) -> bool {
        self.metadata <= self.flushed
    }

    /// Returns the write that makes `index` durable, or `None` if it is already durable.
    pub fn write_of(&self, index: LogIndex) -> Option<WriteSequence> {
        if index <= self.through {
            return None;
        }
        let covering = self.under_way.iter().find(|(_, last)| *last >= index);
        Some(covering.map_or(self.begun, |(sequence, _)| *sequence))
    }

    /// Records a new write, after which the log on disk ends at `last`. Returns its sequence number.
    pub(super) fn begin_write(&mut self, last: LogIndex) -> WriteSequence {
        self.begun = self.begun.next();
        self.under_way.push_back((self.begun, last));
        self.begun
    }

    /// Records that all writes up to and including `sequence` are durable.
    pub(super) fn flush_through(&mut self, sequence: WriteSequence) {
        while let Some(&(write, last)) = self.under_way.front()
            && write <= sequence
        {
            self.through = last;
            self.flushed = write;
            self.under_way.pop_front();
        }
    }

    /// Stops counting the entries from `index` on as written, also for the writes in progress.
    pub(super) fn truncate_from(&mut self, index: LogIndex) {
        let last_kept = index.previous();
        self.through = self.through.min(last_kept);
        for (_, last) in &mut self.under_way {
            *last = (*last).min(last_kept);
        }
    }
}

/// A role with the state that only this role has (paper, Figure 4).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Responds to requests and expects messages from a leader.
    Follower(Follower),
    /// Checks whether it could win an election (thesis §9.6).
    PreCandidate(PreCandidate),
    /// Has started an election and collects votes.
    Candidate(Candidate),
    /// Replicates its log to the other servers.
    Leader(Leader),
}

/// State of a follower.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Follower {
    /// Leader of the current term, if the server has heard from it.
    pub leader: Option<NodeId>,
    /// The part of a snapshot that the leader has sent so far.
    pub incoming: Option<Incoming>,
}

/// A snapshot that was only partly received.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Incoming {
    /// Last entry that the snapshot covers.
    pub last: LogPosition,
    /// Configuration in force at that entry.
    pub configuration: Arc<Configuration>,
    /// Size of the snapshot in bytes.
    pub total: u64,
    /// Received data, from the start of the snapshot. Empty if the host stores the data.
    pub data: Vec<u8>,
    /// Number of bytes that the host has stored.
    pub kept: u64,
}

impl Incoming {
    /// Creates an empty state for the snapshot that a chunk belongs to.
    pub(super) fn empty_for(chunk: &InstallSnapshot) -> Self {
        Self {
            last: chunk.last,
            configuration: Arc::clone(&chunk.configuration),
            total: chunk.total,
            data: Vec::new(),
            kept: 0,
        }
    }

    /// Returns the number of bytes received so far.
    pub fn received(&self) -> u64 {
        self.data.len() as u64 + self.kept
    }
}

/// State of a pre-candidate. Its own vote is in `granted` from the start, because a pre-vote does
/// not bind it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PreCandidate {
    /// Servers that would vote for it.
    pub granted: BTreeSet<NodeId>,
    /// Servers that would not vote for it.
    pub refused: BTreeSet<NodeId>,
}

/// State of a candidate. Its own vote is added to `granted` when it is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Candidate {
    /// Servers that voted for it.
    pub granted: BTreeSet<NodeId>,
    /// Servers that refused their vote.
    pub refused: BTreeSet<NodeId>,
}

/// State of a leader (paper, Figure 2: "volatile state on leaders"). It has no [`Progress`] for
/// itself: [`Durability`] tells which of its own entries count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Leader {
    /// Replication progress of each follower.
    pub peers: NodeMap<Progress>,
    /// Leadership transfer in progress.
    pub transfer: Option<Transfer>,
    /// Current catch-up round of each learner.
    pub catching_up: BTreeMap<NodeId, CatchUp>,
    /// Rounds of heartbeats, and the reads that wait for them.
    pub reading: Reading,
    /// [Weight](crate::types::Entry::weight) of the uncommitted entries in bytes.
    pub uncommitted: u64,
    /// Requests that other servers forwarded to this leader.
    pub served: SeenRequests,
    /// Cluster time that this leader last wrote into the log, and its own clock at that moment.
    pub stamped: Option<(ClusterTime, LocalTime)>,
}

/// Rounds of heartbeats, and the reads that wait for them (thesis §6.4).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Reading {
    /// The latest round.
    pub round: Round,
    /// Rounds that no majority has answered yet, with their start times, in ascending order.
    pub open: VecDeque<(Round, LocalTime)>,
    /// The latest round that a majority has answered.
    pub confirmed: Option<Confirmed>,
    /// Reads that wait for a round or for the commit index.
    pub waiting: Vec<WaitingRead>,
    /// When a lease is valid.
    pub lease: Lease,
}

/// When a leader's lease is valid (thesis §6.4.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Lease {
    /// Never: leases have been off since this server became the leader.
    #[default]
    Off,
    /// From this round on. Leases were on, and the settings that they depend on had their current
    /// values, when this round started.
    From(Round),
    /// Never again in this term. The leader asked another server to campaign, and voters do not
    /// ignore that candidate.
    Void,
}

/// A round of heartbeats that a majority has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Confirmed {
    /// The round.
    pub round: Round,
    /// Start of the round. A lease is measured from this time.
    pub sent: LocalTime,
}

/// A read that waits for a round of heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct WaitingRead {
    /// Client that waits for the answer.
    pub caller: Caller,
    /// Round that a majority must answer first.
    pub round: Round,
    /// Read index, or `None` until the leader knows which entries are committed.
    pub index: Option<LogIndex>,
    /// When the leader received the read.
    pub since: LocalTime,
}

/// A catch-up round of a learner (thesis §4.2.1). It covers all entries that the leader had when
/// the round started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct CatchUp {
    /// Number of the round, from 1.
    pub round: u32,
    /// Last index of the round.
    pub goal: LogIndex,
    /// Start of the round.
    pub since: LocalTime,
    /// True if the learner finished the previous round within an election timeout, or already had
    /// all its entries.
    pub keeps_up: bool,
}

impl CatchUp {
    /// Creates the first round.
    pub fn first(goal: LogIndex, since: LocalTime) -> Self {
        Self {
            round: 1,
            goal,
            since,
            keeps_up: false,
        }
    }
}

/// A leadership transfer in progress (thesis §3.10). The leader accepts no proposals in the
/// meantime.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Transfer {
    /// The server that will become the leader.
    pub target: NodeId,
    /// Start of the transfer.
    pub since: LocalTime,
    /// Progress of the transfer.
    pub stage: TransferStage,
}

/// Progress of a leadership transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum TransferStage {
    /// The leader is still sending log entries to the target.
    CatchingUp,
    /// The leader has sent TimeoutNow. From now on it can't rely on a lease.
    Asked,
}

impl Role {
    /// Returns the leader of the current term. Returns `None` if it is not known, or if this server
    /// is the leader.
    pub fn leader(&self) -> Option<NodeId> {
        match self {
            Self::Follower(follower) => follower.leader,
            Self::PreCandidate(_) | Self::Candidate(_) | Self::Leader(_) => None,
        }
    }

    /// Returns the name of the role.
    pub fn name(&self) -> RoleName {
        match self {
            Self::Follower(_) => RoleName::Follower,
            Self::PreCandidate(_) => RoleName::PreCandidate,
            Self::Candidate(_) => RoleName::Candidate,
            Self::Leader(_) => RoleName::Leader,
        }
    }
}

impl State {
    /// Creates the state of a server that starts with the data from its disk. It is a follower, and only
    /// the entries in the snapshot count as committed and applied.
    pub fn recovered(metadata: Metadata, log: Log, snapshot: Option<Snapshot>) -> Self {
        let durability = Durability::recovered(log.last_index());
        let commit = snapshot
            .as_ref()
            .map(|snapshot| snapshot.last.index)
            .unwrap_or_default();
        Self {
            persistent: Persistent {
                metadata,
                log,
                snapshot,
            },
            volatile: Volatile {
                commit,
                applied: commit,
                durability,
                ..Volatile::default()
            },
            role: Role::Follower(Follower::default()),
        }
    }

    /// Returns the configuration in force: the latest one in the log, committed or not (§6).
    pub fn configuration(&self) -> &Configuration {
        self.persistent.log.configuration()
    }

    /// Returns the weight of all entries after an index, in bytes.
    pub fn weight_past(&self, index: LogIndex) -> u64 {
        let log = &self.persistent.log;
        log.weight_between(index, log.last_index())
    }
}

/// Error for a state that is invalid. The text names the contradiction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct StateError(&'static str);
