//! How [`ScreenFiles`] saves what a real cluster has done.

use raft_play_files::recording::Recorder;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::{Overwrite, SaveError};

use super::ScreenFiles;
use crate::cluster::observed::ObservedWorld;
use crate::store::error::FileError;

impl ScreenFiles {
    /// Writes everything that was observed so far as a recording.
    pub(super) fn write_recording(
        &mut self,
        world: &ObservedWorld,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError> {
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
}
