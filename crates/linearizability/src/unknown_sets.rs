//! Sets of selected operations with an unknown outcome.

use std::collections::BTreeMap;

/// Number of a set. Equal sets have equal numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OperationSetId(u32);

impl OperationSetId {
    /// The empty set.
    pub(super) const NONE: Self = Self(0);
}

/// Number of selected operations of each class, ordered by class.
type ClassCounts = Box<[(u32, u32)]>;

/// All sets that occurred in a search. Only the number of operations per class matters, because
/// equal operations are used in the order of their calls.
#[derive(Debug)]
pub(super) struct OperationSetInterner {
    sets: Vec<ClassCounts>,
    names: BTreeMap<ClassCounts, OperationSetId>,
    bytes: usize,
}

impl OperationSetInterner {
    pub(super) fn new() -> Self {
        let none = ClassCounts::default();
        Self {
            sets: vec![none.clone()],
            names: BTreeMap::from([(none, OperationSetId::NONE)]),
            bytes: 0,
        }
    }

    /// Returns the number of operations of a class in a set.
    pub(super) fn count(&self, used: OperationSetId, class: u32) -> u32 {
        let counts = self.of(used);
        let at = counts.binary_search_by_key(&class, |(class, _)| *class);
        at.map_or(0, |at| counts[at].1)
    }

    /// Returns the set with one more operation of a class.
    pub(super) fn with(&mut self, used: OperationSetId, class: u32) -> OperationSetId {
        let mut counts = self.of(used).to_vec();
        match counts.binary_search_by_key(&class, |(class, _)| *class) {
            Ok(at) => counts[at].1 += 1,
            Err(at) => counts.insert(at, (class, 1)),
        }
        let counts = ClassCounts::from(counts);
        if let Some(name) = self.names.get(&counts) {
            return *name;
        }
        let name = OperationSetId(
            u32::try_from(self.sets.len())
                .expect("the memory limit is reached before the numbers are used up"),
        );
        self.bytes += 2 * (size_of_val(&*counts) + size_of::<ClassCounts>() + 32);
        self.sets.push(counts.clone());
        self.names.insert(counts, name);
        name
    }

    /// True if the first set is part of the second. Then everything that can follow the second can
    /// also follow the first.
    pub(super) fn is_within(&self, first: OperationSetId, second: OperationSetId) -> bool {
        let mut others = self.of(second).iter();
        first == second
            || self.of(first).iter().all(|(class, count)| {
                let other = others.find(|(other, _)| other >= class);
                other.is_some_and(|(other, more)| other == class && more >= count)
            })
    }

    /// Returns the approximate memory use in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    fn of(&self, used: OperationSetId) -> &[(u32, u32)] {
        &self.sets[used.0 as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sets_are_compared_by_how_many_of_each_class() {
        let mut sets = OperationSetInterner::new();
        let one = sets.with(OperationSetId::NONE, 7);
        let two = sets.with(one, 7);
        let other = sets.with(one, 3);
        let both = sets.with(two, 3);
        assert_eq!(
            sets.with(other, 7),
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
            assert_eq!(sets.is_within(first, second), expected, "{first:?} in {second:?}");
        }
    }
}
