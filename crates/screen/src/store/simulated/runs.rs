//! Turns a saved run into the current cluster, and back.

use super::{Desk, Homework, MachineStore, Simulated, Store};
use crate::cluster::session::{Playable, REPLAY_MOST};
use crate::cluster::simulated::NarratedWorld;
use crate::machine::KeyValue;
use crate::played;
use crate::save::share::{Begun, Shared};
use crate::save::{self, Fingerprint, Past, Save, SavedRun};
use crate::store::library::Opened;

/// Returns the run to show, with its title and notes, and the task that it continues.
pub fn continued(run: SavedRun) -> Result<(SavedRun, Option<Homework>), String> {
    let SavedRun { mut save, past, .. } = run;
    let Some(Past { start, .. }) = &past else {
        // Without a past, the screen repeats a solution from the start of its task.
        let task = Homework::saved_in(&save)?;
        let save = task.as_ref().map_or(save, Homework::start);
        return Ok((SavedRun::new(save, past), task));
    };
    // If the task is missing, the recovery of the past says so.
    let task = save
        .solution
        .take()
        .and_then(|solution| Homework::continuing(&solution).ok());
    let described = match (start, &task) {
        (_, Some(task)) => Some(task.start()),
        // Only a share code leaves them out.
        _ if save.title.is_some() || !save.notes.is_empty() => None,
        (Some(Begun::Shipped(name)), None) => save::shipped(name).and_then(Result::ok),
        (Some(Begun::Save(start)), None) => Some((**start).clone()),
        (Some(Begun::Fresh { .. }) | None, None) => None,
    };
    if let Some(Save { title, notes, .. }) = described {
        (save.title, save.notes) = (title, notes);
    }
    Ok((SavedRun::new(save, past), task))
}

impl<S: Store> Desk<S> {
    /// Opens a save that was loaded by this name. If it is a task, the user continues it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the save can't be opened.
    pub fn open_save(&mut self, save: Save, name: &str) -> Result<Opened<NarratedWorld<KeyValue>>, String> {
        self.open_run(save.into(), name)
    }

    /// Opens a run that was loaded by this name. The screen recovers its past. If it is a task, the
    /// user continues it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be opened.
    pub fn open_run(&mut self, run: SavedRun, name: &str) -> Result<Opened<NarratedWorld<KeyValue>>, String> {
        self.continue_run(run, name)
    }
}

impl<S: MachineStore> Desk<S> {
    pub(super) fn continue_run(&mut self, run: SavedRun, name: &str) -> Result<Opened<Simulated<S>>, String> {
        let labels = run.__private_labels.clone();
        let (SavedRun { save, past, .. }, task) = continued(run)?;
        let mut opened = if let Some(homework) = task {
            self.open_task(save, homework)?
        } else {
            let begun = Begun::of(name, &save);
            self.show(save, (begun, format!("{} run {name}", played().program)), None)?
        };
        opened.world.replace_past(past);
        crate::cluster::details::label(&mut opened.world, labels);
        Ok(opened)
    }

    /// Returns the cluster, with the past that the screen has attached to it.
    pub(super) fn run_of(&self, world: &mut Simulated<S>) -> Result<SavedRun, String> {
        let (mut save, mut past) = (self.save_of(world)?, world.replace_past(None));
        match (&mut past, &self.task) {
            (Some(past), None) => {
                past.start.get_or_insert_with(|| self.begun.clone());
            }
            (Some(past), Some(homework)) => {
                past.note = past.note.saturating_sub(homework.reminders());
                let branch = &past.branches[past.shown.branch];
                let is_at_end = past.is_undone || past.shown.moment == branch.end;
                if let Some(state) = is_at_end
                    .then(|| Fingerprint::of(&world.snapshot()))
                    .or(branch.reached)
                {
                    save.solution = save.solution.map(|solution| Box::new(solution.reaching(state)));
                }
            }
            (None, _) => {}
        }

        let mut run = SavedRun::new(save, past);
        run.__private_labels = crate::cluster::details::labels_of(world);
        Ok(run)
    }

    /// Returns the share code of the cluster. If its state is too large, the code has only a
    /// fingerprint of it.
    pub(super) fn code_of(&self, world: &mut Simulated<S>) -> Option<String> {
        let run = self.run_of(world).ok()?;
        run.code().ok().or_else(|| {
            let past = run.past.filter(|_| run.save.image.next_ordinal <= REPLAY_MOST)?;
            let script = past.script().reaching(Fingerprint::of(&world.snapshot()));
            Shared {
                begun: past.start?,
                script,
            }
            .code()
            .ok()
        })
    }
}
