//! Parsers for the values of options.

use std::ffi::OsStr;
use std::time::Duration;

use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};
use clap::{Arg, Command};
use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::language::parse_rule;
use raft_play_files::notation::typed_time::{DefaultTimeUnit, RunStretch, RunStretchError, parse_time};
use raft_play_files::save;
use raft_play_files::save::script::check_student;
use raft_play_files::teaching::homework;
use raft_play_files::teaching::slides::SlideAddress;
use raft_simulator::check::Property;
use raft_simulator::playground::NODES_MAX;

use crate::experiment;

/// Wraps `parser`, and gives shells `names` to complete. Other values, such as paths, are accepted
/// too if `parser` accepts them.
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
        let names = (self.names)();
        Some(Box::new(names.into_iter().map(PossibleValue::new)))
    }
}

/// Returns the names of the built-in scenes, and `last` and `previous`.
pub(super) fn list_scene_names() -> Vec<&'static str> {
    save::shipped_names().chain(["last", "previous"]).collect()
}

/// Returns the names of the built-in tasks.
pub(super) fn list_task_names() -> Vec<&'static str> {
    homework::shipped_names().collect()
}

/// Returns the names of the built-in lectures.
#[cfg(feature = "tui")]
fn list_lecture_names() -> Vec<&'static str> {
    raft_play_files::teaching::slides::lecture_names().collect()
}

/// Returns no names, because a build without the screen can't open lectures.
#[cfg(not(feature = "tui"))]
fn list_lecture_names() -> Vec<&'static str> {
    Vec::new()
}

/// Returns the names of the built-in experiments.
fn list_experiment_names() -> Vec<&'static str> {
    experiment::shipped().collect()
}

/// Returns the names of all rules of Raft that can be broken.
pub(super) fn list_rule_names() -> Vec<&'static str> {
    Rule::ALL.iter().copied().map(Rule::word).collect()
}

/// Returns a parser that accepts any string, and offers `names` for shell completion.
fn string_parser_with_completions(
    names: fn() -> Vec<&'static str>,
) -> ShellCompletionParser<StringValueParser> {
    ShellCompletionParser {
        names,
        parser: StringValueParser::new(),
    }
}

/// Returns the parser for a save: a path, or the name of a scene.
pub(super) fn save_name_parser() -> ShellCompletionParser<StringValueParser> {
    string_parser_with_completions(list_scene_names)
}

/// Returns the parser for `FILE`: a path, or the name of a built-in scene, task or lecture.
pub(super) fn file_name_parser() -> ShellCompletionParser<StringValueParser> {
    string_parser_with_completions(|| [list_scene_names(), list_task_names(), list_lecture_names()].concat())
}

/// Returns the parser for a task: a path, or the name of a built-in task.
pub(super) fn task_name_parser() -> ShellCompletionParser<StringValueParser> {
    string_parser_with_completions(list_task_names)
}

/// Returns the parser for an experiment: a path, or the name of a built-in experiment.
pub(super) fn experiment_name_parser() -> ShellCompletionParser<StringValueParser> {
    string_parser_with_completions(list_experiment_names)
}

/// Returns the parser for a lecture: a path, a list of scenes, or the name of a built-in lecture.
pub(super) fn lecture_name_parser() -> ShellCompletionParser<StringValueParser> {
    string_parser_with_completions(list_lecture_names)
}

