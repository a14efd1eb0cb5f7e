//! The data directory: one folder for each node, and a file that describes the cluster.
//!
//! The cluster file also marks the folder as usable. It is removed while a save is written into the nodes'
//! folders, and written again afterwards.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use raft_consensus::RuleSet;
use raft_consensus::types::NodeId;
use raft_server::storage::Syncing;
use serde::{Deserialize, Serialize};

use super::machine_vtable::MachineVtable;

/// Name of the file that describes the cluster.
const CLUSTER_FILE: &str = "cluster.ron";
/// An empty file that marks a cluster with plain Figure 2. Earlier releases refuse a new field in the
/// description, but they ignore a further file.
const FIGURE_2_MARKER: &str = "figure-2";

/// The latest version of the directory's layout. It names a state machine other than the key-value store.
const VERSION: u32 = 2;
/// The version for the key-value store, which earlier releases can read.
const KEY_VALUE_VERSION: u32 = 1;

/// Folder with the files that mirror the nodes' disks.
#[derive(Clone, Debug)]
pub(super) struct DataDir {
    pub path: PathBuf,
    pub syncing: Syncing,
    /// The state machine that the description of the cluster names.
    pub machine_vtable: &'static MachineVtable,
}

impl DataDir {
    /// Returns a folder from which a later run can continue.
    pub(super) fn lasting(vtable: &'static MachineVtable, path: PathBuf) -> Self {
        Self {
            path,
            syncing: Syncing::IfPossible,
            machine_vtable: vtable,
        }
    }

    /// Returns the folder with the files of one server, e.g. `DIR/S2`.
    pub(super) fn folder_of(&self, id: NodeId) -> PathBuf {
        self.path.join(id.to_string())
    }

    /// True if the files are synced, so that a later run can continue from them.
    pub(super) fn is_lasting(&self) -> bool {
        !matches!(self.syncing, Syncing::Never)
    }

    /// True if the folder contains the cluster file.
    pub(super) fn is_marked(&self) -> bool {
        is_data_dir(&self.path)
    }
}

/// True if a folder contains the description of a cluster.
pub fn is_data_dir(folder: &Path) -> bool {
    folder.join(CLUSTER_FILE).exists()
}

/// Description of the cluster in a data directory.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Note")]
struct ClusterFile {
    version: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    machine: Option<String>,
    nodes: u64,
    /// Number of nodes at the cluster's foundation, if other nodes joined since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    founders: Option<u64>,
    /// True until all nodes have a log on disk. Before that, a node without files is new.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_founding: bool,
}

/// The cluster that a data directory contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ClusterFoundingInfo {
    /// Number of nodes at the cluster's foundation.
    pub founders: u64,
    /// True if the cluster is still being founded, so that a node without files is new.
    pub is_founding: bool,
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
    folder.join(FIGURE_2_MARKER).exists()
}

/// Durably creates or removes the marker file that says that the cluster runs with plain Figure 2.
pub(super) fn write_rules_marker(data_dir: &DataDir, rules: RuleSet) -> Result<(), DataDirError> {
    let path = data_dir.path.join(FIGURE_2_MARKER);
    let update = match (rules.is_plain_figure_2(), path.exists()) {
        (true, false) => fs::write(&path, ""),
        (false, true) => fs::remove_file(&path),
        (true, true) | (false, false) => return Ok(()),
    };

    let synced = update.and_then(|()| data_dir.syncing.folder(&data_dir.path));
    synced
        .map(drop)
        .map_err(|source| DataDirError::Io { path, source })
}

