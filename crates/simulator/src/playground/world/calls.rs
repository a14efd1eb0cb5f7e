//! Recorded client requests and their answers, from which a history for the linearizability checker
//! is made.
//!
//! Recording is not part of the trace and does not change a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::ReadWay;
use raft_consensus::types::{
    ChunkedVec, ClientRequest, Entry, Forward, LogIndex, LogPosition, Message, NodeId, Payload, ProposalId,
    SerialNumber, SessionId, VirtualTime,
};
use raft_server::node::ClientAnswer;

use super::super::cluster_view::{ClusterView, MessageView, NodeView};
use super::super::command::CommandError;
use super::{AnswerVerdict, FrozenNodeEvent, Simulation};

/// Client requests and their answers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Calls {
    /// Contents of the most advanced state machine when recording began, as returned by
    /// [`Inspect::contents`](raft_server::machine::Inspect::contents).
    pub contents: Arc<[(String, String)]>,
    /// Uncommitted commands when recording began. Each can still take effect at most once.
    pub earlier: Vec<Bytes>,
    /// Time at which recording began.
    pub since: VirtualTime,
    /// Requests since then, in order. A retry in a session belongs to the same request.
    pub calls: ChunkedVec<Call>,
    /// Requests without an answer, with their position in `calls`.
    pending: BTreeMap<ProposalId, usize>,
    /// Commands whose clients already waited when recording began. `earlier` has them, too.
    inherited: BTreeMap<ProposalId, Call>,
    /// Position in `calls` of each request in a session, by session and serial number.
    positions_by_serial: BTreeMap<(SessionId, SerialNumber), usize>,
    /// Number of changes: requests, retries and answers.
    change_count: u64,
    /// Last log index when recording began. Earlier requests are unknown in sessions that were
    /// opened up to this index.
    last_index_at_start: LogIndex,
}

/// A client request with its retries and its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Command or query.
    pub asked: Asked,
    /// Time of the first attempt.
    pub called: VirtualTime,
    /// Session and serial number, if the request is in a session.
    pub place: Option<(SessionId, SerialNumber)>,
    /// For a read: how the server ensures that the answer is current.
    pub way: Option<ReadWay>,
    /// True if this repeats the previous command outside a session. The cluster treats it as a new
    /// command.
    pub is_repeated: bool,
    /// Time and receiver of each attempt. Only requests in sessions have more than one.
    pub tries: Vec<(VirtualTime, NodeId)>,
    /// Time of the last answer to any attempt.
    ended: Option<VirtualTime>,
    /// Time and content of the state machine's first response.
    answer: Option<(VirtualTime, Bytes)>,
    /// The latest attempt, unless it was made before recording began.
    latest_attempt: Option<ProposalId>,
    /// Time and content of the reply to that attempt.
    pub(in crate::playground) latest_reply: Option<(VirtualTime, ClientAnswer)>,
    /// The verdict on the latest answer that was not right.
    pub(in crate::playground) verdict: AnswerVerdict,
    /// Number of attempts without an answer.
    pending_attempts: u32,
    /// True if the outcome of an attempt can never be known.
    is_lost: bool,
    /// True if another command used the same serial number. Then an answer does not show which of
    /// them took effect.
    is_serial_reused: bool,
}

/// Content of a client request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Asked {
    /// A command of the state machine.
    Command(Bytes),
    /// A query about its state.
    Query(Bytes),
}

/// Outcome of a request, as known to the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestOutcome<'a> {
    /// The client got an answer.
    Answer {
        /// Time of the answer.
        at: VirtualTime,
        /// Response of the state machine.
        answer: &'a Bytes,
    },
    /// Every attempt was refused. The request has no effect.
    NoEffect,
    /// The outcome is unknown, perhaps only for now.
    Nothing,
}

/// A new request outside a session.
pub(super) struct SessionlessRequest {
    pub(super) content: Asked,
    pub(super) way: Option<ReadWay>,
    pub(super) is_repeated: bool,
}

impl Call {
    fn new(asked: Asked, called: VirtualTime) -> Self {
        Self {
            asked,
            called,
            place: None,
            way: None,
            is_repeated: false,
            tries: Vec::new(),
            ended: None,
            answer: None,
            latest_attempt: None,
            latest_reply: None,
            verdict: AnswerVerdict::Right,
            pending_attempts: 0,
            is_lost: false,
            is_serial_reused: false,
        }
    }

