//! Enforces a task's limits on a script, as the screen does for typed lines.

use raft_consensus::types::VirtualTime;

use super::permit::AttemptedCommands;
use super::{Task, TaskText};
use crate::language::{StoredCommandError, TimedStoredCommand};
use crate::rehearsal::Rehearsal;
use crate::save::Save;

/// Checks a script against a task's permitted commands, command limit and time limit.
#[derive(Clone, Debug)]
pub struct TaskLimitEnforcer {
    task: Task,
    /// The number of commands that were executed before the script starts.
    earlier_command_count: usize,
}

impl TaskLimitEnforcer {
    /// Creates an enforcer for a script that begins at the start of a task.
    pub const fn new(task: Task) -> Self {
        Self {
            task,
            earlier_command_count: 0,
        }
    }

    /// Creates an enforcer for a script that continues a save. Returns `None` if the save belongs
    /// to no known task.
    pub fn from_save(save: &Save) -> Option<Self> {
        let solution = save.solution.as_deref()?;
        let task_name = solution.task.as_deref()?;

        // A save contains the text of a teacher's task, but only the name of a built-in task.
        let task_text = match &solution.task_text {
            Some(text) => TaskText::of(text.clone(), task_name),
            None => TaskText::included(task_name)?,
        };
        let task = task_text.task_of(solution).ok()?;

        // The user may have rewound before saving, so later commands don't count.
        let earlier_command_count = solution
            .commands
            .iter()
            .filter(|timed| timed.at <= save.image.now)
            .count();
        Some(Self {
            task,
            earlier_command_count,
        })
    }

    /// Explains why the task refuses a line at `time`, after the script has used `used_count`
    /// commands. Returns `None` if the task allows the line.
    pub(crate) fn explain_refusal(
        &self,
        attempt: AttemptedCommands<'_>,
        used_count: usize,
        time: VirtualTime,
    ) -> Option<String> {
        let task = &self.task;
        if let Some(refusal) = attempt.explain_refusal(task) {
            return Some(refusal);
        }

        let total_count = self.earlier_command_count + used_count + attempt.commands.len();
        if total_count > task.most {
            return Some(format!(
                "This task allows no more commands. Its limit is {}",
                task.most
            ));
        }

        let deadline = task.start.image.now.after(task.time);
        if time > deadline {
            return Some(format!(
                "This task ends at {deadline} s. Give the command earlier"
            ));
        }
        None
    }

    /// Fails at the first script line that the task refuses. Other errors are left for the real
    /// run.
    pub fn require_permitted_script_lines(
        &self,
        mut rehearsal: Rehearsal,
        lines: &[TimedStoredCommand],
    ) -> Result<(), StoredCommandError> {
        // Only typed lines depend on the state of the cluster, so simulate up to the last of them.
        let last_typed_index = lines.iter().rposition(|line| line.to_timed_command().is_none());
        let mut used_count = 0;

        for (index, line) in lines.iter().enumerate() {
            let stored = &line.stored;
            let needs_simulation = last_typed_index.is_some_and(|last_index| index <= last_index);
            if needs_simulation {
                rehearsal
                    .run_to_moment(line.at, line.after)
                    .map_err(|error| stored.build_error(error))?;
            }

            let commands = rehearsal.resolve_stored_command(stored).unwrap_or_default();
            let attempt = AttemptedCommands {
                verb: stored.typed_verb_name(),
                commands: &commands,
            };
            if let Some(refusal) = self.explain_refusal(attempt, used_count, line.at) {
                return Err(stored.build_error(refusal));
            }

            used_count += commands.len();
            if !needs_simulation {
                continue;
            }
            for command in commands {
                // If the cluster rejects the command, the real run reports that.
                drop(rehearsal.resume_and_execute(command));
            }
        }
        Ok(())
    }
}
