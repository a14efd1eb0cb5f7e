//! Messages, for a web page that draws them.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, Entries, Envelope, Gossip, InstallSnapshotResponse, LogPosition, Message, NodeId,
    RequestPreVoteResponse, RequestVoteResponse,
};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, Loss, MessageId, MessageView, Whereabouts};
use serde::Serialize;

use super::Millis;
use super::server::value;
use crate::cluster::simulated::LostMessage;

/// Maximum number of entries in the list of a message's fields.
const LISTED: usize = 6;
/// How long a lost message stays visible after it has reached the obstacle.
const SEEN: Duration = Duration::from_millis(60);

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
    /// If the message was lost when it was sent, the time that its way would have taken, in
    /// milliseconds. The page animates it up to the obstacle.
    pub takes: Option<u64>,
    /// The reason.
    pub reason: &'static str,
}

impl Parcel {
    pub(super) fn of(message: &MessageView, names: &ServerNames, runs: bool) -> Self {
        let envelope = &message.envelope;
        Self {
            id: message.id,
            from: envelope.from,
            to: envelope.to,
            kind: kind(&envelope.message),
            term: envelope.term.number(),
            entries: entries(&envelope.message),
            sent: message.sent.into(),
            arrives: message.due.into(),
            held: match message.whereabouts {
                Whereabouts::OnTheWire => None,
                Whereabouts::Held { since } => Some(since.into()),
                Whereabouts::Arrived => Some(message.due.into()),
            },
            fields: if runs { Vec::new() } else { fields(envelope, names) },
        }
    }
}

/// Returns the messages that were lost recently.
pub(super) fn lost(lost: &[LostMessage], cluster: &ClusterView) -> Vec<LostParcel> {
    let parcel = |lost: &LostMessage| {
        let envelope = &lost.envelope;
        let latency = cluster.link(envelope.from, envelope.to).latency;
        let takes = (latency.min() + latency.max()) / 2;
        let is_recent = cluster.now.since(lost.at) <= takes + SEEN;
        is_recent.then(|| LostParcel {
            id: lost.id,
            from: envelope.from,
            to: envelope.to,
            kind: kind(&envelope.message),
            term: envelope.term.number(),
            entries: entries(&envelope.message),
            at: lost.at.into(),
            takes: (!lost.was_in_flight).then(|| u64::try_from(takes.as_millis()).unwrap_or(u64::MAX)),
            reason: match lost.reason {
                Loss::Cut => "cut",
                Loss::Chance => "chance",
                Loss::ReceiverDown => "down",
                Loss::NoRoute | Loss::NobodyThere => "address",
                Loss::ByHand => "user",
            },
        })
    };
    lost.iter().filter_map(parcel).collect()
}

fn entries(message: &Message) -> usize {
    match message {
        Message::AppendEntries(request) => request.entries.len(),
        _ => 0,
    }
}

fn kind(message: &Message) -> Kind {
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

type MessageField = (&'static str, String);

/// Returns the fields of a message, with their names from Figures 2 and 13 of the paper.
fn fields(envelope: &Envelope, names: &ServerNames) -> Vec<MessageField> {
    let sender = names.of(envelope.from);
    let mut fields = vec![("term", envelope.term.to_string())];
    let last = |last: LogPosition| {
        [
            ("lastLogIndex", last.index.to_string()),
            ("lastLogTerm", last.term.to_string()),
        ]
    };
    match &envelope.message {
        Message::RequestVote(request) => {
            fields.push(("candidateId", sender.to_string()));
            fields.extend(last(request.last));
        }
        Message::RequestPreVote(request) => {
            fields.push(("PreVote for term", request.asked.to_string()));
            fields.push(("candidateId", sender.to_string()));
            fields.extend(last(request.last));
        }
        Message::RequestVoteResponse(reply) => {
            fields.push((
                "voteGranted",
                (*reply == RequestVoteResponse::Granted).to_string(),
            ));
        }
        Message::RequestPreVoteResponse(reply) => {
            let is_granted = matches!(reply, RequestPreVoteResponse::Granted { .. });
            fields.push(("voteGranted", is_granted.to_string()));
        }
        Message::AppendEntries(request) => fields.extend([
            ("leaderId", sender.to_string()),
            ("prevLogIndex", request.previous.index.to_string()),
            ("prevLogTerm", request.previous.term.to_string()),
            ("entries[]", listed(&request.entries, names)),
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
        Message::InstallSnapshot(piece) => fields.extend([
            ("leaderId", sender.to_string()),
            ("lastIncludedIndex", piece.last.index.to_string()),
            ("lastIncludedTerm", piece.last.term.to_string()),
            ("offset", piece.offset.to_string()),
            ("data[]", format!("{} bytes", piece.data.len())),
            ("done", (piece.end() == Some(piece.total)).to_string()),
        ]),
        Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { bytes, .. }) => {
            fields.push(("received", format!("{bytes} bytes")));
        }
        Message::TimeoutNow(request) => fields.extend(last(request.last)),
        Message::Gossip(Gossip::Push(news) | Gossip::Reply(news)) => {
            fields.push(("addresses", news.len().to_string()));
        }
        Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm)
        | Message::Forward(_)
        | Message::ForwardResponse(_) => {}
    }
    fields
}

/// Lists up to [`LISTED`] entries: `x=7 (term 2), x=8 (term 2)`.
fn listed(entries: &Entries, names: &ServerNames) -> String {
    if entries.is_empty() {
        return "none: a heartbeat".to_owned();
    }
    let entry = |(_, entry): (_, &raft_consensus::types::Entry)| {
        format!("{} (term {})", value(&entry.payload, names), entry.term)
    };
    let mut listed: Vec<String> = entries.iter().take(LISTED).map(entry).collect();
    let left = entries.len().saturating_sub(LISTED);
    if left > 0 {
        listed.push(format!("and {left} more"));
    }
    listed.join(", ")
}
