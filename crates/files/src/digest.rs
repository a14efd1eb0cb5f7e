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

/// Returns the hash of a text.
pub fn digest(text: &str) -> u128 {
    use std::hash::Hasher as _;
    let mut hasher = StableSipHasher128::new();
    hasher.write(text.as_bytes());
    hasher.finish::<StableHashOutput>().0
}

/// Returns a number below `end` that depends only on the text. The result is 0 if `end` is 0.
#[expect(clippy::cast_possible_truncation, reason = "the remainder is less than a u64")]
pub fn number_below(end: u64, text: &str) -> u64 {
    digest(text).checked_rem(u128::from(end)).unwrap_or_default() as u64
}
