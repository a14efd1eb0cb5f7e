//! Messages that are dropped, duplicated, or held and delivered at a harmful moment.
//!
//! A response matters most after an election or a restart of its receiver. So the fuzzer holds some
//! messages and delivers them at these events, even across a partition.

use std::collections::VecDeque;

use raft_consensus::types::{Envelope, MessageKind, NodeId};

use super::{FuzzCommandGenerator, PlannedFuzzStep};
use crate::fuzz::Workload;
use crate::playground::{Command, MessageId};

/// Maximum number of messages that are held at the same time.
const MOST_HELD: usize = 24;

/// Forwarded requests, their responses, `TimeoutNow` and votes are disturbed this many times as often as
/// other messages.
const CRITICAL_MESSAGE_FACTOR: u64 = 8;

/// A message that the fuzzer holds.
#[derive(Clone, Copy, Debug)]
pub(super) struct HeldMessage {
    id: MessageId,
    to: NodeId,
}

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Decides at random whether to drop, duplicate or hold a message that was just sent.
    pub(super) fn react_to_message(&mut self, id: MessageId, envelope: &Envelope) {
        let kind = envelope.message.kind();
        let Envelope { from, to, .. } = *envelope;
        if self.apply_hold_rules(from, to, kind) {
            return self.hold_message(id, to);
        }
        if kind == MessageKind::TimeoutNow && self.is_watching_old_leader() && self.random.one_in(2) {
            return self.hold_message(id, to);
        }

        let Some(odds) = self.profile.reactions.message else {
            return;
        };
        let critical_odds = odds.div_ceil(CRITICAL_MESSAGE_FACTOR);
        if kind == MessageKind::Forward && self.random.one_in(critical_odds) {
            return self.plan_duplicate_forward_after_restart(id, envelope);
        }

        let odds_for_kind = match kind {
            MessageKind::Forward
            | MessageKind::ForwardResponse
            | MessageKind::TimeoutNow
            | MessageKind::RequestVoteResponse => critical_odds,
            _ => odds,
        };
        if !self.random.one_in(odds_for_kind) {
            return;
        }

        match self.random.below(4) {
            0 => self.plan_now(Command::Drop(id)),
            1 => {
                self.plan_now(Command::Duplicate(id));
                self.hold_message(id, to);
            }
            2.. => self.hold_message(id, to),
        }
    }

    /// Holds a message until an event at its receiver, but at most for some seconds.
    pub(super) fn hold_message(&mut self, id: MessageId, to: NodeId) {
        if self.held_messages.len() < MOST_HELD {
            self.held_messages.push_back(HeldMessage { id, to });
            self.plan_now(Command::Hold(id));
            self.plan_after((20, 3_000), Command::Deliver(id));
        }
    }

    /// Delivers a forwarded request twice, the second time after a restart of the leader. The first
    /// response is held.
    fn plan_duplicate_forward_after_restart(&mut self, id: MessageId, envelope: &Envelope) {
        let Envelope { from, to: leader, .. } = *envelope;
        self.plan_now(Command::Duplicate(id));
        self.hold_message(id, leader);
        self.answer_to_hold = Some((leader, from));

        let at = self.random.within(self.world.now(), (2, 60));
        self.plan(at, PlannedFuzzStep::Give(Command::Crash(leader)));
        self.plan(at, PlannedFuzzStep::Give(Command::Restart(leader)));
        self.plan(at, PlannedFuzzStep::DeliverHeld(leader));
    }

    /// Delivers all messages that are held for a server, even across a partition. Half of them are
    /// duplicated, so that they arrive again later.
    pub(super) fn deliver_held_messages(&mut self, to: NodeId) {
        let (due, rest): (VecDeque<_>, VecDeque<_>) = std::mem::take(&mut self.held_messages)
            .into_iter()
            .partition(|message: &HeldMessage| message.to == to);
        self.held_messages = rest;
        if due.is_empty() {
            return;
        }

        // Lift the partition for these deliveries, and restore it afterwards.
        let partition = self.partition.clone();
        if partition.is_some() {
            self.give(Command::Heal);
        }
        for message in due {
            if self.random.one_in(2) {
                // The copy is also held, and replaces the message.
                let is_duplicated = self.give(Command::Duplicate(message.id));
                if is_duplicated && let Some(id) = self.last_copy.take() {
                    self.held_messages.push_back(HeldMessage { id, to });
                }
            }
            self.give(Command::Deliver(message.id));
        }
        if let Some(groups) = partition {
            self.give(Command::Partition(groups));
        }
    }

    /// Plans to deliver the messages that are held for a server, now and several times later.
    pub(super) fn plan_held_deliveries(&mut self, to: NodeId) {
        if self.held_messages.iter().any(|message| message.to == to) {
            for delay_ms in [(0, 5), (5, 60), (60, 400), (400, 1_500)] {
                let at = self.random.within(self.world.now(), delay_ms);
                self.plan(at, PlannedFuzzStep::DeliverHeld(to));
            }
        }
    }
}
