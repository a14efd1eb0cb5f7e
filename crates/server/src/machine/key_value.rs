//! A key-value store as an example of a state machine. Its commands are text, so that people can
//! read and write the log.

use std::collections::{BTreeMap, btree_map};
use std::io::{self, BufRead, BufReader, Read};
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::LogIndex;

use super::{Inspect, MachineSnapshot, RestoreError, SnapshotTask, StateMachine, plain, readable};

/// A key-value store of strings.
///
/// ```
/// use raft_server::machine::{KeyValue, StateMachine};
/// let mut store = KeyValue::default();
/// assert_eq!(store.apply(b"x=1"), "ok");
/// assert_eq!(store.apply(b"cas x 1 2"), "ok");
/// assert_eq!(store.apply(b"get x"), "2");
/// ```
///
/// Snapshots are text, too. They have one line per key in ascending order, with the key, a space
/// and the value. Keys and values contain no white space, because it separates the words of a
/// command. A snapshot shares its strings with the state, and is converted to text when it is read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeyValue {
    values: ValueMap,
    snapshot: Option<(LogIndex, ValueMap)>,
}

type ValueMap = BTreeMap<Arc<str>, Arc<str>>;

/// A command of the key-value store. The log contains it as text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum KeyValueCommand {
    /// `set x 1` or `x=1`: sets x to 1. Answers `ok`.
    Set(String, String),
    /// `get x`: answers the value, or `none`.
    Get(String),
    /// `delete x`: deletes x. Answers `ok`, or `none` if x has no value.
    Delete(String),
    /// `cas x 1 2`: sets x to 2 if its value is 1. Answers `ok`, or `is` and the current value, or
    /// `none`.
    CompareAndSet {
        /// The key.
        key: String,
        /// Expected current value.
        expected: String,
        /// New value.
        new: String,
    },
    /// `append x 1`: appends 1 to the value of x. A missing value counts as empty. Answers the new
    /// value.
    Append(String, String),
}

/// Error for a text that is not a command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a command. Examples: set x 1, x=1, get x, delete x, cas x 1 2, append x 1")]
pub struct KeyValueError(String);

impl KeyValueCommand {
    /// Parses a command.
    pub fn parse(text: &[u8]) -> Result<Self, KeyValueError> {
        let error = || KeyValueError(readable(text));
        let text = std::str::from_utf8(text).map_err(|_| error())?;
        let words: Vec<&str> = text.split_whitespace().collect();
        let owned = |word: &str| word.to_owned();
        match words[..] {
            ["set", key, value] => Ok(Self::Set(owned(key), owned(value))),
            ["get", key] => Ok(Self::Get(owned(key))),
            ["delete", key] => Ok(Self::Delete(owned(key))),
            ["cas", key, expected, new] => Ok(Self::CompareAndSet {
                key: owned(key),
                expected: owned(expected),
                new: owned(new),
            }),
            ["append", key, value] => Ok(Self::Append(owned(key), owned(value))),
            [assignment] => match assignment.split_once('=') {
                Some((key, value)) if !key.is_empty() => Ok(Self::Set(owned(key), owned(value))),
                Some(_) | None => Err(error()),
            },
            [] | [..] => Err(error()),
        }
    }

    /// Returns a description with a few characters, for a log cell.
    pub fn brief(&self) -> String {
        match self {
            Self::Set(key, value) => format!("{key}={value}"),
            Self::Get(key) => format!("{key}?"),
            Self::Delete(key) => format!("-{key}"),
            Self::CompareAndSet { key, expected, new } => format!("{key}:{expected}>{new}"),
            Self::Append(key, value) => format!("{key}+{value}"),
        }
    }
}

impl KeyValue {
    /// Returns the snapshot of a store with these values.
    ///
    /// # Errors
    ///
    /// Fails if a key is empty, or if a key or value contains white space. No command can create
    /// them.
    pub fn snapshot_of(values: &BTreeMap<String, String>) -> Result<Bytes, RestoreError> {
        let pairs = values.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let text: String = pairs.flat_map(|(key, value)| [key, " ", value, "\n"]).collect();

        // Valid keys and values give a text that parses, with one line for each.
        let parsed = parse_snapshot(&mut text.as_bytes(), &ValueMap::new());
        if !parsed.is_ok_and(|parsed| parsed.len() == values.len()) {
            return Err(RestoreError::Malformed(
                "keys and values must not contain white space",
            ));
        }
        Ok(Bytes::from(text))
    }

    /// Returns the value of a key.
    pub fn value(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(|value| &**value)
    }

