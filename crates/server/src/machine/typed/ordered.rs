//! Serializes hash maps and hash sets in a fixed order, and takes a [fingerprint](super::fingerprint) in the
//! same pass.
//!
//! A hash table's order differs from server to server, so equal states and answers would have different
//! bytes. All other collections keep their order, because it can have a meaning. Serde does not say which
//! kind of collection it is given, so only the name of the type can tell.

use std::any::type_name;
use std::hash::Hash;

use serde::ser::{
    Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

use super::fingerprint::Field;

/// The work of a pass over a value, besides serializing it.
#[derive(Clone, Copy)]
pub(super) struct Pass<'a> {
    /// A fingerprint alone needs no order.
    pub(super) sorts: bool,
    /// The field around the value, if the pass takes a fingerprint.
    pub(super) field: Option<Field<'a>>,
}

impl Pass<'_> {
    pub(super) const TEXT: Self = Self {
        sorts: true,
        field: None,
    };

    fn note(self, fact: impl Hash) {
        if let Some(field) = self.field {
            field.add(fact);
        }
    }

    #[inline]
    fn inner(self, name: Name) -> Self {
        Self {
            field: self.field.map(|field| field.inner(name)),
            ..self
        }
    }
}

/// A value whose hash tables are serialized in a fixed order.
pub(super) struct Ordered<'a, V>(pub(super) V, pub(super) Pass<'a>);

/// A serializer, or a part of one, that wraps each nested value in [`Ordered`].
struct Ordering<'a, S>(S, Pass<'a>);

impl<V: Serialize> Serialize for Ordered<'_, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Ordering(serializer, self.1))
    }
}

/// The text of a NaN does not have its bits.
fn bits_of(number: f64) -> Option<u64> {
    (!number.is_nan()).then(|| number.to_bits())
}

fn is_hash_table<Collection>() -> bool {
    let name = type_name::<Collection>();
    let path = name.split_once('<').map_or(name, |(path, _)| path);
    path.ends_with("::HashMap") || path.ends_with("::HashSet")
}

/// If a key can't be encoded, it fails again when it is written.
fn rank_of(key: &impl Serialize) -> Option<String> {
    ron::to_string(&Ordered(key, Pass::TEXT)).ok()
}

/// Forwards methods that get no nested value.
macro_rules! forward {
    ($($method:ident($($argument:ident: $type:ty),*);)*) => {
        $(fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.1.note((stringify!($method), $($argument),*));
            self.0.$method($($argument),*)
        })*
    };
}

/// Forwards methods that begin a compound value. The last argument is its length, which can be a mere hint.
macro_rules! forward_compound {
    ($($method:ident($($argument:ident: $type:ty),*; $length:ty) -> $part:ident;)*) => {
        $(type $part = Ordering<'a, S::$part>;

        fn $method(self, $($argument: $type,)* length: $length) -> Result<Self::$part, S::Error> {
            self.1.note((stringify!($method), $($argument),*));
            self.0.$method($($argument,)* length).map(|part| Ordering(part, self.1))
        })*
    };
}

type Name = &'static str;

impl<'a, S: Serializer> Serializer for Ordering<'a, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    forward! {
        serialize_bool(value: bool);
        serialize_i8(value: i8);
        serialize_i16(value: i16);
        serialize_i32(value: i32);
        serialize_i64(value: i64);
        serialize_i128(value: i128);
        serialize_u8(value: u8);
        serialize_u16(value: u16);
        serialize_u32(value: u32);
        serialize_u64(value: u64);
        serialize_u128(value: u128);
        serialize_char(value: char);
        serialize_bytes(value: &[u8]);
        serialize_none();
        serialize_unit();
        serialize_unit_struct(name: Name);
        serialize_unit_variant(name: Name, index: u32, variant: Name);
    }

    forward_compound! {
        serialize_seq(; Option<usize>) -> SerializeSeq;
        serialize_map(; Option<usize>) -> SerializeMap;
        serialize_tuple(; usize) -> SerializeTuple;
        serialize_tuple_struct(name: Name; usize) -> SerializeTupleStruct;
        serialize_tuple_variant(name: Name, index: u32, variant: Name; usize) -> SerializeTupleVariant;
        serialize_struct(name: Name; usize) -> SerializeStruct;
        serialize_struct_variant(name: Name, index: u32, variant: Name; usize) -> SerializeStructVariant;
    }

    fn serialize_str(self, value: &str) -> Result<S::Ok, S::Error> {
        if let Some(field) = self.1.field {
            field.add_text(value);
        }
        self.0.serialize_str(value)
    }

    fn serialize_f32(self, value: f32) -> Result<S::Ok, S::Error> {
        self.1.note(("f32", bits_of(value.into())));
        self.0.serialize_f32(value)
    }

    fn serialize_f64(self, value: f64) -> Result<S::Ok, S::Error> {
        self.1.note(("f64", bits_of(value)));
        self.0.serialize_f64(value)
    }

    fn serialize_some<V: Serialize + ?Sized>(self, value: &V) -> Result<S::Ok, S::Error> {
        self.1.note("some");
        self.0.serialize_some(&Ordered(value, self.1))
    }

    fn serialize_newtype_struct<V: Serialize + ?Sized>(
        self,
        name: Name,
        value: &V,
    ) -> Result<S::Ok, S::Error> {
        self.1.note(("newtype", name));
        self.0.serialize_newtype_struct(name, &Ordered(value, self.1))
    }

    fn serialize_newtype_variant<V: Serialize + ?Sized>(
        self,
        name: Name,
        index: u32,
        variant: Name,
        value: &V,
    ) -> Result<S::Ok, S::Error> {
        self.1.note(("newtype", name, index));
        self.0
            .serialize_newtype_variant(name, index, variant, &Ordered(value, self.1))
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Result<S::Ok, S::Error> {
        self.1.note("list");
        let items = items.into_iter().map(|item| Ordered(item, self.1));
        if !self.1.sorts || !is_hash_table::<I>() {
            return self.0.collect_seq(items);
        }

        let mut items: Vec<_> = items.collect();
        items.sort_by_cached_key(|item| rank_of(&item.0));
        self.0.collect_seq(items)
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(
        self,
        pairs: I,
    ) -> Result<S::Ok, S::Error> {
        self.1.note("map");
        let pairs = pairs
            .into_iter()
            .map(|(key, value)| (Ordered(key, self.1), Ordered(value, self.1)));
        if !self.1.sorts || !is_hash_table::<I>() {
            return self.0.collect_map(pairs);
        }

        let mut pairs: Vec<_> = pairs.collect();
        pairs.sort_by_cached_key(|(key, _)| rank_of(&key.0));
        self.0.collect_map(pairs)
    }
}

/// Implements the traits for the parts of a compound value.
macro_rules! parts {
    ($($part:ident { $($method:ident($($name:ident)?);)* })*) => {
        $(impl<S: $part> $part for Ordering<'_, S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(fn $method<V: Serialize + ?Sized>(&mut self, $($name: Name,)? value: &V) -> Result<(), S::Error> {
                self.0.$method($($name,)? &Ordered(value, self.1$(.inner($name))?))
            })*

            fn end(self) -> Result<S::Ok, S::Error> {
                self.0.end()
            }
        })*
    };
}

parts! {
    SerializeSeq { serialize_element(); }
    SerializeMap { serialize_key(); serialize_value(); }
    SerializeTuple { serialize_element(); }
    SerializeTupleStruct { serialize_field(); }
    SerializeTupleVariant { serialize_field(); }
    SerializeStruct { serialize_field(name); }
    SerializeStructVariant { serialize_field(name); }
}
