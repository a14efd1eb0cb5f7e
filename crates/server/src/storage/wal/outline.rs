//! State of a log without the commands of its entries.

use raft_consensus::durable::Metadata;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Term};

use super::error::OutOfPlace;
use super::payload::{read_number, write_number};
use super::snapshot_file::SnapshotFileRef;

/// Term and vote, the current snapshot, and the terms of all entries. Enough to check the next
/// batch and to write the next segment header.
///
/// It checks indices, not the order of terms. That order is a rule of the algorithm, and the log
/// must also store the entries of a server whose rules were switched off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct WalStateSummary {
    pub metadata: Metadata,
    pub snapshot: Option<SnapshotFileRef>,
    /// Position before the first entry.
    base: LogPosition,
    /// First index and term of each run of entries with the same term. The first run begins right
    /// after `base`.
    runs: Vec<(LogIndex, Term)>,
    last: LogIndex,
}

/// Result of a compaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CompactionRemainder {
    /// Entries after the compacted ones remain.
    Rest,
    /// The log is empty. It continues after the compacted position.
    Nothing,
}

impl WalStateSummary {
    /// Returns the position before the first entry.
    pub(super) fn base(&self) -> LogPosition {
        self.base
    }

    /// Returns the position of the last entry, or the base if there is no entry.
    pub(super) fn last(&self) -> LogPosition {
        let term = self.runs.last().map_or(self.base.term, |(_, term)| *term);
        LogPosition::new(self.last, term)
    }

