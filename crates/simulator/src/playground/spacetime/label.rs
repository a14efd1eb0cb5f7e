//! Labels of arrows: the letter that the screen uses for the message, and its most important value.

use raft_consensus::types::{AppendEntriesResponse, Envelope, LogIndex, Message};

/// Label of an arrow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ArrowLabel {
    pub(super) text: String,
    pub(super) kind: ArrowKind,
    /// Highest index that the message acknowledges.
    pub(super) matched: Option<LogIndex>,
}

/// Style of an arrow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArrowKind {
    /// A heartbeat or its response.
    Routine,
    /// A message of an election.
    Vote,
    /// A message with entries, or its response.
    Append,
    /// Any other message.
    Other,
}

/// Returns the label of a message. `acknowledged` is the highest index that its sender has acknowledged
/// before.
pub(super) fn label_message(envelope: &Envelope, acknowledged: Option<LogIndex>) -> ArrowLabel {
    let term = envelope.term;
    let label = |text: String, kind| ArrowLabel {
        text,
        kind,
        matched: None,
    };
    match &envelope.message {
        Message::RequestPreVote(request) => label(format!("P t{}", request.asked), ArrowKind::Vote),
        Message::RequestVote(_) => label(format!("V t{term}"), ArrowKind::Vote),
        Message::AppendEntries(request) if request.entries.is_empty() => {
            label(String::new(), ArrowKind::Routine)
        }
        Message::AppendEntries(request) => {
            let first = request.previous.index.next();
            let last = request.last_index();
            let range = if first == last {
                format!("A {first}")
            } else {
                format!("A {first}–{last}")
            };
            label(range, ArrowKind::Append)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            let answers_heartbeat = acknowledged.is_some_and(|acknowledged| acknowledged >= *through);
            let (text, kind) = if answers_heartbeat {
                (String::new(), ArrowKind::Routine)
            } else {
                (format!("a+ {through}"), ArrowKind::Append)
            };
            ArrowLabel {
                text,
                kind,
                matched: Some(*through),
            }
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { .. }) => {
            label("a−".to_owned(), ArrowKind::Append)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => {
            label(format!("a− t{term}"), ArrowKind::Append)
        }
        Message::ForwardResponse(_) => label("f".to_owned(), ArrowKind::Other),
        Message::Gossip(_) => label(String::new(), ArrowKind::Routine),
        message => {
            let sign = message
                .result()
                .map_or("", |is_success| if is_success { "+" } else { "−" });
            let kind = match message {
                Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => ArrowKind::Vote,
                _ => ArrowKind::Other,
            };
            label(format!("{}{sign}", message.kind().letter()), kind)
        }
    }
}
