//! Errors of the command line, with their exit codes.

use std::io;
use std::path::PathBuf;

use linearizability::ReadError;
use raft_consensus::types::VirtualTime;
use raft_play_bench::bench::BenchError;
use raft_play_files::recording::RecordingError;
use raft_play_files::save::script::ScriptError;
use raft_play_files::save::{DocumentError, SaveError};
use raft_play_grading::grade::GradeError;
use raft_play_labs::golab::GoLabError;
use raft_play_labs::programs::observed::ProgramSpawnError;
use raft_play_labs::replay::ReplayError;
#[cfg(feature = "serve")]
use raft_play_service::serve;
#[cfg(feature = "serve")]
use raft_play_service::serve::ServeError;
#[cfg(feature = "serve")]
use raft_play_service::serve::SetupError;
use raft_simulator::playground::{CommandError, DataDirError, ImageError, WorldError};

use crate::experiment::RunError;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub enum CliError {
    /// This build has no screen.
    #[cfg(not(feature = "tui"))]
    #[error("this build has no screen (feature `tui`). To run without one: raft-play run --for 10s")]
    NoScreen,
    /// There is no terminal, or it failed.
    #[cfg(feature = "tui")]
    #[error(transparent)]
    Screen(#[from] raft_play_screen::hosts::event_loop::ScreenError),
    /// An argument is invalid.
    #[error("{0}")]
    Usage(String),
    /// The configuration is unreadable or invalid.
    #[cfg(feature = "tui")]
    #[error("{path}: {problem}", path = path.display())]
    Config {
        /// The path of the file.
        path: PathBuf,
        /// The position and the problem.
        problem: String,
    },
    /// The data directory can't be used.
    #[error(transparent)]
    DataDir(#[from] DataDirError),
    /// The cluster can't start.
    #[error(transparent)]
    World(#[from] WorldError),
    /// A save can't be read or written.
    #[error(transparent)]
    Save(#[from] SaveError),
    /// A cluster can't continue from a save, or can't be saved.
    #[error(transparent)]
    Image(#[from] ImageError),
    /// A recording can't be read.
    #[error("{path}: {problem}", path = path.display())]
    Recording {
        /// The path of the file.
        path: PathBuf,
        /// Description of the problem.
        problem: RecordingError,
    },
    /// A script can't be read.
    #[error(transparent)]
    Script(#[from] ScriptError),
    /// A command of a script is invalid.
    #[error("{path}: the command at {at}: {source}", path = path.display())]
    Command {
        /// The path of the script.
        path: PathBuf,
        /// The time of the command.
        at: VirtualTime,
        /// The reason.
        source: CommandError,
    },
    /// A command of a script is earlier than the start of the run.
    #[error("{path}: a command is at {at} s, but the run begins at {now} s", path = path.display())]
    Past {
        /// The path of the script.
        path: PathBuf,
        /// The time of the command.
        at: VirtualTime,
        /// The time at which the run starts.
        now: VirtualTime,
    },
    /// A history file can't be read.
    #[error("{path}: {problem}", path = path.display())]
    HistoryFile {
        /// The path of the file.
        path: PathBuf,
        /// The reason.
        problem: String,
    },
    /// A file doesn't contain a valid history.
    #[error("{path}: {source}", path = path.display())]
    History {
        /// The path of the file.
        path: PathBuf,
        /// The reason.
        source: ReadError,
    },
    /// A task, an experiment or a lecture can't be read.
    #[error(transparent)]
    Document(#[from] DocumentError),
    /// The log of another implementation can't be read.
    #[error(transparent)]
    Replay(#[from] ReplayError),
    /// A share code is invalid.
    #[error("{0}")]
    Share(String),
    /// The client history can't be recorded.
    #[error("can't record a history from here: {0}")]
    NoHistory(CommandError),
    /// An experiment failed.
    #[error(transparent)]
    Experiment(RunError),
    /// A benchmark failed.
    #[error(transparent)]
    Bench(#[from] BenchError),
    /// A server can't start, or has failed.
    #[cfg(feature = "serve")]
    #[error("{0}")]
    Serve(String),
    /// The user pressed Ctrl-C.
    #[error("interrupted")]
    Interrupted,
    /// The output can't be written.
    #[error("can't write the results: {0}")]
    Write(#[from] io::Error),
}

impl CliError {
    /// If a RON file has an unknown line, says what it may mean. That takes the screen's search.
    #[cfg(feature = "tui")]
    pub(crate) fn with_guess_for_unknown_line(mut self) -> Self {
        use raft_play_screen::store::unknown_line::{add_guess_to_script_error, add_guess_to_syntax_error};

        match &mut self {
            Self::Save(SaveError::Syntax(error)) | Self::Document(DocumentError::Syntax(error)) => {
                add_guess_to_syntax_error(error);
            }
            Self::Script(ScriptError::Format { source, .. }) => add_guess_to_script_error(source),
            _ => {}
        }
        self
    }

    /// Returns true if the reader of the output has closed the pipe. This is not an error, and no
    /// message can be printed.
    pub fn is_broken_pipe(&self) -> bool {
        matches!(self, Self::Write(error) if error.kind() == io::ErrorKind::BrokenPipe)
    }

    /// Returns the exit code: 2 for wrong usage or an invalid file, 130 for Ctrl-C, and otherwise
    /// 1.
    pub fn code(&self) -> u8 {
        match self {
            #[cfg(not(feature = "tui"))]
            Self::NoScreen => 2,
            #[cfg(feature = "tui")]
            Self::Screen(error) => error.code(),
            #[cfg(feature = "tui")]
            Self::Config { .. } => 2,
            Self::Usage(_) | Self::World(WorldError::Nodes(_)) => 2,
            // Writing can also fail for other reasons than a wrong name.
            Self::Save(
                SaveError::NoPlace
                | SaveError::Unsavable(_)
                | SaveError::Exists { .. }
                | SaveError::Write { .. },
            ) => 1,
            Self::Save(_)
            | Self::Script(_)
            | Self::HistoryFile { .. }
            | Self::History { .. }
            | Self::Document(_)
            | Self::Replay(_)
            | Self::Recording { .. }
            | Self::Share(_) => 2,
            // 128 plus the number of the signal, as in shells.
            Self::Interrupted => 130,
            #[cfg(feature = "serve")]
            Self::Serve(_) => 1,
            Self::DataDir(_)
            | Self::World(_)
            | Self::Image(_)
            | Self::Command { .. }
            | Self::Past { .. }
            | Self::NoHistory(_)
            | Self::Experiment(_)
            | Self::Bench(_)
            | Self::Write(_) => 1,
        }
    }
}

// `CliError` is exhaustive, so a new variant would be a breaking change. The following errors are
// therefore converted to an existing variant that has the right exit code.

impl From<ProgramSpawnError> for CliError {
    fn from(error: ProgramSpawnError) -> Self {
        Self::Usage(error.to_string())
    }
}

impl From<GoLabError> for CliError {
    fn from(error: GoLabError) -> Self {
        Self::Usage(error.to_string())
    }
}

impl From<GradeError> for CliError {
    fn from(error: GradeError) -> Self {
        match error {
            GradeError::Task(error) => Self::Document(error),
            GradeError::Start(error) => Self::Image(error),
            GradeError::Gradebook { .. } | GradeError::Answers { .. } => Self::Usage(error.to_string()),
            GradeError::Save(error) => Self::Save(error),
            GradeError::Write(error) => Self::Write(error),
        }
    }
}

#[cfg(feature = "serve")]
impl From<ServeError> for CliError {
    fn from(error: ServeError) -> Self {
        match error {
            ServeError::Setup(error) => error.into(),
            ServeError::Run(error) => error.into(),
            ServeError::Save(error) => Self::Save(error),
            ServeError::Io(error) => Self::Write(error),
        }
    }
}

#[cfg(feature = "serve")]
impl From<SetupError> for CliError {
    fn from(error: SetupError) -> Self {
        Self::Usage(error.to_string())
    }
}

#[cfg(feature = "serve")]
impl From<serve::ServerRunError> for CliError {
    fn from(error: serve::ServerRunError) -> Self {
        Self::Serve(error.to_string())
    }
}
