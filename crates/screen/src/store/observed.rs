//! Files of the screen while it shows a real cluster or a recording.

use std::path::PathBuf;

use crate::cluster::observed::ObservedWorld;
use crate::cluster::session::Recording;
use crate::recording::Recorder;
use crate::state::action::Size;
use crate::state::view::{OpenRow, Scene};
use crate::store::library::{Library, Opened, Overwrite, Refusal};
use crate::store::simulated::{Store, picture_of, write_picture};

/// A [`Library`] for real clusters. It saves recordings.
#[derive(Debug)]
pub struct ObservedDesk<S> {
    /// Stores the files.
    pub store: S,
    /// Printed when the user leaves the screen.
    pub farewell: String,
}

impl<S: Store> Library<ObservedWorld> for ObservedDesk<S> {
    fn list(&self) -> Vec<OpenRow> {
        Vec::new()
    }

    fn open(&mut self, name: &str) -> Result<Opened<ObservedWorld>, String> {
        Err(format!(
            "This screen shows a real cluster. To open a save: raft-play --load {name}"
        ))
    }

    fn new_cluster(&mut self, _: u64) -> Result<Opened<ObservedWorld>, String> {
        Err("This screen shows a real cluster. raft-play without options starts a simulated one".to_owned())
    }

    fn save(
        &mut self,
        world: &mut ObservedWorld,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, Refusal> {
        let failed = |error: std::io::Error| Refusal::Failed(error.to_string());
        let path = self.store.path(name, "ron");
        if overwrite == Overwrite::No && path.exists() {
            return Err(Refusal::Exists(path));
        }
        let file = std::io::BufWriter::new(std::fs::File::create(&path).map_err(failed)?);
        let mut recorder = Recorder::new(file).map_err(failed)?;
        recorder.write(world.observations()).map_err(failed)?;
        Ok(path)
    }

    /// The cluster runs on by itself.
    fn save_last(&mut self, _: &mut ObservedWorld) -> Result<PathBuf, String> {
        Ok(PathBuf::new())
    }

    fn farewell(&self) -> String {
        self.farewell.clone()
    }

    fn script(&mut self, _: &str, _: Recording<'_>) -> Result<PathBuf, Refusal> {
        let reason = "A script repeats a simulated run. s saves the recording of a real one";
        Err(Refusal::Failed(reason.to_owned()))
    }

    fn share(&mut self, _: Recording<'_>) -> Result<String, String> {
        Err(
            "A real run is too long for a share code. s saves the recording, and you can share the file"
                .to_owned(),
        )
    }

    fn export(&mut self, name: &str, scene: &Scene<'_>, size: Size) -> Result<PathBuf, Refusal> {
        let picture = picture_of(scene, size).map_err(|error| Refusal::Failed(error.to_string()))?;
        write_picture(&mut self.store, name, &picture)
    }
}
