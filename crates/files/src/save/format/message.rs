//! Messages in flight.

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, ClusterId, ElectionOrigin, Forward, ForwardResponse, Gossip,
    InstallSnapshot, InstallSnapshotResponse, LogIndex, LogPosition, Message, NodeId, RequestPreVote,
    RequestPreVoteResponse, RequestVote, RequestVoteResponse, Round, RouteNews, Term, TimeoutNow,
};
use serde::{Deserialize, Serialize};

use super::{ConfigurationFile, ENTRIES_MAX, EntryFile, LIST_LENGTH_MAX};
use crate::save::from_file::{SaveProblem, build_configuration, build_entries, check_order_of_terms, ensure};
use crate::save::scalar::{List, Seconds, TextOrBytes, is_default, serialize_without_some};

/// A message in flight, with its sender, receiver and timing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Message", deny_unknown_fields)]
pub(in crate::save) struct MessageFile {
    /// Message ID. By default the next unused one.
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
    #[serde(
        default,
        skip_serializing_if = "is_default",
        serialize_with = "serialize_without_some"
    )]
    pub(in crate::save) sent: Option<Seconds>,
    /// Time of arrival. By default the earliest possible one.
    #[serde(
        default,
        skip_serializing_if = "is_default",
        serialize_with = "serialize_without_some"
    )]
    pub(in crate::save) due: Option<Seconds>,
    /// Order among the events of that time. By default last.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) order: Option<u64>,
    /// Time at which the message was put on hold. A held message is not scheduled.
    #[serde(
        default,
        skip_serializing_if = "is_default",
        serialize_with = "serialize_without_some"
    )]
    pub(in crate::save) held: Option<Seconds>,
    /// The sender's cluster ID, if it is not the simulated cluster's.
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
        #[serde(default, serialize_with = "serialize_without_some")]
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
        #[serde(default, serialize_with = "serialize_without_some")]
        previous: Option<LogPosition>,
        #[serde(default, skip_serializing, rename = "prevLogIndex")]
        previous_index: Option<LogIndex>,
        #[serde(default, skip_serializing, rename = "prevLogTerm")]
        previous_term: Option<Term>,
        #[serde(default, skip_serializing_if = "is_default")]
        entries: List<EntryFile, ENTRIES_MAX>,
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
    /// Addresses of the sender and of other servers.
    Gossip(List<RouteNews, LIST_LENGTH_MAX>),
    /// Addresses that the receiver did not know.
    GossipReply(List<RouteNews, LIST_LENGTH_MAX>),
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
    /// Validates the content and converts it to a Raft message that was sent in `term`. If it is
    /// hand-written, entries that only a broken rule can produce are a mistake.
    pub(in crate::save) fn into_message(
        self,
        term: Term,
        is_hand_written: bool,
    ) -> Result<Message, SaveProblem> {
        Ok(match self {
            Self::VoteRequest {
                last,
                last_index,
                last_term,
                transfer,
            } => {
                let field_names = "`last`, or lastLogIndex and lastLogTerm";
                let last = resolve_log_position(last, last_index, last_term, field_names)?;
                let origin = if transfer {
                    ElectionOrigin::Transfer
                } else {
                    ElectionOrigin::Timeout
                };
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
                let field_names = "`previous`, or prevLogIndex and prevLogTerm";
                let previous = resolve_log_position(previous, previous_index, previous_term, field_names)?;
                if is_hand_written {
                    check_terms_of_message_entries(term, &entries, previous)?;
                }
                Message::AppendEntries(AppendEntries {
                    previous,
                    entries: build_entries(entries, previous)?,
                    commit,
                    round,
                })
            }
            Self::AppendEntriesReply {
                success,
                previous,
                sent,
            } => build_figure_2_append_response(success, previous, sent),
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
                configuration: build_configuration(&members)?.into(),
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

/// Returns a log position that is written either as one field, or as separate index and term
/// fields. `field_names` describes both notations for the error message.
fn resolve_log_position(
    position: Option<LogPosition>,
    index: Option<LogIndex>,
    term: Option<Term>,
    field_names: &str,
) -> Result<LogPosition, SaveProblem> {
    match (position, index, term) {
        (Some(position), None, None) => Ok(position),
        (None, Some(index), Some(term)) => Ok(LogPosition { term, index }),
        _ => Err(SaveProblem(format!("it needs either {field_names}"))),
    }
}

/// Checks that the entries of an AppendEntries request are in order, and that none is from a later
/// term than the request.
fn check_terms_of_message_entries(
    message_term: Term,
    entries: &[EntryFile],
    previous: LogPosition,
) -> Result<(), SaveProblem> {
    check_order_of_terms(entries, previous)?;

    let last_term = entries.last().map_or(previous.term, |entry| entry.term);
    ensure(
        last_term <= message_term,
        format!("it carries an entry of term {last_term}, later than its own"),
    )
}

/// Converts Figure 2's `success` flag to a full AppendEntries response. The request had
/// `entry_count` entries after `previous_index`.
fn build_figure_2_append_response(is_success: bool, previous_index: u64, entry_count: u64) -> Message {
    let round = Round::default();
    let response = if is_success {
        let through = LogIndex::new(previous_index.saturating_add(entry_count));
        AppendEntriesResponse::Matched { through, round }
    } else {
        // Figure 2 has no hint. Genesis is always a valid one, because all logs agree there.
        AppendEntriesResponse::Diverged {
            rejected: LogIndex::new(previous_index),
            hint: LogPosition::GENESIS,
            round,
        }
    };
    Message::AppendEntriesResponse(response)
}
