//! The fields of a RON text and their nesting, without a type.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use super::writer::LEVELS_READ;

/// A value in a RON text. It lacks `Some` and the names of variants.
#[derive(Default)]
pub(super) struct RonOutline<'a> {
    /// The hash of all contents.
    pub(super) hash: u64,
    pub(super) is_none: bool,
    /// For a name, or a string without escapes: its slice of the text, without quotes.
    text: Option<&'a str>,
    /// All values with a name, and those others that have parts themselves.
    pub(super) parts: BTreeMap<PartLabel<'a>, Self>,
}

/// Identifies a part of a value, so that it can be found in another outline.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PartLabel<'a> {
    /// The name of a field, or a key that is a string. It is a slice of the text.
    Name(&'a str),
    /// The hash of any other key.
    Key(u64),
    /// The position of an item in a list, or of a key in a map.
    Position(usize),
}

impl<'a> RonOutline<'a> {
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let options = ron::Options::default().with_recursion_limit(LEVELS_READ);
        options.from_str(text).ok()
    }

    fn from_scalar(value: impl Hash) -> Self {
        Self {
            hash: FixedState::default().hash_one(value),
            ..Self::default()
        }
    }

    fn add_part(&mut self, label: PartLabel<'a>, part: Self) {
        self.hash = FixedState::with_seed(self.hash).hash_one(part.hash);
        if matches!(label, PartLabel::Name(_)) || !part.parts.is_empty() {
            self.parts.insert(label, part);
        }
    }
}

impl<'de> Deserialize<'de> for RonOutline<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(OutlineVisitor)
    }
}

struct OutlineVisitor;

macro_rules! visit_scalars {
    ($($method:ident($type:ty))*) => {
        $(fn $method<E: Error>(self, value: $type) -> Result<Self::Value, E> {
            Ok(RonOutline::from_scalar(value))
        })*
    };
}

impl<'de> Visitor<'de> for OutlineVisitor {
    type Value = RonOutline<'de>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any value")
    }

    visit_scalars! {
        visit_bool(bool) visit_i64(i64) visit_i128(i128) visit_u64(u64) visit_u128(u128)
        visit_str(&str) visit_bytes(&[u8])
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Self::Value, E> {
        Ok(RonOutline::from_scalar(value.to_bits()))
    }

    fn visit_borrowed_str<E: Error>(self, text: &'de str) -> Result<Self::Value, E> {
        Ok(RonOutline {
            text: Some(text),
            ..RonOutline::from_scalar(text)
        })
    }

    fn visit_unit<E: Error>(self) -> Result<Self::Value, E> {
        Ok(RonOutline::default())
    }

    fn visit_none<E: Error>(self) -> Result<Self::Value, E> {
        Ok(RonOutline {
            is_none: true,
            ..RonOutline::default()
        })
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        Ok(RonOutline {
            is_none: false,
            text: None,
            ..RonOutline::deserialize(deserializer)?
        })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
        let mut outline = RonOutline::default();
        let mut position = 0;
        while let Some(item) = items.next_element()? {
            outline.add_part(PartLabel::Position(position), item);
            position += 1;
        }
        Ok(outline)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        let mut outline = RonOutline::default();
        let mut position = 0;
        while let Some((key, value)) = entries.next_entry::<RonOutline<'de>, _>()? {
            let label = key.text.map_or(PartLabel::Key(key.hash), PartLabel::Name);
            outline.add_part(PartLabel::Position(position), key);
            outline.add_part(label, value);
            position += 1;
        }
        Ok(outline)
    }
}
