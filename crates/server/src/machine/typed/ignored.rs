//! Finds the fields that a type ignores while it is deserialized.
//!
//! The crate `serde_ignored` does the same, but it fails on a map whose keys are tuples or structs.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;

use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, EnumAccess, Error, MapAccess, SeqAccess, VariantAccess,
    Visitor,
};

/// The names of the fields that a type has ignored.
#[derive(Default)]
pub(super) struct IgnoredFields {
    /// Those that had a value. For serde, `None` is the same as a missing field.
    pub(super) lost: BTreeSet<String>,
    /// All of them, and the fields inside them.
    pub(super) all: BTreeSet<String>,
    /// True if a value was read before its type was known, as for `tag`, `untagged` and `flatten`. Fields that
    /// are ignored inside such a value are not in the sets.
    pub(super) has_untyped_values: bool,
}

pub(super) fn deserialize<'de, V: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<(V, IgnoredFields), D::Error> {
    let notes = IgnoredFieldNotes::default();
    let value = V::deserialize(IgnoredFieldAdapter(deserializer, &notes))?;
    Ok((value, notes.ignored.into_inner()))
}

#[derive(Default)]
struct IgnoredFieldNotes<'de> {
    /// When a value is ignored, this is the name of its field.
    last_text: Cell<Cow<'de, str>>,
    has_none: Cell<bool>,
    ignored: RefCell<IgnoredFields>,
}

/// A deserializer, a visitor or one of their helpers. It wraps all that it passes on.
struct IgnoredFieldAdapter<'notes, 'de, X>(X, &'notes IgnoredFieldNotes<'de>);

/// Forwards methods whose last argument is a visitor.
macro_rules! forward_visitor {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {
        $(fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, X::Error> {
            self.0.$method($($argument,)* IgnoredFieldAdapter(visitor, self.1))
        })*
    };
}

/// Forwards methods of a visitor that get no nested value.
macro_rules! forward_value {
    ($($method:ident($($argument:ident: $type:ty)?))*) => {
        $(fn $method<E: Error>(self, $($argument: $type)?) -> Result<X::Value, E> {
            self.0.$method($($argument)?)
        })*
    };
}

/// Forwards methods of a visitor that get access to nested values.
macro_rules! forward_access {
    ($($method:ident($access:ident))*) => {
        $(fn $method<A: $access<'de>>(self, access: A) -> Result<X::Value, A::Error> {
            self.0.$method(IgnoredFieldAdapter(access, self.1))
        })*
    };
}

type FieldName = &'static str;
type FieldNames = &'static [FieldName];

impl<'de, X: Deserializer<'de>> Deserializer<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Error = X::Error;

    forward_visitor! {
        deserialize_identifier() deserialize_bool() deserialize_char()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_f32() deserialize_f64()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_option() deserialize_unit() deserialize_seq() deserialize_map()
        deserialize_unit_struct(name: FieldName)
        deserialize_newtype_struct(name: FieldName)
        deserialize_tuple(length: usize)
        deserialize_tuple_struct(name: FieldName, length: usize)
        deserialize_struct(name: FieldName, fields: FieldNames)
        deserialize_enum(name: FieldName, variants: FieldNames)
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, X::Error> {
        self.1.ignored.borrow_mut().has_untyped_values = true;
        self.0.deserialize_any(IgnoredFieldAdapter(visitor, self.1))
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, X::Error> {
        // Each nested value comes here again, so these notes are only about this value itself.
        let own = IgnoredFieldNotes::default();
        let value = self
            .0
            .deserialize_ignored_any(IgnoredFieldAdapter(visitor, &own))?;

        // Inside an ignored struct, the name of a field is ignored, too. It comes before its value.
        let name = self.1.last_text.replace(own.last_text.take()).into_owned();
        let mut ignored = self.1.ignored.borrow_mut();
        if !own.has_none.get() {
            ignored.lost.insert(name.clone());
        }
        if !name.is_empty() {
            ignored.all.insert(name);
        }
        ignored.all.extend(own.ignored.into_inner().all);
        Ok(value)
    }
}

impl<'de, X: Visitor<'de>> Visitor<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Value = X::Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.expecting(formatter)
    }

    forward_value! {
        visit_bool(value: bool) visit_char(value: char) visit_f32(value: f32) visit_f64(value: f64)
        visit_i8(value: i8) visit_i16(value: i16) visit_i32(value: i32) visit_i64(value: i64)
        visit_u8(value: u8) visit_u16(value: u16) visit_u32(value: u32) visit_u64(value: u64)
        visit_i128(value: i128) visit_u128(value: u128)
        visit_bytes(value: &[u8]) visit_borrowed_bytes(value: &'de [u8]) visit_byte_buf(value: Vec<u8>)
        visit_unit()
    }

    forward_access! {
        visit_some(Deserializer) visit_newtype_struct(Deserializer)
        visit_seq(SeqAccess) visit_map(MapAccess) visit_enum(EnumAccess)
    }

    fn visit_none<E: Error>(self) -> Result<X::Value, E> {
        self.1.has_none.set(true);
        self.0.visit_none()
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<X::Value, E> {
        self.1.last_text.set(text.to_owned().into());
        self.0.visit_str(text)
    }

    fn visit_borrowed_str<E: Error>(self, text: &'de str) -> Result<X::Value, E> {
        self.1.last_text.set(text.into());
        self.0.visit_borrowed_str(text)
    }

    fn visit_string<E: Error>(self, text: String) -> Result<X::Value, E> {
        self.1.last_text.set(text.clone().into());
        self.0.visit_string(text)
    }
}

impl<'de, X: DeserializeSeed<'de>> DeserializeSeed<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Value = X::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<X::Value, D::Error> {
        self.0.deserialize(IgnoredFieldAdapter(deserializer, self.1))
    }
}

impl<'de, X: SeqAccess<'de>> SeqAccess<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Error = X::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, X::Error> {
        self.0.next_element_seed(IgnoredFieldAdapter(seed, self.1))
    }
}

impl<'de, X: MapAccess<'de>> MapAccess<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Error = X::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, X::Error> {
        self.0.next_key_seed(IgnoredFieldAdapter(seed, self.1))
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, X::Error> {
        self.0.next_value_seed(IgnoredFieldAdapter(seed, self.1))
    }
}

impl<'de, 'notes, X: EnumAccess<'de>> EnumAccess<'de> for IgnoredFieldAdapter<'notes, 'de, X> {
    type Error = X::Error;
    type Variant = IgnoredFieldAdapter<'notes, 'de, X::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), X::Error> {
        let (name, variant) = self.0.variant_seed(seed)?;
        Ok((name, IgnoredFieldAdapter(variant, self.1)))
    }
}

impl<'de, X: VariantAccess<'de>> VariantAccess<'de> for IgnoredFieldAdapter<'_, 'de, X> {
    type Error = X::Error;

    forward_visitor! {
        tuple_variant(length: usize)
        struct_variant(fields: FieldNames)
    }

    fn unit_variant(self) -> Result<(), X::Error> {
        self.0.unit_variant()
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, X::Error> {
        self.0.newtype_variant_seed(IgnoredFieldAdapter(seed, self.1))
    }
}
