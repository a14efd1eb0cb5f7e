//! Puts a teacher's scene file into her task. So a handout and a student's save need no second file.

use std::path::Path;

use raft_play_syntax::{past, skip_blank};
use ron::value::RawValue;
use serde::Deserialize;

use crate::notation::part_of;
use crate::save::text::read_text;
use crate::save::{self, BYTES_MAX, DocumentError, Template};

#[derive(Deserialize)]
#[serde(rename = "Task")]
struct RawTaskStartField<'a> {
    #[serde(borrow)]
    start: &'a RawValue,
}

/// If `start` names a file beside the task, returns the task with that file's content in its place.
pub(super) fn inserted(text: &str, task: &Path) -> Result<Option<String>, DocumentError> {
    // `Task::check` reports a mistake in the text.
    let Ok(RawTaskStartField { start }) = save::ron_options().from_str(text) else {
        return Ok(None);
    };
    let file = start.into_rust::<String>().unwrap_or_default();
    // Typed logs can contain a point, as in `x=1.5`.
    let is_file = Path::new(&file).extension().is_some() && !file.contains(" / ");
    let Some(place) = part_of(text, start.trim().get_ron()).filter(|_| is_file) else {
        return Ok(None);
    };

    let path = task.with_file_name(file);
    let name = path.display().to_string();
    let scene = match read_text(&path, BYTES_MAX) {
        Ok(scene) => scene,
        Err(source) => return Err(DocumentError::Text { name, source }),
    };
    Template::parse(&scene, &name)?;

    Ok(Some(
        [&text[..place.start], &one_line(&scene), &text[place.end..]].concat(),
    ))
}

/// Leaves out comments and line breaks, so that the lines of the task keep their numbers.
fn one_line(text: &str) -> String {
    let mut line = String::new();
    let mut rest = skip_blank(text);
    while let Some(letter) = rest.chars().next() {
        let after = past(rest, letter);
        line += &rest[..rest.len() - after.len()];

        rest = skip_blank(after);
        if rest.len() < after.len() {
            line.push(' ');
        }
    }
    line
}
