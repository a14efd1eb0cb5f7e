//! Checks a name from the command line before its save is loaded.

use std::path::Path;

use super::{SaveFolders, is_automatic, is_path, shipped_text};
use crate::save::text::{TextError, read_bytes};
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

    /// Parses the text of [`Self::read_piped_bytes`] as a save.
    pub fn parse_piped_save(&self, text: &str, name: &str) -> Result<SavedRun, SaveError> {
        SavedRun::parse_without_size_limit(text, name, self.machine_vtable)
    }

    /// Reads the bytes at `path`, within the size limit for saves.
    ///
    /// A pipe can be read only once. So callers keep its text, and pass it to [`Self::parse_piped_save`].
    pub fn read_piped_bytes(&self, path: &str) -> Result<Vec<u8>, SaveError> {
        read_bytes(Path::new(path), self.bytes_max).map_err(|source| match source {
            TextError::TooLarge { most } => SaveError::TooLarge {
                name: path.to_owned(),
                most,
            },
            source => SaveError::Text {
                path: path.into(),
                source,
            },
        })
    }
}
