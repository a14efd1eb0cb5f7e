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
    pub(super) leader_term: Option<Term>,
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
    pub(super) match_indices: NodeMap<LogIndex>,
    /// Writes that are not durable yet, oldest first.
    pending_writes: VecDeque<PendingWrite>,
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
    /// True if the write comes from a save and installs a snapshot. Such a save lacks the entries of
    /// the earlier writes.
    hides_earlier_writes: bool,
}

/// The part of a write that removes or replaces data.
#[derive(Clone, Debug, Default)]
pub(super) struct DestructiveWriteParts {
    /// New term and vote.
    pub(super) ballot: Option<Ballot>,
    /// Entries removed from the beginning of the log.
    pub(super) compact: Option<Box<Compaction>>,
    /// First entry removed from the end of the log.
    pub(super) truncate: Option<LogIndex>,
}

/// The replacement of the beginning of a log by a snapshot.
#[derive(Clone, Debug)]
pub(super) struct Compaction {
    /// Last entry that is removed.
    pub(super) base: LogPosition,
    /// The log up to `base`, which the snapshot covers.
    pub(super) covered_log: Outline,
}

impl Compaction {
    /// True if `log` has the entry at `base`, so that its later entries stay.
    fn matches(&self, log: &Outline) -> bool {
        log.last_index() >= self.base.index && log.may_contain(self.base)
    }
}

impl DestructiveWriteParts {
    /// Applies the removals to a log. Compaction changes it only if the snapshot replaces the whole log:
    /// otherwise, the entries that the snapshot covers stay known.
    fn apply(&self, log: &mut Outline) {
        if let Some(compaction) = &self.compact
            && !compaction.matches(log)
        {
            log.clone_from(&compaction.covered_log);
        }
        if let Some(from) = self.truncate {
            log.truncate_from(from);
        }
    }

    /// Returns the last index that is unchanged, whether the write succeeds or not.
    fn last_unchanged(&self, log: &Outline) -> LogIndex {
        let mut last_unchanged = log.last_index();
        if let Some(compaction) = &self.compact
            && !compaction.matches(log)
        {
            // The snapshot replaces the whole log. Only the entries that both share are unchanged.
            let base = compaction.base.index;
            let missing = log.first_missing_in(&compaction.covered_log, base);
            let last_shared = missing.map_or(base, |missing| missing.index.previous());
            last_unchanged = last_unchanged.min(last_shared);
        }
        if let Some(from) = self.truncate {
            last_unchanged = last_unchanged.min(from.previous());
        }
        last_unchanged
    }
}

impl ObservedServer {
    /// Creates a server that has started from this disk. `highest_sent_term` comes from its earlier
    /// messages. `snapshot` is the last entry that its snapshot covers.
    pub(super) fn from_disk(
        ballot: Ballot,
        log: Outline,
        highest_sent_term: Term,
        snapshot: LogIndex,
    ) -> Self {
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
    pub(super) fn from_save(found: &Found<'_>, covered_log: &Outline) -> Self {
        let log = covered_log.clone().followed_by(found.log);
        // If a write of the term and vote is pending, the ones on disk are unknown.
        let durable_ballot = found.ballot_write.is_none().then_some(found.ballot);

        let pending_writes = pending_writes_in_save(found, &log, covered_log);

        Self {
            ballot: found.ballot,
            disk: DurableState {
                ballot: durable_ballot,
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
            pending_writes,
            ..Self::default()
        }
    }

    /// Adds a pending write, without its new entries. The memory changes at once.
    pub(super) fn begin_write(&mut self, sequence: WriteSequence, removals: DestructiveWriteParts) {
        if let Some(ballot) = removals.ballot {
            self.ballot = ballot;
        }

        // An acknowledged entry that this write removes need not survive a restart any more.
        let last_unchanged = removals.last_unchanged(&self.log);
        if last_unchanged < self.acknowledged.index {
            let term = self.log.term_at(last_unchanged).unwrap_or_default();
            self.acknowledged = LogPosition::new(last_unchanged, term);
        }

        removals.apply(&mut self.log);
        self.pending_writes.push_back(PendingWrite {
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
        if let Some(write) = self.pending_writes.back_mut() {
            write.append.extend(terms);
        }
    }

    /// Applies all writes up to `through` to the disk.
    pub(super) fn make_durable(&mut self, through: WriteSequence) {
        let is_finished = |write: &PendingWrite| write.sequence <= through;
        while self.pending_writes.front().is_some_and(is_finished)
            && let Some(write) = self.pending_writes.pop_front()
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
        // A save that is installing a snapshot lacks the entries before that snapshot.
        let is_hidden =
            index < self.snapshot && self.pending_writes.iter().any(|write| write.hides_earlier_writes);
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
    pub(super) fn become_leader(&mut self, term: Term) {
        self.leader_term = Some(term);
        self.match_indices.clear();
    }

    /// Returns the last entry that every restart must recover: the last durable one that no pending
    /// write removes. Returns `None` if it is unknown.
    pub(super) fn last_entry_safe_from_restart(&self) -> Option<LogPosition> {
        let last_unchanged = self
            .pending_writes
            .iter()
            .map(|write| write.removals.last_unchanged(&self.disk.log))
            .fold(self.disk.log.last_index(), LogIndex::min);
        let term = self.disk.log.term_at(last_unchanged)?;
        Some(LogPosition::new(last_unchanged, term))
    }
}

/// Reconstructs the pending writes of a server in a save, which has only the last index of each. `log` is
/// the server's whole log in memory, and `log_covered_by_snapshot` is the part of it up to its base.
fn pending_writes_in_save(found: &Found<'_>, log: &Outline, covered_log: &Outline) -> VecDeque<PendingWrite> {
    let base = found.base.position;
    let mut pending_writes = VecDeque::with_capacity(found.under_way.len());
    let mut written_through = found.on_disk;
    for &(sequence, last) in found.under_way {
        // A write appends entries after those of the write before it. But if the log begins later than
        // that, the write that closes the gap installs a snapshot.
        let installs_snapshot = written_through < base.index && last >= base.index;
        let appends_after = if installs_snapshot {
            base.index
        } else {
            written_through
        };
        written_through = written_through.max(last);

        let writes_ballot = found.ballot_write == Some(sequence);
        let removals = DestructiveWriteParts {
            ballot: writes_ballot.then_some(found.ballot),
            compact: installs_snapshot.then(|| {
                let covered_log = covered_log.clone();
                Box::new(Compaction { base, covered_log })
            }),
            truncate: None,
        };
        pending_writes.push_back(PendingWrite {
            sequence,
            removals,
            append: log.terms(appends_after.next(), last).collect(),
            hides_earlier_writes: installs_snapshot,
        });
    }
    pending_writes
}
