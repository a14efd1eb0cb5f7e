//! Finds, lists and writes saves: files, the ones that are part of the program, and the automatic
//! one.

pub(crate) mod named;

use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use raft_play_syntax::nearest::nearest;
use raft_simulator::__private::MachineVtable;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use super::migration::last_task;
use super::place::{RealFolder, put};
use super::revision::{Included, earlier};
use super::run::{parse_run, with_machine};
use super::text::{STDIN, TextError, read_text};
use super::{BYTES_MAX, Save, SaveError, SavedRun, head_of, neutralised, parse, scenes, text_for, text_of};

/// The saves that are part of the program, with their earlier revisions.
#[doc(hidden)]
pub const SCENES: Included = Included {
    current: scenes::TEXTS,
    earlier: earlier!("scenes": 1 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "figure-7", "figure-8", "five-nodes",
        "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read", "three-groups"
    ], 2 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "figure-8",
        "five-nodes", "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node",
        "one-way-link", "partial-connectivity", "single-server-bug", "slow-network", "split-vote",
        "stale-read", "three-groups"
    ], 3 => [
        "behind-compaction", "disruptive-server", "duplicate-command", "election", "figure-7", "figure-8",
        "lost-entry", "lost-vote", "minority-leader", "naive-swap", "one-node", "one-way-link",
        "partial-connectivity", "single-server-bug", "slow-network", "split-vote", "stale-read",
        "three-groups"
    ], 4 => [
        "behind-compaction", "duplicate-command", "figure-7", "lost-entry", "stale-read", "election"
    ], 5 => [
        "duplicate-command", "stale-read"
    ]),
};
/// Name of the automatic save.
#[doc(hidden)]
pub const LAST: &str = "last";
/// Name of the automatic save while `last` can't be read, and so must not be replaced.
#[doc(hidden)]
pub const SPARE: &str = "last-spare";
/// Names of the automatic saves of clusters that the user left by opening another one. The latest
/// is the first.
#[doc(hidden)]
pub const PREVIOUS: [&str; 3] = ["previous", "previous-2", "previous-3"];
/// Beginning of the names under which unfinished tasks are saved automatically.
pub const UNFINISHED: &str = "unfinished-";
/// Folder for new saves, if it exists.
const FOLDER: &str = "saves";
const EXTENSION: &str = "ron";
/// Maximum length of a save's name, in characters.
const NAME_MAX: usize = 64;
/// Maximum number of files that are listed per folder.
const LISTED_MAX: usize = 200;
/// Maximum number of the user's saves that an error names.
const NAMED_MAX: usize = 20;
/// Maximum size of a file that is read for its title, in bytes.
const TITLED_MAX: u64 = 256 << 10;
/// Maximum size of all files that are read for the titles in a list, in bytes.
const TITLES_MAX: u64 = 8 << 20;

/// Whether to replace an existing file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overwrite {
    /// Don't replace it, and return [`SaveError::Exists`].
    Ask,
    /// Replace it.
    Replace,
}

/// Location of a listed save.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The save is part of the program.
    Shipped,
    /// A file in the folder for saves.
    File(PathBuf),
    /// A file in another folder that was used recently.
    Recent(PathBuf),
    /// The automatic save `last`.
    Last(PathBuf),
    /// The automatic save `previous`.
    Previous(PathBuf),
    /// The automatic save of an unfinished task.
    Unfinished(PathBuf),
}

/// A save in a list.
#[derive(Debug)]
pub struct Listed {
    /// Name for loading it.
    pub name: String,
    /// Title, if it has one. Contains an error if the save can't be read.
    pub title: Result<Option<String>, SaveError>,
    /// Location of the save.
    pub origin: Origin,
}

/// Locations of the user's saves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shelf {
    folder: PathBuf,
    /// The automatic save of the key-value store.
    last: Option<PathBuf>,
    bytes_max: u64,
    /// The state machine of all saves that it reads and writes.
    pub(super) machine_vtable: &'static MachineVtable,
}

