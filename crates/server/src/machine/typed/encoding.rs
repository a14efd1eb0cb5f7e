//! The encoding of commands, answers and snapshots: RON, version 1.
//!
//! Serde and RON can write values that they read as others or not at all, and they drop unknown fields. Each
//! would lose acknowledged writes. So what a server stores is [read back](encoded_for_storage) first, and
//! what it applies must be [understood whole](decoded_whole).

use std::any::type_name;
use std::error::Error;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::compact::Compact;
use super::discard::Discard;
use super::fingerprint::{Fingerprint, OUTSIDE, Recorder};
use super::ignored::{self, Ignored};
use super::ordered::{Ordered, Pass};

/// Most commands and answers fit into this number of bytes.
const USUAL_LENGTH: usize = 56;

/// The levels of nesting that are written. More could overflow the stack of a server's thread.
const LEVELS_WRITTEN: usize = 128;
/// RON's reader counts up to three levels for one of its writer.
pub(super) const LEVELS_PER_BRACKET: usize = 3;
pub(super) const LEVELS_READ: usize = LEVELS_PER_BRACKET * (LEVELS_WRITTEN + 1);

const ADVICE: &str = "Check its serde attributes: RON can't read newtypes, empty structs or similar variants \
    inside `tag`, `untagged` and `flatten`. If such a type is stored already, add a new one instead of changing it";

/// Why bytes and a typed value do not fit together.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum EncodingError {
    /// A value can't be encoded or decoded here. The message names its type.
    #[error("{0}")]
    Value(#[source] Box<dyn Error + Send + Sync>),
    /// The server can't decode the command, or can't encode its answer.
    #[error("the server says: {0}")]
    Refused(String),
}

/// A command that its own client has refused.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(super) struct Unsent(pub(super) Mismatch);

impl EncodingError {
    /// True if no server has seen the command.
    pub(crate) fn is_unsent(&self) -> bool {
        matches!(self, Self::Value(cause) if cause.is::<Unsent>())
    }
}

