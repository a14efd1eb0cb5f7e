//! The command line: `raft-play` opens the screen, and subcommands do everything else.
//!
//! Exit codes: 0 success; 1 a failure, or a violated guarantee; 2 a wrong command line or file.

pub(crate) mod bench;
#[cfg(feature = "tui")]
mod check;
pub(crate) mod check_history;
pub(crate) mod command_line;
#[cfg(feature = "tui")]
pub(crate) mod config;
mod drill;
pub(crate) mod experiment;
pub(crate) mod fuzz;
mod golab;
pub(crate) mod grade;
mod help;
pub mod hints;
pub(crate) mod lab;
#[cfg(feature = "tui")]
pub(crate) mod learn;
#[cfg(feature = "tui")]
mod log_file;
#[cfg(feature = "tui")]
pub(crate) mod notes;
mod outputs;
pub(crate) mod pages;
#[cfg(feature = "tui")]
pub mod play;
pub(crate) mod possible;
mod progress;
pub(crate) mod quiz;
pub(crate) mod replay;
mod report;
pub(crate) mod run;
#[cfg(feature = "tui")]
mod screen;
mod screen_args;
#[cfg(feature = "serve")]
pub(crate) mod serve;
pub(crate) mod start;
pub mod synonyms;
mod values;
#[cfg(all(feature = "serve", feature = "tui"))]
pub(crate) mod watch;
#[cfg(feature = "web")]
pub(crate) mod web;
mod without;

use std::io::{self, Write as _};
#[cfg(not(feature = "tui"))]
use std::process::ExitCode;

use clap::{Args, ValueEnum};

pub use self::bench::{BenchArgs, ClientKind, Mode, StorageKind, WireKind};
pub use self::check_history::{CheckHistoryArgs, HistoryFormat};
pub use self::command_line::CommandLine;
#[cfg(feature = "tui")]
pub use self::config::ConfigArgs;
pub use self::experiment::ExperimentArgs;
pub use self::fuzz::FuzzArgs;
pub use self::grade::GradeArgs;
pub use self::lab::LabArgs;
#[cfg(feature = "tui")]
pub use self::notes::NotesArgs;
pub use self::replay::ReplayArgs;
pub use self::run::RunArgs;
pub use self::screen_args::{Motion, ScreenArgs, Theme};
pub use self::values::{Expectation, Seeds};
#[cfg(feature = "web")]
pub use self::web::WebArgs;

pub use crate::error::CliError;

use raft_simulator::playground::HostKind;

#[cfg(feature = "tui")]
use self::screen::{open_configured_save_folders, run_screen_or_prompt, show_saved_run};

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play                                  five servers; ? shows the keys
  raft-play --nodes 3 --seed 42              three servers, the same run every time
  raft-play --repl                           type commands at a prompt
  raft-play --do \"loss 10%\"                  give a command at the start
  raft-play figure-7                         a scene from the paper
  raft-play last                             continue where you left off
  raft-play thursday.md                      any raft-play file
  raft-play --task lost-value --student anna   a task
  raft-play --lecture raft-basics            a lecture; press PgDn to advance
  raft-play --nodes 3 --program \"python3 raft.py\"   your own Raft server

Manual: manual/index.html beside the program, or docs/SUMMARY.md in the source.";

/// The arguments of a subcommand that this build lacks.
#[derive(Clone, Debug, Args)]
pub struct IgnoredArgs {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, hide = true)]
    arguments: Vec<std::ffi::OsString>,
}

/// Format of grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum GradeFormat {
    /// Human-readable text.
    Text,
    /// One JSON object for each solution, or for each stage of `lab`.
    Json,
    /// A table with a line per solution or test.
    Csv,
    /// The same table, in the form that Excel needs.
    Excel,
    /// The `results.json` of an autograder for Gradescope.
    Gradescope,
    /// A test report in XML, for CI and GitHub Classroom.
    Junit,
}

impl GradeFormat {
    const fn is_table(self) -> bool {
        matches!(self, Self::Csv | Self::Excel)
    }
}

