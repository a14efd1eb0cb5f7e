//! Checks that an encoded value comes back equal, before a server stores it.
//!
//! The check decodes a copy, and compares [fingerprints](super::fingerprint). A value that is known to
//! change is refused. If serde can't tell a change from the intention of a type, the value is accepted with
//! a [`RoundTripWarning`].

use std::any::type_name;
use std::collections::BTreeSet;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::difference::{RoundTripDifferenceKind, find_differences, spoil_replaced_values};
use super::encoding::{RoundTripError, describe_field, read, text_of, unwritable};
use super::fingerprint::ValueFingerprint;
use super::writer::take_fingerprint;
use crate::stderr_log;

/// A difference between a value and its copy that its type may intend.
#[derive(Debug)]
pub(super) struct RoundTripWarning {
    type_name: &'static str,
    kind: RoundTripWarningKind,
}

#[derive(Debug)]
enum RoundTripWarningKind {
    /// The type does not read this field. It is inside `tag`, `untagged` or `flatten`, where serde does not
    /// report skipped fields.
    UnreadField(String),
    /// The characters of this field come back in another order.
    ReorderedField(String),
    /// An enum with its own `Deserialize` chooses another variant for the same text.
    OtherVariant,
}

impl RoundTripWarning {
    pub(super) fn warn_once(&self) {
        stderr_log::warn_once_about_type(self.type_name, self);
    }
}

impl fmt::Display for RoundTripWarning {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let type_name = self.type_name;
        match &self.kind {
            RoundTripWarningKind::UnreadField(field) => write!(
                formatter,
                "`{type_name}` writes the field `{field}`, but does not read it. That is right for a cache \
                 with `skip_deserializing`, and `skip` ends this warning. Any other field is lost"
            ),
            RoundTripWarningKind::ReorderedField(field) => write!(
                formatter,
                "`{type_name}` comes back in another order{}. That is right for a set or a map. Otherwise, \
                 check its `Serialize` and `Deserialize`",
                describe_field(field)
            ),
            RoundTripWarningKind::OtherVariant => write!(
                formatter,
                "`{type_name}` comes back as another variant with the same encoding. That is right if both \
                 mean the same. Otherwise, check its `Serialize` and `Deserialize`"
            ),
        }
    }
}

/// Decodes `text`, and compares the copy with the `original` value.
pub(super) fn check_round_trip<V: Serialize + DeserializeOwned>(
    text: &str,
    original: &ValueFingerprint,
) -> Result<Option<RoundTripWarning>, RoundTripError> {
    let type_name = type_name::<V>();
    let (copy, ignored) = read::<V>(text).map_err(|error| RoundTripError::OneWay(type_name, error))?;
    let copied = take_fingerprint(&copy).map_err(unwritable::<V>)?;

    // A type can write a field that it ignores on purpose, for example with `skip_deserializing`.
    let mut excused = ignored.all;
    let mut doubt = None;
    if original.find_changed_field(&copied, &excused).is_some() {
        let copy_text = text_of(&copy)?;
        // The next step decodes further copies, and a state can be large.
        drop(copy);
        doubt = excuse_intended_differences::<V>(text, &copy_text, &copied, &mut excused);

        if let Some(field) = original.find_lost_field(&copied, &excused) {
            return Err(RoundTripError::Lossy(type_name, field));
        }
        if let Some(field) = original.find_changed_field(&copied, &excused) {
            return Err(RoundTripError::Changed(type_name, field));
        }
    }

    // A `Cow` always comes back owned, which does not change its value.
    let is_cow = type_name.starts_with("alloc::borrow::Cow<");
    if !original.has_same_variant(&copied) && !is_cow {
        // Serde has tried the variants of an `untagged` enum, and an earlier one has matched.
        if ignored.has_untyped_values {
            return Err(RoundTripError::OtherVariant(type_name));
        }
        doubt = Some(RoundTripWarningKind::OtherVariant);
    }

    Ok(doubt.map(|kind| RoundTripWarning { type_name, kind }))
}

/// Adds the fields to `excused` whose differences the type may intend. Returns the first doubt about them.
fn excuse_intended_differences<V: Serialize + DeserializeOwned>(
    text: &str,
    copy_text: &str,
    copied: &ValueFingerprint,
    excused: &mut BTreeSet<String>,
) -> Option<RoundTripWarningKind> {
    // With `skip_serializing_if`, only the copy may have written a skipped field.
    let (_, ignored_in_copy) = read::<V>(copy_text).ok()?;
    excused.extend(ignored_in_copy.all);

    let differences = find_differences(text, copy_text, excused)?;
    let first_difference = differences.first()?;

    let mut differing_fields = excused.clone();
    let mut reordered_fields = excused.clone();
    for difference in &differences {
        difference.add_affected_fields(&mut differing_fields);
        if difference.kind == RoundTripDifferenceKind::Reordered {
            difference.add_affected_fields(&mut reordered_fields);
        }
    }

    // If nonsense in the replaced fields gives the same copy, the type never reads them.
    let (probe, _) = read::<V>(&spoil_replaced_values(text, &differences)).ok()?;
    let probed = take_fingerprint(&probe).ok()?;
    if probed.find_changed_field(copied, &reordered_fields).is_some() {
        return None;
    }

    *excused = differing_fields;
    let label = first_difference.path.label.to_owned();
    Some(match first_difference.kind {
        RoundTripDifferenceKind::Replaced => RoundTripWarningKind::UnreadField(label),
        RoundTripDifferenceKind::Reordered => RoundTripWarningKind::ReorderedField(label),
    })
}
