//! The application's only interface to files. The host only stores them, see [`Store`].
//!
//! A save is more than a cluster. Before saving, the application attaches the commands so far to the
//! cluster, as its [`Past`](raft_play_files::save::Past). It passes the state of the screen as a [`Pose`].
//!
//! A real cluster has no tasks, no past and no automatic saves. Only a simulated one can become a
//! [`SavedRun`], so watching real servers never replaces the user's work.

mod automatic;
mod exports;
mod homework;
mod opening;
#[cfg(feature = "terminal")]
mod recording;
pub mod runs;
mod saves;
mod tasks;

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::VirtualTime;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::lesson::SceneNote;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Save, SavedRun};
use raft_play_files::teaching::homework::TaskText;
use raft_simulator::playground::{HostKind, MachineVtable, ProgramSource, TRACE_VERSION, TimedCommand};

pub use self::homework::Homework;
use super::begin::{create_cluster_at_start, format_start_arguments};
use super::error::FileError;
use super::host::Store;
use super::open::DEFAULT_NODE_COUNT;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::state::slide::ShownSlide;

/// Opens, saves and exports clusters. Remembers where the current cluster came from.
pub struct ScreenFiles {
    /// Stores the files.
    pub store: Box<dyn Store>,
    /// How the servers of opened saves are run.
    pub host: HostKind,
    /// The title of the cluster. It is written to the cluster's saves.
    pub title: Option<String>,
    /// The notes of the cluster. They are written to the cluster's saves.
    pub notes: Vec<SceneNote>,
    /// The command that runs the same cluster from its beginning without a screen. Scripts contain
    /// it in a comment.
    pub headless: String,
    /// The current task.
    pub task: Option<Homework>,
    /// The user's name. Tasks that are opened get a variant for it.
    pub student: Option<String>,
    /// The starting point of the run.
    pub begun: Begun,
    /// The user's programs, if there are any. They run in new clusters, but never in saves.
    pub programs: Option<Arc<dyn ProgramSource>>,
    /// Reports the progress of long work and can stop it.
    pub watcher: Watcher,
    /// If the screen shows a real cluster, the message to print when the user quits.
    pub real_cluster_farewell: Option<String>,
}

fn recording_to_script(recording: Recording<'_>) -> Script {
    Script {
        trace: Some(TRACE_VERSION),
        until: Some(recording.until),
        after: Some(recording.events),
        commands: recording.commands.to_vec(),
        ..Script::default()
    }
}

impl ScreenFiles {
    /// Returns the files of a screen on which nothing is open yet.
    pub fn blank(store: impl Store + 'static, host: HostKind) -> Self {
        Self {
            store: Box::new(store),
            host,
            title: None,
            notes: Vec::new(),
            headless: String::new(),
            task: None,
            student: None,
            begun: Begun::Fresh {
                nodes: DEFAULT_NODE_COUNT,
                seed: 0,
            },
            programs: None,
            watcher: Watcher::default(),
            real_cluster_farewell: None,
        }
    }

    /// Returns the files of a screen that shows real servers, or a recording of them. Saving writes a
    /// recording, and nothing can be opened. `farewell` is printed when the user quits.
    pub fn for_real_cluster(store: impl Store + 'static, farewell: String) -> Self {
        Self {
            real_cluster_farewell: Some(farewell),
            ..Self::blank(store, HostKind::Inline)
        }
    }

    const fn shows_real_cluster(&self) -> bool {
        self.real_cluster_farewell.is_some()
    }

