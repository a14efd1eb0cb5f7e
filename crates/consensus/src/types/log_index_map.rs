//! A map from log indices to values, for indices that are mostly consecutive.

use std::collections::BTreeMap;

use super::{ChunkedVec, LogIndex};

/// A map from log indices to values.
///
/// Most insertions are at the next index. They go into a [`ChunkedVec`], which clones share. All
/// other insertions go into a `BTreeMap`.
#[derive(Clone, Debug, Default)]
pub struct LogIndexMap<T: Clone> {
    /// Log index of the first element of `dense`.
    first: LogIndex,
    dense: ChunkedVec<T>,
    /// Values at indices that `dense` has not reached.
    sparse: BTreeMap<LogIndex, T>,
}

impl<T: Clone> LogIndexMap<T> {
    /// Creates an empty map.
    pub const fn new() -> Self {
        Self {
            first: LogIndex::GENESIS,
            dense: ChunkedVec::new(),
            sparse: BTreeMap::new(),
        }
    }

    /// Returns the number of values that a clone copies instead of sharing.
    pub fn copied(&self) -> usize {
        self.dense.copied() + self.sparse.len()
    }

    /// Returns the value at an index.
    pub fn get(&self, index: LogIndex) -> Option<&T> {
        let in_dense = self.offset_of(index).and_then(|offset| self.dense.get(offset));
        if in_dense.is_some() || self.sparse.is_empty() {
            return in_dense;
        }
        self.sparse.get(&index)
    }

    /// Inserts a value if the index has none. Otherwise the old value stays and `make` is not
    /// called.
    pub fn insert_if_absent(&mut self, index: LogIndex, make: impl FnOnce() -> T) {
        if self.get(index).is_some() {
            return;
        }

        // An empty sequence can begin again at any index.
        if self.dense.is_empty() {
            self.first = index;
            self.dense = ChunkedVec::new();
        }
        if index == self.next_dense_index() {
            self.dense.push(make());
            self.move_adjacent_to_dense();
        } else {
            self.sparse.insert(index, make());
        }
    }

    /// Removes the values at all indices before this one.
    pub fn forget_before(&mut self, index: LogIndex) {
        self.dense
            .take_out_before(self.offset_of(index).unwrap_or_default());
        if !self.sparse.is_empty() {
            self.sparse = self.sparse.split_off(&index);
        }
    }

    /// Moves values from `sparse` to `dense` while they are next in line.
    fn move_adjacent_to_dense(&mut self) {
        while !self.sparse.is_empty()
            && let Some(value) = self.sparse.remove(&self.next_dense_index())
        {
            self.dense.push(value);
        }
    }

    /// Returns the index after the last one in `dense`.
    fn next_dense_index(&self) -> LogIndex {
        LogIndex::new(self.first.number() + self.dense.end() as u64)
    }

    /// Returns the offset of an index in `dense`, or `None` if the index is before its first one.
    fn offset_of(&self, index: LogIndex) -> Option<usize> {
        let offset = index.number().checked_sub(self.first.number())?;
        usize::try_from(offset).ok()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Compares the map with a `BTreeMap`.
        #[test]
        fn log_index_map_behaves_like_a_btree_map(steps in prop::collection::vec((0_u8..9, 1_u64..40, any::<u8>()), 0..60)) {
            let (mut map, mut oracle) = (LogIndexMap::new(), BTreeMap::new());
            let mut next = 10;
            for (step, number, value) in steps {
                let index = match step {
                    0 => {
                        map.forget_before(LogIndex::new(number));
                        oracle = oracle.split_off(&LogIndex::new(number));
                        continue;
                    }
                    1..4 => LogIndex::new(number),
                    _ => LogIndex::new(next),
                };
                next = next.max(index.number()) + 1;
                map.insert_if_absent(index, || value);
                oracle.entry(index).or_insert(value);
                for index in (0..120).map(LogIndex::new) {
                    prop_assert_eq!(map.get(index), oracle.get(&index), "{}", index);
                }
            }
        }
    }
}
