//! Writes a file atomically: completely, or not at all.
//!
//! The text is written to a temporary file and synced. Then the file is renamed, and the folder is
//! synced. So there is always a complete file, either the previous or the new one. The steps work
//! with any [`Folder`]. The program uses [`RealFolder`]. `tests/crash_points` uses a fake that
//! simulates power failures.

use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use raft_server::storage::{Syncing, create_folders, inherit_owner};
use tempfile::NamedTempFile;

use super::Overwrite;

/// The first folder whose file system can't sync. The command line warns about it once, on exit.
pub static UNSYNCED: OnceLock<PathBuf> = OnceLock::new();

/// The operations that writing a file atomically needs.
pub trait Folder {
    /// A temporary file.
    type Temporary;

    /// True if a file, link or folder with this name exists.
    fn has(&self, name: &OsStr) -> bool;

    /// Creates a temporary file with a name that can't be confused with a save.
    fn create(&mut self) -> io::Result<Self::Temporary>;

    /// Writes all bytes.
    fn write(&mut self, file: &mut Self::Temporary, bytes: &[u8]) -> io::Result<()>;

    /// Makes the contents durable.
    fn sync(&mut self, file: &mut Self::Temporary) -> io::Result<()>;

    /// Renames the file, and replaces an existing one if that is allowed. Returns the file if
    /// renaming fails.
    fn rename(
        &mut self,
        file: Self::Temporary,
        name: &OsStr,
        overwrite: Overwrite,
    ) -> Result<(), (io::Error, Self::Temporary)>;

    /// Makes the names in the folder durable.
    fn sync_names(&mut self) -> io::Result<()>;

    /// Deletes a temporary file.
    fn discard(&mut self, file: Self::Temporary);
}

/// Writes `text` to the file `name` in `folder`, atomically.
///
/// # Errors
///
/// `AlreadyExists` if a file with this name exists and must not be replaced. Otherwise the reason
/// why the file can't be written. The previous file is then unchanged. The exception is a failure
/// to sync the folder: after a power failure either file can be there.
pub fn put<F: Folder>(folder: &mut F, name: &OsStr, text: &str, overwrite: Overwrite) -> io::Result<()> {
    if overwrite == Overwrite::Ask && folder.has(name) {
        return Err(ErrorKind::AlreadyExists.into());
    }

    // The content must be durable before the rename, or a power failure could leave a partial file.
    let mut temporary_file = folder.create()?;
    let write_result = folder
        .write(&mut temporary_file, text.as_bytes())
        .and_then(|()| folder.sync(&mut temporary_file));
    if let Err(error) = write_result {
        folder.discard(temporary_file);
        return Err(error);
    }

    let rename_result = folder.rename(temporary_file, name, overwrite);
    if let Err((error, temporary_file)) = rename_result {
        folder.discard(temporary_file);
        return Err(error);
    }
    folder.sync_names()
}

/// A folder of the file system. A symbolic link in it is replaced, not followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RealFolder {
    path: PathBuf,
    syncing: Syncing,
}

impl RealFolder {
    /// Opens the folder at a path.
    pub fn at(path: &Path) -> Self {
        Self {
            path: path.into(),
            syncing: Syncing::IfPossible,
        }
    }
}

/// Replaces a file atomically, but without syncing, so it may not survive a power failure. Creates
/// the file's folder if it is missing.
pub fn put_unsynced(path: &Path, text: &str) -> io::Result<()> {
    let folder_path = path.parent().ok_or(ErrorKind::InvalidInput)?;
    let name = path.file_name().ok_or(ErrorKind::InvalidInput)?;
    create_folders(&fs::DirBuilder::new(), folder_path)?;

    let mut folder = RealFolder {
        path: folder_path.into(),
        syncing: Syncing::Never,
    };
    put(&mut folder, name, text, Overwrite::Replace)
}

impl Folder for RealFolder {
    type Temporary = NamedTempFile;

    fn has(&self, name: &OsStr) -> bool {
        fs::symlink_metadata(self.path.join(name)).is_ok()
    }

    fn create(&mut self) -> io::Result<NamedTempFile> {
        // `tempfile_in` would put the temporary name into errors, which means nothing to the user.
        let file = tempfile::Builder::new()
            .prefix(".raft-play-")
            .suffix(".tmp")
            .make_in(&self.path, |path| fs::File::create_new(path))?;
        inherit_owner(file.as_file(), file.path());
        Ok(file)
    }

    fn write(&mut self, file: &mut NamedTempFile, bytes: &[u8]) -> io::Result<()> {
        file.write_all(bytes)
    }

    fn sync(&mut self, file: &mut NamedTempFile) -> io::Result<()> {
        let was_synced = self.syncing.file(file.as_file())?;
        if !was_synced && self.syncing != Syncing::Never {
            UNSYNCED.get_or_init(|| self.path.clone());
        }
        Ok(())
    }

    fn rename(
        &mut self,
        file: NamedTempFile,
        name: &OsStr,
        overwrite: Overwrite,
    ) -> Result<(), (io::Error, NamedTempFile)> {
        let path = self.path.join(name);

        // Keep the permissions of the replaced file. Ignore errors: some file systems have none.
        if let Ok(old_metadata) = fs::symlink_metadata(&path)
            && old_metadata.is_file()
        {
            let _ = file.as_file().set_permissions(old_metadata.permissions());
        }

        let result = match overwrite {
            Overwrite::Ask => match file.persist_noclobber(&path) {
                // Some network shares and USB sticks only support a plain rename.
                Err(failure) if !self.has(name) => failure.file.persist(path),
                result => result,
            },
            Overwrite::Replace => file.persist(path),
        };
        match result {
            Ok(renamed) => {
                // The file is in place, so a failure can't be reported as one of the rename.
                drop(self.syncing.sync_new_name(|| Ok(renamed)));
                Ok(())
            }
            Err(failure) => Err((failure.error, failure.file)),
        }
    }

    fn sync_names(&mut self) -> io::Result<()> {
        self.syncing.folder(&self.path).map(drop)
    }

    /// Dropping the handle deletes the file.
    fn discard(&mut self, file: NamedTempFile) {
        drop(file);
    }
}
