//! Streams: clients that send many commands without waiting for each answer.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::ReadWay;
use raft_consensus::types::{ClientRequest, SessionCommand};

use super::queue::{ClientMessageSender, SharedCommandBatch};
use crate::engine::mailbox::{EngineRequest, MailboxMessage, ReplyChannel, StreamAnswer, StreamId};
use crate::engine::yielding;

/// Sends many commands and reads without waiting for each answer.
///
/// Answers can arrive in another order than the requests. Each has the token of its request.
/// Dropping the stream discards the remaining answers, but the commands can still take effect.
#[derive(Debug)]
pub struct Stream {
    id: StreamId,
    mailbox: ClientMessageSender,
    /// Token of the next request.
    next: u64,
    /// The last message with single commands, and its number.
    shared: Option<(SharedCommandBatch, u64)>,
    receiver: Receiver<Vec<StreamAnswer>>,
}

impl Stream {
    pub(crate) fn open(mailbox: ClientMessageSender) -> Self {
        let id = StreamId::unique();
        let (sender, receiver) = unbounded();
        mailbox.send(MailboxMessage::StreamOpened(id, sender));
        Self {
            id,
            mailbox,
            next: 0,
            shared: None,
            receiver,
        }
    }

    /// Returns the token of the next command.
    pub fn next_token(&self) -> u64 {
        self.next
    }

    /// Replicates a command. Returns its token. Tokens count up from 0. Does not block.
    pub fn propose(&mut self, command: impl Into<Bytes>) -> u64 {
        let command = command.into();
        let token = self.next;
        self.next += 1;

        // Add the command to the last message if possible. Otherwise it begins a new one.
        let added = match &self.shared {
            Some((shared, number)) if self.mailbox.is_latest(*number) => shared.try_add(command),
            Some(_) | None => Err(command),
        };
        if let Err(command) = added {
            let shared = SharedCommandBatch::new(command);
            let message = MailboxMessage::SharedCommands(self.id, token, shared.clone());
            self.shared = Some((shared, self.mailbox.send(message)));
        }
        token
    }

    /// Replicates a command of a session, which takes effect at most once. Returns its token.
    pub fn propose_in(&mut self, command: SessionCommand) -> u64 {
        self.send_request(EngineRequest::Client(ClientRequest::ProposeIn(command)))
    }

    /// Sends a query to the state machine. Returns its token. The read sees all writes that were
    /// acknowledged before, but not necessarily the commands that the stream still waits for.
    pub fn read_by(&mut self, way: ReadWay, query: impl Into<Bytes>) -> u64 {
        self.send_request(EngineRequest::Read(way, query.into()))
    }

    /// Sends a request under the next token, and returns that token.
    fn send_request(&mut self, request: EngineRequest) -> u64 {
        let token = self.next;
        self.next += 1;
        let reply = ReplyChannel::Stream(self.id, token);
        self.mailbox
            .send(MailboxMessage::Request(Box::new(request), reply));
        token
    }

    /// Replicates several commands in order. Returns the token of the first. The others have the
    /// following tokens.
    pub fn propose_batch(&mut self, commands: Vec<Bytes>) -> u64 {
        let first = self.next;
        self.next += commands.len() as u64;
        self.mailbox
            .send(MailboxMessage::Commands(self.id, first, commands));
        first
    }

    /// Returns the channel with the answers. Answers that are known at the same time arrive
    /// together.
    pub fn answers(&self) -> &Receiver<Vec<StreamAnswer>> {
        &self.receiver
    }

    /// Waits for the next answers. Returns an empty list after `timeout`, or if the server has
    /// stopped.
    pub fn wait(&self, timeout: Duration) -> Vec<StreamAnswer> {
        yielding::recv_with_spin_and_yield(&self.receiver, timeout).unwrap_or_default()
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.mailbox.send(MailboxMessage::StreamClosed(self.id));
    }
}

/// The server's side of all streams. It collects their answers, and delivers them in batches.
#[derive(Default)]
pub(crate) struct OpenStreams {
    open: BTreeMap<StreamId, OpenStream>,
}

/// An open stream, with the answers that are not delivered yet.
struct OpenStream {
    sender: Sender<Vec<StreamAnswer>>,
    answers: Vec<StreamAnswer>,
}

impl OpenStreams {
    pub(crate) fn open(&mut self, id: StreamId, sender: Sender<Vec<StreamAnswer>>) {
        let answers = Vec::new();
        self.open.insert(id, OpenStream { sender, answers });
    }

    pub(crate) fn close(&mut self, id: StreamId) {
        self.open.remove(&id);
    }

    /// Adds an answer to the next delivery. Ignored if the stream was closed.
    #[inline]
    pub(crate) fn add_answer(&mut self, id: StreamId, answer: StreamAnswer) {
        if let Some(stream) = self.open.get_mut(&id) {
            stream.answers.push(answer);
        }
    }

    /// Delivers the collected answers.
    pub(crate) fn flush(&mut self) {
        for stream in self.open.values_mut() {
            if !stream.answers.is_empty() {
                let next_batch = Vec::with_capacity(stream.answers.len());
                let answers = std::mem::replace(&mut stream.answers, next_batch);
                drop(stream.sender.send(answers));
            }
        }
    }
}
