//! Plays the log of another implementation.
//!
//! The steps come from the log, and so do the times of all messages. No other event is scheduled, and
//! no command is possible.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::durable::Metadata;
use raft_consensus::types::{Envelope, LogPosition, NodeId, ProposalId};
use raft_consensus::{Event, Follower, Role, RoleName};

use super::super::cluster_view::{Condition, MessageId};
use super::super::command::Command;
use super::super::program::{Difference, OutgoingMessage, RawProgramMessage, ReplayedStep, Rpc};
use super::super::record::{Loss, Stop, TraceEvent};
use super::super::recording::{
    Cause, RecordedMessage, RecordedPrint, RecordedRaftMistake, RecordedStep, Recording,
};
use super::{EventQueueSlot, ScheduledEvent, Simulation};
use crate::check::{Property, Violation};

/// A recording, and how far it was played.
#[derive(Clone)]
pub(super) struct RecordingReplay {
    recording: Arc<Recording>,
    /// Position of the next step.
    next_step: usize,
    prints: Arc<[RecordedPrint]>,
    /// Position of the next print.
    next_print: usize,
    /// Queue slot of the next step or print.
    slot: Option<EventQueueSlot>,
    /// Messages in flight, by their number in the log.
    messages: BTreeMap<usize, MessageId>,
    /// Servers with at least one step.
    servers_with_steps: BTreeSet<NodeId>,
    /// The term and the vote that each server must have saved, because it has led or sent them.
    saved_votes: BTreeMap<NodeId, Metadata>,
}

impl RecordingReplay {
    /// Records the term and the vote that a server must have saved, because it leads or sends a message
    /// in this step. Its state alone proves nothing: a server can log a new term before it saves it.
    fn record_saved_vote(&mut self, step: &RecordedStep) {
        if step.unknown.term {
            return;
        }

        let id = step.node;
        let term = step.state.term;
        let leads = !step.unknown.role && step.state.role == RoleName::Leader;
        let sent = step
            .sent
            .iter()
            .filter(|message| message.from == id && message.rpc.term() == term);

        // Each message proves the term. `Some` means that it also proves a vote for that server.
        let votes = sent.map(|message| match message.rpc {
            Rpc::RequestVote { .. } => Some(id),
            Rpc::RequestVoteResponse {
                vote_granted: true, ..
            } => Some(message.to),
            _ => None,
        });

        // A leader has voted for itself.
        let vote_as_leader = leads.then_some(Some(id));
        for vote in votes.chain(vote_as_leader) {
            let saved = self.saved_votes.entry(id).or_default();
            let earlier_vote = if saved.term == term { saved.vote } else { None };
            *saved = Metadata {
                term,
                vote: vote.or(earlier_vote),
            };
        }
    }

    /// Returns a violation if a restarted server has lost the term or the vote that it must have saved.
    fn check_saved_vote(&mut self, step: &RecordedStep) -> Option<Violation> {
        let id = step.node;
        let restart_term = step.state.term;
        let Metadata { term, vote } = self.saved_votes.remove(&id)?;
        if step.unknown.term {
            return None;
        }

        let is_vote_comparable = restart_term == term && !step.unknown.vote;
        let (property, detail) = if restart_term < term {
            (
                Property::TermMonotonic,
                format!("{id} restarted in term {restart_term}, but it had acted in term {term}"),
            )
        } else if let Some(vote) = vote
            && is_vote_comparable
            && step.state.vote != Some(vote)
        {
            (
                Property::VoteUnique,
                format!("{id} restarted without its vote for {vote} in term {term}"),
            )
        } else {
            // Nothing was lost, so the next restart must have them, too.
            self.saved_votes.insert(id, Metadata { term, vote });
            return None;
        };
        Some(Violation {
            property,
            nodes: vec![id],
            terms: vec![term],
            indices: Vec::new(),
            detail,
        })
    }

    /// Returns the next print, if it comes before the next step.
    fn due_print(&self) -> Option<&RecordedPrint> {
        let has_played_all_steps = self.next_step == self.recording.steps.len();
        self.prints
            .get(self.next_print)
            .filter(|print| has_played_all_steps || print.after <= self.next_step)
    }
}

