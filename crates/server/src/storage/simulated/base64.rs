//! Bytes in Base64, for `#[serde(with)]`. In a text format, this is shorter than escaped bytes.

use ::base64::Engine as _;
use ::base64::engine::general_purpose::STANDARD;
use serde::de::Error as _;
use serde::{Deserialize as _, Deserializer, Serializer};

pub(super) fn serialize<T: Clone + Into<Vec<u8>>, S: Serializer>(
    bytes: &T,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&STANDARD.encode(bytes.clone().into()))
}

pub(super) fn deserialize<'de, T: From<Vec<u8>>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    let text = String::deserialize(deserializer)?;
    let bytes = STANDARD.decode(text);
    bytes
        .map(T::from)
        .map_err(|error| D::Error::custom(format!("these bytes are not Base64: {error}")))
}
