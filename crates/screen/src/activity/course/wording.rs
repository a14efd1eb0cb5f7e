//! Entries and servers as parts of the sentences of a level.

use std::collections::BTreeSet;
use std::fmt::{self, Display};

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Payload};
use raft_simulator::__private::explain::UnreachableReason;
use raft_simulator::playground::NodeView;

use crate::describe::beginner::IntroducedVocabulary;

/// An entry, with the name that it has in the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CourseLogEntry {
    pub(super) position: LogPosition,
    /// False for an entry that is like a no-op.
    pub(super) has_effect: bool,
    name: String,
}

impl CourseLogEntry {
    pub(super) fn new(index: LogIndex, entry: &Entry) -> Self {
        let knows = IntroducedVocabulary {
            words: BTreeSet::from(["voter".to_owned()]),
            ..IntroducedVocabulary::default()
        };
        let shown = knows.entry(&entry.payload);
        let has_effect =
            entry.payload.command().is_some() || matches!(entry.payload, Payload::Configuration(_));
        let name = match entry.payload {
            Payload::Configuration(_) => format!("“{shown}”"),
            _ if has_effect => shown,
            Payload::ClusterTime(_) => format!("the “{shown}” entry of term {}", entry.term),
            _ => format!("the {shown} of term {}", entry.term),
        };
        Self {
            position: LogPosition::new(index, entry.term),
            has_effect,
            name,
        }
    }

    /// Returns the entries of a log.
    pub(super) fn all_of(node: &NodeView) -> impl Iterator<Item = Self> {
        node.log.iter().map(|(index, entry)| Self::new(index, entry))
    }

    pub(super) fn at(node: &NodeView, index: LogIndex) -> Option<Self> {
        Some(Self::new(index, node.log.entry(index)?))
    }

    pub(super) fn is_in(&self, node: &NodeView) -> bool {
        node.log.term_at(self.position.index) == Some(self.position.term)
    }

    /// True if both are the same command. A retry puts it into a second entry.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Display for CourseLogEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(formatter)
    }
}

/// Returns `a`, `a and b`, or `a, b and c`.
pub(super) fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match &items[..] {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}

/// Lists servers, with the form of a verb that fits their number: `S1 has`, `S1 and S2 have`.
pub(super) fn with_verb(servers: &[impl Display], one: &str, several: &str) -> String {
    format!(
        "{} {}",
        list(servers),
        if servers.len() == 1 { one } else { several }
    )
}

/// Lists a few entries, and counts many.
pub(super) fn entries(entries: &[CourseLogEntry]) -> String {
    match entries {
        [_, _, _, ..] => match entries.iter().rfind(|entry| entry.has_effect) {
            Some(write) if entries.len() <= 4 => format!("{write} and {} more entries", entries.len() - 1),
            Some(_) | None => format!("{} entries", entries.len()),
        },
        _ => list(entries),
    }
}

/// Makes a clause the beginning of a sentence. The name of a write stays as it is.
pub(super) fn capital(clause: &str) -> String {
    clause
        .strip_prefix("the ")
        .map_or_else(|| clause.to_owned(), |rest| format!("The {rest}"))
}

/// Returns a clause for each reason, with all servers that have it.
pub(super) fn absences(servers: &[(NodeId, UnreachableReason)]) -> Vec<String> {
    let clause = |alike: &[(NodeId, UnreachableReason)]| {
        let ids: Vec<NodeId> = alike.iter().map(|(id, _)| *id).collect();
        let are = with_verb(&ids, "is", "are");
        match alike[0].1 {
            UnreachableReason::Down => format!("{are} down"),
            UnreachableReason::Cut => format!("{are} out of reach"),
            UnreachableReason::LaterTerm(term) => format!("{are} in the higher term {term}"),
        }
    };
    servers
        .chunk_by(|one, other| one.1 == other.1)
        .map(clause)
        .collect()
}
