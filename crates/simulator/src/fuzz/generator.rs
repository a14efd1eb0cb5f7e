//! Generates the commands of a run. They depend on the events so far.
//!
//! Some faults are much more effective at the right moment: a partition right after an election, or
//! a power failure during a write. So the generator executes the world event by event. It records
//! each command with its moment. The recorded run can be repeated without the generator.

mod actions;
mod messages;
mod named_messages;
mod old_leader;
mod reactions;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, SerialNumber, SessionId, Term, VirtualTime};
use raft_consensus::{Event, VoteRefusal};
use raft_server::node::ClientAnswer;

use self::messages::HeldMessage;
use self::named_messages::MessageRenumbering;
pub(super) use self::named_messages::ReferencedMessages;
use self::old_leader::{MessageHoldRule, StaleLeaderProbe};
use super::Workload;
use super::coverage::Coverage;
use super::plan::Moment;
use super::profile::{FaultProfile, FuzzActionKind};
use super::random::Random;
use crate::playground::{
    Command, Condition, Handling, MessageId, Record, Stop, TimedCommand, TraceEvent, World,
};

/// Maximum number of commands in sessions that are kept, to be repeated later.
const REMEMBERED: usize = 16;

/// Beginning of the failure text of a node that panicked.
const PANIC_PREFIX: &str = "a bug";

/// Generator of a run, with its state.
pub(super) struct FuzzCommandGenerator<'a, M> {
    pub(super) world: &'a mut World<M>,
    pub(super) random: Random,
    pub(super) profile: &'a FaultProfile,
    given: &'a mut Vec<TimedCommand>,
    pub(super) coverage: Coverage,
    /// Nodes whose disks had a fault. They may stop because of it.
    pub(super) faulty_disks: BTreeSet<NodeId>,
    /// A node that stopped without such a fault, and the reason.
    pub(super) failed: Option<(NodeId, String)>,
    /// True in the recovery phase and in replays: events cause no further faults.
    pub(super) ignores_events: bool,
    /// Number of acknowledged commands.
    pub(super) done: u64,
    /// Acknowledged entries.
    pub(super) acknowledged: BTreeMap<LogIndex, Term>,
    /// Time of the last vote that was refused because of another candidate or a newer term.
    pub(super) last_split_vote: VirtualTime,
    /// Last entry that each node applied.
    applied: BTreeMap<NodeId, LogPosition>,
    planned_fuzz_steps: BTreeMap<(VirtualTime, u64), PlannedFuzzStep>,
    planned: u64,
    /// Memory for the latest records, reused for every event.
    records: Vec<Record>,
    nodes: BTreeMap<NodeId, Condition>,
    sessions: Vec<SessionId>,
    serials: BTreeMap<SessionId, SerialNumber>,
    /// Latest commands in sessions.
    sent: VecDeque<(SessionId, SerialNumber, String)>,
    /// No reaction to an event begins before this time, so that reactions don't overlap.
    next_reaction_at: VirtualTime,
    /// Messages that are held, to arrive late.
    held: VecDeque<HeldMessage>,
    /// Number of the last copy of a message.
    copied: Option<MessageId>,
    /// Messages to hold as soon as they are sent.
    collecting: Option<MessageHoldRule>,
    /// Holds the next response of the first server to a request that the second forwarded.
    answer_to_hold: Option<(NodeId, NodeId)>,
    /// The current partition.
    partition: Option<Vec<Vec<NodeId>>>,
    /// State of the attempt to get wrong answers from an old leader.
    attempt: StaleLeaderProbe,
    /// The messages that commands refer to.
    pub(super) named: ReferencedMessages,
    /// Maps message numbers in the commands of another run to this run.
    renumbering: Option<MessageRenumbering>,
}

/// A planned step.
#[derive(Clone, Debug)]
enum PlannedFuzzStep {
    /// Select a random action at that time.
    Choose,
    /// Give this command.
    Do(Command),
    /// Deliver the messages that are held for this server.
    Deliver(NodeId),
}

impl<'a, M: Workload> FuzzCommandGenerator<'a, M> {
    /// Creates a generator for a new world.
    pub(super) fn new(
        world: &'a mut World<M>,
        random: Random,
        profile: &'a FaultProfile,
        given: &'a mut Vec<TimedCommand>,
    ) -> Self {
        // Recording can't fail in a new world.
        drop(world.keep_calls());
        world.audit_answers();
        Self {
            world,
            random,
            profile,
            given,
            coverage: Coverage::default(),
            faulty_disks: BTreeSet::new(),
            failed: None,
            ignores_events: false,
            done: 0,
            acknowledged: BTreeMap::new(),
            last_split_vote: VirtualTime::default(),
            applied: BTreeMap::new(),
            planned_fuzz_steps: BTreeMap::new(),
            planned: 0,
            records: Vec::new(),
            nodes: BTreeMap::new(),
            sessions: Vec::new(),
            serials: BTreeMap::new(),
            sent: VecDeque::new(),
            next_reaction_at: VirtualTime::default(),
            held: VecDeque::new(),
            copied: None,
            collecting: None,
            answer_to_hold: None,
            partition: None,
            attempt: StaleLeaderProbe::default(),
            named: ReferencedMessages::default(),
            renumbering: None,
        }
    }

