//! Deserializes values that authors can write either as a string or as a struct.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Deserializes a `T` from either a string, e.g. `"Who wins?"`, or a struct `Fields`, e.g.
/// `(text: "Who wins?", answer: "S3")`.
///
/// `expected` describes both forms, for the error message about any other input.
pub(crate) fn deserialize_text_or_fields<'de, T, Fields: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
    expected: &'static str,
    from_text: impl FnOnce(&str) -> Result<T, String>,
    from_fields: impl FnOnce(Fields) -> Result<T, &'static str>,
) -> Result<T, D::Error> {
    deserializer.deserialize_any(TextOrFieldsVisitor {
        expected,
        from_text,
        from_fields,
        fields: PhantomData,
    })
}

struct TextOrFieldsVisitor<FromText, FromFields, Fields> {
    expected: &'static str,
    from_text: FromText,
    from_fields: FromFields,
    fields: PhantomData<Fields>,
}

impl<'de, T, FromText, FromFields, Fields> Visitor<'de> for TextOrFieldsVisitor<FromText, FromFields, Fields>
where
    FromText: FnOnce(&str) -> Result<T, String>,
    FromFields: FnOnce(Fields) -> Result<T, &'static str>,
    Fields: Deserialize<'de>,
{
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.expected)
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<T, E> {
        (self.from_text)(text).map_err(E::custom)
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<T, M::Error> {
        let fields = Fields::deserialize(MapAccessDeserializer::new(map))?;
        (self.from_fields)(fields).map_err(M::Error::custom)
    }
}
