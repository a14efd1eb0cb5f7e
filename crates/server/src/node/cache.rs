//! The log's memory as a cache, if the store can read its entries back.
//!
//! Applied entries leave memory without a snapshot. The host reads them again on another thread: for a
//! follower that lags, and for the state machine after a restart.
//!
//! The log store knows where each 256 KiB of entries begin. Its files have no index, because the start
//! reads them all anyway.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;

use raft_consensus::Log;
use raft_consensus::durable::Store;
use raft_consensus::types::{Entries, LogIndex, Term};

use super::Node;
use super::budget::{MemoryBudgetShare, OVERHEAD};
use crate::machine::StateMachine;

/// The least limit for the entries that a leader keeps for its followers, in bytes.
const KEPT_MIN: u64 = 1 << 30;

#[derive(Debug)]
pub(crate) struct EntryCache {
    /// The entries that the host is reading, with the terms in which they were asked for.
    reading: BTreeMap<LogIndex, Term>,
    kept_min: u64,
}

impl Default for EntryCache {
    fn default() -> Self {
        Self::keeping(KEPT_MIN)
    }
}

impl EntryCache {
    pub(crate) fn keeping(kept_min: u64) -> Self {
        Self {
            reading: BTreeMap::new(),
            kept_min,
        }
    }
}

/// An entry that is needed, and that the store does not return.
#[derive(Debug, thiserror::Error)]
#[error("the disk failed: entry {index} can't be read: {source}")]
pub(crate) struct MissingEntryError {
    index: LogIndex,
    source: io::Error,
}

/// Returns what the entries in memory count towards the limit.
pub(crate) fn bytes_in_memory(log: &Log) -> u64 {
    log.__private_weight_in_memory() + OVERHEAD * log.last_index().since(log.__private_last_evicted())
}

/// Returns the entry up to which a log must be evicted, so that at most `bytes` stay in memory. Entries after
/// `most` stay in any case.
pub(crate) fn last_to_evict(log: &Log, bytes: u64, most: LogIndex) -> Option<LogIndex> {
    let mut excess = bytes_in_memory(log).saturating_sub(bytes);
    let mut through = None;
    while excess > 0 {
        let run = log.run_from(through.unwrap_or(log.__private_last_evicted()).next());
        if run.is_empty() || run.last_index() > most {
            break;
        }
        excess = excess.saturating_sub(run.weight() + OVERHEAD * run.len() as u64);
        through = Some(run.last_index());
    }
    through
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Frees the oldest entries beyond the share of the cache.
    pub(super) fn evict(&mut self) {
        if self.cache.is_none() {
            return;
        }
        let state = self.state();
        let most = state.volatile.applied.min(state.volatile.durability.through);
        if let Some(through) = last_to_evict(
            &state.persistent.log,
            self.share(MemoryBudgetShare::PART_OF_LOG),
            most,
        ) {
            self.raft.__private_evict(through);
        }
    }

    /// Returns the limit for the entries that stay on the disk for followers, in bytes.
    ///
    /// A link that is faster than the writers carries the snapshot before they have written its size.
    pub(super) fn kept_for_followers(&self) -> u64 {
        let Some(cache) = &self.cache else {
            return 0;
        };
        let policy = self.settings.raft.limits.compaction.weight.unwrap_or(0);
        let snapshot = self.snapshot_bytes().max(policy);
        cache.kept_min.max(snapshot.saturating_mul(2))
    }

    /// Returns the entries from which the host must begin to read.
    pub(crate) fn take_reads(&mut self) -> Vec<LogIndex> {
        let term = self.state().persistent.metadata.term;
        let Some(cache) = &mut self.cache else {
            return Vec::new();
        };

        let mut missing = self.raft.__private_missing_entries();
        missing.retain(|index| match cache.reading.entry(*index) {
            Entry::Vacant(place) => {
                place.insert(term);
                true
            }
            Entry::Occupied(_) => false,
        });
        missing
    }

    /// Takes the result of a read that began at `index`.
    pub(crate) fn on_entries_read(
        &mut self,
        index: LogIndex,
        read: io::Result<Entries>,
    ) -> Result<(), MissingEntryError> {
        let asked = self.cache.as_mut().and_then(|cache| cache.reading.remove(&index));
        // A snapshot or another leader may have removed the entry. If not, the next step asks again.
        let persistent = &self.state().persistent;
        if asked != Some(persistent.metadata.term) || index < persistent.log.first_index() {
            return Ok(());
        }

        let entries = read.map_err(|source| MissingEntryError { index, source })?;
        if entries.first_index() == index && self.raft.__private_load(&entries) {
            return Ok(());
        }
        let source = io::Error::other("the store returns other entries than it was given");
        Err(MissingEntryError { index, source })
    }
}
