//! Grades the homework of a class: it finds the submissions and their students, and fills in a gradebook.

pub mod answers;
pub mod copies;
mod error;
pub mod gradebook;
pub mod graded;
pub mod marks;
mod other_tasks;
pub mod roster;
mod spreadsheet;
pub mod students;
pub mod submissions;

use raft_play_files::save::scalar::neutralised;

pub use self::error::GradeError;

/// Returns a text of a student in one line, so that it can't look like a line of the output.
pub fn line_of(text: &str) -> String {
    neutralised(text).replace('\n', " ")
}
