//! Formats log entries and servers for the sentences of a level.

use std::collections::BTreeSet;
use std::fmt::{self, Display};

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Payload};
use raft_simulator::explain::UnreachableReason;
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::playground::NodeView;

use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::word::CourseWord;

/// A log entry with a name that matches the picture, e.g. `x=2` or `the no-op of term 3`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CourseLogEntry {
    pub(super) position: LogPosition,
    /// True for a command or a configuration. False for a no-op or a similar entry.
    pub(super) has_effect: bool,
    name: String,
}

impl CourseLogEntry {
    pub(super) fn new(index: LogIndex, entry: &Entry) -> Self {
        // Without the word "voter", a configuration would be labelled as a no-op.
        let vocabulary = IntroducedVocabulary {
            words: BTreeSet::from([CourseWord::Voter]),
            ..IntroducedVocabulary::default()
        };
        let label = vocabulary.describe_entry(&entry.payload);

        let has_effect =
            entry.payload.command().is_some() || matches!(entry.payload, Payload::Configuration(_));
        let name = match entry.payload {
            Payload::Configuration(_) => format!("“{label}”"),
            _ if has_effect => label,
            Payload::ClusterTime(_) => format!("the “{label}” entry of term {}", entry.term),
            _ => format!("the {label} of term {}", entry.term),
        };

        Self {
            position: LogPosition::new(index, entry.term),
            has_effect,
            name,
        }
    }

    /// Returns all entries of a server's log.
    pub(super) fn iter_log(node: &NodeView) -> impl Iterator<Item = Self> {
        node.log.iter().map(|(index, entry)| Self::new(index, entry))
    }

    /// Returns the entry at an index of a server's log.
    pub(super) fn from_log_at(node: &NodeView, index: LogIndex) -> Option<Self> {
        Some(Self::new(index, node.log.entry(index)?))
    }

    pub(super) fn is_in_log_of(&self, node: &NodeView) -> bool {
        node.log.term_at(self.position.index) == Some(self.position.term)
    }

    /// True if both entries hold the same command. A retry puts a command into a second entry.
    pub(super) fn has_same_command(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Display for CourseLogEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(formatter)
    }
}

pub(super) fn node_ids<'n>(nodes: impl IntoIterator<Item = &'n NodeView>) -> Vec<NodeId> {
    nodes.into_iter().map(|node| node.id).collect()
}

/// Lists servers, followed by the verb form that fits their number: `S1 has`, `S1 and S2 have`.
pub(super) fn join_with_verb(servers: &[impl Display], singular: &str, plural: &str) -> String {
    let verb = choose_form(servers.len(), singular, plural);
    format!("{} {verb}", join_with_and(servers))
}

/// Names up to two entries, and counts more. Returns e.g. `x=1 and x=2`, `x=3 and 2 more entries`
/// or `5 entries`.
pub(super) fn summarize_entries(entries: &[CourseLogEntry]) -> String {
    let count = entries.len();
    let last_write = entries.iter().rfind(|entry| entry.has_effect);
    match (count, last_write) {
        (0..=2, _) => join_with_and(entries),
        (3..=4, Some(write)) => format!("{write} and {} more entries", count - 1),
        _ => format!("{count} entries"),
    }
}

/// Capitalizes a leading `the`, for the start of a sentence. A name such as `x=1` stays as it is.
pub(super) fn capitalize_article(clause: &str) -> String {
    match clause.strip_prefix("the ") {
        Some(rest) => format!("The {rest}"),
        None => clause.to_owned(),
    }
}

/// Returns a clause for each run of servers with the same reason, e.g. `S1 and S2 are down` and
/// `S3 is out of reach`.
pub(super) fn describe_unreachable_servers(servers: &[(NodeId, UnreachableReason)]) -> Vec<String> {
    let mut clauses = Vec::new();
    for group in servers.chunk_by(|(_, reason), (_, next_reason)| reason == next_reason) {
        let ids: Vec<NodeId> = group.iter().map(|(id, _)| *id).collect();
        let servers_are = join_with_verb(&ids, "is", "are");

        let (_, reason) = group[0];
        clauses.push(match reason {
            UnreachableReason::Down => format!("{servers_are} down"),
            UnreachableReason::Cut => format!("{servers_are} out of reach"),
            UnreachableReason::LaterTerm(term) => format!("{servers_are} in the higher term {term}"),
        });
    }
    clauses
}
