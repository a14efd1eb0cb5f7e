//! The released form of [`raft_play_syntax`].
//!
//! `cargo-semver-checks` would report re-exports from another crate as removed items.

/// A mistake in a text, and its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Line, from 1.
    pub line: usize,
    /// Column in characters, from 1.
    pub column: usize,
    /// The mistake and its correction, on one line that is safe to print.
    pub what: String,
}

impl Problem {
    /// Explains an error in a RON text. `example` is the shortest valid text.
    pub fn in_ron(error: &ron::error::SpannedError, text: &str, example: &str) -> Self {
        Self::from_internal(raft_play_syntax::Problem::in_ron(error, text, example))
    }

    /// Explains an error in a JSON text.
    #[cfg(feature = "json")]
    pub fn in_json(error: &serde_json::Error, text: &str) -> Self {
        Self::from_internal(raft_play_syntax::Problem::in_json(error, text))
    }

    fn from_internal(raft_play_syntax::Problem { line, column, what }: raft_play_syntax::Problem) -> Self {
        Self { line, column, what }
    }
}

/// Returns the line and column of a byte offset, from 1.
pub fn position(text: &str, offset: usize) -> (usize, usize) {
    raft_play_syntax::position(text, offset)
}

/// Skips `character`, which is the first of `rest`, and returns what follows. If it begins a quoted text
/// or a comment, skips all of that.
pub fn past(rest: &str, character: char) -> &str {
    raft_play_syntax::past(rest, character)
}

/// Removes blanks and comments at the beginning.
pub fn skip_blank(text: &str) -> &str {
    raft_play_syntax::skip_blank(text)
}
