//! Parses the timestamps that loggers write.

use std::sync::LazyLock;

use regex::{Captures, Regex};
use time::{Date, Month, OffsetDateTime};

/// The year for dates without one. It is a leap year, so that February 29 is valid.
const DEFAULT_YEAR: i32 = 2000;

/// Matches a time of day, with an optional date before it and an optional UTC offset after it.
static TIMESTAMP: LazyLock<Regex> = LazyLock::new(|| {
    let date = r"(?:(?:(?<year>[0-9]{4})[-/](?<month>[0-9]{2})[-/]|(?<name>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +)(?<day>[0-9]{1,2})[T ])?";
    let time = r"(?<hour>[0-9]{2}):(?<minute>[0-9]{2}):(?<second>[0-9]{2}(?:[.,][0-9]+)?)";
    let zone = r"(?: ?(?<sign>[-+])(?<hours>[0-9]{2}):?(?<minutes>[0-9]{2}))?";
    Regex::new(&[date, time, zone].concat()).expect("a valid pattern")
});

/// Replaces each timestamp in a text with a space.
pub(super) fn remove_timestamps(text: &str) -> String {
    TIMESTAMP.replace_all(text, " ").into_owned()
}

/// Parses the first timestamp in a text, e.g. `2023-11-14T22:13:20.5Z` or `Mar 01 00:00:01`.
/// Returns seconds since 1970, or since midnight if there is no valid date.
pub(super) fn parse_first_timestamp(text: &str) -> Option<f64> {
    let captures = TIMESTAMP.captures(text)?;
    let number_in = |group| match captures.name(group) {
        Some(digits) => digits
            .as_str()
            .replace(',', ".")
            .parse::<f64>()
            .unwrap_or_default(),
        None => 0.0,
    };

    let date_seconds = match parse_date(&captures) {
        Some(date) => (date - OffsetDateTime::UNIX_EPOCH.date()).as_seconds_f64(),
        None => 0.0,
    };
    let local_seconds =
        date_seconds + number_in("hour") * 3600.0 + number_in("minute") * 60.0 + number_in("second");

    let utc_offset_seconds = (number_in("hours") * 60.0 + number_in("minutes")) * 60.0;
    let is_behind_utc = captures.name("sign").is_some_and(|sign| sign.as_str() == "-");
    if is_behind_utc {
        Some(local_seconds + utc_offset_seconds)
    } else {
        Some(local_seconds - utc_offset_seconds)
    }
}

/// Parses the date in a match of `TIMESTAMP`, e.g. `2023/11/14` or `Nov 14`.
fn parse_date(captures: &Captures<'_>) -> Option<Date> {
    let text_in = |group| captures.name(group).map(|text| text.as_str());

    let year = match text_in("year") {
        Some(digits) => digits.parse().ok()?,
        None => DEFAULT_YEAR,
    };
    let month = match text_in("month") {
        Some(digits) => Month::try_from(digits.parse::<u8>().ok()?).ok()?,
        None => parse_month_abbreviation(text_in("name")?)?,
    };
    let day = text_in("day")?.parse().ok()?;
    Date::from_calendar_date(year, month, day).ok()
}

/// Parses the first three letters of a month's name, e.g. `Nov`.
fn parse_month_abbreviation(abbreviation: &str) -> Option<Month> {
    (0..12)
        .map(|offset| Month::January.nth_next(offset))
        .find(|month| month.to_string().get(..3) == Some(abbreviation))
}

/// Converts a time of unknown unit to seconds. A value that is too large for seconds since 1970 is
/// taken as milli-, micro- or nanoseconds.
pub(super) fn normalize_to_seconds(mut time: f64) -> f64 {
    const YEAR_5000: f64 = 1e11;
    while time > YEAR_5000 {
        time /= 1e3;
    }
    time
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_all_timestamp_formats_to_the_same_time() {
        let forms = [
            "2023-11-14T22:13:20.5Z",
            "raft2023/11/14 22:13:20.500 INFO",
            "[2023/11/15 06:13:20.5 +08:00]",
            "2023-11-14 17:13:20,5-0500",
        ];
        let numbers = [1_700_000_000.5, 1_700_000_000_500.0, 1.700_000_000_5e18].map(normalize_to_seconds);
        for seconds in forms
            .map(|form| parse_first_timestamp(form).unwrap())
            .into_iter()
            .chain(numbers)
        {
            assert!((seconds - 1_700_000_000.5).abs() < 1e-5, "{seconds}");
        }

        let before_midnight = parse_first_timestamp("Feb 29 23:59:59").unwrap();
        let after_midnight = parse_first_timestamp("Mar 01 00:00:01").unwrap();
        assert!((after_midnight - before_midnight - 2.0).abs() < 1e-5);
    }
}
