//! Estimates whether a solution belongs to a task, without running it.
//!
//! No single field decides. A teacher can rename or edit a task after handing it out, and two tasks
//! can share their starting state, a question, or their file name.

use super::{Solution, describe_start_change, fingerprint_goals, fingerprint_questions};
use crate::teaching::homework::{Task, TaskText};

/// How well a solution fits a task. A greater value is stronger evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SolutionTaskFit {
    /// It is a solution of another task.
    Other,
    /// Its task has another name, but may be an earlier version. For example, it shares a question.
    Similar,
    /// Its task has another name, but the same start and goals.
    SameGoals,
    /// Its task has the same name, but other content.
    SameName,
    /// Its task has another name, but the same start, goals and questions.
    SameContent,
    /// It is a solution of this task.
    Exact,
}

impl Solution {
    /// Rates how well the task that a solution has recorded matches `task_text`.
    ///
    /// Returns `None` if there is no evidence, e.g. because a handwritten solution names no task.
    pub fn rate_task_fit(&self, task_text: &TaskText) -> Option<SolutionTaskFit> {
        let task = self.task(task_text).ok()?;
        let recorded_name = self.script.task.as_deref();
        let is_built_in = task.revision.is_some();
        if is_built_in && recorded_name == Some(task.name.as_str()) {
            return Some(SolutionTaskFit::Exact);
        }

        // Teacher and student keep the task file in different folders, so compare only file names.
        let has_same_name = !is_built_in && recorded_name.map(file_name) == Some(file_name(&task.name));
        let Some(fingerprints) = &self.fingerprints else {
            return rate_fit_by_name_and_start(self, &task, has_same_name);
        };

        let has_same_goals_and_start = fingerprints.goals == fingerprint_goals(&task)
            && describe_start_change(&task, fingerprints).is_none();
        let questions = fingerprint_questions(&task);
        let has_same_questions = questions.len() == fingerprints.questions.len()
            && questions
                .iter()
                .all(|question| fingerprints.questions.contains(question));
        let has_same_content = has_same_goals_and_start && has_same_questions;

        Some(match (has_same_name, has_same_content) {
            (true, true) => SolutionTaskFit::Exact,
            (false, true) => SolutionTaskFit::SameContent,
            (true, false) => SolutionTaskFit::SameName,
            (false, false) if has_same_goals_and_start => SolutionTaskFit::SameGoals,
            (false, false) if self.may_be_for_task(&task, fingerprints) => SolutionTaskFit::Similar,
            (false, false) => SolutionTaskFit::Other,
        })
    }
}

/// Rates a solution without fingerprints, which is handwritten or comes from an early release. It
/// records at most a task name and a start hash.
fn rate_fit_by_name_and_start(
    solution: &Solution,
    task: &Task,
    has_same_name: bool,
) -> Option<SolutionTaskFit> {
    let has_same_start = task.is_start_of(&solution.script);
    let Some(recorded_name) = &solution.script.task else {
        // Without a name, the start can only rule the task out.
        return match has_same_start {
            Some(false) => Some(SolutionTaskFit::Other),
            Some(true) | None => None,
        };
    };

    // Only custom tasks can be renamed.
    let may_be_renamed = task.revision.is_none() && TaskText::included(recorded_name).is_none();
    Some(match (has_same_name, has_same_start) {
        (true, Some(true) | None) => SolutionTaskFit::Exact,
        (true, Some(false)) => SolutionTaskFit::SameName,
        (false, Some(true)) => SolutionTaskFit::Similar,
        (false, None) if may_be_renamed => SolutionTaskFit::Similar,
        (false, Some(false) | None) => SolutionTaskFit::Other,
    })
}

/// Returns the last part of a path, which can come from another operating system.
fn file_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}
