//! Files of the screen while it shows a real cluster or a recording.

use std::path::PathBuf;

use raft_play_files::__private::ExportKind;
use raft_play_files::recording::Recorder;
use raft_play_files::save::Fingerprint;
use raft_play_files::save::past::Pose;

use super::error::{FileError, UnsupportedError};
use super::files::{ClusterSource, ExportFiles, OpenedCluster, SaveFiles, Screenshot, TaskFiles};
use super::host::{Overwrite, Store, write_new};
use crate::cluster::observed::ObservedWorld;
use crate::cluster::session::Recording;

/// The files for real clusters. It saves recordings.
#[derive(Debug)]
pub struct ObservedDesk<S> {
    /// Stores the files.
    pub store: S,
    /// Printed when the user leaves the screen.
    pub farewell: String,
}

impl<S: Store> SaveFiles<ObservedWorld> for ObservedDesk<S> {
    fn open(&mut self, source: ClusterSource) -> Result<OpenedCluster<ObservedWorld>, FileError> {
        Err(FileError::from(match source {
            ClusterSource::Name(name) => UnsupportedError::OpeningOverRealCluster(name),
            _ => UnsupportedError::SimulatingOverRealCluster,
        }))
    }

    fn save(
        &mut self,
        world: &mut ObservedWorld,
        _: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, FileError> {
        let path = self.store.path(name, "ron");
        if overwrite == Overwrite::No && path.exists() {
            return Err(FileError::Exists(path));
        }

        let failed = |error: std::io::Error| FileError::Host(error.to_string());
        let file = std::io::BufWriter::new(std::fs::File::create(&path).map_err(failed)?);
        let mut recorder = Recorder::new(file).map_err(failed)?;
        recorder.write(world.observations()).map_err(failed)?;
        Ok(path)
    }

    /// The cluster runs on by itself.
    fn save_last(&mut self, _: &mut ObservedWorld, _: Pose) -> Result<PathBuf, FileError> {
        Ok(PathBuf::new())
    }

    fn farewell(&self) -> String {
        self.farewell.clone()
    }
}

impl<S> TaskFiles for ObservedDesk<S> {}

impl<S: Store> ExportFiles<ObservedWorld> for ObservedDesk<S> {
    fn share_commands(&mut self, _: Recording<'_>) -> Result<String, FileError> {
        Err(UnsupportedError::SharingRealCluster.into())
    }

    fn share_state(&mut self, _: &mut ObservedWorld) -> Result<String, FileError> {
        Err(UnsupportedError::SharingRealCluster.into())
    }

    fn script(&mut self, _: &str, _: Recording<'_>, _: Option<Fingerprint>) -> Result<PathBuf, FileError> {
        Err(UnsupportedError::ScriptOfRealCluster.into())
    }

    fn screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError> {
        write_new(&mut self.store, name, ExportKind::Picture, screenshot.svg)
    }
}