impl Shelf {
    /// Uses a folder and the folder `saves` in it. `last` is the path of the automatic save.
    pub fn new(folder: impl Into<PathBuf>, last: Option<PathBuf>) -> Self {
        Self {
            folder: folder.into(),
            last,
            bytes_max: BYTES_MAX,
            machine_vtable: MachineVtable::key_value(),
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

    /// Returns the file of the history with this name, if it exists.
    fn earlier_work(&self, name: &str) -> Option<PathBuf> {
        self.automatic(name)
            .filter(|path| is_earlier_work(name) && path.is_file())
    }

    /// Returns the path of the automatic save, whether it exists or not.
    pub(super) fn last(&self) -> Option<PathBuf> {
        let last = self.last.as_ref()?;
        let Some(machine) = self.machine_vtable.name else {
            return Some(last.clone());
        };

        // Each state machine has its own, because it can't open that of another.
        let folder = machine.replace(|sign: char| !sign.is_alphanumeric(), "-");
        Some(
            last.with_file_name("machines")
                .join(folder)
                .join(last.file_name()?),
        )
    }

    /// Uses the current directory and the automatic save of this user.
    pub fn here() -> Self {
        Self::new(std::env::current_dir().unwrap_or_default(), last_path())
    }

    /// Loads a save: `last`, a path, `-` for standard input, the name of a file, or the name of a
    /// save that is part of the program. A file has priority over a shipped save with the same
    /// name, unless it is a recent file of another folder.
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
            return match self.automatic(name).filter(|path| path.exists()) {
                Some(path) => self.read(&path),
                None if name == LAST => Err(SaveError::NoLast),
                None if PREVIOUS.contains(&name) => Err(SaveError::NoPrevious),
                None => Err(self.unknown(name, &[])),
            };
        }
        if let Some(path) = self.earlier_work(name) {
            return self.read(&path);
        }
        if name == STDIN {
            return self.read(Path::new(name));
        }
        if is_path(name) {
            return self.read(&self.file_of(name).unwrap_or_else(|| self.folder.join(name)));
        }
        match (self.file_of(name), shipped_text(name)) {
            (Some(path), _) => self.read(&path),
            (None, Some(text)) => parse_run(text, name, self.machine_vtable),
            (None, None) => Err(self.unknown(name, &[])),
        }
    }

    /// Returns the file that [`load`](Self::load) reads for this name, or `None` if it reads none.
    pub fn file_of(&self, name: &str) -> Option<PathBuf> {
        self.nearby_file(name).or_else(|| self.distant_file(name))
    }

    /// Returns the file that a name or a path means without the list of recent files.
    pub(crate) fn nearby_file(&self, name: &str) -> Option<PathBuf> {
        if is_automatic(name) || self.earlier_work(name).is_some() {
            return None;
        }
        if is_path(name) {
            return Some(self.folder.join(name)).filter(|path| path.is_file());
        }
        let here = self.files_named(name).next();
        if here.is_some() || shipped_text(name).is_some() {
            return here;
        }

        let folders = [self.folder.join(FOLDER), self.folder.clone()];
        let files = folders.iter().flat_map(|folder| ron_files_in(folder));
        files
            .map(|(_, path)| path)
            .find(|path| is_same_name(name_of(path), name) && path.is_file())
    }

    /// Returns the file for this name, if only the list of recent files has one.
    pub(crate) fn distant_file(&self, name: &str) -> Option<PathBuf> {
        if is_automatic(name) || self.earlier_work(name).is_some() {
            return None;
        }

        let has_ending = is_path(name);
        let is_taken = if has_ending {
            self.folder.join(name).exists()
        } else {
            shipped_text(name).is_some() || self.nearby_file(name).is_some()
        };
        if is_taken {
            return None;
        }

        // The screen shows the name of a file with its ending, so users type it with or without.
        self.known().into_iter().find(|path| {
            let own_name = if has_ending {
                path.file_name()
            } else {
                path.file_stem()
            };
            is_same_name(own_name.and_then(OsStr::to_str), name) && path.is_file()
        })
    }

