//! Small values in a save: numbers, times, texts and lists. Each checks its own limits, so that
//! errors contain the exact position.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::VirtualTime;
use raft_server::machine::is_hidden;
use raft_simulator::playground::COUNT_MAX;
use ron::value::RawValue;
use serde::de::{Error as _, MapAccess, SeqAccess, Visitor};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::seconds;

/// True if the field can be left out.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Writes an optional value without `Some`, which RON would add to raw numbers.
#[expect(clippy::ref_option, reason = "serde requires this signature")]
pub(crate) fn plain<T: Serialize, S: Serializer>(
    value: &Option<T>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match value {
        Some(value) => value.serialize(serializer),
        None => serializer.serialize_none(),
    }
}

/// A time in seconds, exact to the nanosecond. It is at most [`COUNT_MAX`] nanoseconds.
///
/// Reading and writing check the same limits here, in [`List`] and in `BoundedMap`. So every save that
/// was written can be read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seconds(VirtualTime);

impl Seconds {
    pub(crate) const fn at(time: VirtualTime) -> Self {
        Self(time)
    }

    pub(crate) fn of(duration: Duration) -> Self {
        Self(VirtualTime::default().after(duration))
    }

    pub(crate) const fn instant(self) -> VirtualTime {
        self.0
    }

    /// Returns the time as a duration.
    pub const fn duration(self) -> Duration {
        Duration::from_nanos(self.0.nanos())
    }
}

impl TryFrom<VirtualTime> for Seconds {
    type Error = &'static str;

    fn try_from(time: VirtualTime) -> Result<Self, &'static str> {
        if time.nanos() <= COUNT_MAX {
            Ok(Self(time))
        } else {
            Err("this time is more than a hundred years away")
        }
    }
}

impl Serialize for Seconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self(time) = Self::try_from(self.0).map_err(S::Error::custom)?;
        seconds::serialize(&time, serializer)
    }
}

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let time = seconds::deserialize(deserializer)?;
        Self::try_from(time).map_err(D::Error::custom)
    }
}

/// A duration in milliseconds, exact to the nanosecond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Milliseconds(pub(crate) Duration);

/// Milliseconds are read and written as a time that is a thousand times as long, in seconds.
const THOUSAND: u64 = 1000;

impl Serialize for Milliseconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let nanos = u64::try_from(self.0.as_nanos()).unwrap_or(u64::MAX);
        let text = seconds::text(VirtualTime::from_nanos(nanos.saturating_mul(THOUSAND)));
        let text = text.strip_suffix(".0").unwrap_or(&text);
        let raw = RawValue::from_boxed_ron(text.into());
        raw.map_err(S::Error::custom)?.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Milliseconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        let text = raw.trim().get_ron();
        let nanos = seconds::parse(text).ok().map(VirtualTime::nanos);
        let nanos = nanos.filter(|nanos| nanos % THOUSAND == 0);
        let error = || {
            let start: String = text.chars().take(24).filter(|c| !c.is_control()).collect();
            D::Error::custom(format!(
                "`{start}` is not a time in milliseconds. Write digits, with up to six decimals"
            ))
        };
        nanos
            .map(|nanos| Self(Duration::from_nanos(nanos / THOUSAND)))
            .ok_or_else(error)
    }
}

/// A list with a maximum length.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct List<T, const MOST: usize>(pub(crate) Vec<T>);

impl<T, const MOST: usize> Default for List<T, MOST> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T, const MOST: usize> Deref for List<T, MOST> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T, const MOST: usize> std::ops::DerefMut for List<T, MOST> {
    fn deref_mut(&mut self) -> &mut [T] {
        &mut self.0
    }
}

impl<T, const MOST: usize> FromIterator<T> for List<T, MOST> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self(items.into_iter().collect())
    }
}

impl<T, const MOST: usize> IntoIterator for List<T, MOST> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<T, const MOST: usize> List<T, MOST> {
    /// Checks the length, so that the list can be read again.
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.0.len() > MOST {
            return Err(too_long(MOST));
        }
        Ok(())
    }
}

impl<T: Serialize, const MOST: usize> Serialize for List<T, MOST> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.check().map_err(S::Error::custom)?;
        self.0.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>, const MOST: usize> Deserialize<'de> for List<T, MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(ListVisitor(PhantomData))
    }
}