    /// Returns the outcome of the request. It is unknown if another command used the same serial number.
    pub fn told(&self) -> RequestOutcome<'_> {
        if self.is_serial_reused {
            return RequestOutcome::Nothing;
        }
        self.received()
    }

    /// Returns what the client has received, even if that does not prove the effect of its command.
    pub(crate) fn received(&self) -> RequestOutcome<'_> {
        match &self.answer {
            Some((at, answer)) => RequestOutcome::Answer { at: *at, answer },
            None if self.pending_attempts == 0 && !self.is_lost => RequestOutcome::NoEffect,
            None => RequestOutcome::Nothing,
        }
    }

    /// Returns the time of the last answer, or `None` if an attempt is pending.
    pub fn ended(&self) -> Option<VirtualTime> {
        if self.pending_attempts == 0 {
            self.ended
        } else {
            None
        }
    }

    /// True if a retry has got another answer than an earlier attempt.
    pub(super) fn has_contradicting_answers(&self) -> bool {
        match (&self.answer, &self.latest_reply) {
            (Some((_, first)), Some((_, ClientAnswer::Done { answer, .. }))) => answer != first,
            _ => false,
        }
    }

    /// Records the answer to one attempt.
    fn finish_attempt(&mut self, id: ProposalId, at: VirtualTime, answer: &ClientAnswer) {
        self.pending_attempts -= 1;
        self.ended = Some(at);
        if self.latest_attempt == Some(id) {
            self.latest_reply = Some((at, answer.clone()));
        }

        match answer {
            ClientAnswer::Done { answer, .. } | ClientAnswer::Read { answer, .. } => {
                self.answer.get_or_insert_with(|| (at, answer.clone()));
            }
            ClientAnswer::Unknown | ClientAnswer::AnswerLost => self.is_lost = true,
            ClientAnswer::SessionRefused { .. }
            | ClientAnswer::Refused(_)
            | ClientAnswer::Overwritten { .. } => {}
            ClientAnswer::SessionOpened(_)
            | ClientAnswer::SessionClosed(_)
            | ClientAnswer::ChangeRefused(_)
            | ClientAnswer::Joined(_)
            | ClientAnswer::TransferStarted
            | ClientAnswer::TransferRefused(_) => unreachable!("commands and reads never get this answer"),
        }
    }
}

impl Calls {
    /// Returns the number of requests, retries and answers since recording began. While this number stays
    /// the same, the recorded requests are unchanged.
    pub fn heard(&self) -> u64 {
        self.change_count
    }

    /// Returns up to `count` of the latest requests, oldest first.
    pub(in crate::playground) fn latest(&self, count: usize) -> Vec<&Call> {
        let newest_first = self.calls.iter().rev().chain(self.inherited.values().rev());
        let mut latest: Vec<&Call> = newest_first.take(count).collect();
        latest.reverse();
        latest
    }

    /// Records a new request outside a session.
    pub(super) fn record_sessionless(
        &mut self,
        id: ProposalId,
        (at, to): (VirtualTime, NodeId),
        request: SessionlessRequest,
    ) {
        let mut call = Call::new(request.content, at);
        call.way = request.way;
        call.is_repeated = request.is_repeated;
        self.calls.push(call);
        self.begin_attempt(id, (at, to), self.calls.end() - 1);
    }

    /// Records a request in a session, or a retry.
    pub(super) fn record_in_session(
        &mut self,
        id: ProposalId,
        (at, to): (VirtualTime, NodeId),
        place: (SessionId, SerialNumber),
        command: Bytes,
    ) {
        let asked = Asked::Command(command);
        let previous = self.positions_by_serial.get(&place).copied();

        // The same command with the same serial number is a retry.
        if let Some(position) = previous
            && self.calls[position].asked == asked
        {
            return self.begin_attempt(id, (at, to), position);
        }

        // In a session that is older than the recording, an unknown command may have used this number.
        // The ID of a session is the index of the entry that opened it.
        let (session, _) = place;
        let is_older_session = session.number() <= self.last_index_at_start.number();
        let mut call = Call::new(asked, at);
        call.place = Some(place);
        call.is_serial_reused = previous.is_some() || is_older_session;
        if let Some(previous_call) = previous.and_then(|position| self.calls.get_mut(position)) {
            // An answer that came before the reuse still belongs to the previous command.
            previous_call.is_serial_reused |= previous_call.answer.is_none();
        }

        self.calls.push(call);
        self.positions_by_serial.insert(place, self.calls.end() - 1);
        self.begin_attempt(id, (at, to), self.calls.end() - 1);
    }

    /// Records an attempt of the request at `position` in `calls`.
    fn begin_attempt(&mut self, id: ProposalId, attempt: (VirtualTime, NodeId), position: usize) {
        self.change_count += 1;
        if let Some(call) = self.calls.get_mut(position) {
            call.pending_attempts += 1;
            call.tries.push(attempt);
            call.latest_attempt = Some(id);
            call.latest_reply = None;
        }
        self.pending.insert(id, position);
    }

    /// Records the answer to a request, and returns the request's position in `calls`.
    pub(super) fn record_answer(
        &mut self,
        id: ProposalId,
        at: VirtualTime,
        answer: &ClientAnswer,
    ) -> Option<usize> {
        if let Some(call) = self.inherited.get_mut(&id)
            && call.pending_attempts > 0
        {
            call.finish_attempt(id, at, answer);
        }

        let position = self.pending.remove(&id)?;
        self.calls.get_mut(position)?.finish_attempt(id, at, answer);
        self.change_count += 1;
        Some(position)
    }

