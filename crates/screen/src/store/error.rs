//! Why something can't be opened, saved or exported.

use std::path::PathBuf;

use raft_play_files::save::export::WrongExtensionError;
use raft_play_files::save::script::FormatError;
use raft_play_files::save::share::ShareError;
use raft_play_files::save::{DocumentError, SaveError};
use raft_play_files::teaching::slides::LectureExportError;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::{ImageError, WorldError};

use super::host::StoreError;
use super::typed_path::quote_typed_path;
use crate::describe::command_prefix::CommandPrefix;
use crate::state::servers::ONLY_KEY_VALUE;

/// A failure of [`ScreenFiles`](super::files::ScreenFiles). Its text is for the user.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    /// The file exists, and was left as it is.
    #[error("{} already exists. Choose another name", .0.display())]
    Exists(PathBuf),
    #[error(transparent)]
    Store(StoreError),
    /// A name or a file's content is invalid.
    #[error("{0}")]
    Invalid(String),
    /// Replaying or recording a run has failed, or the user has cancelled it.
    #[error("{0}")]
    Replay(String),

    #[error(transparent)]
    Save(#[from] SaveError),
    #[error(transparent)]
    Document(#[from] DocumentError),
    #[error(transparent)]
    Share(#[from] ShareError),
    #[error(transparent)]
    Format(#[from] FormatError),
    #[error("the script was not saved: {0}")]
    Script(FormatError),
    #[error(transparent)]
    OtherFormat(#[from] WrongExtensionError),
    #[error(transparent)]
    LectureExport(#[from] LectureExportError),
    #[error(transparent)]
    World(#[from] WorldError),
    #[error(transparent)]
    Image(#[from] ImageError),

    #[error("there is no scene `{0}`")]
    UnknownScene(String),
    #[error("There is no task called `{name}`. The tasks are {}", task_names.join(", "))]
    UnknownTask {
        name: String,
        task_names: Vec<&'static str>,
    },
    #[error("there is no such lecture. Did you mean `{0}`?")]
    MistypedLecture(String),
    #[error("{}. The included lectures are {}", cause.to_string().trim_end_matches('.'), lecture_names.join(", "))]
    UnknownLecture {
        cause: Box<Self>,
        lecture_names: Vec<&'static str>,
    },
    #[error("There is no slide {}.{}. The lecture ends with part {last_part}.", slide.0, slide.1)]
    NoSuchPart { slide: (usize, usize), last_part: usize },
    #[error("There is no slide {}.{}. Part {}, {title}, has {}.", slide.0, slide.1, slide.0, format_count(*count, "slide", "slides"))]
    NoSuchSlide {
        slide: (usize, usize),
        title: String,
        count: usize,
    },
    /// The mistakes of a lecture, each with its file and line.
    #[error("{}", .0.join("\n"))]
    Mistakes(Vec<String>),
    #[error("A quiz needs at least one question")]
    EmptyQuiz,
    /// All names for an automatic save are taken by files that can't be read.
    #[error("{0} can't be read. Delete one")]
    Unreadable(&'static str),

    #[error(transparent)]
    Task(#[from] TaskActionError),
    #[error(transparent)]
    Unsupported(#[from] UnsupportedError),
}

/// Why an action that concerns the current task is refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TaskActionError {
    #[error("This is not a task")]
    NothingToGrade,
    #[error("This is not a task, so there are no questions")]
    NothingToAnswer,
    #[error("This is not a task, so it needs no name")]
    NeedsNoName,
    #[error("A task can't become a lecture. Leave out `.md` to save your work")]
    NoLecture,
    #[error("this program does not have its task")]
    TaskNotIncluded,
    #[error("This is a solution of the task `{0}`. Open that task first, and then this file")]
    NotOpen(String),
    #[error("This task has no questions")]
    NoQuestions,
    #[error("There is no question {number}. The questions are 1 to {count}")]
    NoSuchQuestion { number: usize, count: usize },
    #[error("This task allows {limit} commands, and you have given them")]
    NoCommandsLeft { limit: usize },
    #[error(
        "Not saved: the solution in the file has more {items} than this one, {stored_count} against {new_count}. To replace it, \
         do this again"
    )]
    SmallerSolution {
        /// `commands` or `answers`.
        items: &'static str,
        stored_count: usize,
        new_count: usize,
    },
}

/// An operation that is never possible for the current kind of cluster or store.
#[derive(Debug, thiserror::Error)]
#[cfg_attr(
    not(feature = "terminal"),
    allow(dead_code, reason = "only the terminal shows real clusters")
)]
pub(crate) enum UnsupportedError {
    #[error("{ONLY_KEY_VALUE}")]
    CustomMachine,
    #[error("a save can't contain your programs. To start again: {restart_command}")]
    SavingPrograms { restart_command: String },
    #[error("A share code can't contain your programs")]
    SharingPrograms,
    #[error("Runs with your own programs can't be recorded")]
    RecordingPrograms,
    #[error("A lecture can't contain your own programs")]
    LectureOfPrograms,
    #[error("this is the log of another program. The same command opens it again")]
    SavingLog,
    #[error(
        "This screen shows a real cluster. To open a save: raft-play --load {}",
        quote_typed_path(.0)
    )]
    OpeningOverRealCluster(String),
    #[error("This screen shows a real cluster. raft-play without options starts a simulated one")]
    SimulatingOverRealCluster,
    #[error("A script repeats a simulated run. s saves the recording of a real one")]
    ScriptOfRealCluster,
    #[error("A real run is too long for a share code. s saves the recording, and you can share the file")]
    SharingRealCluster,
    #[error("This library has saved clusters only.")]
    OnlySaves,
    #[error("Files can't be written here")]
    Writing,
}

impl FileError {
    /// Returns the error's text, followed by the command that helps, if there is one.
    pub(crate) fn describe_with_hint(&self, colon: CommandPrefix) -> String {
        match self {
            Self::Task(TaskActionError::NothingToGrade) => format!("{self}. {colon}open lists the tasks."),
            Self::Task(TaskActionError::NoLecture) => format!("{self}, or type {colon}hand-in"),
            Self::Task(TaskActionError::NoCommandsLeft { .. }) => {
                format!("{self}. {colon}undo takes the last one back")
            }
            Self::Unsupported(UnsupportedError::SharingPrograms) => {
                format!("{self}. `{colon}script` saves the commands")
            }
            _ => self.to_string(),
        }
    }
}

impl From<StoreError> for FileError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Exists(path) => Self::Exists(path),
            error => Self::Store(error),
        }
    }
}

/// For toasts.
impl From<FileError> for String {
    fn from(error: FileError) -> Self {
        error.describe_with_hint(CommandPrefix::Colon)
    }
}
