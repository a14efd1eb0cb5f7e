//! Starting a cluster: a new one, from a data directory, or from a save.

use std::path::{Path, PathBuf};

use raft_consensus::RuleSet;
use raft_play_files::__private::{
    JoinedCommandPositions, LogTableLabels, labelled, labels_in, playing, with_joined, with_machine,
};
use raft_play_files::lesson::Step;
use raft_play_files::save::{Overwrite, Past, Save, SavedRun, Shelf};
use raft_server::machine::Inspect;
use raft_simulator::__private::explain::with_names;
use raft_simulator::__private::{
    MachineVtable, ServerNames, begin_world, narrator_for, played_in, restore_world, stored_nodes_of,
};
use raft_simulator::playground::{
    HostKind, Narrator, ProgramSource, Settings, TimedCommand, World, WorldOptions,
};

use super::{NODES, labels};
use crate::error::CliError;

/// The origin of a cluster.
#[derive(Clone, Debug)]
pub(crate) enum WorldSource {
    /// Nothing, or the files of its data directory.
    Fresh {
        /// The number of servers. `None` means as many as in the data directory, or else the
        /// default.
        nodes: Option<u64>,
        /// The seed.
        seed: u64,
        /// The rules that the servers keep.
        rules: RuleSet,
    },
    /// A save, with the labels of the typed logs that it began with.
    Save(Box<Save>, Option<LogTableLabels>),
}

impl WorldSource {
    /// Returns new servers that keep all rules.
    pub(crate) fn fresh(nodes: u64, seed: u64) -> Self {
        Self::Fresh {
            nodes: Some(nodes),
            seed,
            rules: Settings::default().rules,
        }
    }

    /// Returns the state at which a run was saved.
    pub(crate) fn of(run: SavedRun) -> Self {
        let labels = labels_in(&run).cloned();
        Self::Save(Box::new(run.save), labels)
    }
}

/// Returns the store for saves in the current folder and in the user's data folder. `limit` is the
/// maximum size of a save in MiB.
pub(crate) fn shelf(vtable: &'static MachineVtable, limit: u64) -> Shelf {
    playing(Shelf::here(), vtable).reading_up_to(limit << 20)
}

/// A started cluster.
pub(crate) struct StartedCluster<M> {
    /// The cluster.
    pub(crate) world: World<M>,
    /// The narrator that tells its story.
    pub(crate) narrator: Narrator,
    /// Its title, its notes and its labels.
    pub(crate) scene: SceneTexts,
    /// Scheduled commands from the save, in order of time.
    pub(crate) then: Vec<TimedCommand>,
}

/// The words that go with a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SceneTexts {
    /// The title.
    pub(crate) title: Option<String>,
    /// The notes, in order.
    pub(crate) notes: Vec<Step>,
    /// The names of the servers and the first index, if the run began with typed logs.
    pub(crate) labels: Option<LogTableLabels>,
}

impl SceneTexts {
    /// Returns the names of the servers for sentences and pictures.
    pub(crate) fn names(&self) -> ServerNames {
        self.labels
            .as_ref()
            .map(LogTableLabels::shown_names)
            .unwrap_or_default()
    }
}

/// Starts a cluster. A new one runs the user's programs.
pub(crate) fn begin<M: Inspect + Default>(
    vtable: &'static MachineVtable,
    source: WorldSource,
    programs: Option<&dyn ProgramSource>,
    host: HostKind,
    data_dir: Option<PathBuf>,
) -> Result<StartedCluster<M>, CliError> {
    match source {
        WorldSource::Fresh { nodes, seed, rules } => {
            let stored = data_dir.as_deref().map(|folder| stored_nodes_of(vtable, folder));
            let stored = stored.transpose()?.flatten();
            let nodes = nodes.or(stored).unwrap_or(NODES);
            let programs = programs.map(|programs| programs.start(nodes)).transpose();
            let programs = programs.map_err(CliError::Usage)?.unwrap_or_default();
            let scene = SceneTexts {
                labels: data_dir.as_deref().map(labels::read).transpose()?.flatten(),
                ..SceneTexts::default()
            };

            let options = WorldOptions {
                nodes,
                seed,
                settings: Settings {
                    rules,
                    ..Settings::default()
                },
                host,
                data_dir,
            };
            let world = begin_world(vtable, options, programs)?;
            Ok(StartedCluster {
                narrator: with_names(narrator_for(&world, Narrator::new(M::describe)), scene.names()),
                world,
                scene,
                then: Vec::new(),
            })
        }
        WorldSource::Save(save, labels) => {
            let Save {
                title,
                notes,
                image,
                then,
                solution: _,
            } = *save;
            let scene = SceneTexts { title, notes, labels };

            let mut world = restore_world(vtable, image, host, data_dir.clone())?;
            if let Some(folder) = &data_dir {
                labels::write(folder, scene.labels.as_ref())?;
            }

            let narrator = Narrator::from_here::<M>(&world.snapshot());
            let narrator = with_names(narrator_for(&world, narrator), scene.names());
            Ok(StartedCluster {
                world,
                narrator,
                scene,
                then,
            })
        }
    }
}

/// Saves a cluster. Replaces an existing save, because the user has named it on the command line.
pub(crate) fn save<M: Inspect + Default>(
    world: &mut World<M>,
    scene: SceneTexts,
    (then, past, joined): (Vec<TimedCommand>, Option<Past>, JoinedCommandPositions),
    (path, shelf): (&Path, &Shelf),
) -> Result<(), CliError> {
    let SceneTexts { title, notes, labels } = scene;
    let image = world.image()?;
    let save = Save {
        title,
        notes,
        image,
        then,
        solution: None,
    };

    let mut run = with_machine(SavedRun::new(save, past), played_in(world));
    run.pose = with_joined(run.pose, joined);
    shelf.write_run(path, &labelled(run, labels), Overwrite::Replace)?;
    Ok(())
}
