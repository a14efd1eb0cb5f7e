//! Reads and writes the folder of one server in a data directory.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_server::storage;
use raft_server::storage::real::RealDisk;
use raft_server::storage::simulated::{FileContent, SimulatedDisk};
use raft_server::storage::wal::{Identity, is_log_lost};

use super::super::data_dir::{ClusterFoundingInfo, DataDir, DataDirError};
use super::super::mirror::{DiskFileMirror, read_log_files};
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

/// Returns a node's disk and its mirror. The disk is empty only if the cluster is being founded.
pub(super) fn load_disk_and_mirror(
    data_dir: &DataDir,
    id: NodeId,
    founding: ClusterFoundingInfo,
) -> Result<(SimulatedDisk, DiskFileMirror), WorldError> {
    let path = data_dir.folder_of(id);
    let missing_log_error = || DataDirError::Lost {
        path: path.clone(),
        node: id,
    };
    let to_error = |source| WorldError::Files {
        path: path.clone(),
        source,
    };

    // Opening would create the folder. A backup that is moved to its path would then land inside it.
    if !founding.is_founding && !path.exists() {
        return Err(missing_log_error().into());
    }
    let real_disk = open_folder(data_dir, id)?;
    if !founding.is_founding && is_log_lost(&real_disk, identity_of(id)).map_err(to_error)? {
        return Err(missing_log_error().into());
    }

    let contents = read_log_files(&path).map_err(to_error)?;
    let mirror = DiskFileMirror::begin(real_disk, &contents).map_err(to_error)?;
    let mut disk = SimulatedDisk::from_contents(contents).map_err(to_error)?;
    disk.enable_journal();
    Ok((disk, mirror))
}

/// Says why a server is down if [`load_disk_and_mirror`] has failed with `error`. Returns `None` if
/// the error concerns the whole cluster, as when another program is using the folder.
///
/// The text becomes part of saves, so it names no path.
pub(super) fn describe_unusable_files(error: &WorldError) -> Option<String> {
    let problem = match error {
        WorldError::DataDir(DataDirError::Lost { .. }) => {
            "its log is missing from the data folder, or has lost its content".to_owned()
        }
        WorldError::Files { source, .. }
        | WorldError::Directory(storage::real::DirectoryError::Io { source, .. }) => {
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

/// Copies a node's simulated disk to real files in `folder`. Returns the mirror that keeps the files up to date.
pub(super) fn write_disk_files(
    folder: &DataDir,
    id: NodeId,
    disk: &mut SimulatedDisk,
) -> Result<DiskFileMirror, WorldError> {
    let real_disk = open_folder(folder, id)?;
    let path = real_disk.directory().to_owned();
    let mirror = DiskFileMirror::begin(real_disk, &disk.contents());

    // The mirror gets later changes from the disk's journal. Discard the earlier ones, which the copy includes.
    disk.enable_journal();
    disk.drain_journal();

    mirror.map_err(|source| WorldError::Files { path, source })
}

pub(super) fn open_folder(data_dir: &DataDir, id: NodeId) -> Result<RealDisk, WorldError> {
    Ok(RealDisk::open_with(&data_dir.folder_of(id), data_dir.syncing)?)
}
