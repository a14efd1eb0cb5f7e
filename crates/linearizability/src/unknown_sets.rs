//! Sets of selected operations with an unknown outcome.

use std::collections::BTreeMap;

/// Number of a set. Equal sets have equal numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OperationSetId(u32);

impl OperationSetId {
    /// The empty set.
    pub(super) const NONE: Self = Self(0);
}

/// Pairs of a class and the number of its selected operations, ordered by class.
type ClassCounts = Box<[(u32, u32)]>;

/// All sets that occurred in a search. Only the number of operations per class matters, because
/// equal operations are used in the order of their calls.
#[derive(Debug)]
pub(super) struct OperationSetInterner {
    sets: Vec<ClassCounts>,
    ids: BTreeMap<ClassCounts, OperationSetId>,
    bytes: usize,
}

impl OperationSetInterner {
    pub(super) fn new() -> Self {
        let empty = ClassCounts::default();
        Self {
            sets: vec![empty.clone()],
            ids: BTreeMap::from([(empty, OperationSetId::NONE)]),
            bytes: 0,
        }
    }

    /// Returns the number of operations of a class in a set.
    pub(super) fn count(&self, set: OperationSetId, class: u32) -> u32 {
        let counts = self.counts(set);
        let index = counts.binary_search_by_key(&class, |(class, _)| *class);
        index.map_or(0, |index| counts[index].1)
    }

    /// Returns the set with one more operation of a class.
    pub(super) fn with_one_more(&mut self, set: OperationSetId, class: u32) -> OperationSetId {
        let mut counts = self.counts(set).to_vec();
        match counts.binary_search_by_key(&class, |(class, _)| *class) {
            Ok(index) => counts[index].1 += 1,
            Err(index) => counts.insert(index, (class, 1)),
        }

        let counts = ClassCounts::from(counts);
        if let Some(id) = self.ids.get(&counts) {
            return *id;
        }

        let id = OperationSetId(
            u32::try_from(self.sets.len())
                .expect("the memory limit is reached before the numbers are used up"),
        );
        // The counts are stored twice: in `sets`, and as a key of `ids`.
        self.bytes += 2 * (size_of_val(&*counts) + size_of::<ClassCounts>() + 32);
        self.sets.push(counts.clone());
        self.ids.insert(counts, id);
        id
    }

    /// True if the first set is part of the second. Then everything that can follow the second can
    /// also follow the first.
    pub(super) fn is_subset(&self, first: OperationSetId, second: OperationSetId) -> bool {
        if first == second {
            return true;
        }

        // Both sets are ordered by class, so one pass over each is enough.
        let mut second_counts = self.counts(second).iter();
        self.counts(first).iter().all(|(class, count)| {
            let candidate = second_counts.find(|(second_class, _)| second_class >= class);
            candidate
                .is_some_and(|(second_class, second_count)| second_class == class && second_count >= count)
        })
    }

    /// Returns the approximate memory use in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    fn counts(&self, set: OperationSetId) -> &[(u32, u32)] {
        &self.sets[set.0 as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sets_are_compared_by_how_many_of_each_class() {
        let mut sets = OperationSetInterner::new();
        let one = sets.with_one_more(OperationSetId::NONE, 7);
        let two = sets.with_one_more(one, 7);
        let other = sets.with_one_more(one, 3);
        let both = sets.with_one_more(two, 3);
        assert_eq!(
            sets.with_one_more(other, 7),
            both,
            "the order of insertion does not matter"
        );
        assert_eq!(
            (sets.count(both, 7), sets.count(both, 3), sets.count(both, 1)),
            (2, 1, 0)
        );
        for (first, second, expected) in [
            (OperationSetId::NONE, both, true),
            (one, two, true),
            (two, one, false),
            (other, both, true),
            (two, other, false),
            (other, two, false),
            (both, both, true),
        ] {
            assert_eq!(sets.is_subset(first, second), expected, "{first:?} in {second:?}");
        }
    }
}
