//! Decides whether a snapshot is possible, worth its cost, or overdue for the [memory limit](super::budget).

use raft_consensus::State;
use raft_consensus::durable::Store;
use raft_consensus::types::LogIndex;

use super::Node;
use super::budget::{MemoryBudget, MemoryBudgetShare, OVERHEAD};
use crate::machine::StateMachine;

/// From this number of bytes on, a snapshot is replaced only after entries of a similar size.
const LARGE_SNAPSHOT: u64 = 1 << 20;

/// A correction of the policy for snapshots, which knows neither the size of the state nor the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SnapshotUrgency {
    /// A snapshot would write much more than it frees.
    Early,
    /// The policy decides.
    Usual,
    /// The memory or the disk is nearly full.
    Overdue,
}

impl<M: StateMachine, S: Store> Node<M, S> {
    pub(super) fn snapshot_urgency(&self) -> SnapshotUrgency {
        if !self.can_compact() {
            return SnapshotUrgency::Usual;
        }

        // The followers can commit without the leader's disk. Its waiting writes must not escape the limit.
        let volatile = &self.state().volatile;
        let last = self.snapshot_index();
        if volatile.applied == last || volatile.durability.through < last {
            return SnapshotUrgency::Early;
        }

        // A snapshot after entries of its own size at most doubles what a steady state writes. Without a
        // cache, these entries are in memory, so half of that must do.
        let size = self.snapshot_bytes();
        let worthwhile = if self.cache.is_some() { size } else { size / 2 };
        if self.is_snapshot_overdue() {
            SnapshotUrgency::Overdue
        } else if size >= LARGE_SNAPSHOT && self.weight_of_applied() < worthwhile {
            SnapshotUrgency::Early
        } else {
            SnapshotUrgency::Usual
        }
    }

    fn is_snapshot_overdue(&self) -> bool {
        let State {
            persistent, volatile, ..
        } = self.state();
        if self.cache.is_none() {
            // A slow state machine must not take a snapshot after each entry.
            let freed =
                || self.weight_of_applied() + OVERHEAD * volatile.applied.since(self.snapshot_index());
            let is_worth_it = || {
                volatile.applied == volatile.commit || freed() >= self.share(MemoryBudgetShare::PART_OF_LOG)
            };
            return self.log_bytes() >= self.share(MemoryBudgetShare::OVERDUE_LOG) && is_worth_it();
        }

        // With a cache, the log costs disk space instead of memory.
        let most = if self.is_disk_tight() {
            self.volume.space.reserve() / 2
        } else {
            self.kept_for_followers()
        };
        persistent.log.weight() >= most && self.weight_of_applied() >= most
    }

    /// Returns the weight of the entries that a snapshot would replace now, in bytes.
    pub(super) fn weight_of_applied(&self) -> u64 {
        let State {
            persistent, volatile, ..
        } = self.state();
        persistent
            .log
            .weight_between(self.snapshot_index(), volatile.applied)
    }

    /// A state machine can refuse all snapshots. Such a server must go on as long as it has memory.
    pub(super) fn note_refused_snapshot(&mut self) {
        self.refuses_snapshots = self.budget == MemoryBudget::Automatic;
    }

    /// True if snapshots keep the log within its share.
    pub(super) fn needs_snapshots_for_memory(&self) -> bool {
        self.cache.is_none() && self.can_compact()
    }

    pub(super) fn can_compact(&self) -> bool {
        let state = self.state();
        if matches!(
            self.budget,
            MemoryBudget::Unlimited | MemoryBudget::WithoutSnapshots
        ) {
            return false;
        }

        // A snapshot contains the configuration, which a new server does not know at first.
        let knows_voters = || {
            !state
                .persistent
                .log
                .configuration_at(state.volatile.applied)
                .voters
                .is_empty()
        };
        state.persistent.snapshot.is_some() || (!self.refuses_snapshots && knows_voters())
    }

    pub(super) fn snapshot_index(&self) -> LogIndex {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index)
    }

    pub(super) fn snapshot_bytes(&self) -> u64 {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(0, |snapshot| snapshot.data.len())
    }
}
