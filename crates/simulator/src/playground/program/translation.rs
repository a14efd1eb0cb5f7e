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
pub(super) fn to_rpc(envelope: &Envelope) -> Option<Rpc> {
    let Envelope { from, term, .. } = *envelope;
    Some(match &envelope.message {
        Message::RequestVote(request) => Rpc::RequestVote {
            term,
            candidate: from,
            last: request.last,
        },
        Message::RequestVoteResponse(response) => Rpc::RequestVoteResponse {
            term,
            vote_granted: *response == RequestVoteResponse::Granted,
        },
        Message::AppendEntries(request) => Rpc::AppendEntries {
            term,
            leader: from,
            previous: request.previous,
            entries: request.entries.clone(),
            commit: request.commit,
        },
        Message::AppendEntriesResponse(response) => Rpc::AppendEntriesResponse {
            term,
            success: matches!(response, AppendEntriesResponse::Matched { .. }),
            conflict: match response {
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

/// Translates a request of a program. `round` identifies it in the response. Returns `None` if `rpc` is a
/// response.
pub(super) fn to_request_envelope(
    from: NodeId,
    to: NodeId,
    rpc: &Rpc,
    round: Round,
    configuration: &Arc<Configuration>,
) -> Option<Envelope> {
    let (term, message) = match rpc {
        Rpc::RequestVote { term, last, .. } => {
            let request = RequestVote {
                last: *last,
                origin: ElectionOrigin::Timeout,
            };
            (*term, Message::RequestVote(request))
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

/// Translates a program's response to `request`. `current_term` and `log` are the program's. Returns `None`
/// if the kind of the response does not fit the request.
pub(super) fn to_response_envelope(
    request: &Envelope,
    rpc: &Rpc,
    current_term: Term,
    log: &Log,
) -> Option<Envelope> {
    let (term, message) = match (rpc, &request.message) {
        (Rpc::RequestVoteResponse { term, vote_granted }, Message::RequestVote(_)) => {
            let response = if *vote_granted {
                RequestVoteResponse::Granted
            } else {
                RequestVoteResponse::Refused
            };
            (*term, Message::RequestVoteResponse(response))
        }
        (Rpc::AppendEntriesResponse { term, success, .. }, Message::AppendEntries(append)) => {
            let response = if *success {
                AppendEntriesResponse::Matched {
                    through: append.last_index(),
                    round: append.round,
                }
            } else if *term > request.term {
                AppendEntriesResponse::StaleTerm
            } else {
                AppendEntriesResponse::Diverged {
                    rejected: append.previous.index,
                    hint: conflict_hint(log, append.previous),
                    round: append.round,
                }
            };
            (*term, Message::AppendEntriesResponse(response))
        }
        (Rpc::InstallSnapshotResponse { term }, Message::InstallSnapshot(_)) if *term > request.term => {
            let stale = InstallSnapshotResponse::StaleTerm;
            (*term, Message::InstallSnapshotResponse(stale))
        }
        (Rpc::InstallSnapshotResponse { term }, Message::InstallSnapshot(snapshot)) => {
            // Our servers confirm a whole snapshot like entries.
            let response = AppendEntriesResponse::Matched {
                through: snapshot.last.index,
                round: snapshot.round,
            };
            (*term, Message::AppendEntriesResponse(response))
        }
        _ => return None,
    };

    // Many programs fill in their term before they adopt that of the request. Correct such a response.
    let has_adopted_request_term = current_term >= request.term;
    let term = if has_adopted_request_term {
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
fn conflict_hint(log: &Log, rejected: LogPosition) -> LogPosition {
    log.last_not_after(rejected.index.previous(), rejected.term)
}
