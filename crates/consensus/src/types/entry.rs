//! Log entries, and shared runs of consecutive entries.

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{ClusterTime, Configuration, LogIndex, LogPosition, SessionCommand, SessionId, Term};

/// One log entry. The entry does not store its index: the container knows it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Entry {
    /// Term of the leader that created the entry.
    pub term: Term,
    /// Content of the entry.
    pub payload: Payload,
}

/// Content of a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Payload {
    /// No content. A leader begins its term with such an entry, so that it can commit an entry of
    /// its own term (§8).
    Noop,
    /// A command for the state machine. The algorithm does not interpret it. Clones share the
    /// buffer.
    Command(Bytes),
    /// A cluster configuration, in force from this entry on (§6).
    Configuration(Arc<Configuration>),
    /// Opens a client session. The index of this entry becomes the session ID (thesis §6.3).
    OpenSession {
        /// The session expires if it is unused for longer than this, measured in cluster time.
        timeout: Duration,
    },
    /// Closes a client session and discards its stored answers.
    CloseSession(SessionId),
    /// A command within a session (§8).
    SessionCommand(SessionCommand),
    /// Cluster time, written by a leader. It decides when client sessions expire.
    ClusterTime(ClusterTime),
}

impl Payload {
    /// Returns the command, with or without a session.
    pub fn command(&self) -> Option<&Bytes> {
        match self {
            Self::Command(command) | Self::SessionCommand(SessionCommand { command, .. }) => Some(command),
            Self::Noop
            | Self::Configuration(_)
            | Self::OpenSession { .. }
            | Self::CloseSession(_)
            | Self::ClusterTime(_) => None,
        }
    }

    /// Returns a description of a few characters, for example `no-op`, `x=1` or `s4#2 x=1`.
    /// `describe` formats the command.
    pub fn brief(&self, describe: impl Fn(&[u8]) -> String) -> String {
        match self {
            Self::Noop => "no-op".to_owned(),
            Self::Command(command) => describe(command),
            Self::Configuration(configuration) => configuration.to_string(),
            Self::OpenSession { .. } => "+session".to_owned(),
            Self::CloseSession(session) => format!("{session} end"),
            Self::SessionCommand(session_command) => {
                let SessionCommand {
                    session,
                    serial,
                    command,
                    ..
                } = session_command;
                format!("{session}{serial} {}", describe(command))
            }
            Self::ClusterTime(time) => {
                let millis = time.nanos() / 1_000_000;
                let seconds = millis / 1_000;
                let tenths = millis % 1_000 / 100;
                format!("@{seconds}.{tenths}s")
            }
        }
    }
}

impl Entry {
    /// Creates an entry without content.
    pub const fn noop(term: Term) -> Self {
        Self {
            term,
            payload: Payload::Noop,
        }
    }

    /// Creates an entry with a command.
    pub const fn command(term: Term, command: Bytes) -> Self {
        Self {
            term,
            payload: Payload::Command(command),
        }
    }

    /// Creates an entry with a configuration.
    pub fn configuration(term: Term, configuration: impl Into<Arc<Configuration>>) -> Self {
        Self {
            term,
            payload: Payload::Configuration(configuration.into()),
        }
    }

    /// Returns the length of the command in bytes, or 0 if there is none.
    pub fn payload_bytes(&self) -> u64 {
        self.payload.command().map_or(0, |command| command.len() as u64)
    }

    /// Returns the weight of the entry in bytes, for size limits. It is the length of the command
    /// plus a small overhead.
    #[inline]
    pub fn weight(&self) -> u64 {
        const OVERHEAD: u64 = 16;
        const BYTES_PER_MEMBER: u64 = 8;
        match &self.payload {
            Payload::Noop
            | Payload::OpenSession { .. }
            | Payload::CloseSession(_)
            | Payload::ClusterTime(_) => OVERHEAD,
            Payload::SessionCommand(session_command) => OVERHEAD + session_command.command.len() as u64,
            Payload::Command(command) => OVERHEAD + command.len() as u64,
            Payload::Configuration(configuration) => {
                OVERHEAD
                    + BYTES_PER_MEMBER * (configuration.members().len() + configuration.joined.len()) as u64
            }
        }
    }
}

/// A shared run of consecutive log entries. Cloning or slicing it copies no entry.
///
/// The log, the disk and all followers use the same run. Two runs are equal if they have equal
/// entries at equal indices.
#[derive(Clone)]
pub struct Entries {
    first: LogIndex,
    /// `None` if the run is empty.
    shared: Option<Arc<[Entry]>>,
    /// The part of `shared` that belongs to this run.
    range: Range<usize>,
    /// Total weight of that part in bytes.
    weight: u64,
}

impl Entries {
    /// Creates a run that starts at `first`. The run may be empty.
    pub fn new(first: LogIndex, entries: impl Into<Arc<[Entry]>>) -> Self {
        let shared = entries.into();
        if shared.is_empty() {
            return Self::empty(first);
        }
        Self {
            first,
            range: 0..shared.len(),
            weight: weight_of(&shared),
            shared: Some(shared),
        }
    }

    /// Creates an empty run that starts at `first`.
    pub const fn empty(first: LogIndex) -> Self {
        Self {
            first,
            shared: None,
            range: 0..0,
            weight: 0,
        }
    }

    /// Returns the index of the first entry. If the run is empty, returns the index that its first
    /// entry would have.
    #[inline]
    pub fn first_index(&self) -> LogIndex {
        self.first
    }

