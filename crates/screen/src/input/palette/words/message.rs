//! Commands for messages in flight. A message is identified by its ID. Completions also show its
//! kind, its sender and its receiver.

use super::form::required;
use crate::describe::message;
use crate::input::palette::arguments::Context;
use crate::playground::{Command, MessageId, MessageView, Whereabouts};
use crate::state::action::Action;
use crate::types::Envelope;

/// Parses a message: `17`, or `17 append S3→S1` as inserted by the completion.
pub(super) fn on_message(
    text: &str,
    context: &Context<'_>,
    command: fn(MessageId) -> Command,
) -> Result<Action, String> {
    let text = required(text)?;
    let (number, label) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let id: u64 = number
        .parse()
        .map_err(|_| format!("`{number}` is not the number of a message. m lists the messages"))?;
    let message = message::find(context.snapshot, MessageId(id));
    let message = message.ok_or_else(|| format!("Message {id} has already arrived"))?;
    let (label, expected) = (label.trim(), message::label(message));
    if label.is_empty() || label == expected {
        Ok(Action::Do(command(message.id)))
    } else {
        Err(format!("Message {id} is {expected}, not {label}"))
    }
}

/// Returns all messages in flight.
pub(super) fn in_flight(context: &Context<'_>) -> Vec<(String, String)> {
    listed(context, |_| true)
}

/// Returns the messages that can be held.
pub(super) fn on_the_wire(context: &Context<'_>) -> Vec<(String, String)> {
    listed(context, |whereabouts| whereabouts == Whereabouts::OnTheWire)
}

/// Returns the messages that are held.
pub(super) fn held(context: &Context<'_>) -> Vec<(String, String)> {
    listed(context, |whereabouts| {
        matches!(whereabouts, Whereabouts::Held { .. })
    })
}

/// Returns the messages that have not arrived yet.
pub(super) fn not_arrived(context: &Context<'_>) -> Vec<(String, String)> {
    listed(context, |whereabouts| whereabouts != Whereabouts::Arrived)
}

fn listed(context: &Context<'_>, is_meant: impl Fn(Whereabouts) -> bool) -> Vec<(String, String)> {
    let now = context.snapshot.now;
    let mut messages: Vec<&MessageView> = context.snapshot.messages.iter().collect();
    messages.retain(|message| is_meant(message.whereabouts));
    messages.sort_by_key(|message| (message.due, message.id));
    let row = |message: &MessageView| {
        let Envelope {
            term, message: says, ..
        } = &message.envelope;
        (
            format!("{} {}", message.id, message::label(message)),
            format!(
                "term {term}, {} · {}",
                message::says(says),
                message::state(message, now)
            ),
        )
    };
    messages.into_iter().map(row).collect()
}
