//! Names for log entries in sentences.
//!
//! An index alone is ambiguous, because entries of different terms can share it. So a name includes
//! the entry's command or its term, if they are known.

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Payload};

use crate::explain::line_facts::LabelledLogEntry;
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::format_entry_range;
use crate::playground::label::describe_answer_to_label;

/// Maximum number of entries of a range that are all named.
pub(crate) const NAMED_MAX: usize = 3;

/// Describes the content of an entry in a few characters, e.g. `x=4` or `add S6`.
fn format_payload(wording: Wording<'_>, index: LogIndex, entry: &Entry) -> String {
    match &entry.payload {
        Payload::Configuration(after) => {
            wording.describe_membership_change_at(LogPosition::new(index, entry.term), after)
        }
        _ => wording.describe_payload(&entry.payload),
    }
}

/// Names a range of entries by index and term: `entry 3 (term 4)`, `entries 3–5 (terms 2 to 4)`.
pub fn format_range_with_terms(first: LogPosition, last: LogPosition) -> String {
    let range = format_entry_range(first.index, last.index);
    if first.term == last.term {
        format!("{range} (term {})", last.term)
    } else {
        format!("{range} (terms {} to {})", first.term, last.term)
    }
}

/// Labels an entry for the rows of the Story, e.g. with `x=4`, or `entry 3 (term 4)` for a no-op.
pub(crate) fn label_log_entry(wording: Wording<'_>, index: LogIndex, entry: &Entry) -> LabelledLogEntry {
    let position = LogPosition::new(index, entry.term);
    let is_empty = entry.payload == Payload::Noop;
    let name = if is_empty {
        format_range_with_terms(position, position)
    } else {
        format_payload(wording, index, entry)
    };

    LabelledLogEntry {
        position,
        name,
        is_noop: is_empty,
    }
}

/// Formats a range of entries with their commands: `entry 6 (x=4)`, `entries 5–6 (x=3, x=4)`.
///
/// A long range shows only its ends: `entries 1–9 (x=1 … x=9)`. If `find_entry` lacks an entry that
/// would be shown, returns just the range: `entries 5–6`.
pub(crate) fn format_range_with_commands<'e>(
    wording: Wording<'_>,
    (first, last): (LogIndex, LogIndex),
    find_entry: impl Fn(LogIndex) -> Option<&'e Entry>,
) -> String {
    let first = first.min(last);
    let range = format_entry_range(first, last);

    let shows_every_entry = last.number() - first.number() < NAMED_MAX as u64;
    let shown_indices: Vec<LogIndex> = if shows_every_entry {
        (first.number()..=last.number()).map(LogIndex::new).collect()
    } else {
        vec![first, last]
    };
    let shown_entries: Option<Vec<&Entry>> = shown_indices.iter().copied().map(find_entry).collect();
    let Some(shown_entries) = shown_entries else {
        return range;
    };

    // No-ops have no command to show, so name their terms.
    if shown_entries.iter().all(|entry| entry.payload == Payload::Noop) {
        let first_term = shown_entries[0].term;
        let last_term = shown_entries[shown_entries.len() - 1].term;
        return format_range_with_terms(
            LogPosition::new(first, first_term),
            LogPosition::new(last, last_term),
        );
    }

    // `None` marks a gap: a no-op next to commands, or the middle of a long range.
    let mut commands: Vec<Option<String>> = Vec::new();
    for (entry, index) in shown_entries.into_iter().zip(shown_indices) {
        if entry.payload == Payload::Noop {
            commands.push(None);
        } else {
            commands.push(Some(format_payload(wording, index, entry)));
        }
    }
    if !shows_every_entry {
        commands.insert(1, None);
    }
    format!("{range} ({})", join_with_gaps(commands))
}

/// Joins commands, with one `…` for each run of `None`s. Returns e.g. `x=1, x=2` or `x=1 … x=9`.
fn join_with_gaps(mut commands: Vec<Option<String>>) -> String {
    commands.dedup_by(|current, previous| current.is_none() && previous.is_none());

    let has_gap = commands.contains(&None);
    let separator = if has_gap { " " } else { ", " };
    let parts: Vec<&str> = commands
        .iter()
        .map(|command| command.as_deref().unwrap_or("…"))
        .collect();
    parts.join(separator)
}

/// Formats a range of `server`'s log with its commands: `entries 5–6 (x=3, x=4)`.
pub(super) fn format_log_range(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: NodeId,
    first: LogIndex,
    last: LogIndex,
) -> String {
    format_range_with_commands(wording, (first, last), |index| memory.entry(server, index))
}

/// Formats a range of entries for a short form: `x=4`, `3 entries`, `entry 3 (t4)`.
///
/// `entry` is only used if the range is a single entry.
pub(crate) fn format_range_briefly(
    wording: Wording<'_>,
    first: LogIndex,
    last: LogIndex,
    entry: Option<&Entry>,
) -> String {
    if first < last {
        let count = (last.number() - first.number()).saturating_add(1);
        return format!("{count} entries");
    }

    match entry {
        Some(entry) if entry.payload == Payload::Noop => format!("entry {last} (t{})", entry.term),
        Some(entry) => format_payload(wording, last, entry),
        None => format_entry_range(last, last),
    }
}

/// Formats the answer that a client gets for `entry`.
///
/// A server answers a membership change with the IDs of the members. That answer becomes `ok`.
pub(crate) fn format_answer_to_entry(wording: Wording<'_>, entry: Option<&Entry>, answer: &[u8]) -> String {
    match entry.map(|entry| &entry.payload) {
        Some(Payload::Configuration(_)) => "ok".to_owned(),
        Some(payload) => format_answer_to_payload(wording, payload, answer),
        None => wording.machine_vtable.answer_text(answer),
    }
}

/// Formats the state machine's answer to the command in `payload`.
pub(crate) fn format_answer_to_payload(wording: Wording<'_>, payload: &Payload, answer: &[u8]) -> String {
    match payload {
        Payload::Command(command) => format_answer_to_command(wording, command, answer),
        Payload::SessionCommand(request) => format_answer_to_command(wording, &request.command, answer),
        _ => wording.machine_vtable.answer_text(answer),
    }
}

/// Formats the state machine's answer to `command`, e.g. `ok`.
pub(crate) fn format_answer_to_command(wording: Wording<'_>, command: &[u8], answer: &[u8]) -> String {
    describe_answer_to_label(command, answer).unwrap_or_else(|| wording.machine_vtable.answer_text(answer))
}
