//! Completions for messages in flight. They show a message's kind, sender and receiver.

use raft_simulator::playground::{MessageView, Whereabouts};

use super::Completion;
use crate::describe::message;
use crate::input::palette::CommandScope;

pub(super) fn suggest_all_messages(scope: &CommandScope<'_>) -> Vec<Completion> {
    suggest_messages_where(scope, |_| true)
}

/// Suggests the messages that can be held.
pub(super) fn suggest_messages_on_the_wire(scope: &CommandScope<'_>) -> Vec<Completion> {
    suggest_messages_where(scope, |whereabouts| whereabouts == Whereabouts::OnTheWire)
}

pub(super) fn suggest_held_messages(scope: &CommandScope<'_>) -> Vec<Completion> {
    suggest_messages_where(scope, |whereabouts| {
        matches!(whereabouts, Whereabouts::Held { .. })
    })
}

/// Suggests the messages that are on the wire or held, but not those waiting at a frozen server.
pub(super) fn suggest_undelivered_messages(scope: &CommandScope<'_>) -> Vec<Completion> {
    suggest_messages_where(scope, |whereabouts| whereabouts != Whereabouts::Arrived)
}

/// Suggests the messages whose whereabouts satisfy `predicate`, in the order in which they are due.
fn suggest_messages_where(
    scope: &CommandScope<'_>,
    predicate: impl Fn(Whereabouts) -> bool,
) -> Vec<Completion> {
    let mut messages: Vec<&MessageView> = scope.cluster.messages.iter().collect();
    messages.retain(|message| predicate(message.whereabouts));
    messages.sort_by_key(|message| (message.due, message.id));

    messages
        .into_iter()
        .map(|message| message_to_completion(message, scope))
        .collect()
}

/// Returns an argument such as `12 append S3→S1`, explained by its term, content and whereabouts.
fn message_to_completion(message: &MessageView, scope: &CommandScope<'_>) -> Completion {
    let title = message::format_kind_and_route(message, scope.names);
    let term = message.envelope.term;
    let content = message::says(&message.envelope.message);
    let whereabouts = message::describe_delivery_status(message, scope.cluster.now, scope.names);

    Completion {
        argument: format!("{} {title}", message.id),
        explanation: format!("term {term}, {content} · {whereabouts}"),
    }
}
