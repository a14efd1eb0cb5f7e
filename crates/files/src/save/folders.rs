//! Resolves a save's name to a file, a built-in scene or an automatic save, and loads it.

mod automatic;
mod listing;
pub mod named;
pub mod outputs;
pub mod speaker;
mod writing;

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use raft_simulator::playground::MachineVtable;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

pub use self::automatic::{LAST, PREVIOUS, SPARE, UNFINISHED, last_path};
use self::automatic::{is_automatic, is_history_name};
pub use self::listing::{Listed, Origin};
pub use self::writing::{Overwrite, write, write_text};
use super::migration::last_task;
use super::revision::{Included, earlier};
use super::text::{STDIN, TextError, read_text};
use super::{BYTES_MAX, Save, SaveError, SavedRun, neutralised, parse, scenes};

/// The built-in scenes, with their earlier revisions.
pub const SCENES: Included = Included {
    current: scenes::TEXTS,
    earlier: earlier!("scenes": 1 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "figure-7", "figure-8", "five-nodes",
        "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read",
        "three-groups"
    ], 2 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "figure-8",
        "five-nodes", "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read",
        "three-groups"
    ], 3 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "figure-8",
        "five-nodes", "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read",
        "three-groups"
    ], 4 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "figure-8",
        "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read",
        "three-groups"
    ], 5 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "lost-entry",
        "lost-vote", "one-way-link", "single-server-bug", "stale-read", "three-groups"
    ], 6 => [
        "behind-compaction", "duplicate-command", "election", "lost-entry", "stale-read"
    ], 7 => [
        "behind-compaction", "stale-read"
    ]),
};
/// Folder for new saves, if it exists.
const SAVES_FOLDER: &str = "saves";
const EXTENSION: &str = "ron";
/// Maximum length of a save's name, in characters.
const NAME_MAX: usize = 64;

/// Locations of the user's saves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SaveFolders {
    folder: PathBuf,
    /// The automatic save of the key-value store.
    last: Option<PathBuf>,
    bytes_max: u64,
    /// The state machine of all saves in these folders.
    machine_vtable: &'static MachineVtable,
    /// The file for a lecture's speaker notes. `None` means the user's, which `raft-play notes` reads.
    speaker_notes_file: Option<PathBuf>,
}

impl SaveFolders {
    /// Keeps saves in `folder` and its subfolder `saves`. `last` is the path of the automatic
    /// save.
    pub fn new(folder: impl Into<PathBuf>, last: Option<PathBuf>) -> Self {
        Self {
            folder: folder.into(),
            last,
            bytes_max: BYTES_MAX,
            machine_vtable: MachineVtable::key_value(),
            speaker_notes_file: None,
        }
    }

    /// Sets another limit for the size of a save, in bytes. The default is [`BYTES_MAX`].
    #[must_use]
    pub fn reading_up_to(self, bytes_max: u64) -> Self {
        Self { bytes_max, ..self }
    }

    /// Returns the limit for the size of a save, in bytes.
    pub const fn bytes_max(&self) -> u64 {
        self.bytes_max
    }

    /// Returns the current directory, with the automatic saves of this user.
    pub fn here() -> Self {
        Self::new(std::env::current_dir().unwrap_or_default(), last_path())
    }

    /// Loads a save: `last`, a path, `-` for standard input, the name of a file, or the name of a
    /// built-in scene. A file has priority over a scene with the same name, unless it is a recent
    /// file in another folder.
    ///
    /// # Errors
    ///
    /// If the save does not exist or is invalid.
    pub fn load(&self, name: &str) -> Result<Save, SaveError> {
        self.load_run(name).map(|run| run.save)
    }

    /// Like [`load`](Self::load), with the past of the save.
    pub fn load_run(&self, name: &str) -> Result<SavedRun, SaveError> {
        if is_automatic(name) {
            return match self.automatic(name) {
                Some(path) if path.exists() => self.read_run(&path),
                _ if name == LAST => Err(SaveError::NoLast),
                _ if PREVIOUS.contains(&name) => Err(SaveError::NoPrevious),
                _ => Err(self.build_unknown_save_error(name, &[])),
            };
        }
        if let Some(path) = self.find_history_file(name) {
            return self.read_run(&path);
        }
        if name == STDIN {
            return self.read_run(Path::new(name));
        }

        if let Some(path) = self.file_of(name) {
            return self.read_run(&path);
        }
        if is_path(name) {
            // The path is not a regular file. It may be a pipe, or else reading reports the reason.
            return self.read_run(&self.folder.join(name));
        }
        match shipped_text(name) {
            Some(text) => SavedRun::parse(text, name, self.machine_vtable),
            None => Err(self.build_unknown_save_error(name, &[])),
        }
    }

