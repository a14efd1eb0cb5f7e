//! The requests of clients in the picture.

use raft_consensus::types::NodeId;
use raft_simulator::__private::explain::RequestContent;
use raft_simulator::__private::story::TrackedRequest;
use raft_simulator::playground::{BarEnd, ClientBar};

/// Number of requests in the picture. Two show a write with its retry, or with a later read.
pub(crate) const SHOWN: usize = 2;

/// Returns the server that got the latest attempt.
pub(crate) fn receiver(request: &ClientBar) -> Option<NodeId> {
    request.tries.last().map(|&(_, to)| to)
}

/// Describes what the client has sent: `x=1`, `#2 x+=a again` or `read x`.
pub(crate) fn sent(request: &ClientBar) -> String {
    if let Some(key) = key(request) {
        return format!("read {key}");
    }
    let serial = request
        .serial
        .map(|serial| format!("{serial} "))
        .unwrap_or_default();
    let is_repeated = request.is_repeated || request.tries.len() > 1;
    let again = if is_repeated { " again" } else { "" };
    format!("{serial}{}{again}", request.words)
}

/// Describes what the client has got: `ok`, `x is 1`, `pending`.
pub(crate) fn outcome(request: &ClientBar) -> String {
    match (&request.end, key(request)) {
        (BarEnd::Waiting, _) => "pending".to_owned(),
        (BarEnd::Refused(_), _) => "refused".to_owned(),
        (BarEnd::Unknown(_), _) => "no answer".to_owned(),
        (BarEnd::Answered { answer, .. }, None) if answer.is_empty() => "ok".to_owned(),
        (BarEnd::Answered { answer, .. }, None) => answer.clone(),
        (BarEnd::Answered { answer, .. }, Some(key)) if answer.is_empty() => format!("{key} is empty"),
        (BarEnd::Answered { answer, .. }, Some(key)) => format!("{key} is {answer}"),
    }
}

/// True if a request of the Story is this one, given that both were sent at the same time.
pub(crate) fn is_same_write(told: &TrackedRequest, request: &ClientBar) -> bool {
    let is_named = |name: &str| match name.strip_suffix('…') {
        Some(beginning) => request.words.starts_with(beginning),
        None => request.words == name,
    };
    let has_same_server = told.node.is_none() || told.node == receiver(request);
    has_same_server
        && matches!(&told.content, RequestContent::Write(name) | RequestContent::InSession(name) if is_named(name))
}

/// Returns the key of a read, or `None` for a write.
fn key(request: &ClientBar) -> Option<&str> {
    request.way.and(request.words.strip_suffix('?'))
}
