//! Files of the screen while it shows a real cluster or a recording.

use std::path::PathBuf;

use raft_play_files::recording::Recorder;
use raft_play_files::save::export::ExportKind;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::past::Pose;
use raft_play_files::save::{Fingerprint, Overwrite, SaveError};

use super::error::{FileError, UnsupportedError};
use super::files::{ClusterSource, ExportFiles, OpenedCluster, SaveFiles, Screenshot, TaskFiles};
use super::host::{Store, write_new_export};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::session::Recording;

/// The files for real clusters. Saving writes a recording, and nothing can be opened.
#[derive(Debug)]
pub struct ObservedFiles<S> {
    /// Stores the files.
    pub store: S,
    /// Printed when the user leaves the screen.
    pub farewell: String,
}

impl<S: Store> SaveFiles for ObservedFiles<S> {
    fn open_cluster(&mut self, source: ClusterSource) -> Result<OpenedCluster, FileError> {
        let error = match source {
            ClusterSource::Name(name) => UnsupportedError::OpeningOverRealCluster(name),
            _ => UnsupportedError::SimulatingOverRealCluster,
        };
        Err(error.into())
    }

    /// Writes everything that was observed so far as a recording.
    fn write_named_save(
        &mut self,
        world: &mut ClusterBackend,
        _: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError> {
        let ClusterBackend::Observed(world) = world else {
            return Err(UnsupportedError::Writing.into());
        };
        let path = self.store.path(name, "ron");
        // Don't ask about a file that can't be replaced anyway.
        OutputKind::Recording.check_replaceable(&path)?;

        let mut bytes = Vec::new();
        Recorder::new(&mut bytes)
            .and_then(|mut recorder| recorder.write(world.observations()))
            .map_err(|error| SaveError::Unsavable(error.to_string()))?;
        let text = String::from_utf8(bytes).expect("a recording is RON");
        Ok(self
            .store
            .write_output(OutputKind::Recording, &path, &text, overwrite)?)
    }

    /// Saves nothing, because a real cluster keeps running without the screen.
    fn save_last(&mut self, _: &mut ClusterBackend, _: Pose) -> Result<PathBuf, FileError> {
        Ok(PathBuf::new())
    }

    fn farewell_message(&self) -> String {
        self.farewell.clone()
    }
}

impl<S> TaskFiles for ObservedFiles<S> {}

impl<S: Store> ExportFiles for ObservedFiles<S> {
    fn share_commands(&mut self, _: Recording<'_>) -> Result<String, FileError> {
        Err(UnsupportedError::SharingRealCluster.into())
    }

    fn share_state(&mut self, _: &mut ClusterBackend) -> Result<String, FileError> {
        Err(UnsupportedError::SharingRealCluster.into())
    }

    fn write_script(
        &mut self,
        _: &str,
        _: Recording<'_>,
        _: Option<Fingerprint>,
    ) -> Result<WrittenOutput, FileError> {
        Err(UnsupportedError::ScriptOfRealCluster.into())
    }

    fn write_screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError> {
        write_new_export(&mut self.store, name, ExportKind::Picture, screenshot.svg)
    }
}