impl Simulation {
    /// Begins to play a recording, if the programs come from one.
    pub(super) fn begin_replay(&mut self) {
        let mut programs = self.host.programs.values();
        let Some((recording, prints)) =
            programs.find_map(|program| Some((program.recording()?, program.prints())))
        else {
            return;
        };
        self.replay = Some(RecordingReplay {
            recording,
            next_step: 0,
            prints,
            next_print: 0,
            slot: None,
            messages: BTreeMap::new(),
            servers_with_steps: BTreeSet::new(),
            saved_votes: BTreeMap::new(),
        });
        self.schedule_next_recorded_event();
    }

    /// Continues a recording from a checkpoint.
    pub(super) fn restore_replay(&mut self, replay: Option<RecordingReplay>) {
        if replay.is_some() {
            // Drop the deliveries that the checkpoint has scheduled, because the log delivers the messages.
            self.queue = super::event_queue::EventQueue::default();
        }
        if let Some(slot) = replay.as_ref().and_then(|replay| replay.slot) {
            self.queue.insert(slot, ScheduledEvent::Recorded);
        }
        self.replay = replay;
    }

    /// Schedules the next print or step of the log, if there is one.
    fn schedule_next_recorded_event(&mut self) {
        let next_time = self.replay.as_ref().and_then(|replay| {
            let step_time = replay.recording.steps.get(replay.next_step).map(|step| step.at);
            let print_time = replay.due_print().map(|print| print.at);
            Some(print_time.or(step_time)?.max(self.now))
        });
        let slot = next_time.map(|at| self.schedule(at, ScheduledEvent::Recorded));
        if let Some(replay) = &mut self.replay {
            replay.slot = slot;
        }
    }

    /// Plays the next print or step of the log.
    pub(super) fn play_next_recorded_event(&mut self) {
        let Some(replay) = &mut self.replay else { return };
        if let Some(print) = replay.due_print().cloned() {
            replay.next_print += 1;
            self.schedule_next_recorded_event();
            return self.play_print(print);
        }

        let recording = Arc::clone(&replay.recording);
        let Some(step) = recording.steps.get(replay.next_step) else {
            return;
        };
        replay.next_step += 1;
        let is_first = replay.servers_with_steps.insert(step.node);
        self.schedule_next_recorded_event();

        if let Err(problem) = self.play_step(&recording, step, is_first) {
            self.checks.report(Violation {
                property: Property::ProgramAnswers,
                nodes: vec![step.node],
                terms: Vec::new(),
                indices: Vec::new(),
                detail: format!("{}, line {}: {problem}", recording.name, step.line),
            });
        }
        self.halt_on_violation();
    }

    fn play_print(&mut self, print: RecordedPrint) {
        if let Some(reached) = &print.reachable {
            self.apply_recorded_reachability(reached);
        }

        let node = print.node.unwrap_or(RecordedPrint::NOBODY);
        match print.mistake {
            None => self.record_printed(node, vec![print.text]),
            Some(RecordedRaftMistake::WrongStep(rule)) => {
                let difference = Difference {
                    broken: Some(rule),
                    sentence: print.text,
                };
                self.record_difference(node, difference);
            }
            Some(RecordedRaftMistake::Violation(property)) => {
                self.checks.report(Violation {
                    property,
                    nodes: vec![node],
                    terms: Vec::new(),
                    indices: Vec::new(),
                    detail: print.text,
                });
                self.halt_on_violation();
            }
        }
    }

    /// Shows which servers each server reaches, as a partition or as cut links. This only changes the
    /// picture, because the log says which messages arrive.
    fn apply_recorded_reachability(&mut self, reached: &BTreeMap<NodeId, BTreeSet<NodeId>>) {
        self.network.heal();

        // It is a partition if all servers that a server reaches reach the same group.
        let is_partition = reached
            .values()
            .all(|group| group.iter().all(|id| reached.get(id) == Some(group)));
        if !is_partition {
            for (from, group) in reached {
                for to in reached.keys().filter(|to| !group.contains(to)) {
                    self.network.set_cut((*from, *to), true);
                }
            }
            return;
        }

        // Servers that are down join the largest group, so that they are not shown as groups of their own.
        let mut groups = Vec::from_iter(reached.values().cloned().collect::<BTreeSet<_>>());
        let down = self.nodes.keys().filter(|id| !reached.contains_key(id));
        if let Some(largest) = groups.iter_mut().max_by_key(|group| group.len()) {
            largest.extend(down);
        }
        if groups.len() > 1 {
            self.network.partition = groups;
        }
    }

