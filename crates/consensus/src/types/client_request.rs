//! Client requests and their outcomes. A server handles a request itself or forwards it to the
//! leader.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{
    Incarnation, LogIndex, LogPosition, MembershipChange, NodeId, Payload, ProposalId, SessionCommand,
    SessionId, Term,
};

/// A client request that only a leader can execute.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ClientRequest {
    /// Replicate a command.
    Propose(Bytes),
    /// Open a session.
    OpenSession {
        /// The session expires if it is unused for longer than this, measured in cluster time.
        timeout: Duration,
    },
    /// Close a session.
    CloseSession(SessionId),
    /// Replicate a command within a session. It takes effect at most once.
    ProposeIn(SessionCommand),
    /// Read the state.
    Read(ReadWay),
    /// Change the cluster configuration.
    Reconfigure(MembershipChange),
    /// Transfer the leadership to another server.
    Transfer(NodeId),
}

impl ClientRequest {
    /// Returns the length of the command in bytes, or 0 if there is none.
    pub fn command_bytes(&self) -> u64 {
        match self {
            Self::Propose(command) | Self::ProposeIn(SessionCommand { command, .. }) => command.len() as u64,
            Self::OpenSession { .. }
            | Self::CloseSession(_)
            | Self::Read(_)
            | Self::Reconfigure(_)
            | Self::Transfer(_) => 0,
        }
    }

    /// Returns the log entry content for the request, or `None` if the leader creates the entry
    /// itself or needs none.
    pub fn payload(&self) -> Option<Payload> {
        match self {
            Self::Propose(command) => Some(Payload::Command(command.clone())),
            Self::OpenSession { timeout } => Some(Payload::OpenSession { timeout: *timeout }),
            Self::CloseSession(session) => Some(Payload::CloseSession(*session)),
            Self::ProposeIn(command) => Some(Payload::SessionCommand(command.clone())),
            Self::Read(_) | Self::Reconfigure(_) | Self::Transfer(_) => None,
        }
    }
}

/// The client that waits for an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Caller {
    /// A client of this server.
    Here(ProposalId),
    /// A client of another server, which forwarded the request.
    At(RemoteCaller),
}

impl Caller {
    /// Returns the request ID. It is unique only within the server that the client called.
    pub fn id(self) -> ProposalId {
        match self {
            Self::Here(id) | Self::At(RemoteCaller { id, .. }) => id,
        }
    }

    /// Returns the server that forwarded the request, or `None` for a client of this server.
    pub fn remote_node(self) -> Option<NodeId> {
        match self {
            Self::Here(_) => None,
            Self::At(RemoteCaller { node, .. }) => Some(node),
        }
    }
}

/// A client of another server. The three fields together identify one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct RemoteCaller {
    /// Server that the client called.
    pub node: NodeId,
    /// Incarnation of that server. After a restart it no longer knows its earlier requests.
    pub incarnation: Incarnation,
    /// Request ID on that server.
    pub id: ProposalId,
}

/// A client request that a server forwards to the leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Forward {
    /// Incarnation of the sender.
    pub incarnation: Incarnation,
    /// Request ID on the sender.
    pub id: ProposalId,
    /// The request.
    pub request: ClientRequest,
}

/// The leader's answer to a forwarded request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct ForwardResponse {
    /// Incarnation of the server that forwarded the request.
    pub incarnation: Incarnation,
    /// Request ID on that server.
    pub id: ProposalId,
    /// Outcome of the request.
    pub outcome: ProposalOutcome,
}

/// The outcome of a client request, as far as the algorithm knows it.
///
/// `Appended` and `ReadAt` are not final. They name a log index, and the host must apply the log up to there
/// before it answers the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ProposalOutcome {
    /// The leader appended an entry at this position. The request succeeds if the entry that is
    /// applied at this index has this term. An entry of another term means that the request's entry
    /// was lost.
    Appended(LogPosition),
    /// The request was refused and has no effect.
    Refused(ProposalRefusal),
    /// The request was forwarded to a leader that has not answered. It may have taken effect, or
    /// may still do so.
    Unknown,
    /// Read index. The state can be read when all entries up to here are applied.
    ReadAt(LogIndex),
    /// The configuration change was refused.
    ChangeRefused(ChangeRefusal),
    /// The server has already joined under this ID, and the entry with the ID is committed.
    Joined(NodeId),
    /// The leader started the transfer. The next election shows whether it succeeded.
    TransferStarted,
    /// The leadership transfer was refused.
    TransferRefused(TransferRefusal),
}

/// How a server answers a read. Every way but `Local` is linearizable: the read sees all writes that
/// were acknowledged before (§8, thesis §6.4).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ReadWay {
    /// The leader appends an entry and serves the read when the entry is applied.
    Log,
    /// ReadIndex: the leader first exchanges heartbeats with a majority.
    #[default]
    Index,
    /// The leader relies on its lease. Without a valid lease, it does the same as for `Index`.
    Lease,
    /// Any server answers at once from the entries that it has applied. The answer can be stale.
    Local,
}

