//! Reads and writes the folder of one server in a data directory.

use std::collections::BTreeMap;
use std::io;

use raft_consensus::types::NodeId;
use raft_server::storage::simulated::{FileContent, SimulatedDisk};
use raft_server::storage::wal::{Identity, is_log_lost};

use super::super::data_dir::{DataDir, DataDirError, StoredCluster};
use super::super::mirror::{DiskFileMirror, LogFiles, has_foreign_file};
use super::super::network::CLUSTER;
use super::start::WorldError;

/// The empty files of [`create_unreadable_disk`]. A gap between two segments is never mistaken for a torn write.
const UNREADABLE_FILES: [&str; 2] = ["wal-0000000001.log", "wal-0000000003.log"];

/// Returns the identity that a node's files carry.
pub(super) const fn identity_of(node: NodeId) -> Identity {
    Identity {
        cluster: CLUSTER,
        node,
    }
}

/// Returns a node's disk and its mirror. The disk is empty only if the cluster is being founded. A node with
/// pending files gets no mirror, because its folder may not have them yet.
pub(super) fn load_disk_and_mirror(
    data_dir: &DataDir,
    id: NodeId,
    cluster: &StoredCluster,
) -> Result<(SimulatedDisk, Option<DiskFileMirror>), WorldError> {
    let folder = data_dir.folder_of(id);
    let path = folder.path();
    let to_error = |source| WorldError::Files {
        path: folder.path(),
        source,
    };

    let files = match cluster.pending.get(&id) {
        Some(pending_files) => pending_files.clone(),
        None => folder.read_log_files().map_err(to_error)?,
    };
    if has_foreign_file(&files) {
        return Err(DataDirError::OtherCluster { path }.into());
    }

    let mut disk = SimulatedDisk::from_contents(files.clone()).map_err(to_error)?;
    if !cluster.is_founding && is_log_lost(&disk, identity_of(id)).map_err(to_error)? {
        return Err(DataDirError::Lost { path, node: id }.into());
    }
    if cluster.pending.contains_key(&id) {
        return Ok((disk, None));
    }

    disk.enable_journal();
    Ok((disk, Some(write_log_files(data_dir, id, &files)?)))
}

/// Says why a server is down if [`load_disk_and_mirror`] has failed with `error`. Returns `None` if
/// the error concerns the whole cluster.
///
/// The text becomes part of saves, so it names no path.
pub(super) fn describe_unusable_files(error: &WorldError) -> Option<String> {
    let problem = match error {
        WorldError::DataDir(DataDirError::Lost { .. }) => {
            "its log is missing from the data folder, or has lost its content".to_owned()
        }
        WorldError::DataDir(DataDirError::OtherCluster { .. }) => {
            "its files in the data folder belong to another cluster".to_owned()
        }
        WorldError::Files { source, .. } if source.kind() == io::ErrorKind::Other => {
            format!("its files in the data folder can't be read: {source}")
        }
        WorldError::Files { source, .. } => {
            format!("its files in the data folder can't be read: {}", source.kind())
        }
        _ => return None,
    };
    Some(format!(
        "{problem}; put its files back and `restart` it, or replace it with `remove`, `join` and `promote`. \
         After `wipe`, it starts empty"
    ))
}

/// Returns the disk for a server whose files can't be loaded. No server can start from it.
///
/// An empty disk would be unsafe: the server would forget its vote and the entries that it has
/// acknowledged. A damaged log also keeps the server down in each save of the cluster.
pub(super) fn create_unreadable_disk() -> SimulatedDisk {
    let files = UNREADABLE_FILES.map(|name| (name.to_owned(), Vec::new()));
    SimulatedDisk::from_contents(BTreeMap::from(files)).expect("the names are valid")
}

/// True for a disk from [`create_unreadable_disk`]. It must never replace the real files.
pub(super) fn is_unreadable_disk(disk: &SimulatedDisk) -> bool {
    disk.used() == 0 && disk.contents().keys().eq(UNREADABLE_FILES)
}

/// Returns a disk on which these files of a log are durable.
pub(super) fn create_disk_with_files(files: &BTreeMap<String, FileContent>) -> SimulatedDisk {
    let contents = files
        .iter()
        .map(|(name, content)| (name.clone(), content.0.to_vec()));
    SimulatedDisk::from_contents(contents.collect()).expect("the names and the size were checked")
}

/// Makes `files` the log in a node's folder. Returns the mirror that keeps the folder up to date.
pub(super) fn write_log_files(
    data_dir: &DataDir,
    id: NodeId,
    files: &LogFiles,
) -> Result<DiskFileMirror, WorldError> {
    let folder = data_dir.folder_of(id);
    DiskFileMirror::begin(&folder, files).map_err(|source| WorldError::Files {
        path: folder.path(),
        source,
    })
}
