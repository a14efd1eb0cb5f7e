//! `raft-play`: see the library's [`cli`](raft_play::cli).

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use clap::builder::PossibleValue;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Command, CommandFactory as _, FromArgMatches as _};
use raft_play::__private::matches_of;
use raft_play::cli::{CliError, CommandLine};
use raft_play::nearest::nearest;
use raft_play::save::SaveError;

#[cfg(feature = "mimalloc")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The commit is read here and not in the library, which would be compiled again after each commit.
const COMMIT: &str = git_version::git_version!(
    args = ["--always", "--abbrev=8", "--exclude=*"],
    fallback = "unknown commit"
);

/// The help for `-h` alone. It fits on a screen of 80×24.
const SHORT_HELP: &str = "\
See how Raft works, and break it: crash servers, partition the network,
go back in time, and ask why each step happened.

Learn:
  raft-play learn              a course, if Raft is new to you
  raft-play                    five servers; ? shows the keys
  raft-play --nodes 3          choose the number of servers, 1 to 25
  raft-play --seed 42          the same run every time
  raft-play figure-8           a scene with notes that guide you
  raft-play lost-value         an exercise
  raft-play FILE               a lesson, script, task or save, or `last`
  raft-play quiz               questions about Raft logs
  raft-play lab                test your own Raft server

Teach:
  raft-play --lecture 45-minutes
  raft-play grade TASK FILES   grade homework
  raft-play run [FILE]         run non-interactively, and print the events

More options: --logs LOGS, --break RULE, --theme light, --ascii

raft-play --help lists everything. Each command has its own --help.
Manual: manual/index.html beside the program, or docs/SUMMARY.md in the source.
";

fn main() -> ExitCode {
    let version: &str = format!("{} ({COMMIT})", env!("CARGO_PKG_VERSION")).leak();
    let mut command = CommandLine::command().version(version);
    if std::env::args_os().skip(1).eq(["-h"]) {
        command = command.override_help(SHORT_HELP);
    }
    let parsed = matches_of(&command, std::env::args_os().collect());
    let (matches, translated) = parsed.unwrap_or_else(|error| {
        // A mistyped subcommand counts as `FILE`, so clap objects only to the arguments after it.
        let is_unexpected = matches!(
            error.kind(),
            ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand | ErrorKind::ArgumentConflict
        );
        let first = std::env::args_os().nth(1).unwrap_or_default();
        let first = first.to_string_lossy();
        if is_unexpected && let Some(meant) = subcommand_like(&first) {
            let problem = format!(
                "unrecognized subcommand '{}'. Did you mean '{meant}'?",
                first.escape_debug()
            );
            CommandLine::command()
                .error(ErrorKind::InvalidSubcommand, problem)
                .exit();
        }
        error.exit()
    });
    if let Some(ours) = translated {
        let _ = writeln!(std::io::stderr(), "That is: raft-play {ours}");
    }

    let file = matches.get_one::<String>("file").cloned();
    let command_line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command_line.perform() {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            // Where standard error is gone too, the exit code must do.
            let _ = writeln!(std::io::stderr(), "raft-play: {error}");
            if let CliError::Save(SaveError::Unknown { .. }) = error
                && let Some(meant) = file.as_deref().and_then(subcommand_like)
            {
                let _ = writeln!(std::io::stderr(), "\nOr did you mean the subcommand '{meant}'?");
            }
            ExitCode::from(error.code())
        }
    }
}

/// Returns the subcommand that a word is a mistyped form of, or `None` if it is more likely meant as `FILE`.
fn subcommand_like(word: &str) -> Option<String> {
    let command = CommandLine::command();
    let included = command.get_positionals().next()?.get_possible_values();
    let is_file =
        Path::new(word).exists() || nearest(word, included.iter().map(PossibleValue::get_name)).is_some();
    if is_file || word.starts_with('-') || command.find_subcommand(word).is_some() {
        return None;
    }
    if let Some(near) = nearest(word, command.get_subcommands().map(Command::get_name)) {
        return Some(near.to_owned());
    }

    // clap also recognises abbreviations, but only if no argument takes the word. Its best guess is the last.
    let without_file = command.mut_arg("file", |file| file.long("file"));
    let error = without_file.try_get_matches_from(["raft-play", word]).err()?;
    match error.get(ContextKind::SuggestedSubcommand)? {
        ContextValue::Strings(names) => names.last().cloned(),
        _ => None,
    }
}
