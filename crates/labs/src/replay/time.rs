//! Times as loggers write them.

use std::sync::LazyLock;

use regex::Regex;
use time::{Date, Month, OffsetDateTime};

static TIME: LazyLock<Regex> = LazyLock::new(|| {
    let date = r"(?:(?:(?<year>[0-9]{4})[-/](?<month>[0-9]{2})[-/]|(?<name>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +)(?<day>[0-9]{1,2})[T ])?";
    let time = r"(?<hour>[0-9]{2}):(?<minute>[0-9]{2}):(?<second>[0-9]{2}(?:[.,][0-9]+)?)";
    let zone = r"(?: ?(?<sign>[-+])(?<hours>[0-9]{2}):?(?<minutes>[0-9]{2}))?";
    Regex::new(&[date, time, zone].concat()).expect("a valid pattern")
});

/// Returns a text without its times.
pub(super) fn without(text: &str) -> String {
    TIME.replace_all(text, " ").into_owned()
}

/// Returns the first time in a text, in seconds. With a date it counts from 1970, else from midnight.
pub(super) fn find(text: &str) -> Option<f64> {
    let found = TIME.captures(text)?;
    let part = |name| found.name(name).map(|part| part.as_str());
    let number = |name| {
        part(name)
            .and_then(|part| part.replace(',', ".").parse::<f64>().ok())
            .unwrap_or_default()
    };
    let date = || {
        let named = || {
            (0..12)
                .map(|before| Month::January.nth_next(before))
                .find(|month| part("name") == month.to_string().get(..3))
        };
        let month = part("month")
            .and_then(|month| Month::try_from(month.parse::<u8>().ok()?).ok())
            .or_else(named)?;
        // Without a year, February 29 must be possible.
        let year = part("year").map_or(Some(2000), |year| year.parse().ok())?;
        let date = Date::from_calendar_date(year, month, part("day")?.parse().ok()?).ok()?;
        Some((date - OffsetDateTime::UNIX_EPOCH.date()).as_seconds_f64())
    };
    let zone =
        (number("hours") * 60.0 + number("minutes")) * if part("sign") == Some("-") { -60.0 } else { 60.0 };
    Some(
        date().unwrap_or_default() + number("hour") * 3600.0 + number("minute") * 60.0 + number("second")
            - zone,
    )
}

/// Returns seconds for a number that can also count milli-, micro- or nanoseconds since 1970.
pub(super) fn epoch_seconds(mut time: f64) -> f64 {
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
    fn all_forms_of_one_moment_are_equal() {
        let forms = [
            "2023-11-14T22:13:20.5Z",
            "raft2023/11/14 22:13:20.500 INFO",
            "[2023/11/15 06:13:20.5 +08:00]",
            "2023-11-14 17:13:20,5-0500",
        ];
        let numbers = [1_700_000_000.5, 1_700_000_000_500.0, 1.700_000_000_5e18].map(epoch_seconds);
        for seconds in forms.map(|form| find(form).unwrap()).into_iter().chain(numbers) {
            assert!((seconds - 1_700_000_000.5).abs() < 1e-5, "{seconds}");
        }
        assert!((find("Mar 01 00:00:01").unwrap() - find("Feb 29 23:59:59").unwrap() - 2.0).abs() < 1e-5);
    }
}
