//! Compares two states of a user's state machine, down to the parts of nested values.
//!
//! A state is only known as text, so a value is split where its brackets and commas are.

use std::collections::BTreeMap;

use raft_server::__private::{CompoundValuePart, CompoundValueText};

/// How a state lists an empty map. A map with entries is listed by them instead.
pub(crate) const EMPTY_MAP: &str = "{}";
/// Deeper values count as one text. Each level reads its text again.
const DEPTH_MAX: usize = 8;

/// A value in two states, which are called old and new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ValueDiff<'a> {
    /// Its name. Within another value, this ends with a colon or is empty.
    pub(crate) label: &'a str,
    /// `None` if only the other state has it.
    pub(crate) old: Option<&'a str>,
    pub(crate) new: Option<&'a str>,
    depth: usize,
}

/// The parts of a nested value, in two states.
pub(crate) struct NestedValueDiff<'a> {
    pub(crate) opening: &'a str,
    pub(crate) pairs: Vec<ValueDiff<'a>>,
    pub(crate) closing: &'a str,
}

/// Matches the values of two states by their names.
pub(crate) fn pairs_of<'a>(old: &'a [(String, String)], new: &'a [(String, String)]) -> Vec<ValueDiff<'a>> {
    let parts = |state: &'a [(String, String)]| -> Vec<CompoundValuePart<'a>> {
        state
            .iter()
            .map(|(label, value)| CompoundValuePart { label, value })
            .collect()
    };
    let mut pairs = matched(&parts(old), &parts(new), |part| part.label, 0);

    // An empty map gives way to its entries, which is no change of its own.
    pairs.retain(|pair| (pair.old, pair.new) != (Some(EMPTY_MAP), None));
    for pair in &mut pairs {
        if (pair.old, pair.new) == (None, Some(EMPTY_MAP)) {
            pair.old = pair.new;
        }
    }
    pairs
}

impl<'a> ValueDiff<'a> {
    pub(crate) fn differs(&self) -> bool {
        self.old != self.new
    }

    /// Returns the smallest parts that differ, each with the path to it.
    pub(crate) fn differences(&self) -> Vec<(String, Self)> {
        let is_in_both = self.old.is_some() && self.new.is_some();
        let Some(nested) = self.nested().filter(|_| is_in_both) else {
            return Vec::from_iter(self.differs().then(|| (String::new(), *self)));
        };

        // A removed item has its old place, and all others have their new one.
        let mut differences = Vec::new();
        let mut old_place = 0;
        let mut new_place = 0;
        for part in &nested.pairs {
            if part.differs() {
                let step = nested.step_to(part, if part.new.is_some() { new_place } else { old_place });
                let deeper = part.differences().into_iter();
                differences.extend(deeper.map(|(path, pair)| (format!("{step}{path}"), pair)));
            }
            old_place += usize::from(part.old.is_some());
            new_place += usize::from(part.new.is_some());
        }
        differences
    }

    /// Returns `None` if the value has no parts, or if they would not show how it differs.
    pub(crate) fn nested(&self) -> Option<NestedValueDiff<'a>> {
        let depth = Some(self.depth + 1).filter(|depth| *depth <= DEPTH_MAX)?;
        let split = |text: Option<&'a str>| text.map(|text| nested_or_empty(text).ok_or(())).transpose().ok();
        let old = split(self.old)?;
        let new = split(self.new)?;

        let CompoundValueText { opening, closing, .. } = *new.as_ref().or(old.as_ref())?;
        if old.as_ref().is_some_and(|old| old.opening != opening) {
            return None;
        }
        let [old, new] = [old, new].map(|nested| nested.map(|nested| nested.parts).unwrap_or_default());

        if old.is_empty() && new.is_empty() {
            return None;
        }

        let has_labels = old.iter().chain(&new).all(|part| !part.label.is_empty());
        let pairs = if has_labels {
            matched(&old, &new, |part| part.label, depth)
        } else if opening.ends_with('(') || is_one_replacement(&old, &new) {
            matched(&old, &new, |_| "", depth)
        } else {
            matched(&old, &new, |part| part.value, depth)
        };

        // The order of a list matters, and the pairs have that of the new state.
        let is_in_order = pairs
            .iter()
            .filter_map(|pair| pair.old)
            .eq(old.iter().map(|part| part.value));
        let is_explained = !self.differs() || pairs.iter().any(ValueDiff::differs);
        (is_in_order && is_explained).then_some(NestedValueDiff {
            opening,
            pairs,
            closing,
        })
    }
}

/// An empty list or map has parts as well, so that its first part counts as added.
fn nested_or_empty(text: &str) -> Option<CompoundValueText<'_>> {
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

impl NestedValueDiff<'_> {
    /// Returns the step from a value to one of its parts, as Rust would write it: `.owner`, `[3]`, `.0`.
    /// `place` counts the earlier parts.
    fn step_to(&self, part: &ValueDiff<'_>, place: usize) -> String {
        let name = part.label.trim_end().trim_end_matches(':');
        match (name, self.opening.ends_with('(')) {
            ("", true) if self.pairs.len() == 1 => String::new(),
            ("", true) => format!(".{place}"),
            ("", false) => format!("[{place}]"),
            // Only a map has its brace directly before the first key.
            _ if self.opening.ends_with('{') => format!("[{name}]"),
            _ => format!(".{name}"),
        }
    }
}

fn is_one_replacement(old: &[CompoundValuePart<'_>], new: &[CompoundValuePart<'_>]) -> bool {
    old.len() == new.len() && old.iter().zip(new).filter(|(old, new)| old != new).count() == 1
}

/// Matches the parts that have the same key. If several have it, they match in their order. A part that is
/// gone stays at its old place.
fn matched<'a>(
    old: &[CompoundValuePart<'a>],
    new: &[CompoundValuePart<'a>],
    key: fn(&CompoundValuePart<'a>) -> &'a str,
    depth: usize,
) -> Vec<ValueDiff<'a>> {
    let mut places: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (place, part) in old.iter().enumerate().rev() {
        places.entry(key(part)).or_default().push(place);
    }
    let partners: Vec<Option<usize>> = new.iter().map(|part| places.get_mut(key(part))?.pop()).collect();

    let mut gone: Vec<usize> = places.into_values().flatten().collect();
    gone.sort_unstable();
    let mut gone = gone.into_iter().peekable();
    let removed = |place: usize| ValueDiff {
        label: old[place].label,
        old: Some(old[place].value),
        new: None,
        depth,
    };

    let mut pairs = Vec::new();
    let mut next_place = 0;
    for (part, partner) in new.iter().zip(partners) {
        while let Some(place) = gone.next_if(|place| *place <= partner.unwrap_or(next_place)) {
            pairs.push(removed(place));
            next_place = place + 1;
        }
        next_place = partner.map_or(next_place, |place| place + 1);
        pairs.push(ValueDiff {
            label: part.label,
            old: partner.map(|place| old[place].value),
            new: Some(part.value),
            depth,
        });
    }
    pairs.extend(gone.map(removed));
    pairs
}
