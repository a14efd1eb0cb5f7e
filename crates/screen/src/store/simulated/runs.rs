//! Turns a saved run into the current cluster, and back.

use raft_play_files::__private::{labelled, with_machine};
use raft_play_files::save;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Past, Save, SavedRun};
use raft_server::machine::Inspect;

use super::{Desk, Homework, Store};
use crate::cluster::details::ClusterDetails as _;
use crate::cluster::session::Playable;
use crate::cluster::simulated::NarratedWorld;
use crate::store::error::FileError;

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
    /// Returns the state of the cluster, with its title, and with its notes or its solution.
    pub(super) fn save_of<M: Inspect + Default>(
        &self,
        world: &mut NarratedWorld<M>,
    ) -> Result<Save, FileError> {
        let solution = self.task.as_ref().map(|homework| Box::new(homework.solution()));
        // The notes of a task follow from the task.
        let notes = solution.is_none().then(|| self.notes.clone());
        Ok(Save {
            title: self.title.clone(),
            notes: notes.unwrap_or_default(),
            image: world.world_mut().image()?,
            then: world.agenda().cloned().collect(),
            solution,
        })
    }

    /// Returns the cluster, with the past that the screen has attached to it.
    pub(super) fn run_of<M: Inspect + Default>(
        &self,
        world: &mut NarratedWorld<M>,
    ) -> Result<SavedRun, FileError> {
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

        let run = with_machine(SavedRun::new(save, past), self.machine_vtable());
        Ok(labelled(run, world.labels().cloned()))
    }
}
