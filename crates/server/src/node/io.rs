//! Inputs and outputs of a node.

use std::hash::{Hash, Hasher};

use bytes::Bytes;
use raft_consensus::durable::{DriverError, Finished, Inbound, Outbound, Pending, Store, Write};
use raft_consensus::types::{
    Address, ClientRequest, ClusterId, Envelope, LocalTime, LogIndex, LogPosition, NodeId, Payload,
    ProposalId, SessionId,
};
use raft_consensus::{ChangeRefusal, ProposalRefusal, ReadWay, StateError, TimerChange, TransferRefusal};

use super::RouteEvent;
use super::snapshot::{PieceJob, SnapshotReceived, SnapshotWritten};
use crate::machine::{Execution, RestoreError, SessionRefusal};
use crate::storage::wal::{OpenError, WalError};

/// An input of a node.
pub enum NodeInput<S: Store> {
    /// A message arrived.
    Receive {
        /// Cluster of the sender, as stated by the transport.
        cluster: ClusterId,
        /// The message.
        message: Inbound<Envelope>,
    },
    /// Time to send gossip.
    Gossip {
        /// Random number from the host. Selects the receiver.
        draw: u64,
    },
    /// The election timer expired.
    ElectionTimeout,
    /// The heartbeat timer expired.
    HeartbeatTimeout,
    /// A client sends a request. A read gets the answer to an empty query.
    Request {
        /// Request ID. Matches the answer to this request.
        id: ProposalId,
        /// The request.
        request: ClientRequest,
    },
    /// Replicate several commands in this order.
    ProposeMany {
        /// Request ID of the first command. The others have the following IDs.
        first: ProposalId,
        /// The commands.
        commands: Vec<Bytes>,
    },
    /// A client reads the state with a query.
    Read {
        /// Request ID.
        id: ProposalId,
        /// How the read makes sure that it sees all earlier acknowledged writes.
        way: ReadWay,
        /// Query for the state machine.
        query: Bytes,
    },
    /// The time in [`Effects::waits_due`] was reached. Messages that arrived earlier must be
    /// delivered first.
    EndWaits,
    /// A sync has finished.
    Synced(Finished<S>),
    /// Take a snapshot of the state machine.
    TakeSnapshot,
    /// Finish the snapshot that is being taken. Blocks until the state machine is done.
    FinishSnapshot,
    /// The host has run a [`SnapshotJob`](super::snapshot::SnapshotJob).
    SnapshotWritten(SnapshotWritten),
    /// The host has written all [pieces](Effects::pieces) of a snapshot, or has failed.
    SnapshotReceived(SnapshotReceived),
    /// The last connection from this server was closed.
    Disconnected(NodeId),
}

impl<S: Store> NodeInput<S> {
    /// True for a request from a client of this server.
    pub(crate) fn is_client_request(&self) -> bool {
        matches!(
            self,
            Self::Request { .. } | Self::ProposeMany { .. } | Self::Read { .. }
        )
    }
}

/// What a node has done, and what its host must do.
pub struct Effects<S: Store> {
    /// The write that was begun, and the sync that the host must run.
    pub write: Option<(Write, Pending<S>)>,
    /// Messages to send now, in order.
    pub sent: Vec<Sent>,
    /// Changes of known addresses, and messages from other clusters.
    pub routes: Vec<RouteEvent>,
    /// Change of the election timer.
    pub election: Option<TimerChange>,
    /// Change of the heartbeat timer.
    pub heartbeat: Option<TimerChange>,
    /// New commit index, if it advanced.
    pub commit: Option<LogIndex>,
    /// Applied entries, in order. Filled only if an observer needs them.
    pub applied: Vec<Applied>,
    /// The last entry of the snapshot that is being taken, if any.
    pub taking: Option<LogIndex>,
    /// Why a snapshot failed.
    pub snapshot_failure: Option<String>,
    /// Pieces of a snapshot from the leader that the host must write, in order.
    pub pieces: Vec<PieceJob>,
    /// Answers to client requests.
    pub answers: Vec<(ProposalId, ClientAnswer)>,
    /// When the node needs the input [`NodeInput::EndWaits`], by its own clock. `None` if no
    /// request waits. The host can deliver it later if an earlier step named a later time.
    pub waits_due: Option<LocalTime>,
}

impl<S: Store> Default for Effects<S> {
    fn default() -> Self {
        Self {
            write: None,
            sent: Vec::new(),
            routes: Vec::new(),
            election: None,
            heartbeat: None,
            commit: None,
            applied: Vec::new(),
            taking: None,
            snapshot_failure: None,
            pieces: Vec::new(),
            answers: Vec::new(),
            waits_due: None,
        }
    }
}

/// A message to send now.
#[derive(Debug)]
pub struct Sent {
    /// The message.
    pub message: Outbound<Envelope>,
    /// Address of the receiver. `None` if the node does not know it: the message can't be
    /// delivered.
    pub address: Option<Address>,
}

/// An applied entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    /// Position of the entry.
    pub position: LogPosition,
    /// Content of the entry.
    pub payload: Payload,
    /// Result of applying it.
    pub execution: Execution,
}

impl Applied {
    /// Returns the answer for the client that proposed the entry.
    pub fn answer(&self) -> Bytes {
        answer_bytes(&self.execution, &self.payload)
    }
}

