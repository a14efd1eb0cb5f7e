//! The checker's copy of a server: its memory, its disk, and its pending writes.

use std::collections::VecDeque;

use raft_consensus::types::{Entries, LogIndex, LogPosition, NodeMap, Term, WriteSequence};
use smallvec::SmallVec;

use super::fact::{Ballot, Found};
use super::outline::Outline;

/// A server, as known from outside.
#[derive(Clone, Debug, Default)]
pub(super) struct ObservedServer {
    /// Term and vote.
    pub(super) ballot: Ballot,
    /// Log in memory.
    pub(super) log: Outline,
    /// The durable part of its state.
    pub(super) disk: DurableState,
    /// Term of its leadership, if it is the leader.
    pub(super) leads: Option<Term>,
    /// Commit index.
    pub(super) commit: LogIndex,
    /// Index of the last applied entry.
    pub(super) applied: LogIndex,
    /// Term at its last start.
    pub(super) started_in_term: Term,
    /// Highest term in any of its messages.
    pub(super) highest_sent_term: Term,
    /// Last entry that its snapshot covers, or 0.
    pub(super) snapshot: LogIndex,
    /// Last entry that the server has acknowledged and no later leader has overwritten. No restart
    /// may lose it.
    pub(super) acknowledged: LogPosition,
    /// Match indices, if the server is the leader.
    pub(super) matched: NodeMap<LogIndex>,
    under_way: VecDeque<PendingWrite>,
}

/// The durable state of a server.
#[derive(Clone, Debug, Default)]
pub(super) struct DurableState {
    /// Term and vote. `None` if a save does not contain them.
    pub(super) ballot: Option<Ballot>,
    /// Log on disk.
    pub(super) log: Outline,
}

/// A pending write.
#[derive(Clone, Debug)]
struct PendingWrite {
    sequence: WriteSequence,
    removals: DestructiveWriteParts,
    append: SmallVec<[Term; 2]>,
    /// True if it installs a snapshot, and is from a save. That lacks the entries of the writes before it.
    hides_earlier_writes: bool,
}

/// The part of a write that removes or replaces data.
#[derive(Clone, Debug, Default)]
pub(super) struct DestructiveWriteParts {
    /// New term and vote.
    pub(super) ballot: Option<Ballot>,
    /// Last entry removed from the beginning of the log, and the log that the snapshot covers.
    pub(super) compact: Option<Box<(LogPosition, Outline)>>,
    /// First entry removed from the end of the log.
    pub(super) truncate: Option<LogIndex>,
}

impl DestructiveWriteParts {
    /// Applies the write to a log. Entries that a snapshot covers stay known.
    fn apply(&self, log: &mut Outline) {
        if let Some(compacted) = &self.compact
            && let (base, stands_for) = &**compacted
            && (log.last_index() < base.index || !log.holds(*base))
        {
            log.clone_from(stands_for);
        }
        if let Some(from) = self.truncate {
            log.truncate_from(from);
        }
    }

    /// Returns the last index that is unchanged, whether the write succeeds or not.
    fn last_unchanged(&self, log: &Outline) -> LogIndex {
        let compacted = self.compact.as_ref().map(|compacted| {
            let (base, stands_for) = &**compacted;
            if log.last_index() >= base.index && log.holds(*base) {
                return log.last_index();
            }
            let missing = log.first_missing_in(stands_for, base.index);
            missing.map_or(base.index, |missing| missing.index.previous())
        });
        let truncated = self.truncate.map(LogIndex::previous);
        let kept = compacted.into_iter().chain(truncated);
        kept.fold(log.last_index(), LogIndex::min)
    }
}

impl ObservedServer {
    /// Creates a server that has started from this disk. `highest_sent_term` comes from its earlier
    /// messages. `snapshot` is the last entry that its snapshot covers.
    pub(super) fn started(ballot: Ballot, log: Outline, highest_sent_term: Term, snapshot: LogIndex) -> Self {
        Self {
            ballot,
            commit: snapshot,
            applied: snapshot,
            snapshot,
            highest_sent_term,
            disk: DurableState {
                ballot: Some(ballot),
                log: log.clone(),
            },
            log,
            started_in_term: ballot.term,
            ..Self::default()
        }
    }

