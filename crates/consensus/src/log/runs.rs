//! The sealed part of a log, as a sequence of shared runs.

use crate::types::{Entries, Entry, LogIndex};

/// Minimum length of a long run. Long runs are never merged. This many consecutive short runs are
/// merged into one.
const LONG: usize = 64;

/// Consecutive runs of entries. None is empty.
///
/// If entries are appended one by one, each first gets a run of its own. Merging short runs keeps
/// the number of runs low, so that cloning the log and finding an entry are fast. It copies each
/// entry about once, without its command.
#[derive(Clone, Debug, Default)]
pub(super) struct SealedLogChunks {
    sealed: Vec<SealedLogChunk>,
    /// Number of short runs at the end.
    short: usize,
    /// Total weight of all entries that were ever compacted, in bytes.
    dropped: u64,
}

#[derive(Clone, Debug)]
struct SealedLogChunk {
    entries: Entries,
    /// Weight of these entries and all earlier ones, including compacted ones.
    through: u64,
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
        self.end() - self.dropped
    }

    /// Returns the weight of all entries up to and including `index`.
    pub(super) fn weight_through(&self, index: LogIndex) -> u64 {
        let position = self.position_not_before(index);
        let through = match self.sealed.get(position) {
            Some(run) => run.through - run.entries.weight_from(index.next()),
            None => self.end(),
        };
        through - self.dropped
    }

    /// Appends a run. It must start after the last entry.
    pub(super) fn add(&mut self, entries: Entries) {
        let is_long = entries.len() >= LONG;
        if is_long {
            self.merge_short();
        }
        self.push(entries);
        self.short = if is_long { 0 } else { self.short + 1 };
        if self.short >= LONG {
            self.merge_short();
        }
    }

    /// Removes all entries from `index` on.
    pub(super) fn truncate_from(&mut self, index: LogIndex) {
        let position = self
            .sealed
            .partition_point(|run| run.entries.last_index() < index);
        let Some(cut) = self.sealed.get(position).map(|run| run.entries.clone()) else {
            return;
        };
        self.sealed.truncate(position);
        let kept = cut.ending_before(index);
        if !kept.is_empty() {
            self.push(kept);
        }
        self.count_short();
    }

    /// Removes all entries up to and including `index`.
    pub(super) fn drop_through(&mut self, index: LogIndex) {
        self.dropped += self.weight_through(index);
        let whole = self
            .sealed
            .partition_point(|run| run.entries.last_index() <= index);
        self.sealed.drain(..whole);
        if let Some(first) = self.sealed.first_mut() {
            first.entries = first.entries.starting_at(index.next());
        }
        self.count_short();
    }

    /// Returns entries from `from` on, up to the limits. Returns at least one entry if there is
    /// one. Copies entries only if they are in different runs.
    pub(super) fn slice(&self, from: LogIndex, max_entries: usize, max_weight: u64) -> Entries {
        let Some(start) = self.position_of(from) else {
            return Entries::empty(from);
        };
        let part = self.sealed[start]
            .entries
            .starting_at(from)
            .take(max_entries.max(1));
        let later = &self.sealed[start + 1..];
        let is_all = part.len() >= max_entries || later.is_empty();
        if is_all && part.weight() <= max_weight {
            return part;
        }
        let later = later.iter().flat_map(|run| run.entries.as_slice());
        let entries = || part.as_slice().iter().chain(later.clone());
        let count = fitting(entries(), max_entries, max_weight);
        if count <= part.len() {
            return part.take(count);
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
        let through = self.end() + entries.weight();
        self.sealed.push(SealedLogChunk { entries, through });
    }

    fn end(&self) -> u64 {
        self.sealed.last().map_or(self.dropped, |run| run.through)
    }

    fn position_of(&self, index: LogIndex) -> Option<usize> {
        let newest = self.sealed.last()?;
        if index > newest.entries.last_index() || index < self.sealed[0].entries.first_index() {
            return None;
        }
        Some(self.position_not_before(index))
    }

    /// Returns the position of the first run that ends at `index` or later, or the number of runs
    /// if there is none.
    ///
    /// The first guess is right if the last entries have a run each. This is common while entries
    /// are appended one by one.
    fn position_not_before(&self, index: LogIndex) -> usize {
        let behind = self
            .last_index()
            .and_then(|last| last.number().checked_sub(index.number()));
        let behind = behind.and_then(|entries| usize::try_from(entries).ok());
        let guess = behind.and_then(|entries| self.sealed.len().checked_sub(entries.saturating_add(1)));
        match guess {
            Some(position) if self.sealed[position].entries.entry(index).is_some() => position,
            Some(_) | None => self
                .sealed
                .partition_point(|run| run.entries.last_index() < index),
        }
    }

    fn merge_short(&mut self) {
        let short = self.sealed.len() - self.short;
        if self.short > 1 {
            let first = self.sealed[short].entries.first_index();
            let short = self.sealed.drain(short..);
            let count = short.as_slice().iter().map(|run| run.entries.len()).sum();
            let mut joined: Vec<Entry> = Vec::with_capacity(count);
            short.for_each(|run| joined.extend_from_slice(run.entries.as_slice()));
            self.push(Entries::new(first, joined));
            self.count_short();
        }
    }

    fn count_short(&mut self) {
        let is_short = |run: &&SealedLogChunk| run.entries.len() < LONG;
        self.short = self.sealed.iter().rev().take_while(is_short).count();
    }
}

/// Returns how many entries are within the limits: at least one if there is one.
pub(super) fn fitting<'a>(
    entries: impl Iterator<Item = &'a Entry>,
    max_entries: usize,
    max_weight: u64,
) -> usize {
    let mut weight = 0_u64;
    let within = |entry: &&Entry| {
        weight = weight.saturating_add(entry.weight());
        weight <= max_weight
    };
    let mut entries = entries.take(max_entries.max(1)).peekable();
    let any = entries.peek().is_some();
    entries.take_while(within).count().max(usize::from(any))
}
