//! Locates a difference between the texts of a value and of its decoded copy, for an error message.

use std::collections::BTreeMap;
use std::ops::Range;

use super::parts::{CompoundValuePart, CompoundValueText};

/// The innermost value whose copy has another text.
pub(super) struct TextDifference<'a> {
    /// The innermost field or key that contains the value.
    pub(super) field: Option<&'a str>,
    /// A slice of the original's text. `None` for a field that only the copy has.
    pub(super) original: Option<&'a str>,
    /// True if the copy has the same items or characters in another order.
    pub(super) is_reordered: bool,
}

/// Returns the first difference. It ignores the order of fields and of a map's entries.
pub(super) fn find_difference<'a>(original: &'a str, copy: &'a str) -> Option<TextDifference<'a>> {
    if original == copy {
        return None;
    }
    let whole_value = |is_reordered| TextDifference {
        field: None,
        original: Some(original),
        is_reordered,
    };

    // A struct that leaves out all its fields has no parts to compare.
    if original == "()"
        && let Some(compound) = CompoundValueText::parse(copy)
        && !compound.parts[0].label.is_empty()
    {
        return find_difference_in_fields(&[], &compound.parts);
    }

    let compounds = CompoundValueText::parse(original).zip(CompoundValueText::parse(copy));
    let Some((original_compound, copy_compound)) =
        compounds.filter(|(one, other)| one.opening == other.opening)
    else {
        let is_text = original.starts_with('"');
        return Some(whole_value(
            is_text && sort(original.chars()) == sort(copy.chars()),
        ));
    };
    let (parts, copy_parts) = (original_compound.parts, copy_compound.parts);

    if !parts[0].label.is_empty() {
        return find_difference_in_fields(&parts, &copy_parts);
    }
    if parts.len() != copy_parts.len() {
        return Some(whole_value(false));
    }
    if sort(parts.iter().map(|part| part.value)) == sort(copy_parts.iter().map(|part| part.value)) {
        return Some(whole_value(true));
    }
    let mut pairs = parts.iter().zip(&copy_parts);
    pairs.find_map(|(part, copy_part)| find_difference(part.value, copy_part.value))
}

/// Compares the fields of two structs, or the entries of two maps.
fn find_difference_in_fields<'a>(
    parts: &[CompoundValuePart<'a>],
    copy_parts: &[CompoundValuePart<'a>],
) -> Option<TextDifference<'a>> {
    let mut unmatched: BTreeMap<&str, _> = copy_parts.iter().map(|part| (part.label, part)).collect();
    for part in parts {
        let copy_value = unmatched
            .remove(part.label)
            .map_or("", |copy_part| copy_part.value);
        if let Some(mut difference) = find_difference(part.value, copy_value) {
            difference.field.get_or_insert(name_of(part));
            return Some(difference);
        }
    }

    let (_, added) = unmatched.pop_first()?;
    Some(TextDifference {
        field: Some(name_of(added)),
        original: None,
        is_reordered: false,
    })
}

/// Returns the innermost field in which two texts of `Debug` first differ, such as `tip` for
/// `Bill { tip: Some(Cents(5)) }` and `Bill { tip: Some(Euros(5)) }`.
pub(super) fn find_printed_field<'a>(original: &'a str, copy: &str) -> Option<&'a str> {
    let compound = CompoundValueText::parse(original)?;
    let copy_compound = CompoundValueText::parse(copy)?;
    if compound.opening != copy_compound.opening {
        return None;
    }

    let mut pairs = compound.parts.iter().zip(&copy_compound.parts);
    let (part, copy_part) = pairs.find(|(part, copy_part)| part != copy_part)?;
    // A map prints its keys like fields, but has no name before its brace.
    let is_field = compound.opening != "{" && !part.label.is_empty();
    find_printed_field(part.value, copy_part.value).or(is_field.then(|| name_of(part)))
}

/// Returns the innermost field or key of `text` whose value contains the byte `offset`, or ends there.
pub(super) fn find_field_at(text: &str, offset: usize) -> Option<&str> {
    let mut field = None;
    let mut value = text;
    while let Some(compound) = CompoundValueText::parse(value) {
        let contains_offset = |part: &&CompoundValuePart<'_>| {
            let range = range_within(text, part.value);
            range.start <= offset && offset <= range.end
        };
        let Some(part) = compound.parts.iter().find(contains_offset) else {
            break;
        };

        if !part.label.is_empty() {
            field = Some(name_of(part));
        }
        value = part.value;
    }
    field
}

/// Returns the position of `slice` in `text`. For a slice of another string, the position is out of bounds.
pub(super) fn range_within(text: &str, slice: &str) -> Range<usize> {
    let start = slice.as_ptr().addr().wrapping_sub(text.as_ptr().addr());
    start..start.saturating_add(slice.len())
}

fn sort<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.collect();
    items.sort_unstable();
    items
}

/// Returns `name` for the labels `name:`, `r#name:` and `"name":`.
fn name_of<'a>(part: &CompoundValuePart<'a>) -> &'a str {
    let label = part.label.trim_end_matches([':', ' ']);
    label.trim_start_matches("r#").trim_matches('"')
}
