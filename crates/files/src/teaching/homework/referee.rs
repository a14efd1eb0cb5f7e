//! Holds a script to the limits of a task, as the screen does with typed lines.

use raft_consensus::types::VirtualTime;
use raft_server::machine::Inspect;

use super::permit::AttemptedCommands;
use super::{Task, TaskText};
use crate::language::{StoredCommandError, TimedStoredCommand};
use crate::rehearsal::Rehearsal;
use crate::save::Save;

/// A task that a script continues.
#[derive(Clone, Debug)]
pub struct TaskLimitEnforcer {
    task: Task,
    /// The number of commands before the script.
    before: usize,
}

impl TaskLimitEnforcer {
    /// For a script that begins at the start of a task.
    pub const fn new(task: Task) -> Self {
        Self { task, before: 0 }
    }

    /// For a script that follows a save. Returns `None` if the save belongs to no known task.
    pub fn of_save(save: &Save) -> Option<Self> {
        let solution = save.solution.as_deref()?;
        let name = solution.task.as_deref()?;
        let own = solution.task_text.clone().map(|text| TaskText::of(text, name));
        let task = own.or_else(|| TaskText::included(name))?.task_of(solution).ok()?;

        // The user can have gone back in time before saving.
        let commands = solution.commands.iter();
        let before = commands.filter(|timed| timed.at <= save.image.now).count();
        Some(Self { task, before })
    }

    /// Returns why the task refuses a line at this time, after `given` commands of the script.
    pub(crate) fn refusal(
        &self,
        attempt: AttemptedCommands<'_>,
        given: usize,
        at: VirtualTime,
    ) -> Option<String> {
        let Self { task, before } = self;
        let end = task.start.image.now.after(task.time);

        if let Some(refusal) = attempt.refusal(task) {
            Some(refusal)
        } else if before + given + attempt.commands.len() > task.most {
            Some(format!(
                "This task allows no more commands. Its limit is {}",
                task.most
            ))
        } else {
            (at > end).then(|| format!("This task ends at {end} s. Give the command earlier"))
        }
    }

    /// Fails with the first order that the task refuses. Other mistakes are left to the run.
    pub fn check<M: Inspect + Default>(
        &self,
        mut rehearsal: Rehearsal<M>,
        orders: &[TimedStoredCommand],
    ) -> Result<(), StoredCommandError> {
        let last_typed = orders.iter().rposition(|timed| timed.released().is_none());
        let mut given = 0;

        for (place, TimedStoredCommand { at, after, stored }) in orders.iter().enumerate() {
            // Only the meaning of a typed line depends on the cluster.
            let is_played = Some(place) <= last_typed;
            if is_played {
                rehearsal
                    .run_into(*at, *after)
                    .map_err(|error| stored.error(error))?;
            }

            let commands = rehearsal.meaning(stored).unwrap_or_default();
            let attempt = AttemptedCommands {
                verb: stored.verb(),
                commands: &commands,
            };
            if let Some(refusal) = self.refusal(attempt, given, *at) {
                return Err(stored.error(refusal));
            }

            given += commands.len();
            for command in commands.into_iter().filter(|_| is_played) {
                drop(rehearsal.give(command));
            }
        }
        Ok(())
    }
}
