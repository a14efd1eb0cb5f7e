//! Short texts for log entries and for the values of a state machine.

use raft_consensus::Log;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Payload};
use raft_server::machine::{KeyValueCommand, plain};
use raft_simulator::explain::{
    Wordings, format_entry_content, format_membership_change, format_range_with_terms,
};
use raft_simulator::playground::{MachineVtable, NodeView, ServerNames};

use super::values::EMPTY_MAP;
use crate::cluster::story::Story;

/// Maximum number of `key=value` pairs that the picture shows for a server.
const MAX_SHOWN_PAIRS: usize = 2;
/// Maximum length of such a pair, in characters.
const MAX_PAIR_LENGTH: usize = 12;
/// No card has room for more values of a custom state machine.
const MAX_CUSTOM_STATE_VALUES: usize = 8;

/// Formats the values that a server has applied, e.g. `x=1 y=2 +3`. Empty if it has none.
pub(crate) fn format_applied_values(node: &NodeView) -> String {
    let shown_pairs = node.contents.iter().take(MAX_SHOWN_PAIRS);
    let mut texts: Vec<String> = shown_pairs
        .map(|(key, value)| format_truncated_pair(key, value))
        .collect();

    if node.contents.len() > MAX_SHOWN_PAIRS {
        texts.push(format!("+{}", node.contents.len() - MAX_SHOWN_PAIRS));
    }
    texts.join(" ")
}

/// Returns e.g. `x=1`, or `name=abcdef…` if the pair is longer than [`MAX_PAIR_LENGTH`].
fn format_truncated_pair(key: &str, value: &str) -> String {
    // One extra character is enough to tell that the pair is too long.
    let pair = key.chars().chain(['=']).chain(value.chars());
    let mut chars: Vec<char> = pair.take(MAX_PAIR_LENGTH + 1).collect();

    if chars.len() > MAX_PAIR_LENGTH {
        chars.truncate(MAX_PAIR_LENGTH - 1);
        chars.push('…');
    }
    chars.into_iter().collect()
}

/// Formats the state of a custom state machine for a card, e.g. `count=3`, `applied 7` and an empty
/// text. The state has a pane, so a card shows all of it or nothing.
pub(crate) fn format_custom_state_for_card(node: &NodeView) -> Wordings {
    let mut forms = Wordings::default();

    let may_fit = (1..=MAX_CUSTOM_STATE_VALUES).contains(&node.contents.len());
    let has_empty_map = node.contents.iter().any(|(_, value)| value == EMPTY_MAP);
    if may_fit && !has_empty_map {
        let pairs: Vec<String> = node
            .contents
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        forms.push(plain(&pairs.join(" ")));
    }

    forms.push(format!("applied {}", node.applied));
    forms.push(String::new());
    forms
}

/// Formats the content of an entry whose log is unknown, e.g. `x=1`, `no-op` or `voters S1 S2 S3`.
pub(crate) fn format_entry(entry: &Entry, vtable: &MachineVtable, names: &ServerNames) -> String {
    format_entry_content(&entry.payload, names, |command| {
        vtable.abbreviated((vtable.describe)(command))
    })
}

/// Formats the content of the entry at `index`. The log has the previous configuration, so a
/// membership change can be shown as a difference, e.g. `add S6`.
pub(crate) fn format_entry_in_log(log: &Log, index: LogIndex, log_entry: &Entry, story: &Story) -> String {
    match &log_entry.payload {
        Payload::Configuration(new_configuration) if log.entry(index) == Some(log_entry) => {
            let old_configuration = log.configuration_at(index.previous());
            format_membership_change(Some(old_configuration), new_configuration, story.names())
        }
        _ => format_entry(log_entry, story.machine_vtable(), story.names()),
    }
}

/// Names an entry by its content, e.g. `x=1`, and a no-op by its position, e.g. `entry 3 (term 4)`.
pub(super) fn name_entry(log: &Log, index: LogIndex, log_entry: &Entry, story: &Story) -> String {
    let position = LogPosition::new(index, log_entry.term);
    match log_entry.payload {
        Payload::Noop => format_range_with_terms(position, position),
        _ => format_entry_in_log(log, index, log_entry, story),
    }
}

/// Explains the short notation of a key-value command, e.g. `x+=a appends a to x`. Returns `None`
/// for `x=1`, which needs no explanation, and for entries without such a command.
pub(crate) fn explain_command_notation(payload: &Payload) -> Option<String> {
    if let Payload::SessionCommand(command) = payload {
        return Some(format!(
            "{}: command {} of session {}",
            command.serial,
            command.serial.number(),
            command.session.number()
        ));
    }

    let command = KeyValueCommand::parse(payload.command()?).ok()?;
    let meaning = match &command {
        KeyValueCommand::Set(..) => return None,
        KeyValueCommand::Get(key) => format!("reads {key}"),
        KeyValueCommand::Delete(key) => format!("deletes {key}"),
        KeyValueCommand::Append(key, value) => format!("appends {value} to {key}"),
        KeyValueCommand::CompareAndSet { key, expected, new } => {
            format!("sets {key} to {new} only if it is {expected}")
        }
    };
    Some(plain(&format!("{} {meaning}", command.brief())))
}