    /// Returns the state machine that the saves belong to.
    pub(crate) fn machine_vtable(&self) -> &'static MachineVtable {
        self.store.machine_vtable()
    }

    /// Creates the cluster at `start`, without making it the current one. A new cluster runs the user's
    /// programs, if there are any.
    fn create_cluster(&self, start: &Begun, host: HostKind) -> Result<OpenedCluster, FileError> {
        let programs = match (start, &self.programs) {
            (Begun::Fresh { nodes, .. }, Some(programs)) => {
                programs.start(*nodes).map_err(FileError::Invalid)?
            }
            _ => BTreeMap::new(),
        };
        create_cluster_at_start(self.machine_vtable(), start, programs, host)
    }

    /// Returns the command-line options that name the user's programs, or `None` if the current
    /// cluster runs none.
    fn program_options(&self) -> Option<String> {
        let programs = self.programs.as_ref()?;
        match self.begun {
            Begun::Fresh { .. } => Some(programs.options()),
            Begun::Shipped(_) | Begun::Save(_) => None,
        }
    }

    /// True if the user's programs are servers of the current cluster.
    fn runs_user_programs(&self) -> bool {
        self.program_options().is_some()
    }

    /// True if the user's programs only replay the log of another implementation.
    fn is_replaying_log(&self) -> bool {
        self.programs
            .as_ref()
            .is_some_and(|programs| programs.is_recording())
    }

    /// Returns the command that starts the same cluster on the screen, e.g.
    /// `raft-play --nodes 5 --seed 1` or `raft-play --load figure-8`.
    fn format_command_for_same_cluster(&self) -> String {
        let program = self.machine_vtable().program;
        let arguments = format_start_arguments(&self.begun);

        match self.begun {
            Begun::Fresh { .. } => format!(
                "{program} {arguments}{}",
                self.program_options().unwrap_or_default()
            ),
            Begun::Shipped(_) | Begun::Save(_) => format!("{program} --load {arguments}"),
        }
    }
}

/// A save that the user has named.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UserNamedSave {
    /// Saving under this name replaces it.
    pub(crate) name: String,
    /// A hash that changes with the save. `None` if the user must always confirm replacing it.
    pub(crate) stamp: Option<u128>,
}

/// The origin of a cluster.
pub(crate) enum ClusterSource {
    /// A new cluster. Without a seed, it gets a random one.
    New { nodes: u64, seed: Option<u64> },
    /// The start of a share code.
    Start(Begun),
    /// A row of the list of saves, or a file with a save or a task.
    Name(String),
    /// A run that has no file.
    Run(Box<SavedRun>),
    /// A task, in the variant of the current student.
    Task(TaskText),
    /// The current task again, in the variant of this student.
    Student(String),
}

impl ClusterSource {
    /// Creates a source for a saved state without a past. `labels` are those of its typed logs.
    pub(crate) fn from_state(save: Save, labels: Option<LogTableLabels>) -> Self {
        Self::Run(Box::new(SavedRun::from(save).with_labels(labels)))
    }
}

/// An opened cluster.
pub(crate) struct OpenedCluster {
    pub(crate) world: NarratedWorld,
    pub(crate) title: Option<String>,
    pub(crate) notes: Vec<SceneNote>,
    /// The state of the screen when it was saved. Only a save with a past has this.
    pub(crate) pose: Option<Pose>,
}

impl OpenedCluster {
    /// Returns a cluster without a title or notes.
    pub(crate) const fn from_world(world: NarratedWorld) -> Self {
        Self {
            world,
            title: None,
            notes: Vec::new(),
            pose: None,
        }
    }
}

/// The current run, for a picture that is drawn by playing it again from its start.
#[derive(Clone, Copy)]
pub(crate) struct RunToReplay<'a> {
    pub(crate) recording: Recording<'a>,
    pub(crate) labels: Option<&'a LogTableLabels>,
    /// The slide of a lecture.
    pub(crate) slide: Option<&'a ShownSlide>,
}

/// A picture of the screen.
pub(crate) struct Screenshot<'a> {
    pub(crate) svg: &'a str,
    /// True if the host converts the SVG to a PNG file. Only a browser can.
    pub(crate) becomes_png: bool,
}

/// A recorded run that must be repeated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Repeat {
    /// The commands, in order of time.
    pub commands: Vec<TimedCommand>,
    /// The time at which the run ended.
    pub until: VirtualTime,
    /// The number of events that had been executed at that time.
    pub events: u32,
    /// The time to go back to after that. `None` stays at the end.
    pub back_to: Option<VirtualTime>,
}

#[cfg(all(test, feature = "terminal"))]
mod tests;
