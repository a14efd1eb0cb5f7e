//! JSON helpers for the protocol: numbers, strings, and error messages for invalid lines.

use raft_consensus::types::{LogIndex, NodeId, Term};
use serde::{Deserialize, Deserializer};
use serde_json::error::Category;

use super::process::shorten_line;

/// A number that JSON libraries of all languages represent exactly.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "u64")]
pub(super) struct Number(pub(super) u64);

impl TryFrom<u64> for Number {
    type Error = String;

    fn try_from(number: u64) -> Result<Self, String> {
        // Some languages parse numbers as 64-bit floats, which have 53 bits of precision.
        const LARGEST_EXACT_INTEGER: u64 = 1 << 53;
        if number > LARGEST_EXACT_INTEGER {
            return Err(format!("the number {number} is too large"));
        }
        Ok(Self(number))
    }
}

impl From<Number> for NodeId {
    fn from(number: Number) -> Self {
        Self::new(number.0)
    }
}

impl From<Number> for Term {
    fn from(number: Number) -> Self {
        Self::new(number.0)
    }
}

impl From<Number> for LogIndex {
    fn from(number: Number) -> Self {
        Self::new(number.0)
    }
}

/// Deserializes a field that can be `null`, but must not be missing. Serde accepts a missing
/// `Option` field, unless the field names a function like this one in `deserialize_with`.
pub(super) fn deserialize_nullable<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    Option::deserialize(deserializer)
}

/// Quotes and escapes `text` as a JSON string, e.g. `"x=1"`.
pub(super) fn to_json_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Parses a line of JSON or a part of it, e.g. `{"index": 4, "term": 3}`.
///
/// `error_suffix` is appended to the description of an error, to name the part, e.g.
/// ``" in `accepted`"``. It is empty for a whole line.
pub(super) fn parse_json<'a, T: Deserialize<'a>>(
    text: &'a str,
    error_suffix: &str,
) -> Result<T, JsonLineError> {
    serde_json::from_str(text).map_err(|error| match error.classify() {
        Category::Io | Category::Syntax | Category::Eof => JsonLineError::NotJson,
        Category::Data => {
            // Remove the position from serde's message. The user gets an excerpt instead.
            let message = error.to_string();
            let position = format!(" at line {} column {}", error.line(), error.column());
            let message = message.strip_suffix(&position).unwrap_or(&message);

            JsonLineError::InvalidContent {
                description: format!("{message}{error_suffix}"),
                text_up_to_error: text.get(..error.column()).map(str::to_owned),
            }
        }
    })
}

/// Why a line of the protocol is invalid.
pub(super) enum JsonLineError {
    NotJson,
    /// The line is JSON, but does not follow the protocol.
    InvalidContent {
        description: String,
        /// A part of the line that ends at the error. It locates the error in a long line.
        text_up_to_error: Option<String>,
    },
}

impl JsonLineError {
    /// Creates an error that has no position in the line.
    pub(super) fn from_description(description: impl Into<String>) -> Self {
        Self::InvalidContent {
            description: description.into(),
            text_up_to_error: None,
        }
    }

    /// Returns the description without the line, e.g. `this is not JSON`.
    pub(super) fn into_description(self) -> String {
        match self {
            Self::NotJson => "this is not JSON".to_owned(),
            Self::InvalidContent { description, .. } => description,
        }
    }

    /// Describes the invalid answer `line`. The result continues a sentence such as "S1's program",
    /// e.g. ``gave a wrong answer to `start`: there is no `state`. The line: {}``.
    pub(super) fn describe_invalid_answer(self, event_name: &str, line: &str) -> String {
        match self {
            Self::NotJson => format!(
                "answered `{event_name}` with a line that is not JSON. Print everything but the answer to standard error. The line: {}",
                shorten_line(line)
            ),
            Self::InvalidContent {
                description,
                text_up_to_error,
            } => {
                let excerpt = excerpt_around_error(line, text_up_to_error.as_deref());
                format!("gave a wrong answer to `{event_name}`: {description}. The line: {excerpt}")
            }
        }
    }
}

/// Shortens `line` so that the error, which is at the end of `text_up_to_error`, stays visible.
/// Returns the beginning of the line if the position of the error is unknown.
fn excerpt_around_error(line: &str, text_up_to_error: Option<&str>) -> String {
    const CHARS_BEFORE_ERROR: usize = 100;

    let beginning = shorten_line(line);
    let error_offset = text_up_to_error.and_then(|text| Some(line.find(text)? + text.len()));
    let Some(error_offset) = error_offset else {
        return beginning;
    };

    let before_error = &line[..error_offset];
    if beginning.starts_with(before_error) {
        // The error is visible in the beginning of the line.
        return beginning;
    }

    let excerpt_start = before_error
        .char_indices()
        .nth_back(CHARS_BEFORE_ERROR)
        .map_or(0, |(offset, _)| offset);
    format!("…{}", shorten_line(&line[excerpt_start..]))
}
