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
const PAUSE: Duration = Duration::from_millis(40);

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Reacts to some events with further commands.
    pub(super) fn react(&mut self, what: &TraceEvent) {
        match what {
            TraceEvent::Answered {
                answer: ClientAnswer::SessionOpened(session),
                ..
            } => self.sessions.push(*session),
            TraceEvent::Node { node, event } => self.react_to_event(*node, event),
            TraceEvent::WriteBegun { node, due, .. } => self.react_to_write(*node, *due),
            TraceEvent::Sent {
                message,
                envelope,
                due: Some(_),
            } => self.react_to_message(*message, envelope),
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { .. },
                ..
            } => self.read_at_old_leader(*node),
            TraceEvent::Started { node, .. } => self.deliver_soon(*node),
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
            | TraceEvent::Violated { .. }
            | TraceEvent::Compared { .. }
            | TraceEvent::Printed { .. }
            | TraceEvent::ClientAsked(_)
            | TraceEvent::Handled { .. } => {}
        }
    }

    fn react_to_event(&mut self, node: NodeId, event: &Event) {
        let reactions = self.profile.reactions;
        match event {
            Event::BecameLeader { .. } => {
                self.challenge_old_leader(node);
                self.deliver_soon(node);
            }
            Event::Stayed { reason } => self.react_to_quiet(node, *reason),
            Event::ElectionStarted {
                origin: ElectionOrigin::Transfer,
                ..
            } => self.react_to_handover(node),
            Event::ElectionStarted { .. } | Event::LostQuorum { .. } | Event::PreVoteStarted { .. } => {
                self.deliver_soon(node);
            }
            _ => {}
        }
        if matches!(event, Event::BecameLeader { .. }) && self.is_time(reactions.leader) {
            self.react_to_leader(node);
        } else if matches!(event, Event::CommittedByCounting { .. }) && self.is_time(reactions.commit) {
            self.inject_fault(node);
            self.expire_another_timer(node);
        } else if matches!(event, Event::ConfigurationAppended { .. })
            && self.is_time(reactions.configuration)
        {
            self.react_to_configuration(node);
        } else if matches!(event, Event::ElectionStarted { .. }) && self.is_time(reactions.candidate) {
            self.expire_another_timer(node);
        } else if matches!(
            event,
            Event::PieceReceived { .. } | Event::SnapshotInstalled { .. }
        ) && self.is_time(reactions.snapshot)
        {
            let leader = self.world.leader().filter(|_| self.random.one_in(2));
            self.inject_fault(leader.unwrap_or(node));
        } else if matches!(event, Event::TransferAsked { .. }) && self.is_time(reactions.transfer) {
            self.react_to_transfer(node);
        }
    }

    /// Decides at random whether to react: with a probability of one in `chance`, and not too soon
    /// after the last reaction.
    fn is_time(&mut self, chance: Option<u64>) -> bool {
        let now = self.world.now();
        let is_time = now >= self.next_reaction_at && chance.is_some_and(|count| self.random.one_in(count));
        if is_time {
            self.next_reaction_at = now.after(PAUSE);
        }
        is_time
    }

    pub(super) fn now(&mut self, command: Command) {
        self.plan(self.world.now(), PlannedFuzzStep::Do(command));
    }

    fn react_to_leader(&mut self, leader: NodeId) {
        match self.random.below(6) {
            0 | 1 => {
                let (to, command) = (Some(leader), M::command(&mut self.random));
                self.now(Command::Propose { to, command });
                self.inject_fault(leader);
                self.expire_another_timer(leader);
            }
            2 if self.profile.has(FuzzActionKind::Read) => {
                let at = Some(leader);
                for way in self.profile.ways.clone() {
                    let query = M::question(&mut self.random);
                    self.now(Command::Read { at, query, way });
                }
            }
            3 if self.profile.has(FuzzActionKind::Change) => drop(self.change()),
            4 => self.inject_fault(leader),
            2 | 3 | 5.. => self.expire_another_timer(leader),
        }
    }

    fn react_to_configuration(&mut self, leader: NodeId) {
        self.meet_change(leader);
        match self.random.below(5) {
            0 => {
                self.inject_fault(leader);
                self.expire_another_timer(leader);
            }
            1 => {
                // A partition shows if a node counts majorities of the wrong configuration.
                let all = self.all_nodes();
                let some = self.random.some_of(&all);
                let rest = all.iter().copied().filter(|id| !some.contains(id)).collect();
                self.now(Command::Partition(vec![some, rest]));
                self.expire_another_timer(leader);
                self.undo(Command::Heal);
            }
            2 => {
                // The leader keeps only servers that must not be enough for it.
                let cluster = self.world.snapshot();
                let Some(configuration) = cluster.node(leader).map(|node| node.log.configuration()) else {
                    return;
                };
                let sides: Vec<_> = configuration
                    .electorates()
                    .chain([&configuration.learners])
                    .collect();
                let side = self.random.one_of(&sides);
                let (near, far) = self
                    .all_nodes()
                    .into_iter()
                    .partition(|id| *id == leader || side.contains(id));
                self.now(Command::Partition(vec![near, far]));
                self.undo(Command::Heal);
            }
            3 => drop(self.change()),
            4.. => {}
        }
    }

    /// Aims reads, a transfer and a join at a change in progress.
    fn meet_change(&mut self, leader: NodeId) {
        self.read_soon(leader);
        let others = self.others(leader);
        if self.profile.has(FuzzActionKind::Transfer)
            && self.random.one_in(2)
            && let Some(target) = self.random.any_of(&others)
        {
            self.later((0, 30), Command::Transfer(target));
        }
        if (others.len() as u64) + 1 < self.profile.most_nodes && self.random.one_in(4) {
            self.now(Command::Join);
        }
    }

    fn read_soon(&mut self, leader: NodeId) {
        if self.profile.has(FuzzActionKind::Read) {
            let at = Some(leader);
            for way in self.profile.ways.clone() {
                let query = M::question(&mut self.random);
                self.later((0, 80), Command::Read { at, query, way });
            }
        }
    }

    fn react_to_transfer(&mut self, leader: NodeId) {
        self.read_soon(leader);
        if self.random.one_in(2) {
            self.inject_fault(leader);
        }
    }

    fn react_to_write(&mut self, node: NodeId, due: VirtualTime) {
        if !self.profile.has(FuzzActionKind::PowerCut) || !self.is_time(self.profile.reactions.write) {
            return;
        }
        let takes = due.since(self.world.now()).as_nanos();
        let takes = u64::try_from(takes / 1_000).unwrap_or(u64::MAX);
        let at = Duration::from_micros(self.random.below(takes));
        let how = self.power_cut();
        self.plan(self.world.now().after(at), PlannedFuzzStep::Do(how(node)));
        self.undo(Command::Restart(node));
    }

    /// Plans a random fault of a node, now or soon.
    fn inject_fault(&mut self, node: NodeId) {
        let soon = self.random.one_of(&[(0, 0), (0, 0), (0, 10), (0, 60)]);
        let others = self.others(node);
        match self.random.below(5) {
            0 if self.profile.has(FuzzActionKind::Crash) => {
                self.later(soon, Command::Crash(node));
                self.undo(Command::Restart(node));
            }
            1 if self.profile.has(FuzzActionKind::PowerCut) => {
                let how = self.power_cut();
                self.later(soon, how(node));
                self.undo(Command::Restart(node));
            }
            2 if self.profile.has(FuzzActionKind::Freeze) => {
                self.later(soon, Command::Freeze(node));
                self.undo(Command::Thaw(node));
            }
            3 if others.len() > 2 => {
                let mut others = self.random.shuffled(others);
                let partner = others.pop().expect("there are more than two others");
                self.later(soon, Command::Partition(vec![vec![node, partner], others]));
                self.undo(Command::Heal);
            }
            0..=2 | 3.. => {
                self.later(soon, Command::Partition(vec![vec![node], others]));
                self.undo(Command::Heal);
            }
        }
    }

    /// Makes the election timer of another node expire soon.
    fn expire_another_timer(&mut self, node: NodeId) {
        let others = self.others(node);
        if let Some(other) = self.random.any_of(&others) {
            self.later((0, 80), Command::FireTimer(other));
        }
    }
}
