//! Ties an application's custom store to its directory and its server. Our own log has both in its headers.

use std::io;

use raft_consensus::Log;
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{ClusterId, LogIndex, NodeId};

use crate::identity::{side_file, starts};
use crate::storage::wal::{Identity, LOST};

/// File with the ID of the server. A directory of an earlier release gets it at its next start.
pub(crate) const FILE: &str = "owner";

/// Refuses the directory of another server, and a new directory for a store that has entries.
pub(crate) fn check_directory_ownership(disk: &impl Disk, identity: Identity, log: &Log) -> io::Result<()> {
    let Identity { cluster, node } = identity;
    if let Some(owner) = side_file::read(disk, FILE)?.map(NodeId::new)
        && owner != node
    {
        return Err(io::Error::other(format!(
            "this is the directory of {owner}, not of {node}. Give each server its own store and directory"
        )));
    }

    // A drawn cluster ID is stored only in the directory.
    if cluster == ClusterId::default() && log.last_index() > LogIndex::GENESIS && !starts::has_run(disk) {
        return Err(io::Error::other(format!(
            "the store of {node} has entries, but this directory is new. Use the directory of its earlier \
             starts. If that is lost, {LOST}. For a store that you have filled yourself, choose a `cluster` \
             in the options"
        )));
    }
    Ok(())
}

/// Stores the server's ID, unless the directory already has an owner.
pub(crate) fn record(disk: &mut impl Disk, node: NodeId) -> io::Result<()> {
    if side_file::exists(disk, FILE)? {
        return Ok(());
    }
    side_file::write(disk, FILE, &node.number())
}
