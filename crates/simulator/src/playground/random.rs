//! Random values, each a pure function of the seed and its key.
//!
//! A value depends only on the seed and on the event that it belongs to. So two runs that differ in
//! one lost vote use the same random values everywhere else.

use std::time::Duration;

use super::settings::{LinkSettings, Span};

/// Purpose of a random value, the first word of its key. The comments name the other words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RandomPurpose {
    /// Duration of an election timeout: node, term.
    ElectionTimeout = 1,
    /// Travel time of a message: link, kind, ordinal.
    Latency = 2,
    /// Whether a message is lost: link, kind, ordinal.
    Loss = 3,
    /// Whether a message is duplicated: link, kind, ordinal.
    Duplication = 4,
    /// Travel time of the duplicate: link, kind, ordinal.
    CopyLatency = 5,
    /// Whether a message is delayed, so that later ones overtake it: link, kind, ordinal.
    Reordering = 6,
    /// Duration of that delay: link, kind, ordinal.
    HoldUp = 7,
    /// Duration of a sync: node, ordinal.
    DiskLatency = 8,
    /// Partner in a round of gossip: node, ordinal.
    GossipPeer = 9,
    /// Pause between two rounds of gossip: node, ordinal.
    GossipPause = 10,
    /// Duration of taking a snapshot: node, last entry.
    SnapshotLatency = 11,
    /// Whether a message is delayed for very long: link, kind, ordinal.
    Straggling = 12,
    /// Power of two in the duration of that delay: link, kind, ordinal.
    Straggle = 13,
    /// Writes that survive a power failure: node, syncs before it, ordinal.
    Survival = 14,
    /// Pause before the next request of the workload: ordinal.
    LoadPause = 15,
    /// Whether that request uses the first key: ordinal.
    LoadSkew = 16,
    /// Key of a request that does not use the first one: ordinal.
    LoadKey = 17,
    /// Whether the request is a read: ordinal.
    LoadKind = 18,
    /// Receiver of the request if there is no leader: ordinal.
    LoadNode = 19,
}

/// Source of all random values of a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RandomSource {
    seed: u64,
}

impl RandomSource {
    pub(super) const fn new(seed: u64) -> Self {
        Self { seed }
    }

    pub(super) const fn seed(self) -> u64 {
        self.seed
    }

    /// Returns a duration within the span.
    pub(super) fn duration(self, purpose: RandomPurpose, key: &[u64], span: Span) -> Duration {
        let nanos =
            |duration: Duration| u64::try_from(duration.as_nanos()).expect("a span is at most an hour");
        let min = nanos(span.min());
        let max = nanos(span.max());
        Duration::from_nanos(min + self.word(purpose, key) % (max - min + 1))
    }

    /// Returns true with a probability of `ppm` in a million.
    pub(super) fn happens(self, purpose: RandomPurpose, key: &[u64], ppm: u32) -> bool {
        ppm > 0 && self.word(purpose, key) % u64::from(LinkSettings::ALL_PPM) < u64::from(ppm)
    }

    /// Returns how many of the unsynced changes survive a power failure: in a third of the cases
    /// none, in a third all, and otherwise any number.
    pub(super) fn survivors(self, key: &[u64], changes: u64) -> u64 {
        let word = self.word(RandomPurpose::Survival, key);
        match word % 3 {
            0 => 0,
            1 => changes,
            _ => word / 3 % (changes + 1),
        }
    }

    /// Returns 64 random bits that depend only on the seed, `purpose` and `key`.
    pub(super) fn word(self, purpose: RandomPurpose, key: &[u64]) -> u64 {
        let start = mix(self.seed ^ mix(purpose as u64));
        key.iter().fold(start, |state, &word| mix(state ^ mix(word)))
    }
}

/// Mixes the bits of a word with a bijection: the output function of `SplitMix64` (Steele, Lea,
/// Flood: "Fast splittable pseudorandom number generators", 2014).
const fn mix(word: u64) -> u64 {
    let word = word.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SPAN: Span = Span::of_millis(150, 300);

    #[test]
    fn durations_fill_their_span() {
        let draw = |key| RandomSource::new(7).duration(RandomPurpose::ElectionTimeout, &[key], SPAN);
        let draws: Vec<Duration> = (0..10_000).map(draw).collect();
        assert!(draws.iter().all(|draw| (SPAN.min()..=SPAN.max()).contains(draw)));
        for tenth in 0..10 {
            let from = SPAN.min() + Duration::from_millis(15 * tenth);
            let count = draws
                .iter()
                .filter(|draw| (from..from + Duration::from_millis(15)).contains(*draw))
                .count();
            assert!(
                (800..1200).contains(&count),
                "a tenth of the span got {count} of 10000 values"
            );
        }
    }

    #[test]
    fn a_value_depends_on_every_part_of_its_key() {
        let random = RandomSource::new(1);
        let base = random.word(RandomPurpose::Latency, &[1, 2, 3, 4]);
        assert_eq!(base, random.word(RandomPurpose::Latency, &[1, 2, 3, 4]));
        assert_ne!(base, random.word(RandomPurpose::Loss, &[1, 2, 3, 4]));
        assert_ne!(base, random.word(RandomPurpose::Latency, &[2, 1, 3, 4]));
        assert_ne!(
            base,
            RandomSource::new(2).word(RandomPurpose::Latency, &[1, 2, 3, 4])
        );
    }

    #[test]
    fn probabilities_are_correct() {
        let hits = |ppm| {
            (0..100_000)
                .filter(|&key| RandomSource::new(3).happens(RandomPurpose::Loss, &[key], ppm))
                .count()
        };
        assert_eq!(hits(0), 0);
        assert_eq!(hits(1_000_000), 100_000);
        assert!((29_000..31_000).contains(&hits(300_000)));
    }
}
