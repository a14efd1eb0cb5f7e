//! Turns a saved run into the current cluster, and back.

use raft_play_files::save;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Past, Save, SavedRun};

use super::{Homework, ScreenFiles};
use crate::cluster::simulated::NarratedWorld;
use crate::store::error::FileError;

/// Prepares a saved run for the screen. Returns the run with its title and notes, and the task that it
/// continues, if it is a solution.
pub fn continued(run: SavedRun) -> Result<(SavedRun, Option<Homework>), String> {
    let SavedRun { mut save, past, .. } = run;
    let Some(Past { start, .. }) = &past else {
        // Without a past, the screen replays a solution from the start of its task.
        let homework = Homework::saved_in(&save)?;
        if let Some(homework) = &homework {
            save = homework.start();
        }
        return Ok((SavedRun::new(save, past), homework));
    };

    // A missing task is no error here, because the recovery of the past reports it.
    let solution = save.solution.take();
    let homework = solution.and_then(|solution| Homework::from_solution(&solution).ok());

    // A task defines the title and the notes. A share code leaves them out, but its start has them.
    let has_texts = save.title.is_some() || !save.notes.is_empty();
    let source_of_texts = match &homework {
        Some(homework) => Some(homework.start()),
        None if has_texts => None,
        None => start.as_ref().and_then(load_start_save),
    };
    if let Some(source) = source_of_texts {
        save.title = source.title;
        save.notes = source.notes;
    }

    Ok((SavedRun::new(save, past), homework))
}

/// Returns the save that a run starts from. A new cluster has none.
fn load_start_save(start: &Begun) -> Option<Save> {
    match start {
        Begun::Shipped(name) => save::shipped(name)?.ok(),
        Begun::Save(save) => Some((**save).clone()),
        Begun::Fresh { .. } => None,
    }
}

impl ScreenFiles {
    /// Returns the state of the cluster, with its title, and with its notes or its solution.
    pub(super) fn build_save(&self, world: &mut NarratedWorld) -> Result<Save, FileError> {
        let solution = self
            .task
            .as_ref()
            .map(|homework| Box::new(homework.build_solution()));

        // A task defines its notes, so they are not saved.
        let notes = if solution.is_some() {
            Vec::new()
        } else {
            self.notes.clone()
        };

        Ok(Save {
            title: self.title.clone(),
            notes,
            image: world.world_mut().image()?,
            then: world.agenda().cloned().collect(),
            solution,
        })
    }

    /// Returns the state of the cluster, and takes the past that the screen has attached to it.
    pub(super) fn build_saved_run(&self, world: &mut NarratedWorld) -> Result<SavedRun, FileError> {
        let mut save = self.build_save(world)?;
        let mut past = world.replace_past(None);

        match (&mut past, &self.task) {
            (Some(past), None) => {
                past.start.get_or_insert_with(|| self.begun.clone());
            }
            (Some(past), Some(homework)) => {
                // The reminder is not among the notes when the save is opened.
                past.note = past.note.saturating_sub(homework.reminder_count());
                if let Some(state) = find_final_state(past, world) {
                    save.solution = save.solution.map(|solution| Box::new(solution.reaching(state)));
                }
            }
            (None, _) => {}
        }

        let run = SavedRun::new(save, past).with_machine_vtable(self.machine_vtable());
        Ok(run.with_labels(world.labels().cloned()))
    }
}

/// Returns the fingerprint of the state in which the shown branch ends, if it is known.
fn find_final_state(past: &Past, world: &mut NarratedWorld) -> Option<Fingerprint> {
    let branch = &past.branches[past.shown.branch];
    let is_at_end = past.is_undone || past.shown.moment == branch.end;
    if is_at_end {
        Some(Fingerprint::of(&world.snapshot()))
    } else {
        branch.reached
    }
}
