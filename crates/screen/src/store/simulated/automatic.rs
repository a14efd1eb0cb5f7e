//! Which automatic save a run may replace. None replaces other work, or a save that can't be read.

use std::path::PathBuf;

use raft_play_files::save::SavedRun;
use raft_play_files::save::shelf::{LAST, PREVIOUS, SPARE};

use super::{Desk, Store};
use crate::store::error::FileError;

impl<S: Store> Desk<S> {
    /// Returns the name under which the current run is saved, and what is stored there now.
    pub(super) fn last(&self) -> Result<(&'static str, Option<SavedRun>), FileError> {
        let stored = |name| self.store.load_automatic(name).transpose().map(|run| (name, run));
        stored(LAST).or_else(|_| stored(SPARE)).map_err(FileError::Host)
    }

    /// Stores a run as `last`. Other work that is stored there, for example by another window, becomes
    /// `previous`.
    pub(super) fn store_last(&mut self, run: &SavedRun) -> Result<PathBuf, FileError> {
        self.store_unfinished(run)?;
        let (name, stored) = self.last()?;
        if let Some(stored) = stored.filter(|stored| !stored.is_unchanged() && !run.contains(stored))
            && !self
                .earlier_runs()
                .iter()
                .filter_map(|(_, run)| run.as_ref())
                .any(|kept| kept.contains(&stored))
        {
            self.store_previous(&stored)?;
        }
        self.replace_automatic(name, run)
    }

    /// Stores a run as `previous`. The earlier ones move on, up to one that is not needed any more, or
    /// else the oldest.
    pub(super) fn store_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        let mut places = self.earlier_runs();
        let free = places
            .iter()
            .position(|(_, stored)| stored.as_ref().is_none_or(|stored| run.contains(stored)));
        places.truncate(free.map_or(PREVIOUS.len(), |free| free + 1));
        for pair in places.windows(2).rev() {
            if let [(_, Some(later)), (name, _)] = pair {
                self.replace_automatic(name, later)?;
            }
        }
        let (name, _) = places
            .first()
            .ok_or(FileError::Unreadable("the saves named `previous`"))?;
        self.replace_automatic(name, run).map(drop)
    }

    fn replace_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, FileError> {
        self.store.save_automatic(name, run).map_err(FileError::Host)
    }

    /// Returns the names for previous runs that are free or can be read, with their contents.
    fn earlier_runs(&self) -> Vec<(&'static str, Option<SavedRun>)> {
        let stored = |name| Some((name, self.store.load_automatic(name).transpose().ok()?));
        PREVIOUS.into_iter().filter_map(stored).collect()
    }

    /// Saves the current task under its own name, so that other clusters can't replace it. Other
    /// solutions of the same task are kept, too.
    pub(super) fn store_unfinished(&mut self, run: &SavedRun) -> Result<(), FileError> {
        let (Some(homework), Some(solution)) = (&mut self.task, run.save.solution.as_deref()) else {
            return Ok(());
        };
        if run.is_unchanged() && !homework.has_answers() {
            return Ok(());
        }
        let mut chosen = None;
        // If all names are taken, the last attempt is replaced.
        for name in homework.names() {
            let Ok(other) = self.store.load_automatic(&name).transpose() else {
                continue;
            };
            chosen = Some(name);
            if other.is_none_or(|other| other.save.solution.as_deref() == homework.saved.as_ref()) {
                break;
            }
        }

        let name = chosen.ok_or(FileError::Unreadable("the saves of this task"))?;
        self.store.save_automatic(&name, run).map_err(FileError::Host)?;
        homework.saved = Some(solution.clone());
        Ok(())
    }
}
