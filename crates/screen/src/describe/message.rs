//! Short descriptions of messages in flight.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, Entry, Gossip, InstallSnapshotResponse, LogIndex, Message, RequestPreVoteResponse,
    RequestVoteResponse, VirtualTime,
};
use raft_play_files::language;
use raft_simulator::explain::phrases::format_entry_range;
use raft_simulator::playground::{ClusterView, MessageId, MessageView, ServerNames, Whereabouts};

/// Maximum length of an entry in a message's label. A longer label would hide the link.
pub(super) const MAX_LABEL_LENGTH: usize = 8;

/// Formats the kind, the sender and the receiver of a message, e.g. `append S3→S1`.
pub(crate) fn format_kind_and_route(message: &MessageView, names: &ServerNames) -> String {
    let envelope = &message.envelope;
    format!(
        "{} {}→{}",
        kind(&envelope.message),
        names.of(envelope.from),
        names.of(envelope.to)
    )
}

/// Names a message as the paper does, with the result if it is a response, e.g.
/// `AppendEntries accepted`. Typed commands use [`kind`] instead.
pub(crate) fn display_name(message: &Message) -> &'static str {
    let is_success = message.result() == Some(true);
    match message {
        Message::RequestVote(_) => "RequestVote",
        Message::RequestVoteResponse(_) if is_success => "Vote granted",
        Message::RequestVoteResponse(_) => "Vote denied",
        Message::RequestPreVote(_) => "PreVote",
        Message::RequestPreVoteResponse(_) if is_success => "Pre-vote granted",
        Message::RequestPreVoteResponse(_) => "Pre-vote denied",
        Message::AppendEntries(request) if request.entries.is_empty() => "Heartbeat",
        Message::AppendEntries(_) => "AppendEntries",
        Message::AppendEntriesResponse(_) if is_success => "AppendEntries accepted",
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

/// Names the kind of a message in the one or two words that typed commands use, e.g. `append`.
pub fn kind(message: &Message) -> &'static str {
    language::message_kind_name(message)
}

/// Returns the short label of a message in flight, e.g. `x=2`, `3 entries`, `vote?`, `✓` or `✗`.
pub(crate) fn format_short_label(
    message: &Message,
    format_entry: impl Fn(LogIndex, &Entry) -> String,
) -> String {
    if let Some(is_success) = message.result() {
        return if is_success { "✓" } else { "✗" }.to_owned();
    }

    match message {
        Message::RequestVote(_) => "vote?".to_owned(),
        Message::RequestPreVote(_) => "pre-vote?".to_owned(),
        Message::TimeoutNow(_) => "take over".to_owned(),
        Message::AppendEntries(request) if request.entries.len() > 1 => {
            format!("{} entries", request.entries.len())
        }
        Message::AppendEntries(request) => {
            let Some((index, entry)) = request.entries.iter().next() else {
                return kind(message).to_owned();
            };

            let entry_text = format_entry(index, entry);
            if entry_text.chars().count() <= MAX_LABEL_LENGTH {
                entry_text
            } else {
                "1 entry".to_owned()
            }
        }
        _ => kind(message).to_owned(),
    }
}

/// Summarizes the content of a message, except its term. Returns e.g. `has entries up to 7` or
/// `entries 1–2 at the start of the log, commit index 0`.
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
            let entries = if request.entries.is_empty() {
                "no entries".to_owned()
            } else {
                format_entry_range(request.entries.first_index(), request.entries.last_index())
            };
            let position = match request.previous.index {
                LogIndex::GENESIS => "at the start of the log".to_owned(),
                _ => format!("after entry {}", request.previous),
            };
            format!("{entries} {position}, commit index {}", request.commit)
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
        Message::InstallSnapshot(chunk) => format!(
            "bytes {}–{} of {} of the snapshot up to entry {}",
            chunk.offset,
            chunk.offset.saturating_add(chunk.data.len() as u64),
            chunk.total,
            chunk.last
        ),
        Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { last, bytes, .. }) => {
            format!("has {bytes} bytes of the snapshot up to entry {last}")
        }
        Message::Forward(_) | Message::ForwardResponse(_) => "for a client".to_owned(),
        Message::Gossip(Gossip::Push(addresses) | Gossip::Reply(addresses)) => {
            format!("{} addresses", addresses.len())
        }
    }
}

/// Says when a message arrives or why it waits, e.g. `in 3.2 ms`, `held, 3.2 ms left` or
/// `at S2, frozen`.
pub(crate) fn describe_delivery_status(
    message: &MessageView,
    now: VirtualTime,
    names: &ServerNames,
) -> String {
    match message.whereabouts {
        Whereabouts::OnTheWire => format!("in {}", millis(message.due.since(now))),
        Whereabouts::Held { since } => format!("held, {} left", millis(message.due.since(since))),
        Whereabouts::Arrived => format!("at {}, frozen", names.of(message.envelope.to)),
    }
}

/// Formats a short duration in milliseconds, rounded to one decimal, e.g. `3.2 ms`.
pub fn millis(duration: Duration) -> String {
    const MICROS_PER_TENTH: u128 = 100;

    let tenths = (duration.as_micros() + MICROS_PER_TENTH / 2) / MICROS_PER_TENTH;
    format!("{}.{} ms", tenths / 10, tenths % 10)
}

/// Returns the message with this ID if it is still in flight.
pub fn find(cluster: &ClusterView, id: MessageId) -> Option<&MessageView> {
    cluster.messages.iter().find(|message| message.id == id)
}
