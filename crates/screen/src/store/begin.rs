//! Creates the cluster at the start of a run.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::RuleSet;
use raft_consensus::types::NodeId;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save;
use raft_play_files::save::Save;
use raft_play_files::save::share::Begun;
use raft_simulator::playground::{HostKind, MachineVtable, Program, Settings, Simulation, WorldOptions};

use super::error::FileError;
use super::files::OpenedCluster;
use super::open::OpenError;
use crate::cluster::simulated::NarratedWorld;

/// A data folder, and the settings of its cluster that the servers' files don't record.
#[derive(Clone, Debug)]
pub struct ClusterDataFolder {
    /// The folder.
    pub path: PathBuf,
    /// The rules that the servers follow.
    pub rules: RuleSet,
    /// The labels of the typed logs from which the cluster was created.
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

/// Creates a key-value cluster at `start`, for use without a screen.
pub fn cluster_at(start: &Begun) -> Result<NarratedWorld, OpenError> {
    let opened = create_cluster_at_start(
        MachineVtable::key_value(),
        start,
        BTreeMap::new(),
        HostKind::Inline,
    )?;
    Ok(opened.world)
}

/// Returns the command that runs a cluster from `start` without a screen, e.g.
/// `raft-play run --nodes 5 --seed 1`.
pub(crate) fn format_headless_command(vtable: &MachineVtable, start: &Begun) -> String {
    format!("{} run {}", vtable.program, format_start_arguments(start))
}

/// Returns the command-line arguments for `start`, e.g. `--nodes 5 --seed 1` or `figure-8`. A save has
/// no name here, so it gets the placeholder `SAVE`.
pub(super) fn format_start_arguments(start: &Begun) -> String {
    match start {
        Begun::Fresh { nodes, seed } => format!("--nodes {nodes} --seed {seed}"),
        Begun::Shipped(name) => name.clone(),
        Begun::Save(_) => "SAVE".to_owned(),
    }
}

/// Creates the cluster at `start`. The user's `programs` run as servers, but only in a new cluster.
pub(crate) fn create_cluster_at_start(
    vtable: &'static MachineVtable,
    start: &Begun,
    programs: BTreeMap<NodeId, Box<dyn Program>>,
    host: HostKind,
) -> Result<OpenedCluster, FileError> {
    match start {
        Begun::Fresh { nodes, seed } => {
            let options = WorldOptions {
                nodes: *nodes,
                seed: *seed,
                settings: Settings::default(),
                host,
                data_dir: None,
            };
            let world = Simulation::begin(vtable, options, programs)?;
            Ok(OpenedCluster::from_world(NarratedWorld::from_the_start(world)))
        }
        Begun::Shipped(name) => {
            let Some(scene) = save::shipped(name) else {
                return Err(FileError::UnknownScene(name.clone()));
            };
            restore_cluster(vtable, scene?, host)
        }
        Begun::Save(save) => restore_cluster(vtable, (**save).clone(), host),
    }
}

/// Creates a cluster that continues a save.
pub(super) fn restore_cluster(
    vtable: &'static MachineVtable,
    save: Save,
    host: HostKind,
) -> Result<OpenedCluster, FileError> {
    let world = Simulation::restore(vtable, save.image, host, None)?;
    Ok(OpenedCluster {
        world: NarratedWorld::from_here(world).followed_by(save.then),
        title: save.title,
        notes: save.notes,
        pose: None,
    })
}
