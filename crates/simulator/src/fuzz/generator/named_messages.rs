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
    /// The messages of the earlier run.
    earlier_run: ReferencedMessages,
    /// The latest message of each kind on each link in this run.
    latest: BTreeMap<RouteAndKind, MessageId>,
    /// The number in this run for each number of the earlier run that was translated.
    numbers: BTreeMap<MessageId, MessageId>,
}

fn route_and_kind(envelope: &Envelope) -> RouteAndKind {
    (envelope.from, envelope.to, envelope.message.kind())
}

impl ReferencedMessages {
    /// If the event shows a command acting on a message, remembers that message's link, kind and copy.
    pub(super) fn record_event(&mut self, event: &TraceEvent) {
        let (message, envelope) = match event {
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
        self.routes.insert(message, route_and_kind(envelope));
    }
}

impl MessageRenumbering {
    pub(super) fn new(earlier_run: ReferencedMessages) -> Self {
        Self {
            earlier_run,
            ..Self::default()
        }
    }

    pub(super) fn record_event(&mut self, event: &TraceEvent) {
        if let TraceEvent::Sent {
            message, envelope, ..
        } = event
        {
            self.latest.insert(route_and_kind(envelope), *message);
        }
    }

    /// Returns the command with the message number of this run.
    pub(super) fn translate(&mut self, command: &Command) -> Command {
        match *command {
            Command::Drop(id) => Command::Drop(self.translate_id(id)),
            Command::Hold(id) => Command::Hold(self.translate_id(id)),
            Command::Release(id) => Command::Release(self.translate_id(id)),
            Command::Deliver(id) => Command::Deliver(self.translate_id(id)),
            Command::Duplicate(id) => Command::Duplicate(self.translate_id(id)),
            _ => command.clone(),
        }
    }

    /// Records the copy that a command made, because later commands can refer to it.
    pub(super) fn record_copy(&mut self, command: &Command, copy: Option<MessageId>) {
        if let Command::Duplicate(original) = command
            && let Some(&earlier_id) = self.earlier_run.copies.get(original)
            && let Some(current_id) = copy
        {
            self.numbers.insert(earlier_id, current_id);
        }
    }

    /// Returns this run's number for a message of the earlier run. The first translation is kept, so that
    /// all commands about one message refer to the same message again.
    fn translate_id(&mut self, earlier_id: MessageId) -> MessageId {
        let latest = self
            .earlier_run
            .routes
            .get(&earlier_id)
            .and_then(|route| self.latest.get(route));
        let current_id = latest.copied().unwrap_or(earlier_id);
        *self.numbers.entry(earlier_id).or_insert(current_id)
    }
}
