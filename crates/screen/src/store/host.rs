//! The interface to a host's file storage.

use std::io;
use std::path::{Path, PathBuf};

use raft_play_files::save::export::ExportKind;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::script::Script;
use raft_play_files::save::{DocumentError, Overwrite, SaveError, SaveFolders, SavedRun};
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::slides::PictureError;
use raft_simulator::playground::MachineVtable;

use super::error::FileError;
use super::unknown_line::add_guess_to_syntax_error;
use crate::cluster::progress::Watcher;
use crate::state::view::OpenRow;

/// File storage of a host. A terminal stores files on disk, a web page in the browser.
pub trait Store {
    /// Returns the saves that can be opened.
    fn list(&self) -> Vec<OpenRow>;

    /// Returns the text of the task in this file, or `None` if it is not a task.
    fn task(&self, _name: &str) -> Option<TaskText> {
        None
    }

    /// Returns the script in this file, or `None` if it contains no script.
    fn script(&self, _path: &Path) -> Option<Script> {
        None
    }

    /// Returns an error if opening this file could block the program, as a pipe does.
    fn check_ready(&self, _name: &str) -> Result<(), StoreError> {
        Ok(())
    }

    /// Returns true if loading this save takes long.
    fn is_large(&self, _name: &str) -> bool {
        false
    }

    /// Lets the store remember a recently used save. Called after the user has opened it.
    fn remember(&self, _name: &str) {}

    /// Loads a save from the list, or another one that the user named. The watcher can stop it.
    fn load_run(&self, name: &str, watcher: &Watcher) -> Result<SavedRun, StoreError>;

    /// Stores a save under a name.
    fn save_run(
        &mut self,
        name: &str,
        run: &SavedRun,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError>;

    /// Loads an automatic save, such as `last`. Returns `None` if it does not exist.
    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, StoreError>>;

    /// Replaces an automatic save. Returns its path.
    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, StoreError>;

    /// Returns the lecture in this file, or `None` if it is something else.
    fn lecture(&self, _name: &str) -> Option<Result<Lecture, DocumentError>> {
        None
    }

    /// Returns the Markdown lecture in this file, or `None` if it is something else.
    fn read_markdown_lecture(&self, _name: &str) -> Option<Result<String, StoreError>> {
        None
    }

    /// Reads a picture of a lecture.
    fn read_picture(&self, _path: &Path) -> Result<Vec<u8>, PictureError> {
        Err(PictureError::Missing)
    }

    /// True if `path` leads out of `folder`, directly or through a symbolic link.
    fn leaves_folder(&self, _folder: &Path, _path: &Path) -> bool {
        false
    }

    /// Returns the folders of the saves, if they are on a disk.
    fn save_folders(&self) -> Option<&SaveFolders> {
        None
    }

    /// Returns the state machine that the saves belong to.
    fn machine_vtable(&self) -> &'static MachineVtable {
        MachineVtable::key_value()
    }

    /// If `name` opens a save of the user, returns the name under which saving replaces it, and a hash
    /// that changes whenever the save does.
    fn stamp_save(&self, _name: &str) -> Option<(String, u128)> {
        None
    }

    /// Passes the speaker notes of a lecture on to another window.
    fn inform_speaker(&mut self, _notes: &SpeakerNotes) -> Result<(), StoreError> {
        Ok(())
    }

    /// Returns the stored progress in the course, or `None` if there is none.
    fn course_progress(&self) -> Option<Result<String, StoreError>> {
        None
    }

    /// Stores the progress in the course.
    fn keep_course_progress(&mut self, _text: &str) -> Result<(), StoreError> {
        Ok(())
    }

    /// Returns the path of a file that the user named. Adds the extension if the name has none.
    fn path(&self, name: &str, extension: &str) -> PathBuf;

    /// Writes a file.
    fn write(&mut self, path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, StoreError>;

    /// Writes a file that can be written again. On a disk, the user's edits of it are kept in a copy.
    fn write_output(
        &mut self,
        _kind: OutputKind,
        path: &Path,
        text: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError> {
        self.write(path, text, overwrite).map(WrittenOutput::from)
    }

    /// Returns a random seed for a new cluster.
    fn seed(&self) -> u64;
}

/// Why a host could not read or write a file. No file was changed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The file exists, and must not be replaced.
    #[error("{} already exists", .0.display())]
    Exists(PathBuf),
    /// A save can't be read or written.
    #[error(transparent)]
    Save(SaveError),
    /// Another file can't be written.
    #[error("{}: {source}", path.display())]
    Write {
        /// The file.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// The name is that of a pipe or a device.
    #[error("{0} is not a file. Only `raft-play --load` reads pipes")]
    NotAFile(String),
    /// The user has stopped the loading of a large save.
    #[error("Stopped. The save was not opened")]
    Cancelled,
    /// The thread for a large save can't start.
    #[error("can't start a thread to load the save: {0}")]
    NoThread(io::Error),
    /// That thread has ended without a result.
    #[error("internal error: loading the save panicked")]
    LoaderPanicked,
    /// The thread that writes a save has ended without a result.
    #[error("The thread that saves has failed")]
    SaverPanicked,
    /// Another window has removed an automatic save.
    #[error("its save is gone")]
    Gone,
    /// The speaker notes can't be passed on, for this reason.
    #[error("`raft-play notes` can't follow this lecture: {0}")]
    SpeakerNotes(String),
    /// A failure that only this host knows, such as a browser without room. The host words it.
    #[error("{0}")]
    Host(String),
}

impl From<SaveError> for StoreError {
    fn from(error: SaveError) -> Self {
        match error {
            SaveError::Exists { path } => Self::Exists(path),
            SaveError::Syntax(mut error) => {
                add_guess_to_syntax_error(&mut error);
                Self::Save(error.into())
            }
            error => Self::Save(error),
        }
    }
}

/// True if `name` opens a save.
pub(super) fn can_load(store: &dyn Store, name: &str) -> bool {
    store.load_run(name, &Watcher::default()).is_ok()
}

/// Writes an export to a new file. Fails if the file exists, or if the extension in `name` belongs
/// to another format.
pub(super) fn write_new_export(
    store: &mut dyn Store,
    name: &str,
    kind: ExportKind,
    text: &str,
) -> Result<PathBuf, FileError> {
    let default_extension = if kind == ExportKind::Picture { "svg" } else { "txt" };
    let path = store.path(name, default_extension);
    kind.check(&path)?;

    Ok(store.write(&path, text, Overwrite::Ask)?)
}

/// Checks that an output may replace the file at `path`. A store without folders has no files on a disk.
pub(super) fn check_replaceable(store: &dyn Store, path: &Path, kind: OutputKind) -> Result<(), FileError> {
    if store.save_folders().is_some() {
        kind.check_replaceable(path)?;
    }
    Ok(())
}
