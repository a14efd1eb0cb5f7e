//! Commands that execute a scheduled event now instead of later.

use raft_consensus::types::NodeId;

use crate::playground::world::{PendingSnapshot, Simulation};

impl Simulation {
    /// Completes a node's oldest pending write. A disk completes writes in order.
    pub(super) fn finish_write_now(&mut self, id: NodeId) {
        let syncs = &self.server(id).syncs;
        let (&sequence, &slot) = syncs.first_key_value().expect("`check` requires a pending write");
        self.queue.remove(&slot);
        self.finish_sync(id, sequence);
    }

    pub(super) fn finish_snapshot_now(&mut self, id: NodeId) {
        let snapshot = self.server(id).pending_snapshot;
        let PendingSnapshot { index, slot } = snapshot.expect("`check` requires a pending snapshot");
        if let Some(slot) = slot {
            self.queue.remove(&slot);
        }
        self.finish_snapshot(id, index);
    }

    pub(super) fn gossip_now(&mut self, id: NodeId) {
        if let Some(slot) = self.server(id).next_gossip {
            self.queue.remove(&slot);
        }
        self.run_gossip_round(id);
    }
}
