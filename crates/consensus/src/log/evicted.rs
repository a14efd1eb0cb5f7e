//! The oldest part of a log, whose entries are only in the store.

use crate::types::{Entries, LogIndex, LogPosition, Term};

/// From this weight on, a stretch gets no further entries, in bytes.
const STRETCH_WEIGHT: u64 = 1 << 20;

/// The terms and weights of evicted entries. That is enough for all decisions of the algorithm.
#[derive(Clone, Debug, Default)]
pub(super) struct EvictedEntryMetadata {
    /// Consecutive. The first can begin with compacted entries, but never ends with one.
    stretches: Vec<SameTermEntryRange>,
    /// Weight of the compacted entries that `SameTermEntryRange::before` includes, in bytes.
    dropped: u64,
    /// Entries that were read back, for a follower or for the state machine.
    loaded: Vec<Entries>,
}

/// Consecutive entries of one term.
#[derive(Clone, Copy, Debug)]
struct SameTermEntryRange {
    /// The index before the first entry.
    after: LogIndex,
    last: LogPosition,
    /// Weight of all earlier stretches in bytes.
    before: u64,
    weight: u64,
}

impl SameTermEntryRange {
    /// Returns the weight up to and including `index`, as if all entries were equally heavy.
    fn weight_through(&self, index: LogIndex) -> u64 {
        let all = self.last.index.since(self.after);
        let count = index.since(self.after).min(all);
        let weight = u128::from(self.weight) * u128::from(count) / u128::from(all);
        u64::try_from(weight).expect("a part is not heavier than the whole")
    }
}

impl EvictedEntryMetadata {
    pub(super) fn last_index(&self) -> Option<LogIndex> {
        self.stretches.last().map(|range| range.last.index)
    }

    /// Iterates over the terms in the order of the log.
    pub(super) fn terms(&self) -> impl Iterator<Item = Term> {
        self.stretches.iter().map(|range| range.last.term)
    }

    /// `index` must be after the base of the log.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        let range = self.stretches.get(self.position_of(index))?;
        Some(range.last.term)
    }

    pub(super) fn weight(&self) -> u64 {
        self.end() - self.dropped
    }

    /// Returns the weight up to and including `index`. Within a stretch, this is an estimate.
    pub(super) fn weight_through(&self, index: LogIndex) -> u64 {
        let through = match self.stretches.get(self.position_of(index)) {
            Some(range) => range.before + range.weight_through(index),
            None => self.end(),
        };
        through.saturating_sub(self.dropped)
    }

    /// Adds a run. It must start after the last entry.
    pub(super) fn add(&mut self, entries: &Entries) {
        for (index, entry) in entries.iter() {
            let last = LogPosition::new(index, entry.term);
            let before = self.end();
            match self.stretches.last_mut() {
                Some(open) if open.last.term == entry.term && open.weight < STRETCH_WEIGHT => {
                    open.last = last;
                    open.weight += entry.weight();
                }
                Some(_) | None => self.stretches.push(SameTermEntryRange {
                    after: index.previous(),
                    last,
                    before,
                    weight: entry.weight(),
                }),
            }
        }
    }

    /// Removes all entries up to and including `index`.
    pub(super) fn drop_through(&mut self, index: LogIndex) {
        self.dropped += self.weight_through(index);
        self.stretches.drain(..self.position_of(index.next()));
        self.loaded.retain(|run| run.first_index() > index);
    }

    /// Removes all entries from `index` on. `base` is the base of the log.
    pub(super) fn truncate_from(&mut self, index: LogIndex, base: LogIndex) {
        let last = index.previous();
        if last == base {
            *self = Self::default();
            return;
        }

        self.stretches.truncate(self.position_of(last) + 1);
        if let Some(cut) = self.stretches.last_mut().filter(|cut| cut.last.index > last) {
            cut.weight = cut.weight_through(last);
            cut.last.index = last;
        }
        // The estimate for the compacted entries may have become less.
        self.dropped = self.dropped.min(self.end());
        self.loaded.retain(|run| run.last_index() <= last);
    }

    /// Returns the loaded run that contains `index`.
    pub(super) fn loaded_run(&self, index: LogIndex) -> Option<&Entries> {
        self.loaded.iter().find(|run| run.entry(index).is_some())
    }

    pub(super) fn load(&mut self, entries: Entries) {
        self.loaded.push(entries);
    }

    /// Forgets the loaded runs that contain none of these entries.
    pub(super) fn keep_loaded(&mut self, needed: &[LogIndex]) {
        self.loaded
            .retain(|run| needed.iter().any(|index| run.entry(*index).is_some()));
    }

    fn end(&self) -> u64 {
        let last = self.stretches.last();
        last.map_or(self.dropped, |range| range.before + range.weight)
    }

    /// Returns the position of the first stretch that ends at `index` or later.
    fn position_of(&self, index: LogIndex) -> usize {
        self.stretches.partition_point(|range| range.last.index < index)
    }
}
