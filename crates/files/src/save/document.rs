//! Tasks, experiments and lectures are all RON files that people write. Some are part of the program.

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
    /// Names and texts of the files that are part of the program.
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
        /// Names of the files that are part of the program.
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
    pub fn shipped_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.shipped.iter().map(|(name, _)| *name)
    }

    /// Returns the text of the file with this name that is part of the program.
    pub fn shipped_text(&self, name: &str) -> Option<&'static str> {
        let found = self.shipped.iter().find(|(shipped, _)| *shipped == name);
        found.map(|(_, text)| *text)
    }

    /// Returns the error for a name that no file has.
    pub fn unknown(&self, name: &str) -> DocumentError {
        DocumentError::Unknown {
            kind: self.name,
            name: neutralised(name),
            shipped: self.shipped_names().collect::<Vec<_>>().join(", "),
        }
    }

    /// Checks the version that a file states.
    pub fn check_version(&self, found: Option<u64>, name: &str) -> Result<(), DocumentError> {
        match found.filter(|found| *found != self.version) {
            None => Ok(()),
            Some(found) => Err(DocumentError::Version {
                kind: self.name,
                name: name.to_owned(),
                found,
                supported: self.version,
            }),
        }
    }
}

/// Returns the path that a user has named, with or without `.ron`, if `exists` accepts it. `-` means
/// standard input.
pub fn path_named(name: &str, exists: fn(&Path) -> bool) -> Option<PathBuf> {
    let mut paths = [name.to_owned(), format!("{name}.{EXTENSION}")]
        .map(PathBuf::from)
        .into_iter();
    let found = paths.find(|path| exists(path));
    found.or_else(|| (name == STDIN).then(|| STDIN.into()))
}

/// Checks the field `version` of a file in RON, before a later version's fields can look like mistakes.
///
/// # Errors
///
/// Names the version if it is above `latest`.
pub fn refuse_later(text: &str, latest: u64) -> Result<(), String> {
    #[derive(serde::Deserialize)]
    struct Head {
        version: u64,
    }
    match super::ron_options().from_str(text) {
        Ok(Head { version }) if version > latest => Err(format!(
            "it has version {version}, but this program reads up to {latest}. Use a newer raft-play"
        )),
        Ok(_) | Err(_) => Ok(()),
    }
}