    /// Plays one step of a server. `is_first` is true for its first step in the log.
    fn play_step(
        &mut self,
        recording: &Recording,
        step: &RecordedStep,
        is_first: bool,
    ) -> Result<(), String> {
        let id = step.node;
        let is_up = self.nodes[&id].condition == Condition::Up;
        if let Cause::Stop = step.cause {
            if is_up {
                self.stop_node(id, |_| Stop::Crash { unsynced_from: None });
            }
            return Ok(());
        }

        self.select_checkable_properties(recording, step);

        // A start of a server that is up means that it has crashed, although the log does not say so.
        let is_start = matches!(step.cause, Cause::Start);
        if !is_first && is_up && is_start {
            self.stop_node(id, |_| Stop::Crash { unsynced_from: None });
        }
        self.create_missing_snapshots(step);
        let is_down = self.nodes[&id].condition == Condition::Down;
        self.check_and_record_saved_vote(step, is_down);

        if is_first || is_down {
            return self.adopt_recorded_server_state(step, !is_first);
        }

        self.play_step_of_running_server(recording, step)
    }

    /// Limits the checks to the properties that the log has enough information for at this step.
    fn select_checkable_properties(&mut self, recording: &Recording, step: &RecordedStep) {
        // Leader Completeness compares a commit with the logs of all leaders, so it needs all of those logs.
        let mut others = self
            .host
            .programs
            .iter()
            .filter(|(other, _)| **other != step.node);
        let is_leader_log_unknown = others.any(|(_, program)| program.state().leads_without_log());
        self.checks.select_properties(|property| {
            recording.checks(property, step)
                && !(is_leader_log_unknown && property == Property::LeaderCompleteness)
        });
    }

    /// Records the term and the vote that a server must have saved. At a restart, first reports a violation
    /// if it has lost the earlier ones.
    fn check_and_record_saved_vote(&mut self, step: &RecordedStep, is_restart: bool) {
        let Some(replay) = &mut self.replay else { return };
        let violation = if is_restart {
            replay.check_saved_vote(step)
        } else {
            None
        };
        replay.record_saved_vote(step);
        if let Some(violation) = violation {
            self.checks.report(violation);
        }
    }

    /// Plays a step of a server that is up, and whose earlier state is known.
    fn play_step_of_running_server(
        &mut self,
        recording: &Recording,
        step: &RecordedStep,
    ) -> Result<(), String> {
        let id = step.node;

        // First send the messages that only this server has logged, as their receiver.
        for message in step.sent.iter().filter(|message| message.from != id) {
            if let Some(outgoing) = self.program(message.from).unlogged_message(message) {
                self.send_recorded_message(outgoing, message);
            }
        }
        let received = match step.cause {
            Cause::Receive(number) => self.deliver_recorded_message(number),
            _ => None,
        };
        if let Some(configuration) = &step.configuration {
            self.checks.use_configuration(configuration);
        }

        let ReplayedStep {
            step: mut effects,
            sent,
        } = self.program(id).replay(step, received)?;
        // Start no timers, because the log contains all timeouts.
        effects.election = None;
        effects.heartbeat = None;
        if step.unknown.log {
            effects.commit = None;
        }

        if let Cause::Propose(command) = &step.cause {
            self.record(TraceEvent::ClientAsked(Command::Propose {
                to: Some(id),
                command: command.clone(),
            }));
            for event in &mut effects.events {
                if let Event::Proposed { proposal, .. } = event {
                    // The line in the log serves as the ID of the request.
                    *proposal = Some(ProposalId::new(step.line as u64));
                }
            }
        }

        if !recording.is_complete {
            effects.differences.clear();
            let is_single_server_log = step.configuration.is_none() && recording.servers == 1;
            effects
                .events
                .iter_mut()
                .for_each(|event| clear_incomplete_quorum_counts(event, is_single_server_log));
        }

        // The write is durable at once, but the checks must see it begin first.
        let durable = effects.durable.take();
        self.process_program_step(id, effects);
        if let Some(through) = durable {
            self.checks.on_flushed(id, through);
        }
        for (outgoing, message) in sent {
            if recording.is_complete {
                self.checks.on_message_sent(&outgoing.envelope);
            }
            self.send_recorded_message(outgoing, message);
        }
        Ok(())
    }

