//! Runs a program as a server: passes events to it, and checks its answers.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable::Write;
use raft_consensus::types::{
    Configuration, Envelope, LocalTime, LogIndex, LogPosition, Message, MessageKind, NodeId, ProposalId,
    RequestPreVoteResponse, Snapshot, WriteSequence,
};
use raft_consensus::{Event, ProposalRefusal, RoleName, TimerChange};
use raft_server::machine::{Inspect, SerialCheck, Sessions};
use raft_server::node::{Applied, ClientAnswer};

use super::disk::{PersistedProgramState, ProgramDisk};
use super::events::{self};
use super::state::{OutgoingMessage, PendingIncomingRpc, ProgramServerState};
use super::translation::{RawProgramMessage, rpc_of};
use super::tutor::Difference;
use super::{MessageBody, Program, ProgramAnswer, ProgramEvent, ProgramFailure, Rpc, snapshots};
use crate::playground::recording::{RecordedPrint, Recording};

/// Maximum number of messages in one answer. A program that sends more would flood the simulator.
const MESSAGES_MAX: usize = 1_000;
/// Number of requests without a response that the program can still answer.
const REQUESTS_KEPT: usize = 1_024;
/// A server that is a program.
pub(in crate::playground) struct ProgramServer<M> {
    program: Box<dyn Program>,
    pub(super) machine: Sessions<M>,
    pub(super) state: ProgramServerState,
}

/// Something that happens to the server.
pub(in crate::playground) enum ProgramInput {
    ElectionTimeout,
    HeartbeatTimeout,
    Propose(ProposalId, Bytes),
    Receive(Envelope, Option<Arc<RawProgramMessage>>),
    /// A write is durable.
    Saved(WriteSequence),
    /// The program should replace the applied entries by a snapshot.
    TakeSnapshot,
}

/// Effects of an input.
#[derive(Default)]
pub(in crate::playground) struct ProgramStep {
    pub(in crate::playground) printed: Vec<String>,
    /// Change of the reported state, numbered for the checks.
    pub(in crate::playground) change: Option<Write>,
    /// The last change that is durable now, if that is new.
    pub(in crate::playground) durable: Option<WriteSequence>,
    pub(in crate::playground) commit: Option<LogIndex>,
    pub(in crate::playground) events: Vec<Event>,
    /// Differences from our algorithm.
    pub(in crate::playground) differences: Vec<Difference>,
    pub(in crate::playground) write: Option<WriteSequence>,
    pub(in crate::playground) election: Option<TimerChange>,
    pub(in crate::playground) heartbeat: Option<TimerChange>,
    pub(in crate::playground) applied: Vec<Applied>,
    pub(in crate::playground) answers: Vec<(ProposalId, ClientAnswer)>,
    pub(in crate::playground) sent: Vec<OutgoingMessage>,
}

impl<M: Inspect + Default> ProgramServer<M> {
    pub(in crate::playground) fn new(
        id: NodeId,
        founders: Arc<Configuration>,
        program: Box<dyn Program>,
    ) -> Self {
        Self {
            program,
            machine: Sessions::around(M::default()),
            state: ProgramServerState::new(id, founders),
        }
    }

    pub(in crate::playground) fn state(&self) -> &ProgramServerState {
        &self.state
    }

    pub(super) fn state_mut(&mut self) -> &mut ProgramServerState {
        &mut self.state
    }

    /// Returns the log that contains the server's steps, or `None` if the server runs.
    pub(in crate::playground) fn recording(&self) -> Option<Arc<Recording>> {
        self.program.recording()
    }

    /// Returns what the servers of the recording have printed.
    pub(in crate::playground) fn prints(&self) -> Arc<[RecordedPrint]> {
        self.program.prints()
    }

    /// Sets the time of the next input.
    pub(in crate::playground) fn set_time(&mut self, now: LocalTime) {
        self.state.now = now;
    }

    pub(in crate::playground) fn disk_mut(&mut self) -> &mut ProgramDisk {
        &mut self.state.disk
    }

