//! The calls of a batch, with a test in the role of the server.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use crossbeam_channel::{Receiver, unbounded};
use raft_consensus::types::{LogIndex, SerialNumber, SessionId};

use super::*;
use crate::client::queue::ClientMessageSender;
use crate::client::waiting::block_on;
use crate::engine::mailbox::MailboxMessage;

const HOUR: Duration = Duration::from_secs(3600);

struct TestServer {
    sender: ClientMessageSender,
    inbox: Receiver<MailboxMessage>,
    batches: OpenBatches,
    expiry: Instant,
}

impl TestServer {
    fn new() -> Self {
        let (messages, inbox) = unbounded();
        Self {
            sender: ClientMessageSender::new(messages),
            inbox,
            batches: OpenBatches::default(),
            expiry: Instant::now() + HOUR,
        }
    }

    fn call(&self, serial: u64) -> BatchTicket {
        self.sender.send_in_batch(command(serial), self.expiry)
    }

    /// Returns the serial numbers of each message. A message other than a batch has none.
    fn take_messages(&mut self) -> Vec<Vec<u64>> {
        let serials_of = |message| match message {
            MailboxMessage::Calls(reply) => {
                let (_, commands) = self.batches.take_commands(reply);
                commands.iter().map(|command| command.serial.number()).collect()
            }
            _ => Vec::new(),
        };
        self.inbox.try_iter().map(serials_of).collect()
    }

    fn answer(&mut self, calls: &[(u64, usize, u64)]) {
        for &(batch, slot, index) in calls {
            let Done { index, answer } = done(index).unwrap();
            self.batches
                .add_answer(CallId { batch, slot }, ClientAnswer::Done { index, answer });
        }
        self.batches.flush();
    }
}

fn command(serial: u64) -> SessionCommand {
    SessionCommand {
        session: SessionId::new(1),
        serial: SerialNumber::new(serial),
        acknowledged: SerialNumber::new(1),
        command: Bytes::new(),
    }
}

pub(crate) fn unanswered_batch(call_count: u64) -> BatchReply {
    let expiry = Instant::now() + HOUR;
    let (batch, _) = CallBatch::begin(command(1), expiry, 1);
    for serial in 2..=call_count {
        assert!(batch.try_join(command(serial), expiry).is_ok());
    }
    BatchReply::new(batch)
}

#[expect(clippy::unnecessary_wraps, reason = "tests compare it with results")]
fn done(index: u64) -> Result<Done, AskError> {
    Ok(Done {
        index: LogIndex::new(index),
        answer: Bytes::new(),
    })
}

#[derive(Default)]
struct WakeCounter(AtomicUsize);

