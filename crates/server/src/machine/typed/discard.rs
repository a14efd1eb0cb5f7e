//! A serializer that visits a whole value, and writes nothing. A fingerprint alone needs no text.

use ron::Error;
use serde::ser::{
    Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

pub(super) struct Discard;

type Name = &'static str;

/// Implements the methods that get no nested value.
macro_rules! accept {
    ($($method:ident($($type:ty),*) $(-> $part:ident)?;)*) => {
        $($(type $part = Self;)?

        #[inline]
        fn $method(self, $(_: $type),*) -> Result<Self, Error> {
            Ok(self)
        })*
    };
}

/// Implements the methods that get one nested value.
macro_rules! visit {
    ($($method:ident($($type:ty),*);)*) => {
        $(fn $method<V: Serialize + ?Sized>(self, $(_: $type,)* value: &V) -> Result<Self, Error> {
            value.serialize(self)
        })*
    };
}

impl Serializer for Discard {
    type Ok = Self;
    type Error = Error;

    accept! {
        serialize_bool(bool); serialize_char(char); serialize_f32(f32); serialize_f64(f64);
        serialize_i8(i8); serialize_i16(i16); serialize_i32(i32); serialize_i64(i64); serialize_i128(i128);
        serialize_u8(u8); serialize_u16(u16); serialize_u32(u32); serialize_u64(u64); serialize_u128(u128);
        serialize_str(&str); serialize_bytes(&[u8]); serialize_none(); serialize_unit();
        serialize_unit_struct(Name);
        serialize_unit_variant(Name, u32, Name);
        serialize_seq(Option<usize>) -> SerializeSeq;
        serialize_map(Option<usize>) -> SerializeMap;
        serialize_tuple(usize) -> SerializeTuple;
        serialize_tuple_struct(Name, usize) -> SerializeTupleStruct;
        serialize_tuple_variant(Name, u32, Name, usize) -> SerializeTupleVariant;
        serialize_struct(Name, usize) -> SerializeStruct;
        serialize_struct_variant(Name, u32, Name, usize) -> SerializeStructVariant;
    }

    visit! {
        serialize_some();
        serialize_newtype_struct(Name);
        serialize_newtype_variant(Name, u32, Name);
    }
}

/// Implements the traits for the parts of a compound value.
macro_rules! parts {
    ($($part:ident { $($method:ident($($type:ty)?);)* })*) => {
        $(impl $part for Discard {
            type Ok = Self;
            type Error = Error;

            $(fn $method<V: Serialize + ?Sized>(&mut self, $(_: $type,)? value: &V) -> Result<(), Error> {
                value.serialize(Self).map(drop)
            })*

            accept!(end(););
        })*
    };
}

parts! {
    SerializeSeq { serialize_element(); }
    SerializeMap { serialize_key(); serialize_value(); }
    SerializeTuple { serialize_element(); }
    SerializeTupleStruct { serialize_field(); }
    SerializeTupleVariant { serialize_field(); }
    SerializeStruct { serialize_field(Name); }
    SerializeStructVariant { serialize_field(Name); }
}
