//! The hash of a trace.
//!
//! It is fast: one 64-bit multiplication per word, and no work at the beginning or end of a record.
//! A world hashes some hundred words for every message. The hash is also the complete state, so a
//! save can continue it.
//!
//! Each step is a bijection of the state, and different words lead to different states. So traces
//! that differ in one word never have the same hash. Other traces have it with a probability of
//! 2⁻¹²⁸. The hash does not protect against an attacker who wants to create a collision.
//!
//! The result is the same on every platform: sizes are hashed as 64 bits, and bytes in
//! little-endian order.

use std::hash::Hasher;

/// Hash of all words written so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct TraceHasher {
    /// Combined with the next word.
    next: u64,
    /// Combined with the word after the next.
    after: u64,
}

/// An odd number with evenly distributed bits: the first 64 bits of the fractional part of π.
const FACTOR: u64 = 0x243f_6a88_85a3_08d3;

impl TraceHasher {
    /// Continues from a hash.
    pub(super) const fn from_hash(hash: u128) -> Self {
        let (next, after) = halves(hash);
        Self { next, after }
    }

    /// Returns the hash.
    pub(super) const fn hash(self) -> u128 {
        (self.next as u128) << 64 | self.after as u128
    }

    #[inline]
    const fn mix_in(&mut self, word: u64) {
        let product = (self.next ^ word) as u128 * FACTOR as u128;
        let (high, low) = halves(product);
        // Without the factor, a zero word would not change a zero state.
        (self.next, self.after) = (self.after ^ high ^ FACTOR, low);
    }
}

/// Returns the upper and the lower half of a number.
#[expect(clippy::cast_possible_truncation, reason = "each half fits in 64 bits")]
const fn halves(number: u128) -> (u64, u64) {
    ((number >> 64) as u64, number as u64)
}

impl Hasher for TraceHasher {
    fn finish(&self) -> u64 {
        self.next ^ self.after
    }

    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        for word in words {
            self.mix_in(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            let mut last = [0; 8];
            last[..rest.len()].copy_from_slice(rest);
            // There are at most seven bytes, so the last one is free to hold their number.
            last[7] = u8::try_from(rest.len()).expect("a remainder has fewer than eight bytes");
            self.mix_in(u64::from_le_bytes(last));
        }
    }

    #[inline]
    fn write_u8(&mut self, number: u8) {
        self.mix_in(u64::from(number));
    }

    #[inline]
    fn write_u16(&mut self, number: u16) {
        self.mix_in(u64::from(number));
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.mix_in(u64::from(number));
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.mix_in(number);
    }

    #[inline]
    fn write_u128(&mut self, number: u128) {
        let (high, low) = halves(number);
        self.mix_in(low);
        self.mix_in(high);
    }

    #[inline]
    fn write_usize(&mut self, number: usize) {
        self.mix_in(number as u64);
    }

    #[inline]
    fn write_i8(&mut self, number: i8) {
        self.write_i64(i64::from(number));
    }

    #[inline]
    fn write_i16(&mut self, number: i16) {
        self.write_i64(i64::from(number));
    }

    #[inline]
    fn write_i32(&mut self, number: i32) {
        self.write_i64(i64::from(number));
    }

    #[inline]
    fn write_i64(&mut self, number: i64) {
        self.mix_in(number.cast_unsigned());
    }

    #[inline]
    fn write_i128(&mut self, number: i128) {
        self.write_u128(number.cast_unsigned());
    }

    #[inline]
    fn write_isize(&mut self, number: isize) {
        self.write_i64(number as i64);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::hash::Hash;

    use super::*;

    fn hash_of(value: impl Hash) -> u128 {
        let mut hasher = TraceHasher::default();
        value.hash(&mut hasher);
        hasher.hash()
    }

    /// The hash must never change: traces are compared between machines, and saves continue from
    /// it.
    #[test]
    fn the_hash_never_changes() {
        let pinned = hash_of((1_u8, 2_u64, -3_i32, "four", [5_u8, 6].as_slice(), Some(7_u128)));
        assert_eq!(pinned, 0xbf1d_69f1_16b5_ab96_13e8_f80c_9bda_b2e8, "{pinned:#x}");
        assert_eq!(TraceHasher::from_hash(pinned).hash(), pinned);
    }

    #[test]
    fn different_values_have_different_hashes() {
        let mut seen = BTreeSet::new();
        for length in 0..40 {
            for bit in 0..length * 8 {
                let mut bytes = vec![0_u8; length];
                bytes[bit / 8] = 1 << (bit % 8);
                assert!(seen.insert(hash_of(&bytes)), "bit {bit} of {length}");
            }
            assert!(seen.insert(hash_of(vec![0_u8; length])), "{length} zeros");
        }
        let mut seen = BTreeSet::new();
        for first in 0..100_u64 {
            for second in 0..100_u64 {
                assert!(seen.insert(hash_of((first, second))), "{first}, {second}");
            }
        }
    }

    #[test]
    fn every_bit_changes_about_half_of_the_hash() {
        for bit in 0..64 {
            let (one, other) = (hash_of([0_u64; 4]), hash_of([1_u64 << bit, 0, 0, 0]));
            let changed = (one ^ other).count_ones();
            assert!((32..96).contains(&changed), "bit {bit} changes {changed}");
        }
    }
}
