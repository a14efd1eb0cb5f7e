//! The files for simulated clusters of any state machine. The host only stores them, see [`Store`].

mod automatic;
mod exports;
mod homework;
mod opening;
pub mod runs;
mod saves;
mod tasks;

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_play_files::lesson::SceneNote;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::Begun;
use raft_simulator::playground::{HostKind, MachineVtable, ProgramSource, TRACE_VERSION};

pub use self::homework::Homework;
use super::begin::{create_cluster_at_start, format_start_arguments};
use super::error::FileError;
use super::files::OpenedCluster;
pub use super::host::Store;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;

/// Opens, saves and exports simulated clusters, in any [`Store`]. Remembers where the current cluster
/// came from.
#[derive(Debug)]
pub struct SimulatedFiles<S> {
    /// Stores the files.
    pub store: S,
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

impl<S: Store> SimulatedFiles<S> {
    fn machine_vtable(&self) -> &'static MachineVtable {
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

#[cfg(all(test, feature = "terminal"))]
mod tests;
