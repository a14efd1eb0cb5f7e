//! Numbers, texts and mistakes in JSON.

use raft_consensus::types::{LogIndex, NodeId, Term};
use serde::{Deserialize, Deserializer};
use serde_json::error::Category;

use super::process::shortened;

/// A number that JSON libraries of all languages represent exactly.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "u64")]
pub(super) struct Number(pub(super) u64);

impl TryFrom<u64> for Number {
    type Error = String;

    fn try_from(number: u64) -> Result<Self, String> {
        const MOST: u64 = 1 << 53;
        if number > MOST {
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

/// Reads a value that can be `null`, but must not be missing.
pub(super) fn null_or<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    value: D,
) -> Result<Option<T>, D::Error> {
    Option::deserialize(value)
}

/// Returns a text as a JSON string.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Reads a part of a line. `place` names it, after a space.
pub(super) fn read<'a, T: Deserialize<'a>>(text: &'a str, place: &str) -> Result<T, JsonLineError> {
    serde_json::from_str(text).map_err(|error| match error.classify() {
        Category::Io | Category::Syntax | Category::Eof => JsonLineError::NotJson,
        Category::Data => {
            let what = error.to_string();
            let position = format!(" at line {} column {}", error.line(), error.column());
            let what = what.strip_suffix(&position).unwrap_or(&what);
            let read = text.get(..error.column()).map(str::to_owned);
            JsonLineError::Wrong(format!("{what}{place}"), read)
        }
    })
}

/// A mistake in a line.
pub(super) enum JsonLineError {
    NotJson,
    /// The mistake, and a part of the line that ends at the mistake.
    Wrong(String, Option<String>),
}

impl JsonLineError {
    pub(super) fn wrong(what: impl Into<String>) -> Self {
        Self::Wrong(what.into(), None)
    }

    pub(super) fn into_text(self) -> String {
        match self {
            Self::NotJson => "this is not JSON".to_owned(),
            Self::Wrong(what, _) => what,
        }
    }

    pub(super) fn explain(self, event: &str, line: &str) -> String {
        match self {
            Self::NotJson => format!(
                "answered `{event}` with a line that is not JSON. Print everything but the answer to standard error. The line: {}",
                shortened(line)
            ),
            Self::Wrong(what, part) => {
                let line = part_with_mistake(line, part.as_deref());
                format!("gave a wrong answer to `{event}`: {what}. The line: {line}")
            }
        }
    }
}

/// Returns the part of a long line that contains the end of `part`, or its beginning.
fn part_with_mistake(line: &str, part: Option<&str>) -> String {
    const BEFORE: usize = 100;
    let beginning = shortened(line);
    let place = part.and_then(|part| Some(line.find(part)? + part.len()));
    let place = place.filter(|end| !beginning.starts_with(&line[..*end]));
    let Some(place) = place else { return beginning };
    let mut before = line[..place].char_indices();
    let begin = before.nth_back(BEFORE).map_or(0, |(begin, _)| begin);
    format!("…{}", shortened(&line[begin..]))
}
