//! A log whose older entries are only in the store.
//!
//! The host evicts entries from memory, and reads them back when a follower or the state machine needs
//! them. Until then, the follower gets heartbeats. The rest of the algorithm needs only their terms.

use smallvec::SmallVec;

use crate::progress::ReplicationState;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{Entries, LogIndex};

impl Raft {
    /// Evicts entries up to `through`, which must be applied and durable.
    #[doc(hidden)]
    pub fn evict_entries(&mut self, through: LogIndex) {
        let volatile = &self.state.volatile;
        assert!(through <= volatile.applied, "evicted entries must be applied");
        assert!(
            through <= volatile.durability.through,
            "evicted entries must be durable"
        );
        self.state.persistent.log.evict_through(through);
    }

    /// Returns the indices of the evicted entries that the host must read back, for the state machine or
    /// for a follower. Also evicts the loaded entries that are no longer needed.
    #[doc(hidden)]
    pub fn find_missing_entries(&mut self) -> Vec<LogIndex> {
        let log = &self.state.persistent.log;
        let evicted = log.first_index()..=log.last_evicted();
        if evicted.is_empty() {
            return Vec::new();
        }

        // Collect the next entry that the state machine needs, and that of each follower.
        let mut needed = SmallVec::<[LogIndex; 8]>::new();
        let volatile = &self.state.volatile;
        if volatile.applied < volatile.commit {
            needed.push(volatile.applied.next());
        }
        if let Role::Leader(leader) = &self.state.role {
            // A probe needs no entries.
            let peers = leader.peers.values();
            let replicating = peers.filter(|peer| matches!(peer.flow, ReplicationState::Replicate { .. }));
            needed.extend(replicating.map(|peer| peer.next));
        }

        let log = &mut self.state.persistent.log;
        log.retain_loaded_runs(&needed);
        let is_missing = |index: &LogIndex| evicted.contains(index) && !log.has_in_memory(*index);
        needed.into_iter().filter(is_missing).collect()
    }

    /// Accepts evicted entries that the host has read back. Returns false if they do not match the log.
    #[doc(hidden)]
    pub fn load_entries(&mut self, entries: &Entries) -> bool {
        self.state.persistent.log.load_evicted_entries(entries)
    }
}
