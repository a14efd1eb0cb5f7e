//! `raft-play`: see the library's [`cli`](raft_play::cli).

use std::ffi::OsString;
use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use clap::builder::PossibleValue;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Command, CommandFactory as _, FromArgMatches as _};
use linearizability::nearest::nearest;
use raft_play::__private::{corrected, matches_of};
use raft_play::cli::{CliError, CommandLine};
use raft_play_files::save::SaveError;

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
  raft-play --repl             type commands at a prompt instead
  raft-play --nodes 3          choose the number of servers, 1 to 25
  raft-play --seed 42          the same run every time
  raft-play figure-8           a scene with notes that guide you
  raft-play lost-value         a task to solve
  raft-play FILE               a lecture, script, task or save, or `last`
  raft-play quiz               questions about Raft logs
  raft-play lab                test your own Raft server

Teach:
  raft-play --lecture raft-basics   80 minutes; then raft-in-practice
  raft-play grade TASK FILES   grade homework
  raft-play run [FILE]         run non-interactively, and print the events

More options: --do COMMAND, --logs LOGS, --break RULE, --theme light, --ascii
raft-play --help lists everything. Each command has its own --help.
Manual: manual/index.html beside the program, or docs/SUMMARY.md in the source.
";

fn main() -> ExitCode {
    let version: &str = format!("{} ({COMMIT})", env!("CARGO_PKG_VERSION")).leak();
    let mut command = CommandLine::command().version(version);
    if std::env::args_os().skip(1).eq(["-h"]) {
        command = command.override_help(SHORT_HELP);
    }
    let words: Vec<OsString> = std::env::args_os().collect();
    let parsed = matches_of(&command, words.clone());
    let (matches, translated) = parsed.unwrap_or_else(|error| refuse(&command, &words, error));
    if let Some(ours) = translated {
        let _ = writeln!(std::io::stderr(), "That is: raft-play {ours}");
        if matches.subcommand_name() == Some("run") && words[1] != "run" {
            let _ = writeln!(
                std::io::stderr(),
                "To type commands at a prompt instead: raft-play --repl"
            );
        }
    }

    let file = matches.get_one::<String>("file").cloned();
    let command_line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command_line.perform() {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            // Where standard error is gone too, the exit code must do.
            let _ = writeln!(std::io::stderr(), "raft-play: {error}");

            let is_unknown = matches!(error, CliError::Save(SaveError::Unknown { .. }));
            if (is_unknown || matches.subcommand_name() == Some("replay"))
                && let Some(line) = corrected(&command, &words)
            {
                let _ = writeln!(std::io::stderr(), "\nTry: {line}");
            } else if is_unknown && let Some(meant) = file.as_deref().and_then(subcommand_like) {
                let _ = writeln!(std::io::stderr(), "\nOr did you mean the subcommand '{meant}'?");
            }
            ExitCode::from(error.code())
        }
    }
}

/// Prints the error of the parser, or the help, and exits.
fn refuse(command: &Command, words: &[OsString], mut error: clap::Error) -> ! {
    if error.use_stderr()
        && let Some(line) = corrected(command, words)
    {
        // The rest of clap's message has guesses that the line makes needless.
        let message = error.to_string();
        let problem = match error.kind() {
            ErrorKind::InvalidSubcommand | ErrorKind::ArgumentConflict => {
                "error: raft-play has no such command line"
            }
            _ => message.lines().next().unwrap_or_default(),
        };
        let _ = writeln!(std::io::stderr(), "{problem}\n\nTry: {line}");
        std::process::exit(error.exit_code());
    }

    // A mistyped subcommand counts as `FILE`, so clap objects only to the arguments after it.
    let is_unexpected = matches!(
        error.kind(),
        ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand | ErrorKind::ArgumentConflict
    );
    let first = words
        .get(1)
        .map(|first| first.to_string_lossy())
        .unwrap_or_default();
    if is_unexpected && let Some(meant) = subcommand_like(&first) {
        let problem = format!(
            "unrecognized subcommand '{}'. Did you mean '{meant}'?",
            first.escape_debug()
        );
        CommandLine::command()
            .error(ErrorKind::InvalidSubcommand, problem)
            .exit();
    }

    // clap would advise to open an unknown option as a file.
    if first == "run" || command.find_subcommand(&*first).is_none() {
        error.remove(ContextKind::Suggested);
    }
    error.exit()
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
