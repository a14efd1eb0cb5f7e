//! The replicated log in memory.
//!
//! After its base, a log has three parts, any of which can be empty:
//!
//! 1. *Evicted* entries are only in the store. The log keeps their terms, weights and cluster times.
//! 2. *Sealed* entries are in immutable runs, which messages, writes and clones share.
//! 3. The *tail* collects new entries, until [`Log::seal`] turns it into a run.

mod evicted;
mod runs;
#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use self::evicted::EvictedEntryMetadata;
use self::runs::{SealedLogChunks, count_within_limits};
use crate::types::{ClusterTime, Configuration, Entries, Entry, LogIndex, LogPosition, Payload, Term};

/// The log of one server: the entries after its [base](Self::base), and the configurations among them.
///
/// Two logs are equal if they have equal entries at equal indices. The division into
/// [runs](Entries) does not matter.
///
/// Invariant: terms never decrease from one entry to the next. The caller must ensure this.
#[derive(Clone)]
pub struct Log {
    /// Position before the first entry: genesis, or the last entry that was compacted.
    base: LogPosition,
    /// Position of the last entry, or `base` if there are no entries.
    last: LogPosition,
    /// The configuration at `base`, then all later ones with the indices of their entries.
    configurations: Vec<(LogIndex, Arc<Configuration>)>,
    /// The first entries, if they are only in the store.
    evicted: EvictedEntryMetadata,
    /// The other entries up to the last [`seal`](Self::seal).
    runs: SealedLogChunks,
    /// Entries since the last [`seal`](Self::seal).
    tail: Vec<Entry>,
    /// Total weight of `tail` in bytes.
    tail_weight: u64,
}

impl Default for Log {
    fn default() -> Self {
        Self::after(LogPosition::GENESIS, Arc::default())
    }
}

impl Log {
    /// Creates a log without entries that starts after `base`. `configuration` is the one in force
    /// at `base`.
    pub fn after(base: LogPosition, configuration: Arc<Configuration>) -> Self {
        Self {
            base,
            last: base,
            configurations: vec![(base.index, configuration)],
            evicted: EvictedEntryMetadata::default(),
            runs: SealedLogChunks::default(),
            tail: Vec::new(),
            tail_weight: 0,
        }
    }

    /// Creates a log that starts at index 1. `genesis` is the cluster's initial configuration.
    pub fn of(genesis: impl Into<Arc<Configuration>>, entries: Entries) -> Self {
        Self::recovered(LogPosition::GENESIS, genesis.into(), entries)
    }

    /// Creates a log whose first entry follows `base`. `configuration` is the one in force at
    /// `base`.
    pub fn recovered(base: LogPosition, configuration: Arc<Configuration>, entries: Entries) -> Self {
        let mut log = Self::after(base, configuration);
        log.extend(entries);
        log
    }

    /// Returns the position before the first entry: the last compacted entry, or index 0 if there is none.
    pub fn base(&self) -> LogPosition {
        self.base
    }

    /// Returns the configuration in force: the latest one in the log, committed or not (§6).
    pub fn configuration(&self) -> &Arc<Configuration> {
        &self.latest_configuration().1
    }

    /// Returns the configuration in force and the index of its entry. If no entry has changed it,
    /// the index is that of the base.
    pub fn latest_configuration(&self) -> &(LogIndex, Arc<Configuration>) {
        self.configurations.last().expect("the base has a configuration")
    }

    /// Returns the configuration that was in force at `index`. If `index` is before the base,
    /// returns the one at the base.
    pub fn configuration_at(&self, index: LogIndex) -> &Arc<Configuration> {
        let started_count = self.configurations.partition_point(|(at, _)| *at <= index);
        &self.configurations[started_count.saturating_sub(1)].1
    }

    /// Returns the configuration at the base and all later ones, each with the index from which it
    /// is in force.
    pub fn configurations(&self) -> &[(LogIndex, Arc<Configuration>)] {
        &self.configurations
    }

