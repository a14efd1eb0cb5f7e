//! Checks a node's disk, or creates one from the node's state.

use raft_consensus::Persistent;
use raft_consensus::durable::Metadata;
use raft_consensus::types::{Incarnation, NodeId};
use raft_server::node;
use raft_server::storage::simulated::{DiskImage, FileImage, FileOp, SimulatedDisk};
use raft_server::storage::wal::Recovered;
use raft_simulator::playground::{BacklogImage, Condition, WorldImage};

use super::{SaveProblem, ensure};
use crate::save::format::NodeFile;
use crate::save::scalar::List;

/// Maximum size of all disks together. It is more than a save can contain, but fits in memory.
const TOTAL_DISK_BYTES_MAX: u64 = 64 << 20;

/// A node's disk, and how much of its write-ahead log is durable.
pub(super) struct NodeDisk {
    pub(super) image: DiskImage,
    /// Durable length of the log's last file.
    pub(super) synced_bytes: u64,
}

/// Rejects disks that would need too much memory. A pending write or resize takes only a few bytes
/// in the save, but can make a file arbitrarily long.
pub(super) fn check_total_disk_bytes<'a>(
    nodes: impl Iterator<Item = &'a NodeFile>,
) -> Result<(), SaveProblem> {
    let disks = nodes.filter_map(|node| node.disk.as_ref());
    let files = disks.flat_map(|disk| disk.files.iter());
    let total_bytes = files.map(max_file_length).fold(0, u64::saturating_add);
    ensure(
        total_bytes <= TOTAL_DISK_BYTES_MAX,
        format!("the disks hold more than {} MiB", TOTAL_DISK_BYTES_MAX >> 20),
    )
}

/// Returns the greatest length that a file reaches while its unsynced changes are applied.
fn max_file_length(file: &FileImage) -> u64 {
    let mut max_length = file.durable.len() as u64;
    for change in &file.unsynced {
        let end = match &change.op {
            FileOp::Write { offset, bytes } => offset.saturating_add(bytes.len() as u64),
            FileOp::SetLen(length) => *length,
        };
        max_length = max_length.max(end);
    }
    max_length
}

/// Takes the node's disk out of `file` if it holds `persistent`. Otherwise creates one from `persistent`:
/// the save has no disk, or a person has edited its text.
pub(super) fn take_or_create_disk(
    id: NodeId,
    file: &mut NodeFile,
    persistent: &Persistent,
    world: &WorldImage,
) -> Result<NodeDisk, SaveProblem> {
    if let Some(image) = file.disk.take() {
        if holds_state(id, &image, file.state, persistent, world)? {
            return Ok(NodeDisk {
                image,
                synced_bytes: file.counters.synced_bytes,
            });
        }
        forget_pending_writes(file);
    }

    match world.prepared_disk(id, persistent.clone()) {
        Ok((image, wal)) => Ok(NodeDisk {
            image,
            synced_bytes: wal.synced,
        }),
        Err(error) => Err(SaveProblem(format!("no disk can be made from its log: {error}"))),
    }
}

/// Drops what depends on writes to the node's old disk. On a new disk, everything is durable.
fn forget_pending_writes(file: &mut NodeFile) {
    file.writes = List::default();
    file.held = List::default();
    file.durable = None;
    file.backlog
        .0
        .retain(|event| !matches!(event, BacklogImage::Write(_)));
}

/// True if recovering from `disk` yields the term, vote, snapshot and log that the save states.
fn holds_state(
    id: NodeId,
    disk: &DiskImage,
    condition: Condition,
    expected: &Persistent,
    world: &WorldImage,
) -> Result<bool, SaveProblem> {
    let settings = world.node_settings(id, Incarnation::default());
    let restored_disk = SimulatedDisk::restore(disk.clone())
        .map_err(|error| SaveProblem(format!("its disk is invalid: {error}")))?;

    match node::inspect(&settings, &restored_disk) {
        Ok(recovered) => Ok(matches_persistent_state(&recovered, expected)),
        // A stopped node may have an unreadable disk. The save then has no term, vote or log.
        Err(_) if condition == Condition::Down && is_empty_state(expected) => Ok(true),
        Err(error) => Err(SaveProblem(format!(
            "its disk can't be read ({error}); delete its `disk:` to have one made from its log"
        ))),
    }
}

fn matches_persistent_state(recovered: &Recovered, persistent: &Persistent) -> bool {
    recovered.metadata == persistent.metadata
        && recovered.snapshot == persistent.snapshot
        && recovered.base == persistent.log.base()
        && recovered.entries.iter().eq(persistent.log.iter())
}

/// Returns true if the node is in term 0, and has no vote, log or snapshot.
fn is_empty_state(persistent: &Persistent) -> bool {
    persistent.metadata == Metadata::default() && persistent.log.is_empty() && persistent.snapshot.is_none()
}
