//! Messages, for a web page that draws them.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, Entries, Envelope, Gossip, InstallSnapshotResponse, LogPosition, Message, NodeId,
    RequestPreVoteResponse, RequestVoteResponse,
};
use raft_simulator::playground::{ClusterView, Loss, MessageId, MessageView, ServerNames, Whereabouts};
use serde::Serialize;

use super::Millis;
use super::server::format_payload;
use crate::cluster::simulated::LostMessage;

/// Maximum number of entries in the list of a message's fields.
const MAX_LISTED_ENTRIES: usize = 6;
/// How long a lost message stays visible after it has reached the obstacle.
const LOST_MESSAGE_LINGER_TIME: Duration = Duration::from_millis(60);

/// The kind of a message. Each kind has its own symbol and name on the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    /// A request for a vote.
    RequestVote,
    /// A granted vote.
    VoteGranted,
    /// A refused vote.
    VoteDenied,
    /// Entries, or a heartbeat.
    AppendEntries,
    /// A successful response: the entries are on the follower's disk.
    Stored,
    /// A failed response: the follower's log doesn't match.
    Rejected,
    /// A chunk of a snapshot.
    Snapshot,
    /// A response to a chunk of a snapshot.
    SnapshotReceived,
    /// A request to start an election, from a leader that transfers its leadership.
    TimeoutNow,
    /// A forwarded client request, or its response.
    Client,
    /// Addresses of servers.
    Gossip,
}

/// A message in flight.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Parcel {
    /// The message ID.
    pub id: MessageId,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The kind of the message.
    pub kind: Kind,
    /// The sender's term.
    pub term: u64,
    /// The number of entries in the message.
    pub entries: usize,
    /// The time at which it was sent.
    pub sent: Millis,
    /// The time at which it arrives.
    pub arrives: Millis,
    /// If the message is held or its receiver is frozen, the time since then.
    pub held: Option<Millis>,
    /// The fields of the message, with their names from the paper. Empty while time runs, because
    /// hundreds of messages can be in flight and the user can only read them while time is paused.
    pub fields: Vec<(&'static str, String)>,
}

/// A message that was lost.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LostParcel {
    /// The message ID.
    pub id: MessageId,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The kind of the message.
    pub kind: Kind,
    /// The sender's term.
    pub term: u64,
    /// The number of entries in the message.
    pub entries: usize,
    /// The time at which it was lost.
    pub at: Millis,
    /// If the message was lost when it was sent, the time that its delivery would have taken, in
    /// milliseconds. The page animates it up to the obstacle.
    pub takes: Option<u64>,
    /// Why the message was lost: `cut`, `chance`, `down`, `address` or `user`.
    pub reason: &'static str,
}

impl Parcel {
    pub(super) fn from_message(message: &MessageView, names: &ServerNames, is_time_running: bool) -> Self {
        let envelope = &message.envelope;
        let held_since = match message.whereabouts {
            Whereabouts::OnTheWire => None,
            Whereabouts::Held { since } => Some(since),
            // The message waits at a frozen receiver.
            Whereabouts::Arrived => Some(message.due),
        };

        // The user can only read the fields while time is paused.
        let fields = if is_time_running {
            Vec::new()
        } else {
            list_message_fields(envelope, names)
        };

        Self {
            id: message.id,
            from: envelope.from,
            to: envelope.to,
            kind: classify_message(&envelope.message),
            term: envelope.term.number(),
            entries: count_entries(&envelope.message),
            sent: message.sent.into(),
            arrives: message.due.into(),
            held: held_since.map(Millis::from),
            fields,
        }
    }
}

impl LostParcel {
    fn from_lost_message(message: &LostMessage, travel_time: Duration) -> Self {
        // A message that was lost when it was sent has yet to travel to the obstacle on the page.
        let travel_millis = if message.was_in_flight {
            None
        } else {
            Some(u64::try_from(travel_time.as_millis()).unwrap_or(u64::MAX))
        };

        let envelope = &message.envelope;
        Self {
            id: message.id,
            from: envelope.from,
            to: envelope.to,
            kind: classify_message(&envelope.message),
            term: envelope.term.number(),
            entries: count_entries(&envelope.message),
            at: message.at.into(),
            takes: travel_millis,
            reason: match message.reason {
                Loss::Cut => "cut",
                Loss::Chance => "chance",
                Loss::ReceiverDown => "down",
                Loss::NoRoute | Loss::NobodyThere => "address",
                Loss::ByHand => "user",
            },
        }
    }
}

/// Returns the lost messages that the page still animates.
pub(super) fn collect_recently_lost_messages(
    lost_messages: &[LostMessage],
    cluster: &ClusterView,
) -> Vec<LostParcel> {
    let mut parcels = Vec::new();
    for message in lost_messages {
        let latency = cluster.link(message.envelope.from, message.envelope.to).latency;
        let average_travel_time = (latency.min() + latency.max()) / 2;

        let time_since_loss = cluster.now.since(message.at);
        if time_since_loss <= average_travel_time + LOST_MESSAGE_LINGER_TIME {
            parcels.push(LostParcel::from_lost_message(message, average_travel_time));
        }
    }
    parcels
}

