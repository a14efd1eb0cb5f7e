//! Tests of the narrator. They compare whole stories, and check that the lines for all possible
//! records fit, have an explanation and are printable.

mod any;
mod faults;
mod lines;
mod names;
mod stories;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use proptest::prelude::*;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Configuration, ElectionOrigin, Entries, Entry, Envelope, LogIndex,
    LogPosition, Message, MessageKind, NodeId, Payload, ProposalId, RequestVote, RequestVoteResponse, Round,
    Term, VirtualTime, WriteSequence,
};
use raft_consensus::{
    CatchUpVerdict, ChangeCause, ChangeRefusal, Event, IgnoreReason, IgnoredInput, ProposalRefusal, Quiet,
    RoleName, Tally, TransferRefusal, Verdict, VoteRefusal,
};
use raft_server::machine::{Execution, Inspect, KeyValue};
use raft_server::node::ClientAnswer;

use super::*;
use crate::check::{Property, Violation};
use crate::explain::words::{LONG_WIDTH, SHORT_WIDTH};
use crate::playground::any::{any_command, any_node};
use crate::playground::{AnswerVerdict, Command, Loss, Mark, MessageId, Stop, Weight};

fn node(number: u64) -> NodeId {
    NodeId::new(number)
}

fn node_set(numbers: &[u64]) -> BTreeSet<NodeId> {
    numbers.iter().copied().map(NodeId::new).collect()
}

fn index(number: u64) -> LogIndex {
    LogIndex::new(number)
}

fn position(index_number: u64, term: u64) -> LogPosition {
    LogPosition::new(index(index_number), Term::new(term))
}

fn envelope(from: u64, to: u64, term: u64, message: Message) -> Envelope {
    Envelope {
        from: node(from),
        to: node(to),
        term: Term::new(term),
        message,
    }
}

fn append_entries_envelope(
    from: u64,
    to: u64,
    term: u64,
    previous: LogPosition,
    entries: Vec<Entry>,
) -> Envelope {
    let request = AppendEntries {
        previous,
        entries: Entries::new(previous.index.next(), entries),
        commit: LogIndex::GENESIS,
        round: Round::default(),
    };
    envelope(from, to, term, Message::AppendEntries(request))
}

fn delivered_event(envelope: Envelope) -> TraceEvent {
    let message = MessageId(0);
    TraceEvent::Delivered { message, envelope }
}

fn sent_event(envelope: Envelope) -> TraceEvent {
    TraceEvent::Sent {
        message: MessageId(0),
        envelope,
        due: None,
    }
}

fn lost_event(envelope: Envelope, reason: Loss) -> TraceEvent {
    TraceEvent::Lost {
        message: MessageId(0),
        envelope,
        reason,
    }
}

fn node_event(server: u64, event: Event) -> TraceEvent {
    TraceEvent::Node {
        node: node(server),
        event,
    }
}

/// Returns the event of a server that has its log on disk up to the index `through`.
fn flushed_event(server: u64, through: u64) -> TraceEvent {
    let sequence = WriteSequence::new(1);
    node_event(
        server,
        Event::Flushed {
            sequence,
            through: index(through),
        },
    )
}

fn tally_of_five_voters(term: u64, granted: &[u64], refused: &[u64]) -> Tally {
    Tally {
        term: Term::new(term),
        granted: node_set(granted),
        refused: node_set(refused),
        configuration: Configuration::of_voters(node_set(&[1, 2, 3, 4, 5])),
    }
}

fn started_event(server: u64, term: u64, last: LogPosition) -> TraceEvent {
    TraceEvent::Started {
        node: node(server),
        term: Term::new(term),
        last,
        snapshot: LogIndex::GENESIS,
        torn_bytes: 0,
    }
}

fn trace_record(ordinal: usize, event: TraceEvent) -> Record {
    Record {
        at: VirtualTime::default(),
        ordinal: ordinal as u64,
        what: event,
    }
}

/// Returns all lines that a new narrator writes for `events`, including the routine ones.
fn narrate_events(events: Vec<TraceEvent>) -> Vec<StoryLine> {
    let mut narrator = Narrator::new(KeyValue::describe);
    let mut lines = Vec::new();
    for (ordinal, event) in events.into_iter().enumerate() {
        if let Some(line) = narrator.tell(&trace_record(ordinal, event)) {
            lines.push(line);
        }
    }
    lines
}

/// Returns the long and the short forms of all lines that are not routine.
fn narrate_long_and_short_texts(events: Vec<TraceEvent>) -> (Vec<String>, Vec<String>) {
    let lines = narrate_events(events).into_iter();
    lines
        .filter(|line| line.weight > Weight::Routine)
        .map(|line| (line.long, line.short))
        .unzip()
}

/// Starts five servers in term 3 with four entries each, and separates S1 and S2 from the others.
fn partitioned_cluster_events() -> Vec<TraceEvent> {
    let start = |server| started_event(server, 3, position(4, 3));
    let mut events: Vec<TraceEvent> = (1..=5).map(start).collect();

    let groups = vec![vec![node(1), node(2)], vec![node(3), node(4), node(5)]];
    events.push(TraceEvent::Commanded(Command::Partition(groups)));
    events
}

/// S3 times out, wins term 4 with the votes of S4 and S5, and appends its no-op.
fn s3_wins_election_events() -> Vec<TraceEvent> {
    let request = || {
        Message::RequestVote(RequestVote {
            last: position(4, 3),
            origin: ElectionOrigin::Timeout,
        })
    };
    let adopted = Event::AdoptedTerm {
        before: Term::new(3),
        role: RoleName::Follower,
        from: node(3),
        kind: MessageKind::RequestVote,
    };
    vec![
        TraceEvent::TimerFired {
            node: node(3),
            timer: Timer::Election,
            after: Duration::from_millis(187),
        },
        node_event(
            3,
            Event::ElectionStarted {
                origin: ElectionOrigin::Timeout,
                term: Term::new(4),
                last: position(4, 3),
                asked: node_set(&[1, 2, 4, 5]),
            },
        ),
        node_event(
            3,
            Event::OwnVoteCounted {
                tally: tally_of_five_voters(4, &[3], &[]),
            },
        ),
        sent_event(envelope(3, 1, 4, request())),
        lost_event(envelope(3, 1, 4, request()), Loss::Cut),
        sent_event(envelope(3, 4, 4, request())),
        delivered_event(envelope(3, 4, 4, request())),
        node_event(4, adopted),
        node_event(
            4,
            Event::VoteGranted {
                candidate: node(3),
                theirs: position(4, 3),
                own: position(4, 3),
            },
        ),
        node_event(
            3,
            Event::VoteCounted {
                from: node(4),
                verdict: Verdict::Granted,
                tally: tally_of_five_voters(4, &[3, 4], &[]),
            },
        ),
        node_event(
            3,
            Event::BecameLeader {
                tally: tally_of_five_voters(4, &[3, 4, 5], &[]),
                last: position(4, 3),
            },
        ),
        node_event(
            3,
            Event::Proposed {
                index: index(5),
                proposal: None,
            },
        ),
    ]
}

#[test]
fn gossip_reply_is_attributed_to_its_sender() {
    let reply = Message::Gossip(raft_consensus::types::Gossip::Reply(Vec::new()));
    let lines = narrate_events(vec![delivered_event(envelope(2, 1, 1, reply))]);
    assert_eq!(lines[0].long, "S2 answers S1: 0 addresses");
}