fn too_long(most: usize) -> String {
    format!("this list can have at most {most}")
}

struct ListVisitor<T, const MOST: usize>(PhantomData<T>);

impl<'de, T: Deserialize<'de>, const MOST: usize> Visitor<'de> for ListVisitor<T, MOST> {
    type Value = List<T, MOST>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "a list of at most {MOST}")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut sequence: A) -> Result<Self::Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = sequence.next_element()? {
            if items.len() == MOST {
                return Err(A::Error::custom(too_long(MOST)));
            }
            items.push(item);
        }
        Ok(List(items))
    }
}

/// A map with unique keys and a maximum length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct BoundedMap<const MOST: usize>(pub(crate) BTreeMap<String, String>);

impl<const MOST: usize> Serialize for BoundedMap<MOST> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.len() > MOST {
            return Err(S::Error::custom(too_many_keys(MOST)));
        }
        self.0.serialize(serializer)
    }
}

fn too_many_keys(most: usize) -> String {
    format!("there can be at most {most} keys")
}

impl<'de, const MOST: usize> Deserialize<'de> for BoundedMap<MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(BoundedMapVisitor::<MOST>)
    }
}

struct BoundedMapVisitor<const MOST: usize>;

impl<'de, const MOST: usize> Visitor<'de> for BoundedMapVisitor<MOST> {
    type Value = BoundedMap<MOST>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "at most {MOST} keys and values: {{\"x\": \"1\"}}")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<BoundedMap<MOST>, A::Error> {
        let mut values = BTreeMap::new();
        while let Some((key, value)) = map.next_entry::<String, String>()? {
            if values.len() == MOST {
                return Err(A::Error::custom(too_many_keys(MOST)));
            }
            if values.contains_key(&key) {
                let key = brief(&key);
                return Err(A::Error::custom(format!(
                    "the key `{key}` appears twice. Delete one of them"
                )));
            }
            values.insert(key, value);
        }
        Ok(BoundedMap(values))
    }
}

/// Returns the beginning of a text on one line, for an error message.
pub fn brief(text: &str) -> String {
    let whole = neutralised(text).replace('\n', " ");
    let mut brief: String = whole.chars().take(40).collect();
    if brief.len() < whole.len() {
        brief.push('…');
    }
    brief
}

/// A command. It is written as text, or as a byte string if it is not valid UTF-8.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TextOrBytes(pub(crate) Bytes);

impl Serialize for TextOrBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match std::str::from_utf8(&self.0) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => serializer.serialize_bytes(&self.0),
        }
    }
}

impl<'de> Deserialize<'de> for TextOrBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextOrBytesVisitor)
    }
}

struct TextOrBytesVisitor;

impl Visitor<'_> for TextOrBytesVisitor {
    type Value = TextOrBytes;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a command: \"text\", or b\"bytes\" if it is not text")
    }

    fn visit_str<E>(self, text: &str) -> Result<TextOrBytes, E> {
        Ok(TextOrBytes(Bytes::copy_from_slice(text.as_bytes())))
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<TextOrBytes, E> {
        Ok(TextOrBytes(Bytes::copy_from_slice(bytes)))
    }
}

/// Hash of a trace, in hexadecimal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct TraceHash(pub(crate) u128);

impl TryFrom<String> for TraceHash {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let is_plain = text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let hash = u128::from_str_radix(&text, 16).ok().filter(|_| is_plain);
        hash.map(Self)
            .ok_or_else(|| "a trace's hash is 32 hexadecimal digits".to_owned())
    }
}

impl From<TraceHash> for String {
    fn from(hash: TraceHash) -> Self {
        format!("{:032x}", hash.0)
    }
}

/// Replaces characters that could disturb a terminal.
pub fn neutralised(text: &str) -> String {
    let replaced = |character: char| {
        if is_unsafe(character) {
            char::REPLACEMENT_CHARACTER
        } else {
            character
        }
    };
    text.chars().map(replaced).collect()
}

/// True for control characters, and for characters that are invisible or change the direction of
/// text. A line break is allowed.
pub(crate) fn is_unsafe(character: char) -> bool {
    character != '\n' && (is_hidden(character) || is_variation(character))
}

/// True for variation selectors, which are invisible but harmless.
pub(crate) fn is_variation(character: char) -> bool {
    matches!(character, '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}
