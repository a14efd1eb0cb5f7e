//! Other words for our options, which people know from other programs. Help shows none of them.
//!
//! They count only after the parser has refused them, so no valid command line can change its meaning.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command, Error};

use crate::words::shell_word;

/// The words for each option.
const SYNONYMS: [(&str, &str); 10] = [
    (
        "load",
        "scene scenario open file resume continue list scenes list-scenes",
    ),
    ("nodes", "servers replicas size cluster-size num-nodes"),
    ("logs", "log"),
    ("commands", "script"),
    ("break", "bug without disable break-rule"),
    ("figure-2", "figure2"),
    ("task", "exercise homework"),
    ("lecture", "lesson"),
    ("for", "duration time time-limit"),
    ("data-dir", "datadir dir"),
];
/// Without a value, these continue the last run.
const LAST: [&str; 2] = ["resume", "continue"];
/// These mean the subcommand `run`.
pub(super) const HEADLESS: [&str; 4] = ["headless", "no-ui", "no-tui", "batch"];
/// These ask for random faults.
const FAULTS: [&str; 3] = ["nemesis", "chaos", "faults"];

/// Parses a command line that can have synonyms. If it has any, also returns its arguments in our own words.
pub fn matches_of(
    program: &Command,
    mut words: Vec<OsString>,
) -> Result<(ArgMatches, Option<String>), Error> {
    let mut is_translated = false;

    // Each round replaces one word by a known one.
    loop {
        let error = match program.clone().try_get_matches_from(&words) {
            Ok(matches) => {
                let arguments: Vec<String> = words.iter().skip(1).map(shell_word).collect();
                return Ok((matches, is_translated.then(|| arguments.join(" "))));
            }
            Err(error) => error,
        };
        let Some(option) = unknown_option(&error) else {
            return Err(error);
        };

        match translated(program, &words, option) {
            Some(ours) => (words, is_translated) = (ours, true),
            None => return Err(advice(program, &words, option).unwrap_or(error)),
        }
    }
}

/// Returns the name of the option that the parser has refused, without its dashes.
fn unknown_option(error: &Error) -> Option<&str> {
    match (error.kind(), error.get(ContextKind::InvalidArg)?) {
        (ErrorKind::UnknownArgument, ContextValue::String(word)) => word.strip_prefix("--"),
        _ => None,
    }
}

pub(super) fn our_word(option: &str) -> Option<&'static str> {
    let means_it = |(_, others): &&(&str, &str)| others.split(' ').any(|other| other == option);
    SYNONYMS.iter().find(means_it).map(|(name, _)| *name)
}

fn subcommand_in<'a>(program: &'a Command, words: &[OsString]) -> Option<&'a Command> {
    program.find_subcommand(words.get(1)?)
}

fn has_option(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_long() == Some(name))
}

/// Returns the command line with our word for an option, or `None` if its command has no such option.
fn translated(program: &Command, words: &[OsString], option: &str) -> Option<Vec<OsString>> {
    let (place, value) = words.iter().enumerate().find_map(|(place, word)| {
        let value = word.to_str()?.strip_prefix("--")?.strip_prefix(option)?;
        (value.is_empty() || value.starts_with('=')).then_some((place, value))
    })?;
    let subcommand = subcommand_in(program, words);
    let mut ours = words.to_vec();

    if HEADLESS.contains(&option) && value.is_empty() {
        ours.remove(place);
        return match subcommand.map(Command::get_name) {
            None => Some([&ours[..1], &["run".into()], &ours[1..]].concat()),
            Some(name) => (name == "run").then_some(ours),
        };
    }

    let name = our_word(option)?;
    ours[place] = format!("--{name}{value}").into();

    let next = words.get(place + 1).map(|next| next.to_string_lossy());
    let has_value = !value.is_empty() || next.is_some_and(|next| !next.starts_with('-'));
    if LAST.contains(&option) && !has_value {
        ours.insert(place + 1, "last".into());
    }
    has_option(subcommand.unwrap_or(program), name).then_some(ours)
}

/// Names the subcommand that has an option which the screen lacks.
fn advice(program: &Command, words: &[OsString], option: &str) -> Option<Error> {
    let subcommand = subcommand_in(program, words).map(Command::get_name);
    let run = program.find_subcommand("run")?;

    let name = our_word(option).unwrap_or(option);

    let advice = match subcommand {
        None | Some("run") if FAULTS.contains(&option) => {
            "For random faults, use `raft-play fuzz`. For your own, use --commands FILE".to_owned()
        }
        None if has_option(run, name) => {
            format!("Only a run without a screen has it: raft-play run --{name}")
        }
        None | Some(_) => return None,
    };
    let problem = format!("unexpected argument '--{option}' found. {advice}");
    Some(program.clone().error(ErrorKind::UnknownArgument, problem))
}
