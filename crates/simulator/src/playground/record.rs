//! The trace: everything that happens in a world, in order.

use std::time::Duration;

use raft_consensus::types::{
    Envelope, LogIndex, LogPosition, NodeId, Payload, ProposalId, Term, VirtualTime, WriteSequence,
};
use raft_consensus::{Event, RoleName};
use raft_server::machine::Execution;
use raft_server::node::{ClientAnswer, RouteEvent};
use serde::{Deserialize, Serialize};

use super::cluster_view::MessageId;
use super::command::Command;
use super::program::Difference;
use super::world::AnswerVerdict;
use crate::check::Violation;

/// Version of the trace. It must increase with every change that lets the same seed and commands
/// produce different records, or another order. Recordings of other versions are rejected.
pub const TRACE_VERSION: u32 = 18;

/// An event in the trace.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Record {
    /// Virtual time of the event.
    pub at: VirtualTime,
    /// Position in the trace, from 0.
    pub ordinal: u64,
    /// The event.
    pub what: TraceEvent,
}

/// An event in a world.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum TraceEvent {
    /// A person or a script gave a command.
    Commanded(Command),
    /// A node started or restarted.
    Started {
        /// The node.
        node: NodeId,
        /// Term on its disk.
        term: Term,
        /// Last entry on its disk.
        last: LogPosition,
        /// Last entry that its snapshot covers. All entries up to it are committed.
        snapshot: LogIndex,
        /// Number of bytes of a torn write that were removed from the log.
        torn_bytes: u64,
    },
    /// A node stopped.
    Stopped {
        /// The node.
        node: NodeId,
        /// Reason.
        how: Stop,
    },
    /// A node reported an event, with its reason.
    Node {
        /// The node.
        node: NodeId,
        /// The event.
        event: Event,
    },
    /// A node learned the address of another node, or rejected it.
    Routes {
        /// The node.
        node: NodeId,
        /// The event.
        event: RouteEvent,
    },
    /// A new server asked a node to join, and the node named the leader. The server now asks the
    /// leader.
    JoinSentOn {
        /// The node that was asked first.
        seed: NodeId,
        /// The leader that this node named.
        leader: NodeId,
    },
    /// A node's timer expired.
    TimerFired {
        /// The node.
        node: NodeId,
        /// Kind of timer.
        timer: Timer,
        /// Full duration of the timer.
        after: Duration,
    },
    /// A message was sent.
    Sent {
        /// Number of the message.
        message: MessageId,
        /// Content, sender and receiver.
        envelope: Envelope,
        /// Time of arrival, or `None` if the message is lost.
        due: Option<VirtualTime>,
    },
    /// A message was delivered.
    Delivered {
        /// Number of the message.
        message: MessageId,
        /// Content, sender and receiver.
        envelope: Envelope,
    },
    /// A message was lost.
    Lost {
        /// Number of the message.
        message: MessageId,
        /// Content, sender and receiver.
        envelope: Envelope,
        /// Reason.
        reason: Loss,
    },
    /// A node started a write.
    WriteBegun {
        /// The node.
        node: NodeId,
        /// Number of the write.
        sequence: WriteSequence,
        /// Time at which the write is durable.
        due: VirtualTime,
    },
    /// A node started to take a snapshot.
    SnapshotBegun {
        /// The node.
        node: NodeId,
        /// Last entry that the snapshot covers.
        index: LogIndex,
        /// Time at which the snapshot is complete.
        due: VirtualTime,
    },
    /// A node's state machine failed to take a snapshot.
    SnapshotFailed {
        /// The node.
        node: NodeId,
        /// Reason.
        reason: String,
    },
    /// A node applied an entry to its state machine.
    Applied {
        /// The node.
        node: NodeId,
        /// Index and term of the entry.
        position: LogPosition,
        /// Content of the entry.
        payload: Payload,
        /// Effect on the state machine.
        execution: Execution,
    },
    /// A client got an answer.
    Answered {
        /// The node that answered.
        node: NodeId,
        /// The client request.
        proposal: ProposalId,
        /// The answer.
        answer: ClientAnswer,
        /// Whether the answer is right.
        verdict: AnswerVerdict,
    },
    /// A guarantee of Raft was violated. Time stops here.
    Violated(Violation),
    /// A command changed the delivery of a message in flight. A dropped message is recorded as
    /// [`Lost`](Self::Lost).
    Handled {
        /// Number of the message.
        message: MessageId,
        /// Content, sender and receiver.
        envelope: Envelope,
        /// The change.
        how: Handling,
    },
    /// A client of the workload sent a request. The command names its receiver.
    ClientAsked(Command),
    /// A step of a program differed from the same step of our algorithm.
    Compared {
        /// The server that the program runs.
        node: NodeId,
        /// The difference.
        difference: Difference,
    },
    /// A program of the user printed a line to its standard error.
    Printed {
        /// The server that the program runs.
        node: NodeId,
        /// The line.
        text: String,
    },
}

/// Change of a message in flight by a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Handling {
    /// The message is held.
    Held,
    /// The message is no longer held.
    Released {
        /// Time of arrival.
        due: VirtualTime,
    },
    /// The message arrives now.
    Delivered,
    /// The message was duplicated.
    Duplicated {
        /// Number of the copy.
        copy: MessageId,
    },
}

/// Reason why a node stopped.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Stop {
    /// The process crashed.
    Crash {
        /// First log entry that was written but not synced. These entries survive, unless the power
        /// fails too.
        unsynced_from: Option<LogIndex>,
    },
    /// The power failed.
    PowerCut {
        /// First and last log entry that were lost, or `None` if none was.
        lost: Option<(LogIndex, LogIndex)>,
    },
    /// The node failed by itself.
    Failed {
        /// Reason.
        reason: String,
    },
}

/// Kind of timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// Runs in followers and candidates. When it expires, the node starts an election.
    Election,
    /// Runs in leaders.
    Heartbeat,
}

impl Timer {
    /// Returns the timer that runs in a role.
    pub fn of(role: RoleName) -> Self {
        match role {
            RoleName::Leader => Self::Heartbeat,
            RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => Self::Election,
        }
    }
}

/// Reason why a message was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Loss {
    /// The link is cut, or crosses the partition.
    Cut,
    /// The link loses a share of its messages.
    Chance,
    /// The receiver is stopped.
    ReceiverDown,
    /// The sender does not know the receiver's address.
    NoRoute,
    /// The receiver has moved to another address.
    NobodyThere,
    /// A command dropped the message.
    ByHand,
}
