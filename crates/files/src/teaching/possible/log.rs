//! Logs as the search sees them: only the terms of their entries.

use std::fmt;

/// Identifies a log entry. Entries are ordered as in §5.4.1: by term, then by index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[expect(clippy::exhaustive_structs, reason = "a term and an index identify an entry")]
pub struct Entry {
    /// The term.
    pub term: u64,
    /// The index, from 1.
    pub index: u64,
}

impl fmt::Display for Entry {
    /// Writes e.g. `entry 2 of term 4`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Term 0 means that a question has left out the term.
        if self.term == 0 && self.index > 0 {
            return write!(formatter, "entry {}", self.index);
        }
        write!(formatter, "entry {} of term {}", self.index, self.term)
    }
}

/// A log, stored as the last entry of each of its terms, so that the cost of a search does not
/// depend on the number of entries.
///
/// To find out which log is more up-to-date, compare their [`last`](Self::last) entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Log(Vec<Entry>);

impl FromIterator<u64> for Log {
    /// Builds a log from the term of each entry.
    fn from_iter<I: IntoIterator<Item = u64>>(terms: I) -> Self {
        terms
            .into_iter()
            .fold(Self::default(), |log, term| log.with_appended_entries(term, 1))
    }
}

impl Log {
    /// Returns the last entry. For an empty log, its index and its term are 0.
    pub fn last(&self) -> Entry {
        self.0.last().copied().unwrap_or_default()
    }

    /// Returns the term of each entry.
    pub fn terms(&self) -> impl Iterator<Item = u64> {
        self.term_ranges()
            .flat_map(|(first_index, last)| (first_index..=last.index).map(move |_| last.term))
    }

    /// Returns the entry at `index`, or `None` if the index is 0 or beyond the end of the log.
    pub fn at(&self, index: u64) -> Option<Entry> {
        if index == 0 {
            return None;
        }

        // The entry belongs to the first term that ends at or after `index`.
        let earlier_term_count = self.0.partition_point(|last| last.index < index);
        let term = self.0.get(earlier_term_count)?.term;
        Some(Entry { term, index })
    }

    /// True if the log has this entry. Index 0 stands for the empty prefix, which every log has.
    pub fn has(&self, entry: Entry) -> bool {
        entry.index == 0 || self.at(entry.index) == Some(entry)
    }

    pub(super) fn has_entry_of_term(&self, term: u64) -> bool {
        self.0.iter().any(|last| last.term == term)
    }

    /// Returns the first index and the last entry of each term in the log.
    pub(crate) fn term_ranges(&self) -> impl Iterator<Item = (u64, Entry)> {
        let first_indices = std::iter::once(1).chain(self.0.iter().map(|last| last.index + 1));
        first_indices.zip(self.0.iter().copied())
    }

    /// Returns the log with `count` entries of `term` appended.
    pub(crate) fn with_appended_entries(mut self, term: u64, count: u64) -> Self {
        let index = self.last().index + count;
        if let Some(last) = self.0.last_mut()
            && last.term == term
        {
            last.index = index;
        } else if count > 0 {
            self.0.push(Entry { term, index });
        }
        self
    }

    /// Returns the prefix that ends at `last_index`, or the whole log if it is shorter.
    pub(crate) fn prefix_up_to(&self, last_index: u64) -> Self {
        let last_entries = self
            .term_ranges()
            .take_while(|(first_index, _)| *first_index <= last_index)
            .map(|(_, last)| Entry {
                term: last.term,
                index: last.index.min(last_index),
            });
        Self(last_entries.collect())
    }

    /// Returns the prefix with the entries of all terms before `term`.
    pub(crate) fn prefix_before_term(&self, term: u64) -> Self {
        let last_entries = self.0.iter().copied().take_while(|last| last.term < term);
        Self(last_entries.collect())
    }

    /// Returns the number of entries at the start of the logs in which both agree.
    pub(crate) fn common_prefix_len(&self, other: &Self) -> u64 {
        let mut common_len = 0;
        for (last, other_last) in self.0.iter().zip(&other.0) {
            if last.term != other_last.term {
                break;
            }

            // If this term ends earlier in one log, the logs differ from there on.
            common_len = last.index.min(other_last.index);
            if last.index != other_last.index {
                break;
            }
        }
        common_len
    }

    /// True if this log is equal to `prefix`, or continues it.
    pub(crate) fn begins_with(&self, prefix: &Self) -> bool {
        self.common_prefix_len(prefix) == prefix.last().index
    }

    /// Returns the least up-to-date log that a leader with `leader_log` can turn this log into.
    ///
    /// One conflicting entry replaces the follower's whole tail, however long or new that is
    /// (§5.3).
    pub(crate) fn oldest_after_append_from(&self, leader_log: &Self) -> Self {
        let first_different_index = self.common_prefix_len(leader_log) + 1;
        match leader_log.at(first_different_index) {
            Some(replacement) if replacement < self.last() => leader_log.prefix_up_to(replacement.index),
            Some(_) | None => self.clone(),
        }
    }
}

impl fmt::Display for Log {
    /// Writes the term of each entry, e.g. `[1 1 2]`. Many entries of one term are abbreviated, as
    /// in `[1 5×12]`, and `…` stands for the entries in a snapshot.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHORTEST_ABBREVIATED_RANGE: u64 = 6;

        let mut words = Vec::new();
        for (first_index, last) in self.term_ranges() {
            let count = last.index + 1 - first_index;
            if last.term == 0 {
                words.push("…".to_owned());
            } else if count >= SHORTEST_ABBREVIATED_RANGE {
                words.push(format!("{}×{count}", last.term));
            } else {
                words.extend((0..count).map(|_| last.term.to_string()));
            }
        }
        write!(formatter, "[{}]", words.join(" "))
    }
}
