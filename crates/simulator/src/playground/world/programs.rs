//! Servers that are programs of the user: their events, their effects, and their mistakes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{
    ClientRequest, InstallSnapshotResponse, Message, NodeId, ProposalId, Term, WriteSequence,
};
use raft_consensus::{ChangeRefusal, ProposalRefusal, RoleName, TimerChange, TransferRefusal};
use raft_server::node::{ClientAnswer, NodeSettings};

use super::super::cluster_view::{Condition, MessageId};
use super::super::command::{Command, CommandError};
use super::super::host::HostInput;
use super::super::program::{
    Difference, OutgoingMessage, Program, ProgramFailure, ProgramInput, ProgramServer, ProgramServerState,
    ProgramStep, RawProgramMessage, WrongStep,
};
use super::super::record::{Stop, Timer, TraceEvent};
use super::recorded::RecordingReplay;
use super::{
    EventQueueSlot, FrozenNodeEvent, RunningTimer, ScheduledEvent, SimulatedServerState, Simulation,
};
use crate::check::Violation;
use crate::playground::Switch;

/// Maximum number of messages in flight. A cluster has less than a hundred. Programs whose messages
/// multiply would otherwise keep the simulator busy forever.
const IN_FLIGHT_MAX: usize = 10_000;

/// The programs of a world at one moment.
#[derive(Clone)]
pub(super) struct ProgramsCheckpoint {
    servers: BTreeMap<NodeId, ProgramServerCheckpoint>,
    /// Texts of the messages in flight.
    originals: BTreeMap<MessageId, Arc<RawProgramMessage>>,
    replay: Option<RecordingReplay>,
}

/// A program's state, with the world's state of its server that the image of a stopped node lacks.
#[derive(Clone)]
struct ProgramServerCheckpoint {
    state: ProgramServerState,
    condition: Condition,
    term: Term,
    role: RoleName,
    timers: [Option<RunningTimer>; 2],
    syncs: BTreeMap<WriteSequence, EventQueueSlot>,
    backlog: VecDeque<FrozenNodeEvent>,
}

impl SimulatedServerState {
    /// Returns the running timer of a kind.
    pub(super) fn running_timer(&self, timer: Timer) -> Option<RunningTimer> {
        let mut timers = [self.timer, self.other_timer].into_iter().flatten();
        timers.find(|running| running.timer == timer)
    }

    /// Removes and returns the running timer of a kind.
    pub(super) fn take_timer(&mut self, timer: Timer) -> Option<RunningTimer> {
        let has_kind = |running: &mut RunningTimer| running.timer == timer;
        self.timer
            .take_if(has_kind)
            .or_else(|| self.other_timer.take_if(has_kind))
    }

    /// Adds a running timer. There must be none of this kind.
    pub(super) fn add_timer(&mut self, running: RunningTimer) {
        let free_slot = if self.timer.is_none() {
            &mut self.timer
        } else {
            &mut self.other_timer
        };
        *free_slot = Some(running);
    }
}

impl Simulation {
    /// Replaces nodes with programs. The nodes must not have started yet.
    pub(super) fn add_programs(&mut self, programs: BTreeMap<NodeId, Box<dyn Program>>) {
        let founders = Arc::new(self.configuration.clone());
        for (id, program) in programs {
            let server = ProgramServer::new(self.machine_vtable, id, Arc::clone(&founders), program);
            self.host.programs.insert(id, server);
        }
    }

    /// True if programs of the user run as servers.
    pub fn has_programs(&self) -> bool {
        !self.host.programs.is_empty()
    }

    pub(super) fn program(&mut self, id: NodeId) -> &mut ProgramServer {
        let program = self.host.programs.get_mut(&id);
        program.expect("callers check that the server is a program")
    }

    /// Returns a program after setting its clock to the server's local time.
    fn program_with_current_time(&mut self, id: NodeId) -> &mut ProgramServer {
        let now = self.clock(id).at(self.now);
        let program = self.program(id);
        program.set_time(now);
        program
    }

    /// Uses the heartbeat timer to wake a program with a clock.
    fn set_alarm(&mut self, id: NodeId) {
        let Some(sleep) = self.program(id).state().time_until_wake_up() else {
            return self.cancel_timer(id, Timer::Heartbeat);
        };
        // Add a microsecond so that the program does not wake too early: a clock with drift rounds, and the
        // protocol has whole microseconds.
        let duration = self.clock(id).lasting(sleep) + Duration::from_micros(1);
        self.set_timer(id, Timer::Heartbeat, self.now.after(duration), duration);
    }

