//! Reads `last-task.ron`. In version 1 of the save format, this separate file held the task
//! solution that belongs to the automatic save `last`.

use std::path::Path;

use super::super::script::Script;
use super::super::text::read_text;
use super::super::{BYTES_MAX, SaveError, parse_save_header};

/// Reads the solution from `last-task.ron`, next to the automatic save at `save_path`. Returns
/// `None` if there is no such file, or if the save is not of version 1.
pub(in crate::save) fn read_version_1_solution(
    save_path: &Path,
    save_text: &str,
) -> Result<Option<Script>, SaveError> {
    let solution_path = save_path.with_file_name("last-task.ron");
    if !solution_path.exists() {
        return Ok(None);
    }

    // Later releases overwrite `last` without deleting the solution file, which is then stale.
    let header = parse_save_header(save_text, "last")?;
    if header.version != Some(1) {
        return Ok(None);
    }

    let solution = Script::read(&solution_path).map_err(|error| SaveError::Scene {
        name: "last".to_owned(),
        place: String::new(),
        problem: error.to_string(),
    })?;

    // Version 1 referred to a teacher's task by its path. Embed the task if that file still exists.
    let task_text = match solution.task.as_deref().map(Path::new) {
        Some(task_path) if task_path.is_file() => read_text(task_path, BYTES_MAX).ok(),
        Some(_) | None => None,
    };
    Ok(Some(Script {
        task_text,
        ..solution
    }))
}