    /// Generates faults and requests until `end`, or until the first failure.
    pub(super) fn run(&mut self, end: VirtualTime) {
        for command in self.profile.beginning.clone() {
            self.give(command);
        }
        self.plan(VirtualTime::default(), PlannedFuzzStep::Choose);
        while !self.is_over() {
            let Some((&(at, number), _)) = self.planned_fuzz_steps.first_key_value() else {
                break;
            };
            if at >= end {
                break;
            }
            if !self.run_to(at) {
                // An event may have caused an earlier step.
                continue;
            }
            if let Some(step) = self.planned_fuzz_steps.remove(&(at, number)) {
                self.take(step);
            }
        }
        self.planned_fuzz_steps.clear();
        while !self.is_over() && self.world.next_event_at().is_some_and(|at| at < end) {
            self.step();
        }
    }

    /// Repeats the commands of another run at their moments without adding any, then runs to `end`.
    pub(super) fn replay(&mut self, commands: &[TimedCommand], named: &ReferencedMessages, end: Moment) {
        self.ignores_events = true;
        self.renumbering = Some(MessageRenumbering::of(named.clone()));
        self.look();
        for timed in commands {
            self.go_to(timed.at, timed.after);
            if self.is_over() {
                return;
            }
            self.give_again(&timed.command);
        }
        self.go_to(end.at, end.after);
        self.renumbering = None;
    }

    fn give_again(&mut self, command: &Command) {
        let renumbering = self.renumbering.as_mut();
        let now = renumbering.map_or_else(|| command.clone(), |renumbering| renumbering.translate(command));
        self.copied = None;
        self.give(now);
        let copy = self.copied;
        if let Some(renumbering) = &mut self.renumbering {
            renumbering.note_copy(command, copy);
        }
    }

    fn go_to(&mut self, at: VirtualTime, after: u32) {
        self.world.run_into(at, after);
        self.look();
    }

    /// True after a failure.
    pub(super) fn is_over(&self) -> bool {
        self.failed.is_some() || self.world.violation().is_some()
    }

    /// Executes all events before `time`, and moves time there. Returns false if an earlier step
    /// was planned, or after a failure.
    fn run_to(&mut self, time: VirtualTime) -> bool {
        while self.world.next_event_at().is_some_and(|at| at < time) {
            self.step();
            let is_first = |planned_fuzz_steps: &BTreeMap<(VirtualTime, u64), PlannedFuzzStep>| {
                planned_fuzz_steps
                    .first_key_value()
                    .is_some_and(|((at, _), _)| *at < time)
            };
            if self.is_over() || is_first(&self.planned_fuzz_steps) {
                return false;
            }
        }
        // A step can be planned for a time that has passed. It is then executed now.
        if time > self.world.now() {
            self.world.run_into(time, 0);
        }
        true
    }

    /// Runs for a duration without adding faults.
    pub(super) fn run_for(&mut self, time: Duration) {
        let end = self.world.now().after(time);
        while !self.is_over() && self.world.next_event_at().is_some_and(|at| at <= end) {
            self.step();
        }
        if !self.is_over() {
            self.world.run_until(end);
        }
    }

    /// Returns the number of commands given.
    pub(super) fn given_so_far(&self) -> usize {
        self.given.len()
    }

    /// Returns the current moment.
    pub(super) fn moment(&self) -> Moment {
        Moment::of(self.world)
    }

    fn step(&mut self) {
        self.world.step();
        self.look();
    }

    /// Processes the latest records, and can react to them with commands.
    pub(super) fn look(&mut self) {
        let mut records = std::mem::take(&mut self.records);
        self.world.drain_records_into(&mut records);
        for record in &records {
            self.coverage.note(record.at, &record.what);
            self.note(&record.what);
            self.named.note(&record.what);
            if let Some(renumbering) = &mut self.renumbering {
                renumbering.note(&record.what);
            }
            if !self.is_over() && !self.ignores_events {
                self.react(&record.what);
            }
        }
        self.records = records;
    }

