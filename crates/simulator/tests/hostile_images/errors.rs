//! Each invalid part of an image has an error of its own.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{
    Caller, Configuration, InstallSnapshot, JoinToken, LocalTime, LogIndex, LogPosition, Message, ProposalId,
    Round, Term, VirtualTime, WriteSequence,
};
use raft_consensus::{Follower, Incoming, Reading, Role, State, WaitingRead};
use raft_server::node::Routes;
use raft_simulator::playground::{BacklogImage, HostKind, Load, MessageImage, WorldImage};

use super::{FROZEN, Lab, backlog, id, image, is_timer, is_write, process};

static VALID_IMAGE: LazyLock<WorldImage> = LazyLock::new(image);

#[track_caller]
pub(super) fn assert_error(expected: &str, change: impl FnOnce(&mut WorldImage)) {
    let mut image = VALID_IMAGE.clone();
    change(&mut image);
    let Err(error) = Lab::restore(image, HostKind::Inline, None) else {
        panic!("accepted, although {expected}");
    };
    assert!(error.to_string().contains(expected), "{error}");
}

fn after_now(image: &WorldImage) -> VirtualTime {
    image.now.after(Duration::from_secs(1))
}

/// Returns the time and order of a new event.
fn reserve_slot(image: &mut WorldImage) -> (VirtualTime, u64) {
    image.next_order += 1;
    (after_now(image), image.next_order - 1)
}

fn scheduled_message(image: &mut WorldImage) -> &mut MessageImage {
    let found = image.messages.iter_mut().find(|message| message.order.is_some());
    found.expect("a message is in flight")
}

fn state(image: &mut WorldImage, node: usize) -> &mut State {
    &mut process(image, node).memory.state
}

fn follower(image: &mut WorldImage) -> &mut Follower {
    let Role::Follower(follower) = &mut state(image, 2).role else {
        panic!("S3 follows");
    };
    follower
}

/// Lets S3 receive a valid snapshot, and returns it.
fn begin_incoming(image: &mut WorldImage) -> &mut Incoming {
    follower(image).incoming.insert(Incoming {
        last: LogPosition::new(LogIndex::new(9), Term::new(1)),
        configuration: Arc::new(Configuration::of_voters([id(1)])),
        total: 3,
        data: Vec::new(),
        kept: 0,
    })
}

fn reading(image: &mut WorldImage) -> &mut Reading {
    let Role::Leader(leader) = &mut state(image, 0).role else {
        panic!("S1 leads");
    };
    &mut leader.reading
}

/// Lets a read wait at the leader for the current round of heartbeats, and returns it.
fn add_waiting_read(image: &mut WorldImage) -> &mut WaitingRead {
    let reading = reading(image);
    reading.waiting = vec![WaitingRead {
        caller: Caller::Here(ProposalId::new(99)),
        round: reading.round,
        index: None,
        since: LocalTime::default(),
    }];
    &mut reading.waiting[0]
}

#[test]
fn names_the_problem_of_a_workload() {
    assert_error("has no next request", |image| {
        image.settings.load = Some(Load::default());
    });
    assert_error("there is no workload", |image| {
        image.asking.next = Some(reserve_slot(image));
    });
    assert_error("workload's server does not exist", |image| {
        image.settings.load = Some(Load {
            at: Some(id(4)),
            ..Load::default()
        });
        image.asking.next = Some(reserve_slot(image));
    });
}

#[test]
fn names_the_problem_of_a_clock() {
    assert_error("drifts by more than", |image| {
        image.nodes[0].clock.drift_ppm = 900_001;
    });
    assert_error("set in the future", |image| {
        image.nodes[0].clock.since = after_now(image);
    });
}

#[test]
fn names_the_problem_of_a_message() {
    assert_error("have the same number", |image| {
        image.messages[1].id = image.messages[0].id;
    });
    assert_error("number is too high", |image| {
        image.messages[0].id = image.next_message;
    });
    assert_error("both held and scheduled", |image| {
        scheduled_message(image).held = Some(image.now);
    });
    assert_error("held after it arrived", |image| {
        let now = image.now;
        let message = scheduled_message(image);
        message.order = None;
        message.due = VirtualTime::default();
        message.held = Some(now);
    });
    assert_error("held in the future", |image| {
        let later = after_now(image);
        let message = scheduled_message(image);
        message.order = None;
        message.due = later;
        message.held = Some(later);
    });
    assert_error("do not follow its previous index", |image| {
        for message in &mut image.messages {
            if let Message::AppendEntries(request) = &mut message.envelope.message {
                request.previous.index = request.previous.index.next();
            }
        }
    });
    assert_error("past the end of the snapshot", |image| {
        image.messages[0].envelope.message = Message::InstallSnapshot(InstallSnapshot {
            last: LogPosition::GENESIS,
            configuration: Arc::new(image.configuration()),
            offset: 0,
            total: 1,
            data: Bytes::from("ab"),
            round: Round::default(),
        });
    });
    assert_error("from this server to another", |image| {
        process(image, 2).memory.held[0].1.to = id(3);
    });
    assert_error("a write that is not pending", |image| {
        process(image, 2).memory.held[0].0 = WriteSequence::new(0);
    });
    assert_error("a write that is not pending", |image| {
        process(image, 2).memory.held[0].0 = WriteSequence::new(99);
    });
}