/// Reads the cluster file. Returns `None` if the folder is empty or missing.
fn read_cluster_file(vtable: &MachineVtable, folder: &Path) -> Result<Option<ClusterFile>, DataDirError> {
    let io_error = |source| DataDirError::Io {
        path: folder.to_owned(),
        source,
    };
    let path = folder.join(CLUSTER_FILE);
    match fs::read_to_string(&path) {
        Ok(text) => return parse_cluster_file(vtable, &path, &text).map(Some),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(source) => return Err(DataDirError::Io { path, source }),
    }

    // Without a cluster file, any file in the folder belongs to something else.
    match fs::read_dir(folder).map(Iterator::count) {
        Ok(0) => Ok(None),
        Ok(_) => Err(DataDirError::Foreign {
            path: folder.to_owned(),
        }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(io_error(source)),
    }
}

/// Parses the cluster file, and checks its version and its state machine.
fn parse_cluster_file(vtable: &MachineVtable, path: &Path, text: &str) -> Result<ClusterFile, DataDirError> {
    #[derive(Deserialize)]
    struct Head {
        version: u32,
    }
    // Read only the version first: a later version can have fields that the full parse would reject.
    if let Ok(Head { version: found }) = ron::from_str(text)
        && !(KEY_VALUE_VERSION..=VERSION).contains(&found)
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

/// Prepares a data directory for a cluster: for a new one, or for the one that it contains. A new
/// cluster must be [marked](mark_complete) as complete when all its nodes have started.
pub(super) fn prepare_for_cluster(
    data_dir: &DataDir,
    nodes: u64,
) -> Result<ClusterFoundingInfo, DataDirError> {
    let folder = &data_dir.path;
    match read_cluster_file(data_dir.machine_vtable, folder)? {
        None => {
            let founding = ClusterFoundingInfo {
                founders: nodes,
                is_founding: true,
            };
            write_cluster_file(data_dir, nodes, founding)?;
            Ok(founding)
        }
        Some(cluster_file) if cluster_file.nodes == nodes => Ok(ClusterFoundingInfo {
            founders: cluster_file.founders.unwrap_or(nodes).clamp(1, nodes),
            is_founding: cluster_file.is_founding,
        }),
        Some(cluster_file) => Err(DataDirError::OtherSize {
            path: folder.to_owned(),
            found: cluster_file.nodes,
            asked: nodes,
        }),
    }
}

/// Checks that a folder is empty or missing, so that a save can be loaded into it.
pub(super) fn check_vacant(data_dir: &DataDir) -> Result<(), DataDirError> {
    let folder = &data_dir.path;
    match read_cluster_file(data_dir.machine_vtable, folder)? {
        None => Ok(()),
        Some(_) => Err(DataDirError::Occupied {
            path: folder.to_owned(),
        }),
    }
}

/// Durably removes the description of the cluster while the nodes' files are written.
pub(super) fn mark_incomplete(data_dir: &DataDir) -> Result<(), DataDirError> {
    let folder = &data_dir.path;
    remove_cluster_file(data_dir).map_err(|source| DataDirError::Io {
        path: folder.to_owned(),
        source,
    })
}

/// Removes the cluster file if there is one, and syncs the folder. Creates the folder if it is missing.
fn remove_cluster_file(data_dir: &DataDir) -> io::Result<()> {
    let folder = &data_dir.path;
    fs::create_dir_all(folder)?;
    match fs::remove_file(folder.join(CLUSTER_FILE)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(()) | Err(_) => {}
    }
    data_dir.syncing.folder(folder).map(drop)
}

/// Atomically writes the description of a complete cluster.
pub(super) fn mark_complete(data_dir: &DataDir, nodes: u64, founders: u64) -> Result<(), DataDirError> {
    let founding = ClusterFoundingInfo {
        founders,
        is_founding: false,
    };
    write_cluster_file(data_dir, nodes, founding)
}

/// Atomically writes the description of a cluster. Creates the folder if it is missing.
fn write_cluster_file(
    data_dir: &DataDir,
    nodes: u64,
    founding: ClusterFoundingInfo,
) -> Result<(), DataDirError> {
    let folder = &data_dir.path;
    let ClusterFoundingInfo {
        founders,
        is_founding,
    } = founding;
    let io_error = |source| DataDirError::Io {
        path: folder.to_owned(),
        source,
    };
    fs::create_dir_all(folder).map_err(io_error)?;

    let text = ron::to_string(&ClusterFile {
        version: if data_dir.machine_vtable.is_custom_machine() {
            VERSION
        } else {
            KEY_VALUE_VERSION
        },
        machine: data_dir.machine_vtable.name.map(str::to_owned),
        nodes,
        founders: (founders != nodes).then_some(founders),
        is_founding,
    })
    .expect("a note of numbers can be serialized");

    replace_cluster_file(data_dir, &text).map_err(io_error)
}

/// Replaces the cluster file atomically: it syncs a temporary file, renames it, and syncs the folder.
fn replace_cluster_file(data_dir: &DataDir, text: &str) -> io::Result<()> {
    let folder = &data_dir.path;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    data_dir.syncing.file(file.as_file())?;
    file.persist(folder.join(CLUSTER_FILE))?;
    data_dir.syncing.folder(folder).map(drop)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use raft_server::machine::KeyValue;

    use super::*;
    use crate::playground::{HostKind, Settings, World, WorldOptions};

    #[test]
    fn only_a_world_with_a_named_machine_writes_the_name() {
        let counter = MachineVtable::named("counter");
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
        assert_eq!(note("plain"), "(version:1,nodes:1)");

        let mut world =
            World::<KeyValue>::begin_with_vtable(counter, options("begun"), BTreeMap::new()).unwrap();
        let checkpoint = world.checkpoint().unwrap();
        world.return_to(&checkpoint).unwrap();
        assert_eq!(world.machine_vtable(), counter);

        world.mirror_to_temporary(folder("mirrored")).unwrap();
        let image = world.image().unwrap();
        World::<KeyValue>::restore_with_vtable(counter, image, HostKind::Inline, Some(folder("restored")))
            .unwrap();
        for name in ["begun", "mirrored", "restored"] {
            assert_eq!(note(name), r#"(version:2,machine:Some("counter"),nodes:1)"#);
            assert_eq!(stored_nodes_of(counter, &folder(name)).unwrap(), Some(1));
            assert!(stored_nodes(&folder(name)).is_err());
        }
    }

    #[test]
    fn a_folder_remembers_its_cluster() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("data");
        let data_dir = DataDir::lasting(MachineVtable::key_value(), folder.clone());
        assert_eq!(stored_nodes(&folder).unwrap(), None);
        prepare_for_cluster(&data_dir, 5).unwrap();
        assert_eq!(stored_nodes(&folder).unwrap(), Some(5));
        prepare_for_cluster(&data_dir, 5).unwrap();
        assert!(matches!(
            prepare_for_cluster(&data_dir, 3),
            Err(DataDirError::OtherSize {
                found: 5,
                asked: 3,
                ..
            })
        ));
        assert!(matches!(
            check_vacant(&data_dir),
            Err(DataDirError::Occupied { .. })
        ));
        mark_incomplete(&data_dir).unwrap();
        assert_eq!(stored_nodes(&folder).unwrap(), None);
    }

    #[test]
    fn other_files_are_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("thesis.tex"), "").unwrap();
        assert!(matches!(
            prepare_for_cluster(
                &DataDir::lasting(MachineVtable::key_value(), folder.path().into()),
                3
            ),
            Err(DataDirError::Foreign { .. })
        ));
        assert!(!folder.path().join(CLUSTER_FILE).exists());
    }

    #[test]
    fn invalid_and_newer_cluster_files_are_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let note = folder.path().join(CLUSTER_FILE);
        fs::write(&note, "(version: 1,\n nodes: x)").unwrap();
        let error = stored_nodes(folder.path()).unwrap_err().to_string();
        assert!(error.contains("cluster.ron:2:"), "{error}");
        fs::write(&note, "(version: 3, nodes: 3)").unwrap();
        assert!(matches!(
            stored_nodes(folder.path()),
            Err(DataDirError::Version { found: 3, .. })
        ));
    }
}