    /// True between a start and the next stop.
    pub(super) fn is_running(&self) -> bool {
        self.state.is_running
    }

    /// The process is of no use any more. The next start needs a new one.
    pub(in crate::playground) fn end_process(&mut self) {
        self.state.last_event = None;
    }

    pub(in crate::playground) fn machine(&self) -> &Sessions<M> {
        &self.machine
    }

    /// Goes to an earlier or later state of the same run.
    pub(in crate::playground) fn return_to(&mut self, state: ProgramServerState) {
        self.state = state;
        let snapshot = self.state.snapshot.as_ref();
        let machine = snapshot.and_then(|snapshot| snapshots::restored(&snapshot.data));
        self.machine = machine.unwrap_or_else(|| Sessions::around(M::default()));
        let entries = self.state.log.iter();
        for (index, entry) in entries.take_while(|(index, _)| *index <= self.state.applied) {
            self.machine.apply(index, &entry.payload, SerialCheck::Kept);
        }
    }

    /// Forgets everything but the disk. Returns the clients that wait for an answer.
    pub(in crate::playground) fn stop(&mut self) -> Vec<ProposalId> {
        let proposals = std::mem::take(&mut self.state.proposals);
        self.state.forget();
        self.machine = Sessions::around(M::default());
        proposals.into_values().flatten().map(|(_, id)| id).collect()
    }

    /// Starts the server, in a new process or in the one that crashed. A new process shows that the
    /// program saves everything. The old one shows that it sets all variables anew.
    ///
    /// # Errors
    ///
    /// If the program made a mistake.
    pub(in crate::playground) fn start(
        &mut self,
        is_new_process: bool,
    ) -> Result<ProgramStep, ProgramFailure> {
        let state = &mut self.state;
        // The threads of a program with a clock can't be ended in another way.
        if is_new_process || state.has_clock() {
            state.last_event = None;
        }
        state.started = state.now;
        state.disk.finish(state.disk.begun());
        let snapshot = state
            .disk
            .durable()
            .and_then(|persisted_program_state| persisted_program_state.snapshot.clone());
        state.given.extend(snapshot);
        let event = ProgramEvent::Start {
            id: state.id,
            servers: state.founders.voters.iter().copied().collect(),
            saved: state
                .disk
                .durable()
                .map(|persisted_program_state| Arc::clone(&persisted_program_state.text)),
        };
        let answer = self.ask(&event)?;
        self.state.is_running = true;
        self.take_start(&answer)
            .map_err(|reason| failure_after(&answer, reason))
    }

    fn ask(&mut self, event: &ProgramEvent) -> Result<Arc<ProgramAnswer>, ProgramFailure> {
        let state = &mut self.state;
        let now = state.now.since(state.started);
        let (handled, answer, clock) = self.program.handle_at(state.last_event, event, now)?;
        (state.last_event, state.clock) = (Some(handled), clock);
        Ok(answer)
    }

    /// Begins with a state of which nothing is known.
    pub(super) fn begin(&mut self, answer: &ProgramAnswer) -> Result<ProgramStep, String> {
        self.state.is_running = true;
        self.finish(LogIndex::GENESIS, answer)
    }

