//! Compares two states of a custom state machine, down to the parts of nested values.
//!
//! A state is only known as text, so a value is split where its brackets and commas are.

use std::collections::BTreeMap;

use raft_server::machine::{CompoundValuePart, CompoundValueText};

/// The value of an empty map in a state. For any other map, the state lists the entries instead.
pub(crate) const EMPTY_MAP: &str = "{}";
/// Deeper values count as one text. Each level reads its text again.
const DEPTH_MAX: usize = 8;

/// A value in two states, which are called old and new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ValueDiff<'a> {
    /// The name of the value. Within another value, this ends with a colon or is empty.
    pub(crate) label: &'a str,
    /// `None` if the value was added.
    pub(crate) old: Option<&'a str>,
    /// `None` if the value was removed.
    pub(crate) new: Option<&'a str>,
    /// The number of values that enclose this one.
    depth: usize,
}

/// The parts of a nested value, in two states.
pub(crate) struct NestedValueDiff<'a> {
    pub(crate) opening: &'a str,
    pub(crate) pairs: Vec<ValueDiff<'a>>,
    pub(crate) closing: &'a str,
}

/// Pairs up the values of two states by their names. Unchanged values are included.
pub(crate) fn diff_states<'a>(
    old: &'a [(String, String)],
    new: &'a [(String, String)],
) -> Vec<ValueDiff<'a>> {
    let to_parts = |state: &'a [(String, String)]| -> Vec<CompoundValuePart<'a>> {
        state
            .iter()
            .map(|(label, value)| CompoundValuePart { label, value })
            .collect()
    };
    let mut diffs = pair_parts_by_key(&to_parts(old), &to_parts(new), |part| part.label, 0);

    // `{}` disappears with a map's first entry, and reappears without its last one. The entries
    // show that change, so `{}` must not count as another.
    diffs.retain(|diff| !(diff.old == Some(EMPTY_MAP) && diff.new.is_none()));
    for diff in &mut diffs {
        if diff.old.is_none() && diff.new == Some(EMPTY_MAP) {
            diff.old = diff.new;
        }
    }
    diffs
}

impl<'a> ValueDiff<'a> {
    pub(crate) fn differs(&self) -> bool {
        self.old != self.new
    }

    /// Returns the innermost parts that differ, each with its path, e.g. `.owner` or `[3].0`. The
    /// path is empty if the value differs as a whole.
    pub(crate) fn find_innermost_differences(&self) -> Vec<(String, Self)> {
        let is_in_both_states = self.old.is_some() && self.new.is_some();
        if is_in_both_states && let Some(nested) = self.split_into_parts() {
            return nested.collect_differences();
        }

        if self.differs() {
            vec![(String::new(), *self)]
        } else {
            Vec::new()
        }
    }

    /// Splits the old and the new value into their parts, e.g. `[1, 2]` into `1` and `2`, and pairs
    /// these up. Returns `None` if the value has no parts, or if they would not show how it
    /// differs.
    pub(crate) fn split_into_parts(&self) -> Option<NestedValueDiff<'a>> {
        let depth = self.depth + 1;
        if depth > DEPTH_MAX {
            return None;
        }

        // The value must have the same brackets in each state that has it.
        let old = match self.old {
            Some(text) => Some(parse_compound_value(text)?),
            None => None,
        };
        let new = match self.new {
            Some(text) => Some(parse_compound_value(text)?),
            None => None,
        };
        let CompoundValueText { opening, closing, .. } = *new.as_ref().or(old.as_ref())?;
        if old.as_ref().is_some_and(|old| old.opening != opening) {
            return None;
        }

        let old_parts = old.map(|old| old.parts).unwrap_or_default();
        let new_parts = new.map(|new| new.parts).unwrap_or_default();
        if old_parts.is_empty() && new_parts.is_empty() {
            return None;
        }
        let pairs = pair_parts(&old_parts, &new_parts, opening, depth);

        // The pairs are in the order of the new state, so they would hide that a list was
        // reordered.
        let old_values_in_pairs = pairs.iter().filter_map(|pair| pair.old);
        let keeps_old_order = old_values_in_pairs.eq(old_parts.iter().map(|part| part.value));
        let hides_difference = self.differs() && !pairs.iter().any(ValueDiff::differs);
        if !keeps_old_order || hides_difference {
            return None;
        }

        Some(NestedValueDiff {
            opening,
            pairs,
            closing,
        })
    }
}

/// Parses a value such as `[1, 2]` or `Some(3)`. Unlike `CompoundValueText::parse`, this accepts
/// `[]` and `{}`, so that the first part of a list or map counts as added.
fn parse_compound_value(text: &str) -> Option<CompoundValueText<'_>> {
    if text != "[]" && text != EMPTY_MAP {
        return CompoundValueText::parse(text);
    }

    let (opening, closing) = text.split_at(1);
    Some(CompoundValueText {
        opening,
        parts: Vec::new(),
        closing,
    })
}