    /// Starts a program that is stopped.
    pub(super) fn start_program(&mut self, id: NodeId, settings: NodeSettings) {
        // Restarts alternate: the first one gets a new process, the second reuses the old one, and so on.
        let starts = settings.raft.incarnation.number();
        let is_new_process = starts == 1 || starts.is_multiple_of(2);
        let server = self.server(id);
        server.settings = settings;
        server.election_attempts = 0;
        server.condition = Condition::Up;
        server.failure = None;

        match self.program_with_current_time(id).start(is_new_process) {
            Ok(step) => {
                let persistent = self.program(id).state().persistent();
                self.checks.on_started(id, &persistent);
                self.server(id).term = persistent.metadata.term;
                self.record(TraceEvent::Started {
                    node: id,
                    term: persistent.metadata.term,
                    last: persistent.log.last_position(),
                    snapshot: persistent.log.base().index,
                    torn_bytes: 0,
                });
                self.process_program_step(id, step);
                self.begin_gossip(id);
            }
            Err(failure) => self.stop_program_and_report_failure(id, failure),
        }
        self.halt_on_violation();
    }

    /// Passes an input to a program. Requests that the protocol lacks are refused, and other such inputs
    /// are ignored.
    pub(super) fn deliver_to_program(&mut self, id: NodeId, input: HostInput) {
        let input = match input {
            HostInput::Receive(_, message) => ProgramInput::Receive(message.into_inner(), None),
            HostInput::ElectionTimeout => ProgramInput::ElectionTimeout,
            HostInput::HeartbeatTimeout => ProgramInput::HeartbeatTimeout,
            HostInput::SyncDue(sequence) => ProgramInput::Saved(sequence),
            HostInput::Request(proposal, request) => match request {
                ClientRequest::Propose(command) => ProgramInput::Propose(proposal, command),
                ClientRequest::OpenSession { .. }
                | ClientRequest::CloseSession(_)
                | ClientRequest::ProposeIn(_)
                | ClientRequest::Read(_) => return self.refuse_request(id, proposal),
                ClientRequest::Reconfigure(_) => {
                    let refusal = ChangeRefusal::NotLeader { leader: None };
                    return self.check_and_record_answer(id, proposal, ClientAnswer::ChangeRefused(refusal));
                }
                ClientRequest::Transfer(_) => {
                    let refusal = TransferRefusal::NotLeader { leader: None };
                    return self.check_and_record_answer(
                        id,
                        proposal,
                        ClientAnswer::TransferRefused(refusal),
                    );
                }
            },
            HostInput::Read(proposal, ..) => return self.refuse_request(id, proposal),
            HostInput::TakeSnapshot => ProgramInput::TakeSnapshot,
            HostInput::Gossip(_) | HostInput::EndWaits | HostInput::FinishSnapshot => return,
        };
        self.call_program(id, input);
    }

    fn refuse_request(&mut self, id: NodeId, proposal: ProposalId) {
        let refusal = ProposalRefusal::NotLeader { leader: None };
        self.check_and_record_answer(id, proposal, ClientAnswer::Refused(refusal));
        self.halt_on_violation();
    }

    /// Passes an input to a running program, and processes the effects.
    pub(super) fn call_program(&mut self, id: NodeId, input: ProgramInput) {
        let proposal = match &input {
            ProgramInput::Propose(proposal, _) => Some(*proposal),
            _ => None,
        };
        match self.program_with_current_time(id).step(input) {
            Ok(step) => {
                self.process_program_step(id, step);
                if self.network.in_flight.len() > IN_FLIGHT_MAX {
                    self.stop_program_and_report_failure(id, too_many_messages_failure(id));
                }
            }
            Err(failure) => {
                if let Some(proposal) = proposal {
                    self.check_and_record_answer(id, proposal, ClientAnswer::Unknown);
                }
                self.stop_program_and_report_failure(id, failure);
            }
        }
        self.halt_on_violation();
    }

    /// Stops a server whose program made a mistake. Time stops, too.
    fn stop_program_and_report_failure(&mut self, id: NodeId, failure: ProgramFailure) {
        let ProgramFailure { reason, printed } = failure;
        self.record_printed(id, printed);
        self.program(id).end_process();
        let property = self.program(id).state().failed_property();
        self.stop_node(id, |unsynced_from| Stop::Crash { unsynced_from });
        self.server(id).failure = Some("its program failed".to_owned());
        self.checks.report(Violation {
            property,
            nodes: vec![id],
            terms: Vec::new(),
            indices: Vec::new(),
            detail: reason,
        });
    }

