//! Memory of the search states that were visited.

use std::hash::{Hash, Hasher};

use super::unknown_sets::{OperationSetId, OperationSetInterner};

/// Number of a visited search state, in the order of the visits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct VisitNumber(u32);

impl VisitNumber {
    /// The search state at the beginning.
    pub(super) const START: Self = Self(0);
}

/// The last operation that was selected before a search state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LastOperation {
    /// An operation with an answer.
    Known(u32),
    /// An operation with an unknown outcome, of this class.
    Unknown(u32),
}

/// All visited search states.
///
/// They are stored in a few arrays, so that the memory use is known. States are compared
/// completely, not only by hash, so the result is exact.
#[derive(Debug)]
pub(super) struct VisitedStates<S> {
    places: Vec<VisitedState<S>>,
    /// For each state the set of selected open operations, in `words` words.
    sets: Vec<u64>,
    words: usize,
    /// Hash table of the states. Its length is a power of two, and at most half of it is in use.
    table: Vec<u32>,
    keys: usize,
}

/// A search state without the set of selected open operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SearchState<S> {
    /// Number of first answers that are explained.
    pub(super) answered: u32,
    /// The value.
    pub(super) state: S,
    /// The selected operations with an unknown outcome.
    pub(super) used: OperationSetId,
}

#[derive(Clone, Copy, Debug)]
struct VisitedState<S> {
    search_state: SearchState<S>,
    from: VisitNumber,
    taken: LastOperation,
    /// The previous entry with the same answers, operations and value, or [`NOWHERE`].
    same: u32,
}

const NOWHERE: u32 = u32::MAX;
const SMALLEST: usize = 64;

impl<S: Copy + Eq + Hash> VisitedStates<S> {
    /// Creates a memory that contains only the initial state. At most `open` operations are open at
    /// the same time.
    pub(super) fn starting_at(state: S, open: usize) -> Self {
        let words = open.div_ceil(64);
        let mut memo = Self {
            places: Vec::new(),
            sets: Vec::new(),
            words,
            table: vec![NOWHERE; SMALLEST],
            keys: 0,
        };
        let none = vec![0; words];
        let search_state = SearchState {
            answered: 0,
            state,
            used: OperationSetId::NONE,
        };
        memo.put(
            memo.find(&search_state, &none),
            search_state,
            &none,
            (VisitNumber::START, LastOperation::Known(0)),
        );
        memo
    }

    /// Returns the number of words in a set of operations.
    pub(super) fn words(&self) -> usize {
        self.words
    }

    /// Adds a search state. Returns `None` if it was already visited with the same or fewer
    /// operations of unknown outcome.
    pub(super) fn visit(
        &mut self,
        sets: &OperationSetInterner,
        search_state: SearchState<S>,
        set: &[u64],
        way: (VisitNumber, LastOperation),
    ) -> Option<VisitNumber> {
        let at = self.find(&search_state, set);
        let mut known = self.table[at];
        while known != NOWHERE {
            let place = &self.places[known as usize];
            if sets.is_within(place.search_state.used, search_state.used) {
                return None;
            }
            known = place.same;
        }
        Some(self.put(at, search_state, set, way))
    }

    /// Returns the number of explained answers in a state.
    pub(super) fn answered(&self, visit: VisitNumber) -> u32 {
        self.places[visit.0 as usize].search_state.answered
    }

    /// Returns the set of selected open operations in a state.
    fn set(&self, place: u32) -> &[u64] {
        &self.sets[place as usize * self.words..][..self.words]
    }

    /// Returns the operations that were selected before a state, in order.
    pub(super) fn way_to(&self, visit: VisitNumber) -> Vec<LastOperation> {
        let mut way = Vec::new();
        let mut at = visit;
        while at != VisitNumber::START {
            let place = &self.places[at.0 as usize];
            way.push(place.taken);
            at = place.from;
        }
        way.reverse();
        way
    }

    /// Returns up to `most` states with this number of explained answers and different values.
    pub(super) fn places_at(&self, answered: u32, most: usize) -> Vec<VisitNumber> {
        let mut found: Vec<(S, VisitNumber)> = Vec::new();
        for (at, place) in (0..).zip(&self.places) {
            if found.len() == most {
                break;
            }
            let SearchState { state, .. } = place.search_state;
            if place.search_state.answered == answered && found.iter().all(|(known, _)| *known != state) {
                found.push((state, VisitNumber(at)));
            }
        }
        found.into_iter().map(|(_, visit)| visit).collect()
    }

    /// Returns the memory use in bytes, including reserved memory.
    pub(super) fn bytes(&self) -> usize {
        self.places.capacity() * size_of::<VisitedState<S>>()
            + self.sets.capacity() * size_of::<u64>()
            + self.table.capacity() * size_of::<u32>()
    }

    /// Returns the position of a key in the table, or the free one for it.
    fn find(&self, search_state: &SearchState<S>, set: &[u64]) -> usize {
        let mask = self.table.len() - 1;
        let mut at = hash_of(search_state, set) & mask;
        loop {
            let known = self.table[at];
            if known == NOWHERE {
                return at;
            }
            let there = &self.places[known as usize].search_state;
            let is_same = there.answered == search_state.answered && there.state == search_state.state;
            if is_same && self.set(known) == set {
                return at;
            }
            at = (at + 1) & mask;
        }
    }

    fn put(
        &mut self,
        at: usize,
        search_state: SearchState<S>,
        set: &[u64],
        (from, taken): (VisitNumber, LastOperation),
    ) -> VisitNumber {
        let name = u32::try_from(self.places.len())
            .expect("the memory limit is reached before the numbers are used up");
        let same = std::mem::replace(&mut self.table[at], name);
        self.sets.extend_from_slice(set);
        self.places.push(VisitedState {
            search_state,
            from,
            taken,
            same,
        });
        self.keys += usize::from(same == NOWHERE);
        if 2 * self.keys > self.table.len() {
            self.grow();
        }
        VisitNumber(name)
    }

    fn grow(&mut self) {
        let larger = vec![NOWHERE; 2 * self.table.len()];
        let before = std::mem::replace(&mut self.table, larger);
        for known in before.into_iter().filter(|known| *known != NOWHERE) {
            let place = self.places[known as usize];
            let at = self.find(&place.search_state, self.set(known));
            self.table[at] = known;
        }
    }
}

fn hash_of<S: Hash>(search_state: &SearchState<S>, set: &[u64]) -> usize {
    let mut hasher = FastHasher(u64::from(search_state.answered));
    search_state.state.hash(&mut hasher);
    for word in set {
        hasher.write_u64(*word);
    }
    usize::try_from(hasher.finish() >> 32).expect("half of a word fits in `usize`")
}

/// A fast hash function for a few numbers. It affects only the speed, never the result.
struct FastHasher(u64);

impl Hasher for FastHasher {
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(word));
        }
    }

    fn write_u64(&mut self, word: u64) {
        /// 2⁶⁴ divided by the golden ratio, rounded to an odd number.
        const SPREAD: u64 = 0x9e37_79b9_7f4a_7c15;
        let mixed = (self.0.rotate_left(23) ^ word).wrapping_mul(SPREAD);
        self.0 = mixed ^ (mixed >> 29);
    }

    fn write_u32(&mut self, word: u32) {
        self.write_u64(u64::from(word));
    }

    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }

    fn finish(&self) -> u64 {
        let mixed = (self.0 ^ (self.0 >> 31)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed ^ (mixed >> 30)
    }
}
