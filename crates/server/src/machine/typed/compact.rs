//! A fast path in front of RON's reader, for the text without spaces that we write.
//!
//! Each command is decoded by its sender and by every server. RON's reader looks for spaces, comments and
//! other forms around each token, which would be half of a command's cost. This reads the frame of a usual
//! command itself: variants, structs, tuples, whole numbers and plain texts. It passes each other value to
//! RON.
//!
//! It must accept nothing that RON refuses or reads differently. It may refuse anything, because RON then
//! reads the whole text again, and reports the error.

use std::str::FromStr;

use ron::{Error, Result};
use serde::de::value::BorrowedStrDeserializer;
use serde::de::{DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor};

use super::writer::{LEVELS_PER_BRACKET, LEVELS_READ};

/// Deeper values go to RON, which guards the stack.
const DEPTH_MAX: usize = 8;

pub(super) struct CompactRonReader<'de> {
    /// The text that is not read yet.
    rest: &'de str,
    depth: usize,
    /// True after any error. A type can swallow an error, and would then get another value than from RON.
    has_failed: bool,
}

/// The values in a pair of parentheses.
struct CompactRonItems<'a, 'de> {
    reader: &'a mut CompactRonReader<'de>,
    is_first: bool,
}

impl<'de> CompactRonReader<'de> {
    pub(super) fn new(text: &'de str) -> Self {
        Self {
            rest: text,
            depth: 0,
            has_failed: false,
        }
    }

    /// True if the whole text was read without any error.
    pub(super) fn has_read_all(&self) -> bool {
        self.rest.is_empty() && !self.has_failed
    }

    #[inline]
    fn track_failure<T>(&mut self, result: Result<T>) -> Result<T> {
        self.has_failed |= result.is_err();
        result
    }

    #[inline]
    fn expect(&mut self, expected: char) -> Result<()> {
        let Some(rest) = self.rest.strip_prefix(expected) else {
            return self.track_failure(Err(Error::TrailingCharacters));
        };
        self.rest = rest;
        Ok(())
    }

    /// Reads a plain decimal integer. Returns `None` and consumes nothing for any other token.
    #[inline]
    fn try_read_number<N: FromStr>(&mut self) -> Option<N> {
        let (digits, rest) = split_prefix(self.rest, |byte| byte.is_ascii_digit() || byte == b'-');
        let is_whole_token = rest.is_empty() || rest.starts_with([',', ')']);
        if !is_whole_token {
            return None;
        }
        let number = digits.parse().ok()?;
        self.rest = rest;
        Some(number)
    }

    /// Reads a string without escapes. Returns `None` and consumes nothing for any other token.
    fn try_read_plain_text(&mut self) -> Option<&'de str> {
        let (text, rest) = self.rest.strip_prefix('"')?.split_once('"')?;
        if text.contains('\\') {
            return None;
        }
        self.rest = rest;
        Some(text)
    }

    /// Reads the name of a field or a variant.
    fn read_name<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        let (name, rest) = split_prefix(self.rest, |byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let is_plain = name.starts_with(|first: char| first.is_ascii_alphabetic())
            && (rest.is_empty() || rest.starts_with([':', '(', ',', ')']));
        if !is_plain {
            return self.delegate_to_ron(|ron| seed.deserialize(ron));
        }
        self.rest = rest;
        self.track_failure(seed.deserialize(BorrowedStrDeserializer::new(name)))
    }

    fn read_in_parentheses<T>(
        &mut self,
        read: impl FnOnce(CompactRonItems<'_, 'de>) -> Result<T>,
    ) -> Result<T> {
        self.expect('(')?;
        self.depth += 1;
        let result = read(CompactRonItems {
            reader: self,
            is_first: true,
        });
        self.depth -= 1;

        let value = self.track_failure(result)?;
        self.expect(')')?;
        Ok(value)
    }

    #[inline]
    fn can_read_parentheses(&self) -> bool {
        self.depth < DEPTH_MAX && self.rest.starts_with('(')
    }

    /// Lets RON's own reader read the next value, and continues after it.
    fn delegate_to_ron<T>(
        &mut self,
        read: impl FnOnce(&mut ron::Deserializer<'de>) -> Result<T>,
    ) -> Result<T> {
        let result = self.new_ron_reader().and_then(|mut ron| {
            let value = read(&mut ron)?;
            self.rest = ron.remainder();
            Ok(value)
        });
        self.track_failure(result)
    }

    /// Creates RON's own reader for the remaining text, with the levels of nesting that are left.
    fn new_ron_reader(&self) -> Result<ron::Deserializer<'de>> {
        let options =
            ron::Options::default().with_recursion_limit(LEVELS_READ - LEVELS_PER_BRACKET * self.depth);
        let ron = ron::Deserializer::from_str_with_options(self.rest, &options)?;

        // A new reader skips spaces, but also attributes, which only the whole text may have.
        let skipped = &self.rest[..self.rest.len() - ron.remainder().len()];
        if skipped.contains('#') {
            return Err(Error::UnexpectedChar('#'));
        }
        Ok(ron)
    }
}