    /// Returns the term of an entry or of the base.
    fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        let since = self.runs.partition_point(|(first, _)| *first <= index);
        let run = self.runs[..since].last().filter(|_| index <= self.last);
        run.map(|(_, term)| *term)
    }

    /// Sets the current snapshot. It must include all compacted entries.
    pub(super) fn replace_snapshot(&mut self, snapshot: SnapshotFileRef) -> Result<(), OutOfPlace> {
        let (last, base) = (snapshot.last, self.base);
        if !snapshot.includes(base) {
            return Err(OutOfPlace::Snapshot { last, base });
        }
        self.snapshot = Some(snapshot);
        Ok(())
    }

    /// Drops the entries up to `through`, which the current snapshot must include. If the log has
    /// no entry there, or one with another term, all entries are dropped. A position before the
    /// base changes nothing.
    pub(super) fn compact(&mut self, through: LogPosition) -> Result<CompactionRemainder, OutOfPlace> {
        if through.index < self.base.index || through == self.base {
            return Ok(CompactionRemainder::Rest);
        }
        if !self.snapshot.is_some_and(|snapshot| snapshot.includes(through)) {
            let snapshot = self.snapshot.map(|snapshot| snapshot.last.index);
            return Err(OutOfPlace::Compact { through, snapshot });
        }
        if self.term_at(through.index) != Some(through.term) {
            self.runs.clear();
            (self.base, self.last) = (through, through.index);
            return Ok(CompactionRemainder::Nothing);
        }
        let next = through.index.next();
        let begun = self.runs.partition_point(|(first, _)| *first <= next);
        self.runs.drain(..begun.saturating_sub(1));
        match self.runs.first_mut() {
            Some((first, _)) if self.last > through.index => *first = next,
            Some(_) | None => self.runs.clear(),
        }
        self.base = through;
        Ok(CompactionRemainder::Rest)
    }

    /// Removes the entries from `from` on.
    pub(super) fn truncate(&mut self, from: LogIndex) -> Result<(), OutOfPlace> {
        let (base, last) = (self.base.index, self.last);
        if from <= base || from.previous() > last {
            return Err(OutOfPlace::Truncate { from, base, last });
        }
        self.last = from.previous();
        let kept = self.runs.partition_point(|(first, _)| *first < from);
        self.runs.truncate(kept);
        Ok(())
    }

    /// Adds entries at the end.
    pub(super) fn append(&mut self, first: LogIndex, entries: &[Entry]) -> Result<(), OutOfPlace> {
        let end = self
            .last
            .checked_add(entries.len() as u64)
            .ok_or(OutOfPlace::Overflow)?;
        if entries.is_empty() {
            return Ok(());
        }
        let expected = self.last.next();
        if first != expected {
            return Err(OutOfPlace::Append {
                expected,
                found: first,
            });
        }
        let mut index = first;
        for entry in entries {
            if self.runs.last().is_none_or(|(_, term)| *term != entry.term) {
                self.runs.push((index, entry.term));
            }
            index = index.next();
        }
        self.last = end;
        Ok(())
    }

    /// Appends the snapshot and the runs to `bytes`. The segment header stores the other fields.
    pub(super) fn write_tail(&self, bytes: &mut Vec<u8>) {
        write_number(bytes, u64::from(self.snapshot.is_some()));
        if let Some(snapshot) = &self.snapshot {
            snapshot.write(bytes);
        }
        write_number(bytes, self.runs.len() as u64);
        let mut before = self.base.index;
        for (first, term) in &self.runs {
            write_number(bytes, first.since(before));
            write_number(bytes, term.number());
            before = *first;
        }
    }

    /// Reads the state from a segment header. Returns `None` if it is invalid.
    pub(super) fn read(
        metadata: Metadata,
        base: LogPosition,
        last: LogIndex,
        tail: &mut &[u8],
    ) -> Option<Self> {
        let snapshot = match read_number(tail)? {
            0 => None,
            1 => Some(SnapshotFileRef::read(tail)?),
            _ => return None,
        };
        let count = read_number(tail)?;
        let mut runs = Vec::new();
        let mut before = base.index;
        for _ in 0..count {
            before = before.checked_add(read_number(tail)?)?;
            runs.push((before, Term::new(read_number(tail)?)));
        }
        let outline = Self {
            metadata,
            snapshot,
            base,
            runs,
            last,
        };
        outline.is_possible().then_some(outline)
    }

    fn is_possible(&self) -> bool {
        let base = self.base.index;
        let begins_right = match self.runs.first() {
            Some((first, _)) => base.checked_add(1) == Some(*first),
            None => self.last == base,
        };
        let is_covered = match &self.snapshot {
            Some(snapshot) => snapshot.includes(self.base),
            None => self.base == LogPosition::GENESIS,
        };
        let are_ordered = |pair: &[(LogIndex, Term)]| pair[0].0 < pair[1].0 && pair[0].1 != pair[1].1;
        let ends_right = self.runs.last().is_none_or(|(first, _)| *first <= self.last);
        begins_right && ends_right && is_covered && self.runs.windows(2).all(are_ordered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries(terms: &[u64]) -> Vec<Entry> {
        terms.iter().map(|term| Entry::noop(Term::new(*term))).collect()
    }

    #[test]
    fn the_last_term_is_found_again_after_a_truncation() {
        let mut outline = WalStateSummary::default();
        outline.append(LogIndex::new(1), &entries(&[1, 1, 2, 4])).unwrap();
        assert_eq!(outline.last(), LogPosition::new(LogIndex::new(4), Term::new(4)));
        for (from, term) in [(4, 2), (3, 1), (2, 1), (1, 0)] {
            outline.truncate(LogIndex::new(from)).unwrap();
            assert_eq!(
                outline.last(),
                LogPosition::new(LogIndex::new(from - 1), Term::new(term))
            );
        }
    }

    #[test]
    fn invalid_changes_are_refused_without_effect() {
        let mut outline = WalStateSummary::default();
        outline.append(LogIndex::new(1), &entries(&[1, 1])).unwrap();
        let before = outline.clone();
        for from in [0, 4, u64::MAX] {
            assert!(outline.truncate(LogIndex::new(from)).is_err(), "{from}");
        }
        for first in [0, 2, 4, u64::MAX] {
            assert!(
                outline.append(LogIndex::new(first), &entries(&[2])).is_err(),
                "{first}"
            );
        }
        assert_eq!(outline, before);
        assert_eq!(
            outline.truncate(LogIndex::new(3)),
            Ok(()),
            "a truncation after the last entry changes nothing"
        );
        assert_eq!(outline, before);
    }
}
