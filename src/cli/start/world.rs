//! Starts a cluster from scratch, from a data directory or from a save, and saves it.

use std::path::{Path, PathBuf};

use raft_consensus::RuleSet;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::lesson::SceneNote;
use raft_play_files::save::joined::JoinedCommandPositions;
use raft_play_files::save::{Overwrite, Past, Save, SaveFolders, SavedRun};
use raft_simulator::playground::{
    HostKind, MachineVtable, Narrator, ProgramSource, ServerNames, Settings, Simulation, TimedCommand,
    WorldOptions, stored_nodes_of,
};

use super::DEFAULT_NODES;
use super::labels::{read_labels, write_labels};
use crate::error::CliError;

/// The origin of a cluster.
#[derive(Clone, Debug)]
pub(crate) enum WorldSource {
    /// New servers, or those whose files are in the data directory.
    Fresh {
        /// The number of servers. `None` means as many as in the data directory, or else the
        /// default.
        nodes: Option<u64>,
        seed: u64,
        /// The rules that the servers follow.
        rules: RuleSet,
    },
    /// A save, with the labels of the typed logs that it began with.
    Save(Box<Save>, Option<LogTableLabels>),
}

impl WorldSource {
    /// Returns the source for a new cluster with the default rules.
    pub(crate) fn fresh(nodes: u64, seed: u64) -> Self {
        Self::Fresh {
            nodes: Some(nodes),
            seed,
            rules: Settings::default().rules,
        }
    }

    /// Takes the saved state and the labels of `run`, and drops its past.
    pub(crate) fn from_saved_run(run: SavedRun) -> Self {
        let labels = run.labels().cloned();
        Self::Save(Box::new(run.save), labels)
    }
}

/// Returns the store for saves in the current folder and in the user's data folder. `limit_mib` is
/// the maximum size of a save.
pub(crate) fn open_save_folders(vtable: &'static MachineVtable, limit_mib: u64) -> SaveFolders {
    let limit_bytes = limit_mib << 20;
    SaveFolders::here()
        .with_machine_vtable(vtable)
        .reading_up_to(limit_bytes)
}

/// A running cluster, with everything that is needed to describe its events.
pub(crate) struct StartedCluster {
    pub(crate) world: Simulation,
    pub(crate) narrator: Narrator,
    pub(crate) scene: SceneTexts,
    /// The commands that the save has scheduled, in order of time.
    pub(crate) scheduled: Vec<TimedCommand>,
}

/// The texts that are shown with a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SceneTexts {
    pub(crate) title: Option<String>,
    pub(crate) notes: Vec<SceneNote>,
    /// The names of the servers and the first index, if the run began with typed logs.
    pub(crate) labels: Option<LogTableLabels>,
}

impl SceneTexts {
    /// Returns the names of the servers for sentences and pictures.
    pub(crate) fn server_names(&self) -> ServerNames {
        self.labels
            .as_ref()
            .map(LogTableLabels::display_names)
            .unwrap_or_default()
    }
}

/// Starts the cluster that `source` describes. Only a fresh cluster runs the user's `programs`.
pub(crate) fn start_cluster(
    vtable: &'static MachineVtable,
    source: WorldSource,
    programs: Option<&dyn ProgramSource>,
    host: HostKind,
    data_dir: Option<PathBuf>,
) -> Result<StartedCluster, CliError> {
    match source {
        WorldSource::Fresh { nodes, seed, rules } => {
            let stored_nodes = match &data_dir {
                Some(folder) => stored_nodes_of(vtable, folder)?,
                None => None,
            };
            let options = WorldOptions {
                nodes: nodes.or(stored_nodes).unwrap_or(DEFAULT_NODES),
                seed,
                settings: Settings {
                    rules,
                    ..Settings::default()
                },
                host,
                data_dir,
            };
            start_fresh_cluster(vtable, options, programs)
        }
        WorldSource::Save(save, labels) => {
            restore_saved_cluster(vtable, *save, labels, host, data_dir.as_deref())
        }
    }
}

/// Starts new servers, or resumes those in the data folder of `options`.
fn start_fresh_cluster(
    vtable: &'static MachineVtable,
    options: WorldOptions,
    programs: Option<&dyn ProgramSource>,
) -> Result<StartedCluster, CliError> {
    let started_programs = programs.map(|programs| programs.start(options.nodes)).transpose();
    let started_programs = started_programs.map_err(CliError::Usage)?.unwrap_or_default();

    let mut scene = SceneTexts::default();
    if let Some(folder) = &options.data_dir {
        scene.labels = read_labels(folder)?;
    }

    // The logs in a data folder have entries that no record of this run names.
    let has_data_folder = options.data_dir.is_some();
    let mut world = Simulation::begin(vtable, options, started_programs)?;
    let narrator = if has_data_folder {
        Narrator::for_running_cluster(vtable.describe, &world.snapshot())
    } else {
        Narrator::new(vtable.describe)
    };
    let narrator = world.configure_narrator(narrator);
    Ok(StartedCluster {
        world,
        narrator: narrator.with_server_names(scene.server_names()),
        scene,
        scheduled: Vec::new(),
    })
}

/// Restores a cluster from a save. If there is a data folder, the labels are written to it too.
fn restore_saved_cluster(
    vtable: &'static MachineVtable,
    save: Save,
    labels: Option<LogTableLabels>,
    host: HostKind,
    data_dir: Option<&Path>,
) -> Result<StartedCluster, CliError> {
    let Save {
        title,
        notes,
        image,
        then: scheduled,
        solution: _,
    } = save;
    let scene = SceneTexts { title, notes, labels };

    let mut world = Simulation::restore(vtable, image, host, data_dir.map(Path::to_owned))?;
    if let Some(folder) = data_dir {
        write_labels(folder, scene.labels.as_ref())?;
    }

    let narrator = Narrator::for_running_cluster(vtable.describe, &world.snapshot());
    let narrator = world
        .configure_narrator(narrator)
        .with_server_names(scene.server_names());
    Ok(StartedCluster {
        world,
        narrator,
        scene,
        scheduled,
    })
}

/// Saves a cluster to `path`. Replaces an existing file, because the user has named it on the
/// command line.
pub(crate) fn save_cluster(
    world: &mut Simulation,
    scene: SceneTexts,
    (scheduled, past, joined_commands): (Vec<TimedCommand>, Option<Past>, JoinedCommandPositions),
    (path, save_folders): (&Path, &SaveFolders),
) -> Result<(), CliError> {
    let SceneTexts { title, notes, labels } = scene;
    let save = Save {
        title,
        notes,
        image: world.image()?,
        then: scheduled,
        solution: None,
    };

    // Attach the data that `Save` has no fields for.
    let mut run = SavedRun::new(save, past).with_machine_vtable(world.machine_vtable());
    run.pose = run.pose.with_joined_commands(joined_commands);
    let run = run.with_labels(labels);

    let written = save_folders.write_run(path, &run, Overwrite::Replace)?;
    crate::cli::outputs::warn_about_kept_copies(written.kept_copies);
    Ok(())
}