    fn note(&mut self, what: &TraceEvent) {
        match what {
            TraceEvent::Started { node, .. } | TraceEvent::Commanded(Command::Thaw(node)) => {
                self.nodes.insert(*node, Condition::Up);
            }
            TraceEvent::Stopped { node, how } => {
                self.nodes.insert(*node, Condition::Down);
                if let Stop::Failed { reason } = how
                    && (!self.faulty_disks.contains(node) || reason.contains(PANIC_PREFIX))
                {
                    self.failed = Some((*node, reason.clone()));
                }
            }
            TraceEvent::Commanded(Command::DiskFault { node, .. }) => drop(self.faulty_disks.insert(*node)),
            TraceEvent::Commanded(Command::Freeze(node)) => {
                self.nodes.insert(*node, Condition::Frozen);
            }
            TraceEvent::Commanded(Command::Partition(groups)) => self.partition = Some(groups.clone()),
            TraceEvent::Commanded(Command::Heal) => self.partition = None,
            TraceEvent::Handled {
                how: Handling::Duplicated { copy },
                ..
            } => self.copied = Some(*copy),
            TraceEvent::Applied { node, position, .. } => drop(self.applied.insert(*node, *position)),
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { index, .. },
                ..
            } => {
                self.done += 1;
                let last = self.applied.get(node).filter(|last| last.index == *index);
                self.acknowledged.extend(last.map(|last| (last.index, last.term)));
            }
            TraceEvent::Node {
                event:
                    Event::VoteRefused {
                        reason: VoteRefusal::StaleTerm { .. } | VoteRefusal::AlreadyVoted { .. },
                        ..
                    },
                ..
            } => self.last_split_vote = self.world.now(),
            TraceEvent::Answered { .. }
            | TraceEvent::Commanded(_)
            | TraceEvent::Node { .. }
            | TraceEvent::Routes { .. }
            | TraceEvent::JoinSentOn { .. }
            | TraceEvent::TimerFired { .. }
            | TraceEvent::Sent { .. }
            | TraceEvent::Delivered { .. }
            | TraceEvent::Lost { .. }
            | TraceEvent::WriteBegun { .. }
            | TraceEvent::SnapshotBegun { .. }
            | TraceEvent::SnapshotFailed { .. }
            | TraceEvent::Violated { .. }
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. }
            | TraceEvent::ClientAsked(_)
            | TraceEvent::Handled { .. } => {}
        }
    }

    /// Gives a command now. Records it if it was possible, and returns whether it was.
    pub(super) fn give(&mut self, command: Command) -> bool {
        let (at, after) = (self.world.now(), self.world.carried_out());
        let is_done = self.world.command(command.clone()).is_ok();
        if is_done {
            self.given.push(TimedCommand { at, after, command });
            self.look();
        }
        is_done
    }

    fn plan(&mut self, at: VirtualTime, step: PlannedFuzzStep) {
        self.planned += 1;
        self.planned_fuzz_steps
            .insert((at.max(self.world.now()), self.planned), step);
    }

    /// Plans a command after a random number of milliseconds from a range.
    fn later(&mut self, millis: (u64, u64), command: Command) {
        let at = self.random.within(self.world.now(), millis);
        self.plan(at, PlannedFuzzStep::Do(command));
    }

    /// Plans the command that ends a fault, after a random time.
    fn undo(&mut self, command: Command) {
        let longest = self.random.one_of(&[10, 60, 200, 600, self.profile.longest]);
        self.later((1, longest), command);
    }

    fn take(&mut self, step: PlannedFuzzStep) {
        match step {
            PlannedFuzzStep::Do(command) => drop(self.give(command)),
            PlannedFuzzStep::Deliver(to) => self.deliver_held(to),
            PlannedFuzzStep::Choose => {
                let action = self.choose();
                self.perform(action);
                let pause = (0, 2 * self.profile.pause);
                let at = self.random.within(self.world.now(), pause);
                self.plan(at, PlannedFuzzStep::Choose);
            }
        }
    }

    fn choose(&mut self) -> FuzzActionKind {
        let whole = self.profile.actions.iter().map(|(_, weight)| weight).sum();
        let mut place = self.random.below(whole);
        for &(action, weight) in &self.profile.actions {
            if place < weight {
                return action;
            }
            place -= weight;
        }
        FuzzActionKind::Propose
    }

    /// Returns all nodes.
    pub(super) fn all_nodes(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    /// Returns the nodes with this condition.
    fn nodes_in(&self, condition: Condition) -> Vec<NodeId> {
        let nodes = self.nodes.iter();
        nodes
            .filter(|(_, found)| **found == condition)
            .map(|(id, _)| *id)
            .collect()
    }

    fn others(&self, than: NodeId) -> Vec<NodeId> {
        self.nodes.keys().copied().filter(|id| *id != than).collect()
    }

    /// True if the maximum number of nodes is stopped or frozen.
    fn is_limit_reached(&self) -> bool {
        let well = self.nodes_in(Condition::Up).len();
        (self.nodes.len() - well) as u64 >= self.profile.most_down.max(1)
    }

    /// Selects a running node: often the leader.
    fn victim(&mut self) -> Option<NodeId> {
        let leader = self.world.leader().filter(|_| self.random.one_in(2));
        let up = self.nodes_in(Condition::Up);
        leader.or_else(|| self.random.any_of(&up))
    }
}