    /// Returns the file to which a save with this name is written. A path is used as it is.
    /// Otherwise the file is in `saves`, or in the folder itself if `saves` does not exist.
    ///
    /// # Errors
    ///
    /// If the name is not allowed.
    pub fn target(&self, name: &str) -> Result<PathBuf, SaveError> {
        if is_path(name) {
            let path = self.folder.join(name);
            let has_extension = path.extension().is_some();
            return match path.file_name() {
                Some(_) if has_extension => Ok(path),
                Some(_) => Ok(path.with_extension(EXTENSION)),
                None => Err(bad_name(name)),
            };
        }
        if is_automatic(name) || is_earlier_work(name) {
            return Err(SaveError::Reserved);
        }
        if !is_slug(name) {
            return Err(bad_name(name));
        }
        let saves = self.folder.join(FOLDER);
        let folder = if saves.is_dir() { &saves } else { &self.folder };
        let existing = ron_files_in(folder)
            .into_iter()
            .find(|(own, _)| is_same_name(Some(own), name));
        Ok(existing.map_or_else(|| folder.join(format!("{name}.{EXTENSION}")), |(_, path)| path))
    }

    /// Lists all saves: the automatic one, recent files, the ones that are part of the program, and
    /// files. A file replaces the shipped save with the same name.
    pub fn list(&self) -> Vec<Listed> {
        let (mut listed, mut room) = (Vec::new(), TITLES_MAX);
        let last = self.last();
        if let Some(path) = last.as_ref().filter(|path| path.is_file()) {
            let origin = Origin::Last(path.clone());
            listed.extend(list_file(LAST, path, origin, &mut room));
        }
        for name in [SPARE].into_iter().chain(PREVIOUS) {
            if let Some(path) = self.automatic(name).filter(|path| path.is_file()) {
                let origin = Origin::Previous(path.clone());
                listed.extend(list_file(name, &path, origin, &mut room));
            }
        }
        for (name, path) in self.unfinished() {
            listed.extend(list_file(
                &name,
                &path,
                Origin::Unfinished(path.clone()),
                &mut room,
            ));
        }
        let mut files = files_in(&self.folder.join(FOLDER));
        files.extend(files_in(&self.folder));
        let is_here = |path: &PathBuf| {
            let same =
                |(_, file): &(String, PathBuf)| std::path::absolute(file).is_ok_and(|file| file == *path);
            files.iter().any(same) || last.as_ref() == Some(path)
        };
        // Older files come last, so that they don't push the scenes out of view.
        let latest = self.recent();
        let elsewhere = self
            .known()
            .into_iter()
            .filter(|path| path.is_file() && !is_here(path));
        let (recent, older): (Vec<_>, Vec<_>) =
            elsewhere.take(LISTED_MAX).partition(|path| latest.contains(path));
        listed.extend(recent.iter().filter_map(|path| list_elsewhere(path, &mut room)));

        for (name, text) in scenes::TEXTS
            .iter()
            .filter(|_| !self.machine_vtable.is_custom_machine())
        {
            match files.iter().position(|(file, _)| file == name) {
                Some(place) => {
                    let (name, path) = files.remove(place);
                    listed.extend(list_file(&name, &path, Origin::File(path.clone()), &mut room));
                }
                None => listed.push(Listed {
                    name: (*name).to_owned(),
                    title: head_of(text, name).map(|header| header.title),
                    origin: Origin::Shipped,
                }),
            }
        }
        for (name, path) in files {
            // An earlier release allowed the user to take a name of the history.
            let name = if is_earlier_work(&name) {
                path.display().to_string()
            } else {
                name
            };
            if !listed.iter().any(|other| other.name == name) {
                listed.extend(list_file(&name, &path, Origin::File(path.clone()), &mut room));
            }
        }

        listed.extend(older.iter().filter_map(|path| list_elsewhere(path, &mut room)));
        listed
    }

    /// Writes the automatic save, and replaces the previous one.
    ///
    /// # Errors
    ///
    /// If there is no folder for it, or if the file can't be written.
    pub fn write_last(&self, save: &Save) -> Result<PathBuf, SaveError> {
        self.write_automatic(LAST, &self.run_of(save))
    }

    /// Writes the save of the cluster that the user left by opening another one. Keeps the two
    /// earlier ones under other names.
    ///
    /// # Errors
    ///
    /// If there is no folder for it, or if the file can't be written.
    pub fn write_previous(&self, save: &Save) -> Result<PathBuf, SaveError> {
        for names in PREVIOUS.windows(2).rev() {
            if let [later, earlier] = names
                && let (Some(from), Some(to)) = (self.automatic(later), self.automatic(earlier))
            {
                // Without a file there is nothing to keep.
                let _ = fs::rename(from, to);
            }
        }
        self.write_automatic(PREVIOUS[0], &self.run_of(save))
    }

