//! The history of the user's work: `last`, and `previous`, `previous-2` and so on, the latest first.
//!
//! An automatic save replaces only the version that it continues, and saves without work. Other work
//! in `last` moves into the history. The first line of each save is a comment with its metadata, so
//! that listing and searching the history don't read whole saves.
//!
//! A version is identified by the hash of its text. So two windows need no IDs, and never replace
//! each other's work.

use std::any::Any;

use raft_play_files::digest::digest;
use raft_play_files::save::folders::{LAST, PREVIOUS, SPARE};
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::{SaveError, SavedRun, ron_options};
use serde::{Deserialize, Serialize};

use super::host::{Store, StoreError};
use crate::state::view::OpenRow;

/// Maximum number of automatic saves, besides `last`.
pub(crate) const PIECES_MAX: usize = 100;
/// Number of bytes at the start of a save that are read to find its metadata.
const METADATA_BYTES: usize = 4 << 10;
/// Number of characters of a title that the metadata keeps.
const TITLE_CHARS: usize = 100;
const METADATA_PREFIX: &str = "// kept: ";

/// The place where a host stores automatic saves, by name.
pub trait Slots: Send + Sync {
    /// Returns the size of a save in bytes, or `None` if it does not exist.
    fn size(&self, name: &str) -> Option<u64>;

    /// Returns up to `max_bytes` bytes from the beginning of a save.
    fn read(&self, name: &str, max_bytes: usize) -> Option<String>;

    /// Replaces a save atomically.
    fn write(&self, name: &str, text: &str) -> Result<(), StoreError>;

    /// Renames a save. The name `to` must be free.
    fn rename(&self, from: &str, to: &str) -> Result<(), StoreError>;

    /// Deletes a save.
    fn remove(&self, name: &str);

    /// Returns the maximum sizes of one save and of the whole history, in bytes.
    fn limits(&self) -> (u64, u64);

    /// Returns the local date and time, as in `2026-12-26 09:41`.
    fn date(&self) -> String;

    /// Keeps other windows from changing the history until the result is dropped.
    fn lock(&self) -> Option<Box<dyn Any>> {
        None
    }

    /// Runs a job, in the background if the host can do that.
    fn spawn(&self, job: Box<dyn FnOnce() + Send>) {
        job();
    }

    /// Returns the store of the user's named saves, for use in a job. Returns `None` if jobs block the
    /// screen anyway.
    fn store(&self) -> Option<Box<dyn Store + Send>> {
        None
    }
}

/// The hash of a save's text. It identifies one version of the user's work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Version")]
pub(crate) struct SaveHash(u64);

impl SaveHash {
    #[expect(clippy::cast_possible_truncation, reason = "half of the hash is enough")]
    pub(crate) fn from_text(text: &str) -> Self {
        Self(digest(text) as u64)
    }
}

/// The description of a save in the history.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename = "Label")]
struct SaveMetadata {
    /// The version of the work, or `None` if the user has only watched.
    work: Option<SaveHash>,
    date: String,
    title: String,
    summary: String,
}

/// A run to save automatically, with the data for its metadata.
pub(crate) struct RunToSave {
    pub(crate) run: SavedRun,
    pub(crate) title: String,
    pub(crate) summary: String,
    /// False if the user has only watched.
    pub(crate) is_work: bool,
    /// The earlier version of the same work, which this save replaces.
    pub(crate) continued_version: Option<SaveHash>,
}

/// Where a run was saved.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SaveReceipt {
    /// `None` if the run was not saved, because it has no work and would replace a save with work.
    pub(crate) name: Option<&'static str>,
    /// `None` if the run has no work.
    pub(crate) version: Option<SaveHash>,
}

/// Returns the name of the save at an index of the history: `previous` for 0, `previous-2` for 1.
fn history_name(index: usize) -> String {
    if index == 0 {
        PREVIOUS[0].to_owned()
    } else {
        format!("{}-{}", PREVIOUS[0], index + 1)
    }
}

impl dyn Slots {
    /// Parses the comment in the first line of a save, `// kept: (…)`, without reading the rest.
    fn read_metadata(&self, name: &str) -> Option<SaveMetadata> {
        let head = self.read(name, METADATA_BYTES)?;
        let metadata_text = head.lines().next()?.strip_prefix(METADATA_PREFIX)?;
        ron_options().from_str(metadata_text).ok()
    }