    /// Returns the user's file that [`load`](Self::load) reads for this name. Returns `None` for
    /// automatic saves, built-in scenes and unknown names.
    pub fn file_of(&self, name: &str) -> Option<PathBuf> {
        self.find_local_file(name)
            .or_else(|| self.find_remembered_file(name))
    }

    /// Resolves a name or a path to a file, without using the list of recent files.
    pub(crate) fn find_local_file(&self, name: &str) -> Option<PathBuf> {
        if is_automatic(name) || self.find_history_file(name).is_some() {
            return None;
        }
        if is_path(name) {
            let path = self.folder.join(name);
            return path.is_file().then_some(path);
        }

        // A file with exactly this name has priority over a built-in scene.
        if let Some(path) = self.find_files_with_name(name).next() {
            return Some(path);
        }
        if shipped_text(name).is_some() {
            return None;
        }

        // The file system may store the name in another Unicode normalization form.
        for folder in [&self.folder.join(SAVES_FOLDER), &self.folder] {
            for (file_stem, path) in list_ron_files(folder) {
                if is_same_name(&file_stem, name) && path.is_file() {
                    return Some(path);
                }
            }
        }
        None
    }

    /// Looks `name` up in the list of recent files. Returns `None` if the name already means
    /// something else: an automatic save, a built-in scene or a local file.
    pub(crate) fn find_remembered_file(&self, name: &str) -> Option<PathBuf> {
        if is_automatic(name) || self.find_history_file(name).is_some() {
            return None;
        }

        let is_full_name = is_path(name);
        let is_taken = if is_full_name {
            self.folder.join(name).exists()
        } else {
            shipped_text(name).is_some() || self.find_local_file(name).is_some()
        };
        if is_taken {
            return None;
        }

        // The screen shows file names with their extension, so users type them with or without it.
        self.read_remembered_paths().into_iter().find(|path| {
            let candidate = if is_full_name {
                path.file_name().and_then(OsStr::to_str)
            } else {
                save_name_from_path(path)
            };
            candidate.is_some_and(|candidate| is_same_name(candidate, name)) && path.is_file()
        })
    }

    /// Returns the file to which a save with this name is written.
    ///
    /// A path is used as it is, and gets `.ron` if it has no extension. A plain name means a file
    /// in `saves`, or in the folder itself if `saves` does not exist.
    ///
    /// # Errors
    ///
    /// If the name is not allowed.
    pub fn target(&self, name: &str) -> Result<PathBuf, SaveError> {
        if is_path(name) {
            let path = self.folder.join(name);
            if path.file_name().is_none() {
                return Err(invalid_name_error(name));
            }
            if path.extension().is_none() {
                return Ok(path.with_extension(EXTENSION));
            }
            return Ok(path);
        }

        if is_automatic(name) || is_history_name(name) {
            return Err(SaveError::Reserved);
        }
        if !is_valid_save_name(name) {
            return Err(invalid_name_error(name));
        }

        let saves_folder = self.folder.join(SAVES_FOLDER);
        let folder = if saves_folder.is_dir() {
            &saves_folder
        } else {
            &self.folder
        };

        // Reuse an existing file whose name differs only in its Unicode normalization form.
        let existing_file = list_ron_files(folder)
            .into_iter()
            .find(|(file_stem, _)| is_same_name(file_stem, name));
        match existing_file {
            Some((_, path)) => Ok(path),
            None => Ok(folder.join(format!("{name}.{EXTENSION}"))),
        }
    }

    /// Converts a save to a run of the state machine of these folders.
    fn run_from_save(&self, save: &Save) -> SavedRun {
        SavedRun::from(save.clone()).with_machine_vtable(self.machine_vtable)
    }

