//! Tells the application why a server can't take writes.

use std::time::Duration;

use raft_consensus::durable::Store;
use raft_consensus::types::LocalTime;

use super::Node;
use crate::machine::StateMachine;

/// Reason why a server can't take writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Shortage {
    /// The log has reached its share of the [memory limit](crate::ServerOptions::memory_limit). Writers
    /// wait, and are then refused.
    #[error("the log fills the memory, because the disk, the state machine or the snapshots fall behind")]
    Memory,
    /// The volume of the log is nearly full, or the last snapshot did not fit. The server still takes
    /// commands for a while, so that you can delete data. Stop sending those that add to the state.
    ///
    /// While snapshots fail, the room for the next one counts as taken.
    #[error("the disk is nearly full, or has no room for a snapshot")]
    Disk,
    /// The server leads, but too many voters do not store its entries. The health of each voter says why.
    #[error("too many voters store no entries, for example because their disks are full or hang")]
    Majority,
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// True if this leader's disk has stored nothing for `duration`, while that of a follower works.
    pub(crate) fn is_disk_stalled(&self, now: LocalTime, duration: Duration) -> bool {
        self.raft.is_disk_stalled(now, duration)
    }

    /// Returns why the server can't take writes, or `None` if it can.
    pub(crate) fn shortage(&self, now: LocalTime) -> Option<Shortage> {
        // A full disk or a stalled majority also fills the memory, so name these causes first.
        if self.is_volume_short() || self.is_log_stuck() || self.has_dropped_next_entries() {
            Some(Shortage::Disk)
        } else if self.raft.lacks_storing_majority(now) {
            Some(Shortage::Majority)
        } else if self.room_in_memory() == 0 {
            Some(Shortage::Memory)
        } else {
            None
        }
    }
}