/// Splits `text` after the longest prefix whose bytes all satisfy `is_part`.
#[inline]
fn split_prefix(text: &str, is_part: impl Fn(u8) -> bool) -> (&str, &str) {
    text.split_at(text.bytes().take_while(|byte| is_part(*byte)).count())
}

/// Implements methods that try a shortcut for a single token.
macro_rules! token {
    ($($method:ident: $shortcut:ident, $visit:ident;)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            match self.$shortcut() {
                Some(value) => self.track_failure(visitor.$visit(value)),
                None => self.delegate_to_ron(|ron| ron.$method(visitor)),
            }
        })*
    };
}

/// Implements methods without a shortcut.
macro_rules! delegate_to_ron {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {
        $(fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value> {
            self.delegate_to_ron(|ron| ron.$method($($argument,)* visitor))
        })*
    };
}

type SerdeName = &'static str;
type SerdeNames = &'static [SerdeName];

impl<'de> Deserializer<'de> for &mut CompactRonReader<'de> {
    type Error = Error;

    token! {
        deserialize_i8: try_read_number, visit_i8; deserialize_u8: try_read_number, visit_u8;
        deserialize_i16: try_read_number, visit_i16; deserialize_u16: try_read_number, visit_u16;
        deserialize_i32: try_read_number, visit_i32; deserialize_u32: try_read_number, visit_u32;
        deserialize_i64: try_read_number, visit_i64; deserialize_u64: try_read_number, visit_u64;
        deserialize_str: try_read_plain_text, visit_borrowed_str;
        deserialize_string: try_read_plain_text, visit_borrowed_str;
    }

    delegate_to_ron! {
        deserialize_any() deserialize_ignored_any() deserialize_identifier()
        deserialize_bool() deserialize_char() deserialize_bytes() deserialize_byte_buf()
        deserialize_i128() deserialize_u128() deserialize_f32() deserialize_f64()
        deserialize_option() deserialize_unit() deserialize_seq() deserialize_map()
        deserialize_unit_struct(name: SerdeName)
        deserialize_newtype_struct(name: SerdeName)
        deserialize_tuple_struct(name: SerdeName, length: usize)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        if self.can_read_parentheses() {
            return self.tuple_variant(length, visitor);
        }
        self.delegate_to_ron(|ron| ron.deserialize_tuple(length, visitor))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: SerdeName,
        fields: SerdeNames,
        visitor: V,
    ) -> Result<V::Value> {
        if self.can_read_parentheses() {
            return self.struct_variant(fields, visitor);
        }
        self.delegate_to_ron(|ron| ron.deserialize_struct(name, fields, visitor))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: SerdeName,
        variants: SerdeNames,
        visitor: V,
    ) -> Result<V::Value> {
        if self.depth < DEPTH_MAX {
            return visitor.visit_enum(self);
        }
        self.delegate_to_ron(|ron| ron.deserialize_enum(name, variants, visitor))
    }
}

impl<'de> EnumAccess<'de> for &mut CompactRonReader<'de> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self)> {
        Ok((self.read_name(seed)?, self))
    }
}

impl<'de> VariantAccess<'de> for &mut CompactRonReader<'de> {
    type Error = Error;

    fn unit_variant(self) -> Result<()> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        self.read_in_parentheses(|items| seed.deserialize(items.reader))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value> {
        self.read_in_parentheses(|items| visitor.visit_seq(items))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: SerdeNames, visitor: V) -> Result<V::Value> {
        self.read_in_parentheses(|items| visitor.visit_map(items))
    }
}

impl<'de> CompactRonItems<'_, 'de> {
    /// Skips the comma before the next item, and reads that item. Returns `None` at the closing parenthesis.
    fn read_next_item<T>(
        &mut self,
        read: impl FnOnce(&mut CompactRonReader<'de>) -> Result<T>,
    ) -> Result<Option<T>> {
        if self.reader.rest.starts_with(')') {
            return Ok(None);
        }
        if self.is_first {
            self.is_first = false;
        } else {
            self.reader.expect(',')?;
        }
        read(self.reader).map(Some)
    }
}

impl<'de> SeqAccess<'de> for CompactRonItems<'_, 'de> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.read_next_item(|reader| seed.deserialize(reader))
    }
}

impl<'de> MapAccess<'de> for CompactRonItems<'_, 'de> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.read_next_item(|reader| reader.read_name(seed))
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        self.reader.expect(':')?;
        seed.deserialize(&mut *self.reader)
    }
}