    fn take_start(&mut self, answer: &ProgramAnswer) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        if answer.state.role != RoleName::Follower {
            return Err(format!(
                "{} answered `start` as a {}. A server starts as a follower: reset all variables",
                state.id,
                events::role(answer.state.role)
            ));
        }
        state.takes_snapshots = answer.takes_snapshots;
        // The checks learn the whole state at the start, and not as a change.
        state.take_state(answer)?;
        state.check_nothing_is_left_over()?;
        self.finish(LogIndex::GENESIS, answer)
    }

    /// Handles an input.
    ///
    /// # Errors
    ///
    /// If the program made a mistake.
    pub(in crate::playground) fn step(&mut self, input: ProgramInput) -> Result<ProgramStep, ProgramFailure> {
        let (event, proposal) = match input {
            ProgramInput::Saved(sequence) => return self.saved(sequence).map_err(ProgramFailure::from),
            ProgramInput::TakeSnapshot => return self.take_snapshot(),
            ProgramInput::ElectionTimeout => (ProgramEvent::ElectionTimeout, None),
            ProgramInput::HeartbeatTimeout => (ProgramEvent::HeartbeatTimeout, None),
            ProgramInput::Propose(id, command) => {
                let command = String::from_utf8_lossy(&command).into_owned();
                (ProgramEvent::Propose { command }, Some(id))
            }
            ProgramInput::Receive(envelope, original) => {
                let Some(event) = self.receive(&envelope, original) else {
                    return Ok(self.answer_in_its_place(&envelope));
                };
                return self.handle(&event, None, Some(&envelope));
            }
        };
        self.handle(&event, proposal, None)
    }

    /// Returns the event for a message, or `None` if the protocol does not have this message.
    pub(super) fn receive(
        &mut self,
        envelope: &Envelope,
        original: Option<Arc<RawProgramMessage>>,
    ) -> Option<ProgramEvent> {
        if matches!(envelope.message, Message::TimeoutNow(_)) {
            return Some(ProgramEvent::ElectionTimeout);
        }
        let term = original.as_ref().and_then(|original| original.request_term);
        let asked = || {
            self.state
                .request_of_response(envelope)
                .map(|sent_rpc_request| sent_rpc_request.term)
        };
        self.state.evidence.request_term = term.or_else(asked);
        let from = envelope.from;
        let whole = match &envelope.message {
            Message::InstallSnapshot(chunk) => Some(Envelope {
                message: Message::InstallSnapshot(self.state.add_chunk(chunk)?),
                ..envelope.clone()
            }),
            _ => None,
        };
        let envelope = whole.as_ref().unwrap_or(envelope);
        if let Message::InstallSnapshot(snapshot) = &envelope.message {
            self.state.give(Snapshot {
                last: snapshot.last,
                configuration: Arc::clone(&snapshot.configuration),
                data: snapshot.data.clone().into(),
            });
        }
        let rpc = rpc_of(envelope)?;
        let is_response = rpc.is_response();
        let (message, request) = match original {
            Some(original) => (
                MessageBody::Text(Arc::clone(&original.text)),
                original.request.clone(),
            ),
            None => (MessageBody::Rpc(rpc), None),
        };
        if is_response {
            if let Some(request) = request {
                return Some(ProgramEvent::Response {
                    from,
                    message,
                    request,
                });
            }
            let sent_rpc_request = self.state.request_of_response(envelope)?;
            // Our servers confirm a whole snapshot like entries.
            let message = match message {
                MessageBody::Rpc(Rpc::AppendEntriesResponse { term, .. })
                    if sent_rpc_request.kind == MessageKind::InstallSnapshot =>
                {
                    MessageBody::Rpc(Rpc::InstallSnapshotResponse { term })
                }
                message => message,
            };
            let request = MessageBody::Text(Arc::clone(&sent_rpc_request.text));
            return Some(ProgramEvent::Response {
                from,
                message,
                request,
            });
        }
        self.state.last_request += 1;
        let request_id = self.state.last_request;
        let open = PendingIncomingRpc {
            envelope: envelope.clone(),
            body: message.clone(),
        };
        if self.state.requests.len() == REQUESTS_KEPT {
            self.state.requests.pop_first();
        }
        self.state.requests.insert(request_id, open);
        Some(ProgramEvent::Request {
            from,
            request_id,
            message,
        })
    }

    /// Answers messages that the protocol does not have: PreVote requests, from the reported state,
    /// and chunks of a snapshot.
    fn answer_in_its_place(&mut self, envelope: &Envelope) -> ProgramStep {
        let mut step = ProgramStep::default();
        if let Message::InstallSnapshot(chunk) = &envelope.message {
            let response = OutgoingMessage {
                envelope: self.state.response_to_chunk(envelope, chunk),
                original: None,
            };
            self.state.held.push_back((self.state.disk.begun(), response));
            self.state.release(&mut step.sent);
        }
        if let Message::RequestPreVote(request) = &envelope.message {
            let ProgramServerState { id, ballot, log, .. } = &self.state;
            let would_vote = request.asked > ballot.term && request.last >= log.last_position();
            let reply = if would_vote {
                RequestPreVoteResponse::Granted { asked: request.asked }
            } else {
                RequestPreVoteResponse::Refused
            };
            let response = OutgoingMessage {
                envelope: Envelope {
                    from: *id,
                    to: envelope.from,
                    term: ballot.term,
                    message: Message::RequestPreVoteResponse(reply),
                },
                original: None,
            };
            // The response names the term, so the term must be on disk first.
            self.state.held.push_back((self.state.disk.begun(), response));
            self.state.release(&mut step.sent);
        }
        step
    }

    pub(super) fn handle(
        &mut self,
        event: &ProgramEvent,
        proposal: Option<ProposalId>,
        received: Option<&Envelope>,
    ) -> Result<ProgramStep, ProgramFailure> {
        let answer = self.ask(event)?;
        self.take_answer((event, &answer), proposal, received)
            .map_err(|reason| failure_after(&answer, reason))
    }

    pub(super) fn take_answer(
        &mut self,
        (event, answer): (&ProgramEvent, &ProgramAnswer),
        proposal: Option<ProposalId>,
        received: Option<&Envelope>,
    ) -> Result<ProgramStep, String> {
        let before = self.state.before();
        let change = self.state.take_state(answer)?;
        self.state.note_message(&before, received);
        let differences = self
            .state
            .judge((&before, change.as_ref()), (event, received), answer);
        let mut step = self.finish(before.commit, answer)?;
        match event {
            _ if self.state.has_clock() => {}
            ProgramEvent::ElectionTimeout => step.election = step.election.or(Some(TimerChange::Restart)),
            ProgramEvent::HeartbeatTimeout => step.heartbeat = step.heartbeat.or(Some(TimerChange::Restart)),
            _ => {}
        }
        let is_open = self.state.clock.is_some_and(|clock| clock.accepts_later);
        match proposal {
            Some(id) if is_open => step.answers.push((id, ClientAnswer::Unknown)),
            Some(id) => self.note_proposal(id, event, answer, &mut step)?,
            None => {}
        }
        step.events = events::between(
            &before,
            &self.state,
            (received, proposal),
            answer,
            change.as_ref(),
        );
        if let Some(proposal) = proposal.filter(|_| answer.accepted.is_none() && !is_open) {
            let reason = ProposalRefusal::NotLeader {
                leader: self.state.leader,
            };
            step.events.push(Event::ProposalRefused { proposal, reason });
        }
        step.change = change;
        step.differences = differences;
        Ok(step)
    }

    /// Takes over the rest of an answer: the save, the messages, the commit index and the timers.
    fn finish(&mut self, known: LogIndex, answer: &ProgramAnswer) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        state.timers = state.timers.after(answer);
        let mut step = ProgramStep {
            printed: answer.printed.clone(),
            election: answer.election,
            heartbeat: answer.heartbeat,
            ..ProgramStep::default()
        };
        if let Some(text) = &answer.save {
            let persisted_program_state = PersistedProgramState {
                text: Arc::clone(text),
                changes: state.changes,
                ballot: state.ballot,
                log: state.log.clone(),
                snapshot: state.snapshot.clone(),
            };
            step.write = Some(state.disk.begin(persisted_program_state));
        }
        if answer.send.len() > MESSAGES_MAX {
            let (id, count) = (state.id, answer.send.len());
            return Err(format!(
                "{id} sent {count} messages in one answer. The limit is {MESSAGES_MAX}"
            ));
        }
        for message in &answer.send {
            let outgoing = state.outgoing(message)?;
            state.held.push_back((state.disk.begun(), outgoing));
        }
        state.release(&mut step.sent);
        state.role = answer.state.role;
        let others = answer.state.progress.iter();
        let others = others.filter(|(id, _)| **id != state.id && state.founders.is_member(**id));
        state.progress = others.map(|(&id, &progress)| (id, progress)).collect();
        // A snapshot contains only committed entries.
        state.commit = answer.state.commit.max(state.log.base().index);
        self.advance(known, &mut step)?;
        Ok(step)
    }

    /// Reports the commit index and applies committed entries.
    ///
    /// The only server of a cluster can report a commitment before its save is on disk. It counts
    /// when the save is.
    fn advance(&mut self, known: LogIndex, step: &mut ProgramStep) -> Result<(), String> {
        self.install_snapshot(step)?;
        let state = &mut self.state;
        let is_alone = state.founders.voters.len() == 1;
        if is_alone && state.disk.pending() > 0 {
            return Ok(());
        }
        if state.commit != known || is_alone && state.commit > state.applied {
            step.commit = Some(state.commit);
        }
        while state.applied < state.commit.min(state.log.last_index()) {
            let index = state.applied.next();
            let entry = state.log.entry(index).expect("the log reaches this far").clone();
            state.applied = index;
            let execution = self.machine.apply(index, &entry.payload, SerialCheck::Kept);
            let applied = Applied {
                position: LogPosition::new(index, entry.term),
                payload: entry.payload,
                execution,
            };
            for (term, id) in state.proposals.remove(&index).unwrap_or_default() {
                let end = if term == entry.term {
                    let answer = applied.answer();
                    ClientAnswer::Done { index, answer }
                } else {
                    ClientAnswer::Overwritten { index }
                };
                step.answers.push((id, end));
            }
            step.applied.push(applied);
        }
        Ok(())
    }

    fn note_proposal(
        &mut self,
        id: ProposalId,
        event: &ProgramEvent,
        answer: &ProgramAnswer,
        step: &mut ProgramStep,
    ) -> Result<(), String> {
        let state = &mut self.state;
        let Some(LogPosition { term, index }) = answer.accepted else {
            let leader = state.leader;
            let refusal = ProposalRefusal::NotLeader { leader };
            step.answers.push((id, ClientAnswer::Refused(refusal)));
            return Ok(());
        };
        let entry = state.log.entry(index);
        let command = entry.and_then(|entry| entry.payload.command());
        let proposed = match event {
            ProgramEvent::Propose { command } => command.as_bytes(),
            _ => &[],
        };
        if entry.map(|entry| entry.term) != Some(term) || command.is_none_or(|command| command != proposed) {
            return Err(format!(
                "{} accepted the command at index {index} in term {term}, but its log does not have the command there",
                state.id
            ));
        }
        if index <= state.applied {
            // The only server of a cluster can commit at once.
            if let Some(applied) = step
                .applied
                .iter()
                .find(|applied| applied.position.index == index)
            {
                let answer = applied.answer();
                step.answers.push((id, ClientAnswer::Done { index, answer }));
            }
            return Ok(());
        }
        state.proposals.entry(index).or_default().push((term, id));
        Ok(())
    }

    /// A write is durable: messages that waited for it leave.
    pub(super) fn saved(&mut self, sequence: WriteSequence) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        state.disk.finish(sequence);
        let mut step = ProgramStep::default();
        if let Some(persisted_program_state) = state.disk.durable() {
            step.durable = Some(WriteSequence::new(persisted_program_state.changes));
            let through = persisted_program_state
                .log
                .last_index()
                .min(state.log.last_index());
            step.events.push(Event::Flushed { sequence, through });
        }
        state.release(&mut step.sent);
        let known = state.commit;
        self.advance(known, &mut step)?;
        Ok(step)
    }
}

/// Returns the failure of a program whose answer is wrong.
fn failure_after(answer: &ProgramAnswer, reason: String) -> ProgramFailure {
    ProgramFailure {
        reason,
        printed: answer.printed.clone(),
    }
}