    /// Returns the version of the work in an automatic save. Returns `None` if the save has no work,
    /// or if `name` is not that of an automatic save.
    pub(crate) fn read_work_version(&self, name: &str) -> Option<SaveHash> {
        let is_automatic =
            [LAST, SPARE].contains(&name) || (0..PIECES_MAX).any(|index| history_name(index) == name);
        if !is_automatic {
            return None;
        }

        self.read_metadata(name)?.work
    }

    /// Returns the names of the saves in the history, the latest first. While a save is being written,
    /// the history can exceed its limit by one.
    fn existing_history_names(&self) -> impl Iterator<Item = String> {
        (0..=PIECES_MAX)
            .map(history_name)
            .filter(|name| self.save_exists(name))
    }

    fn save_exists(&self, name: &str) -> bool {
        self.size(name).is_some()
    }

    /// Returns the name under which `version` is stored in the history. `last` is not searched.
    pub(crate) fn find_version_in_history(&self, version: SaveHash) -> Option<String> {
        self.existing_history_names().find(|name| {
            let metadata = self.read_metadata(name);
            metadata.is_some_and(|metadata| metadata.work == Some(version))
        })
    }

    /// Returns `last` or its spare, whichever holds `version`.
    fn find_last_with_version(&self, version: SaveHash) -> Option<&'static str> {
        [LAST, SPARE]
            .into_iter()
            .find(|name| self.read_work_version(name) == Some(version))
    }

    /// True if `version` is in any automatic save.
    pub(crate) fn has_version(&self, version: SaveHash) -> bool {
        self.find_last_with_version(version).is_some() || self.find_version_in_history(version).is_some()
    }

    /// Returns a row for each automatic save: `last` first, then the history.
    pub(crate) fn list_autosaves_as_open_dialog_rows(&self) -> Vec<OpenRow> {
        let mut rows = Vec::new();
        for name in [LAST, SPARE] {
            if self.save_exists(name) {
                rows.push(self.build_open_row(name.to_owned()));
            }
        }
        for name in self.existing_history_names() {
            rows.push(self.build_open_row(name));
        }
        rows
    }

    /// Describes an automatic save for the list of saves, with its title, its summary and its date.
    fn build_open_row(&self, name: String) -> OpenRow {
        let Some(metadata) = self.read_metadata(&name) else {
            return OpenRow {
                name,
                title: String::new(),
                origin: "earlier release".to_owned(),
            };
        };

        let title = if metadata.title.is_empty() {
            metadata.summary
        } else {
            format!("{}: {}", metadata.title, metadata.summary)
        };
        OpenRow {
            name,
            title: neutralised(&title),
            origin: neutralised(&metadata.date),
        }
    }

    /// Saves a run as `last`. Other work in `last` moves into the history. If saving fails, the
    /// history is as before.
    pub(crate) fn save_as_last(&self, to_save: &RunToSave) -> Result<SaveReceipt, StoreError> {
        let (text, version) = self.serialize_with_metadata(to_save)?;
        let _lock = self.lock();

        // A `last` that can't be read must stay where the program that wrote it looks for it.
        let (name, has_other_work) = match self.has_other_work(LAST, to_save) {
            Some(has_other_work) => (LAST, has_other_work),
            None => (SPARE, self.has_other_work(SPARE, to_save).unwrap_or(true)),
        };

        // A run that the user has only watched never displaces work.
        if has_other_work && !to_save.is_work {
            return Ok(SaveReceipt {
                name: None,
                version: None,
            });
        }

        let moves_other_work = has_other_work && !self.has_copy_in_history(name);
        if moves_other_work {
            self.compact_and_prune_history();
            self.move_to_front(name)?;
        }

        if let Err(error) = self.write(name, &text) {
            if moves_other_work {
                // Undo the move. If this fails too, the other work is still in the history.
                let _ = self.rename(&history_name(0), name);
                self.compact_and_prune_history();
            }
            return Err(error);
        }

        // The new save supersedes the version that it continues.
        let superseded_name = to_save
            .continued_version
            .and_then(|version| self.find_version_in_history(version));
        if let Some(superseded_name) = &superseded_name {
            self.remove(superseded_name);
        }
        if moves_other_work || superseded_name.is_some() {
            self.compact_and_prune_history();
        }

        Ok(SaveReceipt {
            name: Some(name),
            version,
        })
    }

    /// Returns the text of a save, with the metadata in its first line, and the version of its work.
    fn serialize_with_metadata(&self, to_save: &RunToSave) -> Result<(String, Option<SaveHash>), StoreError> {
        let (max_save_bytes, _) = self.limits();
        let max_body_bytes = max_save_bytes.saturating_sub(METADATA_BYTES as u64);
        let body = to_save.run.text(max_body_bytes)?;

        let metadata = SaveMetadata {
            work: to_save.is_work.then(|| SaveHash::from_text(&body)),
            date: self.date(),
            title: to_save.title.chars().take(TITLE_CHARS).collect(),
            summary: to_save.summary.clone(),
        };
        let metadata_text = ron_options()
            .to_string(&metadata)
            .map_err(|error| SaveError::Unsavable(error.to_string()))?;

        Ok((format!("{METADATA_PREFIX}{metadata_text}\n{body}"), metadata.work))
    }

    /// True if the history also has the version of the work that is in the save `name`.
    fn has_copy_in_history(&self, name: &str) -> bool {
        self.read_work_version(name)
            .is_some_and(|version| self.find_version_in_history(version).is_some())
    }

    /// Returns whether the save `name` has work other than the version that `to_save` continues.
    /// Returns `None` if that save can't be read.
    fn has_other_work(&self, name: &str, to_save: &RunToSave) -> Option<bool> {
        if !self.save_exists(name) {
            return Some(false);
        }
        let stored_version = self.read_metadata(name).and_then(|metadata| metadata.work);
        if stored_version.is_some() && stored_version == to_save.continued_version {
            return Some(false);
        }

        // Parse the whole save even if it has metadata, to find out whether this program can read it.
        let (max_save_bytes, _) = self.limits();
        let text = self.read(name, usize::try_from(max_save_bytes).unwrap_or(usize::MAX))?;
        let run = SavedRun::parse(&text, name, to_save.run.machine_vtable()).ok()?;
        if let Some(metadata) = self.read_metadata(name) {
            return Some(metadata.work.is_some());
        }

        // A save of an earlier release has no metadata, so its content decides.
        let has_bookmarks = run.past.as_ref().is_some_and(|past| !past.bookmarks.is_empty());
        Some(!run.is_unchanged() || has_bookmarks || run.save.solution.is_some())
    }

    /// Makes a version that is already saved the first one of the history, which is named `previous`.
    pub(crate) fn move_version_to_front_of_history(&self, version: SaveHash) -> Result<(), StoreError> {
        let _lock = self.lock();
        self.compact_and_prune_history();

        let result = match self.find_version_in_history(version) {
            Some(name) if name == history_name(0) => return Ok(()),
            Some(name) => {
                // Park the save behind the history, so that the newer ones can shift into its gap.
                let parking_name = history_name(PIECES_MAX);
                self.rename(&name, &parking_name)
                    .and_then(|()| self.move_to_front(&parking_name))
            }
            None => {
                // The version is only in `last`, which stays. The history gets a copy.
                let text = self
                    .find_last_with_version(version)
                    .and_then(|name| self.read(name, usize::MAX))
                    .ok_or(StoreError::Gone)?;
                self.make_room_at_front()
                    .and_then(|()| self.write(&history_name(0), &text))
            }
        };

        self.compact_and_prune_history();
        result
    }

    /// Renames a save to `previous`, after shifting the history to make room.
    fn move_to_front(&self, name: &str) -> Result<(), StoreError> {
        self.make_room_at_front()?;
        self.rename(name, &history_name(0))
    }

    /// Frees the name `previous`, by shifting each save before the first gap back by one.
    fn make_room_at_front(&self) -> Result<(), StoreError> {
        let first_gap = (0..PIECES_MAX)
            .find(|&index| !self.save_exists(&history_name(index)))
            .unwrap_or(PIECES_MAX);

        // Start at the gap, so that no rename overwrites a save, and an interruption loses none.
        for index in (0..first_gap).rev() {
            self.rename(&history_name(index), &history_name(index + 1))?;
        }
        Ok(())
    }

    /// Closes the gaps in the history, and deletes the oldest saves that exceed its limits. The latest
    /// save always stays.
    fn compact_and_prune_history(&self) {
        // Collect the names first, because the loop renames the saves.
        let names: Vec<String> = self.existing_history_names().collect();
        let (_, max_total_bytes) = self.limits();

        let mut total_bytes = 0;
        for (index, name) in names.iter().enumerate() {
            total_bytes += self.size(name).unwrap_or_default();
            let is_over_count = index >= PIECES_MAX;
            let is_over_size = index > 0 && total_bytes > max_total_bytes;

            if is_over_count || is_over_size {
                self.remove(name);
            } else if *name != history_name(index) {
                let Ok(()) = self.rename(name, &history_name(index)) else {
                    return;
                };
            }
        }
    }
}

#[cfg(test)]
mod tests;
