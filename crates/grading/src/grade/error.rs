//! Errors of grading.

use std::io;
use std::path::PathBuf;

use raft_play_files::save::{DocumentError, SaveError};
use raft_simulator::playground::ImageError;

use super::answers::MarkingTableError;
use super::gradebook::GradebookError;

/// Why a solution or a class can't be graded.
#[derive(Debug, thiserror::Error)]
pub enum GradeError {
    /// The task can't be read.
    #[error(transparent)]
    Task(#[from] DocumentError),
    /// The cluster of the task can't start.
    #[error(transparent)]
    Start(#[from] ImageError),
    /// The teacher's gradebook can't be used.
    #[error("{}: {source}", path.display())]
    Gradebook { path: PathBuf, source: GradebookError },
    /// The table of open answers can't be used.
    #[error("{}: {source}", path.display())]
    Answers {
        path: PathBuf,
        source: MarkingTableError,
    },
    /// The table of open answers can't be saved.
    #[error(transparent)]
    Save(#[from] SaveError),
    /// A table can't be turned into text.
    #[error(transparent)]
    Write(#[from] io::Error),
}
