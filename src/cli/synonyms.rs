//! Synonyms of our options, which users know from other programs. The help shows none of them.
//!
//! A synonym is replaced only after the parser has rejected it, so no valid command line can change
//! its meaning.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command, Error};

use crate::words::quote_for_shell;

/// Each option, and its synonyms separated by spaces.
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
/// Without a value, these options continue the last run.
const RESUME_OPTIONS: [&str; 2] = ["resume", "continue"];
/// These options mean the subcommand `run`.
pub(super) const HEADLESS_OPTIONS: [&str; 4] = ["headless", "no-ui", "no-tui", "batch"];
/// These options ask for random faults.
const FAULT_OPTIONS: [&str; 3] = ["nemesis", "chaos", "faults"];

/// Parses a command line that may have synonyms, such as `raft-play --servers 3`.
///
/// If it has any, also returns the translated arguments, e.g. `--nodes 3`.
pub fn parse_args_with_synonyms(
    program: &Command,
    mut args: Vec<OsString>,
) -> Result<(ArgMatches, Option<String>), Error> {
    let mut is_translated = false;

    // Each round replaces one synonym, until the parser accepts the line.
    let matches = loop {
        let error = match program.clone().try_get_matches_from(&args) {
            Ok(matches) => break matches,
            Err(error) => error,
        };
        let Some(option) = unknown_option_name(&error) else {
            return Err(error);
        };
        let Some(translated_args) = replace_synonym(program, &args, option) else {
            return Err(error_suggesting_subcommand(program, &args, option).unwrap_or(error));
        };

        args = translated_args;
        is_translated = true;
    };

    if !is_translated {
        return Ok((matches, None));
    }
    let quoted_args: Vec<String> = args.iter().skip(1).map(quote_for_shell).collect();
    Ok((matches, Some(quoted_args.join(" "))))
}

/// Returns the name of the option that the parser has rejected, without its dashes.
fn unknown_option_name(error: &Error) -> Option<&str> {
    match (error.kind(), error.get(ContextKind::InvalidArg)?) {
        (ErrorKind::UnknownArgument, ContextValue::String(argument)) => argument.strip_prefix("--"),
        _ => None,
    }
}

/// Returns the option that `synonym` stands for, e.g. `nodes` for `servers`.
pub(super) fn find_option_for_synonym(synonym: &str) -> Option<&'static str> {
    for (option, synonyms) in SYNONYMS {
        if synonyms.split(' ').any(|candidate| candidate == synonym) {
            return Some(option);
        }
    }
    None
}

/// Returns the subcommand that the first argument after the program's name selects.
fn find_subcommand<'a>(program: &'a Command, args: &[OsString]) -> Option<&'a Command> {
    program.find_subcommand(args.get(1)?)
}

fn has_option(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_long() == Some(name))
}

/// Finds `--option` or `--option=value` in `args`. Returns its index, and `=value` or an empty
/// string.
fn find_option<'a>(args: &'a [OsString], option: &str) -> Option<(usize, &'a str)> {
    args.iter().enumerate().find_map(|(index, argument)| {
        let suffix = argument.to_str()?.strip_prefix("--")?.strip_prefix(option)?;
        let is_whole_name = suffix.is_empty() || suffix.starts_with('=');
        is_whole_name.then_some((index, suffix))
    })
}

/// Replaces the option `synonym` in `args`, e.g. `--servers=3` by `--nodes=3`.
///
/// Returns `None` if it is not a synonym, or if the command lacks the option that it stands for.
fn replace_synonym(program: &Command, args: &[OsString], synonym: &str) -> Option<Vec<OsString>> {
    let (index, inline_value) = find_option(args, synonym)?;
    let subcommand = find_subcommand(program, args);
    let mut new_args = args.to_vec();

    // `--headless` becomes the subcommand `run`.
    if HEADLESS_OPTIONS.contains(&synonym) && inline_value.is_empty() {
        new_args.remove(index);
        match subcommand.map(Command::get_name) {
            None => new_args.insert(1, "run".into()),
            Some("run") => {}
            Some(_) => return None,
        }
        return Some(new_args);
    }

    let option = find_option_for_synonym(synonym)?;
    if !has_option(subcommand.unwrap_or(program), option) {
        return None;
    }
    new_args[index] = format!("--{option}{inline_value}").into();

    // `--resume` without a value becomes `--load last`.
    let next_argument = args.get(index + 1);
    let has_separate_value = next_argument.is_some_and(|next| !next.to_string_lossy().starts_with('-'));
    if RESUME_OPTIONS.contains(&synonym) && inline_value.is_empty() && !has_separate_value {
        new_args.insert(index + 1, "last".into());
    }
    Some(new_args)
}

/// Returns an error that points to `run` or `fuzz`, if one of them does what the unknown `option`
/// asks for.
fn error_suggesting_subcommand(program: &Command, args: &[OsString], option: &str) -> Option<Error> {
    let subcommand_name = find_subcommand(program, args).map(Command::get_name);
    let run_command = program.find_subcommand("run")?;
    let canonical_name = find_option_for_synonym(option).unwrap_or(option);

    let advice = match subcommand_name {
        None | Some("run") if FAULT_OPTIONS.contains(&option) => {
            "For random faults, use `raft-play fuzz`. For your own, use --commands FILE".to_owned()
        }
        None if has_option(run_command, canonical_name) => {
            format!("Only a run without a screen has it: raft-play run --{canonical_name}")
        }
        None | Some(_) => return None,
    };

    let problem = format!("unexpected argument '--{option}' found. {advice}");
    Some(program.clone().error(ErrorKind::UnknownArgument, problem))
}
