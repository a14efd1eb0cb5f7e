//! The data directory: one folder for each node, and a file that describes the cluster.
//!
//! The cluster file is always replaced atomically. While the folder moves to another branch, that file
//! also contains the new files of the nodes.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use raft_consensus::RuleSet;
use raft_consensus::types::NodeId;
use raft_consensus::types::disk::Disk as _;
use raft_server::storage::real::{DirectoryError, RealDisk};
use raft_server::storage::simulated::FileContent;
use raft_server::storage::wal::{ClusterTag, is_log_file};
use raft_server::storage::{DiskOp, Syncing};
use serde::{Deserialize, Serialize};

use super::machine_vtable::MachineVtable;
use super::mirror::{LogFiles, ServerFolder, apply_to_real_files};
use super::world::WorldError;

/// Name of the file that describes the cluster.
const CLUSTER_FILE: &str = "cluster.ron";
/// Name of the cluster file while it is written.
const TEMPORARY_CLUSTER_FILE: &str = "cluster.ron.tmp";
/// The empty file that [`RealDisk`] locks.
const LOCK_FILE: &str = "lock";
/// An empty file that marks a cluster with plain Figure 2.
const FIGURE_2_MARKER: &str = "figure-2";

/// The version of the directory's layout. Version 2 added `machine`, and version 3 `identity` and `pending`.
const VERSION: u32 = 3;

/// Folder with the files that mirror the nodes' disks. It is locked for this process.
#[derive(Clone, Debug)]
pub(super) struct DataDir {
    /// The folder itself, which holds the lock.
    disk: Arc<RealDisk>,
    identity: ClusterTag,
    /// The state machine that the description of the cluster names.
    machine_vtable: &'static MachineVtable,
    /// The files that a server's folder had before a mirror took it over. They return in each branch in
    /// which the server has not read them.
    pub displaced_files: BTreeMap<NodeId, Arc<LogFiles>>,
}

impl DataDir {
    /// Opens the folder of a cluster, or an empty one for a new cluster. When all nodes of a new cluster
    /// have started, the caller must [record](Self::write_cluster_file) that.
    pub(super) fn open_for_cluster(
        vtable: &'static MachineVtable,
        path: &Path,
        nodes: u64,
    ) -> Result<(Self, StoredCluster), WorldError> {
        let (folder, stored) = Self::lock(vtable, path, Syncing::IfPossible)?;
        let cluster = match stored {
            Some(cluster) if cluster.nodes == nodes => cluster,
            Some(cluster) => {
                return Err(WorldError::DataDir(DataDirError::OtherSize {
                    path: path.to_owned(),
                    found: cluster.nodes,
                    asked: nodes,
                }));
            }
            None => {
                let cluster = StoredCluster::new(nodes);
                folder.write_cluster_file(&cluster)?;
                cluster
            }
        };
        Ok((folder, cluster))
    }

    /// Opens a folder that is empty or missing, so that a save can be loaded into it.
    pub(super) fn open_vacant(
        vtable: &'static MachineVtable,
        path: &Path,
        syncing: Syncing,
    ) -> Result<Self, WorldError> {
        match Self::lock(vtable, path, syncing)? {
            (folder, None) => Ok(folder),
            (_, Some(_)) => Err(WorldError::DataDir(DataDirError::Occupied {
                path: path.to_owned(),
            })),
        }
    }

    /// Locks a folder, and returns its cluster. An empty folder gets a new identity.
    fn lock(
        vtable: &'static MachineVtable,
        path: &Path,
        syncing: Syncing,
    ) -> Result<(Self, Option<StoredCluster>), WorldError> {
        // A folder that is refused must not get a lock file. Until it is locked, its cluster can still change.
        read_cluster_file(vtable, path)?;
        let disk = RealDisk::open_with(path, syncing)?;
        let cluster_file = read_cluster_file(vtable, path)?;

        let identity = match &cluster_file {
            Some(cluster_file) => ClusterTag(cluster_file.identity),
            None => draw_identity(),
        };
        let folder = Self {
            disk: Arc::new(disk),
            identity,
            machine_vtable: vtable,
            displaced_files: BTreeMap::new(),
        };
        Ok((folder, cluster_file.map(StoredCluster::from)))
    }

