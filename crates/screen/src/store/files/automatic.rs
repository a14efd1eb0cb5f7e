//! The automatic saves that [`ScreenFiles`] writes itself. They never replace other work, or a save that
//! can't be read.

use std::path::PathBuf;

use raft_play_files::save::SavedRun;
use raft_play_files::save::folders::{LAST, PREVIOUS, SPARE};

use super::ScreenFiles;
use crate::store::error::FileError;

/// One of the names `previous`, `previous-2` and `previous-3`, with its content.
struct PreviousSlot {
    name: &'static str,
    /// `None` if the name is free.
    run: Option<SavedRun>,
}

impl PreviousSlot {
    /// True if this slot is free, or holds nothing that `new_run` lacks.
    fn is_replaceable_by(&self, new_run: &SavedRun) -> bool {
        self.run.as_ref().is_none_or(|stored| new_run.contains(stored))
    }
}

impl ScreenFiles {
    /// Returns the name for saving the current run, and the run that is stored under it. The name is
    /// `last`, or its spare if `last` can't be read.
    pub(super) fn load_last_or_spare_slot(&self) -> Result<(&'static str, Option<SavedRun>), FileError> {
        if let Ok(run) = self.store.load_automatic(LAST).transpose() {
            return Ok((LAST, run));
        }

        let run = self.store.load_automatic(SPARE).transpose()?;
        Ok((SPARE, run))
    }

    /// Stores a run as `last`. Other work that is stored there, for example by another window, becomes
    /// `previous`.
    pub(super) fn store_as_last_keeping_other_work(&mut self, run: &SavedRun) -> Result<PathBuf, FileError> {
        self.autosave_task_solution(run)?;

        let (name, stored_run) = self.load_last_or_spare_slot()?;
        if let Some(stored_run) = stored_run {
            let is_other_work = !stored_run.is_unchanged() && !run.contains(&stored_run);
            if is_other_work && !self.is_in_previous_slots(&stored_run) {
                self.store_previous(&stored_run)?;
            }
        }

        self.write_automatic_save(name, run)
    }

    /// True if one of the `previous` saves contains `run`.
    fn is_in_previous_slots(&self, run: &SavedRun) -> bool {
        let slots = self.load_previous_slots();
        let mut stored_runs = slots.iter().filter_map(|slot| slot.run.as_ref());
        stored_runs.any(|stored| stored.contains(run))
    }

    /// Stores a run as `previous`, and shifts the earlier runs back to make room.
    pub(super) fn store_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        // The shift ends at the first slot that is not needed. If all are, the oldest run is dropped.
        let mut slots = self.load_previous_slots();
        if let Some(index) = slots.iter().position(|slot| slot.is_replaceable_by(run)) {
            slots.truncate(index + 1);
        }

        // Start at the back, so that each run is copied before it is overwritten.
        for index in (1..slots.len()).rev() {
            if let Some(newer_run) = &slots[index - 1].run {
                self.write_automatic_save(slots[index].name, newer_run)?;
            }
        }

        let front = slots
            .first()
            .ok_or(FileError::Unreadable("the saves named `previous`"))?;
        self.write_automatic_save(front.name, run)?;
        Ok(())
    }

    fn write_automatic_save(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, FileError> {
        self.store.save_automatic(name, run).map_err(FileError::from)
    }

    /// Returns the slots for previous runs, the latest first. Saves that can't be read are left out, so
    /// that they are never replaced.
    fn load_previous_slots(&self) -> Vec<PreviousSlot> {
        let mut slots = Vec::new();
        for name in PREVIOUS {
            if let Ok(run) = self.store.load_automatic(name).transpose() {
                slots.push(PreviousSlot { name, run });
            }
        }
        slots
    }

    /// Saves the solution of the current task under the task's name, so that other clusters can't
    /// replace it. Other attempts at the same task are kept, too.
    pub(super) fn autosave_task_solution(&mut self, run: &SavedRun) -> Result<(), FileError> {
        let (Some(homework), Some(solution)) = (&mut self.task, run.save.solution.as_deref()) else {
            return Ok(());
        };
        if run.is_unchanged() && !homework.has_answers() {
            return Ok(());
        }

        // Use the first name that is free or holds this attempt. If all are taken, use the last one.
        let mut chosen_name = None;
        for name in homework.autosave_names() {
            let Ok(stored_run) = self.store.load_automatic(&name).transpose() else {
                // A save that can't be read is never replaced.
                continue;
            };
            chosen_name = Some(name);

            let is_free_or_same_attempt = stored_run
                .is_none_or(|stored| stored.save.solution.as_deref() == homework.saved_solution.as_ref());
            if is_free_or_same_attempt {
                break;
            }
        }

        let name = chosen_name.ok_or(FileError::Unreadable("the saves of this task"))?;
        self.store.save_automatic(&name, run)?;
        homework.saved_solution = Some(solution.clone());
        Ok(())
    }
}
