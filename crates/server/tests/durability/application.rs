//! An application that tries to bypass the durability rule.

use raft_server::consensus::durable::{Driver, DurabilityProof, PendingSend, Pending, Store, simulation};
use raft_server::machine::KeyValue;
use raft_server::node::{Node, NodeSettings, export_node, restore_node, restore_sync};
use raft_server::storage::real::RealDisk;
use raft_server::storage::wal::Wal;
use raft_server::types::{Incarnation, NodeId, WriteSequence};

const NODE: NodeId = NodeId::new(1);
const INCARNATION: Incarnation = Incarnation::new(1);
const WRITE: WriteSequence = WriteSequence::new(1);

/// Reads a message that must wait for a write.
fn read(held: &PendingSend<u8>) -> &u8 {
    simulation::peek_held_value(held)
}

/// Creates a message that waits for a write of another value.
fn hold(value: u8) -> Option<PendingSend<u8>> {
    simulation::restore_held_value(NODE, INCARNATION, WRITE, WRITE, value)
}

/// Copies a write that was not synced.
fn copy<S: Store<Sync: Clone>>(driver: &Driver<S>, pending: &Pending<S>) -> Pending<S> {
    let sync = simulation::peek_sync_handle(pending).clone();
    simulation::restore_pending_write(driver, WRITE, sync)
}

/// Creates a proof without a sync.
fn prove<S: Store>(store: S) -> DurabilityProof {
    simulation::restore_driver(store, NODE, INCARNATION, WRITE, WRITE).1
}

type RealNode = Node<KeyValue, Wal<RealDisk>>;

/// Does the same through a node.
fn clone_node(node: &RealNode, settings: NodeSettings, disk: RealDisk, sync: <Wal<RealDisk> as Store>::Sync) {
    let image = export_node(node).unwrap();
    drop(restore_sync(node, WRITE, sync));
    drop(restore_node(settings, disk, KeyValue::default(), image));
}

fn main() {}
