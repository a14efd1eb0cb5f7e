//! Converts times to seconds with decimals, exact to the nanosecond: `12.402000001`. Floating-point
//! numbers would not be exact.

use raft_consensus::types::VirtualTime;
use ron::value::RawValue;
use serde::de::Error as _;
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

const NANOS_PER_SECOND: u64 = 1_000_000_000;
const DECIMALS: usize = 9;

/// Formats a time in seconds, with at least one decimal and no exponent, e.g. `12.402` or `12.0`.
pub(crate) fn format_seconds(time: VirtualTime) -> String {
    let whole_seconds = time.nanos() / NANOS_PER_SECOND;
    let subsecond_nanos = time.nanos() % NANOS_PER_SECOND;

    let padded_decimals = format!("{subsecond_nanos:0DECIMALS$}");
    let decimals = match padded_decimals.trim_end_matches('0') {
        "" => "0",
        trimmed => trimmed,
    };
    format!("{whole_seconds}.{decimals}")
}

/// Error for a text that is not a time in seconds.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a time in seconds. Write digits, with up to nine decimals")]
pub struct SecondsError(String);

/// Parses a time in seconds, e.g. `12.402`, `12.` or `12`.
pub fn parse(text: &str) -> Result<VirtualTime, SecondsError> {
    parse_seconds_as_nanos(text)
        .map(VirtualTime::from_nanos)
        .ok_or_else(|| SecondsError(excerpt_for_error(text)))
}

/// Parses seconds such as `1.5` into nanoseconds. Returns `None` if they are malformed or overflow.
fn parse_seconds_as_nanos(text: &str) -> Option<u64> {
    let (integer_part, decimals) = text.split_once('.').unwrap_or((text, ""));

    let has_only_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    if integer_part.is_empty() || !has_only_digits(integer_part) {
        return None;
    }
    if decimals.len() > DECIMALS || !has_only_digits(decimals) {
        return None;
    }

    // Pad the decimals on the right: `.5` is 500000000 ns.
    let subsecond_nanos: u64 = format!("{decimals:0<DECIMALS$}").parse().ok()?;
    let whole_seconds: u64 = integer_part.parse().ok()?;
    whole_seconds
        .checked_mul(NANOS_PER_SECOND)?
        .checked_add(subsecond_nanos)
}

/// Returns the start of an invalid time, without control characters. The input can be very long.
pub(super) fn excerpt_for_error(text: &str) -> String {
    const EXCERPT_CHARS: usize = 24;

    let excerpt = text.chars().take(EXCERPT_CHARS);
    excerpt.filter(|character| !character.is_control()).collect()
}

/// Serializes a time, for `#[serde(with)]`.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires this signature")]
pub(crate) fn serialize<S: Serializer>(time: &VirtualTime, serializer: S) -> Result<S::Ok, S::Error> {
    // Write the digits as raw RON, because an `f64` would lose nanoseconds.
    let raw_number = RawValue::from_boxed_ron(format_seconds(*time).into()).map_err(S::Error::custom)?;
    raw_number.serialize(serializer)
}

/// Deserializes a time, for `#[serde(with)]`.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<VirtualTime, D::Error> {
    // Read the digits as raw RON, because an `f64` would lose nanoseconds.
    let raw_number = Box::<RawValue>::deserialize(deserializer)?;
    parse(raw_number.trim().get_ron()).map_err(D::Error::custom)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn handwritten_times_are_parsed() {
        let nanos = |text| parse(text).map(VirtualTime::nanos).ok();
        assert_eq!(nanos("1.5"), Some(1_500_000_000));
        assert_eq!(nanos("2"), Some(2_000_000_000));
        assert_eq!(nanos("2."), Some(2_000_000_000));
        assert_eq!(nanos("0.000000001"), Some(1));

        for invalid_text in [
            "",
            ".5",
            "-1.0",
            "1e3",
            "1.0000000001",
            "99999999999999",
            "1_0",
            "1.5.2",
            "one",
        ] {
            assert_eq!(nanos(invalid_text), None, "{invalid_text}");
        }
    }

    proptest! {
        #[test]
        fn times_survive_writing_and_reading(nanos: u64) {
            let time = VirtualTime::from_nanos(nanos);
            prop_assert_eq!(parse(&format_seconds(time)), Ok(time));
        }
    }
}
