//! Random choices of the fuzzer.

use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};

/// A random number generator (`SplitMix64`: Steele, Lea, Flood, "Fast splittable pseudorandom
/// number generators", 2014). The same seed gives the same choices on every platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Random(u64);

impl Random {
    /// Creates a generator for one purpose. Different purposes of the same seed are independent.
    pub fn new(seed: u64, purpose: u64) -> Self {
        let mut random = Self(seed ^ purpose.wrapping_mul(0xD6E8_FEB8_6659_FD93));
        random.word();
        random
    }

    /// Returns 64 random bits.
    pub fn word(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// Returns a random number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.word() % bound.max(1)
    }

    /// Returns a random number in a range, including both ends.
    pub fn between(&mut self, (min, max): (u64, u64)) -> u64 {
        min + self.below(max.saturating_sub(min) + 1)
    }

    /// Returns true with a probability of one in `count`.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    /// Selects one of the values. There must be at least one.
    pub fn one_of<T: Copy>(&mut self, values: &[T]) -> T {
        let place = self.below(values.len() as u64);
        values[usize::try_from(place).expect("the value is below the length of a list")]
    }

    /// Selects one of the values, or returns `None` if there are none.
    pub fn any_of<T: Copy>(&mut self, values: &[T]) -> Option<T> {
        (!values.is_empty()).then(|| self.one_of(values))
    }

    /// Returns the values in random order.
    pub fn shuffled<T>(&mut self, mut values: Vec<T>) -> Vec<T> {
        for place in (1..values.len()).rev() {
            let other = usize::try_from(self.below(place as u64 + 1))
                .expect("the value is below the length of a list");
            values.swap(place, other);
        }
        values
    }

    /// Returns a random subset, which contains each node with a probability of one half.
    pub fn some_of(&mut self, nodes: &[NodeId]) -> Vec<NodeId> {
        nodes.iter().copied().filter(|_| self.one_in(2)).collect()
    }

    /// Returns a random time from `min` to `max` milliseconds after `from`, in whole microseconds.
    pub fn within(&mut self, from: VirtualTime, (min, max): (u64, u64)) -> VirtualTime {
        from.after(Duration::from_micros(self.between((min * 1_000, max * 1_000))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn purposes_are_independent_and_repeatable() {
        let draw = |seed, purpose| Random::new(seed, purpose).word();
        assert_eq!(draw(1, 1), draw(1, 1));
        assert_ne!(draw(1, 1), draw(1, 2));
        assert_ne!(draw(1, 1), draw(2, 1));
    }

    #[test]
    fn a_shuffle_keeps_all_values() {
        let mut random = Random::new(3, 0);
        let mut all = random.shuffled((0..50).collect::<Vec<u32>>());
        assert_ne!(all, (0..50).collect::<Vec<u32>>());
        all.sort_unstable();
        assert_eq!(all, (0..50).collect::<Vec<u32>>());
    }

    #[test]
    fn a_range_includes_both_ends() {
        let mut random = Random::new(3, 0);
        let drawn: std::collections::BTreeSet<u64> = (0..200).map(|_| random.between((3, 6))).collect();
        assert_eq!(drawn, [3, 4, 5, 6].into());
    }
}
