//! The list of calls and answers in a search.

use super::history::Moment;
use super::search::Call;

/// Calls and answers, ordered by time, as a doubly linked list. Selected operations are removed,
/// and put back in reverse order.
///
/// The operation with the `n`th answer has the call `2n` and the answer `2n + 1`.
#[derive(Debug)]
pub(super) struct EventList {
    next: Vec<u32>,
    previous: Vec<u32>,
    first: u32,
}

/// Marks the end of the list.
const END: u32 = u32::MAX;

/// Returns the operation if the node is a call.
pub(super) fn operation_called_at(node: u32) -> Option<u32> {
    (node != END && node.is_multiple_of(2)).then_some(node / 2)
}

/// Returns the slot of each operation, and the number of slots. `nodes` must be ordered by time.
///
/// An operation holds a slot from its call to its answer. Later operations reuse the slot.
fn assign_slots(nodes: &[u32]) -> (Vec<u32>, usize) {
    let mut free_slots = Vec::new();
    let mut slot_count = 0;
    let mut slots = vec![0; nodes.len() / 2];
    for &node in nodes {
        let operation = node as usize / 2;
        let is_answer = node % 2 == 1;
        if is_answer {
            free_slots.push(slots[operation]);
        } else if let Some(free_slot) = free_slots.pop() {
            slots[operation] = free_slot;
        } else {
            slots[operation] = slot_count;
            slot_count += 1;
        }
    }
    (slots, slot_count as usize)
}

impl EventList {
    /// Creates the list from the answer time and the call position of each answered operation.
    ///
    /// Also returns each operation's *slot*, which is its bit in a set of open operations, and the number
    /// of slots.
    pub(super) fn new<S>(answered_calls: &[(Moment, usize)], calls: &[Call<S>]) -> (Self, Vec<u32>, usize) {
        // An event is `(time, is_answer, node)`. At equal times, calls sort before answers, so that such
        // operations count as concurrent.
        let mut events: Vec<(Moment, bool, u32)> = Vec::with_capacity(2 * answered_calls.len());
        for (rank, (answered, position)) in (0..).zip(answered_calls) {
            let called = calls[*position].called.min(*answered);
            events.push((called, false, 2 * rank));
            events.push((*answered, true, 2 * rank + 1));
        }
        events.sort_unstable();

        let nodes: Vec<u32> = events.into_iter().map(|(_, _, node)| node).collect();
        let mut list = Self {
            next: vec![END; nodes.len()],
            previous: vec![END; nodes.len()],
            first: nodes.first().copied().unwrap_or(END),
        };
        for pair in nodes.windows(2) {
            list.next[pair[0] as usize] = pair[1];
            list.previous[pair[1] as usize] = pair[0];
        }

        let (slots, slot_count) = assign_slots(&nodes);
        (list, slots, slot_count)
    }

    /// Returns the first node.
    pub(super) fn first(&self) -> u32 {
        self.first
    }

    /// Returns the next node.
    pub(super) fn after(&self, node: u32) -> u32 {
        self.next[node as usize]
    }

    /// Removes the call and the answer of an operation. Both nodes keep their own links, which
    /// [`Self::put_back`] needs.
    pub(super) fn remove(&mut self, operation: u32) {
        for node in [2 * operation, 2 * operation + 1] {
            let previous = self.previous[node as usize];
            let next = self.next[node as usize];
            self.link(previous, next);
        }
    }

    /// Puts the last removed operation back.
    pub(super) fn put_back(&mut self, operation: u32) {
        for node in [2 * operation + 1, 2 * operation] {
            let previous = self.previous[node as usize];
            let next = self.next[node as usize];
            self.set_next(previous, node);
            if next != END {
                self.previous[next as usize] = node;
            }
        }
    }

    fn link(&mut self, previous: u32, next: u32) {
        self.set_next(previous, next);
        if next != END {
            self.previous[next as usize] = previous;
        }
    }

    fn set_next(&mut self, node: u32, next: u32) {
        if node == END {
            self.first = next;
        } else {
            self.next[node as usize] = next;
        }
    }
}
