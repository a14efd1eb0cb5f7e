//! Memoization: the search states that were already visited.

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

/// How the search reached a state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Transition {
    /// The previous state.
    pub(super) from: VisitNumber,
    /// The operation that was selected in the previous state.
    pub(super) selected: LastOperation,
}

/// All visited search states.
///
/// They are stored in a few arrays, so that the memory use is known. States are compared
/// completely, not only by hash, so the result is exact.
#[derive(Debug)]
pub(super) struct VisitedStates<S> {
    states: Vec<VisitedState<S>>,
    /// For each state the set of selected open operations, in `words_per_set` words.
    open_sets: Vec<u64>,
    words_per_set: usize,
    /// Hash table of the states. Its length is a power of two, and at most half of it is in use.
    table: Vec<u32>,
    /// Number of buckets in use. States that differ only in `used` share a bucket.
    used_buckets: usize,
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
    selected: LastOperation,
    /// The previous entry with the same answers, operations and value, or [`NO_STATE`].
    previous_in_bucket: u32,
}

/// Marks a free bucket, or the end of a chain of states.
const NO_STATE: u32 = u32::MAX;
const INITIAL_BUCKETS: usize = 64;

impl<S: Copy + Eq + Hash> VisitedStates<S> {
    /// Creates a set of states that contains only the initial state. At most `max_open` operations are
    /// open at the same time.
    pub(super) fn starting_at(state: S, max_open: usize) -> Self {
        let words_per_set = max_open.div_ceil(64);
        let mut memo = Self {
            states: Vec::new(),
            open_sets: Vec::new(),
            words_per_set,
            table: vec![NO_STATE; INITIAL_BUCKETS],
            used_buckets: 0,
        };
        let empty_set = vec![0; words_per_set];
        let search_state = SearchState {
            answered: 0,
            state,
            used: OperationSetId::NONE,
        };

        // No operation leads to the initial state. `path_to` stops there, and never reads this placeholder.
        let placeholder = Transition {
            from: VisitNumber::START,
            selected: LastOperation::Known(0),
        };
        let bucket = memo.find_bucket(&search_state, &empty_set);
        memo.insert(bucket, search_state, &empty_set, placeholder);
        memo
    }

    /// Returns the number of words in a set of operations.
    pub(super) fn words_per_set(&self) -> usize {
        self.words_per_set
    }

    /// Adds a search state. Returns `None` if it was already visited with the same or fewer
    /// operations of unknown outcome.
    pub(super) fn visit_if_new(
        &mut self,
        unknown_sets: &OperationSetInterner,
        search_state: SearchState<S>,
        open_set: &[u64],
        transition: Transition,
    ) -> Option<VisitNumber> {
        let bucket = self.find_bucket(&search_state, open_set);

        // The states in a bucket differ only in the operations of unknown outcome that they have used.
        let mut number = self.table[bucket];
        while number != NO_STATE {
            let visited = &self.states[number as usize];
            if unknown_sets.is_subset(visited.search_state.used, search_state.used) {
                return None;
            }
            number = visited.previous_in_bucket;
        }
        Some(self.insert(bucket, search_state, open_set, transition))
    }

    /// Returns the number of explained answers in a state.
    pub(super) fn answered(&self, visit: VisitNumber) -> u32 {
        self.states[visit.0 as usize].search_state.answered
    }

    /// Returns the set of selected open operations in a state.
    fn open_set(&self, number: u32) -> &[u64] {
        &self.open_sets[number as usize * self.words_per_set..][..self.words_per_set]
    }

    /// Returns the operations that were selected before a state, in order.
    pub(super) fn path_to(&self, visit: VisitNumber) -> Vec<LastOperation> {
        let mut path = Vec::new();
        let mut current = visit;
        while current != VisitNumber::START {
            let visited = &self.states[current.0 as usize];
            path.push(visited.selected);
            current = visited.from;
        }
        path.reverse();
        path
    }

    /// Returns up to `limit` states with this number of explained answers and different values.
    pub(super) fn visits_with_distinct_values(&self, answered: u32, limit: usize) -> Vec<VisitNumber> {
        let mut distinct: Vec<(S, VisitNumber)> = Vec::new();
        for (number, visited) in (0..).zip(&self.states) {
            if distinct.len() == limit {
                break;
            }
            let SearchState { state, .. } = visited.search_state;
            if visited.search_state.answered == answered && distinct.iter().all(|(value, _)| *value != state)
            {
                distinct.push((state, VisitNumber(number)));
            }
        }
        distinct.into_iter().map(|(_, visit)| visit).collect()
    }

    /// Returns the memory use in bytes, including reserved memory.
    pub(super) fn bytes(&self) -> usize {
        self.states.capacity() * size_of::<VisitedState<S>>()
            + self.open_sets.capacity() * size_of::<u64>()
            + self.table.capacity() * size_of::<u32>()
    }

    /// Returns the bucket that holds this state, or the free one where it belongs (linear probing).
    fn find_bucket(&self, search_state: &SearchState<S>, open_set: &[u64]) -> usize {
        let mask = self.table.len() - 1;
        let mut bucket = hash_state(search_state, open_set) & mask;
        loop {
            let number = self.table[bucket];
            if number == NO_STATE {
                return bucket;
            }
            let stored = &self.states[number as usize].search_state;
            let is_same = stored.answered == search_state.answered && stored.state == search_state.state;
            if is_same && self.open_set(number) == open_set {
                return bucket;
            }
            bucket = (bucket + 1) & mask;
        }
    }

    /// Stores a state at the head of the chain in `bucket`.
    fn insert(
        &mut self,
        bucket: usize,
        search_state: SearchState<S>,
        open_set: &[u64],
        Transition { from, selected }: Transition,
    ) -> VisitNumber {
        let number = u32::try_from(self.states.len())
            .expect("the memory limit is reached before the numbers are used up");
        let previous_in_bucket = std::mem::replace(&mut self.table[bucket], number);
        self.open_sets.extend_from_slice(open_set);
        self.states.push(VisitedState {
            search_state,
            from,
            selected,
            previous_in_bucket,
        });

        let was_bucket_free = previous_in_bucket == NO_STATE;
        self.used_buckets += usize::from(was_bucket_free);
        let is_over_half_full = 2 * self.used_buckets > self.table.len();
        if is_over_half_full {
            self.grow();
        }
        VisitNumber(number)
    }

    /// Doubles the size of the hash table.
    fn grow(&mut self) {
        let larger_table = vec![NO_STATE; 2 * self.table.len()];
        let old_table = std::mem::replace(&mut self.table, larger_table);
        for number in old_table.into_iter().filter(|number| *number != NO_STATE) {
            let visited = self.states[number as usize];
            let bucket = self.find_bucket(&visited.search_state, self.open_set(number));
            self.table[bucket] = number;
        }
    }
}

fn hash_state<S: Hash>(search_state: &SearchState<S>, open_set: &[u64]) -> usize {
    let mut hasher = FastHasher(u64::from(search_state.answered));
    search_state.state.hash(&mut hasher);
    for word in open_set {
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
