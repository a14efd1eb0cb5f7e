//! Every proposal and every snapshot of a node gets a final result.

use std::task::{Context, Waker};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::durable::Inbound;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, ChangeRefusal, ClientRequest, ClusterId, Configuration, Entries,
    Entry, Envelope, ForwardResponse, Incarnation, LocalTime, LogIndex, LogPosition, Message, NodeId,
    ProposalId, RequestVoteResponse, Round, Term,
};
use raft_consensus::{
    Limits, NoopObserver, ProposalOutcome, Protections, ReadWay, RuleSet, Settings, TransferRefusal,
};
use raft_server::machine::KeyValue;
use raft_server::node::{ClientAnswer, Effects, Node, NodeInput, NodeSettings, Routes};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{Wal, WalOptions};

/// S1 in a cluster of three. Its writes are synced immediately.
struct Server {
    node: Node<KeyValue, Wal<SimulatedDisk>>,
    ended: Vec<(ProposalId, ClientAnswer)>,
}

impl Server {
    fn new() -> Self {
        let settings = NodeSettings {
            cluster: ClusterId::new(1),
            genesis: Configuration::of_voters([1, 2, 3].map(NodeId::new)),
            raft: Settings {
                id: NodeId::new(1),
                incarnation: Incarnation::new(1),
                started: LocalTime::default(),
                election_timeout: Duration::from_millis(150),
                protections: Protections::default(),
                auto_promote: false,
                reroute: false,
                drift_ppm: 100_000,
                limits: Limits::default(),
                rules: RuleSet::sound(),
            },
            wal: WalOptions::default(),
            routes: Routes::default(),
        };
        let started = Node::start(settings, SimulatedDisk::new(), KeyValue::default());
        let (node, _, _) = started.expect("an empty disk is fine");
        Self {
            node,
            ended: Vec::new(),
        }
    }

    fn step(&mut self, input: NodeInput<Wal<SimulatedDisk>>) {
        let mut next = Some(input);
        while let Some(input) = next.take() {
            let effects = self.node.step(LocalTime::default(), input, &mut NoopObserver);
            let Effects { write, answers, .. } = effects.expect("the disk works");
            self.ended.extend(answers);
            next = write.map(|(_, pending)| NodeInput::Synced(pending.sync()));
        }
    }

    fn hear(&mut self, term: u64, message: Message) {
        self.step(NodeInput::Receive {
            cluster: ClusterId::new(1),
            message: Inbound::received(Envelope {
                from: NodeId::new(2),
                to: NodeId::new(1),
                term: Term::new(term),
                message,
            }),
        });
    }

    fn win(&mut self, term: u64) {
        self.step(NodeInput::ElectionTimeout);
        self.hear(term, Message::RequestVoteResponse(RequestVoteResponse::Granted));
        assert_eq!(self.node.state().persistent.metadata.term, Term::new(term));
    }

    fn propose(&mut self, id: u64) {
        self.step(NodeInput::Request {
            id: ProposalId::new(id),
            request: ClientRequest::Propose(Bytes::from_static(b"x=1")),
        });
    }
}

/// A server proposes two commands for the same log index in two different terms. The second one
/// replaces the first. Both callers must get a result.
#[test]
fn a_proposal_for_a_place_that_is_proposed_for_again_is_answered_too() {
    let mut server = Server::new();
    server.win(1);
    server.propose(1);
    server.propose(2);
    let other_leader = AppendEntries {
        previous: LogPosition::GENESIS,
        entries: Entries::new(LogIndex::new(1), [Entry::noop(Term::new(2))]),
        commit: LogIndex::GENESIS,
        round: Round::default(),
    };
    server.hear(2, Message::AppendEntries(other_leader));
    server.win(3);
    server.propose(3);
    assert_eq!(server.ended, [], "nothing is committed");
    server.hear(
        3,
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched {
            through: LogIndex::new(3),
            round: Round::default(),
        }),
    );
    let overwritten = |index| ClientAnswer::Overwritten {
        index: LogIndex::new(index),
    };
    let done = ClientAnswer::Done {
        index: LogIndex::new(3),
        answer: Bytes::from_static(b"ok"),
    };
    let ended = [(1, overwritten(2)), (2, overwritten(3)), (3, done)];
    assert_eq!(server.ended, ended.map(|(id, end)| (ProposalId::new(id), end)));
    assert_eq!(server.node.open_proposals().count(), 0);
}

