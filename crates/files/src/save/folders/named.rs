//! Checks a name from the command line before its save is loaded.

use std::path::Path;

use super::{SaveFolders, is_automatic, is_path, read_save_text, shipped_text};
use crate::save::{SaveError, SavedRun};

impl SaveFolders {
    /// Fails if `name` is neither a path nor the name of a save. Does not load the save.
    ///
    /// The error suggests the most similar name among the saves and `extra_suggestions`.
    pub fn check_name_is_known(&self, name: &str, extra_suggestions: &[&str]) -> Result<(), SaveError> {
        let is_reserved =
            is_automatic(name) || self.find_history_file(name).is_some() || shipped_text(name).is_some();
        if is_reserved || is_path(name) || self.file_of(name).is_some() {
            return Ok(());
        }
        Err(self.build_unknown_save_error(name, extra_suggestions))
    }

    /// Parses the result of [`Self::read_piped_save_text`] as a save.
    pub fn parse_piped_save(&self, text: &str, name: &str) -> Result<SavedRun, SaveError> {
        SavedRun::parse_without_size_limit(text, name, self.machine_vtable)
    }

    /// Reads the text at `path`, within the size limit for saves.
    ///
    /// A pipe can be read only once. So callers keep the text, and pass it to [`Self::parse_piped_save`].
    pub fn read_piped_save_text(&self, path: &str) -> Result<String, SaveError> {
        read_save_text(Path::new(path), self.bytes_max)
    }
}
