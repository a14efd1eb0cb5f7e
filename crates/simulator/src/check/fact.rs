//! Facts: everything that a checker learns about a cluster.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::{
    Configuration, Entries, Envelope, LogIndex, LogPosition, NodeId, Payload, ProposalId, SessionCommand,
    SessionId, Snapshot, Term, WriteSequence,
};

/// A term and the vote in it. Figure 2 calls them `currentTerm` and `votedFor`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ballot {
    /// Latest term that the server has seen.
    pub term: Term,
    /// Candidate that received the vote in this term.
    pub vote: Option<NodeId>,
}

/// The point after which a log begins: index 0, or an entry that a snapshot covers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Base<'a> {
    /// Last entry before the log.
    pub position: LogPosition,
    /// Configuration at this position. `None` means the founding configuration.
    pub configuration: Option<&'a Arc<Configuration>>,
    /// Current snapshot of the server.
    pub snapshot: Option<&'a Snapshot>,
}

/// A new snapshot of a server.
#[derive(Clone, Copy, Debug)]
pub struct Kept<'a> {
    /// The snapshot.
    pub snapshot: &'a Snapshot,
    /// State after a replay of the committed entries up to the snapshot's last one, if the caller
    /// made such a replay.
    pub replayed: Option<&'a [u8]>,
}

/// An event that is visible from outside a server.
///
/// The facts of one step must be in this order: the write, the leadership, the commitment, the
/// match indices, the sent messages. Otherwise the checker would compare a server's messages with
/// an outdated state.
#[derive(Clone, Copy, Debug)]
pub enum Fact<'a> {
    /// A server has started from its disk. At a restart, the checker compares this state with what
    /// was durable before.
    Started {
        /// The server.
        node: NodeId,
        /// Its term and vote.
        ballot: Ballot,
        /// Beginning of its log.
        base: Base<'a>,
        /// Its complete log from there.
        log: &'a Entries,
    },
    /// A server was already running when a save was made. Its state is assumed to be correct.
    Found(Found<'a>),
    /// A server has stopped by a crash or a power failure.
    Stopped {
        /// The server.
        node: NodeId,
    },
    /// A server has started a write.
    Wrote {
        /// The server.
        node: NodeId,
        /// Number of the write.
        sequence: WriteSequence,
        /// New term and vote, if they changed.
        ballot: Option<Ballot>,
        /// New snapshot. The server took it or received it from the leader.
        snapshot: Option<Kept<'a>>,
        /// Last entry that is removed from the beginning of the log.
        compact: Option<LogPosition>,
        /// First entry that is removed from the end of the log.
        truncate: Option<LogIndex>,
        /// Entries that are appended.
        append: &'a Entries,
    },
    /// All writes of a server up to this one are durable.
    Durable {
        /// The server.
        node: NodeId,
        /// Number of the last durable write.
        through: WriteSequence,
    },
    /// A server has sent a message.
    Sent(&'a Envelope),
    /// A server is the leader. This fact can be repeated.
    Led {
        /// The server.
        node: NodeId,
        /// Term of its leadership.
        term: Term,
    },
    /// A server's commit index has changed.
    Committed {
        /// The server.
        node: NodeId,
        /// New commit index.
        through: LogIndex,
    },
    /// A leader has increased a follower's match index. Must come after the resulting commitment.
    Matched {
        /// The leader.
        node: NodeId,
        /// The follower.
        follower: NodeId,
        /// New match index.
        through: LogIndex,
    },
    /// A server has applied an entry to its state machine.
    Applied {
        /// The server.
        node: NodeId,
        /// Index and term of the entry.
        position: LogPosition,
        /// Content of the entry.
        payload: &'a Payload,
    },
    /// A server has applied a command of a session.
    Executed {
        /// The server.
        node: NodeId,
        /// Index of the entry.
        index: LogIndex,
        /// The command with its session and serial number.
        guarded: &'a SessionCommand,
        /// Effect on the state machine.
        effect: Effect,
        /// Response of the state machine. Empty if the command was refused.
        answer: &'a [u8],
    },
    /// A server has applied an entry that closes a session.
    SessionClosed {
        /// The server.
        node: NodeId,
        /// Index of the entry.
        index: LogIndex,
        /// The session.
        session: SessionId,
        /// [`Effect::First`] if the session was open, otherwise [`Effect::Refused`].
        effect: Effect,
    },
    /// A client got an acknowledgement for a command. It is unknown when the command was sent.
    Acknowledged {
        /// Index of the command.
        index: LogIndex,
    },
    /// A client has sent a command.
    WriteBegan {
        /// ID of the request.
        write: ProposalId,
    },
    /// A client has sent a request with this command. Each retry is another request.
    CommandSent {
        /// ID of the request.
        request: ProposalId,
        /// Content of the command.
        command: &'a Bytes,
    },
    /// A client was told that its request has no effect.
    CommandRefused {
        /// The server that answered.
        node: NodeId,
        /// ID of the request.
        request: ProposalId,
    },
    /// A client got an acknowledgement for its command.
    WriteDone {
        /// The server that answered.
        node: NodeId,
        /// ID of the request.
        write: ProposalId,
        /// Index of the command.
        index: LogIndex,
    },
    /// A server's answer was compared with a replay of the committed entries.
    Replayed {
        /// The server.
        node: NodeId,
        /// Index of the command, or of the last entry that a read saw.
        index: LogIndex,
        /// The difference, or `None` if the answers are equal.
        wrong: Option<&'a WrongAnswer>,
    },
    /// A client has started a read.
    ReadBegan {
        /// ID of the request.
        read: ProposalId,
    },
    /// A read was answered.
    ReadServed {
        /// The server that answered.
        node: NodeId,
        /// ID of the request.
        read: ProposalId,
        /// Last entry that was applied before the read.
        applied: LogIndex,
    },
}

/// An answer to a client that differs from the answer of a replay. The fields are human-readable text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongAnswer {
    /// The command or the query.
    pub request: String,
    /// Answer of the server.
    pub answer: String,
    /// Answer of the replay.
    pub replayed: String,
}

/// Effect of a command in a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Effect {
    /// The command was executed.
    First,
    /// The command was executed before, and its answer was repeated.
    Repeat,
    /// The command was not executed, because its session is not open or its serial number is too
    /// old.
    Refused,
}

/// State of a running server in a save.
#[derive(Clone, Copy, Debug)]
pub struct Found<'a> {
    /// The server.
    pub node: NodeId,
    /// Its term and vote.
    pub ballot: Ballot,
    /// Pending write that contains the term and vote. `None` if they are durable.
    pub ballot_write: Option<WriteSequence>,
    /// Beginning of its log.
    pub base: Base<'a>,
    /// Its complete log from there, as in its memory.
    pub log: &'a Entries,
    /// Last durable index.
    pub on_disk: LogIndex,
    /// Pending writes, each with the last index that it makes durable. Both are in ascending order.
    pub under_way: &'a [(WriteSequence, LogIndex)],
    /// Commit index.
    pub commit: LogIndex,
    /// Index of the last applied entry.
    pub applied: LogIndex,
}
