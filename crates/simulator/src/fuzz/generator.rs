//! Generates the commands of a run. They depend on the events so far.
//!
//! Some faults are much more effective at the right moment: a partition right after an election, or
//! a power failure during a write. So the generator executes the world event by event. It records
//! each command with its moment. The recorded run can be repeated without the generator.
//!
//! `give` executes a command at once, and the `plan` methods queue one for later. The order of the random
//! draws defines the run of a seed, so reordering them changes what each seed tests.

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
const REMEMBERED_SESSION_COMMANDS: usize = 16;

/// Beginning of the failure text of a node that panicked.
const PANIC_PREFIX: &str = "a bug";

/// Generator of a run, with its state.
pub(super) struct FuzzCommandGenerator<'a, M> {
    pub(super) world: &'a mut World<M>,
    pub(super) random: Random,
    pub(super) profile: &'a FaultProfile,
    /// The commands that the world has accepted, with their moments.
    accepted_commands: &'a mut Vec<TimedCommand>,
    pub(super) coverage: Coverage,
    /// Nodes whose disks had a fault. They may stop because of it.
    pub(super) faulty_disks: BTreeSet<NodeId>,
    /// A node that stopped without such a fault, or that panicked.
    pub(super) node_failure: Option<NodeFailure>,
    /// True in the recovery phase and in replays: events cause no further faults.
    pub(super) ignores_events: bool,
    /// Number of acknowledged commands.
    pub(super) acknowledged_count: u64,
    /// Acknowledged entries.
    pub(super) acknowledged: BTreeMap<LogIndex, Term>,
    /// Time of the last vote that was refused because of another candidate or a newer term.
    pub(super) last_split_vote: VirtualTime,
    /// Last entry that each node applied.
    last_applied: BTreeMap<NodeId, LogPosition>,
    /// Future steps, ordered by time, then by the order in which they were planned.
    planned_steps: BTreeMap<(VirtualTime, u64), PlannedFuzzStep>,
    steps_planned: u64,
    /// Buffer for the latest records, reused for every event.
    records: Vec<Record>,
    nodes: BTreeMap<NodeId, Condition>,
    sessions: Vec<SessionId>,
    /// Serial number of the next command in each session.
    next_serials: BTreeMap<SessionId, SerialNumber>,
    /// Latest commands in sessions.
    sent_in_sessions: VecDeque<SentSessionCommand>,
    /// No reaction to an event begins before this time, so that reactions don't overlap.
    next_reaction_at: VirtualTime,
    /// Messages that are held, to arrive late.
    held_messages: VecDeque<HeldMessage>,
    /// Number of the last copy of a message.
    last_copy: Option<MessageId>,
    /// Messages to hold as soon as they are sent.
    hold_rule: Option<MessageHoldRule>,
    /// Sender and receiver of a `ForwardResponse`. The next one on this link is held.
    answer_to_hold: Option<(NodeId, NodeId)>,
    /// The current partition.
    partition: Option<Vec<Vec<NodeId>>>,
    /// State of the attempt to get wrong answers from an old leader.
    probe: StaleLeaderProbe,
    /// The messages that commands refer to.
    pub(super) referenced_messages: ReferencedMessages,
    /// Maps message numbers in the commands of another run to this run.
    renumbering: Option<MessageRenumbering>,
}

/// A node that stopped by itself.
pub(super) struct NodeFailure {
    pub(super) node: NodeId,
    pub(super) reason: String,
}

/// A command that was sent in a session, and can be repeated.
#[derive(Clone)]
struct SentSessionCommand {
    session: SessionId,
    serial: SerialNumber,
    command: String,
}

/// A planned step.
#[derive(Clone, Debug)]
enum PlannedFuzzStep {
    /// Select a random action at that time.
    ChooseAction,
    /// Give this command.
    Give(Command),
    /// Deliver the messages that are held for this server.
    DeliverHeld(NodeId),
}

impl<'a, M: Workload> FuzzCommandGenerator<'a, M> {
    /// Creates a generator for a new world.
    pub(super) fn new(
        world: &'a mut World<M>,
        random: Random,
        profile: &'a FaultProfile,
        accepted_commands: &'a mut Vec<TimedCommand>,
    ) -> Self {
        // Recording can't fail in a new world.
        drop(world.keep_calls());
        world.audit_answers();
        Self {
            world,
            random,
            profile,
            accepted_commands,
            coverage: Coverage::default(),
            faulty_disks: BTreeSet::new(),
            node_failure: None,
            ignores_events: false,
            acknowledged_count: 0,
            acknowledged: BTreeMap::new(),
            last_split_vote: VirtualTime::default(),
            last_applied: BTreeMap::new(),
            planned_steps: BTreeMap::new(),
            steps_planned: 0,
            records: Vec::new(),
            nodes: BTreeMap::new(),
            sessions: Vec::new(),
            next_serials: BTreeMap::new(),
            sent_in_sessions: VecDeque::new(),
            next_reaction_at: VirtualTime::default(),
            held_messages: VecDeque::new(),
            last_copy: None,
            hold_rule: None,
            answer_to_hold: None,
            partition: None,
            probe: StaleLeaderProbe::default(),
            referenced_messages: ReferencedMessages::default(),
            renumbering: None,
        }
    }

