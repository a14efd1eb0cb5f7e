//! Messages that are dropped, duplicated, or held and delivered at a harmful moment.
//!
//! A response matters most after an election or a restart of its receiver. So the fuzzer holds some
//! messages and delivers them at these events, even across a partition.

use raft_consensus::types::{Envelope, MessageKind, NodeId};

use super::{FuzzCommandGenerator, PlannedFuzzStep};
use crate::fuzz::Workload;
use crate::playground::{Command, MessageId};

/// Maximum number of messages that are held at the same time.
const MOST_HELD: usize = 24;

/// A message that the fuzzer holds.
#[derive(Clone, Copy, Debug)]
pub(super) struct HeldMessage {
    id: MessageId,
    to: NodeId,
}

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Drops, duplicates or holds some of the messages that were just sent.
    pub(super) fn react_to_message(&mut self, id: MessageId, envelope: &Envelope) {
        let kind = envelope.message.kind();
        let (from, to) = (envelope.from, envelope.to);
        if self.is_collected(from, to, kind) {
            return self.hold_back(id, to);
        }
        if kind == MessageKind::TimeoutNow && self.is_watching_old_leader() && self.random.one_in(2) {
            return self.hold_back(id, to);
        }
        let Some(chance) = self.profile.reactions.message else {
            return;
        };
        let is_chosen = match kind {
            MessageKind::Forward if self.random.one_in(chance.div_ceil(8)) => {
                return self.forward_twice(id, envelope);
            }
            MessageKind::Forward
            | MessageKind::ForwardResponse
            | MessageKind::TimeoutNow
            | MessageKind::RequestVoteResponse => self.random.one_in(chance.div_ceil(8)),
            _ => self.random.one_in(chance),
        };
        if !is_chosen {
            return;
        }
        match self.random.below(4) {
            0 => self.now(Command::Drop(id)),
            1 => {
                self.now(Command::Duplicate(id));
                self.hold_back(id, to);
            }
            2.. => self.hold_back(id, to),
        }
    }

    /// Holds a message until an event at its receiver, but at most for some seconds.
    pub(super) fn hold_back(&mut self, id: MessageId, to: NodeId) {
        if self.held.len() < MOST_HELD {
            self.held.push_back(HeldMessage { id, to });
            self.now(Command::Hold(id));
            self.later((20, 3_000), Command::Deliver(id));
        }
    }

    /// Delivers a forwarded request twice, the second time after a restart of the leader. The first
    /// response is held.
    fn forward_twice(&mut self, id: MessageId, envelope: &Envelope) {
        let (from, leader) = (envelope.from, envelope.to);
        self.now(Command::Duplicate(id));
        self.hold_back(id, leader);
        self.answer_to_hold = Some((leader, from));
        let at = self.random.within(self.world.now(), (2, 60));
        self.plan(at, PlannedFuzzStep::Do(Command::Crash(leader)));
        self.plan(at, PlannedFuzzStep::Do(Command::Restart(leader)));
        self.plan(at, PlannedFuzzStep::Deliver(leader));
    }

    /// Delivers all messages that are held for a server, even across a partition. Half of them are
    /// duplicated, so that they arrive again later.
    pub(super) fn deliver_held(&mut self, to: NodeId) {
        let (due, rest) = std::mem::take(&mut self.held)
            .into_iter()
            .partition(|message: &HeldMessage| message.to == to);
        self.held = rest;
        let due: std::collections::VecDeque<HeldMessage> = due;
        if due.is_empty() {
            return;
        }
        let partition = self.partition.clone();
        if partition.is_some() {
            self.give(Command::Heal);
        }
        for message in due {
            if self.random.one_in(2) && self.give(Command::Duplicate(message.id)) {
                // The copy is also held, and replaces the message.
                if let Some(id) = self.copied.take() {
                    self.held.push_back(HeldMessage { id, to });
                }
            }
            self.give(Command::Deliver(message.id));
        }
        if let Some(groups) = partition {
            self.give(Command::Partition(groups));
        }
    }

    /// Plans to deliver the messages that are held for a server, now and several times later.
    pub(super) fn deliver_soon(&mut self, to: NodeId) {
        if self.held.iter().any(|message| message.to == to) {
            for span in [(0, 5), (5, 60), (60, 400), (400, 1_500)] {
                let at = self.random.within(self.world.now(), span);
                self.plan(at, PlannedFuzzStep::Deliver(to));
            }
        }
    }
}
