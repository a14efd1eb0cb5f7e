//! Errors while reading and writing saves. Each says what is wrong, and what to do about it.

use std::io;
use std::path::PathBuf;
use std::sync::OnceLock;

use raft_play_syntax::Problem;
use raft_simulator::playground::ImageError;
use ron::error::{Error, SpannedError};

use super::format::NodeFile;
use super::text::TextError;
use crate::language::CommandSyntaxError;

/// A mistake in a RON text, with its position.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{name}: line {line}, column {column}: {problem}")]
pub struct SyntaxError {
    /// Name of the file.
    pub name: String,
    /// Line, from 1.
    pub line: usize,
    /// Column, from 1.
    pub column: usize,
    /// Description of the mistake.
    pub problem: String,
    /// See [`CommandSyntaxError::unknown_line`].
    pub unknown_line: Option<String>,
}

impl SyntaxError {
    /// Like [`of`](Self::of), for a text that has commands.
    pub fn from_command_error(error: CommandSyntaxError, text: &str, name: &str, example: &str) -> Self {
        Self {
            unknown_line: error.unknown_line,
            ..Self::of(&error.error, text, name, example)
        }
    }

    /// Converts an error of the RON parser to a message for the user. `name` identifies the file,
    /// and `example` is the shortest valid text of its kind.
    pub fn of(error: &SpannedError, text: &str, name: &str, example: &str) -> Self {
        // The message for an unknown field lists the valid ones. Keep only those that help authors.
        let mut error = error.clone();
        if let Error::NoSuchStructField {
            expected,
            outer: Some(struct_name),
            ..
        } = &mut error.code
        {
            match struct_name.as_str() {
                "Node" => *expected = NodeFile::HAND_WRITTEN_FIELDS,
                "Save" => *expected = cached_fields_without_servers_alias(expected),
                _ => {}
            }
        }

        let problem = Problem::in_ron(&error, text, example);
        Self {
            name: name.to_owned(),
            line: problem.line,
            column: problem.column,
            problem: problem.what,
            unknown_line: None,
        }
    }
}

/// Returns the field names of a save without `servers`, which is an alias of `nodes`.
///
/// RON's error needs a `'static` slice, so the first result is cached. The input never varies.
fn cached_fields_without_servers_alias(save_fields: &[&'static str]) -> &'static [&'static str] {
    static FIELDS: OnceLock<Vec<&str>> = OnceLock::new();
    FIELDS.get_or_init(|| {
        save_fields
            .iter()
            .copied()
            .filter(|field| *field != "servers")
            .collect()
    })
}

/// Reason why a save can't be read or written. No file was changed.
#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    /// There is no save with this name.
    #[error("there is no scene or save called `{name}`.{hint} The scenes are {shipped}")]
    Unknown {
        /// The name.
        name: String,
        /// Sentences that suggest a similar name and list the user's saves, or an empty string.
        hint: String,
        /// Names of the built-in scenes.
        shipped: String,
    },
    /// There is no automatic save yet.
    #[error("there is no `last` save yet. It is created when you quit the screen")]
    NoLast,
    /// There is no save `previous` yet.
    #[error("there is no `previous` save yet. It is created when you open another cluster")]
    NoPrevious,
    /// The environment does not define a folder for the user's files.
    #[error("there is no folder for the `last` save: set XDG_STATE_HOME or HOME")]
    NoPlace,
    /// A file can't be read as text.
    #[error("{path}: {source}", path = path.display())]
    Text {
        /// The file.
        path: PathBuf,
        /// Reason.
        source: TextError,
    },
    /// The save is larger than the limit.
    #[error("{name}: larger than {} MiB, the limit for saves. --save-limit raises it", most >> 20)]
    TooLarge {
        /// Name of the save.
        name: String,
        /// The limit, in bytes.
        most: u64,
    },
    /// The text is not valid RON, or has another structure.
    #[error(transparent)]
    Syntax(#[from] SyntaxError),
    /// The save has another version.
    #[error(
        "{name}: save version {found}, but this program reads up to {supported}. Use a newer raft-play",
        supported = super::SAVE_VERSION
    )]
    Version {
        /// Name of the save.
        name: String,
        /// Its version.
        found: u64,
    },
    /// The cluster exceeds the limits of the format.
    #[error("this cluster can't be saved, because the save could not be read again: {0}")]
    Unsavable(String),
    /// A part of the save is invalid.
    #[error("{name}: {place}{problem}")]
    Scene {
        /// Name of the save.
        name: String,
        /// Position of the part, `line 3, column 5: `, or an empty text if the whole save is
        /// invalid.
        place: String,
        /// Description of the problem.
        problem: String,
    },
    /// The parts of the save contradict each other.
    #[error("{name}: {place}{source}")]
    Image {
        /// Name of the save.
        name: String,
        /// Position of the node with the problem, `line 3, column 5: `, or an empty text.
        place: String,
        /// Reason.
        source: Box<ImageError>,
    },
    /// A file with this name exists.
    #[error("{path} already exists", path = path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The file can't be written. A previous version is unchanged.
    #[error("{path} was not saved: {source}", path = path.display())]
    Write {
        /// The file.
        path: PathBuf,
        /// Reason.
        source: io::Error,
    },
    /// The name of the save is invalid.
    #[error(
        "`{name}` can't be the name of a save. Use up to 64 letters, digits, spaces, `-`, `_` and `.`, and do not begin with `.`"
    )]
    Name {
        /// The name.
        name: String,
    },
    /// The name is reserved for automatic saves.
    #[error("`last`, `previous` and `unfinished-…` are names of automatic saves. Choose another name")]
    Reserved,
}
