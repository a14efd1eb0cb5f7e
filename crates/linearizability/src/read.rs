//! Reads and writes histories as text.
//!
//! # The format of this project
//!
//! RON, or JSON with the same structure. The version is first. Only the order of the times matters.
//!
//! ```
//! # let text = r#"
//! (
//!     history: 1,
//!     initial: {"x": "0"},
//!     operations: [
//!         (client: 1, at: 10, do: Set("x", "1"), until: 20, answer: Done),
//!         (client: 2, at: 12, do: Get("x"), until: 18, answer: Value("1")),
//!         (client: 2, at: 21, do: Cas("x", "0", "2"), until: 30, answer: Mismatch),
//!         (client: 1, at: 25, do: Append("x", "b")),
//!         (client: 2, at: 35, do: Get("y"), until: 38, answer: Value(None)),
//!     ],
//! )
//! # "#;
//! # let history = linearizability::read(text, None)?;
//! # assert_eq!(history.operations.len(), 5);
//! # Ok::<(), linearizability::ReadError>(())
//! ```
//!
//! An operation is `Get(key)`, `Set(key, value)`, `Append(key, piece)`, `Cas(key, expected, new)`
//! or `Delete(key)`. These answers are possible:
//!
//! - `Done`
//! - `Value` with the value that was read
//! - `Mismatch` if a compare-and-set found another value
//! - `Failed` if the operation had no effect
//!
//! Without `until` and `answer`, the outcome is unknown. `initial` contains initial values, and
//! `unwritten` the value of keys that were never written. Both are optional.
//!
//! # Jepsen and Maelstrom
//!
//! Each line of a log contains the process, type, function and value, after any prefix:
//! `INFO  jepsen.util - 0 :invoke :cas [3 0]`. In `history.edn`, each map contains them. Types are
//! `:invoke`, `:ok`, `:fail` (no effect) and `:info` (unknown outcome). Functions are `:read`,
//! `:write` and `:cas`. All operations use the same register, unless their values are pairs of a key
//! and a value: `:write [0 3]`. Other lines are [skipped](read_listing_skipped).
//!
//! # Porcupine's key-value logs
//!
//! Lines like `{:process 0, :type :invoke, :f :append, :key "0", :value "x 0 0 y"}`, with the same
//! types, and the functions `:get`, `:put` and `:append`. A key that was never written contains the
//! empty text. With further fields, such as `:time`, the lines are read as Jepsen's, and mean the same.

mod events;
mod jepsen;
mod native;
mod porcupine;

#[cfg(feature = "json")]
pub use native::json_text;
pub use native::{HISTORY_VERSION, ron_text};

use super::history::History;

/// A file format for histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// The format of this project as RON.
    Ron,
    /// The format of this project as JSON.
    Json,
    /// Jepsen's log of a register.
    Jepsen,
    /// Porcupine's log of a key-value store.
    Porcupine,
}

/// Reason why a text can't be read as a history.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// The beginning of the text fits no format.
    #[error(
        "no history: it should begin like one of this project's, `(history: 1, …` in RON or `{{\"history\": 1, …` in JSON, or be Jepsen's log of a \
         register or Porcupine's of a key-value store; --format says which it is meant to be"
    )]
    Unknown,
    /// The history has another version.
    #[error("history version {found}; this build reads version {HISTORY_VERSION}")]
    Version {
        /// Version of the history.
        found: u64,
    },
    /// This build does not support JSON.
    #[error("this build reads no JSON (feature `cli`); RON says the same")]
    NoJson,
    /// A mistake in the text.
    #[error("line {line}, column {column}: {problem}")]
    At {
        /// Line, from 1.
        line: usize,
        /// Column, from 1.
        column: usize,
        /// Description of the mistake, and how to correct it.
        problem: String,
    },
}

/// Parses a history. If `form` is `None`, the format is detected from the text.
///
/// The text can be untrusted: nesting is limited, and the memory use is proportional to the length. The
/// caller must limit the length.
///
/// # Errors
///
/// Describes the first mistake and its position.
pub fn read(text: &str, form: Option<Form>) -> Result<History, ReadError> {
    read_listing_skipped(text, form, &mut Vec::new())
}

/// Like [`read`]. Adds the numbers of the lines that have no event of a client to `skipped`.
///
/// # Errors
///
/// The same as for [`read`].
pub fn read_listing_skipped(
    text: &str,
    form: Option<Form>,
    skipped: &mut Vec<usize>,
) -> Result<History, ReadError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let form = match form.or_else(|| detect_history_format(text)) {
        // Every reader reports an empty text correctly.
        None if text.trim().is_empty() => Some(Form::Ron),
        form => form,
    };

    match form {
        None => Err(ReadError::Unknown),
        Some(Form::Ron) => native::read_ron(text),
        #[cfg(feature = "json")]
        Some(Form::Json) => native::read_json(text),
        #[cfg(not(feature = "json"))]
        Some(Form::Json) => Err(ReadError::NoJson),
        Some(Form::Jepsen) if is_jepsen_log(text) => jepsen::read_log(text, skipped),
        Some(Form::Jepsen) => jepsen::read_edn(text, skipped),
        Some(Form::Porcupine) => porcupine::read(text),
    }
}

/// True if a history of Jepsen is a log with an event per line, and not `history.edn`, whose maps have the
/// field `:process`.
fn is_jepsen_log(text: &str) -> bool {
    text.lines().any(jepsen::is_event) || !text.contains(":process")
}

/// True if the line has an EDN map or an event of Jepsen, and is not a comment of RON.
fn is_jepsen_line(line: &str) -> bool {
    if line.trim_start().starts_with("//") {
        return false;
    }

    // A value in a history of this project can contain anything, but only after a quotation mark.
    let before_quote = line.split('"').next();
    before_quote.is_some_and(|start| start.contains("{:") || jepsen::is_event(start))
}

/// Selects the format by the beginning of the text.
fn detect_history_format(text: &str) -> Option<Form> {
    let trimmed = text.trim_start();
    if trimmed.starts_with("{:") && porcupine::matches_every_line(trimmed) {
        Some(Form::Porcupine)
    } else if trimmed.lines().any(is_jepsen_line) {
        Some(Form::Jepsen)
    } else if trimmed.starts_with('{') {
        Some(Form::Json)
    } else if trimmed.starts_with(['(', '#']) || trimmed.starts_with("//") || trimmed.starts_with("/*") {
        Some(Form::Ron)
    } else {
        None
    }
}
