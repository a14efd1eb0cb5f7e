//! `raft-play`: see the library's [`cli`](raft_play::cli).

use std::ffi::OsString;
use std::io::{Write as _, stderr};
use std::path::Path;
use std::process::ExitCode;

use clap::builder::PossibleValue;
use clap::error::{ContextKind, ErrorKind};
use clap::{ArgMatches, Command, CommandFactory as _, FromArgMatches as _};
use raft_play::cli::hints::corrected;
use raft_play::cli::synonyms::parse_args_with_synonyms;
use raft_play::cli::{CliError, CommandLine};
use raft_play_files::save::SaveError;
use raft_play_syntax::nearest::nearest;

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
    // clap needs a `&'static str`.
    let version: &str = format!("{} ({COMMIT})", env!("CARGO_PKG_VERSION")).leak();
    let mut command = CommandLine::command().version(version);
    if std::env::args_os().skip(1).eq(["-h"]) {
        command = command.override_help(SHORT_HELP);
    }

    let args: Vec<OsString> = std::env::args_os().collect();
    let (matches, translated_args) = match parse_args_with_synonyms(&command, args.clone()) {
        Ok(parsed) => parsed,
        Err(error) => exit_with_parse_error(&command, &args, error),
    };
    if let Some(translated_args) = translated_args {
        print_translated_command(&translated_args, &matches, &args);
    }

    let command_line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command_line.perform() {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            print_error_with_hint(&error, &command, &matches, &args);
            ExitCode::from(error.code())
        }
    }
}

/// Tells the user what a command line with synonyms means, e.g. `That is: raft-play --nodes 3`.
fn print_translated_command(translated_args: &str, matches: &ArgMatches, typed_args: &[OsString]) {
    let _ = writeln!(stderr(), "That is: raft-play {translated_args}");

    // An option such as `--headless` was taken to mean `run`.
    let was_run_inserted = matches.subcommand_name() == Some("run") && typed_args[1] != "run";
    if was_run_inserted {
        let _ = writeln!(stderr(), "To type commands at a prompt instead: raft-play --repl");
    }
}

/// Prints why a command failed. If an argument seems to be mistyped, also suggests a correction.
fn print_error_with_hint(error: &CliError, command: &Command, matches: &ArgMatches, args: &[OsString]) {
    let is_unknown_save = matches!(error, CliError::Save(SaveError::Unknown { .. }));
    let is_replay = matches.subcommand_name() == Some("replay");

    // If standard error is closed, only the exit code reports the failure.
    if (is_unknown_save || is_replay)
        && let Some(corrected_line) = corrected(command, args)
    {
        let _ = writeln!(stderr(), "raft-play: {error}\n\nTry: {corrected_line}");
    } else if let CliError::Save(SaveError::Unknown { name, .. }) = error
        && let Some(file) = matches.get_one::<String>("file")
        && let Some(subcommand) = guess_mistyped_subcommand(file)
    {
        // The list of all scenes would bury the guess.
        let _ = writeln!(
            stderr(),
            "raft-play: Did you mean the subcommand '{subcommand}'? There is no scene or save called `{name}`"
        );
    } else {
        let _ = writeln!(stderr(), "raft-play: {error}");
    }
}

/// Prints clap's error with the best available hint, and exits. clap also returns the help as an
/// error.
fn exit_with_parse_error(command: &Command, args: &[OsString], mut error: clap::Error) -> ! {
    let is_help_or_version = !error.use_stderr();
    if !is_help_or_version && let Some(corrected_line) = corrected(command, args) {
        // Keep only the first line of clap's message. The corrected line replaces its guesses.
        let message = error.to_string();
        let problem = match error.kind() {
            ErrorKind::InvalidSubcommand | ErrorKind::ArgumentConflict => {
                "error: raft-play has no such command line"
            }
            _ => message.lines().next().unwrap_or_default(),
        };
        let _ = writeln!(stderr(), "{problem}\n\nTry: {corrected_line}");
        std::process::exit(error.exit_code());
    }

    // A mistyped subcommand counts as `FILE`, so clap objects only to the arguments after it.
    let has_unexpected_argument = matches!(
        error.kind(),
        ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand | ErrorKind::ArgumentConflict
    );
    let first_arg = args.get(1).map(|arg| arg.to_string_lossy()).unwrap_or_default();
    if has_unexpected_argument && let Some(subcommand) = guess_mistyped_subcommand(&first_arg) {
        let problem = format!(
            "unrecognized subcommand '{}'. Did you mean '{subcommand}'?",
            first_arg.escape_debug()
        );
        CommandLine::command()
            .error(ErrorKind::InvalidSubcommand, problem)
            .exit();
    }

    // For `run` and the screen, clap would advise passing an unknown option as `FILE`.
    if first_arg == "run" || command.find_subcommand(&*first_arg).is_none() {
        error.remove(ContextKind::Suggested);
    }
    error.exit()
}

/// Returns the subcommand that `word` probably means, e.g. `fuzz` for `fuz`. Returns `None` if
/// `word` is more likely meant as `FILE`.
fn guess_mistyped_subcommand(word: &str) -> Option<String> {
    let command = CommandLine::command();

    // Rule out files, near misses of included names, options and correct subcommands.
    let file_argument = command.get_positionals().next()?;
    let included = file_argument.get_possible_values();
    let included_names = included.iter().map(PossibleValue::get_name);
    let is_file = Path::new(word).exists() || nearest(word, included_names).is_some();
    if is_file || word.starts_with('-') || command.find_subcommand(word).is_some() {
        return None;
    }

    let subcommand_names = || command.get_subcommands().map(Command::get_name);
    if let Some(subcommand) = nearest(word, subcommand_names()) {
        return Some(subcommand.to_owned());
    }

    // The word may be an abbreviation, such as `exp`.
    let completions: Vec<&str> = subcommand_names().filter(|name| name.starts_with(word)).collect();
    match completions[..] {
        [name] => Some(name.to_owned()),
        _ => None,
    }
}