    /// Locks the folder again if it was deleted or replaced. Fails if another cluster has taken its place.
    pub(super) fn reclaim(&mut self) -> Result<(), WorldError> {
        match read_cluster_file(self.machine_vtable, self.path()) {
            Ok(Some(cluster_file)) if cluster_file.identity != self.identity.0 => {
                let source = io::Error::other("it now contains another cluster");
                return Err(self.to_error(source).into());
            }
            Ok(_) | Err(DataDirError::Foreign { .. }) => {}
            Err(error) => return Err(error.into()),
        }

        match RealDisk::open_with(self.path(), self.disk.syncing()) {
            Ok(disk) => self.disk = Arc::new(disk),
            // The lock is still this one. If it was another, `self.disk` would refuse all writes.
            Err(DirectoryError::InUse { .. }) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    pub(super) fn path(&self) -> &Path {
        self.disk.directory()
    }

    /// Returns the folder with the files of one server, e.g. `DIR/S2`.
    pub(super) fn folder_of(&self, id: NodeId) -> ServerFolder {
        ServerFolder::new(Arc::clone(&self.disk), id, self.identity)
    }

    /// Keeps a copy of the files in a server's folder, before a mirror overwrites them.
    pub(super) fn remember_displaced_files(&mut self, id: NodeId) {
        if let Ok(files) = self.folder_of(id).read_log_files() {
            self.displaced_files.entry(id).or_insert_with(|| Arc::new(files));
        }
    }

    /// True if the files are synced, so that a later run can continue from them.
    pub(super) fn is_lasting(&self) -> bool {
        self.disk.syncing() != Syncing::Never
    }

    /// True if the folder contains the cluster file of this cluster.
    pub(super) fn is_marked(&self) -> bool {
        let cluster_file = read_cluster_file(self.machine_vtable, self.path());
        matches!(cluster_file, Ok(Some(file)) if file.identity == self.identity.0)
    }

    /// Durably creates or removes the marker file that says that the cluster runs with plain Figure 2.
    pub(super) fn write_rules_marker(&self, rules: RuleSet) -> Result<(), DataDirError> {
        let path = self.path().join(FIGURE_2_MARKER);
        let update = match (rules.is_plain_figure_2(), path.exists()) {
            (true, false) => fs::write(&path, ""),
            (false, true) => fs::remove_file(&path),
            (true, true) | (false, false) => return Ok(()),
        };

        let synced = update.and_then(|()| self.disk.syncing().folder(self.path()));
        synced
            .map(drop)
            .map_err(|source| DataDirError::Io { path, source })
    }

    /// Atomically replaces the description of the cluster.
    pub(super) fn write_cluster_file(&self, cluster: &StoredCluster) -> Result<(), DataDirError> {
        let encode_files = |files: &LogFiles| {
            let files = files.clone().into_iter();
            files
                .map(|(name, bytes)| (name, FileContent(bytes.into())))
                .collect()
        };
        let pending = cluster.pending.iter();
        let cluster_file = ClusterFile {
            version: VERSION,
            identity: self.identity.0,
            machine: self.machine_vtable.name().map(str::to_owned),
            nodes: cluster.nodes,
            founders: (cluster.founders != cluster.nodes).then_some(cluster.founders),
            is_founding: cluster.is_founding,
            pending: pending
                .map(|(id, files)| (id.number(), encode_files(files)))
                .collect(),
        };

        let text = ron::to_string(&cluster_file).expect("numbers and texts can be serialized");
        self.replace_cluster_file(text)
            .map_err(|source| self.to_error(source))
    }

    /// Syncs a temporary file, renames it, and syncs the folder.
    fn replace_cluster_file(&self, text: String) -> io::Result<()> {
        let mut disk = self.disk.share().ok_or(io::ErrorKind::Unsupported)?;
        let name = || TEMPORARY_CLUSTER_FILE.to_owned();

        // An earlier attempt may have left the temporary file behind.
        match apply_to_real_files(&DiskOp::Remove { name: name() }, &mut disk) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }

        let write = DiskOp::Write {
            name: name(),
            offset: 0,
            bytes: text.into(),
        };
        apply_to_real_files(&DiskOp::Create { name: name() }, &mut disk)?;
        apply_to_real_files(&write, &mut disk)?;
        disk.sync_now(TEMPORARY_CLUSTER_FILE)?;

        let rename = DiskOp::Rename {
            from: name(),
            to: CLUSTER_FILE.to_owned(),
        };
        apply_to_real_files(&rename, &mut disk)?;
        disk.sync_directory()
    }

    fn to_error(&self, source: io::Error) -> DataDirError {
        DataDirError::Io {
            path: self.path().to_owned(),
            source,
        }
    }
}

/// Returns a random identity. It must not depend on the seed, and never affects a run.
fn draw_identity() -> ClusterTag {
    let random = RandomState::new().hash_one(()) % u64::from(u32::MAX);
    ClusterTag(u32::try_from(random + 1).expect("the remainder is below the maximum"))
}

/// True if a folder contains the description of a cluster.
pub fn is_data_dir(folder: &Path) -> bool {
    folder.join(CLUSTER_FILE).exists()
}

/// The stored form of a [`StoredCluster`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Note")]
struct ClusterFile {
    version: u32,
    /// The [`ClusterTag`] in the servers' files. It is 0 if the folder was created before version 3.
    #[serde(default)]
    identity: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    machine: Option<String>,
    nodes: u64,
    /// Left out if no node has joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    founders: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_founding: bool,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pending: BTreeMap<u64, BTreeMap<String, FileContent>>,
}

/// The cluster that a data directory contains.
#[derive(Debug)]
pub(super) struct StoredCluster {
    pub nodes: u64,
    /// Number of nodes at the cluster's foundation.
    pub founders: u64,
    /// True until all nodes have a log on disk. Before that, a node without files is new.
    pub is_founding: bool,
    /// The files that are about to be written to the nodes' folders. They count instead of the files there.
    pub pending: BTreeMap<NodeId, LogFiles>,
}

impl StoredCluster {
    /// Returns a cluster whose nodes have no files yet.
    pub(super) const fn new(nodes: u64) -> Self {
        Self {
            nodes,
            founders: nodes,
            is_founding: true,
            pending: BTreeMap::new(),
        }
    }
}

impl From<ClusterFile> for StoredCluster {
    fn from(file: ClusterFile) -> Self {
        let decode_files = |files: BTreeMap<String, FileContent>| {
            let log_files = files.into_iter().filter(|(name, _)| is_log_file(name));
            log_files
                .map(|(name, content)| (name, content.0.into()))
                .collect()
        };
        let pending = file.pending.into_iter();
        Self {
            nodes: file.nodes,
            founders: file.founders.unwrap_or(file.nodes).min(file.nodes).max(1),
            is_founding: file.is_founding,
            pending: pending
                .map(|(id, files)| (NodeId::new(id), decode_files(files)))
                .collect(),
        }
    }
}

/// Reason why a folder can't be used as a data directory.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// An input or output error.
    #[error("{path}: {source}", path = path.display())]
    Io {
        /// The folder or file.
        path: PathBuf,
        /// Cause of the error.
        source: io::Error,
    },
    /// The description of the cluster is invalid.
    #[error("{path}:{problem}; the folder is left as it is", path = path.display())]
    Note {
        /// The file.
        path: PathBuf,
        /// Line and description of the mistake.
        problem: String,
    },
    /// The folder was written by a later version.
    #[error("{path} has version {found}, but this program reads version {VERSION}. Use a newer raft-play", path = path.display())]
    Version {
        /// The file that contains the version.
        path: PathBuf,
        /// The version.
        found: u32,
    },
    /// The folder contains other files.
    #[error("{path} contains files, but no cluster. Choose an empty or a new folder", path = path.display())]
    Foreign {
        /// The folder.
        path: PathBuf,
    },
    /// The folder contains a cluster of another size.
    #[error(
        "{path} contains a cluster of {found} servers, not {asked}. Leave out --nodes, or choose another folder",
        path = path.display()
    )]
    OtherSize {
        /// The folder.
        path: PathBuf,
        /// Number of nodes in the folder.
        found: u64,
        /// Number of nodes that was requested.
        asked: u64,
    },
    /// A node's files are missing.
    #[error(
        "{path} has no log, though {node} ran before. If {node} started without it, entries that it \
         acknowledged could be lost. Put its files back, or choose an empty or a new folder",
        path = path.display()
    )]
    Lost {
        /// The node's folder.
        path: PathBuf,
        /// The node.
        node: NodeId,
    },
    /// The folder already contains a cluster, so a save can't be loaded into it.
    #[error("{path} already contains a cluster. A save can only be loaded into an empty or a new folder", path = path.display())]
    Occupied {
        /// The folder.
        path: PathBuf,
    },
    /// A node's folder contains files that another cluster has written.
    #[error(
        "{path} and the cluster.ron beside it come from different clusters. Put the right files back, or choose an \
         empty or a new folder",
        path = path.display()
    )]
    OtherCluster {
        /// The node's folder.
        path: PathBuf,
    },
}