impl Wake for WakeCounter {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

/// Polls a ticket that must be pending, with a new waker.
#[track_caller]
fn begin_waiting(ticket: &mut BatchTicket) -> Arc<WakeCounter> {
    let counter = Arc::<WakeCounter>::default();
    let waker = Waker::from(Arc::clone(&counter));
    let polled = Pin::new(ticket).poll(&mut Context::from_waker(&waker));
    assert!(polled.is_pending());
    counter
}

#[test]
fn calls_share_a_message_until_it_is_taken_full_or_followed_by_another() {
    let mut server = TestServer::new();

    drop([server.call(1), server.call(2)]);
    server.sender.send(MailboxMessage::Shutdown);
    drop(server.call(3));
    assert_eq!(server.take_messages(), [vec![1, 2], vec![], vec![3]]);

    for _ in 0..=BATCH_MAX {
        drop(server.call(4));
    }
    assert_eq!(server.take_messages(), [vec![4; BATCH_MAX], vec![4]]);
}

#[test]
fn each_call_gets_its_own_answer_in_any_order() {
    let mut server = TestServer::new();
    let [first, second] = [server.call(1), server.call(2)];
    server.take_messages();
    let third = server.call(3);
    server.take_messages();

    server.answer(&[(1, 1, 20), (2, 0, 30), (1, 0, 10)]);

    assert_eq!([first, second, third].map(block_on), [10, 20, 30].map(done));
    assert!(server.batches.open.is_empty());
}

#[test]
fn answer_wakes_only_the_latest_waker_of_its_own_call() {
    let mut server = TestServer::new();
    let [mut answered, mut other] = [server.call(1), server.call(2)];
    let replaced = begin_waiting(&mut answered);
    let latest = begin_waiting(&mut answered);
    let unrelated = begin_waiting(&mut other);
    server.take_messages();

    server.answer(&[(1, 0, 10)]);

    let wakes = [replaced, latest, unrelated].map(|counter| counter.0.load(Ordering::SeqCst));
    assert_eq!(wakes, [0, 1, 0]);
}

#[test]
fn cancelled_call_releases_its_waker_and_leaves_the_others_alone() {
    let mut server = TestServer::new();
    let [mut cancelled, kept] = [server.call(1), server.call(2)];
    let counter = begin_waiting(&mut cancelled);

    drop(cancelled);

    assert_eq!(Arc::strong_count(&counter), 1);
    assert_eq!(server.take_messages(), [[1, 2]]);
    server.answer(&[(1, 0, 10), (1, 1, 20)]);
    assert_eq!(block_on(kept), done(20));
}

#[test]
fn each_call_times_out_at_its_own_expiry() {
    let mut server = TestServer::new();
    let expiry = Instant::now() + Duration::from_millis(20);
    let mut before = server.call(1);
    let impatient = server.sender.send_in_batch(command(2), expiry);
    let mut after = server.call(3);

    assert_eq!(block_on(impatient), Err(AskError::Unknown));

    assert!(Instant::now() >= expiry);
    begin_waiting(&mut before);
    begin_waiting(&mut after);
    // A server that hung still takes and answers the command.
    assert_eq!(server.take_messages(), [[1], [2], [3]]);
    server.answer(&[(2, 0, 20)]);
}

#[test]
fn call_times_out_if_its_timer_has_expired_before() {
    let server = TestServer::new();
    let expiry = Instant::now();

    for serial in 1..=3 {
        let ticket = server.sender.send_in_batch(command(serial), expiry);
        assert_eq!(block_on(ticket), Err(AskError::Unknown));
    }
}

#[test]
fn stop_of_the_server_fails_taken_queued_and_later_calls() {
    let mut server = TestServer::new();
    let [answered, mut taken] = [server.call(1), server.call(2)];
    server.take_messages();
    server.answer(&[(1, 0, 10)]);
    let mut queued = server.call(3);
    let counters = [begin_waiting(&mut taken), begin_waiting(&mut queued)];

    drop((server.inbox, server.batches));
    let later = server.sender.send_in_batch(command(4), server.expiry);

    assert_eq!(counters.map(|counter| counter.0.load(Ordering::SeqCst)), [1, 1]);
    assert_eq!(block_on(answered), done(10));
    for ticket in [taken, queued, later] {
        assert_eq!(block_on(ticket), Err(AskError::Stopped));
    }
}

#[test]
fn timer_does_not_keep_an_answered_batch_in_memory() {
    let (batch, ticket) = CallBatch::begin(command(1), Instant::now() + HOUR, 1);
    let remains = Arc::downgrade(&batch);

    drop((batch, ticket));

    assert!(remains.upgrade().is_none());
}

/// Some runtimes poll a task inside `wake`, and that task can make its next call.
#[test]
fn waker_can_make_another_call() {
    struct NextCall(ClientMessageSender, Instant);

    impl Wake for NextCall {
        fn wake(self: Arc<Self>) {
            drop(self.0.send_in_batch(command(2), self.1));
        }
    }

    let mut server = TestServer::new();
    let waker = Waker::from(Arc::new(NextCall(server.sender.clone(), server.expiry)));
    let mut ticket = server.call(1);
    let polled = Pin::new(&mut ticket).poll(&mut Context::from_waker(&waker));
    assert!(polled.is_pending());
    server.take_messages();

    server.answer(&[(1, 0, 10)]);

    assert_eq!(server.take_messages(), [[2]]);
}

#[test]
fn only_the_call_that_completes_an_awaited_batch_wakes_the_server() {
    let mut server = TestServer::new();
    let _first = server.call(1);
    let Ok(MailboxMessage::Calls(held)) = server.inbox.try_recv() else {
        panic!("the first call sends a batch");
    };
    assert!(held.await_call_count(3));

    let _second = server.call(2);
    assert!(server.inbox.is_empty());
    let _later = [3, 4].map(|serial| server.call(serial));

    assert!(matches!(server.inbox.try_recv(), Ok(MailboxMessage::WakeUp)));
    assert!(server.inbox.is_empty());
    assert!(!held.await_call_count(3));

    server.batches.take_commands(held);
    assert_eq!(server.batches.unanswered_count(), 4);
    server.answer(&[(1, 0, 1), (1, 2, 3)]);
    assert_eq!(server.batches.unanswered_count(), 2);
}
