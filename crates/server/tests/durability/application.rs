//! An application that tries to bypass the durability rule.

use raft_server::consensus::durable::{Driver, DurabilityProof, PendingSend, Pending, Store};
use raft_server::machine::KeyValue;
use raft_server::node::{Node, NodeSettings};
use raft_server::storage::real::RealDisk;
use raft_server::storage::wal::Wal;
use raft_server::types::{Incarnation, NodeId, WriteSequence};

const NODE: NodeId = NodeId::new(1);
const INCARNATION: Incarnation = Incarnation::new(1);
const WRITE: WriteSequence = WriteSequence::new(1);

/// Reads a message that must wait for a write.
fn read(held: &PendingSend<u8>) -> &u8 {
    held.sealed()
}

/// Creates a message that waits for a write of another value.
fn hold(value: u8) -> Option<PendingSend<u8>> {
    PendingSend::reseal(NODE, INCARNATION, WRITE, WRITE, value)
}

/// Copies a write that was not synced.
fn copy<S: Store<Sync: Clone>>(driver: &Driver<S>, pending: &Pending<S>) -> Pending<S> {
    let sync = pending.sync_handle().clone();
    driver.resume_pending(WRITE, sync)
}

/// Creates a proof without a sync.
fn prove<S: Store>(store: S) -> DurabilityProof {
    Driver::resume(store, NODE, INCARNATION, WRITE, WRITE).1
}

type RealNode = Node<KeyValue, Wal<RealDisk>>;

/// Does the same through a node.
fn clone_node(node: &RealNode, settings: NodeSettings, disk: RealDisk, sync: <Wal<RealDisk> as Store>::Sync) {
    let image = node.image().unwrap();
    drop(node.resume_sync(WRITE, sync));
    drop(RealNode::resume(settings, disk, image));
}

fn main() {}
