//! The released methods that bypass the durability rule. Our simulator uses the functions in `__private`.

use crate::durable::{Driver, DurabilityProof, Pending, PendingSend, Store, simulation};
use crate::types::{Incarnation, NodeId, WriteSequence};

impl<T> PendingSend<T> {
    /// Returns the value, although its write may not be durable.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn sealed(&self) -> &T {
        simulation::peek_held_value(self)
    }

    /// Restores a held value from a save. Returns `None` if it waits for a write that this
    /// incarnation has not started.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn reseal(
        node: NodeId,
        incarnation: Incarnation,
        waits_for: WriteSequence,
        begun: WriteSequence,
        value: T,
    ) -> Option<Self> {
        simulation::restore_held_value(node, incarnation, waits_for, begun, value)
    }
}

impl<S: Store> Pending<S> {
    /// Returns what the store needs for the sync, to be stored in a save.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn sync_handle(&self) -> &S::Sync {
        simulation::peek_sync_handle(self)
    }
}

impl<S: Store> Driver<S> {
    /// Restores a driver from a save. `begun` is the last write that was started, and `proven` is
    /// the last durable one.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn resume(
        store: S,
        node: NodeId,
        incarnation: Incarnation,
        begun: WriteSequence,
        proven: WriteSequence,
    ) -> (Self, DurabilityProof) {
        simulation::restore_driver(store, node, incarnation, begun, proven)
    }

    /// Restores a write from a save that was not synced yet.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn resume_pending(&self, sequence: WriteSequence, sync: S::Sync) -> Pending<S> {
        simulation::restore_pending_write(self, sequence, sync)
    }
}
