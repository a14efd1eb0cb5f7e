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
use raft_simulator::explain::phrases::shorten;
use raft_simulator::playground::COUNT_MAX;
use ron::value::RawValue;
use serde::de::{Error as _, MapAccess, SeqAccess, Visitor};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::seconds;

/// True if a field has its default value, for `#[serde(skip_serializing_if)]`.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Serializes an optional value without `Some`, which RON would add to raw numbers.
#[expect(clippy::ref_option, reason = "serde requires this signature")]
pub(crate) fn serialize_without_some<T: Serialize, S: Serializer>(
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
/// Like [`List`] and `BoundedMap`, it checks its limit when serializing as well as when
/// deserializing. So every save that was written can be read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seconds(VirtualTime);

impl Seconds {
    pub(crate) const fn from_time(time: VirtualTime) -> Self {
        Self(time)
    }

    pub(crate) fn from_duration(duration: Duration) -> Self {
        Self(VirtualTime::default().after(duration))
    }

    pub(crate) const fn to_virtual_time(self) -> VirtualTime {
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

/// Scales a duration so that the code for seconds can parse and format it: 1.5 ms becomes 1.5 s.
const MILLIS_PER_SECOND: u64 = 1000;

impl Serialize for Milliseconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let nanos = u64::try_from(self.0.as_nanos()).unwrap_or(u64::MAX);

        // Scale up to reuse the format of seconds: 1.5 ms becomes `1.5`, and 2 ms becomes `2`.
        let scaled_time = VirtualTime::from_nanos(nanos.saturating_mul(MILLIS_PER_SECOND));
        let text = seconds::format_seconds(scaled_time);
        let text = text.strip_suffix(".0").unwrap_or(&text);

        let raw_number = RawValue::from_boxed_ron(text.into()).map_err(S::Error::custom)?;
        raw_number.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Milliseconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw_number = Box::<RawValue>::deserialize(deserializer)?;
        let text = raw_number.trim().get_ron();

        // Parse e.g. `1.5` as seconds and scale it down. A remainder would be less than a nanosecond.
        if let Ok(scaled_time) = seconds::parse(text)
            && scaled_time.nanos() % MILLIS_PER_SECOND == 0
        {
            let nanos = scaled_time.nanos() / MILLIS_PER_SECOND;
            return Ok(Self(Duration::from_nanos(nanos)));
        }

        let excerpt = seconds::excerpt_for_error(text);
        Err(D::Error::custom(format!(
            "`{excerpt}` is not a time in milliseconds. Write digits, with up to six decimals"
        )))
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
    /// Returns an error if the list is too long to be deserialized again.
    pub(crate) fn check_length(&self) -> Result<(), String> {
        if self.0.len() > MOST {
            return Err(format_list_too_long_error(MOST));
        }
        Ok(())
    }
}

impl<T: Serialize, const MOST: usize> Serialize for List<T, MOST> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.check_length().map_err(S::Error::custom)?;
        self.0.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>, const MOST: usize> Deserialize<'de> for List<T, MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(ListVisitor(PhantomData))
    }
}

fn format_list_too_long_error(max_len: usize) -> String {
    format!("this list can have at most {max_len}")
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
                return Err(A::Error::custom(format_list_too_long_error(MOST)));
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
            return Err(S::Error::custom(format_too_many_keys_error(MOST)));
        }
        self.0.serialize(serializer)
    }
}

fn format_too_many_keys_error(max_len: usize) -> String {
    format!("there can be at most {max_len} keys")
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
        let mut entries = BTreeMap::new();
        while let Some((key, value)) = map.next_entry::<String, String>()? {
            if entries.len() == MOST {
                return Err(A::Error::custom(format_too_many_keys_error(MOST)));
            }
            if entries.contains_key(&key) {
                let key = brief(&key);
                return Err(A::Error::custom(format!(
                    "the key `{key}` appears twice. Delete one of them"
                )));
            }
            entries.insert(key, value);
        }
        Ok(BoundedMap(entries))
    }
}

/// Shortens a user's text for an error message: one line, safe to print, and cut with `…` after 40
/// characters.
pub fn brief(text: &str) -> String {
    const EXCERPT_CHARS: usize = 40;

    let line = neutralised(text).replace('\n', " ");
    shorten(&line, EXCERPT_CHARS)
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
        const HEX_DIGITS: usize = 32;

        // `from_str_radix` alone would also accept fewer digits, or a leading `+`.
        let is_well_formed = text.len() == HEX_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        match u128::from_str_radix(&text, 16) {
            Ok(hash) if is_well_formed => Ok(Self(hash)),
            _ => Err("a trace's hash is 32 hexadecimal digits".to_owned()),
        }
    }
}

impl From<TraceHash> for String {
    fn from(hash: TraceHash) -> Self {
        format!("{:032x}", hash.0)
    }
}

/// Makes a text safe to print in a terminal: control and invisible characters become U+FFFD. Line
/// breaks are kept.
pub fn neutralised(text: &str) -> String {
    let replace_if_unsafe = |character: char| {
        if is_unsafe_to_print(character) {
            char::REPLACEMENT_CHARACTER
        } else {
            character
        }
    };
    text.chars().map(replace_if_unsafe).collect()
}

/// True for control characters, and for characters that are invisible or change the direction of
/// text. A line break is allowed.
pub(crate) fn is_unsafe_to_print(character: char) -> bool {
    character != '\n' && (is_hidden(character) || is_variation_selector(character))
}

/// True for variation selectors, which are invisible but harmless.
pub(crate) fn is_variation_selector(character: char) -> bool {
    matches!(character, '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}