    /// Discards all entries up to and including `base`, because a snapshot covers them (§7).
    ///
    /// If the log does not contain `base`, all entries are discarded, and the log continues after
    /// `base`. `configuration` is the one in force at `base`.
    pub fn compact(&mut self, base: LogPosition, configuration: Arc<Configuration>) {
        if base.index < self.base.index {
            return;
        }
        if self.term_at(base.index) != Some(base.term) {
            *self = Self::after(base, configuration);
            return;
        }
        self.seal();
        self.evicted.drop_through(base.index);
        self.runs.drop_through(base.index);
        self.configurations.retain(|(index, _)| *index > base.index);
        self.configurations.insert(0, (base.index, configuration));
        self.base = base;
    }

    /// Frees the memory of entries up to `index`, which a [`LogReader`](crate::durable::LogReader) can
    /// read again. Entries that were appended together with a later one can stay.
    ///
    /// The log keeps their terms, weights, configurations and cluster times. [`entry`](Self::entry),
    /// [`iter`](Self::iter) and comparisons of logs leave them out.
    pub fn evict_through(&mut self, index: LogIndex) {
        self.seal();
        for run in self.runs.iter().take_while(|run| run.last_index() <= index) {
            self.evicted.record_evicted_run(run);
        }
        self.runs.drop_through(self.last_evicted());
    }

    /// Returns the last entry that is only in the store, or the base.
    #[doc(hidden)]
    pub fn last_evicted(&self) -> LogIndex {
        self.evicted.last_index().unwrap_or(self.base.index)
    }

    /// Returns the weight of the entries that are not evicted, in bytes.
    #[doc(hidden)]
    pub fn weight_in_memory(&self) -> u64 {
        self.runs.weight() + self.tail_weight
    }

    /// True if the log has this entry, and it need not be read from the store.
    #[inline]
    pub(crate) fn has_in_memory(&self, index: LogIndex) -> bool {
        let is_evicted = index <= self.last_evicted() && self.evicted.loaded_run(index).is_none();
        index <= self.last.index && !is_evicted
    }

    /// Makes evicted entries available again. Returns false if they do not match this log.
    pub(crate) fn load_evicted_entries(&mut self, entries: &Entries) -> bool {
        // Later entries may have been replaced since they were read.
        let entries = entries.ending_before(self.last_evicted().next());
        let matches_log = entries.first_index() > self.base.index
            && !entries.is_empty()
            && entries.last_position() == self.position_at(entries.last_index());
        if matches_log {
            self.evicted.load(entries);
        }
        matches_log
    }

    /// Evicts the loaded runs again that contain none of these entries.
    pub(crate) fn retain_loaded_runs(&mut self, needed: &[LogIndex]) {
        self.evicted.retain_loaded_runs(needed);
    }

    /// Iterates over the terms of all entries in order. Evicted entries can share one item.
    pub(crate) fn terms(&self) -> impl Iterator<Item = Term> {
        let in_memory = self.iter().map(|(_, entry)| entry.term);
        self.evicted.terms().chain(in_memory)
    }

    /// Returns the last cluster time among the entries after `index`, even if its entry is evicted.
    pub(crate) fn last_cluster_time_after(&self, index: LogIndex) -> Option<ClusterTime> {
        let in_memory = index.max(self.last_evicted()).next().number()..=self.last.index.number();
        let time_at = |number| match self.entry(LogIndex::new(number))?.payload {
            Payload::ClusterTime(time) => Some(time),
            _ => None,
        };
        let last_in_memory = in_memory.rev().find_map(time_at);
        last_in_memory.or_else(|| self.evicted.last_cluster_time_after(index))
    }

    /// Returns the index of the first entry. If the log is empty, returns the index that its first
    /// entry would have.
    pub fn first_index(&self) -> LogIndex {
        self.base.index.next()
    }

    /// Returns the index of the last entry, or of the base if there are no entries.
    pub fn last_index(&self) -> LogIndex {
        self.last.index
    }

    /// Returns the position of the last entry, or the base if there are no entries.
    pub fn last_position(&self) -> LogPosition {
        self.last
    }

