//! The history of the user's work: `last`, and `previous`, `previous-2` and so on, the latest first.
//!
//! An automatic save replaces only the version that it continues, and saves without work. Other work in
//! `last` moves into the history. The first line of each save is a comment with its label, so that
//! none of this reads a whole save.
//!
//! A version is named by the hash of its text. So two windows need no identity, and never replace each
//! other's work.

use std::any::Any;

use raft_play_files::__private::{machine_of, parse_run};
use raft_play_files::digest::digest;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::shelf::{LAST, PREVIOUS, SPARE};
use raft_play_files::save::{SavedRun, ron_options};
use serde::{Deserialize, Serialize};

use super::host::Store;
use crate::state::view::OpenRow;

/// Maximum number of automatic saves, besides `last`.
pub(crate) const PIECES_MAX: usize = 100;
/// Number of bytes that are read to find a label.
const LABEL_BYTES: usize = 4 << 10;
/// Number of characters of a title that a label keeps.
const TITLE_CHARS: usize = 100;
const LABEL_START: &str = "// kept: ";

/// The place where a host stores automatic saves, by name.
pub trait Slots: Send + Sync {
    /// Returns the size of a save in bytes, or `None` if it does not exist.
    fn size(&self, name: &str) -> Option<u64>;

    /// Returns up to `most` bytes from the beginning of a save.
    fn read(&self, name: &str, most: usize) -> Option<String>;

    /// Replaces a save atomically.
    fn write(&self, name: &str, text: &str) -> Result<(), String>;

    /// Gives a save a name that is free.
    fn rename(&self, from: &str, to: &str) -> Result<(), String>;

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

    /// Runs a job, if possible while the screen goes on.
    fn spawn(&self, job: Box<dyn FnOnce() + Send>) {
        job();
    }

    /// Returns the user's own saves for use in a job, or `None` if jobs stop the screen anyway.
    fn store(&self) -> Option<Box<dyn Store + Send>> {
        None
    }
}

/// The hash of a save's text. It names one version of a piece of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Version")]
pub(crate) struct SaveHash(u64);

impl SaveHash {
    #[expect(clippy::cast_possible_truncation, reason = "half of the hash is enough")]
    pub(crate) fn of(text: &str) -> Self {
        Self(digest(text) as u64)
    }
}

/// The description of a save in the history.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename = "Label")]
struct SaveMetadata {
    /// `None` if the user has only watched.
    work: Option<SaveHash>,
    date: String,
    title: String,
    summary: String,
}

/// A run to save.
pub(crate) struct RunToSave {
    pub(crate) run: SavedRun,
    pub(crate) title: String,
    pub(crate) summary: String,
    /// False if the user has only watched.
    pub(crate) is_work: bool,
    /// The version that it replaces.
    pub(crate) continues: Option<SaveHash>,
}

/// The place of a saved run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SaveReceipt {
    /// `None` if it was not saved, because it has no work and `last` has.
    pub(crate) name: Option<&'static str>,
    pub(crate) version: Option<SaveHash>,
}

/// Returns the name of a place in the history, from 0.
fn name_of(place: usize) -> String {
    match place {
        0 => PREVIOUS[0].to_owned(),
        place => format!("{}-{}", PREVIOUS[0], place + 1),
    }
}

impl dyn Slots {
    fn label(&self, name: &str) -> Option<SaveMetadata> {
        let head = self.read(name, LABEL_BYTES)?;
        ron_options()
            .from_str(head.lines().next()?.strip_prefix(LABEL_START)?)
            .ok()
    }

    /// Returns the version of the work in an automatic save. `None` for any other name.
    pub(crate) fn version(&self, name: &str) -> Option<SaveHash> {
        let is_automatic =
            [LAST, SPARE].contains(&name) || (0..PIECES_MAX).any(|place| name_of(place) == name);
        is_automatic.then(|| self.label(name))??.work
    }

    /// Returns the names in the history, the latest first. It is one too long while a save is written.
    fn names(&self) -> impl Iterator<Item = String> {
        (0..=PIECES_MAX)
            .map(name_of)
            .filter(|name| self.size(name).is_some())
    }

    /// Returns the name that this version has in the history.
    pub(crate) fn find(&self, version: SaveHash) -> Option<String> {
        self.names()
            .find(|name| self.label(name).is_some_and(|label| label.work == Some(version)))
    }

    /// True if this version is saved.
    pub(crate) fn has(&self, version: SaveHash) -> bool {
        [LAST, SPARE]
            .iter()
            .any(|name| self.version(name) == Some(version))
            || self.find(version).is_some()
    }

    /// Returns a row for `last` and for each piece of work.
    pub(crate) fn rows(&self) -> Vec<OpenRow> {
        let last = [LAST, SPARE].into_iter().filter(|name| self.size(name).is_some());
        let row = |name: String| {
            let (title, origin) = match self.label(&name) {
                Some(SaveMetadata {
                    title, summary, date, ..
                }) if title.is_empty() => (summary, date),
                Some(SaveMetadata {
                    title, summary, date, ..
                }) => (format!("{title}: {summary}"), date),
                None => (String::new(), "earlier release".to_owned()),
            };
            OpenRow {
                name,
                title: neutralised(&title),
                origin: neutralised(&origin),
            }
        };
        last.map(str::to_owned).chain(self.names()).map(row).collect()
    }

