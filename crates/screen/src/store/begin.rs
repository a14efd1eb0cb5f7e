//! From the start of a run to a cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::RuleSet;
use raft_consensus::types::NodeId;
use raft_play_files::__private::LogTableLabels;
use raft_play_files::save;
use raft_play_files::save::Save;
use raft_play_files::save::share::Begun;
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::__private::{MachineVtable, begin_world, restore_world};
use raft_simulator::playground::{HostKind, Program, Settings, WorldOptions};

use super::error::FileError;
use super::files::OpenedCluster;
use super::open::{NODES, OpenError};
use super::simulated::Desk;
use crate::cluster::progress::Watcher;
use crate::cluster::simulated::NarratedWorld;

/// A data folder, with what the servers' files do not say about a cluster that begins in it.
#[derive(Clone, Debug)]
pub struct ClusterDataFolder {
    /// The folder.
    pub path: PathBuf,
    /// The rules that the servers keep.
    pub rules: RuleSet,
    /// The labels of the typed logs that founded it.
    pub labels: Option<LogTableLabels>,
}

impl From<PathBuf> for ClusterDataFolder {
    fn from(path: PathBuf) -> Self {
        Self {
            path,
            rules: Settings::default().rules,
            labels: None,
        }
    }
}

/// Returns a desk on which nothing is open yet.
pub fn blank_desk<S>(store: S, host: HostKind) -> Desk<S> {
    Desk {
        store,
        host,
        title: None,
        notes: Vec::new(),
        headless: String::new(),
        task: None,
        student: None,
        begun: Begun::Fresh {
            nodes: NODES,
            seed: 0,
        },
        programs: None,
        watcher: Watcher::default(),
    }
}

/// Starts a cluster of the key-value store that no screen shows.
pub fn cluster_at(begun: &Begun) -> Result<NarratedWorld<KeyValue>, OpenError> {
    Ok(begin_with(
        MachineVtable::key_value(),
        begun,
        BTreeMap::new(),
        HostKind::Inline,
    )?
    .world)
}

/// Returns the command that runs the same cluster from its beginning without a screen.
pub(crate) fn headless_of(vtable: &MachineVtable, begun: &Begun) -> String {
    format!("{} run {}", vtable.program, arguments(begun))
}

/// Returns the arguments that name a start.
pub(super) fn arguments(begun: &Begun) -> String {
    match begun {
        Begun::Fresh { nodes, seed } => format!("--nodes {nodes} --seed {seed}"),
        Begun::Shipped(name) => name.clone(),
        Begun::Save(_) => "SAVE".to_owned(),
    }
}

/// Starts a run from its starting point. The user's programs are the servers of a new cluster.
pub(crate) fn begin_with<M: Inspect + Default>(
    vtable: &'static MachineVtable,
    begun: &Begun,
    programs: BTreeMap<NodeId, Box<dyn Program>>,
    host: HostKind,
) -> Result<OpenedCluster<NarratedWorld<M>>, FileError> {
    let save = match begun {
        Begun::Fresh { nodes, seed } => {
            let options = WorldOptions {
                nodes: *nodes,
                seed: *seed,
                settings: Settings::default(),
                host,
                data_dir: None,
            };
            let world = begin_world(vtable, options, programs)?;
            return Ok(OpenedCluster::bare(NarratedWorld::from_the_start(world)));
        }
        Begun::Shipped(name) => {
            save::shipped(name).ok_or_else(|| FileError::UnknownScene(name.clone()))??
        }
        Begun::Save(save) => (**save).clone(),
    };
    opened(vtable, save, host)
}

/// Creates a cluster that continues a save.
pub(super) fn opened<M: Inspect + Default>(
    vtable: &'static MachineVtable,
    save: Save,
    host: HostKind,
) -> Result<OpenedCluster<NarratedWorld<M>>, FileError> {
    let world = restore_world(vtable, save.image, host, None)?;
    Ok(OpenedCluster {
        world: NarratedWorld::from_here(world).followed_by(save.then),
        title: save.title,
        notes: save.notes,
        pose: None,
    })
}
