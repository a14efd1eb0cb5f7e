//! Starting a cluster: a new one, from a data directory, or from a save.

use std::path::{Path, PathBuf};

use raft_play_files::__private::language::{Rehearsal, WrittenScript};
use raft_play_files::__private::{Labels, Names, labelled, labels_in, playing, with_machine};
use raft_simulator::__private::{
    Played, begin_world, narrator_for, played_in, restore_world, stored_nodes_of, with_names,
};

use crate::error::CliError;
use crate::lesson::Step;
use crate::machine::Inspect;
use crate::playground::{HostKind, Narrator, ProgramSource, Settings, TimedCommand, World, WorldOptions};
use crate::save::script::Script;
use crate::save::{Overwrite, Past, Save, SavedRun, Shelf};

/// Default number of servers.
pub(super) const NODES: u64 = 5;

/// What a cluster starts from.
#[derive(Clone, Debug)]
pub(super) enum Source {
    /// Nothing, or the files of its data directory.
    Fresh {
        /// The number of servers. `None` means as many as in the data directory, or else the
        /// default.
        nodes: Option<u64>,
        /// The seed.
        seed: u64,
    },
    /// A save, with the labels of the typed logs that it began with.
    Save(Box<Save>, Option<Labels>),
}

impl Source {
    /// Returns the state at which a run was saved.
    pub(super) fn of(run: SavedRun) -> Self {
        let labels = labels_in(&run).cloned();
        Self::Save(Box::new(run.save), labels)
    }
}

/// Returns the store for saves in the current folder and in the user's data folder. `limit` is the
/// maximum size of a save in MiB.
pub(super) fn shelf(played: &'static Played, limit: u64) -> Shelf {
    playing(Shelf::here(), played).reading_up_to(limit << 20)
}

/// A started cluster.
pub(super) struct Begun<M> {
    /// The cluster.
    pub(super) world: World<M>,
    /// The narrator that tells its story.
    pub(super) narrator: Narrator,
    /// Its title, its notes and its labels.
    pub(super) scene: Scene,
    /// Scheduled commands from the save, in order of time.
    pub(super) then: Vec<TimedCommand>,
}

/// The words that go with a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Scene {
    /// The title.
    pub(super) title: Option<String>,
    /// The notes, in order.
    pub(super) notes: Vec<Step>,
    /// The names of the servers and the first index, if the run began with typed logs.
    pub(super) labels: Option<Labels>,
}

impl Scene {
    /// Returns the names of the servers for sentences and pictures.
    pub(super) fn names(&self) -> Names {
        self.labels.as_ref().map(Labels::shown_names).unwrap_or_default()
    }

    /// Begins a rehearsal of typed commands, which can use the names of the servers.
    pub(super) fn rehearsal<M: Inspect + Default>(
        &self,
        world: World<M>,
        then: &[TimedCommand],
    ) -> Rehearsal<M> {
        let played = played_in(&world);

        // With the shown names, a number means the same server as on the screen, even if a row was called `1`.
        Rehearsal::new(world, then).playing(played).named(self.names())
    }
}

/// Starts a cluster. A new one runs the user's programs.
pub(super) fn begin<M: Inspect + Default>(
    played: &'static Played,
    source: Source,
    programs: Option<&dyn ProgramSource>,
    host: HostKind,
    data_dir: Option<PathBuf>,
) -> Result<Begun<M>, CliError> {
    match source {
        Source::Fresh { nodes, seed } => {
            let stored = data_dir.as_deref().map(|folder| stored_nodes_of(played, folder));
            let stored = stored.transpose()?.flatten();
            let nodes = nodes.or(stored).unwrap_or(NODES);
            let programs = programs.map(|programs| programs.start(nodes)).transpose();
            let programs = programs.map_err(CliError::Usage)?.unwrap_or_default();
            let options = WorldOptions {
                nodes,
                seed,
                settings: Settings::default(),
                host,
                data_dir,
            };
            let world = begin_world(played, options, programs)?;
            Ok(Begun {
                narrator: narrator_for(&world, Narrator::new(M::describe)),
                world,
                scene: Scene::default(),
                then: Vec::new(),
            })
        }
        Source::Save(save, labels) => {
            let Save {
                title,
                notes,
                image,
                then,
                solution: _,
            } = *save;
            let scene = Scene { title, notes, labels };

            let mut world = restore_world(played, image, host, data_dir)?;
            let narrator = Narrator::from_here::<M>(&world.snapshot());
            let narrator = with_names(narrator_for(&world, narrator), scene.names());
            Ok(Begun {
                world,
                narrator,
                scene,
                then,
            })
        }
    }
}

/// Saves a cluster. Replaces an existing save, because the user has named it on the command line.
pub(super) fn save<M: Inspect + Default>(
    world: &mut World<M>,
    scene: Scene,
    (then, past): (Vec<TimedCommand>, Option<Past>),
    (path, shelf): (&Path, &Shelf),
) -> Result<(), CliError> {
    let Scene { title, notes, labels } = scene;
    let image = world.image()?;
    let save = Save {
        title,
        notes,
        image,
        then,
        solution: None,
    };

    let run = with_machine(SavedRun::new(save, past), played_in(world));
    shelf.write_run(path, &labelled(run, labels), Overwrite::Replace)?;
    Ok(())
}

/// Returns the commands that a script means for a cluster. Typed ones need a rehearsal on a second cluster,
/// which `rehearse` starts.
pub(super) fn resolved<M: Inspect + Default>(
    written: WrittenScript,
    path: &Path,
    rehearse: impl FnOnce() -> Result<Rehearsal<M>, CliError>,
) -> Result<Script, CliError> {
    if !written.is_typed() {
        return Ok(written.script);
    }
    let script = written.resolve(rehearse()?);
    script.map_err(|error| CliError::Usage(format!("{}: {error}", path.display())))
}

/// Begins a rehearsal of a cluster without files.
pub(super) fn rehearsal<M: Inspect + Default>(
    played: &'static Played,
    source: Source,
    programs: Option<&dyn ProgramSource>,
) -> Result<Rehearsal<M>, CliError> {
    let Begun {
        world, then, scene, ..
    } = begin(played, source, programs, HostKind::Inline, None)?;
    Ok(scene.rehearsal(world, &then))
}