    fn read_run(&self, path: &Path) -> Result<SavedRun, SaveError> {
        let text = read_save_text(path, self.bytes_max)?;
        let name = path.display().to_string();
        let run = SavedRun::parse_without_size_limit(&text, &name, self.machine_vtable)?;

        // An earlier release stored the solution of a task in a separate file next to `last`.
        let is_last_save = self.last_autosave_path().as_deref() == Some(path);
        if is_last_save && let Some(solution) = last_task::read_version_1_solution(path, &text)? {
            let solution = Some(Box::new(solution));
            return Ok(self.run_from_save(&Save { solution, ..run.save }));
        }
        Ok(run)
    }

    /// Returns the existing files that a plain name can mean, in the order of their priority:
    /// `saves/NAME.ron`, `NAME.ron` and `NAME`.
    pub(crate) fn find_files_with_name(&self, name: &str) -> impl Iterator<Item = PathBuf> {
        let file_name = format!("{name}.{EXTENSION}");
        let candidates = [
            self.folder.join(SAVES_FOLDER).join(&file_name),
            self.folder.join(&file_name),
            self.folder.join(name),
        ];
        candidates.into_iter().filter(|path| path.is_file())
    }

    /// Sets the state machine whose saves are read and written. The default is the key-value store.
    #[must_use]
    pub fn with_machine_vtable(mut self, vtable: &'static MachineVtable) -> Self {
        self.machine_vtable = vtable;
        self
    }

    /// Returns the state machine of the saves.
    pub const fn machine_vtable(&self) -> &'static MachineVtable {
        self.machine_vtable
    }
}

/// Compares names after Unicode normalization. Some systems store `ü` as one character, and others
/// as two.
fn is_same_name(left: &str, right: &str) -> bool {
    left.nfc().eq(right.nfc())
}

/// Returns e.g. `demo` for `saves/demo.ron`.
fn save_name_from_path(path: &Path) -> Option<&str> {
    path.file_stem()?.to_str()
}

/// Parses the built-in scene with this name, or returns `None` if there is none. Ignores all files.
pub fn shipped(name: &str) -> Option<Result<Save, SaveError>> {
    shipped_text(name).map(|text| parse(text, name))
}

/// Returns the text of the built-in scene with this name.
pub fn shipped_text(name: &str) -> Option<&'static str> {
    SCENES.find_text_by_name_and_revision(name)
}

/// Returns the names of the built-in scenes.
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    scenes::TEXTS.iter().map(|(name, _)| *name)
}

/// Like [`read_text`], with errors that name the save.
fn read_save_text(path: &Path, bytes_max: u64) -> Result<String, SaveError> {
    read_text(path, bytes_max).map_err(|source| match source {
        TextError::TooLarge { most } => SaveError::TooLarge {
            name: path.display().to_string(),
            most,
        },
        source => SaveError::Text {
            path: path.to_owned(),
            source,
        },
    })
}

/// Returns the file stem and the path of each `.ron` entry in a folder, ordered by file stem.
/// Ignores I/O errors.
fn list_ron_files(folder: &Path) -> Vec<(String, PathBuf)> {
    let Ok(entries) = fs::read_dir(folder) else {
        return Vec::new();
    };

    let mut files = Vec::new();
    for entry in entries.filter_map(Result::ok) {
        let path = entry.path();
        if has_ron_extension(&path)
            && let Some(name) = save_name_from_path(&path)
        {
            files.push((name.to_owned(), path));
        }
    }
    files.sort();
    files
}

fn has_ron_extension(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == EXTENSION)
}

/// True for a path such as `week1/demo` or `demo.ron`, and false for a plain name such as `demo`.
pub(crate) fn is_path(name: &str) -> bool {
    name.contains('/') || name.contains(std::path::MAIN_SEPARATOR) || has_ron_extension(Path::new(name))
}

/// True if a plain name is allowed. [`SaveError::Name`] explains the rules to the user.
fn is_valid_save_name(name: &str) -> bool {
    let is_allowed = |character: char| {
        character.is_alphanumeric() || is_combining_mark(character) || "-_. ".contains(character)
    };
    let has_valid_length = !name.is_empty() && name.nfc().count() <= NAME_MAX;
    let has_valid_ends = !name.starts_with(['.', ' ']) && !name.ends_with(' ');
    has_valid_length && has_valid_ends && name.chars().all(is_allowed)
}

fn invalid_name_error(name: &str) -> SaveError {
    SaveError::Name {
        name: neutralised(name),
    }
}
