//! Reads and writes the history format of this project, as RON and JSON.

use std::collections::BTreeMap;
use std::fmt;

use ron::extensions::Extensions;
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::super::history::{Action, Answer, History, Operation, Outcome};
use super::super::words::shorten_and_quote_if_needed;
use super::ReadError;
use raft_play_syntax::Problem;

/// Version of the format. This build reads and writes only this one.
pub const HISTORY_VERSION: u64 = 1;

/// The shortest valid history.
const EXAMPLE: &str = "(history: 1, operations: [])";

/// The part that all versions have in common.
#[derive(Deserialize)]
#[serde(rename = "Head")]
struct HistoryVersionHeader {
    history: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Whole")]
struct StoredHistory {
    history: u64,
    #[serde(default)]
    unwritten: Option<String>,
    #[serde(default, deserialize_with = "deserialize_unique_keys")]
    initial: BTreeMap<String, String>,
    operations: Vec<ValidatedOperation>,
}

/// A valid operation. `None` if it had no effect.
#[derive(Deserialize)]
#[serde(try_from = "StoredOperation")]
struct ValidatedOperation(Option<Operation>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Line")]
struct StoredOperation {
    client: u64,
    at: u64,
    #[serde(rename = "do")]
    action: StoredOperationAction,
    #[serde(default)]
    until: Option<u64>,
    #[serde(default)]
    answer: Option<StoredOperationAnswer>,
}

#[derive(Deserialize)]
#[serde(rename = "Do")]
enum StoredOperationAction {
    Get(String),
    Set(String, String),
    Append(String, String),
    Cas(String, String, String),
    Delete(String),
}

#[derive(Deserialize)]
#[serde(rename = "Said")]
enum StoredOperationAnswer {
    Done,
    Value(Option<String>),
    Mismatch,
    Failed,
}

impl TryFrom<StoredOperation> for ValidatedOperation {
    type Error = String;

    fn try_from(stored: StoredOperation) -> Result<Self, String> {
        let (key, action) = match stored.action {
            StoredOperationAction::Get(key) => (key, Action::Get),
            StoredOperationAction::Set(key, value) => (key, Action::Set(value)),
            StoredOperationAction::Append(key, piece) => (key, Action::Append(piece)),
            StoredOperationAction::Cas(key, expected, new) => (key, Action::CompareAndSet { expected, new }),
            StoredOperationAction::Delete(key) => (key, Action::Delete),
        };
        let operation = Operation::of(stored.client, key, action).called(stored.at);

        let answer = match stored.answer {
            Some(StoredOperationAnswer::Failed) => return Ok(Self(None)),
            Some(StoredOperationAnswer::Done) => Some(Answer::Done),
            Some(StoredOperationAnswer::Value(value)) => Some(Answer::Value(value)),
            Some(StoredOperationAnswer::Mismatch) => Some(Answer::Mismatch),
            None => None,
        };

        let operation = match (stored.until, answer) {
            (Some(until), Some(answer)) => operation.answered(until, answer),
            (None, None) => operation,
            (Some(_), None) => {
                return Err("`until` without `answer`. Leave out both if the outcome is unknown".to_owned());
            }
            (None, Some(_)) => return Err("`answer` without `until`. Add the time of the answer".to_owned()),
        };

        operation.check().map_err(|error| error.to_string())?;
        Ok(Self(Some(operation)))
    }
}

impl From<StoredHistory> for History {
    fn from(file: StoredHistory) -> Self {
        Self {
            unwritten: file.unwritten,
            initial: file.initial,
            operations: file
                .operations
                .into_iter()
                .filter_map(|validated| validated.0)
                .collect(),
        }
    }
}

/// Deserializes a map, and rejects duplicate keys.
fn deserialize_unique_keys<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, String>, D::Error> {
    struct UniqueKeysVisitor;
    impl<'de> Visitor<'de> for UniqueKeysVisitor {
        type Value = BTreeMap<String, String>;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str("a map from keys to values")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            let mut entries = BTreeMap::new();
            while let Some((key, value)) = map.next_entry::<String, String>()? {
                if entries.contains_key(&key) {
                    return Err(A::Error::custom(format!(
                        "the key {} comes twice",
                        shorten_and_quote_if_needed(&key)
                    )));
                }
                entries.insert(key, value);
            }
            Ok(entries)
        }
    }
    deserializer.deserialize_map(UniqueKeysVisitor)
}

fn ron_options() -> ron::Options {
    ron::Options::default().with_default_extension(Extensions::IMPLICIT_SOME)
}

pub(super) fn read_ron(text: &str) -> Result<History, ReadError> {
    let parsed = ron_options().from_str::<StoredHistory>(text);
    let parse_header = || ron_options().from_str::<HistoryVersionHeader>(text).ok();
    into_history_if_version_matches(
        parsed.map_err(|error| to_read_error(Problem::in_ron(&error, text, EXAMPLE))),
        parse_header,
    )
}

#[cfg(feature = "json")]
pub(super) fn read_json(text: &str) -> Result<History, ReadError> {
    let parsed = serde_json::from_str::<StoredHistory>(text);
    let parse_header = || serde_json::from_str::<HistoryVersionHeader>(text).ok();
    into_history_if_version_matches(
        parsed.map_err(|error| to_read_error(Problem::in_json(&error, text))),
        parse_header,
    )
}

/// Converts a parsed file to a history. If the file has another version, reports that instead of the
/// parse errors that it causes.
fn into_history_if_version_matches(
    parsed: Result<StoredHistory, ReadError>,
    parse_header: impl FnOnce() -> Option<HistoryVersionHeader>,
) -> Result<History, ReadError> {
    let found = match &parsed {
        Ok(file) => Some(file.history),
        Err(_) => parse_header().map(|header| header.history),
    };
    match found {
        Some(found) if found != HISTORY_VERSION => Err(ReadError::Version { found }),
        Some(_) | None => parsed.map(History::from),
    }
}

fn to_read_error(Problem { line, column, what }: Problem) -> ReadError {
    ReadError::At {
        line,
        column,
        problem: what,
    }
}

/// Returns a history as RON, with one line per operation. Equal histories produce equal texts.
pub fn ron_text(history: &History) -> String {
    let unwritten = history.unwritten.as_ref();
    let unwritten = unwritten.map_or_else(String::new, |value| format!("    unwritten: {value:?},\n"));
    let pairs = history.initial.iter();
    let pairs: Vec<String> = pairs.map(|(key, value)| format!("{key:?}: {value:?}")).collect();
    let initial = if pairs.is_empty() {
        String::new()
    } else {
        format!(
            "    initial: {{\n        {},\n    }},\n",
            pairs.join(",\n        ")
        )
    };
    let lines: String = history.operations.iter().map(format_operation_as_ron).collect();
    format!("(\n    history: {HISTORY_VERSION},\n{unwritten}{initial}    operations: [\n{lines}    ],\n)\n")
}

/// Returns a history as JSON, with one line per operation. Equal histories produce equal texts.
#[cfg(feature = "json")]
pub fn json_text(history: &History) -> String {
    let unwritten = history.unwritten.as_ref();
    let unwritten = unwritten.map_or_else(String::new, |value| {
        format!("  \"unwritten\": {},\n", json_string(value))
    });
    let pairs = history.initial.iter();
    let pairs: Vec<String> = pairs
        .map(|(key, value)| format!("{}: {}", json_string(key), json_string(value)))
        .collect();
    let initial = if pairs.is_empty() {
        String::new()
    } else {
        format!("  \"initial\": {{\n    {}\n  }},\n", pairs.join(",\n    "))
    };
    let lines: Vec<String> = history.operations.iter().map(json_line).collect();
    let lines = lines.join(",\n");
    format!(
        "{{\n  \"history\": {HISTORY_VERSION},\n{unwritten}{initial}  \"operations\": [\n{lines}\n  ]\n}}\n"
    )
}

#[cfg(feature = "json")]
fn json_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(feature = "json")]
fn json_line(operation: &Operation) -> String {
    let Operation {
        process,
        key,
        action,
        called,
        outcome,
    } = operation;
    let key = json_string(key);
    let action = match action {
        Action::Get => format!("{{\"Get\": {key}}}"),
        Action::Set(value) => format!("{{\"Set\": [{key}, {}]}}", json_string(value)),
        Action::Append(piece) => format!("{{\"Append\": [{key}, {}]}}", json_string(piece)),
        Action::CompareAndSet { expected, new } => {
            format!(
                "{{\"Cas\": [{key}, {}, {}]}}",
                json_string(expected),
                json_string(new)
            )
        }
        Action::Delete => format!("{{\"Delete\": {key}}}"),
    };
    let outcome_fields = match outcome {
        Outcome::Unknown => String::new(),
        Outcome::Answered { at, answer } => {
            let answer = match answer {
                Answer::Done => "\"Done\"".to_owned(),
                Answer::Value(None) => "{\"Value\": null}".to_owned(),
                Answer::Value(Some(value)) => format!("{{\"Value\": {}}}", json_string(value)),
                Answer::Mismatch => "\"Mismatch\"".to_owned(),
            };
            format!(", \"until\": {at}, \"answer\": {answer}")
        }
    };
    format!("    {{\"client\": {process}, \"at\": {called}, \"do\": {action}{outcome_fields}}}")
}

fn format_operation_as_ron(operation: &Operation) -> String {
    let Operation {
        process,
        key,
        action,
        called,
        outcome,
    } = operation;
    let action = match action {
        Action::Get => format!("Get({key:?})"),
        Action::Set(value) => format!("Set({key:?}, {value:?})"),
        Action::Append(piece) => format!("Append({key:?}, {piece:?})"),
        Action::CompareAndSet { expected, new } => format!("Cas({key:?}, {expected:?}, {new:?})"),
        Action::Delete => format!("Delete({key:?})"),
    };
    let outcome_fields = match outcome {
        Outcome::Unknown => String::new(),
        Outcome::Answered { at, answer } => {
            let answer = match answer {
                Answer::Done => "Done".to_owned(),
                Answer::Value(None) => "Value(None)".to_owned(),
                Answer::Value(Some(value)) => format!("Value({value:?})"),
                Answer::Mismatch => "Mismatch".to_owned(),
            };
            format!(", until: {at}, answer: {answer}")
        }
    };
    format!("        (client: {process}, at: {called}, do: {action}{outcome_fields}),\n")
}
