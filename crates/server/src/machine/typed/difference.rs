//! Locates the differences between the RON of a value and the RON of its decoded copy.

use std::collections::BTreeSet;

use super::fingerprint::NO_FIELD;
use super::parts::{CompoundValuePart, CompoundValueText};

/// No ordinary type can be decoded from this value.
const UNDECODABLE: &str = "[[()]]";

/// A value inside the original whose copy has another text.
pub(super) struct RoundTripDifference<'a> {
    pub(super) kind: RoundTripDifferenceKind,
    pub(super) path: ValuePath<'a>,
    original: &'a str,
    copy: &'a str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RoundTripDifferenceKind {
    /// A list or a text has the same characters in another order.
    Reordered,
    /// A field or an entry of a map has another value.
    Replaced,
}

#[derive(Clone, Copy)]
pub(super) struct ValuePath<'a> {
    /// The innermost field or key, for messages.
    pub(super) label: &'a str,
    /// The innermost field of a struct. Fingerprints count the value there, because serde writes the fields
    /// of a struct with `flatten` as entries of a map.
    field: &'a str,
}

impl<'a> ValuePath<'a> {
    /// Returns the path of `part`, given that this is the path of `compound`.
    fn descend_into(mut self, compound: &CompoundValueText<'_>, part: &CompoundValuePart<'a>) -> Self {
        if !part.label.is_empty() {
            self.label = name_of(part);
        }
        if is_field(compound, part) {
            self.field = name_of(part);
        }
        self
    }
}

impl RoundTripDifference<'_> {
    /// Adds the name of each field whose fingerprint this difference can change.
    pub(super) fn add_affected_fields(&self, names: &mut BTreeSet<String>) {
        add_name(self.path.field, names);
        collect_nested_field_names(self.original, names);
        collect_nested_field_names(self.copy, names);
    }
}

/// Returns the innermost values that differ, apart from those in the `ignored` fields.
///
/// Returns `None` if the outermost value itself has changed, for example to another variant.
pub(super) fn find_differences<'a>(
    original: &'a str,
    copy: &'a str,
    ignored: &BTreeSet<String>,
) -> Option<Vec<RoundTripDifference<'a>>> {
    let outside = ValuePath {
        label: NO_FIELD,
        field: NO_FIELD,
    };
    compare_values(original, copy, outside, ignored)
}

/// Returns `original` with an undecodable value in place of each replaced one.
pub(super) fn make_replaced_values_undecodable(
    original: &str,
    differences: &[RoundTripDifference<'_>],
) -> String {
    let mut replaced_ranges = Vec::new();
    for difference in differences {
        if difference.kind == RoundTripDifferenceKind::Replaced {
            // The value is a slice of `original`, so its address gives its offset.
            let start = difference.original.as_ptr().addr() - original.as_ptr().addr();
            replaced_ranges.push(start..start + difference.original.len());
        }
    }
    replaced_ranges.sort_unstable_by_key(|range| range.start);

    let mut spoiled = String::with_capacity(original.len());
    let mut copied_until = 0;
    for range in replaced_ranges {
        spoiled.push_str(&original[copied_until..range.start]);
        spoiled.push_str(UNDECODABLE);
        copied_until = range.end;
    }
    spoiled.push_str(&original[copied_until..]);
    spoiled
}

/// Returns the innermost differences between two values, or `None` if they have different shapes. The
/// field around them then counts as replaced.
fn compare_values<'a>(
    original: &'a str,
    copy: &'a str,
    path: ValuePath<'a>,
    ignored: &BTreeSet<String>,
) -> Option<Vec<RoundTripDifference<'a>>> {
    if original == copy {
        return Some(Vec::new());
    }

    // Equal counts of each byte mean that only the order differs.
    let is_list_or_text = original.ends_with([']', '"']);
    if is_list_or_text && count_bytes(original) == count_bytes(copy) {
        let kind = RoundTripDifferenceKind::Reordered;
        return Some(vec![RoundTripDifference {
            kind,
            path,
            original,
            copy,
        }]);
    }

    // The same shape means the same opening, such as `Some(`, and the same labels inside.
    let original = CompoundValueText::parse(original)?;
    let copy = CompoundValueText::parse(copy)?;
    if original.opening != copy.opening {
        return None;
    }

    let original_parts = comparable_parts(&original, ignored);
    let copy_parts = comparable_parts(&copy, ignored);
    let original_labels = original_parts.iter().map(|part| part.label);
    if !original_labels.eq(copy_parts.iter().map(|part| part.label)) {
        return None;
    }

    let mut differences = Vec::new();
    for (part, copy_part) in original_parts.iter().zip(&copy_parts) {
        let path = path.descend_into(&original, part);
        match compare_values(part.value, copy_part.value, path, ignored) {
            Some(inner_differences) => differences.extend(inner_differences),
            // An item has no name to report, so the field around this whole value counts as replaced.
            None if part.label.is_empty() => return None,
            None => differences.push(RoundTripDifference {
                kind: RoundTripDifferenceKind::Replaced,
                path,
                original: part.value,
                copy: copy_part.value,
            }),
        }
    }
    Some(differences)
}

/// Returns the parts that are not ignored, ordered by their labels. The items of a list keep their order.
fn comparable_parts<'a>(
    compound: &CompoundValueText<'a>,
    ignored: &BTreeSet<String>,
) -> Vec<CompoundValuePart<'a>> {
    let mut parts = compound.parts.clone();
    parts.retain(|part| !(is_field(compound, part) && ignored.contains(name_of(part))));
    parts.sort_by_key(|part| part.label);
    parts
}

/// Adds the names of all fields inside `value`, at any depth.
fn collect_nested_field_names(value: &str, names: &mut BTreeSet<String>) {
    let Some(compound) = CompoundValueText::parse(value) else {
        return;
    };
    for part in &compound.parts {
        if is_field(&compound, part) {
            add_name(name_of(part), names);
        }
        collect_nested_field_names(part.value, names);
    }
}

/// A large state repeats few names many times, so this allocates only for a new one.
fn add_name(name: &str, names: &mut BTreeSet<String>) {
    if !names.contains(name) {
        names.insert(name.to_owned());
    }
}

/// Returns true for a field of a struct, and false for an item or an entry of a map.
fn is_field(compound: &CompoundValueText<'_>, part: &CompoundValuePart<'_>) -> bool {
    compound.closing == ")" && !part.label.is_empty()
}

/// Returns `name` for the labels `name:`, `r#name:` and `"name":`.
fn name_of<'a>(part: &CompoundValuePart<'a>) -> &'a str {
    let label = part.label.trim_end_matches(':');
    label.trim_start_matches("r#").trim_matches('"')
}

/// Returns how often each byte occurs.
fn count_bytes(text: &str) -> [usize; 256] {
    let mut counts = [0; 256];
    for byte in text.bytes() {
        counts[usize::from(byte)] += 1;
    }
    counts
}
