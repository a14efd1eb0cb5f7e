//! Completions for messages in flight. They show the kind of a message, its sender and its receiver.

use raft_consensus::types::Envelope;
use raft_simulator::playground::{MessageView, Whereabouts};

use crate::describe::message;
use crate::input::palette::CommandScope;

/// Returns all messages in flight.
pub(super) fn in_flight(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    listed(scope, |_| true)
}

/// Returns the messages that can be held.
pub(super) fn on_the_wire(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    listed(scope, |whereabouts| whereabouts == Whereabouts::OnTheWire)
}

/// Returns the messages that are held.
pub(super) fn held(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    listed(scope, |whereabouts| {
        matches!(whereabouts, Whereabouts::Held { .. })
    })
}

/// Returns the messages that have not arrived yet.
pub(super) fn not_arrived(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    listed(scope, |whereabouts| whereabouts != Whereabouts::Arrived)
}

fn listed(scope: &CommandScope<'_>, is_meant: impl Fn(Whereabouts) -> bool) -> Vec<(String, String)> {
    let now = scope.cluster.now;
    let mut messages: Vec<&MessageView> = scope.cluster.messages.iter().collect();
    messages.retain(|message| is_meant(message.whereabouts));
    messages.sort_by_key(|message| (message.due, message.id));
    let row = |message: &MessageView| {
        let Envelope {
            term, message: says, ..
        } = &message.envelope;
        (
            format!("{} {}", message.id, message::title(message, scope.names)),
            format!(
                "term {term}, {} · {}",
                message::says(says),
                message::whereabouts(message, now, scope.names)
            ),
        )
    };
    messages.into_iter().map(row).collect()
}
