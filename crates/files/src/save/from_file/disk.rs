//! Checks a node's disk, or creates one from the node's state.

use raft_consensus::Persistent;
use raft_consensus::durable::Metadata;
use raft_consensus::types::{Incarnation, NodeId};
use raft_server::node;
use raft_server::storage::simulated::{DiskImage, FileImage, FileOp, SimulatedDisk};
use raft_server::storage::wal::Recovered;
use raft_simulator::playground::{Condition, WorldImage};

use super::{SaveProblem, ensure};
use crate::save::format::NodeFile;

/// Maximum size of all disks together. It is larger than a save can contain, and small enough for
/// the memory.
const DISKS_MOST: u64 = 64 << 20;

/// Rejects disks that would need much more memory than the save has bytes.
pub(super) fn check_size<'a>(nodes: impl Iterator<Item = &'a NodeFile>) -> Result<(), SaveProblem> {
    let files = nodes
        .filter_map(|node| node.disk.as_ref())
        .flat_map(|disk| disk.files.iter());
    let total = files.map(longest).fold(0, u64::saturating_add);
    ensure(
        total <= DISKS_MOST,
        format!("the disks hold more than {} MiB", DISKS_MOST >> 20),
    )
}

fn longest(file: &FileImage) -> u64 {
    let ends = file.unsynced.iter().map(|change| match &change.op {
        FileOp::Write { offset, bytes } => offset.saturating_add(bytes.len() as u64),
        FileOp::SetLen(len) => *len,
    });
    ends.fold(file.durable.len() as u64, u64::max)
}

/// Returns a node's disk, and the durable length of the log's last file. If the save contains a
/// disk, it must have the same term, vote, snapshot and log as the save. Otherwise a disk is created
/// from them.
pub(super) fn disk_of(
    state: Condition,
    (disk, synced): (Option<DiskImage>, u64),
    persistent: &Persistent,
    id: NodeId,
    image: &WorldImage,
) -> Result<(DiskImage, u64), SaveProblem> {
    let Some(disk) = disk else {
        let made = image.prepared_disk(id, persistent.clone());
        return match made {
            Ok((disk, wal)) => Ok((disk, wal.synced)),
            Err(error) => Err(SaveProblem(format!("no disk can be made from its log: {error}"))),
        };
    };
    let settings = image.node_settings(id, Incarnation::default());
    let restored = SimulatedDisk::restore(disk.clone())
        .map_err(|error| SaveProblem(format!("its disk can't be: {error}")))?;
    match node::inspect(&settings, &restored) {
        Ok(found) if is_same(&found, persistent) => {}
        Ok(_) => {
            let what = "its disk does not hold this term, vote, snapshot and log; \
                        delete its `disk:` to have one made from them";
            return Err(SaveProblem::new(what));
        }
        // A stopped node can have a disk from which it can't start.
        Err(_) if state == Condition::Down && is_nothing(persistent) => {}
        Err(error) => {
            let what =
                format!("its disk can't be read ({error}); delete its `disk:` to have one made from its log");
            return Err(SaveProblem::new(what));
        }
    }
    Ok((disk, synced))
}

fn is_same(found: &Recovered, persistent: &Persistent) -> bool {
    let log = &persistent.log;
    found.metadata == persistent.metadata
        && found.snapshot == persistent.snapshot
        && found.base == log.base()
        && found.entries.iter().eq(log.iter())
}

fn is_nothing(persistent: &Persistent) -> bool {
    let is_new = persistent.metadata == Metadata::default();
    is_new && persistent.log.is_empty() && persistent.snapshot.is_none()
}
