//! The encoding of commands, answers and snapshots: RON, version 1.
//!
//! Serde and RON can write values that they can't read, and they drop unknown fields. Both would lose
//! acknowledged writes. So what a server stores is [read back](encoded_for_storage) first, and what it
//! applies must be [understood whole](decoded_whole).

use std::any::type_name;
use std::collections::BTreeSet;
use std::error::Error;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::ignored;
use super::ordered::Ordered;

/// The levels of nesting that are written. More could overflow the stack of a server's thread.
const LEVELS_WRITTEN: usize = 128;
/// RON's reader counts up to three levels for one of its writer.
const LEVELS_READ: usize = 3 * LEVELS_WRITTEN + 3;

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
    #[error("`{0}` can't be decoded from its own encoding: {1}. Check its serde attributes")]
    OneWay(&'static str, ron::Error),
    #[error(
        "`{0}` loses fields when it is decoded from its own encoding. In an `untagged` enum, put the variant \
         with more fields first"
    )]
    Lossy(&'static str),
}

impl From<Mismatch> for EncodingError {
    fn from(mismatch: Mismatch) -> Self {
        Self::Value(mismatch.into())
    }
}

/// Encodes a value. Equal values get equal bytes.
pub(super) fn text_of<V: Serialize + ?Sized>(value: &V) -> Result<String, Mismatch> {
    let options = ron::Options::default().with_recursion_limit(LEVELS_WRITTEN);
    options.to_string(&Ordered(value)).map_err(|error| match error {
        ron::Error::ExceededRecursionLimit => Mismatch::TooDeep(type_name::<V>()),
        error => Mismatch::Unwritable(type_name::<V>(), error),
    })
}

pub(super) fn encoded(value: &impl Serialize) -> Result<Bytes, Mismatch> {
    text_of(value).map(Bytes::from)
}

/// Encodes a value, unless it could not be decoded again.
pub(super) fn encoded_for_storage<V: Serialize + DeserializeOwned>(value: &V) -> Result<Bytes, Mismatch> {
    let bytes = encoded(value)?;
    let (again, ignored) = read::<V>(&bytes).map_err(|error| Mismatch::OneWay(type_name::<V>(), error))?;

    // Serde silently ignores fields inside an `untagged` enum. The bytes may differ in their order, or in
    // a field that is ignored on purpose, so only the number of fields is compared.
    let fields = |text: &[u8]| text.split(|byte| *byte == b':').count();
    if ignored.is_empty() && fields(&encoded(&again)?) < fields(&bytes) {
        return Err(Mismatch::Lossy(type_name::<V>()));
    }
    Ok(bytes)
}

/// Decodes a value for a reader that may leave out fields.
pub(super) fn decoded<V: DeserializeOwned>(bytes: &[u8]) -> Result<V, Mismatch> {
    let (value, _) = read(bytes).map_err(unreadable::<V>)?;
    Ok(value)
}

/// Decodes a value, unless the bytes have a field that its type lacks.
pub(super) fn decoded_whole<V: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<V, Mismatch> {
    let (value, ignored) = read::<V>(bytes).map_err(unreadable::<V>)?;
    if ignored.is_empty() {
        return Ok(value);
    }

    // A type can write a field that it ignores on purpose, for example with `skip_deserializing`.
    let (_, own) = read::<V>(&encoded(&value)?).map_err(unreadable::<V>)?;
    match ignored.difference(&own).next() {
        Some(field) => Err(Mismatch::UnknownField(type_name::<V>(), field.clone())),
        None => Ok(value),
    }
}

/// Returns a value, and the names of the fields that its type has ignored.
fn read<V: DeserializeOwned>(bytes: &[u8]) -> Result<(V, BTreeSet<String>), ron::Error> {
    let options = ron::Options::default().with_recursion_limit(LEVELS_READ);
    let mut reader = ron::Deserializer::from_bytes_with_options(bytes, &options)?;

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
