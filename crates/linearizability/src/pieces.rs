//! Finds out which appended texts occur in the relevant texts.

use std::collections::BTreeSet;

/// Set of the pieces that occur in some texts, by hash. Because of hash collisions it can contain a
/// piece that does not occur, but it never lacks one that does.
#[derive(Debug, Default)]
pub(super) struct SubstringSet {
    /// Hash table of the pieces. Its length is a power of two, and at most a quarter is in use. Empty if
    /// the search would take too long.
    table: Vec<PieceBucket>,
}

#[derive(Clone, Copy, Debug)]
struct PieceBucket {
    /// Hash of the piece, or [`FREE`].
    hash: u64,
    /// True if a substring of the texts has this hash.
    occurs: bool,
}

/// Maximum number of different piece lengths. Each length takes one pass over the texts.
const LENGTH_COUNT_LIMIT: usize = 16;
/// Maximum number of bytes to scan in all passes together.
const SCANNED_BYTES_LIMIT: usize = 1 << 26;

/// Marks a free bucket.
const FREE: u64 = 0;
/// Base of the rolling hash.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;

impl SubstringSet {
    /// Finds out which of the `wanted` pieces occur in `texts`, which must be sorted.
    pub(super) fn new<'a>(texts: &[&str], wanted: impl Iterator<Item = &'a str>) -> Self {
        let wanted: Vec<&str> = wanted.filter(|piece| !piece.is_empty()).collect();
        let lengths: BTreeSet<usize> = wanted.iter().map(|piece| piece.len()).collect();

        let maximal_texts = without_prefixes(texts);
        let bytes: usize = maximal_texts.iter().map(|text| text.len()).sum();
        let bytes_to_scan = bytes.saturating_mul(lengths.len());
        if lengths.len() > LENGTH_COUNT_LIMIT || bytes_to_scan > SCANNED_BYTES_LIMIT {
            // Scanning would take too long. With an empty table, `may_contain` is true for every piece.
            return Self::default();
        }

        // Enter the wanted pieces into the table, then mark those that occur.
        let bucket_count = (4 * wanted.len()).next_power_of_two();
        let free_bucket = PieceBucket {
            hash: FREE,
            occurs: false,
        };
        let mut pieces = Self {
            table: vec![free_bucket; bucket_count],
        };
        for piece in wanted {
            let hash = hash_piece(piece.as_bytes());
            let index = pieces.find_bucket(hash);
            pieces.table[index].hash = hash;
        }

        for length in lengths {
            for text in &maximal_texts {
                pieces.mark_substrings(text, length);
            }
        }
        pieces
    }

    /// Marks all pieces of one length in a text, with a rolling hash.
    fn mark_substrings(&mut self, text: &[u8], length: usize) {
        let Some(first_window) = text.get(..length) else {
            return;
        };
        // The first byte of a window enters its hash with the factor `BASE` to the power of `length - 1`.
        let outgoing_weight = (1..length).fold(1_u64, |power, _| power.wrapping_mul(BASE));
        let mut sum = polynomial_hash(first_window);
        self.mark(finalize_hash(sum));

        // Slide the window by one byte at a time.
        for (outgoing, incoming) in text.iter().zip(&text[length..]) {
            sum = sum.wrapping_sub(byte_value(*outgoing).wrapping_mul(outgoing_weight));
            sum = sum.wrapping_mul(BASE).wrapping_add(byte_value(*incoming));
            self.mark(finalize_hash(sum));
        }
    }

    fn mark(&mut self, hash: u64) {
        let index = self.find_bucket(hash);
        self.table[index].occurs |= self.table[index].hash == hash;
    }

    /// True if a piece can occur in the texts.
    pub(super) fn may_contain(&self, piece: &str) -> bool {
        if piece.is_empty() || self.table.is_empty() {
            return true;
        }
        let hash = hash_piece(piece.as_bytes());
        let bucket = self.table[self.find_bucket(hash)];
        bucket.hash == hash && bucket.occurs
    }

    /// Returns the position of a hash in the table, or the free one for it.
    fn find_bucket(&self, hash: u64) -> usize {
        let mask = self.table.len() - 1;
        let mut index = usize::try_from(hash >> 32).expect("half of a word fits in `usize`") & mask;
        while self.table[index].hash != FREE && self.table[index].hash != hash {
            index = (index + 1) & mask;
        }
        index
    }
}

/// Returns the texts that are not a prefix of another one, because a prefix contains no further pieces.
/// `sorted_texts` must be sorted, so that a prefix comes directly before a text that begins with it.
fn without_prefixes<'a>(sorted_texts: &[&'a str]) -> Vec<&'a [u8]> {
    let is_prefix_of_next = |index: usize| {
        sorted_texts
            .get(index + 1)
            .is_some_and(|next| next.starts_with(sorted_texts[index]))
    };
    (0..sorted_texts.len())
        .filter(|index| !is_prefix_of_next(*index))
        .map(|index| sorted_texts[index].as_bytes())
        .collect()
}

/// Adds 1, so that zero bytes change the hash.
fn byte_value(byte: u8) -> u64 {
    u64::from(byte) + 1
}

fn polynomial_hash(bytes: &[u8]) -> u64 {
    let add = |sum: u64, byte: &u8| sum.wrapping_mul(BASE).wrapping_add(byte_value(*byte));
    bytes.iter().fold(0, add)
}

fn hash_piece(bytes: &[u8]) -> u64 {
    finalize_hash(polynomial_hash(bytes))
}

/// Mixes the bits of a polynomial hash. The result is never [`FREE`].
fn finalize_hash(sum: u64) -> u64 {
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
        let pieces = SubstringSet::new(&texts, wanted.into_iter());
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
            assert_eq!(pieces.may_contain(piece), expected, "{piece}");
        }
    }
}
