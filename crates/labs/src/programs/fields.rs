//! Detects misspelled field names in JSON objects that users or their programs write.
//!
//! Serde ignores fields that it doesn't know, so a misspelled optional field would have no effect,
//! and no error would say so.

use std::borrow::Cow;
use std::fmt;

use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};
use strsim::osa_distance;

/// A struct that was deserialized with a check for misspelled field names.
///
/// Deserialization fails if an unknown name is similar to the name of a missing field. Other
/// unknown names are only recorded, because some objects may have extra fields.
pub(crate) struct TypoCheckedObject<T> {
    pub(crate) value: T,
    /// `None` if the object has no unknown field.
    unknown_fields: Option<UnknownFields>,
}

/// The fields of an object that its struct does not have.
struct UnknownFields {
    /// Invariant: not empty.
    names: Vec<String>,
    /// The struct's field names, for the error message.
    expected_names: &'static [&'static str],
}

impl<T> TypoCheckedObject<T> {
    /// Returns the names of the fields that the struct does not have.
    pub(crate) fn unknown_field_names(&self) -> &[String] {
        match &self.unknown_fields {
            Some(unknown_fields) => &unknown_fields.names,
            None => &[],
        }
    }

    /// Returns the struct, if the object has no unknown fields.
    ///
    /// # Errors
    ///
    /// Returns e.g. ``there is no field `id`. The fields are `index`, `term` ``.
    pub(crate) fn require_no_unknown_fields(self) -> Result<T, String> {
        let Some(unknown_fields) = self.unknown_fields else {
            return Ok(self.value);
        };
        Err(format!(
            "there is no field `{}`. The fields are `{}`",
            unknown_fields.names[0],
            unknown_fields.expected_names.join("`, `")
        ))
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for TypoCheckedObject<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut unknown_fields = None;
        let value = T::deserialize(TypoCheckingDeserializer {
            inner: deserializer,
            unknown_fields: &mut unknown_fields,
        })?;
        Ok(Self {
            value,
            unknown_fields,
        })
    }
}

/// Wraps a deserializer to intercept `deserialize_struct`, where serde reveals a struct's field
/// names.
struct TypoCheckingDeserializer<'a, D> {
    inner: D,
    /// Receives the object's unknown fields.
    unknown_fields: &'a mut Option<UnknownFields>,
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for TypoCheckingDeserializer<'_, D> {
    type Error = D::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        struct_name: &'static str,
        field_names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let checking_visitor = TypoCheckingVisitor {
            inner: visitor,
            expected_names: field_names,
            unknown_fields: self.unknown_fields,
        };
        self.inner
            .deserialize_struct(struct_name, field_names, checking_visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

/// Wraps a struct's visitor, and checks the object's field names after it has run.
struct TypoCheckingVisitor<'a, V> {
    inner: V,
    expected_names: &'static [&'static str],
    /// Receives the object's unknown fields.
    unknown_fields: &'a mut Option<UnknownFields>,
}

impl<'de, V: Visitor<'de>> Visitor<'de> for TypoCheckingVisitor<'_, V> {
    type Value = V::Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(formatter)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<V::Value, A::Error> {
        // Let the struct's visitor read the object, and record each key on the way.
        let mut names = ObjectFieldNames {
            expected: self.expected_names,
            present_mask: 0,
            unknown: Vec::new(),
            is_complete: false,
        };
        let result = self.inner.visit_map(FieldTrackingMapAccess {
            inner: map,
            names: &mut names,
        });

        // If the visitor stopped early, we can't tell which fields are missing.
        if !names.is_complete {
            return result;
        }

        // A typo takes precedence over the visitor's error, which would only be "missing field".
        if let Some((typo, intended_name)) = names.find_typo() {
            let message = format!("there is no field `{typo}`. Write `{intended_name}`");
            return Err(A::Error::custom(message));
        }

        if !names.unknown.is_empty() {
            *self.unknown_fields = Some(UnknownFields {
                names: names.unknown.into_iter().map(Cow::into_owned).collect(),
                expected_names: self.expected_names,
            });
        }
        result
    }
}

/// The field names that were read from an object so far.
struct ObjectFieldNames<'de> {
    /// The struct's field names.
    expected: &'static [&'static str],
    /// Bit `i` is set if the object has the field `expected[i]`.
    present_mask: u64,
    unknown: Vec<Cow<'de, str>>,
    /// True after the object's last field was read.
    is_complete: bool,
}

