//! Lets a follower catch up from a snapshot, although the leader's disk is small.
//!
//! The follower needs all entries after the snapshot that it receives. If the leader drops any of them, the
//! follower needs the next snapshot, and the same can happen again. So the leader
//!
//! 1. keeps as many entries as fit beside its snapshot and the next one,
//! 2. drops them as the follower gets them, if it needs the room,
//! 3. slows the writers if the room would not last until the follower has restored the snapshot.
//!
//! Writers never stop for a follower. If the room runs out anyway, the leader takes its next snapshot.

use raft_consensus::durable::Store;
use raft_consensus::types::LocalTime;

use super::Node;
use crate::machine::StateMachine;

/// In each election timeout, slowed writers may take one in this many parts of the room that is left.
///
/// That rate stops falling at this fraction of its first value. So the room lasts for about 60 timeouts.
const PACE_DIVISOR: u64 = 16;

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Tells the algorithm which entries may stay behind a new snapshot of `snapshot_bytes`.
    pub(super) fn limit_retention_to_disk(&mut self, snapshot_bytes: u64) {
        let capacity = self.log_capacity(snapshot_bytes);

        // Even a healthy follower lacks the entries that are in flight. They may use a part of the reserve.
        let in_flight_bytes = self.volume.space.reserve() / 4;

        // The disk is short if it has hardly more room than the entries until the next snapshot need.
        let compaction_weight = self.settings.raft.limits.compaction.weight.unwrap_or(0);
        let is_short = capacity
            < snapshot_bytes
                .max(compaction_weight)
                .saturating_add(in_flight_bytes);
        self.raft.set_disk_short(is_short);

        let mut kept_bytes = self.max_bytes_kept_for_followers().min(capacity);
        if is_short {
            kept_bytes = kept_bytes.max(in_flight_bytes);
        }
        self.raft.keep_entries_for_followers(kept_bytes);
    }

    /// Drops the entries behind the snapshot that no follower needs any more, if that can free a file.
    ///
    /// This is much cheaper than the snapshot that would otherwise have to free them.
    pub(super) fn drop_unneeded_entries_if_room_is_low(&mut self, now: LocalTime) {
        let has_retained_entries = self.state().persistent.log.base().index < self.snapshot_index();
        if !has_retained_entries || !(self.volume.write_pace.is_some() || self.is_snapshot_room_running_out())
        {
            return;
        }

        // Dropped entries that still wait for the disk would be hidden from the memory limit.
        if self.state().volatile.durability.through < self.snapshot_index() {
            return;
        }

        let dropped_bytes = self
            .raft
            .drop_unneeded_entries(now, self.settings.wal.segment_bytes);
        if dropped_bytes > 0 {
            self.record_release(dropped_bytes, now);
        }
    }

    /// Returns the bytes per election timeout that writers may add, or `None` if they need not slow down.
    pub(super) fn choose_write_pace(&self, now: LocalTime) -> Option<u64> {
        let received_bytes = self.raft.most_snapshot_bytes_received(now)?;
        if self.cache.is_none() || self.snapshot_in_progress.is_some() {
            return None;
        }

        // If the follower has received little, either its link is much slower than the writers, or the snapshot
        // was old when the transfer began. The cluster must not adapt to such a link, and a newer snapshot is
        // better than an old one.
        let entry_bytes = self.weight_of_applied_entries();
        let is_restoring = received_bytes == self.snapshot_bytes();
        if !is_restoring && received_bytes < entry_bytes / 2 {
            return None;
        }

        // Writers have their full rate until the last quarter of the room. The end of a restore can't be
        // foreseen, so it gets the last half.
        let room_within_limit = self.max_bytes_kept_for_followers().saturating_sub(entry_bytes);
        let room = self.room_until_snapshot_is_overdue().min(room_within_limit);
        let paced_room = (entry_bytes + room) / if is_restoring { 2 } else { 4 };
        if room == 0 || room >= paced_room {
            return None;
        }

        let pace = room.max(paced_room / PACE_DIVISOR) / PACE_DIVISOR;
        Some(pace.max(1))
    }

    /// Returns the pace that was chosen at the last measurement of the volume.
    pub(crate) fn write_pace(&self) -> Option<u64> {
        self.volume.write_pace
    }
}