/// Why a request was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ProposalRefusal {
    /// The server is not the leader.
    NotLeader {
        /// The current leader, if the server knows it.
        leader: Option<NodeId>,
    },
    /// The leader is transferring its leadership.
    Transferring {
        /// The server that will become the leader.
        target: NodeId,
    },
    /// Too many entries are uncommitted. Without this limit, a cluster that can't keep up would run
    /// out of memory.
    TooMuchUncommitted {
        /// Weight of the uncommitted entries in bytes.
        weight: u64,
        /// Maximum weight in bytes.
        limit: u64,
    },
    /// The command is longer than the maximum.
    TooLong {
        /// Length of the command in bytes.
        bytes: u64,
        /// Maximum length in bytes.
        limit: u64,
    },
    /// The server that the client called was removed from the cluster.
    NotAMember,
    /// The follower that the client called can't serve a read, because its disk has no room for the leader's
    /// entries or snapshot. Only the host of a real server gives this reason.
    DiskFull,
    /// The follower that the client called has not received the entries that a read must see. Only the host of a
    /// real server gives this reason.
    Behind {
        /// The current leader.
        leader: NodeId,
    },
}

/// Why a configuration change was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ChangeRefusal {
    /// The server is not the leader.
    NotLeader {
        /// The current leader, if the server knows it.
        leader: Option<NodeId>,
    },
    /// The leader is transferring its leadership.
    Transferring {
        /// The server that will become the leader.
        target: NodeId,
    },
    /// The previous configuration change is not committed yet.
    UnderWay {
        /// Index of its entry.
        index: LogIndex,
    },
    /// The leader has not committed an entry of its own term yet.
    NothingCommitted {
        /// The leader's term.
        term: Term,
    },
    /// The server is not a member, or does not have the role that the change requires.
    NoSuchServer(NodeId),
    /// The cluster already has this configuration.
    NothingToChange,
    /// The new configuration would have no voters.
    NoVoters,
    /// The server would be both a voter and a learner.
    TwoPlaces(NodeId),
    /// All server IDs have been assigned.
    NoMoreIds,
    /// A new voter has not answered the leader for an election timeout, or has never answered it.
    /// Or the change would leave no running majority without this voter.
    NotAnswering {
        /// The voter.
        server: NodeId,
        /// Time since its last answer, in milliseconds.
        silent_ms: u64,
    },
    /// A new voter does not keep up with the leader's log. Or the change would leave no running majority
    /// without this voter, which stores no entries.
    LagsBehind {
        /// The voter.
        server: NodeId,
        /// Number of the leader's entries that are not known to be on its disk.
        entries: u64,
    },
}

impl fmt::Display for ChangeRefusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader { leader: Some(leader) } => {
                write!(formatter, "{leader} is the leader")
            }
            Self::NotLeader { leader: None } => formatter.write_str("it knows of no leader"),
            Self::Transferring { target } => {
                write!(formatter, "it is transferring its leadership to {target}")
            }
            Self::UnderWay { index } => write!(
                formatter,
                "the previous change, entry {index}, is not committed yet"
            ),
            Self::NothingCommitted { term } => {
                write!(formatter, "no entry of its term {term} is committed yet")
            }
            Self::NoSuchServer(id) => write!(formatter, "{id} is not a member that can be changed this way"),
            Self::NothingToChange => formatter.write_str("the configuration already is like this"),
            Self::NoVoters => formatter.write_str("a cluster needs at least one voter"),
            Self::TwoPlaces(id) => write!(formatter, "{id} can't be a voter and a learner at once"),
            Self::NoMoreIds => formatter.write_str("all server IDs are used up"),
            Self::NotAnswering { server, silent_ms: 0 } => write!(formatter, "{server} has not answered yet"),
            Self::NotAnswering { server, silent_ms } => {
                write!(formatter, "{server} has not answered for {silent_ms} ms")
            }
            Self::LagsBehind { server, entries: 0 } => write!(formatter, "{server} has no room for entries"),
            Self::LagsBehind { server, entries: 1 } => write!(formatter, "{server} is 1 entry behind"),
            Self::LagsBehind { server, entries } => write!(formatter, "{server} is {entries} entries behind"),
        }
    }
}

/// Why a leadership transfer was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum TransferRefusal {
    /// The server is not the leader.
    NotLeader {
        /// The current leader, if the server knows it.
        leader: Option<NodeId>,
    },
    /// The target is this leader itself, or is not a member of the cluster.
    NoSuchTarget,
    /// The target is not a voter in the latest configuration, so it can't become the leader.
    NoVote {
        /// The target.
        target: NodeId,
    },
    /// Another transfer is in progress.
    UnderWay {
        /// The server that will become the leader.
        target: NodeId,
    },
}

impl fmt::Display for TransferRefusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader { leader: Some(leader) } => {
                write!(formatter, "{leader} is the leader")
            }
            Self::NotLeader { leader: None } => formatter.write_str("it knows of no leader"),
            Self::NoSuchTarget => formatter.write_str("the target is not another member of the cluster"),
            Self::NoVote { target } => {
                write!(formatter, "{target} is not a voter in the latest configuration")
            }
            Self::UnderWay { target } => {
                write!(formatter, "it is already transferring its leadership to {target}")
            }
        }
    }
}
