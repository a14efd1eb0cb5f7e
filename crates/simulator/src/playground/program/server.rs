//! Runs a program as a server: passes events to it, and checks its answers.
//!
//! Each [`ProgramInput`] goes through these steps:
//!
//! 1. It becomes a [`ProgramEvent`], which the program answers.
//! 2. The server adopts the term, vote, log and snapshot that the answer reports.
//! 3. The tutor compares the step with Figure 2.
//! 4. The answer's save begins. Its messages are held until all writes begun so far are durable.
//! 5. The server applies committed entries, and returns all effects to the world as a [`ProgramStep`].

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable::Write;
use raft_consensus::types::{
    Configuration, Envelope, LocalTime, LogIndex, LogPosition, Message, MessageKind, NodeId, ProposalId,
    RequestPreVoteResponse, Snapshot, WriteSequence,
};
use raft_consensus::{Event, ProposalRefusal, RoleName, TimerChange};
use raft_server::machine::{SerialCheck, Sessions};
use raft_server::node::{Applied, ClientAnswer};

use super::disk::{PersistedProgramState, ProgramDisk};
use super::state::{OutgoingMessage, PendingIncomingRpc, ProgramServerState};
use super::translation::{RawProgramMessage, to_rpc};
use super::tutor::Difference;
use super::{MessageBody, Program, ProgramAnswer, ProgramEvent, ProgramFailure, Rpc, events};
use crate::playground::any_machine::AnyMachine;
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::recording::{RecordedPrint, Recording};

/// Maximum number of messages in one answer. A program that sends more would flood the simulator.
const MESSAGES_MAX: usize = 1_000;
/// Number of requests without a response that the program can still answer.
const REQUESTS_KEPT: usize = 1_024;

/// A server that is a program.
pub(in crate::playground) struct ProgramServer {
    program: Box<dyn Program>,
    pub(super) machine: Sessions<AnyMachine>,
    pub(super) state: ProgramServerState,
}

/// An input that the world gives to the server.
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
    /// Number of the last change that is durable, if a write has just finished.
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

impl ProgramStep {
    /// If `event` is a timeout, restarts its timer, unless the program has said what to do with it.
    fn restart_expired_timer(&mut self, event: &ProgramEvent) {
        match event {
            ProgramEvent::ElectionTimeout => self.election = self.election.or(Some(TimerChange::Restart)),
            ProgramEvent::HeartbeatTimeout => self.heartbeat = self.heartbeat.or(Some(TimerChange::Restart)),
            _ => {}
        }
    }
}

impl ProgramServer {
    pub(in crate::playground) fn new(
        vtable: &'static MachineVtable,
        id: NodeId,
        founders: Arc<Configuration>,
        program: Box<dyn Program>,
    ) -> Self {
        Self {
            program,
            machine: Sessions::around(vtable.create_machine()),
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

    /// Gives up the program's process, so that the next start uses a new one.
    pub(in crate::playground) fn end_process(&mut self) {
        self.state.last_event = None;
    }

    pub(in crate::playground) fn machine(&self) -> &Sessions<AnyMachine> {
        &self.machine
    }

    /// Goes to an earlier or later state of the same run. Rebuilds the state machine from the snapshot and
    /// the applied entries.
    pub(in crate::playground) fn restore_state_and_rebuild_machine(&mut self, state: ProgramServerState) {
        self.state = state;
        let snapshot = self.state.snapshot.as_ref();
        let vtable = self.machine.machine().vtable();
        let machine = snapshot.and_then(|snapshot| vtable.restore_sessions(&snapshot.data));
        self.machine = machine.unwrap_or_else(|| Sessions::around(vtable.create_machine()));

        let entries = self.state.log.iter();
        for (index, entry) in entries.take_while(|(index, _)| *index <= self.state.applied) {
            self.machine.apply(index, &entry.payload, SerialCheck::Kept);
        }
    }

    /// Forgets everything but the disk. Returns the clients that wait for an answer.
    pub(in crate::playground) fn stop(&mut self) -> Vec<ProposalId> {
        let proposals = std::mem::take(&mut self.state.proposals);
        self.state.clear_volatile_state();
        self.machine = Sessions::around(self.machine.machine().vtable().create_machine());
        proposals.into_values().flatten().map(|(_, id)| id).collect()
    }

    /// Starts the server, in a new process or in the one that crashed. A new process shows that the
    /// program saves everything. The old one shows that it resets all variables.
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
            // Without a previous event, the program gets a new process.
            state.last_event = None;
        }
        state.started_at = state.now;

        // A crash of the program loses no pending write.
        state.disk.finish_through(state.disk.last_begun());
        let snapshot = state.disk.durable().and_then(|saved| saved.snapshot.clone());
        state.known_snapshots.extend(snapshot);

        let event = ProgramEvent::Start {
            id: state.id,
            servers: state.founders.voters.iter().copied().collect(),
            saved: state.disk.durable().map(|saved| Arc::clone(&saved.text)),
        };
        let answer = self.ask_program(&event)?;
        self.state.is_running = true;
        self.process_start_answer(&answer)
            .map_err(|reason| failure_with_output(&answer, reason))
    }

