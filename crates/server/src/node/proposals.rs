//! Client requests that wait for an entry.

use std::collections::VecDeque;

use raft_consensus::types::{LogIndex, LogPosition, ProposalId, Term};

/// Requests that wait for an entry, sorted by its index and then by its term. After a change of
/// leader, two entries can have the same index.
///
/// A leader adds at the end and removes at the front, so this is a queue. Searches are needed only
/// after a change of leader.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenProposals {
    queue: VecDeque<(LogPosition, ProposalId)>,
}

impl OpenProposals {
    /// Adds a request. Returns false and changes nothing if another one waits for the same entry.
    #[inline]
    pub(super) fn insert(&mut self, entry: LogPosition, id: ProposalId) -> bool {
        // Usually the new entry comes after all others.
        let key = sort_key(entry);
        if self.queue.back().is_none_or(|(last, _)| sort_key(*last) < key) {
            self.queue.push_back((entry, id));
            return true;
        }

        match self
            .queue
            .binary_search_by_key(&key, |(awaited, _)| sort_key(*awaited))
        {
            // Another request waits for this entry.
            Ok(_) => false,
            Err(offset) => {
                self.queue.insert(offset, (entry, id));
                true
            }
        }
    }

    /// Removes and returns the first request, if its entry is at or before `index`.
    #[inline]
    pub(super) fn pop_first_through(&mut self, index: LogIndex) -> Option<(LogPosition, ProposalId)> {
        let (entry, _) = self.queue.front()?;
        if entry.index > index {
            return None;
        }
        self.queue.pop_front()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    /// True if a request waits for an entry after `index`.
    pub(super) fn has_any_after(&self, index: LogIndex) -> bool {
        self.queue.back().is_some_and(|(entry, _)| entry.index > index)
    }

    /// Removes and returns the requests that wait for an entry after `index`.
    pub(super) fn take_after(&mut self, index: LogIndex) -> VecDeque<(LogPosition, ProposalId)> {
        let first = self.queue.partition_point(|(entry, _)| entry.index <= index);
        self.queue.split_off(first)
    }

    /// Removes and returns the requests that wait for an entry of a term before `term`.
    pub(super) fn take_before_term(&mut self, term: Term) -> Vec<(LogPosition, ProposalId)> {
        let is_earlier = |(entry, _): &(LogPosition, ProposalId)| entry.term < term;
        if !self.queue.iter().any(is_earlier) {
            return Vec::new();
        }

        let (earlier, remaining): (Vec<_>, Vec<_>) = self.queue.drain(..).partition(is_earlier);
        self.queue = remaining.into();
        earlier
    }

    /// Iterates over all requests in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &(LogPosition, ProposalId)> {
        self.queue.iter()
    }
}

fn sort_key(entry: LogPosition) -> (LogIndex, Term) {
    (entry.index, entry.term)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(index: u64, term: u64) -> LogPosition {
        LogPosition::new(LogIndex::new(index), Term::new(term))
    }

    #[test]
    fn proposals_are_sorted_by_entry_across_leaders() {
        let mut proposals = OpenProposals::default();
        for (number, (index, term)) in [(5, 1), (6, 1), (7, 1), (5, 3), (6, 3)].into_iter().enumerate() {
            assert!(proposals.insert(entry(index, term), ProposalId::new(number as u64)));
        }
        assert!(
            !proposals.insert(entry(5, 3), ProposalId::new(9)),
            "two proposals for one entry"
        );
        let ids = |taken: Vec<(LogPosition, ProposalId)>| -> Vec<u64> {
            taken.into_iter().map(|(_, id)| id.number()).collect()
        };
        let through = std::iter::from_fn(|| proposals.pop_first_through(LogIndex::new(5)));
        assert_eq!(ids(through.collect()), [0, 3]);
        assert_eq!(ids(proposals.take_before_term(Term::new(3))), [1, 2]);
        assert_eq!(ids(proposals.iter().copied().collect()), [4]);
    }
}
