//! Grades the homework of a class: it finds the submissions and their students, and fills in a gradebook.

pub(crate) mod answers;
pub(crate) mod copies;
pub(crate) mod gradebook;
pub(crate) mod graded;
pub(crate) mod marks;
pub(crate) mod roster;
mod spreadsheet;
pub(crate) mod students;
pub(crate) mod submissions;

use std::fmt::Display;
use std::path::Path;

use crate::error::CliError;
use crate::save::scalar::neutralised;

pub(crate) fn problem_in(path: &Path, problem: impl Display) -> CliError {
    CliError::Usage(format!("{}: {problem}", path.display()))
}

/// Returns a text of a student in one line, so that it can't look like a line of the output.
pub(crate) fn line_of(text: &str) -> String {
    neutralised(text).replace('\n', " ")
}
