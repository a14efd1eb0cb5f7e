//! Labels of arrows: the letter that the screen uses for the message, and its most important value.

use raft_consensus::types::{AppendEntriesResponse, Envelope, LogIndex, Message};

/// Label of an arrow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Label {
    pub(super) text: String,
    pub(super) kind: Kind,
    /// Highest index that the message acknowledges.
    pub(super) matched: Option<LogIndex>,
}

/// Style of an arrow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A heartbeat or its response.
    Routine,
    /// A message of an election.
    Vote,
    /// A message with entries, or its response.
    Append,
    /// Any other message.
    Other,
}

/// Returns the label of a message. `known` is the highest index that its sender acknowledged
/// before.
pub(super) fn label_of(envelope: &Envelope, known: Option<LogIndex>) -> Label {
    let term = envelope.term;
    let label = |text: String, kind| Label {
        text,
        kind,
        matched: None,
    };
    match &envelope.message {
        Message::RequestPreVote(request) => label(format!("P t{}", request.asked), Kind::Vote),
        Message::RequestVote(_) => label(format!("V t{term}"), Kind::Vote),
        Message::AppendEntries(request) if request.entries.is_empty() => label(String::new(), Kind::Routine),
        Message::AppendEntries(request) => {
            let first = request.previous.index.next();
            let last = request.last_index();
            let range = if first == last {
                format!("A {first}")
            } else {
                format!("A {first}–{last}")
            };
            label(range, Kind::Append)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => Label {
            matched: Some(*through),
            ..if known.is_some_and(|known| known >= *through) {
                label(String::new(), Kind::Routine)
            } else {
                label(format!("a+ {through}"), Kind::Append)
            }
        },
        Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { .. }) => {
            label("a−".to_owned(), Kind::Append)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => {
            label(format!("a− t{term}"), Kind::Append)
        }
        Message::ForwardResponse(_) => label("f".to_owned(), Kind::Other),
        Message::Gossip(_) => label(String::new(), Kind::Routine),
        message => {
            let result = message
                .result()
                .map_or("", |result| if result { "+" } else { "−" });
            let kind = match message {
                Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => Kind::Vote,
                _ => Kind::Other,
            };
            label(format!("{}{result}", message.kind().letter()), kind)
        }
    }
}
