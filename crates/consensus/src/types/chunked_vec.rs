//! An append-only sequence whose clones share memory.

use std::sync::Arc;

/// Elements per chunk. Clones share full chunks.
const CHUNK_LEN: usize = 256;

/// An append-only sequence that is cheap to clone.
///
/// Elements are added at the end and removed at the front. An element keeps its index when earlier
/// ones are removed. A clone shares all full chunks and copies up to 255 elements. So checkpoints
/// of a long run need memory only for the changes.
#[derive(Clone, Debug)]
pub struct ChunkedVec<T> {
    /// Chunks of `CHUNK_LEN` elements. Chunks whose elements were all removed are empty.
    chunks: Vec<Arc<Vec<T>>>,
    /// Elements after the last full chunk.
    tail: Vec<T>,
    /// Index of the first element that was not removed.
    first: usize,
}

impl<T: Clone> ChunkedVec<T> {
    /// Creates an empty sequence.
    pub const fn new() -> Self {
        Self {
            chunks: Vec::new(),
            tail: Vec::new(),
            first: 0,
        }
    }

    /// Returns the index of the next element to be added. This is the number of elements ever
    /// added.
    pub fn end(&self) -> usize {
        self.chunks.len() * CHUNK_LEN + self.tail.len()
    }

    /// Returns the number of elements, without the removed ones.
    pub fn len(&self) -> usize {
        self.end() - self.first
    }

    /// True if there are no elements.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of elements that a clone copies instead of sharing.
    pub fn copied(&self) -> usize {
        self.tail.len()
    }

    /// Adds an element at the end.
    pub fn push(&mut self, value: T) {
        self.tail.push(value);
        if self.tail.len() == CHUNK_LEN {
            let full_chunk = std::mem::replace(&mut self.tail, Vec::with_capacity(CHUNK_LEN));
            self.chunks.push(Arc::new(full_chunk));
        }
    }

    /// Returns the element at an index, or `None` if it was removed or not added yet.
    pub fn get(&self, index: usize) -> Option<&T> {
        if index < self.first {
            return None;
        }
        match self.chunks.get(index / CHUNK_LEN) {
            Some(chunk) => chunk.get(index % CHUNK_LEN),
            None => self.tail.get(index - self.chunks.len() * CHUNK_LEN),
        }
    }

    /// Returns the element at an index for modification. Clones keep the old value.
    pub fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        if index < self.first {
            return None;
        }
        let tail_start = self.chunks.len() * CHUNK_LEN;
        match self.chunks.get_mut(index / CHUNK_LEN) {
            Some(chunk) => Arc::make_mut(chunk).get_mut(index % CHUNK_LEN),
            None => self.tail.get_mut(index - tail_start),
        }
    }

    /// Removes all elements before an index.
    pub fn take_out_before(&mut self, index: usize) {
        let index = index.min(self.end());

        // Release the chunks that have no remaining element. Empty ones keep their places, so indices stay.
        let already_released = self.first / CHUNK_LEN;
        let chunks_before_index = self.chunks.iter_mut().take(index / CHUNK_LEN);
        for chunk in chunks_before_index.skip(already_released) {
            *chunk = Arc::default();
        }
        self.first = self.first.max(index);
    }

    /// Iterates over the elements in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> + ExactSizeIterator {
        (self.first..self.end()).map(|index| &self[index])
    }
}

impl<T: Clone> Default for ChunkedVec<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Clone + PartialEq> PartialEq for ChunkedVec<T> {
    /// True if both have equal elements at equal indices.
    fn eq(&self, other: &Self) -> bool {
        self.first == other.first && self.iter().eq(other.iter())
    }
}

impl<T: Clone + Eq> Eq for ChunkedVec<T> {}

impl<T: Clone> std::ops::Index<usize> for ChunkedVec<T> {
    type Output = T;

    fn index(&self, index: usize) -> &T {
        self.get(index)
            .expect("the index is between the first element and the end")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Compares the sequence with a `Vec`. Also checks that a clone does not change with its
        /// original.
        #[test]
        fn chunked_vec_behaves_like_a_vec(steps in prop::collection::vec((0_u8..8, 0_usize..1_500, any::<u8>()), 1..40)) {
            let (mut sequence, mut oracle) = (ChunkedVec::new(), Vec::new());
            let mut first = 0;
            let mut clones = Vec::new();
            for (step, index, value) in steps {
                match step {
                    0 => clones.push((sequence.clone(), oracle.clone(), first)),
                    1 => {
                        sequence.take_out_before(index);
                        first = first.max(index.min(oracle.len()));
                    }
                    2 => {
                        let expected = oracle.get_mut(index).filter(|_| index >= first);
                        prop_assert_eq!(sequence.get(index), expected.as_deref());
                        if let (Some(actual), Some(expected)) = (sequence.get_mut(index), expected) {
                            (*actual, *expected) = (value, value);
                        }
                    }
                    _ => {
                        (0..index).for_each(|_| sequence.push(value));
                        oracle.extend(std::iter::repeat_n(value, index));
                    }
                }
                prop_assert_eq!((sequence.end(), sequence.len()), (oracle.len(), oracle.len() - first));
                prop_assert!(sequence.iter().eq(&oracle[first..]));
            }
            for (clone, oracle, first) in clones {
                prop_assert!(clone.iter().eq(&oracle[first..]));
            }
        }
    }
}
