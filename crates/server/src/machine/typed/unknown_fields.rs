//! Tells a field of another version from one that a type ignores on purpose.
//!
//! Serde drops both without an error. The first kind has a value that a newer server would use, so dropping
//! it would make the servers differ. The second kind is harmless, because every server drops it. An example
//! is the `tag` of a struct.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::encoding::parse_ron;
use super::error::{RoundTripError, to_read_error, to_write_error};
use super::ignored::IgnoredFields;
use super::unsorted::UnsortedRonText;
use super::writer::{FactRecorder, FieldOfType, write_and_record};

/// Returns the fields whose values were `ignored` while `value` was decoded, apart from those that the
/// value itself writes and ignores.
pub(super) fn find_unknown_fields<V: Serialize + DeserializeOwned>(
    value: &V,
    ignored: &IgnoredFields,
) -> Result<BTreeSet<String>, RoundTripError> {
    if ignored.lost.is_empty() {
        return Ok(BTreeSet::new());
    }
    Ok(&ignored.lost - &list_ignored_fields(value, ())?)
}

/// True if the type of `value` ignores a field called `name`, and `skip_serializing_if` has left it out.
///
/// No new value has such a field, because it would not come back. But 0.1.10 has stored them, and they
/// must open.
#[cold]
pub(super) fn ignores_omitted_field<V: Serialize + DeserializeOwned>(value: &V, name: &str) -> bool {
    let Ok(OmittedFields(omitted)) = write_and_record(value, OmittedFields::default(), None) else {
        return false;
    };

    // A field that is read can have the same name in another struct, so each struct is asked alone. If it
    // reads the field, it accepts the placeholder or fails, but does not ignore it.
    let mut candidates = omitted.into_iter().filter(|field| field.name == name);
    candidates.any(|field| {
        list_ignored_fields(value, Placeholder(field)).is_ok_and(|ignored| ignored.contains(name))
    })
}

/// Encodes `value`, and returns the fields that its type ignores in that text.
#[cold]
fn list_ignored_fields<V: Serialize + DeserializeOwned>(
    value: &V,
    recorder: impl FactRecorder,
) -> Result<BTreeSet<String>, RoundTripError> {
    let mut text = UnsortedRonText::new();
    write_and_record(value, recorder, Some(&mut text)).map_err(to_write_error::<V>)?;

    let (_, ignored) =
        parse_ron::<V>(&text.into_sorted()).map_err(|error| to_read_error::<V>(error.cause))?;
    Ok(ignored.all)
}

/// Collects the fields that `skip_serializing_if` leaves out.
#[derive(Default)]
struct OmittedFields(BTreeSet<FieldOfType>);

impl FactRecorder for OmittedFields {
    fn record_omitted_field(&mut self, field: FieldOfType) {
        self.0.insert(field);
    }
}

/// Writes `None` for one field wherever it is left out.
struct Placeholder(FieldOfType);

impl FactRecorder for Placeholder {
    fn needs_placeholder(&self, field: FieldOfType) -> bool {
        field == self.0
    }
}
