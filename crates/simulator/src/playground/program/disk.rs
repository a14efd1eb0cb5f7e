//! The disk of a program: its last saved value, and the ones that are being written.

use std::collections::VecDeque;
use std::sync::Arc;

use raft_consensus::Log;
use raft_consensus::types::{LogIndex, Snapshot, WriteSequence};

use crate::check::Ballot;

/// A saved value, with the state that the program reported together with it.
#[derive(Clone, Debug)]
pub(in crate::playground) struct PersistedProgramState {
    /// The value, as JSON.
    pub(super) text: Arc<str>,
    /// Number of changes of the reported state up to this save. The checks number them as writes.
    pub(super) change_count: u64,
    pub(super) ballot: Ballot,
    pub(super) log: Log,
    pub(super) snapshot: Option<Snapshot>,
}

/// The disk of a program.
#[derive(Clone, Debug, Default)]
pub(in crate::playground) struct ProgramDisk {
    durable: Option<PersistedProgramState>,
    /// Values that are not durable yet, oldest first. A power failure can lose them, a crash of the
    /// program can't.
    pending: VecDeque<(WriteSequence, PersistedProgramState)>,
    last_begun: WriteSequence,
}

impl ProgramDisk {
    /// Begins to write a value, and returns the number of the write.
    pub(super) fn begin_write(&mut self, state: PersistedProgramState) -> WriteSequence {
        self.last_begun = self.last_begun.next();
        self.pending.push_back((self.last_begun, state));
        self.last_begun
    }

    /// Returns the last write that was begun.
    pub(super) fn last_begun(&self) -> WriteSequence {
        self.last_begun
    }

    /// Makes all writes up to this one durable.
    pub(super) fn finish_through(&mut self, through: WriteSequence) {
        while self.pending.front().is_some_and(|(oldest, _)| *oldest <= through) {
            self.durable = self.pending.pop_front().map(|(_, state)| state);
        }
    }

    /// Returns the last write that is durable.
    pub(super) fn last_durable(&self) -> WriteSequence {
        let oldest_pending = self.pending.front();
        oldest_pending.map_or(self.last_begun, |(sequence, _)| sequence.previous())
    }

    /// Returns the durable value.
    pub(super) fn durable(&self) -> Option<&PersistedProgramState> {
        self.durable.as_ref()
    }

    /// Returns the value that a restart reads.
    pub(super) fn latest(&self) -> Option<&PersistedProgramState> {
        let pending = self.pending.back().map(|(_, state)| state);
        pending.or(self.durable.as_ref())
    }

    /// Returns the number of values that are not durable yet.
    pub(in crate::playground) fn pending_count(&self) -> u64 {
        self.pending.len() as u64
    }

    /// Simulates a power failure: only the first `survivors` pending values reach the disk.
    pub(in crate::playground) fn cut_power(&mut self, survivors: u64) {
        self.pending
            .truncate(usize::try_from(survivors).unwrap_or(usize::MAX));
        self.finish_through(self.last_begun);
    }

    /// Returns the last log index that a restart reads.
    pub(in crate::playground) fn last_index(&self) -> LogIndex {
        self.latest()
            .map(|state| state.log.last_index())
            .unwrap_or_default()
    }
}
