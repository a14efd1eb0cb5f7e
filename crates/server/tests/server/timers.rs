//! The election timer of a follower whose main thread was busy for longer than its timeout.

use std::io::Read;
use std::time::Duration;

use bytes::Bytes;
use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::types::{
    Address, AppendEntries, ClusterId, Entries, Entry, Envelope, LogIndex, LogPosition, Message, NodeId,
    Payload, Round, Term,
};
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, StateMachine};
use raft_server::{LocalNetwork, Mailbox, Server, ServerOptions};

use super::PATIENCE;
use super::identity::founders;
use crate::common::steady::to_outbound;

const TIMEOUT: Duration = Duration::from_millis(200);

/// The follower can't reach this term by its own elections before the leader's first message.
const LEADERS_TERM: Term = Term::new(1_000);

/// Blocks the main thread in the command `wait` and in each query, until the test lets it continue.
struct BlockingMachine {
    blocked: Sender<()>,
    resumed: Receiver<()>,
}

impl BlockingMachine {
    fn block(&self) {
        // Both fail at once after the test has ended.
        let _ = self.blocked.send(());
        let _ = self.resumed.recv();
    }
}

impl StateMachine for BlockingMachine {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        if command == b"wait" {
            self.block();
        }
        Bytes::new()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        self.block();
        Bytes::new()
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        None
    }

    fn restore(&mut self, _: &mut dyn Read) -> Result<(), RestoreError> {
        Ok(())
    }

    fn perform_snapshot(&mut self, _: LogIndex) -> SnapshotTask {
        SnapshotTask::ready(Ok(()))
    }
}

/// Delivers committed commands from the leader S1. Without commands, that is a heartbeat.
fn deliver_commands(mailbox: &Mailbox, commands: &[&'static str]) {
    let to_entry = |command: &&'static str| Entry {
        term: LEADERS_TERM,
        payload: Payload::Command((*command).into()),
    };
    let entries = Entries::new(
        LogIndex::new(1),
        commands.iter().map(to_entry).collect::<Vec<_>>(),
    );
    let request = AppendEntries {
        previous: LogPosition::GENESIS,
        commit: entries.last_index(),
        entries,
        round: Round::default(),
    };
    let envelope = Envelope {
        from: NodeId::new(1),
        to: mailbox.node,
        term: LEADERS_TERM,
        message: Message::AppendEntries(request),
    };
    mailbox.deliver(mailbox.cluster, to_outbound(envelope));
}

/// Returns the term of a follower after a long apply, during which `read_count` reads and then a heartbeat
/// have arrived.
fn term_after_long_apply(read_count: usize) -> Term {
    let mut options = ServerOptions::new(NodeId::new(2), Address::new("s2").unwrap());
    options.cluster = ClusterId::new(7);
    options.election_timeout = TIMEOUT;
    options.heartbeat_interval = TIMEOUT / 10;
    options.protections.pre_vote = false;
    options.protections.check_quorum = false;

    let (blocked, has_blocked) = unbounded();
    let (resume, resumed) = unbounded();
    let machine = BlockingMachine { blocked, resumed };
    let mut mailbox = None;
    let server = Server::start_in_memory(&options, founders(3), machine, |new_mailbox| {
        mailbox = Some(new_mailbox);
        LocalNetwork::new()
    });
    let server = server.unwrap();
    let mailbox = mailbox.unwrap();
    // This must be dropped before the server, which waits for its main thread.
    let resume = resume;

    // With this many entries, the server restarts its timer before it applies them.
    let mut commands = ["quick"; 20];
    commands[0] = "wait";
    deliver_commands(&mailbox, &commands);
    has_blocked.recv_timeout(PATIENCE).unwrap();
    std::thread::sleep(2 * TIMEOUT);

    let _reads: Vec<_> = (0..read_count).map(|_| server.read_local("")).collect();
    deliver_commands(&mailbox, &[]);
    resume.send(()).unwrap();

    // The first query comes after the timers of its batch, and keeps the status from changing again.
    has_blocked.recv_timeout(PATIENCE).unwrap();
    server.status().unwrap().term
}

#[test]
fn a_follower_keeps_its_leader_after_a_long_apply() {
    assert_eq!(term_after_long_apply(1), LEADERS_TERM);
}

#[test]
fn a_follower_keeps_its_leader_if_the_heartbeat_waits_behind_a_full_batch() {
    assert_eq!(term_after_long_apply(10_000), LEADERS_TERM);
}
