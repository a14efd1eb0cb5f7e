//! Serializes hash maps and hash sets in a fixed order.
//!
//! Their own order differs from server to server, so equal states and answers would have different bytes.
//! All other collections keep their order, because it can have a meaning. Serde does not say which kind of
//! collection it is given, so only the name of the type can tell.

use std::any::type_name;

use serde::ser::{
    Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

/// A value whose hash tables are serialized in a fixed order.
pub(super) struct Ordered<V>(pub(super) V);

/// A serializer, or a part of one, that wraps each nested value in [`Ordered`].
struct Ordering<S>(S);

impl<V: Serialize> Serialize for Ordered<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Ordering(serializer))
    }
}

fn is_hash_table<Collection>() -> bool {
    let name = type_name::<Collection>();
    let path = name.split_once('<').map_or(name, |(path, _)| path);
    path.ends_with("::HashMap") || path.ends_with("::HashSet")
}

/// If a key can't be encoded, it fails again when it is written.
fn rank_of(key: &impl Serialize) -> Option<String> {
    ron::to_string(&Ordered(key)).ok()
}

/// Forwards methods that get no nested value.
macro_rules! forward {
    ($($method:ident($($argument:ident: $type:ty),*);)*) => {
        $(fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument),*)
        })*
    };
}

/// Forwards methods that begin a compound value.
macro_rules! forward_compound {
    ($($method:ident($($argument:ident: $type:ty),*) -> $part:ident;)*) => {
        $(type $part = Ordering<S::$part>;

        fn $method(self, $($argument: $type),*) -> Result<Self::$part, S::Error> {
            self.0.$method($($argument),*).map(Ordering)
        })*
    };
}

type Name = &'static str;

impl<S: Serializer> Serializer for Ordering<S> {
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
        serialize_f32(value: f32);
        serialize_f64(value: f64);
        serialize_char(value: char);
        serialize_str(value: &str);
        serialize_bytes(value: &[u8]);
        serialize_none();
        serialize_unit();
        serialize_unit_struct(name: Name);
        serialize_unit_variant(name: Name, index: u32, variant: Name);
    }

    forward_compound! {
        serialize_seq(length: Option<usize>) -> SerializeSeq;
        serialize_map(length: Option<usize>) -> SerializeMap;
        serialize_tuple(length: usize) -> SerializeTuple;
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeTupleVariant;
        serialize_struct(name: Name, length: usize) -> SerializeStruct;
        serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeStructVariant;
    }

    fn serialize_some<V: Serialize + ?Sized>(self, value: &V) -> Result<S::Ok, S::Error> {
        self.0.serialize_some(&Ordered(value))
    }

    fn serialize_newtype_struct<V: Serialize + ?Sized>(
        self,
        name: Name,
        value: &V,
    ) -> Result<S::Ok, S::Error> {
        self.0.serialize_newtype_struct(name, &Ordered(value))
    }

    fn serialize_newtype_variant<V: Serialize + ?Sized>(
        self,
        name: Name,
        index: u32,
        variant: Name,
        value: &V,
    ) -> Result<S::Ok, S::Error> {
        self.0
            .serialize_newtype_variant(name, index, variant, &Ordered(value))
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Result<S::Ok, S::Error> {
        let items = items.into_iter().map(Ordered);
        if !is_hash_table::<I>() {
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
        let pairs = pairs
            .into_iter()
            .map(|(key, value)| (Ordered(key), Ordered(value)));
        if !is_hash_table::<I>() {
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
        $(impl<S: $part> $part for Ordering<S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(fn $method<V: Serialize + ?Sized>(&mut self, $($name: Name,)? value: &V) -> Result<(), S::Error> {
                self.0.$method($($name,)? &Ordered(value))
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
