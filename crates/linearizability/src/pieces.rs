//! Finds out which appended texts occur in the relevant texts.

use std::collections::BTreeSet;

/// Set of the pieces that occur in some texts, by hash. Because of hash collisions it can contain a
/// piece that does not occur, but it never lacks one that does.
#[derive(Debug, Default)]
pub(super) struct SubstringSet {
    /// Hash table: the hash of each piece, and whether it occurs. Its length is a power of two, and
    /// at most a quarter is in use. Empty if the search would take too long.
    table: Vec<(u64, bool)>,
}

/// Maximum number of different lengths, and maximum number of bytes to search for all lengths
/// together.
const LENGTHS: usize = 16;
const WORK: usize = 1 << 26;

/// Marks a free entry of the table.
const FREE: u64 = 0;
/// Base of the rolling hash.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;

impl SubstringSet {
    /// Searches for pieces in sorted texts.
    pub(super) fn of<'a>(texts: &[&str], wanted: impl Iterator<Item = &'a str>) -> Self {
        let wanted: Vec<&str> = wanted.filter(|piece| !piece.is_empty()).collect();
        let lengths: BTreeSet<usize> = wanted.iter().map(|piece| piece.len()).collect();
        // A text that is the beginning of another one contains no further pieces.
        let is_begun = |at: usize| texts.get(at + 1).is_some_and(|next| next.starts_with(texts[at]));
        let whole: Vec<&[u8]> = (0..texts.len())
            .filter(|at| !is_begun(*at))
            .map(|at| texts[at].as_bytes())
            .collect();
        let bytes: usize = whole.iter().map(|text| text.len()).sum();
        if lengths.len() > LENGTHS || bytes.saturating_mul(lengths.len()) > WORK {
            return Self::default();
        }
        let places = (4 * wanted.len()).next_power_of_two();
        let mut pieces = Self {
            table: vec![(FREE, false); places],
        };
        for piece in wanted {
            let hash = hash_of(piece.as_bytes());
            let at = pieces.place(hash);
            pieces.table[at].0 = hash;
        }
        for length in lengths {
            for text in &whole {
                pieces.look_in(text, length);
            }
        }
        pieces
    }

    /// Marks all pieces of one length in a text, with a rolling hash.
    fn look_in(&mut self, text: &[u8], length: usize) {
        let Some(first) = text.get(..length) else {
            return;
        };
        let leaving = (1..length).fold(1_u64, |power, _| power.wrapping_mul(BASE));
        let mut sum = sum_of(first);
        self.mark(finished(sum));
        for (gone, come) in text.iter().zip(&text[length..]) {
            sum = sum.wrapping_sub(value_of(*gone).wrapping_mul(leaving));
            sum = sum.wrapping_mul(BASE).wrapping_add(value_of(*come));
            self.mark(finished(sum));
        }
    }

    fn mark(&mut self, hash: u64) {
        let at = self.place(hash);
        self.table[at].1 |= self.table[at].0 == hash;
    }

    /// True if a piece can occur in the texts.
    pub(super) fn may_hold(&self, piece: &str) -> bool {
        piece.is_empty() || self.table.is_empty() || {
            let hash = hash_of(piece.as_bytes());
            self.table[self.place(hash)] == (hash, true)
        }
    }

    /// Returns the position of a hash in the table, or the free one for it.
    fn place(&self, hash: u64) -> usize {
        let mask = self.table.len() - 1;
        let mut at = usize::try_from(hash >> 32).expect("half of a word fits in `usize`") & mask;
        while self.table[at].0 != FREE && self.table[at].0 != hash {
            at = (at + 1) & mask;
        }
        at
    }
}

/// Adds 1, so that zero bytes change the hash.
fn value_of(byte: u8) -> u64 {
    u64::from(byte) + 1
}

fn sum_of(bytes: &[u8]) -> u64 {
    let add = |sum: u64, byte: &u8| sum.wrapping_mul(BASE).wrapping_add(value_of(*byte));
    bytes.iter().fold(0, add)
}

fn hash_of(bytes: &[u8]) -> u64 {
    finished(sum_of(bytes))
}

/// Distributes the differences over all bits.
fn finished(sum: u64) -> u64 {
    let mixed = (sum ^ (sum >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    (mixed ^ (mixed >> 32)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_pieces_that_occur_are_found() {
        let texts = ["<1>", "<1><22>", "<7>x"];
        let wanted = ["<1>", "<22>", "<7>", "<8>", "1><", "<23>", "x"];
        let pieces = SubstringSet::of(&texts, wanted.into_iter());
        for (piece, expected) in [
            ("<1>", true),
            ("<22>", true),
            ("<7>", true),
            ("1><", true),
            ("x", true),
            ("", true),
            ("<8>", false),
            ("<23>", false),
        ] {
            assert_eq!(pieces.may_hold(piece), expected, "{piece}");
        }
    }
}