/// Threads of the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Host {
    /// All servers run on one thread.
    Inline,
    /// Each server has its own thread.
    Threads,
}

impl From<Host> for HostKind {
    fn from(host: Host) -> Self {
        match host {
            Host::Inline => Self::Inline,
            Host::Threads => Self::Threads,
        }
    }
}

/// Output of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable text.
    Text,
    /// One JSON object at the end.
    Json,
}

/// Prints a warning to standard error, and ignores write errors.
fn print_warning(message: &str) {
    let _ = writeln!(io::stderr(), "raft-play: warning: {message}");
}

// A build without the feature `tui` has no module `screen`. These stubs replace its functions.

#[cfg(not(feature = "tui"))]
#[expect(clippy::extra_unused_type_parameters, reason = "the real one needs it")]
fn run_screen_or_prompt(
    _: raft_play_files::save::SaveFolders,
    _: &ScreenArgs,
    _: start::RunStartSpec,
    _: bool,
) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(not(feature = "tui"))]
fn open_configured_save_folders(
    _: &raft_simulator::playground::MachineVtable,
    _: &ScreenArgs,
) -> Result<raft_play_files::save::SaveFolders, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(not(feature = "tui"))]
fn show_saved_run(_: impl Into<raft_play_files::save::SavedRun>) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use clap::{CommandFactory as _, Parser as _};

    use super::command_line::Subcommand;
    use super::*;

    fn parse_error_message(line: &str) -> String {
        CommandLine::try_parse_from(line.split(' '))
            .unwrap_err()
            .to_string()
    }

    #[test]
    fn clap_definition_is_consistent() {
        CommandLine::command().debug_assert();
    }

    #[test]
    fn grade_help_lists_all_shipped_tasks() {
        for name in raft_play_files::teaching::homework::shipped_names() {
            assert!(grade::EXAMPLES.contains(name), "{name}");
        }
    }

    #[test]
    fn parses_screen_options_and_run_subcommand() {
        let cli = CommandLine::try_parse_from(["raft-play"]).unwrap();
        assert!(cli.subcommand.is_none() && cli.screen.nodes.is_none());
        let cli = CommandLine::try_parse_from("raft-play --nodes 3 --seed 42 --paused".split(' ')).unwrap();
        assert_eq!(
            (cli.screen.nodes, cli.screen.seed, cli.screen.paused),
            (Some(3), Some(42), true)
        );
        let cli =
            CommandLine::try_parse_from("raft-play run figure-7 --for 2s --format json".split(' ')).unwrap();
        let Some(Subcommand::Run(args)) = cli.subcommand else {
            panic!("a run")
        };
        assert_eq!(args.save_to_load.as_deref(), Some("figure-7"));
        assert_eq!(
            (args.duration, args.format),
            (Some(Duration::from_secs(2)), Format::Json)
        );
    }

    #[test]
    fn rejects_invalid_arguments_with_a_reason() {
        for nodes in ["0", "26", "1000", "-1", "five"] {
            let error = parse_error_message(&format!("raft-play --nodes={nodes}"));
            assert!(error.contains("a cluster has 1 to 25 servers"), "{error}");
        }
        assert!(parse_error_message("raft-play run --break gravity").contains("up-to-date-check"));
        assert!(parse_error_message("raft-play fuzz --seeds 5").contains("1..1000"));
        assert!(parse_error_message("raft-play fuzz --seeds 5..5").contains("1..1000"));
        assert!(parse_error_message("raft-play fuzz --break gravity").contains("up-to-date-check"));
        assert!(parse_error_message("raft-play fuzz --threads 0").contains("--threads"));
        assert!(parse_error_message("raft-play fuzz --seed 1 --seeds 1..2").contains("cannot be used with"));
        assert!(parse_error_message("raft-play run --for soon").contains("500ms, 10s, 2m"));
        assert!(
            parse_error_message("raft-play run --expect violation:Gravity").contains("LeaderCompleteness")
        );
    }
}
