//! Checks a name from the command line before its save is loaded.

use std::path::Path;

use super::{Shelf, is_automatic, is_path, read_save_text, shipped_text};
use crate::save::{SaveError, SavedRun};

/// Fails if `name` is neither a path nor the name of a save. Does not load the save.
///
/// The error suggests the most similar name among the saves and `extra_suggestions`.
pub fn check_save_name_is_known(
    shelf: &Shelf,
    name: &str,
    extra_suggestions: &[&str],
) -> Result<(), SaveError> {
    let is_reserved =
        is_automatic(name) || shelf.find_history_file(name).is_some() || shipped_text(name).is_some();
    if is_reserved || is_path(name) || shelf.file_of(name).is_some() {
        return Ok(());
    }
    Err(shelf.build_unknown_save_error(name, extra_suggestions))
}

/// Reads the text at `path`, within the shelf's size limit.
///
/// A pipe can be read only once. So callers keep the text, and pass it to [`parse_piped_save`].
pub fn read_piped_save_text(shelf: &Shelf, path: &str) -> Result<String, SaveError> {
    read_save_text(Path::new(path), shelf.bytes_max)
}

/// Parses the result of [`read_piped_save_text`] as a save of the shelf's state machine.
pub fn parse_piped_save(shelf: &Shelf, text: &str, name: &str) -> Result<SavedRun, SaveError> {
    SavedRun::parse_without_size_limit(text, name, shelf.machine_vtable)
}