    /// Generates faults and requests until `end`, or until the first failure.
    pub(super) fn run_fault_phase(&mut self, end: VirtualTime) {
        for command in self.profile.initial_commands.clone() {
            self.give(command);
        }

        self.plan(VirtualTime::default(), PlannedFuzzStep::ChooseAction);
        while !self.has_failed() {
            let Some((&(at, number), _)) = self.planned_steps.first_key_value() else {
                break;
            };
            if at >= end {
                break;
            }
            if !self.run_to_planned_step(at) {
                // An event may have caused an earlier step.
                continue;
            }
            if let Some(step) = self.planned_steps.remove(&(at, number)) {
                self.execute_step(step);
            }
        }

        // Drop the steps that are planned for `end` or later, and run the remaining events before it.
        self.planned_steps.clear();
        while !self.has_failed() && self.world.next_event_at().is_some_and(|at| at < end) {
            self.step_world();
        }
    }

    /// Repeats the commands of another run at their moments without adding any, then runs to `end`.
    pub(super) fn replay(
        &mut self,
        commands: &[TimedCommand],
        referenced_messages: &ReferencedMessages,
        end: Moment,
    ) {
        self.ignores_events = true;
        self.renumbering = Some(MessageRenumbering::new(referenced_messages.clone()));
        self.track_and_react_to_new_records();

        for timed in commands {
            self.run_to_moment(timed.at, timed.after);
            if self.has_failed() {
                return;
            }
            self.renumber_and_issue_command(&timed.command);
        }

        self.run_to_moment(end.at, end.after);
        self.renumbering = None;
    }

    /// Gives a command of another run, with its message number translated to this run.
    fn renumber_and_issue_command(&mut self, command: &Command) {
        let translated = match &mut self.renumbering {
            Some(renumbering) => renumbering.translate(command),
            None => command.clone(),
        };

        // If the command duplicates a message, `give` leaves the number of the copy in `last_copy`.
        self.last_copy = None;
        self.give(translated);
        let copy = self.last_copy;
        if let Some(renumbering) = &mut self.renumbering {
            renumbering.record_copy(command, copy);
        }
    }

    fn run_to_moment(&mut self, at: VirtualTime, after: u32) {
        self.world.run_into(at, after);
        self.track_and_react_to_new_records();
    }

    /// True if a node has failed or a property was violated.
    pub(super) fn has_failed(&self) -> bool {
        self.node_failure.is_some() || self.world.violation().is_some()
    }

    /// Executes all events before `time`, and moves time there. Returns false if an earlier step
    /// was planned, or after a failure.
    fn run_to_planned_step(&mut self, time: VirtualTime) -> bool {
        while self.world.next_event_at().is_some_and(|at| at < time) {
            self.step_world();
            if self.has_failed() || self.has_step_before(time) {
                return false;
            }
        }

        // A step can be planned for a time that has passed. It is then executed now.
        if time > self.world.now() {
            self.world.run_into(time, 0);
        }
        true
    }

    fn has_step_before(&self, time: VirtualTime) -> bool {
        let first_step = self.planned_steps.first_key_value();
        first_step.is_some_and(|((at, _), _)| *at < time)
    }

    /// Runs for a duration without adding faults.
    pub(super) fn run_for(&mut self, duration: Duration) {
        let end = self.world.now().after(duration);
        while !self.has_failed() && self.world.next_event_at().is_some_and(|at| at <= end) {
            self.step_world();
        }
        if !self.has_failed() {
            self.world.run_until(end);
        }
    }

    /// Returns the number of commands given.
    pub(super) fn command_count(&self) -> usize {
        self.accepted_commands.len()
    }

    /// Returns the current moment.
    pub(super) fn moment(&self) -> Moment {
        Moment::of(self.world)
    }

    fn step_world(&mut self) {
        self.world.step();
        self.track_and_react_to_new_records();
    }

    /// Processes the latest records, and can react to them with commands.
    pub(super) fn track_and_react_to_new_records(&mut self) {
        // A reaction can give a command and so call this function again. Move the buffer out meanwhile.
        let mut records = std::mem::take(&mut self.records);
        self.world.drain_records_into(&mut records);
        for record in &records {
            self.coverage.note(record.at, &record.what);
            self.track_event(&record.what);
            self.referenced_messages.record_event(&record.what);
            if let Some(renumbering) = &mut self.renumbering {
                renumbering.record_event(&record.what);
            }
            if !self.has_failed() && !self.ignores_events {
                self.react_to_trace_event(&record.what);
            }
        }
        self.records = records;
    }