fn count_entries(message: &Message) -> usize {
    match message {
        Message::AppendEntries(request) => request.entries.len(),
        _ => 0,
    }
}

fn classify_message(message: &Message) -> Kind {
    match message {
        Message::RequestVote(_) | Message::RequestPreVote(_) => Kind::RequestVote,
        Message::RequestVoteResponse(RequestVoteResponse::Granted)
        | Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { .. }) => Kind::VoteGranted,
        Message::RequestVoteResponse(RequestVoteResponse::Refused)
        | Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => Kind::VoteDenied,
        Message::AppendEntries(_) => Kind::AppendEntries,
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { .. }) => Kind::Stored,
        Message::AppendEntriesResponse(
            AppendEntriesResponse::Diverged { .. } | AppendEntriesResponse::StaleTerm,
        ) => Kind::Rejected,
        Message::InstallSnapshot(_) => Kind::Snapshot,
        Message::InstallSnapshotResponse(_) => Kind::SnapshotReceived,
        Message::TimeoutNow(_) => Kind::TimeoutNow,
        Message::Forward(_) | Message::ForwardResponse(_) => Kind::Client,
        Message::Gossip(_) => Kind::Gossip,
    }
}

/// The name and the formatted value of a field.
type MessageField = (&'static str, String);

/// Returns the fields of a message, with their names from Figures 2 and 13 of the paper.
fn list_message_fields(envelope: &Envelope, names: &ServerNames) -> Vec<MessageField> {
    let sender = names.of(envelope.from);
    let mut fields = vec![("term", envelope.term.to_string())];

    match &envelope.message {
        Message::RequestVote(request) => {
            fields.push(("candidateId", sender.to_string()));
            fields.extend(list_last_log_fields(request.last));
        }
        Message::RequestPreVote(request) => {
            fields.push(("PreVote for term", request.asked.to_string()));
            fields.push(("candidateId", sender.to_string()));
            fields.extend(list_last_log_fields(request.last));
        }
        Message::RequestVoteResponse(reply) => {
            let is_granted = *reply == RequestVoteResponse::Granted;
            fields.push(("voteGranted", is_granted.to_string()));
        }
        Message::RequestPreVoteResponse(reply) => {
            let is_granted = matches!(reply, RequestPreVoteResponse::Granted { .. });
            fields.push(("voteGranted", is_granted.to_string()));
        }
        Message::AppendEntries(request) => fields.extend([
            ("leaderId", sender.to_string()),
            ("prevLogIndex", request.previous.index.to_string()),
            ("prevLogTerm", request.previous.term.to_string()),
            ("entries[]", format_entry_list(&request.entries, names)),
            ("leaderCommit", request.commit.to_string()),
        ]),
        Message::AppendEntriesResponse(reply) => {
            let is_success = matches!(reply, AppendEntriesResponse::Matched { .. });
            fields.push(("success", is_success.to_string()));
            match reply {
                AppendEntriesResponse::Matched { through, .. } => {
                    fields.push(("matchIndex", through.to_string()));
                }
                AppendEntriesResponse::Diverged { hint, .. } => {
                    fields.push(("try after index", hint.index.to_string()));
                }
                AppendEntriesResponse::StaleTerm => {}
            }
        }
        Message::InstallSnapshot(chunk) => fields.extend([
            ("leaderId", sender.to_string()),
            ("lastIncludedIndex", chunk.last.index.to_string()),
            ("lastIncludedTerm", chunk.last.term.to_string()),
            ("offset", chunk.offset.to_string()),
            ("data[]", format!("{} bytes", chunk.data.len())),
            ("done", (chunk.end() == Some(chunk.total)).to_string()),
        ]),
        Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { bytes, .. }) => {
            fields.push(("received", format!("{bytes} bytes")));
        }
        Message::TimeoutNow(request) => fields.extend(list_last_log_fields(request.last)),
        Message::Gossip(Gossip::Push(addresses) | Gossip::Reply(addresses)) => {
            fields.push(("addresses", addresses.len().to_string()));
        }
        Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm)
        | Message::Forward(_)
        | Message::ForwardResponse(_) => {}
    }
    fields
}

fn list_last_log_fields(last_position: LogPosition) -> [MessageField; 2] {
    [
        ("lastLogIndex", last_position.index.to_string()),
        ("lastLogTerm", last_position.term.to_string()),
    ]
}

/// Lists up to [`MAX_LISTED_ENTRIES`] entries, e.g. `x=7 (term 2), x=8 (term 2)`.
fn format_entry_list(entries: &Entries, names: &ServerNames) -> String {
    if entries.is_empty() {
        return "none: a heartbeat".to_owned();
    }

    let mut items: Vec<String> = entries
        .iter()
        .take(MAX_LISTED_ENTRIES)
        .map(|(_, entry)| format!("{} (term {})", format_payload(&entry.payload, names), entry.term))
        .collect();

    let omitted_count = entries.len().saturating_sub(MAX_LISTED_ENTRIES);
    if omitted_count > 0 {
        items.push(format!("and {omitted_count} more"));
    }
    items.join(", ")
}
