//! The last changes of a store, for clients that wait. They are no part of the replicated state.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use serde::{Deserialize, Serialize};

/// The most changes that are remembered, and the most deletions.
const REMEMBERED: usize = 16_384;
pub(in crate::service) const BUCKETS: usize = 16_384;

pub(in crate::service) fn bucket_of(key: &[u8]) -> usize {
    crc32c::crc32c(key) as usize % BUCKETS
}

#[derive(Debug, Default)]
pub(super) struct RecentKeyChanges {
    /// Number of all changes. A restore counts as one.
    count: u64,
    buckets: VecDeque<usize>,
    deletions: VecDeque<(Bytes, LogIndex)>,
    last_deletions: BTreeMap<Bytes, LogIndex>,
    forgotten: LogIndex,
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
    NotAfter {
        /// The last deletion for which there was no room.
        forgotten: LogIndex,
        /// An upper bound for the index of the restored snapshot, which the store does not learn.
        restored: LogIndex,
    },
}

impl RecentKeyChanges {
    pub(super) fn note_change(&mut self, index: LogIndex, key: &[u8]) {
        self.count += 1;
        self.restored = self.restored.min(index.previous());
        if self.buckets.len() == REMEMBERED {
            self.buckets.pop_front();
        }
        self.buckets.push_back(bucket_of(key));
    }

    pub(super) fn note_deletion(&mut self, index: LogIndex, key: Bytes) {
        self.last_deletions.insert(key.clone(), index);
        self.deletions.push_back((key, index));
        if self.deletions.len() > REMEMBERED
            && let Some((key, index)) = self.deletions.pop_front()
            && self.last_deletions.get(&key) == Some(&index)
        {
            self.last_deletions.remove(&key);
            self.forgotten = index;
        }
    }

    pub(super) fn note_restore(&mut self) {
        *self = Self {
            count: self.count + 1,
            restored: LogIndex::new(u64::MAX),
            ..Self::default()
        };
    }

    /// Returns the changes after the first `seen`.
    pub(super) fn news(&self, seen: u64) -> ChangedKeyBuckets {
        let new = usize::try_from(self.count.saturating_sub(seen)).ok();
        let first = new.and_then(|new| self.buckets.len().checked_sub(new));
        ChangedKeyBuckets {
            count: self.count,
            buckets: first.map(|first| self.buckets.range(first..).copied().collect()),
        }
    }

    pub(super) fn deletion(&self, key: &[u8]) -> LastDeletion {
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
    fn forgotten_changes_are_admitted() {
        let (mut recent, last) = (RecentKeyChanges::default(), REMEMBERED as u64 + 1);
        for number in 1..=last {
            recent.note_change(LogIndex::new(number), b"x");
            recent.note_deletion(LogIndex::new(number), number.to_string().into());
        }
        assert_eq!(recent.news(0).buckets, None);
        assert_eq!(recent.news(1).buckets, Some(vec![bucket_of(b"x"); REMEMBERED]));
        assert_eq!(recent.deletion(b"2"), LastDeletion::At(LogIndex::new(2)));
        assert_eq!(
            recent.deletion(b"1"),
            LastDeletion::NotAfter {
                forgotten: LogIndex::new(1),
                restored: LogIndex::GENESIS
            }
        );
        recent.note_restore();
        assert_eq!(recent.news(last).buckets, None);
    }
}
