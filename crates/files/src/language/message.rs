//! Commands for messages in flight. A message is named by its number or by its link.

use raft_consensus::types::{Message, MessageKind, NodeId};
use raft_simulator::playground::{Command, MessageId, MessageView, ServerNames, Whereabouts};

use super::arguments::{LinkDirections, LinkEndpoints, ParseContext, require_argument};

/// Returns a message's kind and link, e.g. `append S1→S3`.
pub fn format_message_label(message: &MessageView, names: &ServerNames) -> String {
    let from = names.of(message.envelope.from);
    let to = names.of(message.envelope.to);
    format!("{} {from}→{to}", message_kind_name(&message.envelope.message))
}

/// Returns a short name for the kind of a message, e.g. `vote-request`.
pub fn message_kind_name(message: &Message) -> &'static str {
    match message.kind() {
        MessageKind::RequestVote => "vote-request",
        MessageKind::RequestVoteResponse => "vote",
        MessageKind::Append => "append",
        MessageKind::Heartbeat => "heartbeat",
        MessageKind::AppendEntriesResponse => "response",
        MessageKind::RequestPreVote => "pre-vote-request",
        MessageKind::RequestPreVoteResponse => "pre-vote",
        MessageKind::InstallSnapshot => "snapshot",
        MessageKind::InstallSnapshotResponse => "snapshot-response",
        MessageKind::TimeoutNow => "transfer",
        MessageKind::Forward => "request",
        MessageKind::ForwardResponse => "answer",
        MessageKind::Gossip => "gossip",
        MessageKind::GossipReply => "gossip-response",
    }
}

/// Parses a reference to a message, and builds the command for it. Accepts `17`, `17 append S3→S1`
/// as inserted by the completion, or `3>1` for the oldest message on that link.
pub(super) fn parse_message_command(
    text: &str,
    context: &ParseContext<'_>,
    make_command: fn(MessageId) -> Command,
) -> Result<Command, String> {
    let text = require_argument(text)?;
    let (first_word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let is_link = first_word.contains(['>', '→']) || rest.starts_with(['>', '→']);
    if is_link {
        let link = context.parse_link(text)?;
        return build_command_for_oldest_message(link, context, make_command);
    }

    let Ok(id) = first_word.parse::<u64>() else {
        return Err(format!(
            "`{first_word}` is not the number of a message, or a link such as 1>3. `messages` lists them"
        ));
    };
    let messages = &context.cluster.messages;
    let Some(message) = messages.iter().find(|message| message.id == MessageId(id)) else {
        return Err(format!("Message {id} has already arrived"));
    };

    // The label after the number is optional, but it must describe this message.
    let typed_label = rest.trim();
    let actual_label = format_message_label(message, &context.names.display_names());
    if typed_label.is_empty() || typed_label == actual_label || matches_label(message, typed_label, context) {
        Ok(make_command(message.id))
    } else {
        Err(format!("Message {id} is {actual_label}, not {typed_label}"))
    }
}

/// True if a label, e.g. `append 3>1`, has the message's kind and link. The label may use any valid
/// names for the servers.
fn matches_label(message: &MessageView, label: &str, context: &ParseContext<'_>) -> bool {
    let Some((kind, link_text)) = label.split_once(' ') else {
        return false;
    };
    let actual_link = LinkEndpoints {
        from: message.envelope.from,
        to: message.envelope.to,
        directions: LinkDirections::One,
    };
    kind == message_kind_name(&message.envelope.message) && context.parse_link(link_text) == Ok(actual_link)
}

/// Parses a one-way link, e.g. `1>3`. Returns its sender and receiver only if no message is on it.
pub(crate) fn parse_link_if_no_messages(text: &str, context: &ParseContext<'_>) -> Option<(NodeId, NodeId)> {
    let link = match context.parse_link(text) {
        Ok(link) if link.directions == LinkDirections::One => link,
        _ => {
            let normalized = super::normalize::normalize_link_text(text, context).ok()?;
            context.parse_link(&normalized).ok()?
        }
    };
    if link.directions != LinkDirections::One {
        return None;
    }

    let messages = &context.cluster.messages;
    if messages.iter().any(|message| is_on_link(message, link)) {
        return None;
    }
    Some((link.from, link.to))
}

/// True if the message travels from `link.from` to `link.to`.
fn is_on_link(message: &MessageView, link: LinkEndpoints) -> bool {
    message.envelope.from == link.from && message.envelope.to == link.to
}

/// Builds the command for the oldest message on a link that the command can act on.
fn build_command_for_oldest_message(
    link: LinkEndpoints,
    context: &ParseContext<'_>,
    make_command: fn(MessageId) -> Command,
) -> Result<Command, String> {
    let messages = context.cluster.messages.iter();
    let mut messages_on_link = messages.filter(|message| is_on_link(message, link)).peekable();
    let Some(oldest) = messages_on_link.peek().copied() else {
        return Err(format_empty_link_error(link, context));
    };

    let is_applicable = |message: &&MessageView| match make_command(message.id) {
        Command::Hold(_) => message.whereabouts == Whereabouts::OnTheWire,
        Command::Release(_) => matches!(message.whereabouts, Whereabouts::Held { .. }),
        Command::Deliver(_) => message.whereabouts != Whereabouts::Arrived,
        _ => true,
    };

    // If no message qualifies, use the oldest anyway. The simulator then explains why it refuses.
    let target = messages_on_link.find(is_applicable).unwrap_or(oldest);
    Ok(make_command(target.id))
}

/// Returns e.g. ``No message is on its way from S1 to S3. `wait 5ms` lets time run``.
fn format_empty_link_error(link: LinkEndpoints, context: &ParseContext<'_>) -> String {
    let advice = if context.cluster.settings.manual {
        "`messages` lists what can happen next"
    } else {
        "`wait 5ms` lets time run"
    };
    format!(
        "No message is on its way from {} to {}. {advice}",
        context.display_name(link.from),
        context.display_name(link.to)
    )
}
