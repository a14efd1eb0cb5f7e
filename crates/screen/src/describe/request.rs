//! Describes client requests for the picture.

use raft_consensus::types::NodeId;
use raft_simulator::explain::RequestContent;
use raft_simulator::explain::story::TrackedRequest;
use raft_simulator::playground::{BarEnd, ClientBar};

/// Number of requests in the picture. Two show a write with its retry, or with a later read.
pub(crate) const SHOWN_REQUEST_COUNT: usize = 2;

/// Returns the server that got the latest attempt.
pub(crate) fn last_receiver(request: &ClientBar) -> Option<NodeId> {
    request.tries.last().map(|&(_, to)| to)
}

/// Describes what the client has sent, e.g. `x=1`, `#2 x+=a again` or `read x`.
pub(crate) fn describe_request(request: &ClientBar) -> String {
    if let Some(key) = key_of_read(request) {
        return format!("read {key}");
    }

    let serial_prefix = match request.serial {
        Some(serial) => format!("{serial} "),
        None => String::new(),
    };
    let is_repeated = request.is_repeated || request.tries.len() > 1;
    let repeat_suffix = if is_repeated { " again" } else { "" };
    format!("{serial_prefix}{}{repeat_suffix}", request.words)
}

/// Describes what the client has got back, e.g. `ok`, `x is 1` or `pending`.
pub(crate) fn describe_outcome(request: &ClientBar) -> String {
    match &request.end {
        BarEnd::Waiting => "pending".to_owned(),
        BarEnd::Refused(_) => "refused".to_owned(),
        BarEnd::Unknown(_) => "no answer".to_owned(),
        BarEnd::Answered { answer, .. } => match key_of_read(request) {
            Some(key) if answer.is_empty() => format!("{key} is empty"),
            Some(key) => format!("{key} is {answer}"),
            None if answer.is_empty() => "ok".to_owned(),
            None => answer.clone(),
        },
    }
}

/// True if a request in the Story and a request in the picture are the same write. The caller must
/// check that both were sent at the same time.
pub(crate) fn is_same_write(story_request: &TrackedRequest, request: &ClientBar) -> bool {
    let (RequestContent::Write(command) | RequestContent::InSession(command)) = &story_request.content else {
        return false;
    };

    let has_same_server = story_request.node.is_none() || story_request.node == last_receiver(request);
    // The Story abbreviates long commands.
    let has_same_command = match command.strip_suffix('…') {
        Some(prefix) => request.words.starts_with(prefix),
        None => request.words == *command,
    };
    has_same_server && has_same_command
}

/// Returns the key that a read asks for, e.g. `x` for `x?`, or `None` for a write.
fn key_of_read(request: &ClientBar) -> Option<&str> {
    let is_read = request.way.is_some();
    if is_read {
        request.words.strip_suffix('?')
    } else {
        None
    }
}