    /// Returns the index of the last entry. If the run is empty, returns the index before
    /// `first_index`.
    #[inline]
    pub fn last_index(&self) -> LogIndex {
        LogIndex::new((self.first.number() + self.len() as u64).saturating_sub(1))
    }

    /// Returns the index and term of the last entry, or `None` if the run is empty.
    pub fn last_position(&self) -> Option<LogPosition> {
        self.as_slice()
            .last()
            .map(|entry| LogPosition::new(self.last_index(), entry.term))
    }

    /// Returns the number of entries.
    #[inline]
    pub fn len(&self) -> usize {
        self.range.len()
    }

    /// True if there are no entries.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.range.is_empty()
    }

    /// Returns the entries in order.
    #[inline]
    pub fn as_slice(&self) -> &[Entry] {
        match &self.shared {
            Some(shared) => &shared[self.range.clone()],
            None => &[],
        }
    }

    /// Returns the entry at `index`, or `None` if the run does not contain it.
    #[inline]
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        let offset = index.number().checked_sub(self.first.number())?;
        self.as_slice().get(usize::try_from(offset).ok()?)
    }

    /// Iterates over the entries with their indices.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (LogIndex, &Entry)> + ExactSizeIterator {
        let first = self.first.number();
        self.as_slice()
            .iter()
            .enumerate()
            .map(move |(offset, entry)| (LogIndex::new(first + offset as u64), entry))
    }

    /// Returns the total [weight](Entry::weight) of the entries in bytes.
    #[inline]
    pub fn weight(&self) -> u64 {
        self.weight
    }

    /// Returns the total weight of the entries from `index` on, in bytes.
    pub fn weight_from(&self, index: LogIndex) -> u64 {
        self.weight_of_part(self.offset_of(index), self.len())
    }

    /// Returns the entries from `index` on, shared. Returns the whole run if `index` is before it.
    #[must_use]
    pub fn starting_at(&self, index: LogIndex) -> Self {
        self.slice_by_offsets(self.offset_of(index), self.len())
    }

    /// Returns the entries before `index`, shared.
    #[must_use]
    pub fn ending_before(&self, index: LogIndex) -> Self {
        self.slice_by_offsets(0, self.offset_of(index))
    }

    /// Returns up to `count` entries from the start, shared.
    #[must_use]
    pub fn take(&self, count: usize) -> Self {
        self.slice_by_offsets(0, count.min(self.len()))
    }

    /// Returns the number of entries before `index`.
    fn offset_of(&self, index: LogIndex) -> usize {
        let before = usize::try_from(index.since(self.first)).unwrap_or(usize::MAX);
        before.min(self.len())
    }

    /// Returns the entries at the offsets `start..end`, shared.
    fn slice_by_offsets(&self, start: usize, end: usize) -> Self {
        let first = LogIndex::new(self.first.number() + start as u64);
        let shared = match &self.shared {
            Some(shared) if start < end => shared,
            Some(_) | None => return Self::empty(first),
        };
        if end - start == self.len() {
            return self.clone();
        }
        Self {
            first,
            shared: Some(Arc::clone(shared)),
            range: self.range.start + start..self.range.start + end,
            weight: self.weight_of_part(start, end),
        }
    }

    fn weight_of_part(&self, start: usize, end: usize) -> u64 {
        // Weighs the smaller part: either the slice or the entries outside it.
        let left_out = self.len() - (end - start);
        let entries = self.as_slice();
        if left_out < end - start {
            self.weight - weight_of(&entries[..start]) - weight_of(&entries[end..])
        } else {
            weight_of(&entries[start..end])
        }
    }
}

fn weight_of(entries: &[Entry]) -> u64 {
    entries.iter().map(Entry::weight).sum()
}

impl PartialEq for Entries {
    fn eq(&self, other: &Self) -> bool {
        // Runs that share their memory need no comparison of the entries.
        let shares_memory = || match (&self.shared, &other.shared) {
            (Some(left), Some(right)) => self.range == other.range && Arc::ptr_eq(left, right),
            _ => false,
        };
        self.first == other.first && (shares_memory() || self.as_slice() == other.as_slice())
    }
}

impl Eq for Entries {}

impl Hash for Entries {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.first.hash(state);
        self.as_slice().hash(state);
    }
}

impl std::fmt::Debug for Entries {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run() -> Entries {
        Entries::new(
            LogIndex::new(4),
            (1..=3)
                .map(|term| Entry::noop(Term::new(term)))
                .collect::<Vec<_>>(),
        )
    }

    #[test]
    fn parts_keep_their_indices() {
        let part = run().starting_at(LogIndex::new(5));
        assert_eq!(part.first_index(), LogIndex::new(5));
        assert_eq!(part.entry(LogIndex::new(6)), Some(&Entry::noop(Term::new(3))));
        assert_eq!(part.entry(LogIndex::new(4)), None);
        assert_eq!(
            part.take(1).last_position(),
            Some(LogPosition::new(LogIndex::new(5), Term::new(2)))
        );
        assert_eq!(run().starting_at(LogIndex::new(1)), run());
        let beyond = run().starting_at(LogIndex::new(99));
        assert!(beyond.is_empty());
        assert_eq!(beyond.first_index(), LogIndex::new(7));
    }

    #[test]
    fn an_empty_run_at_index_1_ends_at_0() {
        assert_eq!(Entries::empty(LogIndex::new(1)).last_index(), LogIndex::GENESIS);
    }
}
