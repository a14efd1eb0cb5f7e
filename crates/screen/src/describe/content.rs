//! Values and configurations, in a few characters.

use raft_consensus::Log;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Payload};
use raft_server::machine::{KeyValueCommand, plain};
use raft_simulator::__private::explain::{by_position, change_of_members, content_of};
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::NodeView;

use super::values::EMPTY_MAP;
use crate::cluster::story::Story;

/// Maximum number of values of a server in the picture.
const VALUES: usize = 2;
/// Maximum length of one of them, in characters.
const LETTERS: usize = 12;
/// No card has room for more values of a user's state.
const VALUES_WHOLE: usize = 8;

/// Formats what a server has applied: `x=1 y=2 +3`. Empty if it has no values.
pub(crate) fn values(node: &NodeView) -> String {
    let pair = |(key, value): &(String, String)| {
        let letters = key.chars().chain(['=']).chain(value.chars());
        let letters: Vec<char> = letters.take(LETTERS + 1).collect();
        match letters.get(..LETTERS - 1).filter(|_| letters.len() > LETTERS) {
            Some(kept) => kept.iter().chain(&['…']).collect(),
            None => letters.iter().collect(),
        }
    };
    let mut pairs: Vec<String> = node.contents.iter().take(VALUES).map(pair).collect();
    if node.contents.len() > VALUES {
        pairs.push(format!("+{}", node.contents.len() - VALUES));
    }
    pairs.join(" ")
}

/// Formats a user's state for a card, with the longest form first. The state has a pane, so a card shows it
/// whole or not at all.
pub(crate) fn state_or_progress(node: &NodeView) -> Vec<String> {
    let mut forms = vec![format!("applied {}", node.applied), String::new()];
    let has_empty_map = node.contents.iter().any(|(_, value)| value == EMPTY_MAP);
    if (1..=VALUES_WHOLE).contains(&node.contents.len()) && !has_empty_map {
        let pairs = node.contents.iter().map(|(key, value)| format!("{key}={value}"));
        forms.insert(0, plain(&pairs.collect::<Vec<_>>().join(" ")));
    }
    forms
}

/// Formats the content of an entry whose log is unknown: `x=1`, `no-op`, `voters S1 S2 S3`.
pub(crate) fn entry(entry: &Entry, vtable: &MachineVtable, names: &ServerNames) -> String {
    content_of(&entry.payload, names, |command| {
        vtable.abbreviated((vtable.describe)(command))
    })
}

/// Formats the content of an entry of a log. That tells what a change of the members does: `add S6`.
pub(crate) fn in_log(log: &Log, index: LogIndex, own: &Entry, story: &Story) -> String {
    match &own.payload {
        Payload::Configuration(after) if log.entry(index) == Some(own) => {
            change_of_members(Some(log.configuration_at(index.previous())), after, story.names())
        }
        _ => entry(own, story.machine_vtable(), story.names()),
    }
}

/// Names an entry by its content, or else by its position: `x=1`, `entry 3 (term 4)`.
pub(crate) fn named(log: &Log, index: LogIndex, own: &Entry, story: &Story) -> String {
    let position = LogPosition::new(index, own.term);
    match own.payload {
        Payload::Noop => by_position(position, position),
        _ => in_log(log, index, own, story),
    }
}

/// Explains the short form of a command of the key-value store. `x=1` needs no explanation.
pub(crate) fn legend(payload: &Payload) -> Option<String> {
    if let Payload::SessionCommand(own) = payload {
        return Some(format!(
            "{}: command {} of session {}",
            own.serial,
            own.serial.number(),
            own.session.number()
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
