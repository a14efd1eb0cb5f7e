//! The rule for all that a server stores: the servers' own reader must turn the text into an equal value.
//!
//! Serde can't decide that, because two variants of an `untagged` enum can make the same calls, and a skipped
//! field makes none. So the check decodes a copy, and compares it with `==`. Some types compare only their IDs, so
//! the copy must also [write the same contents](super::fingerprint).

use std::any::type_name;
use std::fmt::Debug;
use std::mem::discriminant;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::cache::with_caches_hidden;
use super::difference::{TextDifference, find_difference, find_field_at, find_printed_field, range_within};
use super::encoding::{RonReadError, UNDECODABLE, decode_stored, parse_ron, to_ron_text};
use super::error::{RoundTripError, ValueChange, to_write_error};
use super::fields::sort_maps_and_sets;
use super::fingerprint::{ValueHash, hash_contents, have_same_contents};
use super::scratch::EncodingScratch;
use super::unsorted::UnsortedRonText;

/// Returns a value as `Debug` prints it, or an empty text if its type need not implement `Debug`.
type ValuePrinter<V> = fn(&V) -> String;

/// Encodes a command or an answer. Fails unless it comes back equal.
pub(super) fn encode_for_storage<V: PartialEq + Serialize + DeserializeOwned>(
    value: &V,
) -> Result<Bytes, RoundTripError> {
    EncodingScratch::with(|scratch| {
        let hash = hash_contents(value, Some(&mut scratch.text))?;
        scratch.text.sort();

        let text = scratch.text.as_str().map_err(to_write_error::<V>)?;
        check_round_trip(value, text, hash, |_| String::new())?;
        Ok(scratch.take_bytes())
    })
}

/// Encodes a state. Fails unless it comes back equal.
pub(super) fn encode_state<V: Debug + PartialEq + Serialize + DeserializeOwned>(
    state: &V,
) -> Result<String, RoundTripError> {
    let mut text = UnsortedRonText::new();
    let hash = hash_contents(state, Some(&mut text))?;
    let text = text.into_sorted();

    let print = |state: &V| sort_maps_and_sets(&format!("{state:?}"));
    check_round_trip(state, &text, hash, print)?;
    Ok(text)
}

/// Decodes `text` as a server would, and compares the copy with `value`, whose contents have this `hash`.
#[inline]
fn check_round_trip<V: PartialEq + Serialize + DeserializeOwned>(
    value: &V,
    text: &str,
    hash: ValueHash,
    print: ValuePrinter<V>,
) -> Result<(), RoundTripError> {
    let (copy, _) = parse_ron::<V>(text).map_err(|error| explain_unreadable::<V>(text, error))?;
    let has_same_contents = hash_contents(&copy, None)? == hash;
    if has_same_contents && copy == *value && is_same_variant(value, &copy) {
        return Ok(());
    }

    with_caches_hidden(|| compare_apart_from_caches_and_nans(value, &copy, text, print))?;
    if !has_same_contents {
        // A cache has lost contents. Servers must not take them for the fields of a newer program.
        decode_stored::<V>(text.as_bytes())?;
    }
    Ok(())
}

/// Call this while caches are hidden.
#[cold]
fn compare_apart_from_caches_and_nans<V: PartialEq + Serialize + DeserializeOwned>(
    value: &V,
    copy: &V,
    text: &str,
    print: ValuePrinter<V>,
) -> Result<(), RoundTripError> {
    // `Debug` shows variants and skipped fields too, and prints each NaN alike.
    let is_equal = copy == value || (has_nan(copy, text) && print(value) == print(copy));
    if is_equal && is_same_variant(value, copy) && have_same_contents(value, copy) {
        return Ok(());
    }
    Err(explain_change(value, copy, print)?)
}

/// True if a NaN keeps `copy`, which was decoded from `text`, from being equal to anything.
#[expect(clippy::eq_op, reason = "only a NaN differs from itself")]
fn has_nan<V: PartialEq + DeserializeOwned>(copy: &V, text: &str) -> bool {
    // A persistent map skips the nodes that it shares, so it equals itself in any case.
    let differs_from_second_copy = || parse_ron::<V>(text).is_ok_and(|(second, _)| second != *copy);
    copy != copy || (text.contains("NaN") && differs_from_second_copy())
}

/// False for two variants of an enum, even if a NaN or its `==` hides the difference.
#[inline]
fn is_same_variant<V>(value: &V, copy: &V) -> bool {
    // A `Cow` comes back owned, and is still equal.
    discriminant(value) == discriminant(copy) || type_name::<V>().starts_with("alloc::borrow::Cow<")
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

/// Returns the error that says where and how `copy` differs from `value`.
fn explain_change<V: Serialize + DeserializeOwned>(
    value: &V,
    copy: &V,
    print: ValuePrinter<V>,
) -> Result<RoundTripError, RoundTripError> {
    let text = to_ron_text(value)?;
    let copy_text = to_ron_text(copy)?;
    let difference = find_difference(&text, &copy_text);

    let change = match &difference {
        _ if !is_same_variant(value, copy) => ValueChange::OtherVariant,
        Some(difference) if difference.is_reordered => ValueChange::Reordered,
        Some(difference) if is_unread(&text, difference, copy) => ValueChange::Unread,
        Some(_) => ValueChange::Replaced,
        // Equal texts can come from different types.
        None if !have_same_contents(value, copy) => ValueChange::OtherVariant,
        None if text == copy_text => ValueChange::Unwritten,
        // The texts have the same entries in another order.
        None => ValueChange::Reordered,
    };

    let field = match difference.and_then(|difference| difference.field) {
        Some(field) => Some(field.to_owned()),
        None => find_printed_field(&print(value), &print(copy)).map(str::to_owned),
    };
    Ok(RoundTripError::Changed {
        type_name: type_name::<V>(),
        field,
        change,
    })
}

/// True if the type never reads the value that differs. Inside `tag`, `untagged` and `flatten`, serde does
/// not report that. So this tests whether nonsense in its place gives the same copy.
fn is_unread<V: Serialize + DeserializeOwned>(text: &str, difference: &TextDifference<'_>, copy: &V) -> bool {
    let (Some(_), Some(value)) = (difference.field, difference.original) else {
        return false;
    };

    let mut probe = text.to_owned();
    probe.replace_range(range_within(text, value), UNDECODABLE);
    parse_ron::<V>(&probe).is_ok_and(|(probed, _)| have_same_contents(&probed, copy))
}
