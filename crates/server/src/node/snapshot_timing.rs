//! Decides whether a snapshot is possible, worth its cost, or overdue for the [memory limit](super::budget).

use raft_consensus::State;
use raft_consensus::durable::Store;
use raft_consensus::types::LogIndex;

use super::Node;
use super::budget::{MemoryBudget, MemoryBudgetShare, OVERHEAD};
use crate::machine::StateMachine;

/// A snapshot of at least this many bytes is replaced only after entries of a similar size.
const LARGE_SNAPSHOT: u64 = 1 << 20;

/// Overrides the algorithm's compaction policy, which knows neither the size of the state nor the memory
/// limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SnapshotUrgency {
    /// A snapshot would write much more than it frees.
    Early,
    /// The compaction policy decides.
    Usual,
    /// The memory or the disk is nearly full.
    Overdue,
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Returns whether a snapshot must wait, must begin now, or is left to the compaction policy.
    pub(super) fn snapshot_urgency(&self) -> SnapshotUrgency {
        if !self.can_compact() {
            return SnapshotUrgency::Usual;
        }

        // A leader's disk can fall behind, because the followers can commit without it. A further snapshot
        // would drop entries from the log that still wait for that disk, and hide them from the memory limit.
        let volatile = &self.state().volatile;
        let snapshot_index = self.snapshot_index();
        let has_nothing_new = volatile.applied == snapshot_index;
        let is_disk_behind = volatile.durability.through < snapshot_index;
        if has_nothing_new || is_disk_behind {
            return SnapshotUrgency::Early;
        }

        // If a snapshot waits for as many bytes of entries as it has itself, it at most doubles the writes
        // of a steady state. Without a cache, these entries are in memory, so it waits for only half.
        let snapshot_bytes = self.snapshot_bytes();
        let worthwhile_weight = if self.cache.is_some() {
            snapshot_bytes
        } else {
            snapshot_bytes / 2
        };

        // A restart can bring a program whose snapshots fail. If the first one waited too, the operator would
        // learn of that only when the disk is nearly full.
        let is_first_since_start = snapshot_index == self.snapshot_index_at_start;
        let may_wait = snapshot_bytes >= LARGE_SNAPSHOT && !is_first_since_start;

        if self.is_snapshot_overdue() {
            SnapshotUrgency::Overdue
        } else if may_wait && self.weight_of_applied_entries() < worthwhile_weight {
            SnapshotUrgency::Early
        } else {
            SnapshotUrgency::Usual
        }
    }

    /// True if the log takes so much memory or disk space that a snapshot must not wait any longer.
    fn is_snapshot_overdue(&self) -> bool {
        // With a cache, the log costs disk space instead of memory.
        if self.cache.is_some() {
            self.is_snapshot_overdue_for_disk()
        } else {
            self.is_snapshot_overdue_for_memory()
        }
    }

    /// True if the log nearly fills its share of memory, and a snapshot would free enough of it.
    fn is_snapshot_overdue_for_memory(&self) -> bool {
        if self.log_bytes_charged_to_budget() < self.share_bytes(MemoryBudgetShare::OVERDUE_LOG) {
            return false;
        }

        let volatile = &self.state().volatile;
        let has_applied_all = volatile.applied == volatile.commit;
        if has_applied_all {
            return true;
        }

        // The state machine is behind. A slow one must not take a snapshot after each entry.
        let entry_count = volatile.applied.since(self.snapshot_index());
        let freed_bytes = self.weight_of_applied_entries() + OVERHEAD * entry_count;
        freed_bytes >= self.share_bytes(MemoryBudgetShare::PART_OF_LOG)
    }

    /// True if the applied entries take more of the disk than the log may keep.
    fn is_snapshot_overdue_for_disk(&self) -> bool {
        let max_weight = if self.is_snapshot_room_running_out() {
            self.volume.space.reserve() / 2
        } else {
            self.max_bytes_kept_for_followers()
        };

        // Try the weight of the whole log first. It is an upper bound that needs no search.
        let log_weight = self.state().persistent.log.weight();
        log_weight >= max_weight && self.weight_of_applied_entries() >= max_weight
    }

    /// Returns the weight of the entries that a snapshot would replace now, in bytes.
    pub(super) fn weight_of_applied_entries(&self) -> u64 {
        let State {
            persistent, volatile, ..
        } = self.state();
        persistent
            .log
            .weight_between(self.snapshot_index(), volatile.applied)
    }

    /// Records that the state machine has refused a snapshot. It may refuse all of them, and such a server
    /// must keep running as long as it has memory.
    pub(super) fn on_snapshot_refused(&mut self) {
        self.refuses_snapshots = self.budget == MemoryBudget::Automatic;
    }

    /// True if this server's last snapshot could not be taken, written or read.
    pub(crate) fn has_last_snapshot_failed(&self) -> bool {
        self.snapshot_retry.has_failed()
    }

    /// True if snapshots keep the log within its share.
    pub(super) fn needs_snapshots_for_memory(&self) -> bool {
        self.cache.is_none() && self.can_compact()
    }

    /// True if the node can count on snapshots to shorten its log.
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
            let configuration = state.persistent.log.configuration_at(state.volatile.applied);
            !configuration.voters.is_empty()
        };
        state.persistent.snapshot.is_some() || (!self.refuses_snapshots && knows_voters())
    }

    /// Returns the last index in the current snapshot, or 0 without one.
    pub(crate) fn snapshot_index(&self) -> LogIndex {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index)
    }

    pub(super) fn snapshot_bytes(&self) -> u64 {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(0, |snapshot| snapshot.data.len())
    }
}