    /// Records the verdict on an answer to the request at `position` in `calls`.
    pub(super) fn record_verdict(&mut self, position: usize, verdict: AnswerVerdict) {
        if let Some(call) = self.calls.get_mut(position) {
            call.verdict = verdict;
        }
    }
}

impl Simulation {
    /// Records client requests from now on.
    ///
    /// # Errors
    ///
    /// If the current state is unknown. This happens if a snapshot covers entries that no running
    /// node has applied. The world continues without recording.
    pub fn keep_calls(&mut self) -> Result<(), CommandError> {
        let view = self.snapshot();
        let most_advanced = view.nodes.iter().max_by_key(|node| node.applied);
        let applied = most_advanced.map(|node| node.applied).unwrap_or_default();
        let is_compacted_beyond = |node: &NodeView| node.log.base().index > applied;
        if view.nodes.iter().any(is_compacted_beyond)
            || view
                .messages
                .iter()
                .any(|message| has_snapshot_after(message, applied))
        {
            return Err(CommandError::Setting(
                "a history can't start here, because a snapshot has entries that no running server has applied",
            ));
        }

        let earlier = self.unapplied_commands(&view, applied);
        let last = view.nodes.iter().map(|node| node.log.last_index()).max();
        self.calls = Some(Calls {
            contents: most_advanced
                .map(|node| node.contents.as_slice().into())
                .unwrap_or_default(),
            earlier,
            inherited: self.waiting_commands(),
            since: self.now,
            last_index_at_start: last.unwrap_or_default(),
            ..Calls::default()
        });
        Ok(())
    }

    /// Returns the commands that can still take effect after `applied`: those in logs, in messages and in the
    /// backlogs of frozen nodes.
    fn unapplied_commands(&self, view: &ClusterView, applied: LogIndex) -> Vec<Bytes> {
        // Keyed by position, so that all copies of an entry count once.
        let mut entries: BTreeMap<LogPosition, Payload> = BTreeMap::new();
        let mut add_if_unapplied = |index: LogIndex, entry: &Entry| {
            if index > applied {
                entries.insert(LogPosition::new(index, entry.term), entry.payload.clone());
            }
        };
        for node in &view.nodes {
            node.log
                .iter()
                .for_each(|(index, entry)| add_if_unapplied(index, entry));
        }

        let mut forwarded = Vec::new();
        for message in &view.messages {
            let message = &message.envelope.message;
            if let Message::AppendEntries(request) = message {
                request
                    .entries
                    .iter()
                    .for_each(|(index, entry)| add_if_unapplied(index, entry));
            }
            if let Message::Forward(Forward { request, .. }) = message {
                forwarded.extend(command_in_request(request));
            }
        }

        let backlog = self.nodes.values().flat_map(|server| &server.backlog);
        let in_backlogs = backlog.filter_map(|event| match event {
            FrozenNodeEvent::Proposal(_, command) => Some(command.clone()),
            FrozenNodeEvent::Delivery(_)
            | FrozenNodeEvent::Timer(_)
            | FrozenNodeEvent::Sync(_)
            | FrozenNodeEvent::Snapshot(_) => None,
        });
        let logged = entries.values().filter_map(Payload::command).cloned();
        logged.chain(forwarded).chain(in_backlogs).collect()
    }

    /// Returns the commands in the logs for which a client waits.
    fn waiting_commands(&mut self) -> BTreeMap<ProposalId, Call> {
        let image = if self.requests.waiting() > 0 {
            self.image().ok()
        } else {
            None
        };

        let mut waiting = BTreeMap::new();
        for node in image.iter().flat_map(|image| &image.nodes) {
            let Some(memory) = node.process.as_ref().map(|process| &process.memory) else {
                continue;
            };
            for &(index, term, id) in &memory.proposals {
                // If the entry has another term, the proposal was overwritten.
                let entry = memory.state.persistent.log.entry(index);
                if let Some(command) = entry
                    .filter(|entry| entry.term == term)
                    .and_then(|entry| entry.payload.command())
                {
                    let mut call = Call::new(Asked::Command(command.clone()), self.now);
                    call.pending_attempts = 1;
                    call.tries = vec![(self.now, node.id)];
                    waiting.insert(id, call);
                }
            }
        }
        waiting
    }

    /// Returns the client requests if they are [recorded](Self::keep_calls).
    pub fn calls(&self) -> Option<&Calls> {
        self.calls.as_ref()
    }
}

/// True if the message contains a snapshot of entries after `applied`.
fn has_snapshot_after(message: &MessageView, applied: LogIndex) -> bool {
    matches!(&message.envelope.message, Message::InstallSnapshot(install) if install.last.index > applied)
}

/// Returns the command of a client request, if it contains one.
fn command_in_request(request: &ClientRequest) -> Option<Bytes> {
    request.payload().and_then(|payload| payload.command().cloned())
}