    /// Writes the automatic save of an unfinished task, and replaces the previous one. The name begins
    /// with [`UNFINISHED`].
    ///
    /// # Errors
    ///
    /// If there is no folder for it, or if the file can't be written.
    pub fn write_unfinished(&self, name: &str, save: &Save) -> Result<PathBuf, SaveError> {
        if is_unfinished(name) {
            self.write_automatic(name, &self.run_of(save))
        } else {
            Err(bad_name(name))
        }
    }

    /// Returns the automatic saves of unfinished tasks, ordered by name.
    fn unfinished(&self) -> Vec<(String, PathBuf)> {
        let last = self.last();
        let folder = last.as_deref().and_then(Path::parent);
        let files = folder.map_or_else(Vec::new, ron_files_in);
        let unfinished = files.into_iter().filter(|(name, _)| is_unfinished(name));
        unfinished.take(LISTED_MAX).collect()
    }

    /// Returns the path of an automatic save, whether it exists or not.
    #[doc(hidden)]
    pub fn automatic(&self, name: &str) -> Option<PathBuf> {
        let last = self.last()?;
        Some(last.with_file_name(format!("{name}.{EXTENSION}")))
    }

    #[doc(hidden)]
    pub fn write_automatic(&self, name: &str, run: &SavedRun) -> Result<PathBuf, SaveError> {
        let path = self.automatic(name).ok_or(SaveError::NoPlace)?;
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder).map_err(|source| SaveError::Write {
                path: path.clone(),
                source,
            })?;
        }
        write_text(&path, &self.text_of(run)?, Overwrite::Replace)
    }

    /// Writes a save with its past. Replaces only a file that is empty, or a save that can be read.
    ///
    /// # Errors
    ///
    /// Those of [`write()`].
    pub fn write_run(&self, path: &Path, run: &SavedRun, overwrite: Overwrite) -> Result<PathBuf, SaveError> {
        if overwrite == Overwrite::Replace
            && fs::symlink_metadata(path).is_ok_and(|file| file.is_file() && file.len() > 0)
            && let Err(error) = self.read(path)
        {
            let reason = format!(
                "it would replace a file that can't be read as a save. Choose another name ({error})"
            );
            return Err(SaveError::Write {
                path: path.to_owned(),
                source: io::Error::other(reason),
            });
        }
        write_text(path, &self.text_of(run)?, overwrite)
    }

    /// Like [`write()`], with the size limit of this shelf.
    ///
    /// # Errors
    ///
    /// Those of [`write()`].
    pub fn write(&self, path: &Path, save: &Save, overwrite: Overwrite) -> Result<PathBuf, SaveError> {
        write_text(
            path,
            &text_for(save, self.bytes_max, self.machine_vtable)?,
            overwrite,
        )
    }

    fn run_of(&self, save: &Save) -> SavedRun {
        with_machine(save.clone().into(), self.machine_vtable)
    }

    /// Returns the text of a run, if this shelf could read it again.
    fn text_of(&self, run: &SavedRun) -> Result<String, SaveError> {
        let is_own = self.machine_vtable.check_name(run.machine_vtable.name);
        is_own.map_err(|error| SaveError::Unsavable(error.to_string()))?;
        run.text(self.bytes_max)
    }

    fn read(&self, path: &Path) -> Result<SavedRun, SaveError> {
        let text = text_in(path, self.bytes_max)?;
        let run = SavedRun::parse_any(&text, &path.display().to_string(), self.machine_vtable)?;
        if self.last().as_deref() == Some(path)
            && let Some(solution) = last_task::solution_beside(path, &text)?
        {
            let solution = Some(Box::new(solution));
            return Ok(self.run_of(&Save { solution, ..run.save }));
        }
        Ok(run)
    }

    /// Returns the files in the shelf's folders that a plain name can mean, in the order of their priority.
    pub(crate) fn files_named(&self, name: &str) -> impl Iterator<Item = PathBuf> {
        let file = format!("{name}.{EXTENSION}");
        let paths = [
            self.folder.join(FOLDER).join(&file),
            self.folder.join(&file),
            self.folder.join(name),
        ];
        paths.into_iter().filter(|path| path.is_file())
    }

    /// Returns the names of the user's saves.
    fn own_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for Listed { name, origin, .. } in self.list() {
            let name = match &origin {
                Origin::Shipped | Origin::Previous(_) => continue,
                Origin::Recent(path) => name_of(path).map_or(name, str::to_owned),
                Origin::File(_) | Origin::Last(_) | Origin::Unfinished(_) => name,
            };
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// Returns the error for a name that no save has. `others` are further names that it can suggest.
    fn unknown(&self, name: &str, others: &[&str]) -> SaveError {
        let shipped: Vec<&str> = shipped_names().collect();
        let mut own = self.own_names();

        // The list lacks scripts and tasks, but they open by their names, too.
        let mut files = files_in(&self.folder.join(FOLDER));
        files.extend(files_in(&self.folder));
        let known = files.iter().map(|(name, _)| name).chain(&own).map(String::as_str);
        let near = nearest(name, known.chain(shipped.iter().chain(others).copied()));
        let mut hint = near.map_or_else(String::new, |near| format!(" Did you mean `{near}`?"));

        if own.len() > NAMED_MAX {
            own.truncate(NAMED_MAX);
            own.push("and more".to_owned());
        }
        if !own.is_empty() {
            hint = format!("{hint} Your saves: {}.", own.join(", "));
        }
        SaveError::Unknown {
            name: neutralised(name),
            hint: neutralised(&hint),
            shipped: shipped.join(", "),
        }
    }
}

