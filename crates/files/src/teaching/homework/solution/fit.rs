//! Tells the solution of a task from a student's solutions of other tasks, without playing it.
//!
//! No single field decides. A teacher can rename or edit a task after handing it out, and two tasks can share
//! their start, a question, or the name of their file.

use super::{Solution, goals_of, other_start, questions_of};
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

/// Compares the task that a solution records with a task.
///
/// Returns `None` if that decides nothing, for example because a typed solution names no task.
pub fn compare_with_task(solution: &Solution, text: &TaskText) -> Option<SolutionTaskFit> {
    let task = solution.task(text).ok()?;
    let script = &solution.script;
    let is_included = task.revision.is_some();
    if is_included && script.task.as_ref() == Some(&task.name) {
        return Some(SolutionTaskFit::Exact);
    }

    // Teacher and student keep the file of a task in different folders.
    let has_same_name = !is_included && script.task.as_deref().map(file_name) == Some(file_name(&task.name));
    let Some(basis) = &solution.basis else {
        return compare_start(solution, &task, has_same_name);
    };

    let has_same_goals = basis.goals == goals_of(&task) && other_start(&task, basis).is_none();
    let questions = questions_of(&task);
    let has_same_content = has_same_goals
        && questions.len() == basis.questions.len()
        && questions
            .iter()
            .all(|question| basis.questions.contains(question));

    Some(match (has_same_name, has_same_content) {
        (true, true) => SolutionTaskFit::Exact,
        (false, true) => SolutionTaskFit::SameContent,
        (true, false) => SolutionTaskFit::SameName,
        (false, false) if has_same_goals => SolutionTaskFit::SameGoals,
        (false, false) if solution.is_of(&task, basis) => SolutionTaskFit::Similar,
        (false, false) => SolutionTaskFit::Other,
    })
}

/// Handles the solutions of early releases and typed ones. They record at most a name and a start.
fn compare_start(solution: &Solution, task: &Task, has_same_name: bool) -> Option<SolutionTaskFit> {
    let has_same_start = task.is_start_of(&solution.script);
    let Some(name) = &solution.script.task else {
        return (has_same_start == Some(false)).then_some(SolutionTaskFit::Other);
    };

    let may_be_renamed = task.revision.is_none() && TaskText::included(name).is_none();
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