impl ObjectFieldNames<'_> {
    /// Returns the first unknown name that resembles a missing field, and that field's name, e.g.
    /// `("sned", "send")`.
    fn find_typo(&self) -> Option<(&str, &'static str)> {
        for unknown_name in &self.unknown {
            for (index, expected_name) in self.expected.iter().enumerate() {
                let is_missing = self.present_mask & (1 << index) == 0;
                if is_missing && is_misspelled(unknown_name, expected_name) {
                    return Some((unknown_name, expected_name));
                }
            }
        }
        None
    }
}

/// Returns true if `name` is probably a misspelling of `expected_name`, e.g. `voted_for` for
/// `votedFor`. Case, underscores and hyphens are ignored.
fn is_misspelled(name: &str, expected_name: &str) -> bool {
    const CHARS_PER_EDIT: usize = 4;
    const EDIT_LIMIT: usize = 2;

    let normalize = |name: &str| name.replace(['_', '-'], "").to_lowercase();
    let name = normalize(name);
    let expected_name = normalize(expected_name);

    // Short names get fewer edits, because a similar name can mean something else: `log`, `logs`.
    let allowed_edits = (expected_name.len() / CHARS_PER_EDIT).min(EDIT_LIMIT);
    osa_distance(&name, &expected_name) <= allowed_edits
}

/// Wraps the access to an object's fields, and records each key in `names`.
struct FieldTrackingMapAccess<'a, 'de, A> {
    inner: A,
    names: &'a mut ObjectFieldNames<'de>,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for FieldTrackingMapAccess<'_, 'de, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        // Serde borrows a `Cow` from the input only if it is a field with `#[serde(borrow)]`.
        #[derive(Deserialize)]
        struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

        let Some(Name(name)) = self.inner.next_key()? else {
            self.names.is_complete = true;
            return Ok(None);
        };

        match self.names.expected.iter().position(|expected| *expected == name) {
            Some(index) => self.names.present_mask |= 1 << index,
            None => self.names.unknown.push(name.clone()),
        }

        // Pass the key on to the struct's visitor.
        seed.deserialize(name.into_deserializer()).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(seed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_typos_from_names_with_another_meaning() {
        for (name, expected_name) in [
            ("sned", "send"),
            ("voted_for", "votedFor"),
            ("replyTo", "reply_to"),
            ("nextIdx", "nextIndex"),
            ("last_included_index", "lastIncludedIndex"),
        ] {
            assert!(is_misspelled(name, expected_name), "{name}");
        }
        for (name, expected_name) in [
            ("lastIndex", "nextIndex"),
            ("logs", "log"),
            ("leaderId", "leaderCommit"),
            ("conflictLen", "conflictTerm"),
            ("type", "term"),
        ] {
            assert!(!is_misspelled(name, expected_name), "{name}");
        }
    }

    #[test]
    fn only_a_missing_field_can_be_misspelled() {
        #[derive(Debug, PartialEq, Deserialize)]
        struct Vote {
            term: u64,
            granted: Option<bool>,
        }
        let parse = |text| serde_json::from_str::<TypoCheckedObject<Vote>>(text);
        let parse_error = |text| parse(text).err().expect(text).to_string();

        let error = parse_error(r#"{"term": 1, "grantd": true}"#);
        assert!(
            error.starts_with("there is no field `grantd`. Write `granted`"),
            "{error}"
        );
        let error = parse_error(r#"{"trem": 1}"#);
        assert!(
            error.starts_with("there is no field `trem`. Write `term`"),
            "{error}"
        );
        let error = parse_error(r#"{"terms": 1, "#);
        assert!(!error.contains("terms"), "an object without an end: {error}");

        let with_extra_field = parse(r#"{"term": 1, "terms": [1], "granted": null}"#).expect("both fields");
        assert_eq!(
            with_extra_field.value,
            Vote {
                term: 1,
                granted: None
            }
        );
        let error = with_extra_field
            .require_no_unknown_fields()
            .expect_err("a third field");
        assert_eq!(
            error,
            "there is no field `terms`. The fields are `term`, `granted`"
        );
    }
}
