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
use crate::explain::words::{LONG_WIDTH, SHORT_WIDTH, columns};
use crate::playground::any::{any_command, any_node};
use crate::playground::{Command, Loss, Mark, MessageId, Stop, Weight};

fn node(number: u64) -> NodeId {
    NodeId::new(number)
}

fn set(numbers: &[u64]) -> BTreeSet<NodeId> {
    numbers.iter().copied().map(NodeId::new).collect()
}

fn index(number: u64) -> LogIndex {
    LogIndex::new(number)
}

fn position(at: u64, term: u64) -> LogPosition {
    LogPosition::new(index(at), Term::new(term))
}

fn envelope(from: u64, to: u64, term: u64, message: Message) -> Envelope {
    Envelope {
        from: node(from),
        to: node(to),
        term: Term::new(term),
        message,
    }
}

fn append(from: u64, to: u64, term: u64, previous: LogPosition, entries: Vec<Entry>) -> Envelope {
    let request = AppendEntries {
        previous,
        entries: Entries::new(previous.index.next(), entries),
        commit: LogIndex::GENESIS,
        round: Round::default(),
    };
    envelope(from, to, term, Message::AppendEntries(request))
}

fn delivered(envelope: Envelope) -> TraceEvent {
    let message = MessageId(0);
    TraceEvent::Delivered { message, envelope }
}

fn sent(envelope: Envelope) -> TraceEvent {
    TraceEvent::Sent {
        message: MessageId(0),
        envelope,
        due: None,
    }
}

fn lost(envelope: Envelope, reason: Loss) -> TraceEvent {
    TraceEvent::Lost {
        message: MessageId(0),
        envelope,
        reason,
    }
}

fn event(number: u64, event: Event) -> TraceEvent {
    TraceEvent::Node {
        node: node(number),
        event,
    }
}

fn flushed(number: u64, through: u64) -> TraceEvent {
    let sequence = WriteSequence::new(1);
    event(
        number,
        Event::Flushed {
            sequence,
            through: index(through),
        },
    )
}

fn tally(term: u64, granted: &[u64], refused: &[u64]) -> Tally {
    Tally {
        term: Term::new(term),
        granted: set(granted),
        refused: set(refused),
        configuration: Configuration::of_voters(set(&[1, 2, 3, 4, 5])),
    }
}

fn started(number: u64, term: u64, last: LogPosition) -> TraceEvent {
    TraceEvent::Started {
        node: node(number),
        term: Term::new(term),
        last,
        snapshot: LogIndex::GENESIS,
        torn_bytes: 0,
    }
}

fn record(ordinal: usize, what: TraceEvent) -> Record {
    Record {
        at: VirtualTime::default(),
        ordinal: ordinal as u64,
        what,
    }
}

fn tell(happenings: Vec<TraceEvent>) -> Vec<StoryLine> {
    let mut narrator = Narrator::new(KeyValue::describe);
    let told = |(ordinal, what)| narrator.tell(&record(ordinal, what));
    happenings.into_iter().enumerate().filter_map(told).collect()
}

/// Returns the long and the short forms of all lines that are not routine.
fn story(happenings: Vec<TraceEvent>) -> (Vec<String>, Vec<String>) {
    let lines = tell(happenings).into_iter();
    lines
        .filter(|line| line.weight > Weight::Routine)
        .map(|line| (line.long, line.short))
        .unzip()
}

/// Five servers in term 3 with four entries each. S1 and S2 are separated from the others.
fn minority_leader() -> Vec<TraceEvent> {
    let start = |number| started(number, 3, position(4, 3));
    let parted = vec![vec![node(1), node(2)], vec![node(3), node(4), node(5)]];
    (1..=5)
        .map(start)
        .chain([TraceEvent::Commanded(Command::Partition(parted))])
        .collect()
}

fn election() -> Vec<TraceEvent> {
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
        event(
            3,
            Event::ElectionStarted {
                origin: ElectionOrigin::Timeout,
                term: Term::new(4),
                last: position(4, 3),
                asked: set(&[1, 2, 4, 5]),
            },
        ),
        event(
            3,
            Event::OwnVoteCounted {
                tally: tally(4, &[3], &[]),
            },
        ),
        sent(envelope(3, 1, 4, request())),
        lost(envelope(3, 1, 4, request()), Loss::Cut),
        sent(envelope(3, 4, 4, request())),
        delivered(envelope(3, 4, 4, request())),
        event(4, adopted),
        event(
            4,
            Event::VoteGranted {
                candidate: node(3),
                theirs: position(4, 3),
                own: position(4, 3),
            },
        ),
        event(
            3,
            Event::VoteCounted {
                from: node(4),
                verdict: Verdict::Granted,
                tally: tally(4, &[3, 4], &[]),
            },
        ),
        event(
            3,
            Event::BecameLeader {
                tally: tally(4, &[3, 4, 5], &[]),
                last: position(4, 3),
            },
        ),
        event(
            3,
            Event::Proposed {
                index: index(5),
                proposal: None,
            },
        ),
    ]
}
