//! Reactions to events, and actions that consist of several commands.

use std::time::Duration;

use raft_consensus::Event;
use raft_consensus::types::{ElectionOrigin, NodeId, VirtualTime};
use raft_server::node::ClientAnswer;

use super::{FuzzCommandGenerator, PlannedFuzzStep};
use crate::fuzz::Workload;
use crate::fuzz::profile::FuzzActionKind;
use crate::playground::{Command, TraceEvent};

/// Minimum time between two reactions.
const BETWEEN_REACTIONS: Duration = Duration::from_millis(40);

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Reacts to some events with further commands.
    pub(super) fn react_to_trace_event(&mut self, event: &TraceEvent) {
        match event {
            TraceEvent::Answered {
                answer: ClientAnswer::SessionOpened(session),
                ..
            } => self.sessions.push(*session),
            TraceEvent::Node { node, event } => self.react_to_raft_event(*node, event),
            TraceEvent::WriteBegun { node, due, .. } => self.maybe_cut_power_during_write(*node, *due),
            TraceEvent::Sent {
                message,
                envelope,
                // Only a message that will arrive has a time of arrival.
                due: Some(_),
            } => self.react_to_message(*message, envelope),
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { .. },
                ..
            } => self.read_at_old_leader(*node),
            TraceEvent::Started { node, .. } => self.plan_held_deliveries(*node),
            TraceEvent::Answered { .. }
            | TraceEvent::Commanded(_)
            | TraceEvent::Stopped { .. }
            | TraceEvent::Routes { .. }
            | TraceEvent::JoinSentOn { .. }
            | TraceEvent::TimerFired { .. }
            | TraceEvent::Sent { .. }
            | TraceEvent::Delivered { .. }
            | TraceEvent::Lost { .. }
            | TraceEvent::SnapshotBegun { .. }
            | TraceEvent::SnapshotFailed { .. }
            | TraceEvent::Applied { .. }
            | TraceEvent::Violated(_)
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. }
            | TraceEvent::ClientAsked(_)
            | TraceEvent::Handled { .. } => {}
        }
    }

    /// Reacts to an event of a node's Raft core: first with the steps that probe old leaders and deliver
    /// held messages, then with random faults.
    fn react_to_raft_event(&mut self, node: NodeId, event: &Event) {
        match event {
            Event::BecameLeader { .. } => {
                self.propose_at_or_depose_new_leader(node);
                self.plan_held_deliveries(node);
            }
            Event::Stayed { reason } => self.react_to_prevented_election(node, *reason),
            Event::ElectionStarted {
                origin: ElectionOrigin::Transfer,
                ..
            } => self.maybe_isolate_leader_on_transfer(node),
            Event::ElectionStarted { .. } | Event::LostQuorum { .. } | Event::PreVoteStarted { .. } => {
                self.plan_held_deliveries(node);
            }
            _ => {}
        }
        self.inject_faults_after(node, event);
    }

    /// Reacts to an event with faults, at the odds that the profile has for its kind.
    fn inject_faults_after(&mut self, node: NodeId, event: &Event) {
        let reactions = self.profile.reactions;
        match event {
            Event::BecameLeader { .. } if self.decide_to_react(reactions.leader) => {
                self.disturb_new_leader(node);
            }
            Event::CommittedByCounting { .. } if self.decide_to_react(reactions.commit) => {
                self.plan_random_node_fault(node);
                self.expire_another_timer(node);
            }
            Event::ConfigurationAppended { .. } if self.decide_to_react(reactions.configuration) => {
                self.disturb_membership_change(node);
            }
            Event::ElectionStarted { .. } if self.decide_to_react(reactions.candidate) => {
                self.expire_another_timer(node);
            }
            Event::PieceReceived { .. } | Event::SnapshotInstalled { .. }
                if self.decide_to_react(reactions.snapshot) =>
            {
                let victim = self.maybe_leader().unwrap_or(node);
                self.plan_random_node_fault(victim);
            }
            Event::TransferAsked { .. } if self.decide_to_react(reactions.transfer) => {
                self.react_to_transfer(node);
            }
            _ => {}
        }
    }

    /// Decides at random whether to react: with a probability of one in `odds`, and not too soon
    /// after the last reaction.
    fn decide_to_react(&mut self, odds: Option<u64>) -> bool {
        let now = self.world.now();
        let will_react = now >= self.next_reaction_at && odds.is_some_and(|count| self.random.one_in(count));
        if will_react {
            self.next_reaction_at = now.after(BETWEEN_REACTIONS);
        }
        will_react
    }

    pub(super) fn plan_now(&mut self, command: Command) {
        self.plan(self.world.now(), PlannedFuzzStep::Give(command));
    }

    /// Disturbs a newly elected leader in a random way.
    fn disturb_new_leader(&mut self, leader: NodeId) {
        match self.random.below(6) {
            0 | 1 => {
                let command = M::command(&mut self.random);
                self.plan_now(Command::Propose {
                    to: Some(leader),
                    command,
                });
                self.plan_random_node_fault(leader);
                self.expire_another_timer(leader);
            }
            2 if self.profile.has(FuzzActionKind::Read) => {
                let at = Some(leader);
                for way in self.profile.read_ways.clone() {
                    let query = M::question(&mut self.random);
                    self.plan_now(Command::Read { at, query, way });
                }
            }
            3 if self.profile.has(FuzzActionKind::Change) => drop(self.request_random_membership_change()),
            4 => self.plan_random_node_fault(leader),
            2 | 3 | 5.. => self.expire_another_timer(leader),
        }
    }

    /// Disturbs a leader that has just appended a configuration.
    fn disturb_membership_change(&mut self, leader: NodeId) {
        self.plan_requests_during_change(leader);
        match self.random.below(5) {
            0 => {
                self.plan_random_node_fault(leader);
                self.expire_another_timer(leader);
            }
            1 => {
                // A partition shows if a node counts majorities of the wrong configuration.
                let groups = self.split_nodes_at_random();
                self.plan_now(Command::Partition(groups));
                self.expire_another_timer(leader);
                self.plan_fault_end(Command::Heal);
            }
            2 => self.isolate_leader_with_one_side(leader),
            3 => drop(self.request_random_membership_change()),
            4.. => {}
        }
    }

    /// Plans a partition in which the leader keeps only one voter set, or only the learners. This shows
    /// whether it wrongly treats them as a quorum.
    fn isolate_leader_with_one_side(&mut self, leader: NodeId) {
        let cluster = self.world.snapshot();
        let Some(configuration) = cluster.node(leader).map(|node| node.log.configuration()) else {
            return;
        };
        let sides: Vec<_> = configuration
            .electorates()
            .chain([&configuration.learners])
            .collect();
        let side = self.random.one_of(&sides);

        let (with_leader, without_leader) = self
            .all_nodes()
            .into_iter()
            .partition(|id| *id == leader || side.contains(id));
        self.plan_now(Command::Partition(vec![with_leader, without_leader]));
        self.plan_fault_end(Command::Heal);
    }

    /// Plans reads, a transfer and a join while a change of the configuration is in progress.
    fn plan_requests_during_change(&mut self, leader: NodeId) {
        self.plan_reads_soon(leader);
        let others = self.nodes_except(leader);
        if self.profile.has(FuzzActionKind::Transfer)
            && self.random.one_in(2)
            && let Some(target) = self.random.any_of(&others)
        {
            self.plan_after((0, 30), Command::Transfer(target));
        }
        let node_count = others.len() as u64 + 1;
        if node_count < self.profile.max_nodes && self.random.one_in(4) {
            self.plan_now(Command::Join);
        }
    }

    /// Plans a read of each kind at a leader, if the profile has reads.
    fn plan_reads_soon(&mut self, leader: NodeId) {
        if self.profile.has(FuzzActionKind::Read) {
            let at = Some(leader);
            for way in self.profile.read_ways.clone() {
                let query = M::question(&mut self.random);
                self.plan_after((0, 80), Command::Read { at, query, way });
            }
        }
    }

    fn react_to_transfer(&mut self, leader: NodeId) {
        self.plan_reads_soon(leader);
        if self.random.one_in(2) {
            self.plan_random_node_fault(leader);
        }
    }

    /// Sometimes cuts the power of a node during a write that completes at `due`.
    fn maybe_cut_power_during_write(&mut self, node: NodeId, due: VirtualTime) {
        if !self.profile.has(FuzzActionKind::PowerCut) || !self.decide_to_react(self.profile.reactions.write)
        {
            return;
        }

        let write_nanos = due.since(self.world.now()).as_nanos();
        let write_micros = u64::try_from(write_nanos / 1_000).unwrap_or(u64::MAX);
        let delay = Duration::from_micros(self.random.below(write_micros));
        let cut_power = self.choose_power_cut();
        self.plan(
            self.world.now().after(delay),
            PlannedFuzzStep::Give(cut_power(node)),
        );
        self.plan_fault_end(Command::Restart(node));
    }

    /// Plans a random fault of a node, now or soon.
    fn plan_random_node_fault(&mut self, node: NodeId) {
        let delay_ms = self.random.one_of(&[(0, 0), (0, 0), (0, 10), (0, 60)]);
        let others = self.nodes_except(node);
        match self.random.below(5) {
            0 if self.profile.has(FuzzActionKind::Crash) => {
                self.plan_after(delay_ms, Command::Crash(node));
                self.plan_fault_end(Command::Restart(node));
            }
            1 if self.profile.has(FuzzActionKind::PowerCut) => {
                let cut_power = self.choose_power_cut();
                self.plan_after(delay_ms, cut_power(node));
                self.plan_fault_end(Command::Restart(node));
            }
            2 if self.profile.has(FuzzActionKind::Freeze) => {
                self.plan_after(delay_ms, Command::Freeze(node));
                self.plan_fault_end(Command::Thaw(node));
            }
            // Cut the node off together with one partner.
            3 if others.len() > 2 => {
                let mut others = self.random.shuffled(others);
                let partner = others.pop().expect("there are more than two others");
                self.plan_after(delay_ms, Command::Partition(vec![vec![node, partner], others]));
                self.plan_fault_end(Command::Heal);
            }
            // Otherwise, and if the drawn fault is not available, cut the node off alone.
            0..=2 | 3.. => {
                self.plan_after(delay_ms, Command::Partition(vec![vec![node], others]));
                self.plan_fault_end(Command::Heal);
            }
        }
    }

    /// Makes the election timer of another node expire soon.
    fn expire_another_timer(&mut self, node: NodeId) {
        let others = self.nodes_except(node);
        if let Some(other) = self.random.any_of(&others) {
            self.plan_after((0, 80), Command::FireTimer(other));
        }
    }
}
