//! Names of fields in JSON objects that people or their programs write.
//!
//! Serde ignores fields that it doesn't know, so a misspelled optional field would have no effect,
//! and no error would say so.

use std::borrow::Cow;
use std::fmt;

use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};
use strsim::osa_distance;

/// A struct from an object whose field names were checked. A name is an error if it is similar to
/// that of a missing field.
pub(crate) struct TypoCheckedObject<T> {
    pub(crate) value: T,
    /// The other unknown names, and the known ones. Some objects can have further fields.
    unknown: Option<UnknownFields>,
}

type UnknownFields = (Vec<String>, &'static [&'static str]);

impl<T> TypoCheckedObject<T> {
    /// Returns the names of the fields that the struct does not have.
    pub(crate) fn unknown(&self) -> &[String] {
        self.unknown.as_ref().map_or(&[], |(names, _)| names)
    }

    /// Returns the struct, if the object has no other fields.
    ///
    /// # Errors
    ///
    /// Names the first unknown field, and all known ones.
    pub(crate) fn only_known(self) -> Result<T, String> {
        self.unknown.map_or(Ok(self.value), |(names, known)| {
            Err(format!(
                "there is no field `{}`. The fields are `{}`",
                names[0],
                known.join("`, `")
            ))
        })
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for TypoCheckedObject<T> {
    fn deserialize<D: Deserializer<'de>>(object: D) -> Result<Self, D::Error> {
        let mut unknown = None;
        let value = T::deserialize(ObjectDeserializer {
            object,
            unknown: &mut unknown,
        })?;
        Ok(Self { value, unknown })
    }
}

/// Deserializes a struct, and checks the names of its fields.
struct ObjectDeserializer<'a, D> {
    object: D,
    unknown: &'a mut Option<UnknownFields>,
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for ObjectDeserializer<'_, D> {
    type Error = D::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let unknown = self.unknown;
        let visitor = StructVisitor {
            visitor,
            known,
            unknown,
        };
        self.object.deserialize_struct(name, known, visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.object.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

struct StructVisitor<'a, V> {
    visitor: V,
    known: &'static [&'static str],
    unknown: &'a mut Option<UnknownFields>,
}

impl<'de, V: Visitor<'de>> Visitor<'de> for StructVisitor<'_, V> {
    type Value = V::Value;

    fn expecting(&self, text: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.visitor.expecting(text)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<V::Value, A::Error> {
        let known = self.known;
        let mut names = ObjectFieldNames {
            known,
            present: 0,
            unknown: Vec::new(),
            is_complete: false,
        };
        let fields = FieldTrackingMapAccess {
            map,
            names: &mut names,
        };
        let value = self.visitor.visit_map(fields);
        if names.is_complete {
            if let Some((written, known)) = names.misspelled() {
                let mistake = format!("there is no field `{written}`. Write `{known}`");
                return Err(A::Error::custom(mistake));
            }
            *self.unknown = (!names.unknown.is_empty())
                .then(|| (names.unknown.into_iter().map(Cow::into_owned).collect(), known));
        }
        value
    }
}

/// The names of an object's fields.
struct ObjectFieldNames<'de> {
    known: &'static [&'static str],
    /// One bit for each known name that the object has.
    present: u64,
    unknown: Vec<Cow<'de, str>>,
    /// True after the last field.
    is_complete: bool,
}

impl ObjectFieldNames<'_> {
    /// Returns an unknown name that is similar to a missing one, and the missing one.
    fn misspelled(&self) -> Option<(&str, &'static str)> {
        self.unknown.iter().find_map(|written| {
            let mut known = self.known.iter().enumerate();
            let known = known
                .find(|(place, known)| self.present & (1 << place) == 0 && is_misspelled(written, known))?;
            Some((&**written, *known.1))
        })
    }
}

/// True if a name is probably a misspelling of a known one.
fn is_misspelled(written: &str, known: &str) -> bool {
    let plain = |name: &str| name.replace(['_', '-'], "").to_lowercase();
    let known = plain(known);
    osa_distance(&plain(written), &known) <= (known.len() / 4).min(2)
}

/// The fields of an object. Notes their names.
struct FieldTrackingMapAccess<'a, 'de, A> {
    map: A,
    names: &'a mut ObjectFieldNames<'de>,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for FieldTrackingMapAccess<'_, 'de, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, key: K) -> Result<Option<K::Value>, A::Error> {
        #[derive(Deserialize)]
        struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

        let Some(Name(name)) = self.map.next_key()? else {
            self.names.is_complete = true;
            return Ok(None);
        };
        match self.names.known.iter().position(|known| *known == name) {
            Some(place) => self.names.present |= 1 << place,
            None => self.names.unknown.push(name.clone()),
        }
        key.deserialize(name.into_deserializer()).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, value: S) -> Result<S::Value, A::Error> {
        self.map.next_value_seed(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_names_can_have_another_meaning() {
        for (written, known) in [
            ("sned", "send"),
            ("voted_for", "votedFor"),
            ("replyTo", "reply_to"),
            ("nextIdx", "nextIndex"),
            ("last_included_index", "lastIncludedIndex"),
        ] {
            assert!(is_misspelled(written, known), "{written}");
        }
        for (written, known) in [
            ("lastIndex", "nextIndex"),
            ("logs", "log"),
            ("leaderId", "leaderCommit"),
            ("conflictLen", "conflictTerm"),
            ("type", "term"),
        ] {
            assert!(!is_misspelled(written, known), "{written}");
        }
    }

    #[test]
    fn only_a_missing_field_can_be_misspelled() {
        #[derive(Debug, PartialEq, Deserialize)]
        struct Vote {
            term: u64,
            granted: Option<bool>,
        }
        let read = |text| serde_json::from_str::<TypoCheckedObject<Vote>>(text);
        let wrong = |text| read(text).err().expect(text).to_string();
        let error = wrong(r#"{"term": 1, "grantd": true}"#);
        assert!(
            error.starts_with("there is no field `grantd`. Write `granted`"),
            "{error}"
        );
        let error = wrong(r#"{"trem": 1}"#);
        assert!(
            error.starts_with("there is no field `trem`. Write `term`"),
            "{error}"
        );
        let error = wrong(r#"{"terms": 1, "#);
        assert!(!error.contains("terms"), "an object without an end: {error}");

        let more = read(r#"{"term": 1, "terms": [1], "granted": null}"#).expect("both fields");
        assert_eq!(
            more.value,
            Vote {
                term: 1,
                granted: None
            }
        );
        let error = more.only_known().expect_err("a third field");
        assert_eq!(
            error,
            "there is no field `terms`. The fields are `term`, `granted`"
        );
    }
}
