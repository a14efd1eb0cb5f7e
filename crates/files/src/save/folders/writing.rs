//! Writes saves atomically, and only if they can be loaded again.

use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use super::SaveFolders;
use super::outputs::WrittenOutput;
use crate::save::output::{OutputKind, is_stream};
use crate::save::place::{RealFolder, put};
use crate::save::{BYTES_MAX, Save, SaveError, SavedRun, text_of};

/// Whether to replace an existing file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overwrite {
    /// Don't replace it, and return [`SaveError::Exists`].
    Ask,
    /// Replace it.
    Replace,
}

impl SaveFolders {
    /// Writes a save with its past.
    ///
    /// # Errors
    ///
    /// The same as [`write_output`](Self::write_output).
    pub fn write_run(
        &self,
        path: &Path,
        run: &SavedRun,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, SaveError> {
        self.write_output(OutputKind::Save, path, &self.render_run(run)?, overwrite)
    }

    /// Serializes a run. Fails if it could not be loaded again, because it is too large or
    /// has another state machine.
    pub(super) fn render_run(&self, run: &SavedRun) -> Result<String, SaveError> {
        self.machine_vtable
            .check_name(run.machine_vtable.name())
            .map_err(|error| SaveError::Unsavable(error.to_string()))?;
        run.text(self.bytes_max)
    }
}

/// Writes a save atomically, and returns its absolute path. A symbolic link with this name is
/// replaced, not followed. A device or a pipe is written to.
///
/// # Errors
///
/// [`SaveError::Exists`] if the file exists and must not be replaced. Otherwise the reason why it
/// can't be written. The previous file is then unchanged.
pub fn write(path: &Path, save: &Save, overwrite: Overwrite) -> Result<PathBuf, SaveError> {
    write_text(path, &text_of(save, BYTES_MAX)?, overwrite)
}

/// Writes any text atomically, like [`write()`].
///
/// # Errors
///
/// The same as [`write()`].
pub fn write_text(path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, SaveError> {
    let path = std::path::absolute(path).map_err(|source| SaveError::Write {
        path: path.to_owned(),
        source,
    })?;

    match write_atomically(&path, text, overwrite) {
        Ok(()) => Ok(path),
        Err(error) if error.kind() == ErrorKind::AlreadyExists && overwrite == Overwrite::Ask => {
            Err(SaveError::Exists { path })
        }
        Err(source) => Err(SaveError::Write { path, source }),
    }
}

fn write_atomically(path: &Path, text: &str, overwrite: Overwrite) -> io::Result<()> {
    // Renaming would replace the device or the pipe by a regular file.
    if is_stream(path) {
        return File::options()
            .append(true)
            .open(path)?
            .write_all(text.as_bytes());
    }

    let folder = path.parent().ok_or(ErrorKind::InvalidInput)?;
    let name = path.file_name().ok_or(ErrorKind::InvalidInput)?;
    put(&mut RealFolder::at(folder), name, text, overwrite)
}
