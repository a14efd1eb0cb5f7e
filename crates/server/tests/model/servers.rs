//! A server of the model: the algorithm, its disk and its pending messages.

use std::hash::{Hash, Hasher};

use bytes::Bytes;
use raft_consensus::durable::{Driver, DurabilityProof, Metadata, PendingSend, Write};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{Entries, Envelope, Incarnation, LogIndex, NodeId, Snapshot, WriteSequence};
use raft_consensus::{Durability, Log, Raft};

/// The content of a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Disk {
    pub metadata: Metadata,
    pub log: Log,
    pub snapshot: Option<Snapshot>,
}

impl Disk {
    pub fn write(&mut self, write: &Write) {
        if let Some(metadata) = write.metadata {
            self.metadata = metadata;
        }
        if let Some(snapshot) = &write.snapshot {
            self.snapshot = Some(snapshot.clone());
        }
        if let (Some(base), Some(snapshot)) = (write.compact, &self.snapshot) {
            self.log.compact(base, snapshot.configuration.clone());
        }
        if let Some(from) = write.truncate {
            self.log.truncate_from(from);
        }
        self.log.extend(write.append.clone());
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server {
    pub raft: Raft,
    pub incarnation: u64,
    /// The durable data.
    pub disk: Disk,
    /// The writes that are not synced yet.
    pub unsynced: Vec<Write>,
    pub held: Vec<PendingSend<Envelope>>,
    /// The state machine with its sessions, as bytes. `None` if the model doesn't include it.
    pub machine: Option<Bytes>,
}

/// If no write is pending, the number of earlier writes has no effect on the future. States that
/// differ only in this number count as equal.
impl Hash for Server {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self {
            raft,
            incarnation,
            disk,
            unsynced,
            held,
            machine,
        } = self;
        (incarnation, disk, unsynced, held, machine).hash(hasher);
        if !unsynced.is_empty() || !held.is_empty() {
            return raft.hash(hasher);
        }
        let mut state = raft.state().clone();
        let through = state.volatile.durability.through;
        state.volatile.durability = Durability {
            through,
            ..Durability::default()
        };
        state.hash(hasher);
    }
}

/// Returns a proof that all writes up to `through` are durable. It comes from a driver, as in a
/// real store.
pub fn proof(node: NodeId, incarnation: u64, through: WriteSequence) -> DurabilityProof {
    let (mut driver, _) = Driver::new(MemoryStore, node, Incarnation::new(incarnation));
    for number in 1..=through.number() {
        let write = Write {
            sequence: WriteSequence::new(number),
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append: Entries::empty(LogIndex::new(1)),
        };
        let pending = driver.begin(&write).expect("writes come in order");
        driver.complete(pending.sync()).expect("nothing fails");
    }
    driver.proof()
}

pub fn id(server: usize) -> NodeId {
    NodeId::new(server as u64 + 1)
}

pub fn place(id: NodeId) -> usize {
    usize::try_from(id.number() - 1).expect("a small number")
}
