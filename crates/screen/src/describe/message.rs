//! Short descriptions of messages in flight.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, ClientRequest, Entry, Forward, ForwardResponse, Gossip, InstallSnapshotResponse,
    LogIndex, Message, ProposalOutcome, RequestPreVoteResponse, RequestVoteResponse, VirtualTime,
};
use raft_play_files::__private::language;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, MessageId, MessageView, Whereabouts};

#[expect(deprecated, reason = "released paths stay")]
pub use crate::released::words::{label, state};

/// Describes the kind, the sender and the receiver: `append S3→S1`.
pub(crate) fn title(message: &MessageView, names: &ServerNames) -> String {
    let envelope = &message.envelope;
    format!(
        "{} {}→{}",
        kind(&envelope.message),
        names.of(envelope.from),
        names.of(envelope.to)
    )
}

/// Names a message as the paper does, with the result of a response: `AppendEntries accepted`. Typed commands
/// use [`kind`].
pub(crate) fn name(message: &Message) -> &'static str {
    let is_yes = message.result() == Some(true);
    match message {
        Message::RequestVote(_) => "RequestVote",
        Message::RequestVoteResponse(_) if is_yes => "Vote granted",
        Message::RequestVoteResponse(_) => "Vote denied",
        Message::RequestPreVote(_) => "PreVote",
        Message::RequestPreVoteResponse(_) if is_yes => "Pre-vote granted",
        Message::RequestPreVoteResponse(_) => "Pre-vote denied",
        Message::AppendEntries(request) if request.entries.is_empty() => "Heartbeat",
        Message::AppendEntries(_) => "AppendEntries",
        Message::AppendEntriesResponse(_) if is_yes => "AppendEntries accepted",
        Message::AppendEntriesResponse(_) => "AppendEntries rejected",
        Message::InstallSnapshot(_) => "InstallSnapshot",
        Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm) => "Snapshot rejected",
        Message::InstallSnapshotResponse(_) => "Snapshot received",
        Message::TimeoutNow(_) => "TimeoutNow",
        Message::Forward(_) => "Forwarded request",
        Message::ForwardResponse(_) => "Answer for a client",
        Message::Gossip(_) => "Addresses",
    }
}

/// Names the kind of a message in one or two words.
pub fn kind(message: &Message) -> &'static str {
    language::message_kind(message)
}

/// Returns what a message carries, in a word: `x=2`, `vote?`, `✓`, `✗`.
pub(crate) fn carried(message: &Message, name: impl Fn(LogIndex, &Entry) -> String) -> String {
    let word = match (message, message.result()) {
        (_, Some(true)) => "✓",
        (_, Some(false)) => "✗",
        (Message::RequestVote(_), _) => "vote?",
        (Message::RequestPreVote(_), _) => "pre-vote?",
        (Message::TimeoutNow(_), _) => "take over",
        (Message::AppendEntries(request), _) => {
            let mut texts = request.entries.iter().map(|(index, entry)| name(index, entry));
            let first = texts.next().filter(|text| text.chars().count() <= LETTERS);
            return match (request.entries.len(), first) {
                (0, _) => kind(message).to_owned(),
                (1, first) => first.unwrap_or_else(|| "1 entry".to_owned()),
                (count, _) => format!("{count} entries"),
            };
        }
        _ => kind(message),
    };
    word.to_owned()
}

/// Longer values on a message would hide its link.
pub(super) const LETTERS: usize = 8;

/// The letters of the messages, in the order of the legend.
pub const SIGNS: [(char, &str); 8] = [
    ('V', "vote"),
    ('A', "append"),
    ('P', "pre-vote"),
    ('S', "snapshot"),
    ('T', "transfer"),
    ('F', "request"),
    ('R', "read"),
    ('G', "gossip"),
];

/// Returns the letter of a message, and the result of a response.
pub fn letters(message: &Message) -> (char, Option<char>) {
    let letter = match message {
        Message::Forward(Forward {
            request: ClientRequest::Read(_),
            ..
        }) => 'R',
        Message::ForwardResponse(ForwardResponse {
            outcome: ProposalOutcome::ReadAt(_),
            ..
        }) => 'r',
        _ => message.kind().letter(),
    };
    (
        letter,
        message.result().map(|result| if result { '+' } else { '-' }),
    )
}

/// Summarizes the content of a message, except its term.
pub fn says(message: &Message) -> String {
    match message {
        Message::RequestVote(request) => format!("its log ends at entry {}", request.last),
        Message::RequestVoteResponse(RequestVoteResponse::Granted)
        | Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { .. }) => "yes".to_owned(),
        Message::RequestVoteResponse(RequestVoteResponse::Refused)
        | Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => "no".to_owned(),
        Message::RequestPreVote(request) => {
            format!(
                "for term {}, its log ends at entry {}",
                request.asked, request.last
            )
        }
        Message::TimeoutNow(request) => format!("take over, if your log ends at entry {}", request.last),
        Message::AppendEntries(request) => {
            let place = match request.previous.index {
                LogIndex::GENESIS => "at the start of the log".to_owned(),
                _ => format!("after entry {}", request.previous),
            };
            let after = format!("{place}, commit index {}", request.commit);
            if request.entries.is_empty() {
                return format!("no entries {after}");
            }
            let (first, last) = (request.entries.first_index(), request.entries.last_index());
            format!("{} {after}", run_of(first, last))
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            format!("has entries up to {through}")
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { rejected, .. }) => {
            format!("its log does not match at index {rejected}")
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm)
        | Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm) => {
            "its term is higher".to_owned()
        }
        Message::InstallSnapshot(piece) => format!(
            "bytes {}–{} of {} of the snapshot up to entry {}",
            piece.offset,
            piece.offset.saturating_add(piece.data.len() as u64),
            piece.total,
            piece.last
        ),
        Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { last, bytes, .. }) => {
            format!("has {bytes} bytes of the snapshot up to entry {last}")
        }
        Message::Forward(_) | Message::ForwardResponse(_) => "for a client".to_owned(),
        Message::Gossip(Gossip::Push(news) | Gossip::Reply(news)) => format!("{} addresses", news.len()),
    }
}

/// Describes where a message is: `in 3.2 ms`, `held, 3.2 ms left`, `at S2, frozen`.
pub(crate) fn whereabouts(message: &MessageView, now: VirtualTime, names: &ServerNames) -> String {
    match message.whereabouts {
        Whereabouts::OnTheWire => format!("in {}", millis(message.due.since(now))),
        Whereabouts::Held { since } => format!("held, {} left", millis(message.due.since(since))),
        Whereabouts::Arrived => format!("at {}, frozen", names.of(message.envelope.to)),
    }
}

/// Formats a short duration in milliseconds, with one decimal.
pub fn millis(duration: Duration) -> String {
    let tenths = (duration.as_micros() + 50) / 100;
    format!("{}.{} ms", tenths / 10, tenths % 10)
}

/// Returns the message with this ID if it is still in flight.
pub fn find(cluster: &ClusterView, id: MessageId) -> Option<&MessageView> {
    cluster.messages.iter().find(|message| message.id == id)
}

/// Formats a range of log indices: `entry 5`, or `entries 5–7`.
fn run_of(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        format!("entry {last}")
    } else {
        format!("entries {first}–{last}")
    }
}