/// Returns the number of nodes in a data directory, or `None` if the folder is empty or missing.
pub fn stored_nodes(folder: &Path) -> Result<Option<u64>, DataDirError> {
    stored_nodes_of(MachineVtable::key_value(), folder)
}

/// Like [`stored_nodes`], for a folder of the state machine `vtable`.
pub fn stored_nodes_of(vtable: &MachineVtable, folder: &Path) -> Result<Option<u64>, DataDirError> {
    Ok(read_cluster_file(vtable, folder)?.map(|cluster_file| cluster_file.nodes))
}

/// True if the cluster in a data directory last ran with plain Figure 2.
pub fn has_figure_2(folder: &Path) -> bool {
    is_data_dir(folder) && folder.join(FIGURE_2_MARKER).exists()
}

/// Reads the cluster file. Returns `None` if the folder is empty or missing.
fn read_cluster_file(vtable: &MachineVtable, folder: &Path) -> Result<Option<ClusterFile>, DataDirError> {
    let path = folder.join(CLUSTER_FILE);
    let text = match fs::metadata(&path) {
        Ok(metadata) if metadata.is_file() => fs::read_to_string(&path),
        // Reading a pipe or a device might never end.
        Ok(_) => Err(io::Error::other("it is not a file. The folder is left as it is")),
        Err(error) => Err(error),
    };
    match text {
        Ok(text) => return parse_cluster_file(vtable, &path, &text).map(Some),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(source) => return Err(DataDirError::Io { path, source }),
    }

    let path = folder.to_owned();
    match has_foreign_files(folder) {
        Ok(false) => Ok(None),
        Ok(true) => Err(DataDirError::Foreign { path }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(DataDirError::Io { path, source }),
    }
}

/// True if a folder contains more than a start leaves behind if it ends before it writes the cluster file.
fn has_foreign_files(folder: &Path) -> io::Result<bool> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let is_leftover = match entry.file_name().to_str() {
            Some(TEMPORARY_CLUSTER_FILE) => folder.join(LOCK_FILE).exists(),
            Some(LOCK_FILE | FIGURE_2_MARKER) => entry.metadata()?.len() == 0,
            _ => false,
        };
        if !is_leftover {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Parses the cluster file, and checks its version and its state machine.
fn parse_cluster_file(vtable: &MachineVtable, path: &Path, text: &str) -> Result<ClusterFile, DataDirError> {
    #[derive(Deserialize)]
    struct Head {
        version: u32,
    }
    // Read only the version first: a later version can have fields that the full parse would reject.
    if let Ok(Head { version: found }) = ron::from_str(text)
        && !(1..=VERSION).contains(&found)
    {
        return Err(DataDirError::Version {
            path: path.to_owned(),
            found,
        });
    }

    let invalid_file = |problem| DataDirError::Note {
        path: path.to_owned(),
        problem,
    };
    let cluster_file = ron::from_str::<ClusterFile>(text);
    let cluster_file =
        cluster_file.map_err(|error| invalid_file(format!("{}: {}", error.span.start, error.code)))?;
    vtable
        .check_name(cluster_file.machine.as_deref())
        .map_err(|error| invalid_file(format!(" {error}")))?;
    Ok(cluster_file)
}

#[cfg(test)]
mod tests {
    use raft_server::machine::{KeyValue, Machine, Typed};

    use super::*;
    use crate::playground::{HostKind, Settings, Simulation, World, WorldOptions};

    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Counter(u64);

    impl Machine for Counter {
        type Command = u64;
        type Answer = ();

        fn apply(&mut self, amount: u64) {
            self.0 += amount;
        }
    }

    #[test]
    fn only_a_world_with_a_named_machine_writes_the_name() {
        let counter = MachineVtable::for_machine::<Typed<Counter>>(String::new(), |_| String::new());
        let parent = tempfile::tempdir().unwrap();
        let folder = |name: &str| parent.path().join(name);
        let note = |name: &str| fs::read_to_string(folder(name).join(CLUSTER_FILE)).unwrap();
        let options = |name: &str| WorldOptions {
            nodes: 1,
            seed: 1,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: Some(folder(name)),
        };

        World::<KeyValue>::new(options("plain")).unwrap();
        assert!(!note("plain").contains("machine"));

        let mut world = Simulation::begin(counter, options("begun"), BTreeMap::new()).unwrap();
        let checkpoint = world.checkpoint().unwrap();
        world.return_to(&checkpoint).unwrap();
        assert_eq!(world.machine_vtable(), counter);

        world.mirror_to_temporary(folder("mirrored")).unwrap();
        let image = world.image().unwrap();
        Simulation::restore(counter, image, HostKind::Inline, Some(folder("restored"))).unwrap();
        for name in ["begun", "mirrored", "restored"] {
            assert!(note(name).ends_with(r#",machine:Some("Counter"),nodes:1)"#));
            assert_eq!(stored_nodes_of(counter, &folder(name)).unwrap(), Some(1));
            assert!(stored_nodes(&folder(name)).is_err());
        }
    }

    #[test]
    fn a_folder_remembers_its_cluster() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("data");
        let vtable = MachineVtable::key_value();
        let open =
            |nodes| DataDir::open_for_cluster(vtable, &folder, nodes).map(|(opened, _)| opened.identity);

        assert_eq!(stored_nodes(&folder).unwrap(), None);
        let identity = open(5).unwrap();
        assert_eq!(stored_nodes(&folder).unwrap(), Some(5));
        assert_eq!(open(5).unwrap(), identity);
        assert!(matches!(
            open(3),
            Err(WorldError::DataDir(DataDirError::OtherSize {
                found: 5,
                asked: 3,
                ..
            }))
        ));
        assert!(matches!(
            DataDir::open_vacant(vtable, &folder, Syncing::Never),
            Err(WorldError::DataDir(DataDirError::Occupied { .. }))
        ));
    }

    #[test]
    fn other_files_are_left_alone() {
        for name in ["thesis.tex", LOCK_FILE, FIGURE_2_MARKER, TEMPORARY_CLUSTER_FILE] {
            let folder = tempfile::tempdir().unwrap();
            fs::write(folder.path().join(name), "mine").unwrap();
            assert!(matches!(
                DataDir::open_for_cluster(MachineVtable::key_value(), folder.path(), 3),
                Err(WorldError::DataDir(DataDirError::Foreign { .. }))
            ));
            assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
        }
    }

    #[test]
    fn invalid_and_newer_cluster_files_are_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let note = folder.path().join(CLUSTER_FILE);
        fs::write(&note, "(version: 1,\n nodes: x)").unwrap();
        let error = stored_nodes(folder.path()).unwrap_err().to_string();
        assert!(error.contains("cluster.ron:2:"), "{error}");
        fs::write(&note, "(version: 4, nodes: 3)").unwrap();
        assert!(matches!(
            stored_nodes(folder.path()),
            Err(DataDirError::Version { found: 4, .. })
        ));
    }
}
