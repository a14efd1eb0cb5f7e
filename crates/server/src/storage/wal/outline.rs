//! State of a log without the commands of its entries.

use raft_consensus::durable::Metadata;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Term};

use super::error::OutOfPlace;
use super::payload::{read_varint, write_varint};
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
    /// The terms of all entries. The first run begins right after `base`.
    runs: Vec<TermRun>,
    /// Index of the last entry, or of `base` if there is no entry.
    last: LogIndex,
}

/// Consecutive entries with the same term. A run ends where the next one begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct TermRun {
    first: LogIndex,
    term: Term,
}

/// The entries that remain after a compaction.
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
        let term = self.runs.last().map_or(self.base.term, |run| run.term);
        LogPosition::new(self.last, term)
    }

    /// Returns the term of an entry or of the base.
    fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        if index > self.last {
            return None;
        }
        let started_runs = self.runs.partition_point(|run| run.first <= index);
        self.runs[..started_runs].last().map(|run| run.term)
    }

    /// Sets the current snapshot. It must include all compacted entries.
    pub(super) fn replace_snapshot(&mut self, snapshot: SnapshotFileRef) -> Result<(), OutOfPlace> {
        let last = snapshot.last;
        let base = self.base;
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

        let log_contains_position = self.term_at(through.index) == Some(through.term);
        if !log_contains_position {
            self.runs.clear();
            self.base = through;
            self.last = through.index;
            return Ok(CompactionRemainder::Nothing);
        }

        // Drop the runs before the one that holds the first remaining entry, and let that run begin there.
        let first_remaining = through.index.next();
        let started_runs = self.runs.partition_point(|run| run.first <= first_remaining);
        self.runs.drain(..started_runs.saturating_sub(1));
        let has_remaining_entries = self.last > through.index;
        match self.runs.first_mut() {
            Some(run) if has_remaining_entries => run.first = first_remaining,
            Some(_) | None => self.runs.clear(),
        }
        self.base = through;
        Ok(CompactionRemainder::Rest)
    }

    /// Removes the entries from `from` on.
    pub(super) fn truncate(&mut self, from: LogIndex) -> Result<(), OutOfPlace> {
        let base = self.base.index;
        let last = self.last;
        if from <= base || from.previous() > last {
            return Err(OutOfPlace::Truncate { from, base, last });
        }

        self.last = from.previous();
        let kept_runs = self.runs.partition_point(|run| run.first < from);
        self.runs.truncate(kept_runs);
        Ok(())
    }

    /// Adds entries at the end.
    pub(super) fn append(&mut self, first: LogIndex, entries: &[Entry]) -> Result<(), OutOfPlace> {
        let new_last = self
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

        // Only terms are recorded: a new run begins wherever the term changes.
        let mut index = first;
        for entry in entries {
            if self.runs.last().is_none_or(|run| run.term != entry.term) {
                self.runs.push(TermRun {
                    first: index,
                    term: entry.term,
                });
            }
            index = index.next();
        }
        self.last = new_last;
        Ok(())
    }

    /// Appends the snapshot and the runs to `bytes`. The segment header stores the other fields.
    pub(super) fn write_header_tail(&self, bytes: &mut Vec<u8>) {
        write_varint(bytes, u64::from(self.snapshot.is_some()));
        if let Some(snapshot) = &self.snapshot {
            snapshot.write(bytes);
        }

        // Each run stores its first index as the distance from the previous run's, or from the base.
        write_varint(bytes, self.runs.len() as u64);
        let mut previous = self.base.index;
        for run in &self.runs {
            write_varint(bytes, run.first.since(previous));
            write_varint(bytes, run.term.number());
            previous = run.first;
        }
    }

    /// Reads the state from a segment header. Returns `None` if it is invalid.
    pub(super) fn read(
        metadata: Metadata,
        base: LogPosition,
        last: LogIndex,
        tail: &mut &[u8],
    ) -> Option<Self> {
        // A flag says whether a snapshot follows.
        let snapshot = match read_varint(tail)? {
            0 => None,
            1 => Some(SnapshotFileRef::read(tail)?),
            _ => return None,
        };

        // Each run stores its first index as the distance from the previous run's, or from the base.
        let run_count = read_varint(tail)?;
        let mut runs = Vec::new();
        let mut first = base.index;
        for _ in 0..run_count {
            first = first.checked_add(read_varint(tail)?)?;
            let term = Term::new(read_varint(tail)?);
            runs.push(TermRun { first, term });
        }

        let summary = Self {
            metadata,
            snapshot,
            base,
            runs,
            last,
        };
        summary.is_consistent().then_some(summary)
    }

    /// True if a sequence of valid changes can lead to this state.
    fn is_consistent(&self) -> bool {
        let base = self.base.index;
        let runs_begin_after_base = match self.runs.first() {
            Some(run) => base.checked_add(1) == Some(run.first),
            None => self.last == base,
        };
        let snapshot_covers_base = match &self.snapshot {
            Some(snapshot) => snapshot.includes(self.base),
            None => self.base == LogPosition::GENESIS,
        };
        let ascends_to_other_term =
            |pair: &[TermRun]| pair[0].first < pair[1].first && pair[0].term != pair[1].term;
        let runs_end_within_log = self.runs.last().is_none_or(|run| run.first <= self.last);
        runs_begin_after_base
            && runs_end_within_log
            && snapshot_covers_base
            && self.runs.windows(2).all(ascends_to_other_term)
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
        let mut summary = WalStateSummary::default();
        summary.append(LogIndex::new(1), &entries(&[1, 1, 2, 4])).unwrap();
        assert_eq!(summary.last(), LogPosition::new(LogIndex::new(4), Term::new(4)));
        for (from, term) in [(4, 2), (3, 1), (2, 1), (1, 0)] {
            summary.truncate(LogIndex::new(from)).unwrap();
            assert_eq!(
                summary.last(),
                LogPosition::new(LogIndex::new(from - 1), Term::new(term))
            );
        }
    }

    #[test]
    fn invalid_changes_are_refused_without_effect() {
        let mut summary = WalStateSummary::default();
        summary.append(LogIndex::new(1), &entries(&[1, 1])).unwrap();
        let before = summary.clone();
        for from in [0, 4, u64::MAX] {
            assert!(summary.truncate(LogIndex::new(from)).is_err(), "{from}");
        }
        for first in [0, 2, 4, u64::MAX] {
            assert!(
                summary.append(LogIndex::new(first), &entries(&[2])).is_err(),
                "{first}"
            );
        }
        assert_eq!(summary, before);
        assert_eq!(
            summary.truncate(LogIndex::new(3)),
            Ok(()),
            "a truncation after the last entry changes nothing"
        );
        assert_eq!(summary, before);
    }
}
