//! Translation between the messages of programs and those of our servers.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::Log;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Configuration, ElectionOrigin, Envelope, InstallSnapshot,
    InstallSnapshotResponse, LogPosition, Message, NodeId, RequestVote, RequestVoteResponse, Round, Term,
};

use super::{MessageBody, Rpc};

/// The original text of a program's message, for a receiver that is a program, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::playground) struct RawProgramMessage {
    /// The message as the program wrote it.
    pub(super) text: Arc<str>,
    /// The request that it answers.
    pub(super) request: Option<MessageBody>,
    /// Term of that request.
    pub(super) request_term: Option<Term>,
}

/// Translates a message of our servers. Returns `None` for messages that the protocol does not
/// have.
pub(super) fn rpc_of(envelope: &Envelope) -> Option<Rpc> {
    let Envelope { from, term, .. } = *envelope;
    Some(match &envelope.message {
        Message::RequestVote(request) => Rpc::RequestVote {
            term,
            candidate: from,
            last: request.last,
        },
        Message::RequestVoteResponse(reply) => Rpc::RequestVoteResponse {
            term,
            vote_granted: *reply == RequestVoteResponse::Granted,
        },
        Message::AppendEntries(request) => Rpc::AppendEntries {
            term,
            leader: from,
            previous: request.previous,
            entries: request.entries.clone(),
            commit: request.commit,
        },
        Message::AppendEntriesResponse(reply) => Rpc::AppendEntriesResponse {
            term,
            success: matches!(reply, AppendEntriesResponse::Matched { .. }),
            conflict: match reply {
                AppendEntriesResponse::Diverged { hint, .. } => Some(hint.index.next()),
                AppendEntriesResponse::Matched { .. } | AppendEntriesResponse::StaleTerm => None,
            },
        },
        Message::InstallSnapshot(snapshot) => Rpc::InstallSnapshot {
            term,
            leader: from,
            last: snapshot.last,
            data: Arc::from(String::from_utf8_lossy(&snapshot.data)),
        },
        Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm) => {
            Rpc::InstallSnapshotResponse { term }
        }
        _ => return None,
    })
}

/// Translates a request of a program. `round` identifies it in the response.
pub(super) fn request_of(
    (from, to): (NodeId, NodeId),
    rpc: &Rpc,
    round: Round,
    configuration: &Arc<Configuration>,
) -> Option<Envelope> {
    let (term, message) = match rpc {
        Rpc::RequestVote { term, last, .. } => {
            let (last, origin) = (*last, ElectionOrigin::Timeout);
            (*term, Message::RequestVote(RequestVote { last, origin }))
        }
        Rpc::AppendEntries {
            term,
            previous,
            entries,
            commit,
            ..
        } => {
            let request = AppendEntries {
                previous: *previous,
                entries: entries.clone(),
                commit: *commit,
                round,
            };
            (*term, Message::AppendEntries(request))
        }
        Rpc::InstallSnapshot { term, last, data, .. } => {
            let request = InstallSnapshot {
                last: *last,
                configuration: Arc::clone(configuration),
                offset: 0,
                total: data.len() as u64,
                data: Bytes::copy_from_slice(data.as_bytes()),
                round,
            };
            (*term, Message::InstallSnapshot(request))
        }
        Rpc::RequestVoteResponse { .. }
        | Rpc::AppendEntriesResponse { .. }
        | Rpc::InstallSnapshotResponse { .. } => return None,
    };
    Some(Envelope {
        from,
        to,
        term,
        message,
    })
}

/// Translates a response of a program with this term and log. Returns `None` if it does not fit the
/// request.
pub(super) fn response_to(request: &Envelope, rpc: &Rpc, (own, log): (Term, &Log)) -> Option<Envelope> {
    let (term, message) = match (rpc, &request.message) {
        (Rpc::RequestVoteResponse { term, vote_granted }, Message::RequestVote(_)) => {
            let reply = if *vote_granted {
                RequestVoteResponse::Granted
            } else {
                RequestVoteResponse::Refused
            };
            (*term, Message::RequestVoteResponse(reply))
        }
        (Rpc::AppendEntriesResponse { term, success, .. }, Message::AppendEntries(append)) => {
            let reply = if *success {
                AppendEntriesResponse::Matched {
                    through: append.last_index(),
                    round: append.round,
                }
            } else if *term > request.term {
                AppendEntriesResponse::StaleTerm
            } else {
                AppendEntriesResponse::Diverged {
                    rejected: append.previous.index,
                    hint: hint(log, append.previous),
                    round: append.round,
                }
            };
            (*term, Message::AppendEntriesResponse(reply))
        }
        (Rpc::InstallSnapshotResponse { term }, Message::InstallSnapshot(_)) if *term > request.term => {
            let stale = InstallSnapshotResponse::StaleTerm;
            (*term, Message::InstallSnapshotResponse(stale))
        }
        (Rpc::InstallSnapshotResponse { term }, Message::InstallSnapshot(snapshot)) => {
            let (through, round) = (snapshot.last.index, snapshot.round);
            let reply = AppendEntriesResponse::Matched { through, round };
            (*term, Message::AppendEntriesResponse(reply))
        }
        _ => return None,
    };
    // Many programs fill in their term before they adopt that of the request.
    let term = if own >= request.term {
        term.max(request.term)
    } else {
        term
    };
    Some(Envelope {
        from: request.to,
        to: request.from,
        term,
        message,
    })
}

/// Returns the last entry before `rejected` that can still match.
fn hint(log: &Log, rejected: LogPosition) -> LogPosition {
    log.last_not_after(rejected.index.previous(), rejected.term)
}