    /// Gives the servers the snapshots that they report or send in a step. A log does not contain the
    /// state of the state machine, so it results from the committed entries.
    fn create_missing_snapshots(&mut self, step: &RecordedStep) {
        let sent = step.sent.iter().filter_map(|message| match &message.rpc {
            Rpc::InstallSnapshot { last, .. } => Some((message.from, *last)),
            _ => None,
        });
        for (id, last) in [(step.node, step.state.base)].into_iter().chain(sent) {
            let program = self.program(id);
            if last == LogPosition::GENESIS || program.has_snapshot(last) {
                continue;
            }
            let covered = program.entries_through(last.index);
            let data = self.checks.replay_snapshot_or_assume_empty(last.index, covered);
            self.program(id).give_snapshot(last, data);
        }
    }

    /// Takes over the state of a server that starts, or that was running before the log began. What it
    /// did before is unknown, so the checks trust this state.
    fn adopt_recorded_server_state(&mut self, step: &RecordedStep, is_restart: bool) -> Result<(), String> {
        let id = step.node;
        let (effects, mut state) = self.program(id).adopt_recorded_state(step)?;
        if step.unknown.term {
            state.role = Role::Follower(Follower::default());
        }
        self.checks.on_restored(id, &state);
        let last = state.persistent.log.last_position();
        let term = state.persistent.metadata.term;
        if is_restart {
            self.record(TraceEvent::Started {
                node: id,
                term,
                last,
                snapshot: step.state.base.index,
                torn_bytes: 0,
            });
        }
        self.server(id).condition = Condition::Up;
        self.process_program_step(id, effects);
        Ok(())
    }

    /// Sends a message. The log says when it arrives.
    fn send_recorded_message(&mut self, outgoing: OutgoingMessage, message: &RecordedMessage) {
        let OutgoingMessage { envelope, original } = outgoing;
        let order = message.arrives.map(|_| self.next_order);
        self.next_order += 1;
        let id = self
            .network
            .add_recorded(self.now, &envelope, (message.arrives, order), original);
        self.record(TraceEvent::Sent {
            message: id,
            envelope: envelope.clone(),
            due: message.arrives,
        });

        if message.arrives.is_some() {
            let replay = self
                .replay
                .as_mut()
                .expect("only a replay sends recorded messages");
            replay.messages.insert(message.number, id);
        } else {
            let is_cut = self.network.is_blocked((envelope.from, envelope.to));
            let reason = if is_cut { Loss::Cut } else { Loss::Chance };
            self.record(TraceEvent::Lost {
                message: id,
                envelope,
                reason,
            });
        }
    }

    /// Delivers the message with this number in the log. Returns `None` if it is not in flight.
    fn deliver_recorded_message(
        &mut self,
        number: usize,
    ) -> Option<(Envelope, Option<Arc<RawProgramMessage>>)> {
        let message = self.replay.as_mut()?.messages.remove(&number)?;
        let received = self.network.take(message)?;
        self.delivered += 1;
        self.record(TraceEvent::Delivered {
            message,
            envelope: received.envelope.clone(),
        });
        Some((received.envelope, received.original))
    }
}

/// Removes counts that are too low because the log does not contain all votes and acknowledgements.
/// A log of a single server does not even show the number of servers, so it loses all counts.
fn clear_incomplete_quorum_counts(event: &mut Event, is_single_server_log: bool) {
    match event {
        Event::CommittedByCounting { copies, voters, .. }
            if is_single_server_log || *copies <= *voters / 2 =>
        {
            *copies = 0;
        }
        Event::BecameLeader { tally, .. }
            if is_single_server_log || tally.granted.len() < tally.configuration.majority() =>
        {
            tally.granted.clear();
        }
        _ => {}
    }
}
