//! Messages between servers (paper, Figure 2 and Figure 13).

use std::sync::Arc;

use bytes::Bytes;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{
    Configuration, Entries, Forward, ForwardResponse, Gossip, LogIndex, LogPosition, NodeId, ProposalOutcome,
    Round, Term,
};

/// A message with sender, recipient and term.
///
/// All messages carry the sender's term. So one place can apply the rule that servers adopt higher
/// terms (§5.1).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Envelope {
    /// ID of the sender.
    pub from: NodeId,
    /// ID of the recipient.
    pub to: NodeId,
    /// Current term of the sender.
    pub term: Term,
    /// Content of the message.
    pub message: Message,
}

/// Content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// PreVote request: a pre-candidate asks whether it could win an election (thesis §9.6).
    RequestPreVote(RequestPreVote),
    /// Response to a PreVote request.
    RequestPreVoteResponse(RequestPreVoteResponse),
    /// RequestVote RPC: a candidate asks for a vote (§5.2).
    RequestVote(RequestVote),
    /// Response to RequestVote.
    RequestVoteResponse(RequestVoteResponse),
    /// AppendEntries RPC: a leader replicates entries or sends a heartbeat (§5.3).
    AppendEntries(AppendEntries),
    /// Response to AppendEntries.
    AppendEntriesResponse(AppendEntriesResponse),
    /// InstallSnapshot RPC: a leader sends a chunk of its snapshot, because it has discarded
    /// entries that the follower needs (§7).
    InstallSnapshot(InstallSnapshot),
    /// Response to a chunk of a snapshot that is still incomplete.
    InstallSnapshotResponse(InstallSnapshotResponse),
    /// TimeoutNow request: a leader asks a follower to start an election immediately (thesis
    /// §3.10).
    TimeoutNow(TimeoutNow),
    /// A client request that a server forwards to the leader (thesis §6.2).
    Forward(Forward),
    /// Response to a forwarded request.
    ForwardResponse(ForwardResponse),
    /// Addresses of servers. Gossip is independent of terms and leaders.
    Gossip(Gossip),
}

/// PreVote request. Neither the sender nor the recipient changes its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct RequestPreVote {
    /// Term that the election would have.
    pub asked: Term,
    /// Last entry in the pre-candidate's log, for the up-to-date check (§5.4.1).
    pub last: LogPosition,
}

/// Response to a PreVote request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RequestPreVoteResponse {
    /// The sender would vote for the pre-candidate.
    Granted {
        /// Term from the request. The sender's own term can be lower.
        asked: Term,
    },
    /// The sender would not vote for the pre-candidate. The envelope contains the sender's term.
    Refused,
}

/// TimeoutNow request. It is valid only in the term and with the log for which it was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct TimeoutNow {
    /// Last entry in the leader's log. A follower whose log does not reach it must not start an
    /// election.
    pub last: LogPosition,
}

/// Arguments of RequestVote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RequestVote {
    /// Last entry in the candidate's log, for the up-to-date check (§5.4.1).
    pub last: LogPosition,
    /// Reason for the election.
    pub origin: ElectionOrigin,
}

/// Why a server starts an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ElectionOrigin {
    /// Its election timeout elapsed.
    Timeout,
    /// The leader transferred its leadership. Voters then accept the request even if they heard
    /// from that leader recently (thesis §4.2.3).
    Transfer,
}

/// Response to RequestVote. It belongs to the term in the envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RequestVoteResponse {
    /// The sender voted for the candidate.
    Granted,
    /// The sender did not vote for the candidate.
    Refused,
}

/// Arguments of AppendEntries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AppendEntries {
    /// The entry that precedes `entries`, for the consistency check (§5.3).
    #[doc(alias = "prevLogIndex")]
    pub previous: LogPosition,
    /// Entries to store. Empty in a heartbeat. The first one has the index after `previous`.
    pub entries: Entries,
    /// Commit index of the leader.
    #[doc(alias = "leaderCommit")]
    pub commit: LogIndex,
    /// The leader's latest round of heartbeats. A response to it proves that the follower still
    /// accepts this leader (thesis §6.4).
    pub round: Round,
}

