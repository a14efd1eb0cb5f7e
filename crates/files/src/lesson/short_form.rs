//! Values that people write as a text, or as a struct with named fields.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Reads a value that people write as a text, or as a struct `F` with named fields.
pub(crate) fn text_or_fields<'de, T, F: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
    expected: &'static str,
    of_text: impl FnOnce(&str) -> Result<T, String>,
    of_fields: impl FnOnce(F) -> Result<T, &'static str>,
) -> Result<T, D::Error> {
    deserializer.deserialize_any(TextOrFieldsVisitor {
        expected,
        of_text,
        of_fields,
        fields: PhantomData,
    })
}

struct TextOrFieldsVisitor<A, B, F> {
    expected: &'static str,
    of_text: A,
    of_fields: B,
    fields: PhantomData<F>,
}

impl<'de, T, A, B, F> Visitor<'de> for TextOrFieldsVisitor<A, B, F>
where
    A: FnOnce(&str) -> Result<T, String>,
    B: FnOnce(F) -> Result<T, &'static str>,
    F: Deserialize<'de>,
{
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.expected)
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<T, E> {
        (self.of_text)(text).map_err(E::custom)
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<T, M::Error> {
        let fields = F::deserialize(MapAccessDeserializer::new(map))?;
        (self.of_fields)(fields).map_err(M::Error::custom)
    }
}
