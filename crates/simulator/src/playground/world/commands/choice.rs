//! Commands that execute a scheduled event now instead of later.

use raft_consensus::types::NodeId;
use raft_server::machine::Inspect;

use crate::playground::world::World;

impl<M: Inspect + Default> World<M> {
    /// A disk completes writes in order, so only the first pending one can be completed.
    pub(super) fn finish_write_now(&mut self, id: NodeId) {
        let syncs = &self.server(id).syncs;
        let (sequence, slot) = syncs.first_key_value().expect("`check` requires a pending write");
        let (sequence, slot) = (*sequence, *slot);
        self.queue.remove(&slot);
        self.finish_sync(id, sequence);
    }

    pub(super) fn finish_snapshot_now(&mut self, id: NodeId) {
        let taking = self.server(id).taking;
        let (index, slot) = taking.expect("`check` requires a pending snapshot");
        if let Some(slot) = slot {
            self.queue.remove(&slot);
        }
        self.finish_snapshot(id, index);
    }

    pub(super) fn gossip_now(&mut self, id: NodeId) {
        if let Some(slot) = self.server(id).gossip {
            self.queue.remove(&slot);
        }
        self.gossip(id);
    }
}
