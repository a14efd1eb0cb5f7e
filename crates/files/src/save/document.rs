//! Lookup, version checks and errors for tasks, experiments and lectures.
//!
//! All three are handwritten RON files. Some are built into the program.

use std::path::{Path, PathBuf};

use super::scalar::neutralised;
use super::text::STDIN;
use super::{SaveError, SyntaxError, TextError};

const EXTENSION: &str = "ron";

/// A kind of file.
pub struct DocumentKind {
    /// Its name in errors, for example `task`.
    pub name: &'static str,
    /// Version of the format that this build reads.
    pub version: u64,
    /// Names and texts of the built-in files.
    pub shipped: &'static [(&'static str, &'static str)],
}

/// Reason why a task, an experiment or a lecture can't be read.
#[derive(Debug, thiserror::Error)]
pub enum DocumentError {
    /// A file can't be read as text.
    #[error("{name}: {source}")]
    Text {
        /// The file.
        name: String,
        /// Reason.
        source: TextError,
    },
    /// There is no file with this name.
    #[error("there is no {kind} and no file called `{name}`. The included {kind}s are {shipped}")]
    Unknown {
        /// The expected kind of file.
        kind: &'static str,
        /// The name.
        name: String,
        /// Names of the built-in files.
        shipped: String,
    },
    /// The text is not valid RON, or has another structure.
    #[error(transparent)]
    Syntax(#[from] SyntaxError),
    /// The file has another version.
    #[error(
        "{name}: {kind} version {found}, but this program reads up to {supported}. Use a newer raft-play"
    )]
    Version {
        /// The kind of file.
        kind: &'static str,
        /// Name of the file.
        name: String,
        /// Its version.
        found: u64,
        /// The version that this build reads.
        supported: u64,
    },
    /// A part of the file is invalid.
    #[error("{name}: {place}{problem}")]
    Part {
        /// Name of the file.
        name: String,
        /// Position of the part, `line 3, column 5: `, or an empty text.
        place: String,
        /// Description of the problem.
        problem: String,
    },
    /// A starting state is invalid.
    #[error("its start: {0}")]
    Start(#[from] SaveError),
}

impl DocumentKind {
    /// Returns the names of the built-in files of this kind.
    pub fn shipped_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.shipped.iter().map(|(name, _)| *name)
    }

    /// Returns the text of the built-in file with this name.
    pub fn shipped_text(&self, name: &str) -> Option<&'static str> {
        let (_, text) = self
            .shipped
            .iter()
            .find(|(shipped_name, _)| *shipped_name == name)?;
        Some(text)
    }

    /// Returns the error for a name that matches no file. The error lists the built-in files.
    pub fn unknown(&self, name: &str) -> DocumentError {
        DocumentError::Unknown {
            kind: self.name,
            name: neutralised(name),
            shipped: self.shipped_names().collect::<Vec<_>>().join(", "),
        }
    }

    /// Fails if the file `name` states another version than the supported one. A missing version
    /// is accepted.
    pub fn check_version(&self, file_version: Option<u64>, name: &str) -> Result<(), DocumentError> {
        match file_version {
            Some(version) if version != self.version => Err(DocumentError::Version {
                kind: self.name,
                name: name.to_owned(),
                found: version,
                supported: self.version,
            }),
            Some(_) | None => Ok(()),
        }
    }
}

/// Resolves a name that the user typed to a path. Tries `name`, then `name.ron`, and returns the
/// first that `exists` accepts. If neither exists, `-` means standard input.
pub fn path_named(name: &str, exists: fn(&Path) -> bool) -> Option<PathBuf> {
    let candidates = [PathBuf::from(name), PathBuf::from(format!("{name}.{EXTENSION}"))];
    if let Some(path) = candidates.into_iter().find(|path| exists(path)) {
        return Some(path);
    }
    if name == STDIN {
        return Some(STDIN.into());
    }
    None
}

/// Rejects a RON file whose `version` is newer than `latest_version`.
///
/// Call this before parsing the file, or the fields of a newer version would look like mistakes.
/// Syntax errors are left to that parser.
///
/// # Errors
///
/// A message that names both versions.
pub fn refuse_later(text: &str, latest_version: u64) -> Result<(), String> {
    #[derive(serde::Deserialize)]
    struct Head {
        version: u64,
    }
    match super::ron_options().from_str(text) {
        Ok(Head { version }) if version > latest_version => Err(format!(
            "it has version {version}, but this program reads up to {latest_version}. Use a newer raft-play"
        )),
        Ok(_) | Err(_) => Ok(()),
    }
}
