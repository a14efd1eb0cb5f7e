//! The oldest part of a log, whose entries are only in the store.

use crate::types::{ClusterTime, Entries, LogIndex, LogPosition, Payload, Term};

/// Weight in bytes at which a range gets no further entries.
const FULL_RANGE_WEIGHT: u64 = 1 << 20;

/// The terms, weights and cluster times of evicted entries. The algorithm needs no more for its decisions.
#[derive(Clone, Debug, Default)]
pub(super) struct EvictedEntryMetadata {
    /// Consecutive ranges. The first can begin with compacted entries, but never ends with one.
    ranges: Vec<SameTermEntryRange>,
    /// Weight of the compacted entries that `SameTermEntryRange::weight_before` includes, in bytes.
    compacted_weight: u64,
    /// The entries with a cluster time, in order. A leader that replays its log continues from the last one.
    cluster_times: Vec<(LogIndex, ClusterTime)>,
    /// Entries that were read back, for a follower or for the state machine.
    loaded: Vec<Entries>,
}

/// Consecutive entries of one term.
#[derive(Clone, Copy, Debug)]
struct SameTermEntryRange {
    /// The index before the first entry.
    after: LogIndex,
    last: LogPosition,
    /// Weight of all earlier ranges in bytes.
    weight_before: u64,
    weight: u64,
}

impl SameTermEntryRange {
    /// Returns the weight up to and including `index`, as if all entries were equally heavy.
    fn weight_through(&self, index: LogIndex) -> u64 {
        let total_count = self.last.index.since(self.after);
        let count = index.since(self.after).min(total_count);
        let weight = u128::from(self.weight) * u128::from(count) / u128::from(total_count);
        u64::try_from(weight).expect("a part is not heavier than the whole")
    }
}

impl EvictedEntryMetadata {
    pub(super) fn last_index(&self) -> Option<LogIndex> {
        self.ranges.last().map(|range| range.last.index)
    }

    /// Iterates over the terms in the order of the log.
    pub(super) fn terms(&self) -> impl Iterator<Item = Term> {
        self.ranges.iter().map(|range| range.last.term)
    }

    /// Returns the term of an evicted entry. `index` must be after the base of the log.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        let range = self.ranges.get(self.position_of(index))?;
        Some(range.last.term)
    }

    pub(super) fn last_cluster_time_after(&self, index: LogIndex) -> Option<ClusterTime> {
        let &(at, time) = self.cluster_times.last()?;
        (at > index).then_some(time)
    }

    pub(super) fn weight(&self) -> u64 {
        self.cumulative_weight() - self.compacted_weight
    }

    /// Returns the weight up to and including `index`. Within a range, this is an estimate.
    pub(super) fn weight_through(&self, index: LogIndex) -> u64 {
        let through = match self.ranges.get(self.position_of(index)) {
            Some(range) => range.weight_before + range.weight_through(index),
            None => self.cumulative_weight(),
        };
        through.saturating_sub(self.compacted_weight)
    }

    /// Adds a run. It must start after the last entry.
    pub(super) fn record_evicted_run(&mut self, entries: &Entries) {
        for (index, entry) in entries.iter() {
            if let Payload::ClusterTime(time) = entry.payload {
                self.cluster_times.push((index, time));
            }

            let last = LogPosition::new(index, entry.term);
            let weight_before = self.cumulative_weight();

            // Extend the last range, or begin a new one if the term changes or the range is full.
            match self.ranges.last_mut() {
                Some(range) if range.last.term == entry.term && range.weight < FULL_RANGE_WEIGHT => {
                    range.last = last;
                    range.weight += entry.weight();
                }
                Some(_) | None => self.ranges.push(SameTermEntryRange {
                    after: index.previous(),
                    last,
                    weight_before,
                    weight: entry.weight(),
                }),
            }
        }
    }

    /// Removes all entries up to and including `index`.
    pub(super) fn drop_through(&mut self, index: LogIndex) {
        self.compacted_weight += self.weight_through(index);
        self.ranges.drain(..self.position_of(index.next()));
        self.cluster_times.retain(|(at, _)| *at > index);
        self.loaded.retain(|run| run.first_index() > index);
    }

    /// Removes all entries from `index` on. `base` is the base of the log.
    pub(super) fn truncate_from(&mut self, index: LogIndex, base: LogIndex) {
        let last = index.previous();
        let removes_all_entries = last == base;
        if removes_all_entries {
            *self = Self::default();
            return;
        }

        // Drop the ranges after the one that contains `last`, and shorten that one.
        self.ranges.truncate(self.position_of(last) + 1);
        if let Some(range) = self.ranges.last_mut()
            && range.last.index > last
        {
            range.weight = range.weight_through(last);
            range.last.index = last;
        }

        // The estimate for the compacted entries may have decreased.
        self.compacted_weight = self.compacted_weight.min(self.cumulative_weight());
        self.cluster_times.retain(|(at, _)| *at <= last);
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
    pub(super) fn retain_loaded_runs(&mut self, needed: &[LogIndex]) {
        self.loaded
            .retain(|run| needed.iter().any(|index| run.entry(*index).is_some()));
    }

    /// Returns the weight of all ranges, including the compacted entries.
    fn cumulative_weight(&self) -> u64 {
        let last = self.ranges.last();
        last.map_or(self.compacted_weight, |range| range.weight_before + range.weight)
    }

    /// Returns the position of the first range that ends at `index` or later.
    fn position_of(&self, index: LogIndex) -> usize {
        self.ranges.partition_point(|range| range.last.index < index)
    }
}