/// Returns the answer for the client that proposed the entry.
pub(super) fn answer_bytes(execution: &Execution, payload: &Payload) -> Bytes {
    match (execution, payload) {
        (Execution::Executed(answer) | Execution::Repeated(answer), _) => answer.clone(),
        (Execution::Opened(session) | Execution::Closed(session), _) => Bytes::from(session.to_string()),
        (Execution::Refused(refusal), _) => Bytes::from(refusal.to_string()),
        (Execution::Nothing, Payload::Configuration(configuration)) => Bytes::from(configuration.to_string()),
        (Execution::Nothing | Execution::Expired(_) | Execution::AnswerLost, _) => Bytes::new(),
    }
}

/// The answer to a client's request. It is final, unlike a
/// [`ProposalOutcome`](raft_consensus::ProposalOutcome).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientAnswer {
    /// The command was executed.
    Done {
        /// Index of the entry.
        index: LogIndex,
        /// Answer of the state machine.
        answer: Bytes,
    },
    /// The command is in the log but was not executed, because of its session.
    SessionRefused {
        /// Index of the entry.
        index: LogIndex,
        /// Why the command was not executed.
        reason: SessionRefusal,
    },
    /// The session is open.
    SessionOpened(SessionId),
    /// The session is closed.
    SessionClosed(SessionId),
    /// Answer to a read.
    Read {
        /// The read saw all entries up to this index.
        applied: LogIndex,
        /// Answer of the state machine.
        answer: Bytes,
    },
    /// The request was refused and has no effect.
    Refused(ProposalRefusal),
    /// The membership change was refused.
    ChangeRefused(ChangeRefusal),
    /// A server with this token was added before, under this ID.
    Joined(NodeId),
    /// The leadership transfer has started. It can still fail.
    TransferStarted,
    /// The leadership transfer was refused.
    TransferRefused(TransferRefusal),
    /// The result is unknown. The request may have taken effect, or may still do so.
    Unknown,
    /// Another entry was committed at its index, or an entry of a later term before it. The request
    /// has no effect.
    Overwritten {
        /// Index of the lost entry.
        index: LogIndex,
    },
    /// The command was executed before, but this server has lost its answer.
    AnswerLost,
}

/// Leaves out the reason why a leader refused, because the leader's event contains it. Saves contain
/// hashes of traces, so the result must never change.
impl Hash for ClientAnswer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        use ProposalRefusal::{
            Behind, DiskFull, NotAMember, NotLeader, TooLong, TooMuchUncommitted, Transferring,
        };
        match self {
            Self::Done { index, answer } => (0_u64, index, answer).hash(state),
            Self::SessionOpened(session) => (1_u64, session).hash(state),
            Self::SessionClosed(session) => (2_u64, session).hash(state),
            Self::SessionRefused { index, reason } => (3_u64, index, reason).hash(state),
            Self::Refused(NotLeader { leader }) => (4_u64, leader).hash(state),
            Self::Refused(NotAMember) => 5_u64.hash(state),
            Self::Refused(Transferring { target }) => (6_u64, target).hash(state),
            Self::Read { applied, answer } => (7_u64, applied, answer).hash(state),
            Self::ChangeRefused(_) => 8_u64.hash(state),
            Self::Joined(node) => (9_u64, node).hash(state),
            Self::Refused(TooMuchUncommitted { .. } | TooLong { .. }) => 10_u64.hash(state),
            Self::TransferStarted => 11_u64.hash(state),
            Self::TransferRefused(_) => 12_u64.hash(state),
            Self::Overwritten { index } => (13_u64, index).hash(state),
            Self::Unknown => 14_u64.hash(state),
            Self::Refused(DiskFull | Behind { .. }) => 15_u64.hash(state),
            Self::AnswerLost => 16_u64.hash(state),
        }
    }
}

impl ClientAnswer {
    /// True if this result tells the client that its request had no effect.
    pub(super) fn denies_effect(&self) -> bool {
        match self {
            Self::Refused(_)
            | Self::ChangeRefused(_)
            | Self::TransferRefused(_)
            | Self::SessionRefused { .. }
            | Self::Overwritten { .. } => true,
            Self::Done { .. }
            | Self::SessionOpened(_)
            | Self::SessionClosed(_)
            | Self::Read { .. }
            | Self::Joined(_)
            | Self::TransferStarted
            | Self::Unknown
            | Self::AnswerLost => false,
        }
    }
}

/// Reason why a node can't start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The log store can't be opened.
    #[error(transparent)]
    Storage(#[from] OpenError),
    /// The recovered state is invalid.
    #[error("the state on the disk is invalid: {0}")]
    State(#[from] StateError),
    /// The state machine refuses its own snapshot.
    #[error("the state machine refuses its own snapshot: {0}")]
    Machine(#[from] RestoreError),
    /// A saved state is invalid.
    #[error("{0}")]
    Image(&'static str),
}

/// Reason why a node stopped. It must be started again.
#[derive(Debug, thiserror::Error)]
pub enum NodeError<E: std::error::Error + 'static = WalError> {
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] DriverError<E>),
    /// The state machine refused the snapshot of the leader. Nothing was written, so the node can
    /// start again with its old state. Or it [failed](crate::machine::StateMachine::try_apply) to apply
    /// a command, which is a [`RestoreError::Io`].
    #[error("{}", describe_machine_error(.0))]
    Machine(#[from] RestoreError),
}

/// Returns the message of [`NodeError::Machine`], which covers both a failed command and a failed restore.
fn describe_machine_error(error: &RestoreError) -> String {
    if let RestoreError::Io(error) = error
        && let Some(cause) = error.get_ref()
        && cause.is::<crate::machine::ApplyError>()
    {
        return cause.to_string();
    }
    format!("the state machine refuses the leader's snapshot and keeps its old state: {error}")
}
