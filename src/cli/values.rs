//! Parsers for the values of options.

use std::ffi::OsStr;
use std::time::Duration;

use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};
use clap::{Arg, Command};
use raft_consensus::__private::AnyRule;
use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::any_rule_named;
use raft_play_files::save::script::check_student;
use raft_play_files::save::seconds;
use raft_play_files::without::rule_named;
use raft_play_files::{homework, save};
use raft_simulator::check::Property;
use raft_simulator::playground::NODES_MAX;

use crate::experiment;

/// An option for which shells suggest names. Other values, such as paths, are accepted too if
/// `parser` accepts them.
#[derive(Clone)]
pub(super) struct ShellCompletionParser<P> {
    pub(super) names: fn() -> Vec<&'static str>,
    pub(super) parser: P,
}

impl<P: TypedValueParser> TypedValueParser for ShellCompletionParser<P> {
    type Value = P::Value;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<P::Value, clap::Error> {
        self.parser.parse_ref(command, arg, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new((self.names)().into_iter().map(PossibleValue::new)))
    }
}

/// Returns the names of the built-in scenes, and `last`.
pub(super) fn scenes() -> Vec<&'static str> {
    save::shipped_names().chain(["last", "previous"]).collect()
}

/// Returns the names of the built-in tasks.
pub(super) fn tasks() -> Vec<&'static str> {
    homework::shipped_names().collect()
}

/// Returns the names of the built-in lectures.
#[cfg(feature = "tui")]
pub(super) fn lectures() -> Vec<&'static str> {
    raft_play_files::__private::slides::lecture_names().collect()
}

#[cfg(not(feature = "tui"))]
pub(super) fn lectures() -> Vec<&'static str> {
    Vec::new()
}

/// Returns the names of all rules of Raft that can be broken.
pub(super) fn rules() -> Vec<&'static str> {
    AnyRule::all().map(AnyRule::word).collect()
}

/// Parses a save: a path, or one of [`scenes`].
pub(super) fn save_name() -> ShellCompletionParser<StringValueParser> {
    let (names, parser) = (scenes as fn() -> _, StringValueParser::new());
    ShellCompletionParser { names, parser }
}

/// Parses anything that opens on the screen: a path, or the name of something included.
pub(super) fn file_name() -> ShellCompletionParser<StringValueParser> {
    ShellCompletionParser {
        names: || [scenes(), tasks(), lectures()].concat(),
        parser: StringValueParser::new(),
    }
}

/// Parses a task: a path, or one of [`tasks`].
pub(super) fn task_name() -> ShellCompletionParser<StringValueParser> {
    let (names, parser) = (tasks as fn() -> _, StringValueParser::new());
    ShellCompletionParser { names, parser }
}

/// Returns the names of the built-in experiments.
pub(super) fn experiments() -> Vec<&'static str> {
    experiment::shipped().collect()
}

/// Parses an experiment: a path, or one of [`experiments`].
pub(super) fn experiment_name() -> ShellCompletionParser<StringValueParser> {
    let (names, parser) = (experiments as fn() -> _, StringValueParser::new());
    ShellCompletionParser { names, parser }
}

/// Parses the name of a student.
pub(super) fn student(text: &str) -> Result<String, String> {
    match check_student(text) {
        Ok(()) => Ok(text.trim().to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

/// Parses a lecture: a path, names of scenes, or one of [`lectures`].
pub(super) fn lecture_name() -> ShellCompletionParser<StringValueParser> {
    let (names, parser) = (lectures as fn() -> _, StringValueParser::new());
    ShellCompletionParser { names, parser }
}

/// Parses a scene of a lecture and its note, such as `3.2`. Without a note, it is the first one. The released
/// type has no room for the `a` of `3.2a`, so `FileArg` reads that.
pub(super) fn lecture_place(text: &str) -> Result<(usize, usize), String> {
    let text = text.strip_suffix('a').unwrap_or(text);
    let (scene, note) = text.split_once('.').unwrap_or((text, "1"));
    let number = |text: &str| text.parse().ok().filter(|number| *number > 0);
    let place = number(scene).zip(number(note));
    place.ok_or_else(|| {
        "this must be the number of a slide, such as 3 or 3.2, or of its answer, such as 3.2a".to_owned()
    })
}

type ParseValueFn<T> = fn(&str) -> Result<T, String>;

/// Parses the name of a rule.
pub(super) fn rule_name() -> ShellCompletionParser<ParseValueFn<Rule>> {
    let (names, parser) = (rules as fn() -> _, rule_named as ParseValueFn<Rule>);
    ShellCompletionParser { names, parser }
}

/// Parses the name of any rule. A part of a released rule gives that rule.
pub(super) fn any_rule_name() -> ShellCompletionParser<ParseValueFn<Rule>> {
    ShellCompletionParser {
        names: rules,
        parser: |text| any_rule_named(text).map(AnyRule::whole),
    }
}

/// Like [`any_rule_name`], without losing the part.
pub(super) fn any_rule() -> ShellCompletionParser<ParseValueFn<AnyRule>> {
    let (names, parser) = (rules as fn() -> _, any_rule_named as ParseValueFn<AnyRule>);
    ShellCompletionParser { names, parser }
}

/// The expected result of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expectation {
    /// No violation.
    None,
    /// A violation of this property.
    Violation(Property),
}

/// A range of seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seeds {
    /// The first seed.
    pub first: u64,
    /// The end of the range, which is not included. `None` if the range has no end.
    pub end: Option<u64>,
}

/// Parses `1..1000` or `1..`.
pub(super) fn seeds(text: &str) -> Result<Seeds, String> {
    let seeds = text.split_once("..").and_then(|(first, end)| {
        let first = first.parse().ok()?;
        let end = if end.is_empty() {
            None
        } else {
            Some(end.parse().ok().filter(|end| *end > first)?)
        };
        Some(Seeds { first, end })
    });
    seeds.ok_or_else(|| format!("`{text}` is not a range of seeds. Examples: 1..1000, or 1.. without an end"))
}

/// Parses the number of servers: `5`.
pub(super) fn nodes(text: &str) -> Result<u64, String> {
    let number = text
        .parse()
        .ok()
        .filter(|number| (1..=NODES_MAX).contains(number));
    number.ok_or_else(|| format!("a cluster has 1 to {NODES_MAX} servers"))
}

/// Parses the maximum size of a save in MiB: 1 to 4096.
pub(super) fn save_limit(text: &str) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| (1..=4096).contains(number));
    number.ok_or_else(|| "the limit for saves is 1 to 4096 MiB".to_owned())
}

