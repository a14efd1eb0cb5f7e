//! The messages that the commands of a run refer to.
//!
//! Messages are numbered in the order of sending. If a command is removed from a run, later
//! messages get other numbers. So a repeated run replaces each number by the latest message of the
//! same kind on the same link.

use std::collections::BTreeMap;

use raft_consensus::types::{Envelope, MessageKind, NodeId};

use crate::playground::{Command, Handling, Loss, MessageId, TraceEvent};

/// Sender, receiver and kind of a message.
type RouteAndKind = (NodeId, NodeId, MessageKind);

/// The messages that commands refer to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::fuzz) struct ReferencedMessages {
    routes: BTreeMap<MessageId, RouteAndKind>,
    /// The last copy of each duplicated message.
    copies: BTreeMap<MessageId, MessageId>,
}

/// Maps message numbers of an earlier run to this one.
#[derive(Clone, Debug, Default)]
pub(super) struct MessageRenumbering {
    before: ReferencedMessages,
    latest: BTreeMap<RouteAndKind, MessageId>,
    numbers: BTreeMap<MessageId, MessageId>,
}

fn route(envelope: &Envelope) -> RouteAndKind {
    (envelope.from, envelope.to, envelope.message.kind())
}

impl ReferencedMessages {
    pub(super) fn note(&mut self, what: &TraceEvent) {
        let (message, envelope) = match what {
            TraceEvent::Handled {
                message,
                envelope,
                how,
            } => {
                if let Handling::Duplicated { copy } = how {
                    self.copies.insert(*message, *copy);
                }
                (*message, envelope)
            }
            TraceEvent::Lost {
                message,
                envelope,
                reason: Loss::ByHand,
            } => (*message, envelope),
            _ => return,
        };
        self.routes.insert(message, route(envelope));
    }
}

impl MessageRenumbering {
    pub(super) fn of(before: ReferencedMessages) -> Self {
        Self {
            before,
            ..Self::default()
        }
    }

    pub(super) fn note(&mut self, what: &TraceEvent) {
        if let TraceEvent::Sent {
            message, envelope, ..
        } = what
        {
            self.latest.insert(route(envelope), *message);
        }
    }

    /// Returns the command with the message number of this run.
    pub(super) fn translate(&mut self, command: &Command) -> Command {
        match *command {
            Command::Drop(id) => Command::Drop(self.number(id)),
            Command::Hold(id) => Command::Hold(self.number(id)),
            Command::Release(id) => Command::Release(self.number(id)),
            Command::Deliver(id) => Command::Deliver(self.number(id)),
            Command::Duplicate(id) => Command::Duplicate(self.number(id)),
            _ => command.clone(),
        }
    }

    /// Records the copy that a command made, because later commands can refer to it.
    pub(super) fn note_copy(&mut self, command: &Command, copy: Option<MessageId>) {
        if let Command::Duplicate(original) = command
            && let Some((&before, now)) = self.before.copies.get(original).zip(copy)
        {
            self.numbers.insert(before, now);
        }
    }

    fn number(&mut self, before: MessageId) -> MessageId {
        let latest = self
            .before
            .routes
            .get(&before)
            .and_then(|route| self.latest.get(route));
        let now = latest.copied().unwrap_or(before);
        *self.numbers.entry(before).or_insert(now)
    }
}
