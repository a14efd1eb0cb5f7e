//! Finds an unknown field inside `tag`, `untagged` or `flatten`.
//!
//! Serde reads such a value into a buffer, and drops its unknown fields without a report. So this encodes the
//! decoded value again, and looks for the stored fields that are gone. Each is unknown, unless the type reads it, as
//! it does with an alias or a retired field. A probe decides that: it puts nonsense into the field, and decodes the
//! text again. If the result is the same, the type does not read the field.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::cache::with_caches_hidden;
use super::difference::range_within;
use super::encoding::{UNDECODABLE, parse_ron, to_ron_text};
use super::fingerprint::have_same_contents;
use super::outline::{PartLabel, RonOutline};
use super::unsorted::UnsortedRonText;
use super::writer::{FactRecorder, FieldOfType, write_and_record};

/// The name of a field that no type has.
const MADE_UP_NAME: &str = "field_that_no_type_has";

/// Each probe decodes the whole text. After this many bytes, a probe decides for all fields of its kind.
/// Otherwise a snapshot with a million retired fields would be decoded a million times.
const SINGLY_PROBED_BYTES: usize = 256 << 10;

/// Returns a field that has a value in `text`, and that the type of `value` neither reads nor writes.
pub(super) fn find_unknown_buffered_field<'a, V: Serialize + DeserializeOwned>(
    text: &'a str,
    value: &V,
) -> Option<&'a str> {
    // A retired variant can't be written. So it comes from an older program, and has no new field.
    if to_ron_text(value).ok()? == text {
        return None;
    }

    let mut copy_text = UnsortedRonText::new();
    write_and_record(value, AllPlaceholders, Some(&mut copy_text)).ok()?;
    let copy_text = copy_text.into_sorted();

    let mut search = UnknownFieldSearch {
        text,
        value,
        probed_bytes: 0,
        is_read_by_kind: BTreeMap::new(),
    };
    search.find_in(&RonOutline::parse(text)?, &RonOutline::parse(&copy_text)?, 0)
}

/// Writes `None` for each field that `skip_serializing_if` leaves out, so that the text has all fields.
struct AllPlaceholders;

impl FactRecorder for AllPlaceholders {
    fn needs_placeholder(&self, _: FieldOfType) -> bool {
        true
    }
}

/// The *kind* of a value is a hash of the fields that lead to it, and of their neighbours. It leaves out
/// positions and the keys of maps, so the items of a collection usually have one kind for each variant.
struct UnknownFieldSearch<'a, 'v, V> {
    text: &'a str,
    /// The result of decoding `text`.
    value: &'v V,
    probed_bytes: usize,
    /// The result of the latest probe of each kind of field.
    is_read_by_kind: BTreeMap<u64, bool>,
}

impl<'a, V: Serialize + DeserializeOwned> UnknownFieldSearch<'a, '_, V> {
    /// Searches a `stored` value, which was written again as `copy`.
    fn find_in(&mut self, stored: &RonOutline<'a>, copy: &RonOutline<'_>, kind: u64) -> Option<&'a str> {
        if stored.hash == copy.hash {
            return None;
        }
        let fields = stored.parts.keys().filter_map(|label| self.to_field_name(*label));
        let kind = fields.fold(kind, extend_kind);

        stored.parts.iter().find_map(|(&label, part)| {
            let part_kind = extend_kind(kind, self.to_field_name(label));
            match (label, copy.parts.get(&label)) {
                (PartLabel::Name(name), None) => {
                    // For serde, `None` is the same as a missing field.
                    let is_lost =
                        !part.is_none && !self.reads_any_name(name, kind) && !self.reads(name, kind);
                    is_lost.then_some(name)
                }
                (PartLabel::Name(name), Some(copy_part)) => {
                    // If the type writes a field but never reads it, every server drops its contents.
                    if self.is_read_by_kind.get(&extend_kind(kind, name)) == Some(&false) {
                        return None;
                    }
                    let unknown = self.find_in(part, copy_part, part_kind)?;
                    self.reads(name, kind).then_some(unknown)
                }
                (PartLabel::Key(_) | PartLabel::Position(_), copy_part) => {
                    self.find_in(part, copy_part?, part_kind)
                }
            }
        })
    }

    /// Returns the name in the label of `(tip:1)`, but not in that of `{"tip":1}`, which can be data.
    fn to_field_name(&self, label: PartLabel<'a>) -> Option<&'a str> {
        match label {
            PartLabel::Name(name) if !self.is_quoted(name) => Some(name),
            _ => None,
        }
    }

    fn is_quoted(&self, name: &str) -> bool {
        let before = self.text.get(..range_within(self.text, name).start);
        before.is_some_and(|before| before.ends_with('"'))
    }

    /// True if the type reads the field `name` of a value of this `kind`.
    fn reads(&mut self, name: &str, kind: u64) -> bool {
        // A field of some types accepts any value, but serde never accepts a field twice.
        self.probe(name, &[name, name, MADE_UP_NAME], extend_kind(kind, name))
    }

    /// True if `name` is a key in a map, and not a field of a struct with `flatten`, which looks the same.
    fn reads_any_name(&mut self, name: &str, kind: u64) -> bool {
        self.is_quoted(name) && self.probe(name, &[MADE_UP_NAME, name], kind)
    }

    /// Replaces the field `name` by fields with `new_names`, and returns true if the type notices that. The last of
    /// them gets the field's value: `tip:1` becomes `a:NONSENSE,r#b:1`.
    fn probe(&mut self, name: &str, new_names: &[&str], kind: u64) -> bool {
        self.probed_bytes = self.probed_bytes.saturating_add(self.text.len());
        if self.probed_bytes > SINGLY_PROBED_BYTES
            && let Some(is_read) = self.is_read_by_kind.get(&kind)
        {
            return *is_read;
        }

        // RON invents the fields of a range such as `1..2`, so they are not in the text.
        let range = range_within(self.text, name);
        let (Some(before), Some(after)) = (self.text.get(..range.start), self.text.get(range.end..)) else {
            return true;
        };
        let separator = if self.is_quoted(name) {
            format!("\":{UNDECODABLE},\"")
        } else {
            format!(":{UNDECODABLE},r#")
        };
        let probe = [before, &new_names.join(&separator), after].concat();

        let is_unchanged =
            |(probed, _): (V, _)| with_caches_hidden(|| have_same_contents(&probed, self.value));
        let is_read = !parse_ron(&probe).is_ok_and(is_unchanged);
        self.is_read_by_kind.insert(kind, is_read);
        is_read
    }
}

fn extend_kind(kind: u64, step: impl Hash) -> u64 {
    FixedState::with_seed(kind).hash_one(step)
}