/// Parses a range of simulated time in seconds: `1.5..2`.
pub(super) fn stretch(text: &str) -> Result<(VirtualTime, VirtualTime), String> {
    let at = |text: &str| seconds::parse(text).ok();
    let stretch = text
        .split_once("..")
        .and_then(|(from, to)| Some((at(from)?, at(to)?)));
    stretch
        .filter(|(from, to)| from < to)
        .ok_or_else(|| format!("`{text}` is not a part of a run. Write it in seconds, as in 1.5..2"))
}

/// Parses a duration: `500ms`, `10s`, `1.5s`, `2m`, `1h`. Uses no floating-point numbers, so the
/// result is exact.
pub(super) fn duration(text: &str) -> Result<Duration, String> {
    let error = || format!("`{text}` is not a length of time. Examples: 500ms, 10s, 2m");
    let digits = text.trim_end_matches(|character: char| character.is_ascii_alphabetic());
    let nanos_per_unit: u64 = match &text[digits.len()..] {
        "us" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => return Err(error()),
    };
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let is_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || !is_digits(whole) || !is_digits(fraction) || fraction.len() > 9 {
        return Err(error());
    }
    let number = |digits: &str| digits.parse::<u64>().map_err(|_| error());
    let billionths = number(&format!("{fraction:0<9}"))?;
    let fraction = u128::from(billionths) * u128::from(nanos_per_unit) / 1_000_000_000;
    let whole = u128::from(number(whole)?) * u128::from(nanos_per_unit);
    u64::try_from(whole + fraction)
        .map(Duration::from_nanos)
        .map_err(|_| error())
}

/// Parses `none` or `violation:LeaderCompleteness`. Case and hyphens are ignored.
pub(super) fn expectation(text: &str) -> Result<Expectation, String> {
    if text == "none" {
        return Ok(Expectation::None);
    }
    let plain = |name: &str| name.replace(['-', '_', ' '], "").to_lowercase();
    let named = |name: &str| {
        let properties = Property::ALL.iter().copied();
        properties
            .into_iter()
            .find(|property| plain(property.name()) == plain(name))
    };
    text.strip_prefix("violation:")
        .and_then(named)
        .map(Expectation::Violation)
        .ok_or_else(|| {
            let all: Vec<&str> = Property::ALL.iter().map(|property| property.name()).collect();
            format!("write `none`, or `violation:` and one of {}", all.join(", "))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_of_time_are_exact() {
        let nanos = |text| duration(text).map(|length| length.as_nanos()).ok();
        assert_eq!(nanos("500ms"), Some(500_000_000));
        assert_eq!(nanos("1.5s"), Some(1_500_000_000));
        assert_eq!(nanos("2m"), Some(120_000_000_000));
        assert_eq!(nanos("0.000000001s"), Some(1));
        for wrong in [
            "",
            "10",
            "s",
            "-1s",
            "1e3s",
            "1 s",
            "1d",
            "99999999h",
            "1.s.2",
            "1²s",
            "½s",
        ] {
            assert_eq!(nanos(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn seeds_have_a_beginning_and_may_have_an_end() {
        let (first, end) = (3, Some(9));
        assert_eq!(seeds("3..9"), Ok(Seeds { first, end }));
        assert_eq!(seeds("3.."), Ok(Seeds { first, end: None }));
        for wrong in ["", "3", "..", "..9", "9..3", "3..3", "3..=9", "-1..3", "a..b"] {
            assert!(seeds(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn expectations_are_named_as_people_write_them() {
        let expected = Ok(Expectation::Violation(Property::LeaderCompleteness));
        assert_eq!(expectation("violation:LeaderCompleteness"), expected);
        assert_eq!(expectation("violation:leader-completeness"), expected);
        assert_eq!(expectation("none"), Ok(Expectation::None));
        assert!(expectation("violation:").is_err());
        assert!(expectation("LeaderCompleteness").is_err());
    }
}
