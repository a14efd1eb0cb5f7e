//! The file `last-task.ron`. With version 1 of saves, it held the solution that belongs to `last`.

use std::path::Path;

use super::super::script::Script;
use super::super::text::read_text;
use super::super::{BYTES_MAX, SaveError, head_of};

/// Returns the solution beside the automatic save with this path and text.
pub(in crate::save) fn solution_beside(last: &Path, text: &str) -> Result<Option<Script>, SaveError> {
    let path = last.with_file_name("last-task.ron");
    // Later versions replace `last`, and leave this file where it is.
    if !path.exists() || head_of(text, "last")?.version != Some(1) {
        return Ok(None);
    }
    let solution = Script::read(&path).map_err(|error| SaveError::Scene {
        name: "last".to_owned(),
        place: String::new(),
        problem: error.to_string(),
    })?;
    // It named a teacher's task by its path.
    let own = solution
        .task
        .as_deref()
        .map(Path::new)
        .filter(|task| task.is_file());
    let task_text = own.and_then(|task| read_text(task, BYTES_MAX).ok());
    Ok(Some(Script {
        task_text,
        ..solution
    }))
}
