//! A log without its contents: only the term of each entry.
//!
//! According to Log Matching, index and term identify an entry and all entries before it. The
//! checker verifies this for every log. So two logs are equal if their terms are, and the size of
//! an outline depends only on the number of terms.

use raft_consensus::types::{Entries, LogIndex, LogPosition, Term};

/// The term of each entry in a log.
///
/// Of a snapshot that is older than the checker, only the last entry is known. Every comparison with
/// an unknown entry succeeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// First known index.
    known_from: LogIndex,
    /// First index and term of each range of entries with the same term.
    ranges: Vec<(LogIndex, Term)>,
    last: LogIndex,
}

impl Outline {
    /// Creates an outline of which only the last entry is known.
    pub(super) fn unknown_through(last: LogPosition) -> Self {
        let ranges = if last.index == LogIndex::GENESIS {
            Vec::new()
        } else {
            vec![(last.index, last.term)]
        };
        Self {
            known_from: last.index,
            ranges,
            last: last.index,
        }
    }

    /// Appends entries and returns the outline.
    pub(super) fn followed_by(mut self, entries: &Entries) -> Self {
        self.extend(entries.as_slice().iter().map(|entry| entry.term));
        self
    }

    /// True if the entry at an index is known, or if the log ends before it.
    pub(super) fn knows(&self, index: LogIndex) -> bool {
        index >= self.known_from
    }

    pub(super) fn last_index(&self) -> LogIndex {
        self.last
    }

    pub(crate) fn last_position(&self) -> LogPosition {
        let term = self.ranges.last().map_or(Term::default(), |(_, term)| *term);
        LogPosition::new(self.last, term)
    }

    /// Returns the term at `index`, which is 0 before the first entry. Returns `None` after the
    /// last entry, and if the entry is unknown.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index > self.last || !self.knows(index) {
            return None;
        }

        // Most callers ask for the last range.
        if let Some((first, term)) = self.ranges.last()
            && *first <= index
        {
            return Some(*term);
        }

        // The entry is in the last range that starts at or before it. Index 0 is in no range.
        let started_ranges = self.ranges.partition_point(|(first, _)| *first <= index);
        let range = started_ranges.checked_sub(1).map(|place| self.ranges[place]);
        Some(range.map_or(Term::default(), |(_, term)| term))
    }

    /// True if the log has an entry with this index and term, or if the entry at this index is unknown.
    pub(super) fn may_contain(&self, position: LogPosition) -> bool {
        !self.knows(position.index) || self.term_at(position.index) == Some(position.term)
    }

    pub(super) fn push(&mut self, term: Term) {
        self.last = self.last.next();
        if self.ranges.last().is_none_or(|(_, last_term)| *last_term != term) {
            self.ranges.push((self.last, term));
        }
    }

    pub(super) fn extend(&mut self, terms: impl IntoIterator<Item = Term>) {
        terms.into_iter().for_each(|term| self.push(term));
    }

    pub(super) fn truncate_from(&mut self, index: LogIndex) {
        self.last = self.last.min(index.previous());
        while self.ranges.last().is_some_and(|(first, _)| *first > self.last) {
            self.ranges.pop();
        }
    }

    /// Returns a copy of the outline up to `index`.
    pub(super) fn through(&self, index: LogIndex) -> Self {
        let mut prefix = self.clone();
        prefix.truncate_from(index.next());
        prefix
    }

    /// Returns the terms from `first` through `last`.
    pub(super) fn terms(&self, first: LogIndex, last: LogIndex) -> impl Iterator<Item = Term> + '_ {
        (first.number()..=last.number()).map_while(|index| self.term_at(LogIndex::new(index)))
    }

    /// Returns the first entry up to `through` that `other` does not have.
    pub(super) fn first_missing_in(&self, other: &Self, through: LogIndex) -> Option<LogPosition> {
        (self.known_from.number().max(1)..=through.min(self.last).number())
            .map(LogIndex::new)
            .filter_map(|index| Some(LogPosition::new(index, self.term_at(index)?)))
            .find(|position| !other.may_contain(*position))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Compares the outline with a list of terms.
        #[test]
        fn an_outline_behaves_like_a_list_of_terms(
            steps in prop::collection::vec(prop_oneof![
                (1_u64..4).prop_map(Ok),
                (1_u64..12).prop_map(Err),
            ], 0..40),
        ) {
            let (mut outline, mut list) = (Outline::default(), Vec::new());
            for step in steps {
                match step {
                    Ok(term) => {
                        outline.push(Term::new(term));
                        list.push(term);
                    }
                    Err(cut) => {
                        outline.truncate_from(LogIndex::new(cut));
                        list.truncate(usize::try_from(cut).unwrap() - 1);
                    }
                }
                prop_assert_eq!(outline.last_index().number(), list.len() as u64);
                prop_assert_eq!(outline.last_position().term.number(), list.last().copied().unwrap_or(0));
                for index in 1..14 {
                    let term = outline.term_at(LogIndex::new(index)).map(Term::number);
                    prop_assert_eq!(term, list.get(usize::try_from(index).unwrap() - 1).copied());
                }
            }
        }
    }
}
