//! Plays the log of another implementation.
//!
//! The steps come from the log, and so do the times of all messages. No other event is scheduled, and
//! no command is possible.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::types::{Envelope, LogPosition, NodeId, ProposalId, Term};
use raft_consensus::{Event, Follower, Role, RoleName};
use raft_server::machine::Inspect;

use super::super::cluster_view::{Condition, MessageId};
use super::super::command::Command;
use super::super::program::{Difference, OutgoingMessage, RawProgramMessage, ReplayedStep, Rpc};
use super::super::record::{Loss, Stop, TraceEvent};
use super::super::recording::{
    Cause, RecordedMessage, RecordedPrint, RecordedRaftMistake, RecordedStep, Recording,
};
use super::{EventQueueSlot, ScheduledEvent, World};
use crate::check::{Property, Violation};

/// A recording, and how far it was played.
#[derive(Clone)]
pub(super) struct RecordingReplay {
    recording: Arc<Recording>,
    /// Position of the next step.
    next: usize,
    prints: Arc<[RecordedPrint]>,
    /// Position of the next print.
    printed: usize,
    slot: Option<EventQueueSlot>,
    /// Messages in flight, by their number in the log.
    messages: BTreeMap<usize, MessageId>,
    /// Servers with at least one step.
    seen: BTreeSet<NodeId>,
    /// The term and the vote that each server must have saved, because it has led or sent them.
    promised: BTreeMap<NodeId, (Term, Option<NodeId>)>,
}

impl RecordingReplay {
    /// Notes what a step shows to be saved. A server can log a new term before it saves it.
    fn note_promise(&mut self, step: &RecordedStep) {
        let (id, term) = (step.node, step.state.term);
        let leads = !step.unknown.role && step.state.role == RoleName::Leader;
        let sent = step
            .sent
            .iter()
            .filter(|message| message.from == id && message.rpc.term() == term);
        let votes = sent.map(|message| match message.rpc {
            Rpc::RequestVote { .. } => Some(id),
            Rpc::RequestVoteResponse {
                vote_granted: true, ..
            } => Some(message.to),
            _ => None,
        });
        for vote in votes
            .chain(leads.then_some(Some(id)))
            .filter(|_| !step.unknown.term)
        {
            let promise = self.promised.entry(id).or_default();
            *promise = (term, vote.or(promise.1.filter(|_| promise.0 == term)));
        }
    }

