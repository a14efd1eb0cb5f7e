//! The sealed part of a log, as a sequence of shared runs.

use crate::types::{Entries, Entry, LogIndex};

/// Minimum length of a long run. Long runs are never merged. This many consecutive short runs are
/// merged into one.
const LONG_RUN_LEN: usize = 64;

/// Consecutive runs of entries. None is empty.
///
/// If entries are appended one by one, each first gets a run of its own. Merging short runs keeps
/// the number of runs low, so that cloning the log and finding an entry are fast. It copies each
/// entry about once, without its command.
#[derive(Clone, Debug, Default)]
pub(super) struct SealedLogChunks {
    sealed: Vec<SealedLogChunk>,
    /// Number of short runs at the end.
    short_run_count: usize,
    /// Total weight of all entries that were ever compacted, in bytes.
    compacted_weight: u64,
}

#[derive(Clone, Debug)]
struct SealedLogChunk {
    entries: Entries,
    /// Weight of these entries and all earlier ones, including compacted ones.
    cumulative_weight: u64,
}

impl SealedLogChunks {
    /// Returns the index of the last entry.
    pub(super) fn last_index(&self) -> Option<LogIndex> {
        self.sealed.last().map(|run| run.entries.last_index())
    }

    /// Iterates over the runs in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entries> {
        self.sealed.iter().map(|run| &run.entries)
    }

    /// Returns the entry at `index`.
    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry> {
        self.sealed.get(self.position_of(index)?)?.entries.entry(index)
    }

    /// Returns the total weight of the entries in bytes.
    pub(super) fn weight(&self) -> u64 {
        self.cumulative_weight() - self.compacted_weight
    }

    /// Returns the weight of all entries up to and including `index`.
    pub(super) fn weight_through(&self, index: LogIndex) -> u64 {
        let position = self.first_run_ending_at_or_after(index);
        let cumulative_weight = match self.sealed.get(position) {
            Some(run) => run.cumulative_weight - run.entries.weight_from(index.next()),
            None => self.cumulative_weight(),
        };
        cumulative_weight - self.compacted_weight
    }

    /// Appends a run. It must start after the last entry. The short runs at the end are merged when a long
    /// run follows them, or when there are [`LONG_RUN_LEN`] of them.
    pub(super) fn append_run(&mut self, entries: Entries) {
        let is_long = entries.len() >= LONG_RUN_LEN;
        if is_long {
            self.merge_short_runs();
        }
        self.push(entries);
        self.short_run_count = if is_long { 0 } else { self.short_run_count + 1 };
        if self.short_run_count >= LONG_RUN_LEN {
            self.merge_short_runs();
        }
    }

    /// Removes all entries from `index` on.
    pub(super) fn truncate_from(&mut self, index: LogIndex) {
        let position = self
            .sealed
            .partition_point(|run| run.entries.last_index() < index);
        let Some(cut_run) = self.sealed.get(position).map(|run| run.entries.clone()) else {
            return;
        };
        self.sealed.truncate(position);

        // The first removed run can begin before `index`. Put that part back.
        let prefix = cut_run.ending_before(index);
        if !prefix.is_empty() {
            self.push(prefix);
        }
        self.recount_short_runs();
    }

    /// Removes all entries up to and including `index`.
    pub(super) fn drop_through(&mut self, index: LogIndex) {
        self.compacted_weight += self.weight_through(index);
        let covered_runs = self
            .sealed
            .partition_point(|run| run.entries.last_index() <= index);
        self.sealed.drain(..covered_runs);
        if let Some(first) = self.sealed.first_mut() {
            first.entries = first.entries.starting_at(index.next());
        }
        self.recount_short_runs();
    }

    /// Returns entries from `from` on, up to the limits. Returns at least one entry if there is
    /// one. Copies entries only if they are in different runs.
    pub(super) fn slice(&self, from: LogIndex, max_entries: usize, max_weight: u64) -> Entries {
        let Some(start) = self.position_of(from) else {
            return Entries::empty(from);
        };

        // If the first run is enough, its entries are shared.
        let first_part = self.sealed[start]
            .entries
            .starting_at(from)
            .take(max_entries.max(1));
        let later_runs = &self.sealed[start + 1..];
        let needs_no_later_run = first_part.len() >= max_entries || later_runs.is_empty();
        if needs_no_later_run && first_part.weight() <= max_weight {
            return first_part;
        }

        // Otherwise count how many entries fit, and copy them only if they reach into a later run.
        let later_entries = later_runs.iter().flat_map(|run| run.entries.as_slice());
        let entries = || first_part.as_slice().iter().chain(later_entries.clone());
        let count = count_within_limits(entries(), max_entries, max_weight);
        if count <= first_part.len() {
            return first_part.take(count);
        }
        Entries::new(from, entries().take(count).cloned().collect::<Vec<_>>())
    }

    /// Returns the entries from `from` to the end of their run.
    pub(super) fn run_from(&self, from: LogIndex) -> Entries {
        match self.position_of(from) {
            Some(position) => self.sealed[position].entries.starting_at(from),
            None => Entries::empty(from),
        }
    }

    /// Returns the number of runs.
    #[cfg(test)]
    pub(super) fn count(&self) -> usize {
        self.sealed.len()
    }

    fn push(&mut self, entries: Entries) {
        let cumulative_weight = self.cumulative_weight() + entries.weight();
        self.sealed.push(SealedLogChunk {
            entries,
            cumulative_weight,
        });
    }

    /// Returns the weight of all runs, including the compacted entries.
    fn cumulative_weight(&self) -> u64 {
        self.sealed
            .last()
            .map_or(self.compacted_weight, |run| run.cumulative_weight)
    }

    /// Returns the position of the run that contains `index`.
    fn position_of(&self, index: LogIndex) -> Option<usize> {
        let newest = self.sealed.last()?;
        if index > newest.entries.last_index() || index < self.sealed[0].entries.first_index() {
            return None;
        }
        Some(self.first_run_ending_at_or_after(index))
    }

    /// Returns the position of the first run that ends at `index` or later, or the number of runs
    /// if there is none.
    fn first_run_ending_at_or_after(&self, index: LogIndex) -> usize {
        if let Some(guess) = self.guess_position(index)
            && self.sealed[guess].entries.entry(index).is_some()
        {
            return guess;
        }
        self.sealed
            .partition_point(|run| run.entries.last_index() < index)
    }

    /// Returns the position that the run with `index` has if the entries from there on have a run each. This
    /// is common while entries are appended one by one, and saves a search.
    fn guess_position(&self, index: LogIndex) -> Option<usize> {
        let later_entries = self.last_index()?.number().checked_sub(index.number())?;
        let later_entries = usize::try_from(later_entries).ok()?;
        self.sealed.len().checked_sub(later_entries.saturating_add(1))
    }

    /// Merges the short runs at the end into one run.
    fn merge_short_runs(&mut self) {
        if self.short_run_count <= 1 {
            return;
        }

        let first_short = self.sealed.len() - self.short_run_count;
        let first_index = self.sealed[first_short].entries.first_index();
        let short_runs = self.sealed.drain(first_short..);
        let entry_count = short_runs.as_slice().iter().map(|run| run.entries.len()).sum();
        let mut merged: Vec<Entry> = Vec::with_capacity(entry_count);
        short_runs.for_each(|run| merged.extend_from_slice(run.entries.as_slice()));

        self.push(Entries::new(first_index, merged));
        self.recount_short_runs();
    }

    fn recount_short_runs(&mut self) {
        let is_short = |run: &&SealedLogChunk| run.entries.len() < LONG_RUN_LEN;
        self.short_run_count = self.sealed.iter().rev().take_while(is_short).count();
    }
}

/// Returns how many entries are within the limits: at least one if there is one.
pub(super) fn count_within_limits<'a>(
    entries: impl Iterator<Item = &'a Entry>,
    max_entries: usize,
    max_weight: u64,
) -> usize {
    let mut weight = 0_u64;
    let add_and_check_weight = |entry: &&Entry| {
        weight = weight.saturating_add(entry.weight());
        weight <= max_weight
    };
    let mut entries = entries.take(max_entries.max(1)).peekable();
    let has_entries = entries.peek().is_some();
    let min_count = usize::from(has_entries);
    entries.take_while(add_and_check_weight).count().max(min_count)
}
