//! `until` and `wait`, which let time run, and `seed`.

use std::fmt;
use std::time::Duration;

use raft_consensus::types::VirtualTime;

use super::condition::Condition;
use super::{ParseContext, condition_with_names};
use crate::notation::scalar::brief;
use crate::notation::seconds;

/// Maximum virtual time for which `until` waits.
pub const WAIT_MAX: Duration = Duration::from_secs(60);
/// Maximum time after `wait`.
const TIME_MAX: Duration = Duration::from_secs(3600);

/// How long time runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitCommand {
    /// Up to the event that makes this true.
    Until(Condition),
    /// For this time. The events at its end are not executed yet.
    For(Duration),
    /// For this number of events. Only this can name every moment of a run.
    Events(u32),
}

impl WaitCommand {
    /// Parses the text after `until`.
    pub fn until(text: &str, context: &ParseContext<'_>) -> Result<Self, String> {
        if let Ok(wait) = Self::time(text) {
            return Err(format!("`{text}` is no condition. Write: {wait}"));
        }
        Condition::typed(text, |word| context.node_called(word))
            .map(Self::Until)
            .map_err(|error| error.to_string())
    }

    /// Returns the line that a person would type, or `None` if own names would give it another meaning.
    pub(crate) fn spelled(&self, context: &ParseContext<'_>) -> Option<String> {
        let Self::Until(condition) = self else {
            return Some(self.to_string());
        };
        let text = condition_with_names(condition, &context.names.spelled());
        let is_same = Self::until(&text, context).is_ok_and(|read| read == *self);
        is_same.then(|| format!("until {text}"))
    }

    /// Parses the text after `wait`: `300ms`, `1.5s` or `3 events`.
    pub fn time(text: &str) -> Result<Self, String> {
        let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
        let number = number.trim();
        let nanos = seconds::parse(number).ok().map(VirtualTime::nanos);
        let wait = match unit {
            "s" => nanos.map(Duration::from_nanos).map(Self::For),
            "ms" => nanos.map(|nanos| Self::For(Duration::from_nanos(nanos / 1_000))),
            "event" | "events" => number.parse().ok().map(Self::Events),
            _ => None,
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
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Until(condition) => write!(formatter, "until {condition}"),
            Self::For(time) => {
                let millis = format!("{}.{:06}", time.as_millis(), time.subsec_nanos() % 1_000_000);
                write!(
                    formatter,
                    "wait {}ms",
                    millis.trim_end_matches('0').trim_end_matches('.')
                )
            }
            Self::Events(1) => formatter.write_str("wait 1 event"),
            Self::Events(count) => write!(formatter, "wait {count} events"),
        }
    }
}

/// Parses the text after `seed`.
pub fn seed(text: &str) -> Result<u64, String> {
    let seed = text.parse();
    seed.map_err(|_| {
        format!(
            "`{}` is not a seed. Write a whole number, as in: seed 7",
            brief(text)
        )
    })
}
