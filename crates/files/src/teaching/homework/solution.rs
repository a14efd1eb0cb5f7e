//! Reading solutions that students hand in.

use std::path::Path;

use super::SUBMISSION_BYTES_MAX;
use crate::save;
use crate::save::script::{Script, ScriptError};
use crate::save::text::read_text;

/// Reads a solution: a script, or a save of the task, which contains one.
///
/// # Errors
///
/// If the file can't be read, or if it contains no solution.
pub fn read_solution(path: &Path) -> Result<Script, ScriptError> {
    let read = read_text(path, SUBMISSION_BYTES_MAX);
    let text = read.map_err(|source| ScriptError::Read {
        path: path.to_owned(),
        source,
    })?;
    parse_solution(&text, path)
}

/// Like [`read_solution`], for a text. Errors use `path` for the file.
///
/// # Errors
///
/// If the text contains no solution.
pub fn parse_solution(text: &str, path: &Path) -> Result<Script, ScriptError> {
    if !save::place_of(text, "solution").is_empty()
        && let Ok(save) = save::parse(text, &path.display().to_string())
        && let Some(solution) = save.solution
    {
        return Ok(*solution);
    }
    let mut script = Script::parse(text).map_err(|source| ScriptError::Format {
        path: path.to_owned(),
        source,
    })?;
    if script.student.is_some() && script.variant.is_none() {
        // In version 1, only the first comment has the title that selected the variant.
        let comment = text.lines().next().and_then(|line| line.strip_prefix("// "));
        script.variant = comment
            .and_then(|line| line.rsplit_once(": raft-play grade "))
            .map(|(title, _)| title.to_owned());
    }
    Ok(script)
}