    /// Creates a running server from a save. The earlier contents of its disk are unknown and not
    /// checked.
    pub(super) fn found(found: &Found<'_>, before: &Outline) -> Self {
        let base = found.base.position;
        let log = before.clone().followed_by(found.log);
        let on_disk = found.ballot_write.is_none().then_some(found.ballot);
        let mut reached = found.on_disk;
        let under_way = found.under_way.iter().map(|&(sequence, last)| {
            // If the log begins after the last durable entry, this write installs a snapshot.
            let installs = reached < base.index && last >= base.index;
            let first = if installs { base.index } else { reached }.next();
            reached = reached.max(last);
            PendingWrite {
                sequence,
                removals: DestructiveWriteParts {
                    ballot: (found.ballot_write == Some(sequence)).then_some(found.ballot),
                    compact: installs.then(|| Box::new((base, before.clone()))),
                    ..DestructiveWriteParts::default()
                },
                append: log.terms(first, last).collect(),
                hides_earlier_writes: installs,
            }
        });
        let under_way = under_way.collect();
        Self {
            ballot: found.ballot,
            disk: DurableState {
                ballot: on_disk,
                log: log.through(found.on_disk),
            },
            commit: found.commit,
            applied: found.applied,
            snapshot: found
                .base
                .snapshot
                .map(|snapshot| snapshot.last.index)
                .unwrap_or_default(),
            log,
            under_way,
            ..Self::default()
        }
    }

    /// Adds a pending write, without its new entries. The memory changes at once.
    pub(super) fn write(&mut self, sequence: WriteSequence, removals: DestructiveWriteParts) {
        if let Some(ballot) = removals.ballot {
            self.ballot = ballot;
        }
        let kept = removals.last_unchanged(&self.log);
        if kept < self.acknowledged.index {
            let term = self.log.term_at(kept).unwrap_or_default();
            self.acknowledged = LogPosition::new(kept, term);
        }
        removals.apply(&mut self.log);
        self.under_way.push_back(PendingWrite {
            sequence,
            removals,
            append: SmallVec::new(),
            hides_earlier_writes: false,
        });
    }

    /// Appends entries to the last write.
    pub(super) fn append_to_write(&mut self, entries: &Entries) {
        let terms = entries.as_slice().iter().map(|entry| entry.term);
        self.log.extend(terms.clone());
        if let Some(write) = self.under_way.back_mut() {
            write.append.extend(terms);
        }
    }

    /// Applies all writes up to `through` to the disk.
    pub(super) fn sync(&mut self, through: WriteSequence) {
        let is_finished = |write: &PendingWrite| write.sequence <= through;
        while self.under_way.front().is_some_and(is_finished)
            && let Some(write) = self.under_way.pop_front()
        {
            if write.removals.ballot.is_some() {
                self.disk.ballot = write.removals.ballot;
            }
            write.removals.apply(&mut self.disk.log);
            self.disk.log.extend(write.append);
        }
    }

    /// True if it is known whether the disk has an entry at this index.
    pub(super) fn knows_disk(&self, index: LogIndex) -> bool {
        let is_hidden =
            index < self.snapshot && self.under_way.iter().any(|write| write.hides_earlier_writes);
        self.disk.log.knows(index) && !is_hidden
    }

    /// Records that the server has acknowledged all entries up to `through`.
    pub(super) fn acknowledge(&mut self, through: LogIndex) {
        if let Some(term) = self.log.term_at(through)
            && through > self.acknowledged.index
        {
            self.acknowledged = LogPosition::new(through, term);
        }
    }

    /// Makes the server the leader of a term. It starts without match indices.
    pub(super) fn lead(&mut self, term: Term) {
        self.leads = Some(term);
        self.matched.clear();
    }

    /// Returns the last entry that every restart must recover: the last durable one that no pending
    /// write removes. Returns `None` if it is unknown.
    pub(super) fn safe_from_restart(&self) -> Option<LogPosition> {
        let kept = self
            .under_way
            .iter()
            .map(|write| write.removals.last_unchanged(&self.disk.log));
        let kept = kept.fold(self.disk.log.last_index(), LogIndex::min);
        let term = self.disk.log.term_at(kept)?;
        Some(LogPosition::new(kept, term))
    }
}