    /// Returns what a server has forgotten at its restart.
    fn broken_promise(&mut self, step: &RecordedStep) -> Option<Violation> {
        let (id, now) = (step.node, step.state.term);
        let (term, vote) = self.promised.remove(&id)?;
        let (property, detail) = match vote {
            _ if step.unknown.term => return None,
            _ if now < term => (
                Property::TermMonotonic,
                format!("{id} restarted in term {now}, but it had acted in term {term}"),
            ),
            Some(vote) if now == term && !step.unknown.vote && step.state.vote != Some(vote) => (
                Property::VoteUnique,
                format!("{id} restarted without its vote for {vote} in term {term}"),
            ),
            _ => {
                self.promised.insert(id, (term, vote));
                return None;
            }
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
    fn print(&self) -> Option<&RecordedPrint> {
        let is_over = self.next == self.recording.steps.len();
        self.prints
            .get(self.printed)
            .filter(|print| is_over || print.after <= self.next)
    }
}

impl<M: Inspect + Default> World<M> {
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
            next: 0,
            prints,
            printed: 0,
            slot: None,
            messages: BTreeMap::new(),
            seen: BTreeSet::new(),
            promised: BTreeMap::new(),
        });
        self.schedule_recorded();
    }

    /// Continues a recording from a checkpoint.
    pub(super) fn return_to_replay(&mut self, replay: Option<RecordingReplay>) {
        if replay.is_some() {
            // The log delivers the messages.
            self.queue = super::event_queue::EventQueue::default();
        }
        if let Some(slot) = replay.as_ref().and_then(|replay| replay.slot) {
            self.queue.insert(slot, ScheduledEvent::Recorded);
        }
        self.replay = replay;
    }

    fn schedule_recorded(&mut self) {
        let next = self.replay.as_ref().and_then(|replay| {
            let step = replay.recording.steps.get(replay.next).map(|step| step.at);
            Some(replay.print().map(|print| print.at).or(step)?.max(self.now))
        });
        let slot = next.map(|at| self.schedule(at, ScheduledEvent::Recorded));
        if let Some(replay) = &mut self.replay {
            replay.slot = slot;
        }
    }

    /// Plays the next step.
    pub(super) fn play_recorded(&mut self) {
        let Some(replay) = &mut self.replay else { return };
        if let Some(print) = replay.print().cloned() {
            replay.printed += 1;
            self.schedule_recorded();
            return self.play_print(print);
        }
        let recording = Arc::clone(&replay.recording);
        let Some(step) = recording.steps.get(replay.next) else {
            return;
        };
        replay.next += 1;
        let is_first = replay.seen.insert(step.node);
        self.schedule_recorded();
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
        if let Some(reached) = &print.reached {
            self.show_network(reached);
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

    /// Changes only the picture. The log says which messages arrive.
    fn show_network(&mut self, reached: &BTreeMap<NodeId, BTreeSet<NodeId>>) {
        self.network.heal();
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

        // A server that is down needs no island of its own.
        let mut groups = Vec::from_iter(reached.values().cloned().collect::<BTreeSet<_>>());
        let down = self.nodes.keys().filter(|id| !reached.contains_key(id));
        if let Some(largest) = groups.iter_mut().max_by_key(|group| group.len()) {
            largest.extend(down);
        }
        if groups.len() > 1 {
            self.network.partition = groups;
        }
    }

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
                self.stop(id, |_| Stop::Crash { unsynced_from: None });
            }
            return Ok(());
        }
        // A commitment is compared with the logs of all leaders.
        let mut others = self.host.programs.iter().filter(|(other, _)| **other != id);
        let lacks_log = others.any(|(_, program)| program.state().leads_without_log());
        self.checks.restrict(|property| {
            recording.checks(property, step) && !(lacks_log && property == Property::LeaderCompleteness)
        });
        let is_start = matches!(step.cause, Cause::Start);
        if !is_first && is_up && is_start {
            self.stop(id, |_| Stop::Crash { unsynced_from: None });
        }
        self.give_snapshots(step);
        let is_down = self.nodes[&id].condition == Condition::Down;
        if let Some(replay) = &mut self.replay {
            let broken = is_down.then(|| replay.broken_promise(step)).flatten();
            replay.note_promise(step);
            if let Some(violation) = broken {
                self.checks.report(violation);
            }
        }
        if is_first || is_down {
            return self.adopt_server(step, !is_first);
        }
        for message in step.sent.iter().filter(|message| message.from != id) {
            if let Some(outgoing) = self.program(message.from).unlogged_message(message) {
                self.post_recorded(outgoing, message);
            }
        }
        let received = match step.cause {
            Cause::Receive(number) => self.receive_recorded(number),
            _ => None,
        };
        if let Some(configuration) = &step.configuration {
            self.checks.use_configuration(configuration);
        }
        let ReplayedStep {
            step: mut effects,
            sent,
        } = self.program(id).replay(step, received)?;
        // The log contains all timeouts.
        (effects.election, effects.heartbeat) = (None, None);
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
                    *proposal = Some(ProposalId::new(step.line as u64));
                }
            }
        }
        if !recording.is_complete {
            effects.differences.clear();
            let is_alone = step.configuration.is_none() && recording.servers == 1;
            effects
                .events
                .iter_mut()
                .for_each(|event| forget_missing_counts(event, is_alone));
        }
        let durable = effects.durable.take();
        self.process_program_step(id, effects);
        if let Some(through) = durable {
            self.checks.flushed(id, through);
        }
        for (outgoing, message) in sent {
            if recording.is_complete {
                self.checks.sent(&outgoing.envelope);
            }
            self.post_recorded(outgoing, message);
        }
        Ok(())
    }

    /// Gives the servers the snapshots that they report or send in a step. A log does not contain the
    /// state of the state machine, so it results from the committed entries.
    fn give_snapshots(&mut self, step: &RecordedStep) {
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
            let data = self.checks.snapshot_through::<M>(last.index, covered);
            self.program(id).give_snapshot(last, data);
        }
    }

    /// Takes over the state of a server that starts, or that was running before the log began. What it
    /// did before is unknown, so the checks trust this state.
    fn adopt_server(&mut self, step: &RecordedStep, is_restart: bool) -> Result<(), String> {
        let id = step.node;
        let (effects, mut state) = self.program(id).adopt(step)?;
        if step.unknown.term {
            state.role = Role::Follower(Follower::default());
        }
        self.checks.found::<M>(id, &state);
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
    fn post_recorded(&mut self, outgoing: OutgoingMessage, message: &RecordedMessage) {
        let OutgoingMessage { envelope, original } = outgoing;
        let order = message.arrives.map(|_| self.next_order);
        self.next_order += 1;
        let id = self
            .network
            .insert(self.now, &envelope, (message.arrives, order), original);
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

    fn receive_recorded(&mut self, number: usize) -> Option<(Envelope, Option<Arc<RawProgramMessage>>)> {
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
/// If it is that of one server alone, the number of servers is unknown.
fn forget_missing_counts(event: &mut Event, is_alone: bool) {
    match event {
        Event::CommittedByCounting { copies, voters, .. } if is_alone || *copies <= *voters / 2 => {
            *copies = 0;
        }
        Event::BecameLeader { tally, .. }
            if is_alone || tally.granted.len() < tally.configuration.majority() =>
        {
            tally.granted.clear();
        }
        _ => {}
    }
}
