//! The rule for all that a server stores: the servers' own reader must turn the text into an equal value.
//!
//! Commands, answers and snapshots follow the same rule. The check decodes a copy, and compares
//! [hashes](super::fingerprint). The texts are compared only to explain a refusal.

use std::any::type_name;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::difference::{TextDifference, find_difference, find_field_at, range_within};
use super::encoding::{RonReadError, parse_ron, reject_unknown_fields, to_ron_text};
use super::error::{RoundTripError, ValueChange, to_write_error};
use super::fingerprint::{ValueFingerprint, ValueHash, VariantHash};
use super::scratch::EncodingScratch;
use super::unsorted::UnsortedRonText;
use super::writer::{FactRecorder, write_and_record};

/// No ordinary type can be decoded from this value.
const UNDECODABLE: &str = "[[()]]";

/// Encodes a command or an answer. Fails unless it comes back equal.
pub(super) fn encode_for_storage<V: Serialize + DeserializeOwned>(
    value: &V,
) -> Result<Bytes, RoundTripError> {
    EncodingScratch::with(|scratch| {
        let hash = record_facts(value, Some(&mut scratch.text))?;
        scratch.text.sort();

        // Only an error needs the fingerprint, and the value is still here to take it.
        let take_fingerprint = || record_facts(value, None);
        let text = scratch.text.as_str().map_err(to_write_error::<V>)?;
        check_round_trip::<V>(text, hash, VariantHash::of(value), take_fingerprint)?;
        Ok(scratch.take_bytes())
    })
}

/// A state that is written, and that can be checked after the state itself has changed.
pub(super) struct UncheckedState {
    text: UnsortedRonText,
    fingerprint: ValueFingerprint,
    variant: VariantHash,
}

impl UncheckedState {
    pub(super) fn write<V: Serialize>(state: &V) -> Result<Self, RoundTripError> {
        let mut text = UnsortedRonText::new();
        Ok(Self {
            fingerprint: record_facts(state, Some(&mut text))?,
            text,
            variant: VariantHash::of(state),
        })
    }

    /// Returns the text. Fails unless it comes back as the state, whose type is `V`.
    pub(super) fn check<V: Serialize + DeserializeOwned>(self) -> Result<String, RoundTripError> {
        let text = self.text.into_sorted();
        check_round_trip::<V>(
            &text,
            self.fingerprint.hash,
            self.variant,
            || Ok(self.fingerprint),
        )?;
        Ok(text)
    }
}

#[inline]
fn record_facts<V: Serialize, R: FactRecorder + Default>(
    value: &V,
    output: Option<&mut UnsortedRonText>,
) -> Result<R, RoundTripError> {
    write_and_record(value, R::default(), output).map_err(to_write_error::<V>)
}

/// Decodes `text` as a server would, and compares the copy with the original's `hash` and `variant`.
#[inline]
fn check_round_trip<V: Serialize + DeserializeOwned>(
    text: &str,
    hash: ValueHash,
    variant: VariantHash,
    take_fingerprint: impl FnOnce() -> Result<ValueFingerprint, RoundTripError>,
) -> Result<(), RoundTripError> {
    let (copy, ignored) = parse_ron::<V>(text).map_err(|error| explain_unreadable::<V>(text, error))?;

    let is_same_variant = VariantHash::of(&copy) == variant;
    if !is_same_variant || record_facts::<V, ValueHash>(&copy, None)? != hash {
        return Err(explain_change(
            text,
            &take_fingerprint()?,
            &copy,
            is_same_variant,
        )?);
    }

    reject_unknown_fields(&copy, ignored)
}

#[cold]
fn explain_unreadable<V>(text: &str, RonReadError { cause, offset }: RonReadError) -> RoundTripError {
    // RON misses a field only at the end of its struct, and then names it.
    let field = match cause {
        ron::Error::MissingStructField { .. } => None,
        _ => find_field_at(text, offset).map(str::to_owned),
    };
    RoundTripError::OneWay {
        type_name: type_name::<V>(),
        field,
        cause,
    }
}

/// Returns the error that says where and how the `copy` differs from the value with this `text`.
#[cold]
fn explain_change<V: Serialize + DeserializeOwned>(
    text: &str,
    original: &ValueFingerprint,
    copy: &V,
    is_same_variant: bool,
) -> Result<RoundTripError, RoundTripError> {
    let copy_text = to_ron_text(copy)?;
    let copy_fingerprint: ValueFingerprint = record_facts(copy, None)?;
    let difference = find_difference(text, &copy_text);

    let change = match &difference {
        _ if !is_same_variant => ValueChange::OtherVariant,
        Some(difference) if difference.is_reordered => ValueChange::Reordered,
        Some(difference) if is_unread::<V>(text, difference, copy_fingerprint.hash) => ValueChange::Unread,
        Some(_) => ValueChange::Replaced,
        // Equal texts come from different types. Other texts have the same entries in another order.
        None if text == copy_text => ValueChange::OtherVariant,
        None => ValueChange::Reordered,
    };

    // A fingerprint does not know the fields inside `flatten`, and a text does not show types.
    let field = match difference.and_then(|difference| difference.field) {
        Some(field) => Some(field),
        None => original.find_changed_field(&copy_fingerprint),
    };
    Ok(RoundTripError::Changed {
        type_name: type_name::<V>(),
        field: field.map(str::to_owned),
        change,
    })
}

/// True if the type never reads the value that differs. Inside `tag`, `untagged` and `flatten`, serde does
/// not report that. So this tests whether nonsense in its place gives the same copy.
fn is_unread<V: Serialize + DeserializeOwned>(
    text: &str,
    difference: &TextDifference<'_>,
    copy_hash: ValueHash,
) -> bool {
    let (Some(_), Some(value)) = (difference.field, difference.original) else {
        return false;
    };

    let mut probe = text.to_owned();
    probe.replace_range(range_within(text, value), UNDECODABLE);
    let Ok((probed, _)) = parse_ron::<V>(&probe) else {
        return false;
    };
    record_facts(&probed, None).is_ok_and(|hash: ValueHash| hash == copy_hash)
}