    /// Returns the term of the entry at `index`. Also works for the base. Returns `None` outside
    /// the log.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.last.index {
            Some(self.last.term)
        } else if index == self.base.index {
            Some(self.base.term)
        } else if let Some(entry) = self.entry(index) {
            Some(entry.term)
        } else if index > self.base.index {
            self.evicted.term_at(index)
        } else {
            None
        }
    }

    /// Returns the position at `index`, or `None` outside the log.
    pub fn position_at(&self, index: LogIndex) -> Option<LogPosition> {
        self.term_at(index).map(|term| LogPosition::new(index, term))
    }

    /// Returns the entry at `index`, or `None` if it is outside the log, or [evicted](Self::evict_through)
    /// and not loaded again.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        let last_sealed_index = self.last_sealed_index();
        if index > last_sealed_index {
            let offset = usize::try_from(index.since(last_sealed_index) - 1).ok()?;
            return self.tail.get(offset);
        }
        let reloaded_entry = || self.evicted.loaded_run(index)?.entry(index);
        self.runs.entry(index).or_else(reloaded_entry)
    }

    /// Iterates over the entries with their indices.
    pub fn iter(&self) -> impl Iterator<Item = (LogIndex, &Entry)> {
        let last_sealed_index = self.last_sealed_index().number();
        let tail = self.tail.iter().enumerate();
        let tail =
            tail.map(move |(offset, entry)| (LogIndex::new(last_sealed_index + 1 + offset as u64), entry));
        self.runs.iter().flat_map(Entries::iter).chain(tail)
    }

    /// Returns the number of entries.
    pub fn len(&self) -> u64 {
        self.last_index().since(self.base.index)
    }

    /// True if there are no entries.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the total weight of the entries in bytes.
    pub fn weight(&self) -> u64 {
        self.evicted.weight() + self.weight_in_memory()
    }

    /// Returns the weight of the entries after `after`, up to and including `through`. The cost
    /// does not depend on the length of the log.
    pub fn weight_between(&self, after: LogIndex, through: LogIndex) -> u64 {
        self.weight_through(through)
            .saturating_sub(self.weight_through(after))
    }

    /// Returns the weight of all entries up to and including `index`.
    fn weight_through(&self, index: LogIndex) -> u64 {
        let tail_count = usize::try_from(index.since(self.last_sealed_index())).unwrap_or(usize::MAX);
        let tail_entries = &self.tail[..tail_count.min(self.tail.len())];
        let sealed_weight = self.evicted.weight_through(index) + self.runs.weight_through(index);
        sealed_weight + tail_entries.iter().map(Entry::weight).sum::<u64>()
    }

    /// Appends an entry.
    #[inline]
    pub fn push(&mut self, entry: Entry) {
        debug_assert!(entry.term >= self.last_position().term, "terms must not decrease");
        let index = self.last.index.next();
        if let Payload::Configuration(configuration) = &entry.payload {
            self.configurations.push((index, Arc::clone(configuration)));
        }
        self.last = LogPosition::new(index, entry.term);
        self.tail_weight += entry.weight();
        self.tail.push(entry);
    }

    /// Appends a run without copying it. The run must start directly after the last entry.
    pub fn extend(&mut self, entries: Entries) {
        let Some(last) = entries.last_position() else {
            return;
        };
        assert!(
            entries.first_index() == self.last.index.next(),
            "the run must start after the last entry"
        );
        self.seal();
        for (index, entry) in entries.iter() {
            if let Payload::Configuration(configuration) = &entry.payload {
                self.configurations.push((index, Arc::clone(configuration)));
            }
        }
        self.runs.append_run(entries);
        self.last = last;
    }

    /// Removes all entries from `index` on.
    pub fn truncate_from(&mut self, index: LogIndex) {
        assert!(index > self.base.index, "compacted entries can't be truncated");
        let Some(last) = self.position_at(index.previous()) else {
            return;
        };
        self.configurations.retain(|(at, _)| *at < index);

        let last_sealed_index = self.last_sealed_index();
        let remaining_tail_len =
            usize::try_from(index.since(last_sealed_index).saturating_sub(1)).unwrap_or(usize::MAX);
        let removed = self.tail.drain(remaining_tail_len.min(self.tail.len())..);
        self.tail_weight -= removed.map(|entry| entry.weight()).sum::<u64>();

        self.runs.truncate_from(index);
        self.evicted.truncate_from(index, self.base.index);
        self.last = last;
    }

    /// Moves the entries that were [pushed](Self::push) since the last call into a shared run. Call this
    /// before [`slice`](Self::slice) or [`run_from`](Self::run_from).
    pub fn seal(&mut self) {
        if !self.tail.is_empty() {
            let first = self.last_sealed_index().next();
            // `drain` keeps the allocated buffer for the next tail.
            let tail: Arc<[Entry]> = self.tail.drain(..).collect();
            self.tail_weight = 0;
            self.runs.append_run(Entries::new(first, tail));
        }
    }

    /// Returns entries from `from` on, up to the limits. Returns at least one entry if there is
    /// one.
    ///
    /// The result shares memory with the log if its entries are in one run. Otherwise the entries
    /// are copied, but their commands are still shared. The log must be sealed.
    pub fn slice(&self, from: LogIndex, max_entries: usize, max_weight: u64) -> Entries {
        debug_assert!(self.tail.is_empty(), "the log must be sealed");
        let Some(loaded) = self.evicted.loaded_run(from) else {
            return self.runs.slice(from, max_entries, max_weight);
        };
        let rest = loaded.starting_at(from);
        let count = count_within_limits(rest.as_slice().iter(), max_entries, max_weight);
        rest.take(count)
    }

    /// Returns the entries from `from` to the end of their run, without copying. The log must be
    /// sealed.
    pub fn run_from(&self, from: LogIndex) -> Entries {
        debug_assert!(self.tail.is_empty(), "the log must be sealed");
        match self.evicted.loaded_run(from) {
            Some(loaded) => loaded.starting_at(from),
            None => self.runs.run_from(from),
        }
    }

    /// Returns the last position at or before `index` whose term is at most `term`.
    ///
    /// A log that has an entry of `term` at `index` can't match this log after that position.
    pub fn last_not_after(&self, index: LogIndex, term: Term) -> LogPosition {
        let mut candidate = index.min(self.last_index());
        loop {
            match self.position_at(candidate) {
                Some(position) if position.term <= term || candidate == self.base.index => return position,
                Some(_) => candidate = candidate.previous(),
                None => return self.base,
            }
        }
    }

    /// Returns the next index to send to a follower that rejected a request. `hint` is the last position at
    /// which its log may match. If the entry at the result was compacted, the follower needs a snapshot.
    pub fn next_after_hint(&self, hint: LogPosition) -> LogIndex {
        let last_possible_match = self.last_not_after(hint.index, hint.term);
        let is_before_base = hint.index < self.base.index || last_possible_match.term > hint.term;
        if is_before_base {
            // The logs can match only before the base, so the result must be a compacted index.
            hint.index.next().min(self.base.index)
        } else {
            last_possible_match.index.next()
        }
    }

    /// Returns the last index before the tail.
    fn last_sealed_index(&self) -> LogIndex {
        let last = self.runs.last_index();
        last.unwrap_or_else(|| self.last_evicted())
    }
}

impl PartialEq for Log {
    fn eq(&self, other: &Self) -> bool {
        self.base == other.base
            && self.configurations.first() == other.configurations.first()
            && self.len() == other.len()
            && self.iter().eq(other.iter())
    }
}

impl Eq for Log {}

impl Hash for Log {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.base.hash(state);
        self.configurations.first().hash(state);
        self.len().hash(state);
        self.iter().for_each(|(_, entry)| entry.hash(state));
    }
}

impl std::fmt::Debug for Log {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_map().entries(self.iter()).finish()
    }
}