/// Some systems write `ü` as one character, and others as two.
fn is_same_name(found: Option<&str>, name: &str) -> bool {
    found.is_some_and(|found| found.nfc().eq(name.nfc()))
}

/// Returns the name under which a file was saved.
fn name_of(path: &Path) -> Option<&str> {
    path.file_stem()?.to_str()
}

/// Returns the save with this name that is part of the program. Ignores all files.
#[doc(hidden)]
pub fn shipped(name: &str) -> Option<Result<Save, SaveError>> {
    shipped_text(name).map(|text| parse(text, name))
}

/// Returns the text of the save with this name that is part of the program.
#[doc(hidden)]
pub fn shipped_text(name: &str) -> Option<&'static str> {
    SCENES.text(name)
}

/// Returns the names of the saves that are part of the program.
#[doc(hidden)]
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    scenes::TEXTS.iter().map(|(name, _)| *name)
}

/// Calls [`Shelf::load`] for the current directory.
///
/// # Errors
///
/// Those of [`Shelf::load`].
pub fn load(name: &str) -> Result<Save, SaveError> {
    Shelf::here().load(name)
}

/// Calls [`Shelf::target`] for the current directory.
///
/// # Errors
///
/// Those of [`Shelf::target`].
pub fn resolve_target(name: &str) -> Result<PathBuf, SaveError> {
    Shelf::here().target(name)
}

/// Calls [`Shelf::list`] for the current directory.
pub fn list() -> Vec<Listed> {
    Shelf::here().list()
}

/// Calls [`Shelf::write_last`] for this user.
///
/// # Errors
///
/// Those of [`Shelf::write_last`].
pub fn write_last(save: &Save) -> Result<PathBuf, SaveError> {
    Shelf::here().write_last(save)
}

/// Returns the path of this user's automatic save, whether it exists or not. Returns `None` if the
/// environment defines no folder for it, or without the feature `cli`.
pub fn last_path() -> Option<PathBuf> {
    let folder = state_folder()?.join("raft-play");
    Some(folder.join(format!("{LAST}.{EXTENSION}")))
}

#[cfg(feature = "system")]
fn state_folder() -> Option<PathBuf> {
    use etcetera::BaseStrategy;
    let strategy = etcetera::choose_base_strategy().ok()?;
    Some(strategy.state_dir().unwrap_or_else(|| strategy.data_dir()))
}

#[cfg(not(feature = "system"))]
fn state_folder() -> Option<PathBuf> {
    None
}