#[test]
fn names_the_problem_of_routes_and_gossip() {
    assert_error("another server's routes", |image| {
        image.nodes[0].routes = image.nodes[1].routes.clone();
    });
    assert_error("wrong address", |image| image.nodes[0].moves += 1);
    assert_error("no next round of gossip", |image| {
        image.settings.gossip = true;
        image.nodes[0].gossip = None;
    });
    assert_error("only if gossip is on", |image| {
        image.settings.gossip = false;
        image.nodes[0].gossip = Some(reserve_slot(image));
    });
    assert_error("a route leads to an impossible server ID", |image| {
        let own = image.nodes[0].routes.own().clone();
        let mut known = image.nodes[0].routes.known().clone();
        known.insert(id(99), known[&id(2)].clone());
        image.nodes[0].routes = Routes::of(id(1), own, known).unwrap();
    });
    assert_error("asked to join at a server", |image| {
        image.joining.insert(JoinToken::new(1), id(4));
    });
}

#[test]
fn names_the_problem_of_a_scheduled_event() {
    assert_error("have the same order", |image| {
        scheduled_message(image).order = Some(process(image, 0).timer.unwrap().order);
    });
    assert_error("order is too high", |image| {
        scheduled_message(image).order = Some(image.next_order);
    });
    assert_error("scheduled in the past", |image| {
        scheduled_message(image).due = VirtualTime::default();
    });
    assert_error("exactly one timer", |image| {
        backlog(image).retain(|event| !is_timer(event));
    });
}

#[test]
fn names_the_problem_of_pending_writes() {
    assert_error("not the ones that it waits for", |image| {
        process(image, 0).writes[0].sequence = WriteSequence::new(99);
    });
    assert_error("complete out of order", |image| {
        process(image, 0).writes[0].due = Some(reserve_slot(image));
    });
    assert_error("exactly its completed writes", |image| {
        backlog(image).retain(|event| !is_write(event));
    });
    assert_error("finished more writes", |image| {
        state(image, 2).volatile.durability.flushed = WriteSequence::new(99);
    });
    assert_error("never written", |image| {
        let durability = &mut state(image, 2).volatile.durability;
        durability
            .under_way
            .iter_mut()
            .for_each(|(_, last)| *last = durability.through);
    });
    assert_error("more entries than its log", |image| {
        let durability = &mut state(image, 2).volatile.durability;
        durability
            .under_way
            .iter_mut()
            .for_each(|(_, last)| *last = LogIndex::new(99));
    });

    // An image with this many writes already fails the limit for all counters.
    let mut state = state(&mut VALID_IMAGE.clone(), 2).clone();
    state.volatile.durability.begun = WriteSequence::new(u64::MAX);
    let error = state.validate(id(3)).unwrap_err();
    assert_eq!(error.to_string(), "it has started too many writes");
}

#[test]
fn names_the_problem_of_a_pending_snapshot() {
    let first = LogIndex::new(1);
    assert_error("that it is not taking", |image| {
        backlog(image).push(BacklogImage::Snapshot(first));
    });
    assert_error("never completes", |image| {
        process(image, FROZEN).memory.taking = Some(first);
    });
    assert_error("the wrong snapshot", |image| {
        process(image, FROZEN).memory.taking = Some(first);
        backlog(image).push(BacklogImage::Snapshot(first.next()));
    });
    assert_error("more than once", |image| {
        process(image, FROZEN).memory.taking = Some(first);
        process(image, FROZEN).snapshot_due = Some(reserve_slot(image));
        backlog(image).push(BacklogImage::Snapshot(first));
    });
}

#[test]
fn names_the_problem_of_an_incoming_snapshot() {
    assert_error("without a leader", |image| {
        begin_incoming(image);
        follower(image).leader = None;
    });
    assert_error("last index of its incoming", |image| {
        begin_incoming(image).last.index = LogIndex::GENESIS;
    });
    assert_error("term of its incoming", |image| {
        begin_incoming(image).last.term = Term::new(9);
    });
    assert_error("has not installed it", |image| begin_incoming(image).total = 0);
    assert_error("has no voters", |image| {
        Arc::make_mut(&mut begin_incoming(image).configuration)
            .voters
            .clear();
    });
}

#[test]
fn names_the_problem_of_reads_and_proposals() {
    let start = LocalTime::default();
    assert_error("heartbeats are out of order", |image| {
        let reading = reading(image);
        reading.open = [(reading.round, start); 2].into();
    });
    assert_error("lists a round of heartbeats", |image| {
        reading(image).open = [(Round::new(999), start)].into();
    });
    assert_error("a future round", |image| {
        add_waiting_read(image).round = Round::new(999);
    });
    assert_error("read's index is past", |image| {
        add_waiting_read(image).index = Some(LogIndex::new(99));
    });
    assert_error("an unknown read", |image| {
        add_waiting_read(image);
    });
    assert_error("exactly one event", |image| {
        process(image, 2).memory.reads = vec![(ProposalId::new(1), Bytes::new(), None)];
    });
    assert_error("must be ascending", |image| {
        let read = |number| (ProposalId::new(number), Bytes::new(), Some(LogIndex::new(99)));
        process(image, 2).memory.reads = vec![read(2), read(1)];
    });
    assert_error("already applied", |image| {
        process(image, 0).memory.proposals[0].0 = LogIndex::GENESIS;
    });
    assert_error("the same entry", |image| {
        let proposals = &mut process(image, 0).memory.proposals;
        proposals.push(proposals[0]);
    });
}
