//! The automatic saves: their names, their folder, and how they are replaced.

use std::fs;
use std::path::PathBuf;

use super::{EXTENSION, Overwrite, SaveFolders, is_path, write_text};
use crate::save::{SaveError, SavedRun};

/// Name of the automatic save.
pub const LAST: &str = "last";
/// Name of the automatic save while `last` can't be read, and so must not be replaced.
pub const SPARE: &str = "last-spare";
/// Names of the automatic saves of clusters that the user left by opening another one. The latest
/// is the first.
pub const PREVIOUS: [&str; 3] = ["previous", "previous-2", "previous-3"];
/// Beginning of the names under which unfinished tasks are saved automatically.
pub const UNFINISHED: &str = "unfinished-";

impl SaveFolders {
    /// Returns the file of an older automatic save such as `previous-12`, if it exists.
    pub(super) fn find_history_file(&self, name: &str) -> Option<PathBuf> {
        if !is_history_name(name) {
            return None;
        }
        self.automatic(name).filter(|path| path.is_file())
    }

    /// Returns the path of the automatic save `last`, whether it exists or not.
    pub(in crate::save) fn last_autosave_path(&self) -> Option<PathBuf> {
        let default_path = self.last.as_ref()?;
        let Some(machine_name) = self.machine_vtable.name() else {
            return Some(default_path.clone());
        };

        // A state machine can't open the saves of another, so each gets a separate folder.
        let folder_name = machine_name.replace(|character: char| !character.is_alphanumeric(), "-");
        let folder = default_path.with_file_name("machines").join(folder_name);
        Some(folder.join(default_path.file_name()?))
    }

    /// Returns the path of the automatic save with this name, whether it exists or not. Returns
    /// `None` if there is no folder for automatic saves.
    pub fn automatic(&self, name: &str) -> Option<PathBuf> {
        let last_path = self.last_autosave_path()?;
        Some(last_path.with_file_name(format!("{name}.{EXTENSION}")))
    }

    /// Replaces the automatic save with this name. Creates its folder if it is missing.
    pub fn write_automatic(&self, name: &str, run: &SavedRun) -> Result<PathBuf, SaveError> {
        let path = self.automatic(name).ok_or(SaveError::NoPlace)?;
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder).map_err(|source| SaveError::Write {
                path: path.clone(),
                source,
            })?;
        }
        write_text(&path, &self.render_run(run)?, Overwrite::Replace)
    }
}

/// Returns the path of this user's automatic save, whether it exists or not. Returns `None` if the
/// environment defines no folder for it, or without the feature `cli`.
pub fn last_path() -> Option<PathBuf> {
    let folder = user_state_folder()?.join("raft-play");
    Some(folder.join(format!("{LAST}.{EXTENSION}")))
}

/// Returns the user's folder for application state, or the data folder on systems without one.
#[cfg(feature = "system")]
fn user_state_folder() -> Option<PathBuf> {
    use etcetera::BaseStrategy;
    let strategy = etcetera::choose_base_strategy().ok()?;
    Some(strategy.state_dir().unwrap_or_else(|| strategy.data_dir()))
}

#[cfg(not(feature = "system"))]
fn user_state_folder() -> Option<PathBuf> {
    None
}

/// True for the names of the automatic saves, such as `last` and `previous`.
pub(super) fn is_automatic(name: &str) -> bool {
    [LAST, SPARE].contains(&name) || PREVIOUS.contains(&name) || is_unfinished_task_name(name)
}

/// True for the numbered names in the history of automatic saves, such as `previous-12`.
pub(super) fn is_history_name(name: &str) -> bool {
    let number = name.strip_prefix("previous-");
    number.is_some_and(|number| number.parse::<u8>().is_ok())
}

pub(super) fn is_unfinished_task_name(name: &str) -> bool {
    name.starts_with(UNFINISHED) && !is_path(name)
}
