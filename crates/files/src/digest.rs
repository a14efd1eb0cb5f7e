//! A hash that is the same on every machine and in every version.

use rustc_stable_hash::FromStableHash;
use rustc_stable_hash::hashers::{SipHasher128Hash, StableSipHasher128};

struct StableHashOutput(u128);

impl FromStableHash for StableHashOutput {
    type Hash = SipHasher128Hash;

    fn from(SipHasher128Hash([high, low]): SipHasher128Hash) -> Self {
        Self(u128::from(high) << 64 | u128::from(low))
    }
}

/// Returns the 128-bit hash of a text, or of any bytes.
pub fn digest(content: &(impl AsRef<[u8]> + ?Sized)) -> u128 {
    use std::hash::Hasher as _;

    let mut hasher = StableSipHasher128::new();
    hasher.write(content.as_ref());
    hasher.finish::<StableHashOutput>().0
}

/// Hashes a text to a number in `0..end`. Returns 0 if `end` is 0.
#[expect(clippy::cast_possible_truncation, reason = "the remainder is less than a u64")]
pub fn number_below(end: u64, text: &str) -> u64 {
    if end == 0 {
        return 0;
    }
    (digest(text) % u128::from(end)) as u64
}