/// Each variant begins with the name of a type.
#[derive(Debug, thiserror::Error)]
pub(super) enum Mismatch {
    #[error("`{0}` can't be encoded in RON: {1}")]
    Unwritable(&'static str, ron::Error),
    #[error("`{0}` is nested too deeply. Keep the nodes of a tree in one list or map")]
    TooDeep(&'static str),
    #[error("`{0}` can't be decoded: {1}")]
    Unreadable(&'static str, ron::Error),
    #[error("`{0}` has no field `{1}`, whose value would be lost")]
    UnknownField(&'static str, String),
    #[error("`{0}` can't be decoded from its own encoding: {1}. {ADVICE}")]
    OneWay(&'static str, ron::Error),
    #[error(
        "`{0}` loses fields when it is decoded from its own encoding, such as `{1}`. In an `untagged` enum, put \
         the variant with more fields first"
    )]
    Lossy(&'static str, &'static str),
    #[error(
        "`{0}` would come back changed{place}. {ADVICE}",
        place = place_of(.1)
    )]
    Changed(&'static str, &'static str),
}

fn place_of(field: &str) -> String {
    match field {
        OUTSIDE => String::new(),
        field => format!(", in the field `{field}`"),
    }
}

impl From<Mismatch> for EncodingError {
    fn from(mismatch: Mismatch) -> Self {
        Self::Value(mismatch.into())
    }
}

/// Encodes a value. Equal values get equal bytes.
pub(super) fn text_of<V: Serialize + ?Sized>(value: &V) -> Result<String, Mismatch> {
    write(value, Pass::TEXT)
}

fn write<V: Serialize + ?Sized>(value: &V, pass: Pass<'_>) -> Result<String, Mismatch> {
    let options = ron::Options::default().with_recursion_limit(LEVELS_WRITTEN);
    let mut text = String::with_capacity(USUAL_LENGTH);
    match options.to_writer(&mut text, &Ordered(value, pass)) {
        Ok(()) => Ok(text),
        Err(ron::Error::ExceededRecursionLimit) => Err(Mismatch::TooDeep(type_name::<V>())),
        Err(error) => Err(Mismatch::Unwritable(type_name::<V>(), error)),
    }
}

pub(super) fn encoded(value: &impl Serialize) -> Result<Bytes, Mismatch> {
    text_of(value).map(Bytes::from)
}

/// Encodes a value, unless it would not come back equal.
pub(super) fn encoded_for_storage<V: Serialize + DeserializeOwned>(value: &V) -> Result<Bytes, Mismatch> {
    let (bytes, fingerprint) = encoded_unverified(value)?;
    verify::<V>(&bytes, &fingerprint)?;
    Ok(bytes)
}

/// The first half of [`encoded_for_storage`]. It passes over the value once.
pub(super) fn encoded_unverified<V: Serialize>(value: &V) -> Result<(Bytes, Fingerprint), Mismatch> {
    let recorder = Recorder::default();
    let text = write(value, recording(value, &recorder))?;
    Ok((text.into(), recorder.finish()))
}

/// The second half, which does not need the value.
pub(super) fn verify<V: Serialize + DeserializeOwned>(
    bytes: &[u8],
    original: &Fingerprint,
) -> Result<(), Mismatch> {
    let name = type_name::<V>();
    let (again, ignored) = read::<V>(bytes).map_err(|error| Mismatch::OneWay(name, error))?;

    let recorder = Recorder::default();
    let pass = Pass {
        sorts: false,
        ..recording(&again, &recorder)
    };
    Ordered(&again, pass)
        .serialize(Discard)
        .map_err(|error| Mismatch::Unwritable(name, error))?;
    let again = recorder.finish();

    // A type can write a field that it ignores on purpose, for example with `skip_deserializing`.
    let Some(changed) = original.difference(&again, &ignored.all) else {
        return Ok(());
    };
    Err(match original.lost_in(&again, &ignored.all) {
        Some(lost) => Mismatch::Lossy(name, lost),
        None => Mismatch::Changed(name, changed),
    })
}

fn recording<'a, V>(value: &V, recorder: &'a Recorder) -> Pass<'a> {
    // Serde does not say which variant of an `untagged` enum it writes. For the whole value, Rust can tell.
    let field = recorder.field(OUTSIDE);
    field.add(std::mem::discriminant(value));
    Pass {
        field: Some(field),
        ..Pass::TEXT
    }
}

/// Decodes a value for a reader that may leave out fields.
pub(super) fn decoded<V: DeserializeOwned>(bytes: &[u8]) -> Result<V, Mismatch> {
    let (value, _) = read(bytes).map_err(unreadable::<V>)?;
    Ok(value)
}

/// Decodes a value, unless the bytes have a value in a field that its type lacks.
pub(super) fn decoded_whole<V: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<V, Mismatch> {
    let (value, ignored) = read::<V>(bytes).map_err(unreadable::<V>)?;
    if ignored.lost.is_empty() {
        return Ok(value);
    }

    // Nothing is lost in a field that the type itself writes, and ignores on purpose.
    let (_, own) = read::<V>(&encoded(&value)?).map_err(unreadable::<V>)?;
    match ignored
        .lost
        .iter()
        .find(|name| !own.all.contains(*name) && !own.lost.contains(*name))
    {
        Some(field) => Err(Mismatch::UnknownField(type_name::<V>(), field.clone())),
        None => Ok(value),
    }
}

/// Returns a value, and the names of the fields that its type has ignored.
fn read<V: DeserializeOwned>(bytes: &[u8]) -> Result<(V, Ignored), ron::Error> {
    let text = std::str::from_utf8(bytes)?;
    let mut compact = Compact::new(text);
    if let Ok(read) = ignored::deserialize(&mut compact)
        && compact.has_read_all()
    {
        return Ok(read);
    }

    let options = ron::Options::default().with_recursion_limit(LEVELS_READ);
    let mut reader = ron::Deserializer::from_str_with_options(text, &options)?;

    let (value, ignored) = ignored::deserialize(&mut reader)?;
    reader.end()?;
    Ok((value, ignored))
}

fn unreadable<V>(error: ron::Error) -> Mismatch {
    match error {
        ron::Error::ExceededRecursionLimit => Mismatch::TooDeep(type_name::<V>()),
        error => Mismatch::Unreadable(type_name::<V>(), error),
    }
}
