//! Inputs and outputs of the core.

use std::ops::Range;

use bytes::Bytes;

use super::durable::{DurabilityProof, Inbound, PendingSend, Write};
use crate::types::{
    ClientRequest, ClusterTime, Envelope, InstallSnapshot, LogIndex, LogPosition, NodeId, ProposalId,
    ProposalOutcome, Snapshot, SnapshotData,
};

/// An input that the host passes to [`Raft::absorb`](super::Raft::absorb), such as a message, a timeout
/// or a client request.
#[derive(Debug)]
pub enum Input {
    /// A message arrived.
    Receive(Inbound<Envelope>),
    /// The election timer elapsed.
    ElectionTimeout,
    /// The heartbeat timer elapsed.
    HeartbeatTimeout,
    /// A client sends a request.
    Request {
        /// Request ID. It identifies the answer.
        id: ProposalId,
        /// The request.
        request: ClientRequest,
    },
    /// Clients propose several commands, in this order.
    ProposeMany {
        /// Request ID of the first command. The others have the IDs that follow it.
        first: ProposalId,
        /// The commands.
        commands: Vec<Bytes>,
    },
    /// Client sessions are open. The value is the latest cluster time that the state machine has
    /// applied. A leader then appends the current cluster time, if its last such entry is old enough.
    SessionsOpen(ClusterTime),
    /// A write to disk is durable.
    Durable(DurabilityProof),
    /// The state machine has applied all entries up to this index.
    Applied(LogIndex),
    /// A snapshot of the state machine is finished.
    SnapshotTaken {
        /// Index of the last entry that was applied before the snapshot.
        index: LogIndex,
        /// Contents of the snapshot.
        data: SnapshotData,
    },
    /// The state machine was restored from a snapshot whose [chunks](Output::received) the host had
    /// stored. The snapshot is durable and replaces the entries that it covers.
    SnapshotRestored(Snapshot),
    /// The host failed to store the [chunks](Output::received) of the snapshot that ends at this
    /// entry. The leader must send them again.
    SnapshotLost(LogPosition),
    /// The connection from another server was closed, so its answers are lost. Hosts that can't know
    /// this need not report it.
    Disconnected(NodeId),
}

/// What the host must do after a step.
///
/// A host can reuse the value: [`Raft::flush`](super::Raft::flush) clears it first.
#[derive(Debug, Default)]
pub struct Output {
    /// Changes to write to disk. The host must start this write before it releases any message, and
    /// report its completion with [`Input::Durable`].
    pub write: Option<Write>,
    /// Messages to send. Each one must wait until the write that it depends on is durable.
    pub messages: Vec<PendingSend<Envelope>>,
    /// Change of the election timer.
    pub election: Option<TimerChange>,
    /// Change of the heartbeat timer.
    pub heartbeat: Option<TimerChange>,
    /// The commit index, if it advanced. The state machine can apply all entries up to here. The host
    /// reports its progress with [`Input::Applied`].
    pub commit: Option<LogIndex>,
    /// A snapshot from the leader. The host must restore the state machine from it before it
    /// applies further entries.
    pub restore: Option<Snapshot>,
    /// Chunks of a snapshot from the leader, in order. Used only if [the host stores
    /// them](super::Raft::set_host_keeps_pieces).
    pub received: Vec<InstallSnapshot>,
    /// Byte ranges of the current snapshot, and the followers that need them. The host must read
    /// the data and insert it into the message to that follower, with [`PendingSend::fill_chunk`].
    pub unread: Vec<(NodeId, Range<u64>)>,
    /// Answers to clients.
    pub answers: Vec<Answer>,
    /// Requests that were sent to another leader although an earlier one may have accepted them. If
    /// such a request is refused or overwritten later, its outcome is still unknown.
    pub repeated: Vec<ProposalId>,
}

impl Output {
    /// Clears all fields and keeps the allocated memory.
    pub fn clear(&mut self) {
        let Self {
            write,
            messages,
            election,
            heartbeat,
            commit,
            restore,
            received,
            unread,
            answers,
            repeated,
        } = self;

        *write = None;
        *election = None;
        *heartbeat = None;
        *commit = None;
        *restore = None;
        messages.clear();
        received.clear();
        unread.clear();
        answers.clear();
        repeated.clear();
    }
}

/// Change of a timer. The host chooses its duration. It must draw each election timeout at random, and never
/// below [`Settings::election_timeout`](crate::Settings::election_timeout).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TimerChange {
    /// Start the timer again with its full duration.
    Restart,
    /// Stop the timer.
    Stop,
}

/// Answer to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Answer {
    /// Request ID.
    pub id: ProposalId,
    /// Outcome of the request.
    pub outcome: ProposalOutcome,
}