impl AppendEntries {
    /// Returns the last index that the request covers. A follower that accepts the request has the
    /// same log as the leader up to there.
    pub fn last_index(&self) -> LogIndex {
        LogIndex::new(self.previous.index.number() + self.entries.len() as u64)
    }

    /// True if the entries directly follow `previous` and their indices do not overflow.
    pub fn is_contiguous(&self) -> bool {
        let previous = self.previous.index;
        let past_the_end = previous.checked_add(self.entries.len() as u64 + 1);
        past_the_end.is_some() && self.entries.first_index() == previous.next()
    }
}

/// Response to AppendEntries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AppendEntriesResponse {
    /// Success: the follower's log matches the leader's up to and including `through`.
    Matched {
        /// Match index. All entries up to here are on the follower's disk.
        through: LogIndex,
        /// Round from the request.
        round: Round,
    },
    /// The consistency check failed.
    Diverged {
        /// Index at which the check failed. This is `previous` of the request.
        rejected: LogIndex,
        /// The last entry of the follower that can still match. Its index is at most `rejected`,
        /// and its term is at most that of `previous`.
        hint: LogPosition,
        /// Round from the request.
        round: Round,
    },
    /// The request is from an earlier term. The envelope contains the current one.
    ///
    /// A follower also sends this in the leader's own term, as a sign of life while a long message arrives.
    StaleTerm,
}

/// Arguments of InstallSnapshot (paper, Figure 13). A request without data is a heartbeat. It also
/// asks how much the follower has received.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct InstallSnapshot {
    /// Last entry that the snapshot covers.
    pub last: LogPosition,
    /// Configuration in force at that entry.
    pub configuration: Arc<Configuration>,
    /// Position of the chunk in the snapshot, in bytes.
    pub offset: u64,
    /// Size of the whole snapshot in bytes. The chunk that ends here is the last one.
    pub total: u64,
    /// The chunk.
    pub data: Bytes,
    /// The leader's latest round of heartbeats.
    pub round: Round,
}

impl InstallSnapshot {
    /// Returns the position after the chunk in bytes, or `None` if it is past the end of the
    /// snapshot.
    pub fn end(&self) -> Option<u64> {
        let end = self.offset.checked_add(self.data.len() as u64);
        end.filter(|end| *end <= self.total)
    }
}

/// Response to a chunk of a snapshot.
///
/// When the snapshot is complete and on disk, the follower sends [`AppendEntriesResponse::Matched`]
/// instead. It does the same if it does not need the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum InstallSnapshotResponse {
    /// The follower has received part of the snapshot. This part is not durable yet.
    Received {
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Number of bytes received, from the start of the snapshot.
        bytes: u64,
        /// Round from the request.
        round: Round,
    },
    /// The request is from an earlier term. The envelope contains the current one.
    StaleTerm,
}

/// Kind of a message, without its content. The simulator uses it in the key for a message's random values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum MessageKind {
    /// [`Message::RequestVote`].
    RequestVote,
    /// [`Message::RequestVoteResponse`].
    RequestVoteResponse,
    /// [`Message::AppendEntries`] with entries.
    Append,
    /// [`Message::AppendEntries`] without entries.
    Heartbeat,
    /// [`Message::AppendEntriesResponse`].
    AppendEntriesResponse,
    /// [`Message::RequestPreVote`].
    RequestPreVote,
    /// [`Message::RequestPreVoteResponse`].
    RequestPreVoteResponse,
    /// [`Message::TimeoutNow`].
    TimeoutNow,
    /// [`Message::Forward`].
    Forward,
    /// [`Message::ForwardResponse`].
    ForwardResponse,
    /// [`Gossip::Push`].
    Gossip,
    /// [`Gossip::Reply`].
    GossipReply,
    /// [`Message::InstallSnapshot`].
    InstallSnapshot,
    /// [`Message::InstallSnapshotResponse`].
    InstallSnapshotResponse,
}

