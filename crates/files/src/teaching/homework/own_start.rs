//! Inlines a teacher's scene file into a task, so that handouts and saves need no second file.

use std::path::Path;

use raft_play_syntax::{past, skip_blank};
use ron::value::RawValue;
use serde::Deserialize;

use crate::notation::find_subslice_range;
use crate::save::text::read_text;
use crate::save::{self, BYTES_MAX, DocumentError, Template};

#[derive(Deserialize)]
#[serde(rename = "Task")]
struct RawTaskStartField<'a> {
    #[serde(borrow)]
    start: &'a RawValue,
}

/// Replaces the file name in e.g. `start: "scene.ron"` with the content of that file, which is
/// relative to the task's folder. Returns `None` if `start` does not name a file.
pub(super) fn inline_start_file(task_text: &str, task_path: &Path) -> Result<Option<String>, DocumentError> {
    // Syntax errors are left for `Task::check` to report.
    let Ok(RawTaskStartField { start }) = save::ron_options().from_str(task_text) else {
        return Ok(None);
    };

    // `start` can also hold typed logs, separated by ` / `. A point in those, as in `x=1.5`, is not
    // a file extension.
    let file_name = start.into_rust::<String>().unwrap_or_default();
    let is_file_name = Path::new(&file_name).extension().is_some() && !file_name.contains(" / ");
    if !is_file_name {
        return Ok(None);
    }
    let Some(value_range) = find_subslice_range(task_text, start.trim().get_ron()) else {
        return Ok(None);
    };

    // Validate the scene separately, so that an error names the scene's file.
    let scene_path = task_path.with_file_name(file_name);
    let name = scene_path.display().to_string();
    let scene_text = match read_text(&scene_path, BYTES_MAX) {
        Ok(scene_text) => scene_text,
        Err(source) => return Err(DocumentError::Text { name, source }),
    };
    Template::parse(&scene_text, &name)?;

    // The scene goes on a single line, so that the task's line numbers don't change.
    let before_value = &task_text[..value_range.start];
    let after_value = &task_text[value_range.end..];
    Ok(Some(
        [before_value, &collapse_to_one_line(&scene_text), after_value].concat(),
    ))
}

/// Replaces each run of whitespace and comments between RON tokens with a single space.
fn collapse_to_one_line(text: &str) -> String {
    let mut line = String::new();
    let mut rest = skip_blank(text);
    while let Some(first_char) = rest.chars().next() {
        let after_token = past(rest, first_char);
        let token = &rest[..rest.len() - after_token.len()];
        line += token;

        rest = skip_blank(after_token);
        let skipped_blanks = rest.len() < after_token.len();
        if skipped_blanks {
            line.push(' ');
        }
    }
    line
}
