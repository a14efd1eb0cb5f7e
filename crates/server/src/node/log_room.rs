//! Keeps the log within its share of the [memory limit](super::budget).
//!
//! The log fills while the disk or the state machine is slow. Without a [cache](super::cache), only a
//! snapshot frees it, so slow or failing snapshots have the same effect. Then a leader lets writers wait, and
//! a follower lets its leader wait. They do the same if their [volume](super::volume) is nearly full.

use raft_consensus::durable::Store;
use raft_consensus::types::ProposalRefusal;
use raft_consensus::{LogRoom, Role};

use super::Node;
use super::budget::{MemoryBudget, MemoryBudgetShare, OVERHEAD};
use super::cache::bytes_in_memory;
use crate::machine::StateMachine;

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Returns the limit for the writes that wait, in bytes.
    pub(crate) fn room_for_waiting_writes(&self) -> u64 {
        // A log that uses its reserve takes that memory from the waiting writes.
        let borrowed = self
            .log_bytes_charged_to_budget()
            .saturating_sub(self.share_bytes(MemoryBudgetShare::FOLLOWERS_LOG));
        self.share_bytes(MemoryBudgetShare::WAITING_WRITES)
            .saturating_sub(borrowed)
    }

    /// Returns the number of bytes that writers may still add to the log's memory.
    pub(crate) fn room_in_memory(&self) -> u64 {
        self.log_limit()
            .saturating_sub(self.log_bytes_charged_to_budget())
    }

    /// Returns the refusal for new writes if the log fills its share of memory, or `None`.
    pub(crate) fn refusal_if_log_is_full(&self) -> Option<ProposalRefusal> {
        let weight = self.log_bytes_charged_to_budget();
        let limit = self.log_limit();
        (weight >= limit).then_some(ProposalRefusal::TooMuchUncommitted { weight, limit })
    }

    /// Tells the algorithm how much room the log has, so that a full follower makes its leader wait.
    pub(super) fn report_log_room_to_raft(&mut self) {
        if self.budget == MemoryBudget::Unlimited {
            return;
        }

        // Throttle only if committed entries can still free memory. After a restart, no entry is known to
        // be committed, and only an acknowledgement changes that.
        let volatile = &self.state().volatile;
        let freed_through = if self.needs_snapshots_for_memory() {
            self.snapshot_index()
        } else {
            volatile.applied
        };
        let is_memory_full = volatile.commit > freed_through && self.room_in_memory() == 0;

        // The reserve is for the entries that can end the shortage, such as the no-op of a new leader.
        let is_reserve_used_up = is_memory_full
            && self.log_bytes_charged_to_budget() >= self.share_bytes(MemoryBudgetShare::LOG_WITH_RESERVE);
        let room = if is_reserve_used_up {
            LogRoom::Exhausted
        } else if is_memory_full || self.is_disk_full() {
            LogRoom::Reserve
        } else {
            LogRoom::Enough
        };
        self.raft.set_log_room(room);
    }

    /// True if not even a command of one byte fits on the disk.
    pub(super) fn is_disk_full(&self) -> bool {
        !self.has_disk_room(1)
    }

    /// Returns the log's share of the memory limit in the current role, in bytes.
    fn log_limit(&self) -> u64 {
        let is_leader = matches!(self.state().role, Role::Leader(_));
        self.share_bytes(if is_leader {
            MemoryBudgetShare::LEADERS_LOG
        } else {
            MemoryBudgetShare::FOLLOWERS_LOG
        })
    }

    /// Returns the bytes of the log that count towards the memory limit.
    pub(super) fn log_bytes_charged_to_budget(&self) -> u64 {
        let log = &self.state().persistent.log;
        if self.cache.is_some() {
            return bytes_in_memory(log);
        }

        // All entries are in memory until a snapshot replaces them.
        if self.can_compact() {
            return log.weight() + OVERHEAD * log.last_index().since(self.snapshot_index());
        }

        // Nothing can free the applied entries. If they counted, the server would stop taking writes forever.
        let applied = self.state().volatile.applied;
        let unapplied_weight = log.weight() - log.weight_between(log.base().index, applied);
        unapplied_weight + OVERHEAD * log.last_index().since(applied)
    }
}