/// Validates and trims the name of a student, such as `anna`.
pub(super) fn parse_student_name(text: &str) -> Result<String, String> {
    match check_student(text) {
        Ok(()) => Ok(text.trim().to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

/// Parses the address of a slide, such as `3.2`, or of its answer, such as `3.2a`. `3` means `3.1`.
pub(super) fn parse_slide_number(text: &str) -> Result<SlideAddress, String> {
    let numbers = text.strip_suffix('a').unwrap_or(text);
    let (scene, slide) = numbers.split_once('.').unwrap_or((numbers, "1"));

    match (scene.parse(), slide.parse()) {
        (Ok(scene), Ok(slide)) if scene > 0 && slide > 0 => Ok(SlideAddress {
            numbers: (scene, slide),
            is_played: text.ends_with('a'),
        }),
        _ => Err(
            "this must be the number of a slide, such as 3 or 3.2, or of its answer, such as 3.2a".to_owned(),
        ),
    }
}

type ParseValueFn<T> = fn(&str) -> Result<T, String>;

/// Returns the parser for a rule or a part of a rule.
pub(super) fn rule_parser() -> ShellCompletionParser<ParseValueFn<Rule>> {
    ShellCompletionParser {
        names: list_rule_names,
        parser: parse_rule,
    }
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

/// Parses a range of seeds, such as `1..1000` or `1..`. The range must not be empty.
pub(super) fn parse_seed_range(text: &str) -> Result<Seeds, String> {
    let invalid = || format!("`{text}` is not a range of seeds. Examples: 1..1000, or 1.. without an end");

    let (first, end) = text.split_once("..").ok_or_else(invalid)?;
    let first = first.parse().map_err(|_| invalid())?;
    if end.is_empty() {
        return Ok(Seeds { first, end: None });
    }

    match end.parse() {
        Ok(end) if end > first => Ok(Seeds {
            first,
            end: Some(end),
        }),
        _ => Err(invalid()),
    }
}

/// Parses the number of servers, such as `5`.
pub(super) fn parse_node_count(text: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(count) if (1..=NODES_MAX).contains(&count) => Ok(count),
        _ => Err(format!("a cluster has 1 to {NODES_MAX} servers")),
    }
}

/// Parses the maximum size of a save in MiB, such as `128`.
pub(super) fn parse_save_limit(text: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(mebibytes) if (1..=4096).contains(&mebibytes) => Ok(mebibytes),
        _ => Err("the limit for saves is 1 to 4096 MiB".to_owned()),
    }
}

/// Parses a part of a run, such as `1.5..2` in seconds or `100..300ms`.
pub(super) fn parse_stretch(text: &str) -> Result<(VirtualTime, VirtualTime), RunStretchError> {
    RunStretch::parse(text).map(RunStretch::bounds)
}

/// Parses a duration, such as `500ms`, `1.5s`, `2m`, `1h`, or `10` for seconds.
pub(super) fn parse_duration(text: &str) -> Result<Duration, String> {
    parse_time(text, DefaultTimeUnit::Seconds)
        .ok_or_else(|| format!("`{text}` is not a length of time. Examples: 500ms, 10s, 2m"))
}

/// Parses `none`, or a violation such as `violation:LeaderCompleteness`.
pub(super) fn parse_expectation(text: &str) -> Result<Expectation, String> {
    if text == "none" {
        return Ok(Expectation::None);
    }
    if let Some(name) = text.strip_prefix("violation:")
        && let Some(property) = find_property(name)
    {
        return Ok(Expectation::Violation(property));
    }

    let names: Vec<&str> = Property::ALL.iter().map(|property| property.name()).collect();
    Err(format!(
        "write `none`, or `violation:` and one of {}",
        names.join(", ")
    ))
}

/// Finds a property by a name such as `leader-completeness`. Ignores case, `-`, `_` and spaces.
fn find_property(name: &str) -> Option<Property> {
    let normalize = |name: &str| name.replace(['-', '_', ' '], "").to_lowercase();

    let wanted_name = normalize(name);
    let mut properties = Property::ALL.iter().copied();
    properties.find(|property| normalize(property.name()) == wanted_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_seed_ranges_with_optional_end() {
        let first = 3;
        let end = Some(9);
        assert_eq!(parse_seed_range("3..9"), Ok(Seeds { first, end }));
        assert_eq!(parse_seed_range("3.."), Ok(Seeds { first, end: None }));
        for wrong in ["", "3", "..", "..9", "9..3", "3..3", "3..=9", "-1..3", "a..b"] {
            assert!(parse_seed_range(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn parses_expectations_ignoring_case_and_hyphens() {
        let expected = Ok(Expectation::Violation(Property::LeaderCompleteness));
        assert_eq!(parse_expectation("violation:LeaderCompleteness"), expected);
        assert_eq!(parse_expectation("violation:leader-completeness"), expected);
        assert_eq!(parse_expectation("none"), Ok(Expectation::None));
        assert!(parse_expectation("violation:").is_err());
        assert!(parse_expectation("LeaderCompleteness").is_err());
    }
}