    fn execute(&mut self, command: KeyValueCommand) -> String {
        let none = || "none".to_owned();
        match command {
            KeyValueCommand::Set(key, value) => {
                self.values.insert(key.into(), value.into());
                "ok".to_owned()
            }
            KeyValueCommand::Get(key) => self.value(&key).map_or_else(none, str::to_owned),
            KeyValueCommand::Delete(key) => self.values.remove(&*key).map_or_else(none, |_| "ok".to_owned()),
            KeyValueCommand::CompareAndSet { key, expected, new } => match self.values.get_mut(&*key) {
                Some(value) if **value == *expected => {
                    *value = new.into();
                    "ok".to_owned()
                }
                Some(value) => format!("is {value}"),
                None => none(),
            },
            KeyValueCommand::Append(key, value) => {
                let appended = self.value(&key).unwrap_or_default().to_owned() + &value;
                self.values.insert(key.into(), appended.as_str().into());
                appended
            }
        }
    }
}

/// Serializes values line by line.
struct KeyValueSnapshotEncoder {
    values: btree_map::IntoIter<Arc<str>, Arc<str>>,
    line: io::Cursor<Vec<u8>>,
}

impl Read for KeyValueSnapshotEncoder {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buffer.len() {
            let count = self.line.read(&mut buffer[filled..])?;
            filled += count;
            if count == 0 {
                // The current line is used up, so encode the next one.
                let Some((key, value)) = self.values.next() else {
                    break;
                };
                self.line = io::Cursor::new([&*key, " ", &*value, "\n"].concat().into_bytes());
            }
        }
        Ok(filled)
    }
}

/// Parses a snapshot. Accepts exactly the texts that [`KeyValueSnapshotEncoder`] produces.
///
/// Keys and values that did not change are shared with the old state. So restoring a similar state
/// needs little memory.
fn parse_snapshot(text: &mut dyn BufRead, old_values: &ValueMap) -> Result<ValueMap, RestoreError> {
    let malformed = || {
        RestoreError::Malformed(
            "each line holds a key, a space and a value, without further white space and in ascending order",
        )
    };
    let has_space = |word: &str| word.contains(char::is_whitespace);

    let mut values = ValueMap::new();
    let mut line = Vec::new();
    while text.read_until(b'\n', &mut line)? > 0 {
        let line_text =
            std::str::from_utf8(&line).map_err(|_| RestoreError::Malformed("it is not UTF-8 text"))?;
        let line_text = line_text.strip_suffix('\n').ok_or_else(malformed)?;
        let (key, value) = line_text.split_once(' ').ok_or_else(malformed)?;
        let is_ascending = values
            .last_key_value()
            .is_none_or(|(last_key, _)| **last_key < *key);
        if key.is_empty() || !is_ascending || has_space(key) || has_space(value) {
            return Err(malformed());
        }

        // Reuse the old strings where they are equal.
        let (key, value) = match old_values.get_key_value(key) {
            Some((key, old_value)) if **old_value == *value => (Arc::clone(key), Arc::clone(old_value)),
            Some((key, _)) => (Arc::clone(key), value.into()),
            None => (key.into(), value.into()),
        };
        values.insert(key, value);
        line.clear();
    }
    Ok(values)
}

impl StateMachine for KeyValue {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        let answer = match KeyValueCommand::parse(command) {
            Ok(command) => self.execute(command),
            Err(error) => format!("error: {error}"),
        };
        Bytes::from(answer)
    }

    /// Answers `get x` or `x` with the value, or `none`.
    fn query(&self, query: &[u8]) -> Bytes {
        // Bytes that are not UTF-8 name no key.
        let text = std::str::from_utf8(query).unwrap_or_default();
        let words: Vec<&str> = text.split_whitespace().collect();
        let answer = match words[..] {
            ["get", key] | [key] => self.value(key).unwrap_or("none").to_owned(),
            [] | [..] => format!("error: `{}` is not a query. Example: get x", readable(query)),
        };
        Bytes::from(answer)
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let (last_applied, values) = self.snapshot.clone()?;
        let reader = Box::new(KeyValueSnapshotEncoder {
            values: values.into_iter(),
            line: io::Cursor::default(),
        });
        Some(MachineSnapshot { last_applied, reader })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.values = parse_snapshot(&mut BufReader::new(reader), &self.values)?;
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshot = Some((index, self.values.clone()));
        SnapshotTask::ready(Ok(()))
    }

    fn release_snapshot(&mut self) {
        self.snapshot = None;
    }
}

impl Inspect for KeyValue {
    fn describe(command: &[u8]) -> String {
        KeyValueCommand::parse(command).map_or_else(|_| readable(command), |command| plain(&command.brief()))
    }

    fn contents(&self) -> Vec<(String, String)> {
        self.values
            .iter()
            .map(|(key, value)| (plain(key), plain(value)))
            .collect()
    }

    fn sample_command(key: u64, number: u64) -> Option<String> {
        Some(format!("{}={number}", sample_key(key)))
    }

