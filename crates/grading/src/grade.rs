//! Grades the homework of a class: finds the submissions, matches them to students, and fills in a
//! gradebook.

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

/// Replaces line breaks and control characters in untrusted text, so that a student's input can't
/// pose as a line of our output.
pub fn to_safe_line(text: &str) -> String {
    neutralised(text).replace('\n', " ")
}
