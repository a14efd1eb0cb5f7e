//! Messages in flight.

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, ClusterId, ElectionOrigin, Entries, Forward, ForwardResponse,
    Gossip, InstallSnapshot, InstallSnapshotResponse, LogIndex, LogPosition, Message, NodeId, RequestPreVote,
    RequestPreVoteResponse, RequestVote, RequestVoteResponse, Round, RouteNews, Term, TimeoutNow,
};
use serde::{Deserialize, Serialize};

use super::{ConfigurationFile, ENTRIES_MOST, EntryFile, MANY};
use crate::save::from_file::{SaveProblem, configuration_of, ensure, entries_of};
use crate::save::scalar::{List, Seconds, TextOrBytes, is_default, plain};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Message", deny_unknown_fields)]
pub(in crate::save) struct MessageFile {
    /// By default the next number.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) id: Option<u64>,
    /// The sender.
    #[serde(alias = "candidateId", alias = "leaderId")]
    pub(in crate::save) from: NodeId,
    /// The receiver.
    pub(in crate::save) to: NodeId,
    /// The sender's term when the message was sent. By default its current one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) term: Option<Term>,
    /// Time of sending. By default now.
    #[serde(default, skip_serializing_if = "is_default", serialize_with = "plain")]
    pub(in crate::save) sent: Option<Seconds>,
    /// Time of arrival. By default the earliest possible one.
    #[serde(default, skip_serializing_if = "is_default", serialize_with = "plain")]
    pub(in crate::save) due: Option<Seconds>,
    /// Order among the events of that time. By default last.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) order: Option<u64>,
    /// Time since when the message is held. A held message is not scheduled.
    #[serde(default, skip_serializing_if = "is_default", serialize_with = "plain")]
    pub(in crate::save) held: Option<Seconds>,
    /// The sender's cluster, if it is another one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) cluster: Option<ClusterId>,
    /// Kind and content of the message.
    pub(in crate::save) says: MessageContentFile,
}

/// Content of a message. People can also write the names of Figure 2, as in the drill.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Words", deny_unknown_fields)]
pub(in crate::save) enum MessageContentFile {
    #[serde(alias = "RequestVote")]
    VoteRequest {
        #[serde(default, serialize_with = "plain")]
        last: Option<LogPosition>,
        #[serde(default, skip_serializing, rename = "lastLogIndex")]
        last_index: Option<LogIndex>,
        #[serde(default, skip_serializing, rename = "lastLogTerm")]
        last_term: Option<Term>,
        /// True if the election is part of a leadership transfer.
        #[serde(default, skip_serializing_if = "is_default")]
        transfer: bool,
    },
    PreVoteRequest(RequestPreVote),
    PreVoteGranted {
        asked: Term,
    },
    PreVoteRefused,
    TimeoutNow(TimeoutNow),
    VoteGranted,
    VoteRefused,
    #[serde(skip_serializing, alias = "RequestVoteResponse")]
    RequestVoteReply {
        #[serde(rename = "voteGranted")]
        is_granted: bool,
    },
    #[serde(alias = "AppendEntries")]
    Append {
        #[serde(default, serialize_with = "plain")]
        previous: Option<LogPosition>,
        #[serde(default, skip_serializing, rename = "prevLogIndex")]
        previous_index: Option<LogIndex>,
        #[serde(default, skip_serializing, rename = "prevLogTerm")]
        previous_term: Option<Term>,
        #[serde(default, skip_serializing_if = "is_default")]
        entries: List<EntryFile, ENTRIES_MOST>,
        #[serde(default, alias = "leaderCommit")]
        commit: LogIndex,
        /// The leader's latest round of heartbeats.
        #[serde(default, skip_serializing_if = "is_default")]
        round: Round,
    },
    Matched {
        through: LogIndex,
        #[serde(default, skip_serializing_if = "is_default")]
        round: Round,
    },
    Diverged {
        rejected: LogIndex,
        hint: LogPosition,
        #[serde(default, skip_serializing_if = "is_default")]
        round: Round,
    },
    /// `previous` and `sent` describe the request: its `prevLogIndex`, and the number of its entries.
    #[serde(skip_serializing, alias = "AppendEntriesResponse")]
    AppendEntriesReply {
        success: bool,
        #[serde(rename = "prevLogIndex")]
        previous: u64,
        sent: u64,
    },
    StaleTerm,
    Forward(Forward),
    ForwardReply(ForwardResponse),
    /// Addresses of the sender and of other nodes.
    Gossip(List<RouteNews, MANY>),
    /// Addresses that the receiver did not know.
    GossipReply(List<RouteNews, MANY>),
    Piece {
        last: LogPosition,
        members: ConfigurationFile,
        #[serde(default, skip_serializing_if = "is_default")]
        offset: u64,
        /// Size of the whole snapshot, in bytes.
        total: u64,
        data: TextOrBytes,
        #[serde(default, skip_serializing_if = "is_default")]
        round: Round,
    },
    /// Number of bytes of a snapshot that the follower has.
    Received {
        last: LogPosition,
        bytes: u64,
        #[serde(default, skip_serializing_if = "is_default")]
        round: Round,
    },
    StaleSnapshot,
}