impl<'a> NestedValueDiff<'a> {
    /// Returns the innermost differences within all parts, each with its path.
    fn collect_differences(&self) -> Vec<(String, ValueDiff<'a>)> {
        let mut differences = Vec::new();
        let mut old_index = 0;
        let mut new_index = 0;

        for part in &self.pairs {
            if part.differs() {
                // A removed item has its old index, and all others have their new one.
                let index = if part.new.is_some() { new_index } else { old_index };
                let accessor = self.format_accessor(part, index);
                for (inner_path, difference) in part.find_innermost_differences() {
                    differences.push((format!("{accessor}{inner_path}"), difference));
                }
            }

            if part.old.is_some() {
                old_index += 1;
            }
            if part.new.is_some() {
                new_index += 1;
            }
        }
        differences
    }

    /// Formats the access to the part at `index` as Rust would write it, e.g. `.owner`, `[3]` or
    /// `.0`.
    fn format_accessor(&self, part: &ValueDiff<'_>, index: usize) -> String {
        let name = part.label.trim_end().trim_end_matches(':');
        if !name.is_empty() {
            // Only a map has its brace directly before the first key. A struct has a space there.
            let is_map = self.opening.ends_with('{');
            return if is_map {
                format!("[{name}]")
            } else {
                format!(".{name}")
            };
        }

        let is_tuple = self.opening.ends_with('(');
        if !is_tuple {
            format!("[{index}]")
        } else if self.pairs.len() == 1 {
            // The only part of a wrapper such as `Some(3)` needs no accessor.
            String::new()
        } else {
            format!(".{index}")
        }
    }
}

/// Pairs up the parts of a value: fields and map entries by label, tuple items by position, and
/// list items by value. If only one item of a list was replaced, its items are paired by position
/// too.
fn pair_parts<'a>(
    old: &[CompoundValuePart<'a>],
    new: &[CompoundValuePart<'a>],
    opening: &str,
    depth: usize,
) -> Vec<ValueDiff<'a>> {
    let has_labels = old.iter().chain(new).all(|part| !part.label.is_empty());
    let is_tuple = opening.ends_with('(');

    if has_labels {
        pair_parts_by_key(old, new, |part| part.label, depth)
    } else if is_tuple || differs_in_one_position(old, new) {
        // If all parts have the same key, they are paired in order.
        pair_parts_by_key(old, new, |_| "", depth)
    } else {
        pair_parts_by_key(old, new, |part| part.value, depth)
    }
}

fn differs_in_one_position(old: &[CompoundValuePart<'_>], new: &[CompoundValuePart<'_>]) -> bool {
    old.len() == new.len() && old.iter().zip(new).filter(|(old, new)| old != new).count() == 1
}

/// Pairs each new part with the old part that has the same key. Several parts with one key are
/// paired in order. The result is in the order of `new`, with each removed part at its old
/// position.
fn pair_parts_by_key<'a>(
    old: &[CompoundValuePart<'a>],
    new: &[CompoundValuePart<'a>],
    key_of: fn(&CompoundValuePart<'a>) -> &'a str,
    depth: usize,
) -> Vec<ValueDiff<'a>> {
    // Find the old index of each new part. The lists are reversed, so `pop` takes the lowest index.
    let mut unpaired_by_key: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (old_index, part) in old.iter().enumerate().rev() {
        unpaired_by_key.entry(key_of(part)).or_default().push(old_index);
    }
    let mut old_indices: Vec<Option<usize>> = Vec::with_capacity(new.len());
    for part in new {
        old_indices.push(unpaired_by_key.get_mut(key_of(part)).and_then(Vec::pop));
    }

    // The old parts that are still unpaired were removed.
    let mut removed_indices: Vec<usize> = unpaired_by_key.into_values().flatten().collect();
    removed_indices.sort_unstable();
    let mut removed_indices = removed_indices.into_iter().peekable();
    let removal_at = |old_index: usize| ValueDiff {
        label: old[old_index].label,
        old: Some(old[old_index].value),
        new: None,
        depth,
    };

    let mut pairs = Vec::new();
    let mut next_old_index = 0;
    for (part, old_index) in new.iter().zip(old_indices) {
        // First list the removed parts that came before this one. An added part follows the removed
        // parts whose position it takes.
        while let Some(removed_index) =
            removed_indices.next_if(|removed_index| *removed_index <= old_index.unwrap_or(next_old_index))
        {
            pairs.push(removal_at(removed_index));
            next_old_index = removed_index + 1;
        }

        pairs.push(ValueDiff {
            label: part.label,
            old: old_index.map(|old_index| old[old_index].value),
            new: Some(part.value),
            depth,
        });
        if let Some(old_index) = old_index {
            next_old_index = old_index + 1;
        }
    }

    pairs.extend(removed_indices.map(removal_at));
    pairs
}
