//! Checks a name from the command line before its save is loaded.

use std::path::Path;

use super::{Shelf, is_automatic, is_path, shipped_text, text_in};
use crate::save::{SaveError, SavedRun};

/// Fails if a name is no path, and no save has it. Loads nothing. `others` are further names that the error
/// can suggest.
pub fn check_known(shelf: &Shelf, name: &str, others: &[&str]) -> Result<(), SaveError> {
    let is_reserved =
        is_automatic(name) || shelf.earlier_work(name).is_some() || shipped_text(name).is_some();
    if is_reserved || is_path(name) || shelf.file_of(name).is_some() {
        return Ok(());
    }
    Err(shelf.unknown(name, others))
}

/// Reads a text within the limit of a shelf. With [`parse_piped`], that loads a save which can be read only
/// once.
pub fn read_piped(shelf: &Shelf, name: &str) -> Result<String, SaveError> {
    text_in(Path::new(name), shelf.bytes_max)
}

/// Reads a save from the result of [`read_piped`].
pub fn parse_piped(shelf: &Shelf, text: &str, name: &str) -> Result<SavedRun, SaveError> {
    SavedRun::parse_any(text, name, shelf.machine_vtable)
}
