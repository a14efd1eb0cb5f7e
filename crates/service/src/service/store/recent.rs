//! The last changes of a store, for clients that wait. They are not part of the replicated state.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use serde::{Deserialize, Serialize};

/// The most changes that are remembered, and the most deletions.
const REMEMBERED: usize = 16_384;
/// Keys are hashed into this many buckets. A change wakes the waiting requests of one bucket.
pub(in crate::service) const BUCKETS: usize = 16_384;

pub(in crate::service) fn bucket_of(key: &[u8]) -> usize {
    crc32c::crc32c(key) as usize % BUCKETS
}

#[derive(Debug, Default)]
pub(super) struct RecentKeyChanges {
    /// Number of all changes. A restore counts as one.
    count: u64,
    /// Bucket of the key of each remembered change, oldest first.
    buckets: VecDeque<usize>,
    /// The remembered deletions, oldest first.
    deletions: VecDeque<(Bytes, LogIndex)>,
    /// The latest remembered deletion of each key.
    last_deletions: BTreeMap<Bytes, LogIndex>,
    /// Index of the latest deletion that was dropped from `last_deletions`.
    forgotten: LogIndex,
    /// Upper bound for the index of the last restored snapshot.
    restored: LogIndex,
}

#[derive(Serialize, Deserialize)]
#[serde(rename = "News")]
pub(in crate::service) struct ChangedKeyBuckets {
    pub(in crate::service) count: u64,
    /// The buckets of the changed keys. `None` if any key may have changed.
    pub(in crate::service) buckets: Option<Vec<usize>>,
}

/// The last deletion of a key.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Deletion")]
pub(in crate::service) enum LastDeletion {
    At(LogIndex),
    /// No deletion of the key is remembered. If there was one, it is at most the higher of these indices.
    NotAfter {
        /// Index of the latest deletion, of any key, that was forgotten.
        forgotten: LogIndex,
        /// An upper bound for the index of the restored snapshot, which the store does not learn.
        restored: LogIndex,
    },
}

impl RecentKeyChanges {
    pub(super) fn record_change(&mut self, index: LogIndex, key: &[u8]) {
        self.count += 1;
        // A restored snapshot ends before any entry that is applied after it.
        self.restored = self.restored.min(index.previous());
        if self.buckets.len() == REMEMBERED {
            self.buckets.pop_front();
        }
        self.buckets.push_back(bucket_of(key));
    }

    pub(super) fn record_deletion(&mut self, index: LogIndex, key: Bytes) {
        self.last_deletions.insert(key.clone(), index);
        self.deletions.push_back((key, index));
        if self.deletions.len() <= REMEMBERED {
            return;
        }

        // Forget the oldest deletion. Its key stays in `last_deletions` if it was deleted again later.
        let Some((oldest_key, oldest_index)) = self.deletions.pop_front() else {
            return;
        };
        if self.last_deletions.get(&oldest_key) == Some(&oldest_index) {
            self.last_deletions.remove(&oldest_key);
            self.forgotten = oldest_index;
        }
    }

    pub(super) fn record_restore(&mut self) {
        *self = Self {
            count: self.count + 1,
            // The snapshot's index is unknown. The next change lowers this bound.
            restored: LogIndex::new(u64::MAX),
            ..Self::default()
        };
    }

    /// Returns the changes after the first `seen_count`, without buckets if some of them are forgotten.
    pub(super) fn changes_since(&self, seen_count: u64) -> ChangedKeyBuckets {
        let new_count = usize::try_from(self.count.saturating_sub(seen_count)).ok();
        let first = new_count.and_then(|new_count| self.buckets.len().checked_sub(new_count));
        ChangedKeyBuckets {
            count: self.count,
            buckets: first.map(|first| self.buckets.range(first..).copied().collect()),
        }
    }

    pub(super) fn last_deletion(&self, key: &[u8]) -> LastDeletion {
        let unknown = LastDeletion::NotAfter {
            forgotten: self.forgotten,
            restored: self.restored,
        };
        self.last_deletions
            .get(key)
            .copied()
            .map_or(unknown, LastDeletion::At)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_when_changes_were_forgotten() {
        let (mut recent, last) = (RecentKeyChanges::default(), REMEMBERED as u64 + 1);
        for number in 1..=last {
            recent.record_change(LogIndex::new(number), b"x");
            recent.record_deletion(LogIndex::new(number), number.to_string().into());
        }
        assert_eq!(recent.changes_since(0).buckets, None);
        assert_eq!(
            recent.changes_since(1).buckets,
            Some(vec![bucket_of(b"x"); REMEMBERED])
        );
        assert_eq!(recent.last_deletion(b"2"), LastDeletion::At(LogIndex::new(2)));
        assert_eq!(
            recent.last_deletion(b"1"),
            LastDeletion::NotAfter {
                forgotten: LogIndex::new(1),
                restored: LogIndex::GENESIS
            }
        );
        recent.record_restore();
        assert_eq!(recent.changes_since(last).buckets, None);
    }
}