    /// Passes an event to the program, and returns its answer without checking it.
    fn ask_program(&mut self, event: &ProgramEvent) -> Result<Arc<ProgramAnswer>, ProgramFailure> {
        let state = &mut self.state;
        let now = state.now.since(state.started_at);
        let (event_id, answer, clock) = self.program.handle_at(state.last_event, event, now)?;
        state.last_event = Some(event_id);
        state.clock = clock;
        Ok(answer)
    }

    /// Starts the server in the middle of a recording. Unlike after a real start, any state is allowed.
    pub(super) fn start_from_recorded_state(
        &mut self,
        answer: &ProgramAnswer,
    ) -> Result<ProgramStep, String> {
        self.state.is_running = true;
        self.process_effects(LogIndex::GENESIS, answer)
    }

    /// Checks that the program starts as a follower with only its saved state, and adopts that state.
    fn process_start_answer(&mut self, answer: &ProgramAnswer) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        if answer.state.role != RoleName::Follower {
            return Err(format!(
                "{} answered `start` as a {}. A server starts as a follower: reset all variables",
                state.id,
                events::role_name(answer.state.role)
            ));
        }

        state.takes_snapshots = answer.takes_snapshots;
        // The checks learn the whole state at the start, and not as a change.
        state.adopt_reported_state(answer)?;
        state.check_started_from_saved_state()?;
        self.process_effects(LogIndex::GENESIS, answer)
    }

    /// Handles an input.
    ///
    /// # Errors
    ///
    /// If the program made a mistake.
    pub(in crate::playground) fn step(&mut self, input: ProgramInput) -> Result<ProgramStep, ProgramFailure> {
        let (event, proposal) = match input {
            ProgramInput::Saved(sequence) => {
                return self.on_write_durable(sequence).map_err(ProgramFailure::from);
            }
            ProgramInput::TakeSnapshot => return self.offer_snapshot_to_program(),
            ProgramInput::ElectionTimeout => (ProgramEvent::ElectionTimeout, None),
            ProgramInput::HeartbeatTimeout => (ProgramEvent::HeartbeatTimeout, None),
            ProgramInput::Propose(id, command) => {
                let command = String::from_utf8_lossy(&command).into_owned();
                (ProgramEvent::Propose { command }, Some(id))
            }
            ProgramInput::Receive(envelope, original) => {
                let Some(event) = self.receive_message_as_event(&envelope, original) else {
                    return Ok(self.answer_on_behalf_of_program(&envelope));
                };
                return self.run_event(&event, None, Some(&envelope));
            }
        };
        self.run_event(&event, proposal, None)
    }

    /// Translates a received message to an event. Returns `None` if the program must not get it: the protocol
    /// does not have this message, a snapshot is still incomplete, or a response has no known request.
    pub(super) fn receive_message_as_event(
        &mut self,
        envelope: &Envelope,
        original: Option<Arc<RawProgramMessage>>,
    ) -> Option<ProgramEvent> {
        if matches!(envelope.message, Message::TimeoutNow(_)) {
            return Some(ProgramEvent::ElectionTimeout);
        }

        // The tutor counts a response only if it answers a request of the current term.
        let request_term = original.as_ref().and_then(|original| original.request_term);
        self.state.facts.request_term =
            request_term.or_else(|| Some(self.state.find_answered_request(envelope)?.term));

        // Our servers send a snapshot in chunks, but a program gets it in one message.
        let reassembled = match &envelope.message {
            Message::InstallSnapshot(chunk) => Some(Envelope {
                message: Message::InstallSnapshot(self.state.add_chunk(chunk)?),
                ..envelope.clone()
            }),
            _ => None,
        };
        let envelope = reassembled.as_ref().unwrap_or(envelope);
        if let Message::InstallSnapshot(snapshot) = &envelope.message {
            self.state.remember_snapshot(Snapshot {
                last: snapshot.last,
                configuration: Arc::clone(&snapshot.configuration),
                data: snapshot.data.clone().into(),
            });
        }

        let rpc = to_rpc(envelope)?;
        let is_response = rpc.is_response();
        // Another program's text is passed on unchanged. Only a message of our servers is translated.
        let (message, request) = match original {
            Some(original) => (
                MessageBody::Text(Arc::clone(&original.text)),
                original.request.clone(),
            ),
            None => (MessageBody::Rpc(rpc), None),
        };
        if is_response {
            self.response_event(envelope, message, request)
        } else {
            Some(self.register_request(envelope, message))
        }
    }

    /// Returns the event for a response, or `None` if its request is unknown. A response of another program
    /// brings its `request` along. For one of our servers, the request is looked up.
    fn response_event(
        &self,
        envelope: &Envelope,
        message: MessageBody,
        request: Option<MessageBody>,
    ) -> Option<ProgramEvent> {
        let from = envelope.from;
        if let Some(request) = request {
            return Some(ProgramEvent::Response {
                from,
                message,
                request,
            });
        }

        let sent_request = self.state.find_answered_request(envelope)?;
        // Our servers confirm a whole snapshot with an `AppendEntriesResponse`, which a program does not expect.
        let message = match message {
            MessageBody::Rpc(Rpc::AppendEntriesResponse { term, .. })
                if sent_request.kind == MessageKind::InstallSnapshot =>
            {
                MessageBody::Rpc(Rpc::InstallSnapshotResponse { term })
            }
            message => message,
        };
        let request = MessageBody::Text(Arc::clone(&sent_request.text));
        Some(ProgramEvent::Response {
            from,
            message,
            request,
        })
    }

    /// Numbers a received request, keeps it until the program responds, and returns its event.
    fn register_request(&mut self, envelope: &Envelope, message: MessageBody) -> ProgramEvent {
        self.state.last_request_id += 1;
        let request_id = self.state.last_request_id;
        let request = PendingIncomingRpc {
            envelope: envelope.clone(),
            body: message.clone(),
        };
        if self.state.open_requests.len() == REQUESTS_KEPT {
            self.state.open_requests.pop_first();
        }
        self.state.open_requests.insert(request_id, request);

        ProgramEvent::Request {
            from: envelope.from,
            request_id,
            message,
        }
    }

    /// Answers messages that the protocol does not have: PreVote requests, from the reported state,
    /// and chunks of a snapshot.
    fn answer_on_behalf_of_program(&mut self, envelope: &Envelope) -> ProgramStep {
        let mut step = ProgramStep::default();
        if let Message::InstallSnapshot(chunk) = &envelope.message {
            let response = OutgoingMessage {
                envelope: self.state.response_to_chunk(envelope, chunk),
                original: None,
            };
            self.send_when_durable(response, &mut step);
        }

        if let Message::RequestPreVote(request) = &envelope.message {
            let ProgramServerState { id, ballot, log, .. } = &self.state;
            let would_vote = request.asked > ballot.term && request.last >= log.last_position();
            let verdict = if would_vote {
                RequestPreVoteResponse::Granted { asked: request.asked }
            } else {
                RequestPreVoteResponse::Refused
            };
            let response = OutgoingMessage {
                envelope: Envelope {
                    from: *id,
                    to: envelope.from,
                    term: ballot.term,
                    message: Message::RequestPreVoteResponse(verdict),
                },
                original: None,
            };
            // The response names the term, so the term must be on disk first.
            self.send_when_durable(response, &mut step);
        }
        step
    }

    /// Sends a message as soon as all writes begun so far are durable, which can be in this step.
    fn send_when_durable(&mut self, message: OutgoingMessage, step: &mut ProgramStep) {
        let last_write = self.state.disk.last_begun();
        self.state.held_messages.push_back((last_write, message));
        self.state.release_messages(&mut step.sent);
    }

    /// Passes an event to the program, and processes its answer.
    pub(super) fn run_event(
        &mut self,
        event: &ProgramEvent,
        proposal: Option<ProposalId>,
        received: Option<&Envelope>,
    ) -> Result<ProgramStep, ProgramFailure> {
        let answer = self.ask_program(event)?;
        self.process_answer(event, &answer, proposal, received)
            .map_err(|reason| failure_with_output(&answer, reason))
    }

    /// Adopts the answer to `event`, has the tutor review it, and returns its effects. `proposal` or
    /// `received` is the cause of the event.
    pub(super) fn process_answer(
        &mut self,
        event: &ProgramEvent,
        answer: &ProgramAnswer,
        proposal: Option<ProposalId>,
        received: Option<&Envelope>,
    ) -> Result<ProgramStep, String> {
        let before = self.state.capture_before_event();
        let change = self.state.adopt_reported_state(answer)?;
        self.state.track_leader_and_votes(&before, received);
        let differences = self
            .state
            .review_step(&before, change.as_ref(), event, received, answer);
        let mut step = self.process_effects(before.commit, answer)?;

        // A program with a clock has no timers.
        if !self.state.has_clock() {
            step.restart_expired_timer(event);
        }

        let accepts_later = self.state.clock.is_some_and(|clock| clock.accepts_later);
        match proposal {
            Some(id) if accepts_later => step.answers.push((id, ClientAnswer::Unknown)),
            Some(id) => self.answer_or_track_proposal(id, event, answer, &mut step)?,
            None => {}
        }

        step.events =
            events::derive_events(&before, &self.state, received, proposal, answer, change.as_ref());
        if let Some(proposal) = proposal
            && answer.accepted.is_none()
            && !accepts_later
        {
            let reason = ProposalRefusal::NotLeader {
                leader: self.state.leader,
            };
            step.events.push(Event::ProposalRefused { proposal, reason });
        }

        step.change = change;
        step.differences = differences;
        Ok(step)
    }

    /// Processes the rest of an answer: the timers, the save, the messages, the role and the commit index.
    fn process_effects(
        &mut self,
        previous_commit: LogIndex,
        answer: &ProgramAnswer,
    ) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        state.timers = state.timers.after_answer(answer);
        let mut step = ProgramStep {
            printed: answer.printed.clone(),
            election: answer.election,
            heartbeat: answer.heartbeat,
            ..ProgramStep::default()
        };

        if let Some(text) = &answer.save {
            let saved = PersistedProgramState {
                text: Arc::clone(text),
                change_count: state.change_count,
                ballot: state.ballot,
                log: state.log.clone(),
                snapshot: state.snapshot.clone(),
            };
            step.write = Some(state.disk.begin_write(saved));
        }

        if answer.send.len() > MESSAGES_MAX {
            let id = state.id;
            let count = answer.send.len();
            return Err(format!(
                "{id} sent {count} messages in one answer. The limit is {MESSAGES_MAX}"
            ));
        }
        for message in &answer.send {
            let outgoing = state.translate_outgoing(message)?;
            state.held_messages.push_back((state.disk.last_begun(), outgoing));
        }
        state.release_messages(&mut step.sent);

        state.role = answer.state.role;
        let reported_progress = answer.state.progress.iter();
        state.progress = reported_progress
            .filter(|(id, _)| **id != state.id && state.founders.is_member(**id))
            .map(|(&id, &progress)| (id, progress))
            .collect();
        // A snapshot contains only committed entries.
        state.commit = answer.state.commit.max(state.log.base().index);
        self.apply_committed(previous_commit, &mut step)?;
        Ok(step)
    }

    /// Reports the commit index and applies committed entries.
    ///
    /// The only server of a cluster can report an entry as committed before its save is durable. The entry
    /// only counts as committed once the save is durable.
    fn apply_committed(&mut self, previous_commit: LogIndex, step: &mut ProgramStep) -> Result<(), String> {
        self.restore_machine_if_snapshot_ahead(step)?;
        let state = &mut self.state;

        let is_alone = state.founders.voters.len() == 1;
        if is_alone && state.disk.pending_count() > 0 {
            return Ok(());
        }
        let has_deferred_commit = is_alone && state.commit > state.applied;
        if state.commit != previous_commit || has_deferred_commit {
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

            // Answer the clients that wait for this index. Another term means that their entry was replaced.
            for (term, id) in state.proposals.remove(&index).unwrap_or_default() {
                let outcome = if term == entry.term {
                    let answer = applied.answer();
                    ClientAnswer::Done { index, answer }
                } else {
                    ClientAnswer::Overwritten { index }
                };
                step.answers.push((id, outcome));
            }
            step.applied.push(applied);
        }
        Ok(())
    }

    /// Answers the client if the program refused its proposal or has already applied it. Otherwise the client
    /// waits until its index is applied.
    fn answer_or_track_proposal(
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
        let is_in_log = entry.is_some_and(|entry| entry.term == term)
            && command.is_some_and(|command| command == proposed);
        if !is_in_log {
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

    /// Handles a finished write, and releases the messages that waited for it.
    pub(super) fn on_write_durable(&mut self, sequence: WriteSequence) -> Result<ProgramStep, String> {
        let state = &mut self.state;
        state.disk.finish_through(sequence);
        let mut step = ProgramStep::default();
        if let Some(saved) = state.disk.durable() {
            step.durable = Some(WriteSequence::new(saved.change_count));
            let through = saved.log.last_index().min(state.log.last_index());
            step.events.push(Event::Flushed { sequence, through });
        }
        state.release_messages(&mut step.sent);
        let previous_commit = state.commit;
        self.apply_committed(previous_commit, &mut step)?;
        Ok(step)
    }
}

/// Returns the failure for a wrong answer, with the lines that the program printed.
fn failure_with_output(answer: &ProgramAnswer, reason: String) -> ProgramFailure {
    ProgramFailure {
        reason,
        printed: answer.printed.clone(),
    }
}