impl From<&Message> for MessageContentFile {
    fn from(message: &Message) -> Self {
        match message.clone() {
            Message::RequestVote(RequestVote { last, origin }) => Self::VoteRequest {
                last: Some(last),
                last_index: None,
                last_term: None,
                transfer: origin == ElectionOrigin::Transfer,
            },
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => Self::VoteGranted,
            Message::RequestVoteResponse(RequestVoteResponse::Refused) => Self::VoteRefused,
            Message::RequestPreVote(request) => Self::PreVoteRequest(request),
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked }) => {
                Self::PreVoteGranted { asked }
            }
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => Self::PreVoteRefused,
            Message::TimeoutNow(request) => Self::TimeoutNow(request),
            Message::AppendEntries(request) => Self::Append {
                previous: Some(request.previous),
                previous_index: None,
                previous_term: None,
                entries: request.entries.as_slice().iter().map(EntryFile::from).collect(),
                commit: request.commit,
                round: request.round,
            },
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, round }) => {
                Self::Matched { through, round }
            }
            Message::AppendEntriesResponse(AppendEntriesResponse::Diverged {
                rejected,
                hint,
                round,
            }) => Self::Diverged {
                rejected,
                hint,
                round,
            },
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => Self::StaleTerm,
            Message::InstallSnapshot(chunk) => Self::Piece {
                last: chunk.last,
                members: (&*chunk.configuration).into(),
                offset: chunk.offset,
                total: chunk.total,
                data: TextOrBytes(chunk.data),
                round: chunk.round,
            },
            Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { last, bytes, round }) => {
                Self::Received { last, bytes, round }
            }
            Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm) => Self::StaleSnapshot,
            Message::Forward(forward) => Self::Forward(forward),
            Message::ForwardResponse(response) => Self::ForwardReply(response),
            Message::Gossip(Gossip::Push(news)) => Self::Gossip(List(news)),
            Message::Gossip(Gossip::Reply(news)) => Self::GossipReply(List(news)),
        }
    }
}

impl MessageContentFile {
    /// Returns the content of a message that was sent in `term`.
    pub(in crate::save) fn message(self, term: Term) -> Result<Message, SaveProblem> {
        Ok(match self {
            Self::VoteRequest {
                last,
                last_index,
                last_term,
                transfer,
            } => {
                let last = position_of(
                    last,
                    last_index,
                    last_term,
                    "`last`, or lastLogIndex and lastLogTerm",
                )?;
                let origins = [ElectionOrigin::Timeout, ElectionOrigin::Transfer];
                let origin = origins[usize::from(transfer)];
                Message::RequestVote(RequestVote { last, origin })
            }
            Self::VoteGranted | Self::RequestVoteReply { is_granted: true } => {
                Message::RequestVoteResponse(RequestVoteResponse::Granted)
            }
            Self::VoteRefused | Self::RequestVoteReply { is_granted: false } => {
                Message::RequestVoteResponse(RequestVoteResponse::Refused)
            }
            Self::PreVoteRequest(request) => Message::RequestPreVote(request),
            Self::PreVoteGranted { asked } => {
                Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked })
            }
            Self::PreVoteRefused => Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused),
            Self::TimeoutNow(request) => Message::TimeoutNow(request),
            Self::Append {
                previous,
                previous_index,
                previous_term,
                entries,
                commit,
                round,
            } => {
                let forms = "`previous`, or prevLogIndex and prevLogTerm";
                let previous = position_of(previous, previous_index, previous_term, forms)?;
                Message::AppendEntries(AppendEntries {
                    previous,
                    entries: entries_up_to(term, entries, previous)?,
                    commit,
                    round,
                })
            }
            Self::AppendEntriesReply {
                success,
                previous,
                sent,
            } => append_reply(success, previous, sent),
            Self::Matched { through, round } => {
                Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, round })
            }
            Self::Diverged {
                rejected,
                hint,
                round,
            } => Message::AppendEntriesResponse(AppendEntriesResponse::Diverged {
                rejected,
                hint,
                round,
            }),
            Self::StaleTerm => Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm),
            Self::Piece {
                last,
                members,
                offset,
                total,
                data: TextOrBytes(data),
                round,
            } => Message::InstallSnapshot(InstallSnapshot {
                last,
                configuration: configuration_of(&members)?.into(),
                offset,
                total,
                data,
                round,
            }),
            Self::Received { last, bytes, round } => {
                Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { last, bytes, round })
            }
            Self::StaleSnapshot => Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm),
            Self::Forward(forward) => Message::Forward(forward),
            Self::ForwardReply(response) => Message::ForwardResponse(response),
            Self::Gossip(List(news)) => Message::Gossip(Gossip::Push(news)),
            Self::GossipReply(List(news)) => Message::Gossip(Gossip::Reply(news)),
        })
    }
}

/// Returns a position that is written either as one field or as two. `forms` names these.
fn position_of(
    whole: Option<LogPosition>,
    index: Option<LogIndex>,
    term: Option<Term>,
    forms: &str,
) -> Result<LogPosition, SaveProblem> {
    match (whole, index, term) {
        (Some(position), None, None) => Ok(position),
        (None, Some(index), Some(term)) => Ok(LogPosition { term, index }),
        _ => Err(SaveProblem(format!("it needs either {forms}"))),
    }
}

/// Returns the entries of a message that was sent in `term`.
fn entries_up_to(
    term: Term,
    entries: List<EntryFile, ENTRIES_MOST>,
    previous: LogPosition,
) -> Result<Entries, SaveProblem> {
    let entries = entries_of(entries, previous)?;
    let last = entries.last_position().unwrap_or(previous).term;
    ensure(
        last <= term,
        format!("it carries an entry of term {last}, later than its own"),
    )?;
    Ok(entries)
}

/// Returns the reply of Figure 2 to a request with `sent` entries after the index `previous`.
fn append_reply(is_success: bool, previous: u64, sent: u64) -> Message {
    let round = Round::default();
    Message::AppendEntriesResponse(if is_success {
        let through = LogIndex::new(previous.saturating_add(sent));
        AppendEntriesResponse::Matched { through, round }
    } else {
        // Such a reply has no hint, and all logs agree before their first entry.
        AppendEntriesResponse::Diverged {
            rejected: LogIndex::new(previous),
            hint: LogPosition::GENESIS,
            round,
        }
    })
}