impl MessageKind {
    /// Returns the name for sentences, and the letter for diagrams. Requests have capital letters,
    /// and responses have small ones.
    const fn name_and_diagram_letter(self) -> (&'static str, char) {
        match self {
            Self::RequestVote => ("vote request", 'V'),
            Self::RequestVoteResponse => ("vote", 'v'),
            Self::Append => ("AppendEntries", 'A'),
            Self::Heartbeat => ("heartbeat", 'A'),
            Self::AppendEntriesResponse => ("reply", 'a'),
            Self::RequestPreVote => ("pre-vote request", 'P'),
            Self::RequestPreVoteResponse => ("pre-vote", 'p'),
            Self::InstallSnapshot => ("snapshot chunk", 'S'),
            Self::InstallSnapshotResponse => ("snapshot response", 's'),
            Self::TimeoutNow => ("transfer request", 'T'),
            Self::Forward => ("forwarded request", 'F'),
            Self::ForwardResponse => ("forwarded answer", 'f'),
            Self::Gossip => ("gossip", 'G'),
            Self::GossipReply => ("gossip response", 'g'),
        }
    }

    /// Returns the name for sentences, for example `vote request`.
    pub const fn name(self) -> &'static str {
        self.name_and_diagram_letter().0
    }

    /// Returns the letter for diagrams. Requests have capital letters, and responses have small
    /// ones.
    pub const fn letter(self) -> char {
        self.name_and_diagram_letter().1
    }
}

impl Message {
    /// Returns the result of a response: true if the sender did what the request asked for. `None`
    /// if the message is not a response. Gossip has no result.
    pub const fn result(&self) -> Option<bool> {
        match self {
            Self::RequestPreVoteResponse(response) => {
                Some(matches!(response, RequestPreVoteResponse::Granted { .. }))
            }
            Self::RequestVoteResponse(response) => Some(matches!(response, RequestVoteResponse::Granted)),
            Self::AppendEntriesResponse(response) => {
                Some(matches!(response, AppendEntriesResponse::Matched { .. }))
            }
            Self::InstallSnapshotResponse(response) => {
                Some(matches!(response, InstallSnapshotResponse::Received { .. }))
            }
            Self::ForwardResponse(response) => {
                let outcome = &response.outcome;
                Some(matches!(
                    outcome,
                    ProposalOutcome::Appended(_)
                        | ProposalOutcome::ReadAt(_)
                        | ProposalOutcome::Joined(_)
                        | ProposalOutcome::TransferStarted
                ))
            }
            Self::RequestPreVote(_)
            | Self::RequestVote(_)
            | Self::AppendEntries(_)
            | Self::InstallSnapshot(_)
            | Self::TimeoutNow(_)
            | Self::Forward(_)
            | Self::Gossip(_) => None,
        }
    }

    /// True for messages that servers send regularly: heartbeats and gossip.
    pub fn is_periodic(&self) -> bool {
        match self {
            Self::AppendEntries(request) => request.entries.is_empty(),
            Self::InstallSnapshot(request) => request.data.is_empty(),
            Self::Gossip(_) => true,
            _ => false,
        }
    }

    /// Returns the kind of this message.
    pub fn kind(&self) -> MessageKind {
        match self {
            Self::RequestVote(_) => MessageKind::RequestVote,
            Self::RequestVoteResponse(_) => MessageKind::RequestVoteResponse,
            Self::AppendEntries(request) if request.entries.is_empty() => MessageKind::Heartbeat,
            Self::AppendEntries(_) => MessageKind::Append,
            Self::AppendEntriesResponse(_) => MessageKind::AppendEntriesResponse,
            Self::InstallSnapshot(_) => MessageKind::InstallSnapshot,
            Self::InstallSnapshotResponse(_) => MessageKind::InstallSnapshotResponse,
            Self::RequestPreVote(_) => MessageKind::RequestPreVote,
            Self::RequestPreVoteResponse(_) => MessageKind::RequestPreVoteResponse,
            Self::TimeoutNow(_) => MessageKind::TimeoutNow,
            Self::Forward(_) => MessageKind::Forward,
            Self::ForwardResponse(_) => MessageKind::ForwardResponse,
            Self::Gossip(Gossip::Push(_)) => MessageKind::Gossip,
            Self::Gossip(Gossip::Reply(_)) => MessageKind::GossipReply,
        }
    }
}