    /// Records what a program printed to standard error. It is not part of the trace's hash,
    /// because a program can print between two events.
    pub(super) fn record_printed(&mut self, node: NodeId, printed: Vec<String>) {
        for text in printed {
            self.trace
                .record_observation(self.now, TraceEvent::Printed { node, text });
        }
    }

    /// Records a difference from our algorithm. Like the checks, it is not part of the trace's hash.
    pub(super) fn record_difference(&mut self, node: NodeId, difference: Difference) {
        if let Some(rule) = difference.broken {
            let sentence = difference.sentence.clone();
            self.checks.record_wrong_step(WrongStep {
                at: self.now,
                node,
                rule,
                sentence,
            });
        }
        self.trace
            .record_observation(self.now, TraceEvent::Compared { node, difference });
    }

    /// Like [`process_effects`](Self::process_effects), for the step of a program.
    pub(super) fn process_program_step(&mut self, id: NodeId, step: ProgramStep) {
        let (term, role) = self.program(id).state().term_and_role();
        let is_term_known = self.program(id).state().knows_term();
        self.checks.mark_as_program(id);
        self.record_printed(id, step.printed);
        if let Some(through) = step.durable {
            self.checks.on_flushed(id, through);
        }

        // A program whose term is unknown is not checked as a leader.
        let known_role = if is_term_known { role } else { RoleName::Follower };
        // The checks would read match indices from the events. A program may report those late, so the checks
        // get no events.
        self.checks
            .on_step(id, term, known_role, step.change.as_ref(), step.commit, &[]);
        let snapshot = step.change.as_ref().and_then(|change| change.snapshot.as_ref());
        if let Some(snapshot) = snapshot {
            self.reference_machine.skip_to_snapshot(snapshot);
        }

        self.update_term_and_role(id, term, role);

        for event in step.events {
            self.record(TraceEvent::Node { node: id, event });
        }
        for difference in step.differences {
            self.record_difference(id, difference);
        }
        if let Some(sequence) = step.write {
            self.begin_sync(id, sequence);
        }

        self.change_program_timer(id, Timer::Election, step.election);
        self.change_program_timer(id, Timer::Heartbeat, step.heartbeat);
        if self.program(id).state().has_clock() {
            self.set_alarm(id);
        }

        for applied in step.applied {
            self.process_applied(id, applied);
        }
        for (proposal, answer) in step.answers {
            self.check_and_record_answer(id, proposal, answer);
        }
        for outgoing in step.sent {
            self.send_program_message(id, outgoing);
        }

        let policy = self.settings.limits.compaction;
        if !self.checks.has_new_violation() && self.program(id).state().is_snapshot_due(policy) {
            self.call_program(id, ProgramInput::TakeSnapshot);
        }
    }

    fn change_program_timer(&mut self, id: NodeId, timer: Timer, change: Option<TimerChange>) {
        match change {
            Some(TimerChange::Stop) => self.cancel_timer(id, timer),
            Some(TimerChange::Restart) => self.restart_timer(id, timer),
            None => {}
        }
    }

    /// Like [`send_message`](Self::send_message), for a program. The message keeps its original text.
    fn send_program_message(&mut self, from: NodeId, outgoing: OutgoingMessage) {
        let OutgoingMessage { envelope, original } = outgoing;
        // The routes of a program are always in `stopped`, even while it runs.
        let routes = self.nodes[&from].stopped.as_ref().map(|stopped| &stopped.routes);
        let address = routes.and_then(|routes| routes.address_of(envelope.to));
        let Some(receiver) = self.nodes.get(&envelope.to) else {
            return;
        };
        let reachability = receiver.check_reachable_at(address);

        // A program gets a snapshot as a whole, so responses to single chunks don't come from the program.
        // The checks must not see them, because the leader's term is not on the program's disk yet.
        let is_by_program = !matches!(
            envelope.message,
            Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { .. })
        );
        if is_by_program {
            self.checks.on_message_sent(&envelope);
        }

