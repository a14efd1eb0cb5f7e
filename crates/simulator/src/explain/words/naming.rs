//! The names of entries. An index alone is ambiguous, because entries of different terms can share it.

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Payload};

use super::entries;
use crate::explain::line_facts::LabelledLogEntry;
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::released_texts::configuration_with_names;

/// Maximum number of entries of a range that are all named.
pub(crate) const NAMED_MAX: usize = 3;

/// Describes the content of an entry in a few characters.
fn payload(wording: Wording<'_>, index: LogIndex, entry: &Entry) -> String {
    match &entry.payload {
        Payload::Configuration(after) => wording.change_at(LogPosition::new(index, entry.term), after),
        _ => wording.entry(&entry.payload),
    }
}

pub(crate) fn is_named_by_term(wording: Wording<'_>, entry: &Entry) -> bool {
    wording.names_terms && entry.payload == Payload::Noop
}

/// Names entries without commands: `entry 3 (term 4)`, `entries 3–5 (terms 2 to 4)`.
pub fn by_position(first: LogPosition, last: LogPosition) -> String {
    let range = entries(first.index, last.index);
    if first.term == last.term {
        format!("{range} (term {})", last.term)
    } else {
        format!("{range} (terms {} to {})", first.term, last.term)
    }
}

/// Names one entry for the rows of the Story.
pub(crate) fn named_entry(wording: Wording<'_>, index: LogIndex, entry: &Entry) -> LabelledLogEntry {
    let position = LogPosition::new(index, entry.term);
    let is_empty = is_named_by_term(wording, entry);
    let name = if is_empty {
        by_position(position, position)
    } else {
        payload(wording, index, entry)
    };
    LabelledLogEntry {
        position,
        name,
        is_empty,
    }
}

/// Formats a range of entries with their commands: `entry 6 (x=4)`, `entries 5–6 (x=3, x=4)`.
pub(crate) fn named<'e>(
    wording: Wording<'_>,
    (first, last): (LogIndex, LogIndex),
    entry: impl Fn(LogIndex) -> Option<&'e Entry>,
) -> String {
    let first = first.min(last);
    let range = entries(first, last);
    let are_few = last.number() - first.number() < NAMED_MAX as u64;
    let indices: Vec<LogIndex> = if are_few {
        (first.number()..=last.number()).map(LogIndex::new).collect()
    } else {
        vec![first, last]
    };
    let shown: Option<Vec<&Entry>> = indices.iter().copied().map(entry).collect();
    let Some(shown) = shown else {
        return range;
    };

    let is_empty = |entry: &&Entry| is_named_by_term(wording, entry);
    if shown.iter().all(is_empty) {
        let (first_term, last_term) = (shown[0].term, shown[shown.len() - 1].term);
        return by_position(
            LogPosition::new(first, first_term),
            LogPosition::new(last, last_term),
        );
    }

    // Beside commands, an entry without one is left out like those in the middle of a long range.
    let mut names: Vec<Option<String>> = shown
        .iter()
        .zip(indices)
        .map(|(entry, index)| (!is_empty(entry)).then(|| payload(wording, index, entry)))
        .collect();
    if !are_few {
        names.insert(1, None);
    }
    names.dedup_by(|one, other| one.is_none() && other.is_none());

    let gap = if names.contains(&None) { " " } else { ", " };
    let names: Vec<&str> = names.iter().map(|name| name.as_deref().unwrap_or("…")).collect();
    format!("{range} ({})", names.join(gap))
}

/// Like [`named`], for the log of a server.
pub(super) fn contents(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    own: NodeId,
    first: LogIndex,
    last: LogIndex,
) -> String {
    named(wording, (first, last), |index| memory.entry(own, index))
}

/// Formats a range of entries for a short form: `x=4`, `3 entries`, `entry 3 (t4)`.
pub(crate) fn briefly(
    wording: Wording<'_>,
    first: LogIndex,
    last: LogIndex,
    entry: Option<&Entry>,
) -> String {
    match entry {
        _ if first < last => format!("{} entries", (last.number() - first.number()).saturating_add(1)),
        Some(entry) if is_named_by_term(wording, entry) => format!("entry {last} (t{})", entry.term),
        Some(entry) => payload(wording, last, entry),
        None => entries(last, last),
    }
}

/// Words a server's answer for an entry. A server answers a change of members with their numbers.
pub(crate) fn answer_for(wording: Wording<'_>, entry: Option<&Entry>, answer: &[u8]) -> String {
    match entry.map(|entry| &entry.payload) {
        Some(Payload::Configuration(_)) if wording.has_words => "ok".to_owned(),
        Some(Payload::Configuration(configuration)) if !wording.names.is_empty() => {
            configuration_with_names(configuration, wording.names)
        }
        _ => wording.machine_vtable.answer_text(answer),
    }
}