    /// Updates the generator's view of the cluster with an event.
    fn track_event(&mut self, event: &TraceEvent) {
        match event {
            TraceEvent::Started { node, .. } | TraceEvent::Commanded(Command::Thaw(node)) => {
                self.nodes.insert(*node, Condition::Up);
            }
            TraceEvent::Stopped { node, how } => {
                self.nodes.insert(*node, Condition::Down);
                // A node may stop because of an injected disk fault, but never with a panic.
                if let Stop::Failed { reason } = how
                    && (!self.faulty_disks.contains(node) || reason.contains(PANIC_PREFIX))
                {
                    self.node_failure = Some(NodeFailure {
                        node: *node,
                        reason: reason.clone(),
                    });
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
            } => self.last_copy = Some(*copy),
            TraceEvent::Applied { node, position, .. } => drop(self.last_applied.insert(*node, *position)),
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { index, .. },
                ..
            } => {
                self.acknowledged_count += 1;
                // The answer lacks the entry's term. It is known if the node has just applied that entry.
                if let Some(last) = self.last_applied.get(node)
                    && last.index == *index
                {
                    self.acknowledged.insert(last.index, last.term);
                }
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
            | TraceEvent::Violated(_)
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. }
            | TraceEvent::ClientAsked(_)
            | TraceEvent::Handled { .. } => {}
        }
    }

    /// Gives a command now. Returns true if the world accepted it. Only accepted commands are recorded.
    pub(super) fn give(&mut self, command: Command) -> bool {
        let Moment { at, after } = self.moment();
        let is_accepted = self.world.command(command.clone()).is_ok();
        if is_accepted {
            self.accepted_commands.push(TimedCommand { at, after, command });
            self.track_and_react_to_new_records();
        }
        is_accepted
    }

    /// Queues a step. A time in the past means now.
    fn plan(&mut self, at: VirtualTime, step: PlannedFuzzStep) {
        self.steps_planned += 1;
        self.planned_steps
            .insert((at.max(self.world.now()), self.steps_planned), step);
    }

    /// Plans a command after a random number of milliseconds from a range.
    fn plan_after(&mut self, millis: (u64, u64), command: Command) {
        let at = self.random.within(self.world.now(), millis);
        self.plan(at, PlannedFuzzStep::Give(command));
    }

    /// Plans the command that ends a fault, after a random time.
    fn plan_fault_end(&mut self, command: Command) {
        let longest = self
            .random
            .one_of(&[10, 60, 200, 600, self.profile.longest_fault_ms]);
        self.plan_after((1, longest), command);
    }

    fn execute_step(&mut self, step: PlannedFuzzStep) {
        match step {
            PlannedFuzzStep::Give(command) => drop(self.give(command)),
            PlannedFuzzStep::DeliverHeld(to) => self.deliver_held_messages(to),
            PlannedFuzzStep::ChooseAction => {
                let action = self.choose_action();
                self.perform_action(action);

                // A uniform pause from zero to twice the mean.
                let pause_ms = (0, 2 * self.profile.mean_pause_ms);
                let at = self.random.within(self.world.now(), pause_ms);
                self.plan(at, PlannedFuzzStep::ChooseAction);
            }
        }
    }

    /// Selects an action of the profile at random, according to the weights.
    fn choose_action(&mut self) -> FuzzActionKind {
        let total_weight = self.profile.actions.iter().map(|(_, weight)| weight).sum();
        let mut remaining = self.random.below(total_weight);
        for &(action, weight) in &self.profile.actions {
            if remaining < weight {
                return action;
            }
            remaining -= weight;
        }
        // Only reached if all weights are zero.
        FuzzActionKind::Propose
    }

    /// Returns all nodes.
    pub(super) fn all_nodes(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    /// Returns the nodes with this condition.
    fn nodes_in(&self, condition: Condition) -> Vec<NodeId> {
        self.nodes
            .iter()
            .filter(|(_, node_condition)| **node_condition == condition)
            .map(|(id, _)| *id)
            .collect()
    }

    fn nodes_except(&self, excluded: NodeId) -> Vec<NodeId> {
        self.nodes.keys().copied().filter(|id| *id != excluded).collect()
    }

    /// Splits all nodes into two random groups, as for a partition. One of them can be empty.
    fn split_nodes_at_random(&mut self) -> Vec<Vec<NodeId>> {
        let all = self.all_nodes();
        let group = self.random.some_of(&all);
        let rest = all.iter().copied().filter(|id| !group.contains(id)).collect();
        vec![group, rest]
    }

    /// True if the maximum number of nodes is stopped or frozen.
    fn is_down_limit_reached(&self) -> bool {
        let up_count = self.nodes_in(Condition::Up).len();
        (self.nodes.len() - up_count) as u64 >= self.profile.max_down.max(1)
    }

    /// Selects a node to stop or freeze. Returns `None` if too many nodes are down already.
    fn choose_victim_within_limit(&mut self) -> Option<NodeId> {
        let victim = self.choose_victim()?;
        (!self.is_down_limit_reached()).then_some(victim)
    }

    /// Returns the leader with a probability of one half, if there is one.
    fn maybe_leader(&mut self) -> Option<NodeId> {
        let leader = self.world.leader()?;
        self.random.one_in(2).then_some(leader)
    }

    /// Selects a running node: often the leader.
    fn choose_victim(&mut self) -> Option<NodeId> {
        let leader = self.maybe_leader();
        let up = self.nodes_in(Condition::Up);
        leader.or_else(|| self.random.any_of(&up))
    }
}
