//! `until` and `wait`, which let time run, and `seed`.

use std::fmt;
use std::time::Duration;

use super::condition::Condition;
use super::{ParseContext, format_condition_with_names};
use crate::notation::scalar::brief;
use crate::notation::typed_time::{DefaultTimeUnit, parse_time};

/// Maximum virtual time for which `until` waits.
pub const WAIT_MAX: Duration = Duration::from_secs(60);
/// Maximum time after `wait`.
const TIME_MAX: Duration = Duration::from_secs(3600);

/// A command that advances virtual time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitCommand {
    /// Runs up to the event that makes the condition true.
    Until(Condition),
    /// Runs for this duration. Events at its very end are not executed yet.
    For(Duration),
    /// Runs this number of events. Only this variant can reach every moment of a run.
    Events(u32),
}

impl WaitCommand {
    /// Parses the text after `until`, e.g. `S2 leads`.
    pub fn parse_until(text: &str, context: &ParseContext<'_>) -> Result<Self, String> {
        // For `until 2s`, suggest the equivalent `wait` command.
        if let Ok(wait) = Self::parse_wait(text) {
            return Err(format!("`{text}` is not a condition. Write: {wait}"));
        }

        Condition::parse_typed(text, |word| context.find_node_by_custom_name(word))
            .map(Self::Until)
            .map_err(|error| error.to_string())
    }

    /// Returns the line that a user would type, e.g. `wait 300ms` or `until Bob leads`. Returns
    /// `None` if custom server names would give that line another meaning.
    pub(crate) fn to_command_line(&self, context: &ParseContext<'_>) -> Option<String> {
        let Self::Until(condition) = self else {
            return Some(self.to_string());
        };

        let condition_text = format_condition_with_names(condition, &context.names.display_names());
        let reparsed = Self::parse_until(&condition_text, context).ok()?;
        if reparsed != *self {
            return None;
        }
        Some(format!("until {condition_text}"))
    }

    /// Parses the text after `wait`: `300ms`, `1.5s`, `2` for seconds, or `3 events`.
    pub fn parse_wait(text: &str) -> Result<Self, String> {
        let wait = match text.strip_suffix("events").or_else(|| text.strip_suffix("event")) {
            Some(count) => count.trim().parse().ok().map(Self::Events),
            None => parse_time(text, DefaultTimeUnit::Seconds).map(Self::For),
        };

        match wait {
            Some(Self::For(time)) if time > TIME_MAX => Err(format!("{text}: the limit is one hour")),
            Some(wait) => Ok(wait),
            None => Err(format!(
                "`{}` is not a time. Write it as 300ms or 2s. For a condition, write `until`",
                brief(text)
            )),
        }
    }
}

impl fmt::Display for WaitCommand {
    /// Writes the command as a user would type it, e.g. `wait 1.5ms` or `wait 3 events`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Until(condition) => write!(formatter, "until {condition}"),
            Self::For(time) => {
                let nanos_in_last_milli = time.subsec_nanos() % 1_000_000;
                let millis = format!("{}.{nanos_in_last_milli:06}", time.as_millis());

                // Drop trailing zeros: `1.500000` becomes `1.5`, and `2.000000` becomes `2`.
                let millis = millis.trim_end_matches('0').trim_end_matches('.');
                write!(formatter, "wait {millis}ms")
            }
            Self::Events(1) => formatter.write_str("wait 1 event"),
            Self::Events(count) => write!(formatter, "wait {count} events"),
        }
    }
}

/// Parses the text after `seed`, e.g. `7`.
pub fn parse_seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| {
        format!(
            "`{}` is not a seed. Write a whole number, as in: seed 7",
            brief(text)
        )
    })
}
