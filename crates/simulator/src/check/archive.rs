//! All entries that were ever in a log, and the committed ones.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash, Hasher};

use foldhash::quality::FixedState;
use raft_consensus::types::{Entry, LogIndex, LogIndexMap, LogPosition, Payload, Term};

use super::outline::Outline;

/// Hash of a log up to an entry. `None` if the entry was never seen, because a log began after it.
type LogDigest = Option<u64>;

/// All entries that were ever in a log, by index and term.
///
/// The hash of an entry includes all entries before it. So checking Log Matching needs only one
/// comparison per entry. Clones share most of the memory.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenEntryDigests {
    by_term: BTreeMap<Term, LogIndexMap<LogDigest>>,
}

/// Result of comparing an entry with the known one at its index and term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryComparison {
    /// The entries are equal, or none was known.
    Same,
    /// The entries or their predecessors differ.
    Different,
}

impl SeenEntryDigests {
    /// Adds the entry after `previous`, or compares it with the known one.
    pub(super) fn insert_or_compare(&mut self, previous: LogPosition, entry: &Entry) -> EntryComparison {
        let index = previous.index.next();
        let digest = self.compute_digest(previous, (entry.term, &entry.payload));
        let term_digests = self.by_term.entry(entry.term).or_default();

        match term_digests.get(index) {
            Some(Some(recorded)) => compare_digests(*recorded, digest),
            // A log began after this entry, so its content was never seen.
            Some(None) => EntryComparison::Same,
            None => {
                term_digests.insert_if_absent(index, || Some(digest));
                EntryComparison::Same
            }
        }
    }

    /// Records the entry after which a log begins. If it was never seen, every later comparison
    /// with it succeeds.
    pub(super) fn record_base(&mut self, base: LogPosition) {
        if base.index != LogIndex::GENESIS {
            let term_digests = self.by_term.entry(base.term).or_default();
            term_digests.insert_if_absent(base.index, || None);
        }
    }

    /// Compares the entry after `previous` with the known one. An unknown entry counts as
    /// different.
    pub(super) fn compare(&self, previous: LogPosition, entry: (Term, &Payload)) -> EntryComparison {
        let (term, _) = entry;
        match self.digest_at(LogPosition::new(previous.index.next(), term)) {
            Some(Some(recorded)) => compare_digests(recorded, self.compute_digest(previous, entry)),
            // A log began after this entry, so its content was never seen.
            Some(None) => EntryComparison::Same,
            None => EntryComparison::Different,
        }
    }

    /// Returns the hash of the log that ends with the entry after `previous`.
    fn compute_digest(&self, previous: LogPosition, entry: (Term, &Payload)) -> u64 {
        let mut hasher = FixedState::default().build_hasher();
        self.digest_at(previous).flatten().hash(&mut hasher);
        entry.hash(&mut hasher);
        hasher.finish()
    }

    fn digest_at(&self, position: LogPosition) -> Option<LogDigest> {
        self.by_term.get(&position.term)?.get(position.index).copied()
    }
}

fn compare_digests(recorded: u64, digest: u64) -> EntryComparison {
    if recorded == digest {
        EntryComparison::Same
    } else {
        EntryComparison::Different
    }
}

/// The committed entries, as the first server committed them.
#[derive(Clone, Debug, Default)]
pub(super) struct CommittedEntries {
    log: Outline,
    /// Ranges of entries that were committed in the same term, in the order of the log.
    ranges: Vec<CommitRange>,
}

/// Consecutive entries that were committed in one term. They end where the next range begins.
#[derive(Clone, Copy, Debug)]
struct CommitRange {
    first: LogIndex,
    /// Term of the server that committed them. The entries themselves can be older.
    term: Term,
}

impl CommittedEntries {
    pub(super) fn log(&self) -> &Outline {
        &self.log
    }

    pub(super) fn last_index(&self) -> LogIndex {
        self.log.last_index()
    }

    /// Adds the entries of `log` up to `through`, which were committed in `term`.
    pub(super) fn extend(&mut self, log: &Outline, through: LogIndex, term: Term) {
        let first = self.last_index().next();
        if self.ranges.last().is_none_or(|range| range.term != term) {
            self.ranges.push(CommitRange { first, term });
        }

        if log.knows(first.previous()) {
            self.log.extend(log.terms(first, through));
        } else {
            // A snapshot covers the entries between, so it is unknown when they were committed.
            // They are not required of leaders of earlier terms.
            self.log = log.through(through);
        }
    }

    /// Returns the last entry that was committed before `term`.
    pub(super) fn last_committed_before(&self, term: Term) -> LogIndex {
        let first_later_range = self
            .ranges
            .iter()
            .rev()
            .take_while(|range| range.term >= term)
            .last();
        first_later_range.map_or(self.last_index(), |range| range.first.previous())
    }
}
