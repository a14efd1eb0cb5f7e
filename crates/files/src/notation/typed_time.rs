//! Times as users type them in commands, conditions and options: `20`, `20ms`, `1.5 s` or `1..2s`.

use std::time::Duration;

use raft_consensus::types::VirtualTime;

use super::scalar::brief;

/// The unit of a number that has none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultTimeUnit {
    /// For settings, such as a latency or a timeout.
    Milliseconds,
    /// For the moments and the length of a run.
    Seconds,
}

impl DefaultTimeUnit {
    const fn symbol(self) -> &'static str {
        match self {
            Self::Milliseconds => "ms",
            Self::Seconds => "s",
        }
    }
}

/// Parses a time such as `20`, `20ms`, `1.5 s`, `2 min` or `1h`, to the nearest nanosecond. Returns
/// `None` if it is malformed, negative, or longer than any run can be.
pub fn parse_time(text: &str, default_unit: DefaultTimeUnit) -> Option<Duration> {
    parse_time_with_fallback_unit(text, default_unit.symbol())
}

/// Parses a range such as `20..30`, `1..2s` or `500ms..2s`. A unit at the end applies to both times.
pub fn parse_time_range(text: &str, default_unit: DefaultTimeUnit) -> Option<(Duration, Duration)> {
    let (first, last) = text.split_once("..")?;
    // Rust programmers write `20..=30`.
    let last = last.trim_start_matches('=');

    let (_, last_unit) = split_number_and_unit(last, default_unit.symbol());
    Some((
        parse_time_with_fallback_unit(first, last_unit)?,
        parse_time(last, default_unit)?,
    ))
}

/// Returns `time` in milliseconds, or `None` if that is not a whole number.
pub(crate) fn to_whole_millis(time: Duration) -> Option<u64> {
    let millis = u64::try_from(time.as_millis()).ok()?;
    (Duration::from_millis(millis) == time).then_some(millis)
}

fn parse_time_with_fallback_unit(text: &str, fallback_unit: &str) -> Option<Duration> {
    let (number, unit) = split_number_and_unit(text, fallback_unit);
    let unit_length = parse_unit_length(unit)?;

    // For times of up to ten days, the error of an `f64` vanishes in the rounding to nanoseconds.
    let seconds = number.parse::<f64>().ok()? * unit_length.as_secs_f64();
    let time = Duration::try_from_secs_f64(seconds).ok()?;
    u64::try_from(time.as_nanos()).ok().map(Duration::from_nanos)
}

/// Returns the length of a unit such as `ms`, `Seconds` or `millisecond`.
fn parse_unit_length(unit: &str) -> Option<Duration> {
    // `humantime` spells out no unit below a second.
    let unit = unit.to_ascii_lowercase();
    let known_unit = match unit.strip_suffix('s').unwrap_or(&unit) {
        "millisecond" | "millisec" | "msec" => "ms",
        "microsecond" | "microsec" | "usec" => "us",
        "nanosecond" | "nanosec" | "nsec" => "ns",
        _ => &unit,
    };

    // It gets only the unit. It would refuse the `.5s` and `1e3ms` in a stored script, read `1 2s`
    // as 12 seconds, and `2M` as two months.
    humantime::parse_duration(&format!("1{known_unit}")).ok()
}

/// Returns the length of the unit that a word in a typed line names, as `seconds` does in
/// `sleep 2 seconds`. Of the single letters only `s` counts, because `d` can be a server.
pub fn parse_unit_word(word: &str) -> Option<Duration> {
    let is_word = word.chars().all(char::is_alphabetic) && (word.len() > 1 || word.eq_ignore_ascii_case("s"));
    if !is_word {
        return None;
    }
    parse_unit_length(word)
}

/// Splits `1.5 s` into `1.5` and `s`.
fn split_number_and_unit<'t>(text: &'t str, fallback_unit: &'t str) -> (&'t str, &'t str) {
    let text = text.trim();
    let number = text.trim_end_matches(char::is_alphabetic);
    match &text[number.len()..] {
        "" => (number, fallback_unit),
        unit => (number.trim_end(), unit),
    }
}

/// The part of a run that a picture shows. Invariant: it begins before it ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunStretch {
    from: VirtualTime,
    to: VirtualTime,
}