    /// Saves a run as `last`. If that fails, the history is as before.
    pub(crate) fn keep(&self, to_save: &RunToSave) -> Result<SaveReceipt, String> {
        let body = to_save
            .run
            .text(self.limits().0.saturating_sub(LABEL_BYTES as u64))
            .map_err(|error| error.to_string())?;
        let label = SaveMetadata {
            work: to_save.is_work.then(|| SaveHash::of(&body)),
            date: self.date(),
            title: to_save.title.chars().take(TITLE_CHARS).collect(),
            summary: to_save.summary.clone(),
        };
        let line = ron_options()
            .to_string(&label)
            .map_err(|error| error.to_string())?;
        let _lock = self.lock();
        let (name, has_other_work) = match self.has_other_work(LAST, to_save) {
            Some(has_other_work) => (LAST, has_other_work),
            // A save that can't be read stays where its own program looks for it.
            None => (SPARE, self.has_other_work(SPARE, to_save).unwrap_or(true)),
        };
        if has_other_work && !to_save.is_work {
            return Ok(SaveReceipt {
                name: None,
                version: None,
            });
        }
        let is_moved = has_other_work && self.version(name).is_none_or(|other| self.find(other).is_none());
        if is_moved {
            self.tidy();
            self.move_to_front(name)?;
        }
        let written = self.write(name, &format!("{LABEL_START}{line}\n{body}"));
        if written.is_err() && is_moved {
            // If this fails too, the other work is still in the history.
            let _ = self.rename(&name_of(0), name);
        }
        let replaced = to_save
            .continues
            .filter(|_| written.is_ok())
            .and_then(|version| self.find(version));
        if let Some(replaced) = &replaced {
            self.remove(replaced);
        }
        if is_moved || replaced.is_some() {
            self.tidy();
        }
        written.map(|()| SaveReceipt {
            name: Some(name),
            version: label.work,
        })
    }

    /// Returns whether a save has work besides the version that a piece continues, or `None` if it can't be read.
    fn has_other_work(&self, name: &str, to_save: &RunToSave) -> Option<bool> {
        if self.size(name).is_none() {
            return Some(false);
        }
        let text = match self.label(name) {
            Some(label) if label.work.is_some() && label.work == to_save.continues => return Some(false),
            _ => self.read(name, usize::try_from(self.limits().0).unwrap_or(usize::MAX))?,
        };
        let run = parse_run(&text, name, machine_of(&to_save.run)).ok()?;
        let has_marks = run.past.as_ref().is_some_and(|past| !past.bookmarks.is_empty());
        let has_work = !run.is_unchanged() || has_marks || run.save.solution.is_some();
        Some(self.label(name).map_or(has_work, |label| label.work.is_some()))
    }

    /// Makes a version that is saved already the one named `previous`.
    pub(crate) fn promote(&self, version: SaveHash) -> Result<(), String> {
        let _lock = self.lock();
        self.tidy();
        let promoted = match self.find(version) {
            Some(name) if name == name_of(0) => return Ok(()),
            Some(name) => {
                // The last place is free, and the others move towards it.
                let aside = name_of(PIECES_MAX);
                self.rename(&name, &aside)
                    .and_then(|()| self.move_to_front(&aside))
            }
            None => {
                let last = [LAST, SPARE]
                    .into_iter()
                    .find(|name| self.version(name) == Some(version));
                let text = last
                    .and_then(|name| self.read(name, usize::MAX))
                    .ok_or("its save is gone")?;
                self.free_front().and_then(|()| self.write(&name_of(0), &text))
            }
        };
        self.tidy();
        promoted
    }

    fn move_to_front(&self, name: &str) -> Result<(), String> {
        self.free_front()?;
        self.rename(name, &name_of(0))
    }

    /// Moves the saves back by one place, up to the first free one. Each step leaves all saves complete.
    fn free_front(&self) -> Result<(), String> {
        let free = (0..PIECES_MAX).find(|place| self.size(&name_of(*place)).is_none());
        (0..free.unwrap_or(PIECES_MAX))
            .rev()
            .try_for_each(|place| self.rename(&name_of(place), &name_of(place + 1)))
    }

    /// Closes the gaps, and deletes the oldest saves beyond the limits. The latest one always stays.
    fn tidy(&self) {
        let mut bytes = 0;
        for (place, name) in self.names().collect::<Vec<_>>().into_iter().enumerate() {
            bytes += self.size(&name).unwrap_or_default();
            if place >= PIECES_MAX || place > 0 && bytes > self.limits().1 {
                self.remove(&name);
            } else if name != name_of(place) && self.rename(&name, &name_of(place)).is_err() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests;
