//! The released methods that bypass the durability rule. Our simulator uses the functions in `__private`.

use raft_consensus::durable::{Pending, Store};
use raft_consensus::types::WriteSequence;
use raft_consensus::types::disk::Disk;

use crate::machine::StateMachine;
use crate::node::image::{export_node, restore_node, restore_sync};
use crate::node::{Node, NodeImage, NodeSettings, StartError};
use crate::storage::wal::Wal;

impl<M: StateMachine + Default, D: Disk> Node<M, Wal<D>> {
    /// Exports the memory of the node. Returns `None` if its disk has failed.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn image(&self) -> Option<NodeImage> {
        export_node(self)
    }

    /// Continues a node from a saved state. `disk` must be from the same save.
    ///
    /// # Errors
    ///
    /// Returns an error if the parts do not match each other or the disk.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn resume(settings: NodeSettings, disk: D, image: NodeImage) -> Result<Self, StartError> {
        restore_node(settings, disk, image)
    }

    /// Continues a sync that was running when the state was saved.
    #[deprecated = "this bypasses the durability rule. To save a simulated cluster, use `World::image` of raft-simulator"]
    pub fn resume_sync(&self, sequence: WriteSequence, sync: <Wal<D> as Store>::Sync) -> Pending<Wal<D>> {
        restore_sync(self, sequence, sync)
    }
}