/// Why a part of a run can't be shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunStretchError {
    /// The text is not a range of times.
    #[error("`{0}` is not a part of a run. Write it as 1.5..2 in seconds, or as 100..300ms")]
    Malformed(String),
    /// The range does not begin before it ends.
    #[error("{0} must be before {1}, as in 1.5..2")]
    Empty(VirtualTime, VirtualTime),
    /// The range begins after the end of the run, which is the second time.
    #[error("{0} s is in the future. The run goes up to {1} s")]
    Future(VirtualTime, VirtualTime),
}

impl RunStretch {
    /// Parses a range such as `1.5..2` or `100..300ms`.
    pub fn parse(text: &str) -> Result<Self, RunStretchError> {
        let Some((from, to)) = parse_time_range(text, DefaultTimeUnit::Seconds) else {
            return Err(RunStretchError::Malformed(brief(text)));
        };
        let start = VirtualTime::default();
        Self::new((start.after(from), start.after(to)))
    }

    /// Checks that a range begins before it ends.
    pub const fn new((from, to): (VirtualTime, VirtualTime)) -> Result<Self, RunStretchError> {
        if from.nanos() >= to.nanos() {
            return Err(RunStretchError::Empty(from, to));
        }
        Ok(Self { from, to })
    }

    /// Returns the start and the end.
    pub const fn bounds(self) -> (VirtualTime, VirtualTime) {
        (self.from, self.to)
    }

    /// Returns the part that lies within a run that ends at `end`.
    pub fn clip_to_run(self, end: VirtualTime) -> Result<(VirtualTime, VirtualTime), RunStretchError> {
        if self.from > end {
            return Err(RunStretchError::Future(self.from, end));
        }
        Ok((self.from, self.to.min(end)))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::DefaultTimeUnit::{Milliseconds, Seconds};
    use super::*;

    #[test]
    fn a_bare_number_has_the_default_unit() {
        let nanos = |text, unit| parse_time(text, unit).map(|time| time.as_nanos());
        assert_eq!(nanos("20", Milliseconds), Some(20_000_000));
        assert_eq!(nanos("20", Seconds), Some(20_000_000_000));

        for unit in [Milliseconds, Seconds] {
            assert_eq!(nanos("20ms", unit), Some(20_000_000));
            assert_eq!(nanos("1.5 s", unit), Some(1_500_000_000));
            assert_eq!(nanos(".5S", unit), Some(500_000_000));
            assert_eq!(nanos("2m", unit), Some(120_000_000_000));
            assert_eq!(nanos("2M", unit), Some(120_000_000_000));
            assert_eq!(nanos("2 minutes", unit), Some(120_000_000_000));
            assert_eq!(nanos("500 milliseconds", unit), Some(500_000_000));
            assert_eq!(nanos("1 Microsecond", unit), Some(1_000));
            assert_eq!(nanos("1e3ms", unit), Some(1_000_000_000));
            assert_eq!(nanos("0.000000001s", unit), Some(1));
        }
    }

    #[test]
    fn malformed_times_are_rejected() {
        for text in [
            "",
            "s",
            "-1s",
            "1x",
            "1 2s",
            "99999999h",
            "1.s.2",
            "1²s",
            "½s",
            "inf",
            "nan s",
            "1 2",
        ] {
            assert_eq!(parse_time(text, Seconds), None, "{text}");
        }
    }

    #[test]
    fn the_last_unit_of_a_range_applies_to_both_times() {
        let millis =
            |text| parse_time_range(text, Milliseconds).map(|(from, to)| (from.as_millis(), to.as_millis()));
        assert_eq!(millis("20..=30"), Some((20, 30)));
        assert_eq!(millis("1..2s"), Some((1_000, 2_000)));
        assert_eq!(millis("500ms .. 2 s"), Some((500, 2_000)));
        assert_eq!(millis("20.."), None);
    }

    proptest! {
        #[test]
        fn times_of_up_to_ten_days_are_exact(nanos in 0..864_000_000_000_000_u64) {
            let in_seconds = format!("{}.{:09}s", nanos / 1_000_000_000, nanos % 1_000_000_000);
            let in_millis = format!("{}.{:06}ms", nanos / 1_000_000, nanos % 1_000_000);
            for text in [in_seconds, in_millis] {
                prop_assert_eq!(parse_time(&text, Seconds), Some(Duration::from_nanos(nanos)));
            }
        }
    }
}