        let (outcome, duplicate) =
            self.network
                .send(self.now, &envelope, self.random, self.settings.link, reachability);
        for outcome in [Some(outcome), duplicate].into_iter().flatten() {
            if let Some(message) = self.network.in_flight.get_mut(outcome.id) {
                message.original.clone_from(&original);
            }
            self.record_and_schedule_message(outcome, envelope.clone());
        }
    }

    /// Refuses commands that programs can't take part in.
    pub(super) fn check_programs_support_command(&self, command: &Command) -> Result<(), CommandError> {
        if self.host.programs.is_empty() {
            return Ok(());
        }
        if self.replay.is_some() {
            let problem = "this is the log of another program, and a log can't change";
            return Err(CommandError::Setting(problem));
        }

        let is_program = |id: &Option<NodeId>| {
            let id = id.or_else(|| self.leader());
            id.is_some_and(|id| self.host.is_program(id))
        };
        let problem = match command {
            Command::Read { at, .. } if is_program(at) => {
                "this server is a program, and programs have no reads. Propose a command instead"
            }
            Command::OpenSession { .. } | Command::CloseSession { .. } | Command::ProposeIn { .. } => {
                "programs have no client sessions. Propose a command without one"
            }
            Command::Join
            | Command::JoinVia(_)
            | Command::Promote(_)
            | Command::ForcePromote(_)
            | Command::Demote(_)
            | Command::Remove(_)
            | Command::Reconfigure { .. }
            | Command::ForceReconfigure { .. }
            | Command::Transfer(_)
            | Command::Via { .. } => "the servers of a cluster with programs stay the same",
            Command::Reroute(Switch::On) => "programs don't forward client requests",
            Command::ReplaceDisk { .. } => "the servers of a cluster with programs keep their disks",
            Command::ServerTimeout { .. } => "the servers of a cluster with programs share their timeouts",
            Command::Lease(Switch::On) => "programs don't know leases",
            Command::Snapshot(_) | Command::Compact { .. } if self.host.lacks_snapshots() => {
                "a program does not support snapshots. See \"Snapshots\" in docs/PROTOCOL.md"
            }
            Command::DiskFault { node, .. } if self.host.is_program(*node) => {
                "the disk of a program can't fail. A power failure can lose what it has just saved"
            }
            _ => return Ok(()),
        };
        Err(CommandError::Setting(problem))
    }
}

/// Describes the mistake of a program that sends a message while too many are in flight.
fn too_many_messages_failure(id: NodeId) -> ProgramFailure {
    let reason = format!(
        "{id} sends a message while more than {IN_FLIGHT_MAX} are on their way. Links can \
         duplicate messages. If each response leads to a new request, there are more and \
         more. Ignore responses that say nothing new"
    );
    ProgramFailure {
        reason,
        printed: Vec::new(),
    }
}

/// Time travel.
impl Simulation {
    /// Returns the programs at this moment, if there are any.
    pub(super) fn programs_checkpoint(&self) -> Option<ProgramsCheckpoint> {
        if self.host.programs.is_empty() {
            return None;
        }
        let servers = self.host.programs.iter().map(|(&id, program)| {
            let server = &self.nodes[&id];
            let checkpoint = ProgramServerCheckpoint {
                state: program.state().clone(),
                condition: server.condition,
                term: server.term,
                role: server.role,
                timers: [server.timer, server.other_timer],
                syncs: server.syncs.clone(),
                backlog: server.backlog.clone(),
            };
            (id, checkpoint)
        });

        let in_flight = self.network.in_flight.iter();
        Some(ProgramsCheckpoint {
            servers: servers.collect(),
            originals: in_flight
                .filter_map(|(id, message)| Some((id, message.original.clone()?)))
                .collect(),
            replay: self.replay.clone(),
        })
    }

    /// Takes over `programs` from another moment of this world, and resets them to the checkpoint.
    pub(super) fn restore_programs(
        &mut self,
        checkpoint: &ProgramsCheckpoint,
        programs: BTreeMap<NodeId, ProgramServer>,
    ) {
        self.host.programs = programs;
        for (&id, original) in &checkpoint.originals {
            if let Some(message) = self.network.in_flight.get_mut(id) {
                message.original = Some(Arc::clone(original));
            }
        }

        for (&id, saved) in &checkpoint.servers {
            let program = self.program(id);
            program.restore_state_and_rebuild_machine(saved.state.clone());
            let persistent = program.state().persistent();
            let applied = program.state().applied();
            self.reference_machine.catch_up_with_node(&persistent, applied);

            for running in saved.timers.into_iter().flatten() {
                self.queue
                    .insert(running.slot, ScheduledEvent::Timer(id, running.timer));
            }
            for (&sequence, &slot) in &saved.syncs {
                self.queue.insert(slot, ScheduledEvent::Sync(id, sequence));
            }
            let server = self.server(id);
            server.condition = saved.condition;
            server.term = saved.term;
            server.role = saved.role;
            [server.timer, server.other_timer] = saved.timers;
            server.syncs.clone_from(&saved.syncs);
            server.backlog.clone_from(&saved.backlog);
        }
        self.restore_replay(checkpoint.replay.clone());
    }
}