/// Writes a save atomically, and returns its absolute path. A symbolic link with this name is
/// replaced, not followed.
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
/// Those of [`write()`].
pub fn write_text(path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, SaveError> {
    let failed = |source| SaveError::Write {
        path: path.to_owned(),
        source,
    };
    let path = std::path::absolute(path).map_err(failed)?;
    match place(&path, text, overwrite) {
        Ok(()) => Ok(path),
        Err(error) if error.kind() == ErrorKind::AlreadyExists && overwrite == Overwrite::Ask => {
            Err(SaveError::Exists { path })
        }
        Err(source) => Err(SaveError::Write { path, source }),
    }
}

fn place(path: &Path, text: &str, overwrite: Overwrite) -> io::Result<()> {
    let folder = path.parent().ok_or(ErrorKind::InvalidInput)?;
    let name = path.file_name().ok_or(ErrorKind::InvalidInput)?;
    put(&mut RealFolder::at(folder), name, text, overwrite)
}

/// Returns the text of a save, if it is within the limit.
fn text_in(path: &Path, bytes_max: u64) -> Result<String, SaveError> {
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

/// Returns the list entry of a file, or `None` if it is RON of another kind. A file has no title in
/// the list if it is large, or if there is no `room` left for reading it.
fn list_file(name: &str, path: &Path, origin: Origin, room: &mut u64) -> Option<Listed> {
    let length = fs::metadata(path).map_or(0, |file| file.len());
    if length > (*room).min(TITLED_MAX) {
        return Some(Listed {
            name: name.to_owned(),
            title: Ok(None),
            origin,
        });
    }
    *room -= length;
    let head = text_in(path, BYTES_MAX).and_then(|text| head_of(&text, &path.display().to_string()));
    let is_other = head.as_ref().is_ok_and(|header| header.nodes.is_none());
    (!is_other).then(|| Listed {
        name: name.to_owned(),
        title: head.map(|header| header.title.as_deref().map(neutralised)),
        origin,
    })
}

/// Returns the list entry of a file in another folder. Its name is its path.
fn list_elsewhere(path: &Path, room: &mut u64) -> Option<Listed> {
    list_file(path.to_str()?, path, Origin::Recent(path.to_owned()), room)
}

/// Returns the saves in a folder, ordered by name. Files with a name that `load` does not accept
/// are left out.
fn files_in(folder: &Path) -> Vec<(String, PathBuf)> {
    let files = ron_files_in(folder).into_iter();
    let files = files.filter(|(name, path)| is_slug(name) && !is_automatic(name) && path.is_file());
    files.take(LISTED_MAX).collect()
}

/// Returns all entries of a folder that end with `.ron`, ordered by name.
fn ron_files_in(folder: &Path) -> Vec<(String, PathBuf)> {
    let entries = fs::read_dir(folder).into_iter().flatten().filter_map(Result::ok);
    let named = entries.filter_map(|entry| {
        let path = entry.path();
        let is_ron = path.extension().is_some_and(|extension| extension == EXTENSION);
        let name = path.file_stem()?.to_str()?.to_owned();
        is_ron.then_some((name, path))
    });
    let mut files: Vec<_> = named.collect();
    files.sort();
    files
}

/// True for the names of the saves that the program writes on its own.
fn is_automatic(name: &str) -> bool {
    [LAST, SPARE].contains(&name) || PREVIOUS.contains(&name) || is_unfinished(name)
}

/// True for the names of the history after `previous`, such as `previous-12`.
fn is_earlier_work(name: &str) -> bool {
    let number = name.strip_prefix("previous-");
    number.is_some_and(|number| number.parse::<u8>().is_ok())
}

fn is_unfinished(name: &str) -> bool {
    name.starts_with(UNFINISHED) && !is_path(name)
}

/// True if the text is a path, not a plain name.
pub(crate) fn is_path(name: &str) -> bool {
    let has_extension = Path::new(name)
        .extension()
        .is_some_and(|extension| extension == EXTENSION);
    name.contains('/') || name.contains(std::path::MAIN_SEPARATOR) || has_extension
}

fn is_slug(name: &str) -> bool {
    let is_plain = |sign: char| sign.is_alphanumeric() || is_combining_mark(sign) || "-_. ".contains(sign);
    let has_plain_ends = !name.starts_with(['.', ' ']) && !name.ends_with(' ');
    !name.is_empty() && name.nfc().count() <= NAME_MAX && has_plain_ends && name.chars().all(is_plain)
}

fn bad_name(name: &str) -> SaveError {
    SaveError::Name {
        name: neutralised(name),
    }
}