/// Forwarding to S2, which leads term 1.
impl Server {
    fn rerouting() -> Self {
        let mut server = Self::new();
        server.node.change_settings(|settings| settings.reroute = true);
        server.follow(1, &[]);
        server
    }

    /// Receives a request of S2, the leader of this term. The log then has exactly these entries,
    /// and all are committed.
    fn follow(&mut self, term: u64, entries: &[Entry]) {
        let request = AppendEntries {
            previous: LogPosition::GENESIS,
            entries: Entries::new(LogIndex::new(1), entries),
            commit: LogIndex::new(entries.len() as u64),
            round: Round::default(),
        };
        self.hear(term, Message::AppendEntries(request));
    }

    fn read(&mut self, id: u64) {
        self.step(NodeInput::Read {
            id: ProposalId::new(id),
            way: ReadWay::Index,
            query: Bytes::from_static(b"x"),
        });
    }

    fn be_told(&mut self, id: u64, outcome: ProposalOutcome) {
        let reply = ForwardResponse {
            incarnation: Incarnation::new(1),
            id: ProposalId::new(id),
            outcome,
        };
        self.hear(1, Message::ForwardResponse(reply));
    }
}

/// If the response doesn't match the request, the outcome is unknown, but the caller must get a
/// result.
#[test]
fn an_answer_to_something_else_than_was_passed_on_leaves_nobody_waiting() {
    let mut server = Server::rerouting();
    server.propose(1);
    server.be_told(1, ProposalOutcome::ReadAt(LogIndex::GENESIS));
    let beside = [
        ProposalOutcome::TransferStarted,
        ProposalOutcome::TransferRefused(TransferRefusal::NoSuchTarget),
        ProposalOutcome::ChangeRefused(ChangeRefusal::NothingToChange),
        ProposalOutcome::Joined(NodeId::new(4)),
    ];
    for (id, outcome) in (2..).zip(beside) {
        server.read(id);
        server.be_told(id, outcome);
    }
    let unknown = (1..=5).map(|id| (ProposalId::new(id), ClientAnswer::Unknown));
    assert_eq!(server.ended, unknown.collect::<Vec<_>>());
    assert_eq!(server.node.open_proposals().count(), 0);
}

/// The leader's response names a log index, but the server has already applied a later entry of a
/// later term. Other entries may never come, so the server must decide immediately.
#[test]
fn a_place_that_a_later_term_has_overtaken_is_not_waited_for() {
    let mut server = Server::rerouting();
    server.propose(1);
    server.read(2);
    server.follow(2, &[Entry::noop(Term::new(2))]);
    for (id, index) in [(1, 5), (2, 6)] {
        let position = LogPosition::new(LogIndex::new(index), Term::new(1));
        server.be_told(id, ProposalOutcome::Appended(position));
    }
    let overwritten = |(id, index)| {
        let index = LogIndex::new(index);
        (ProposalId::new(id), ClientAnswer::Overwritten { index })
    };
    assert_eq!(server.ended, [(1, 5), (2, 6)].map(overwritten));
    assert_eq!(server.node.open_proposals().count(), 0);
}

#[test]
fn a_snapshot_survives_an_early_request_to_write_it() {
    let mut server = Server::new();
    server.follow(1, &[Entry::noop(Term::new(1))]);
    server.step(NodeInput::TakeSnapshot);
    let mut effects = Effects::default();
    assert!(server.node.write_snapshot(&mut effects).is_none());

    assert!(
        server
            .node
            .is_snapshot_made(&mut Context::from_waker(Waker::noop()))
    );
    assert!(server.node.write_snapshot(&mut effects).is_some());
}