    fn sample_query(key: u64) -> Option<String> {
        Some(sample_key(key))
    }
}

/// Returns x, y and z, then k4, k5, …
fn sample_key(key: u64) -> String {
    match key {
        0 => "x".to_owned(),
        1 => "y".to_owned(),
        2 => "z".to_owned(),
        _ => format!("k{}", key + 1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answers(commands: &[&str]) -> Vec<String> {
        let mut store = KeyValue::default();
        let answer = |command: &&str| String::from_utf8(store.apply(command.as_bytes()).to_vec()).unwrap();
        commands.iter().map(answer).collect()
    }

    #[test]
    fn query_that_is_not_utf_8_finds_no_key() {
        let mut store = KeyValue::default();
        store.apply("\u{fffd}=1".as_bytes());
        assert!(store.query(b"\xff").starts_with(b"error: "));
    }

    #[test]
    fn control_and_invisible_characters_are_escaped() {
        assert_eq!(
            KeyValue::describe("a\u{200b}\u{202e}=\u{1b}[2J".as_bytes()),
            "a\\u{200b}\\u{202e}=\\u{1b}[2J"
        );
        assert_eq!(KeyValue::describe("ключ=❤\u{fe0f}".as_bytes()), "ключ=❤\u{fe0f}");
        let mut store = KeyValue::default();
        store.apply("a\u{feff}=b\u{200f}".as_bytes());
        assert_eq!(
            store.contents(),
            [("a\\u{feff}".to_owned(), "b\\u{200f}".to_owned())]
        );
    }

    #[test]
    fn commands_change_the_state_and_return_answers() {
        assert_eq!(
            answers(&["set x 1", "get x", "x=2", "get x"]),
            ["ok", "1", "ok", "2"]
        );
        assert_eq!(
            answers(&["get x", "delete x", "x=1", "delete x", "get x"]),
            ["none", "none", "ok", "ok", "none"]
        );
        assert_eq!(
            answers(&["cas x 1 2", "x=1", "cas x 3 2", "cas x 1 2"]),
            ["none", "ok", "is 1", "ok"]
        );
        assert_eq!(answers(&["append x a", "append x b"]), ["a", "ab"]);
    }

    #[test]
    fn queries_change_nothing() {
        let mut store = KeyValue::default();
        store.apply(b"x=1");
        let before = store.clone();
        assert_eq!(store.query(b"get x"), "1");
        assert_eq!(store.query(b"x"), "1");
        assert_eq!(store.query(b"get y"), "none");
        assert!(store.query(b"set x 2").starts_with(b"error: "));
        assert_eq!(store, before);
    }

    #[test]
    fn a_snapshot_restores_the_state_at_its_index() {
        let mut store = KeyValue::default();
        store.apply(b"x=1");
        store.apply(b"set a=b c");
        store.apply(b"e=");
        store.perform_snapshot(LogIndex::new(3)).wait().unwrap();
        store.apply(b"x=2");
        let snapshot = store.snapshot().unwrap();
        assert_eq!(snapshot.last_applied, LogIndex::new(3));
        let bytes = snapshot.into_bytes().unwrap();
        assert_eq!(bytes, "a=b c\ne \nx 1\n");
        store.restore(&mut &bytes[..]).unwrap();
        assert_eq!(store.value("x"), Some("1"));
        assert_eq!(store.value("e"), Some(""));
    }

    #[test]
    fn an_invalid_snapshot_is_refused_and_changes_nothing() {
        let mut store = KeyValue::default();
        store.apply(b"x=1");
        for invalid in [
            "x",
            "x 1",
            "y 1\nx 1\n",
            "x 1\nx 2\n",
            "x 1 2\n",
            " 1\n",
            "x 1\n\n",
        ] {
            let refused = store.restore(&mut invalid.as_bytes());
            assert!(matches!(refused, Err(RestoreError::Malformed(_))), "{invalid:?}");
        }
        assert!(store.restore(&mut &[0xff][..]).is_err());
        assert_eq!(store.value("x"), Some("1"));
        assert!(store.restore(&mut &b""[..]).is_ok(), "an empty state is valid");
    }

    #[test]
    fn invalid_commands_get_an_error_as_answer() {
        for invalid in ["", "hello", "set x", "=1", "cas x 1"] {
            assert!(answers(&[invalid])[0].starts_with("error: "), "{invalid:?}");
        }
        assert!(KeyValue::default().apply(&[0xff, 0xfe]).starts_with(b"error: "));
    }

    #[test]
    fn descriptions_are_short_and_escaped() {
        assert_eq!(KeyValue::describe(b"set x 7"), "x=7");
        assert_eq!(KeyValue::describe(b"\x1b[2J"), "\\u{1b}[2J");
        assert_eq!(KeyValue::describe(&[0xff]), "ff");
    }
}
