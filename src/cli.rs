//! The command line: `raft-play` opens the screen, and subcommands do everything else.
//!
//! Exit codes: 0 success; 1 a failure, or a violated guarantee; 2 a wrong command line or file.

mod bench;
#[cfg(feature = "tui")]
mod check;
mod check_history;
mod command_line;
#[cfg(feature = "tui")]
mod config;
mod drill;
mod experiment;
mod fuzz;
mod golab;
mod grade;
mod help;
mod lab;
#[cfg(feature = "tui")]
mod learn;
#[cfg(feature = "tui")]
mod notes;
mod outputs;
mod pages;
#[cfg(feature = "tui")]
pub(crate) mod play;
mod possible;
mod progress;
mod quiz;
mod replay;
mod report;
mod run;
#[cfg(feature = "tui")]
mod screen;
mod screen_args;
#[cfg(feature = "serve")]
mod serve;
mod start;
mod values;
#[cfg(all(feature = "serve", feature = "tui"))]
mod watch;
#[cfg(feature = "web")]
mod web;
mod without;

use std::io::{self, Write as _};
use std::process::ExitCode;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub use crate::error::CliError;
pub use bench::{BenchArgs, ClientKind, Mode, StorageKind, WireKind};
pub use check_history::{CheckHistoryArgs, HistoryFormat};
pub use command_line::CommandLine;
#[cfg(feature = "tui")]
pub use config::ConfigArgs;
pub use experiment::ExperimentArgs;
pub use fuzz::FuzzArgs;
pub use grade::GradeArgs;
pub use lab::LabArgs;
#[cfg(feature = "tui")]
pub use notes::NotesArgs;
pub use replay::ReplayArgs;
pub use run::RunArgs;
pub use screen_args::{Motion, ScreenArgs, Theme};
pub use values::{Expectation, Seeds};
#[cfg(feature = "web")]
pub use web::WebArgs;

#[cfg(feature = "tui")]
use self::screen::{screen, show};

use crate::machine::KeyValue;
use crate::playground::HostKind;
use crate::system::shell::with_python;

const EXAMPLES: &str = "\
Examples:
  raft-play                                  five servers; ? shows the keys
  raft-play --nodes 3 --seed 42              three servers, the same run every time
  raft-play --load figure-7                  a scene from the paper
  raft-play --load last                      continue where you left
  raft-play --task lost-value --student anna   an exercise
  raft-play --lecture 45-minutes             a lecture: PgDn goes through everything
  raft-play --nodes 3 --program \"python3 raft.py\"   your own Raft server

Manual: manual/index.html in the archive, or docs/SUMMARY.md in the source.";

/// The subcommands and options of release 0.1.2. [`CommandLine`] has all.
#[derive(Clone, Debug, Parser)]
#[command(version, about, after_help = with_python(EXAMPLES), args_conflicts_with_subcommands = true)]
pub struct Cli {
    /// A subcommand, instead of the screen.
    #[command(subcommand)]
    pub task: Option<Task>,
    /// Options of the screen.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// Subcommands.
#[derive(Clone, Debug, Subcommand)]
pub enum Task {
    /// Learn Raft in 15 minutes, and then break each of its rules
    #[cfg(feature = "tui")]
    #[command(after_help = learn::EXAMPLES)]
    Learn(learn::LearnArgs),
    /// Ask if logs can occur, who can lead next, or what can be lost
    #[command(after_help = possible::EXAMPLES)]
    Possible(possible::PossibleArgs),
    /// Answer generated questions about logs, or print them as an exam
    #[command(after_help = quiz::EXAMPLES)]
    Quiz(quiz::QuizArgs),
    /// Run a cluster without a screen, and print what happened
    #[command(after_help = run::EXAMPLES)]
    Run(RunArgs),
    /// Search for violations in many clusters with random faults
    #[command(after_help = with_python(fuzz::EXAMPLES))]
    Fuzz(FuzzArgs),
    /// Check if a history of clients is linearizable
    #[command(after_help = check_history::EXAMPLES)]
    CheckHistory(CheckHistoryArgs),
    /// Grade homework: check if a script meets the goals of a task
    #[command(after_help = grade::EXAMPLES)]
    Grade(GradeArgs),
    /// Run many trials of a cluster, and plot what they measured
    #[command(after_help = experiment::EXAMPLES)]
    Experiment(experiment::ExperimentArgs),
    /// Test your own Raft server, stage by stage
    #[command(after_help = with_python(lab::EXAMPLES))]
    Lab(LabArgs),
    /// Show the speaker notes of the lecture in another terminal
    #[cfg(feature = "tui")]
    #[command(after_help = notes::EXAMPLES)]
    Notes(NotesArgs),
    /// Show the log of another implementation of Raft
    #[command(after_help = replay::EXAMPLES)]
    Replay(ReplayArgs),
    /// Find the configuration file, or print the configuration
    #[cfg(feature = "tui")]
    #[command(after_help = config::EXAMPLES)]
    Config(ConfigArgs),
    /// Serve the web page, for this computer or for a lecture hall
    #[cfg(feature = "web")]
    #[command(after_help = web::EXAMPLES)]
    Web(web::WebArgs),
    /// Print completions for a shell
    #[command(after_help = pages::COMPLETIONS_EXAMPLES)]
    Completions {
        /// The shell
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Print the manual page
    #[command(after_help = pages::MAN_EXAMPLES)]
    Man {
        /// A subcommand, for example `run`
        command: Option<String>,
    },
    /// Run servers of a replicated key-value store, with HTTP
    #[cfg(feature = "serve")]
    #[command(after_help = serve::EXAMPLES)]
    Serve(serve::ServeArgs),
    /// Show a running cluster of real servers, and record it
    #[cfg(all(feature = "serve", feature = "tui"))]
    #[command(after_help = watch::EXAMPLES)]
    Watch(watch::WatchArgs),
    /// Measure speed, and print a line of JSON for each benchmark
    #[command(after_help = bench::EXAMPLES)]
    Bench(bench::BenchArgs),
    /// Needs a build with the feature `serve`
    #[cfg(not(feature = "serve"))]
    #[command(name = "serve", alias = "watch", hide = true, disable_help_flag = true)]
    MissingServe(IgnoredArgs),
    /// Needs a build with the feature `web`
    #[cfg(not(feature = "web"))]
    #[command(name = "web", hide = true, disable_help_flag = true)]
    MissingWeb(IgnoredArgs),
}

/// The arguments of a subcommand that this build lacks.
#[derive(Clone, Debug, Args)]
#[non_exhaustive]
pub struct IgnoredArgs {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, hide = true)]
    arguments: Vec<std::ffi::OsString>,
}

/// Format of grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum GradeFormat {
    /// Text for people.
    Text,
    /// One JSON object per solution or stage.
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
    /// Text for people.
    Text,
    /// One JSON object at the end.
    Json,
}

/// Executes the command line and returns the exit code.
///
/// # Errors
///
/// Says in one sentence what went wrong; [`CliError::code`] is the exit code.
pub fn perform(cli: &Cli) -> Result<ExitCode, CliError> {
    CommandLine::from(cli.clone()).perform()
}

/// Prints a warning. It is lost if standard error is closed.
fn warn(sentence: &str) {
    let _ = writeln!(io::stderr(), "raft-play: warning: {sentence}");
}

/// Returns the error for a feature that this build lacks.
#[cfg(not(all(feature = "serve", feature = "web")))]
fn missing(feature: &str, first_step: &str) -> CliError {
    CliError::Usage(format!(
        "this build lacks the feature `{feature}`. Use the program from a release archive, or run this in the \
         source folder:\n{first_step}    cargo install --locked --path . --features {feature}"
    ))
}

fn perform_released(cli: &Cli, added: &command_line::AddedOptions) -> Result<ExitCode, CliError> {
    outputs::check(cli)?;
    match &cli.task {
        #[cfg(not(feature = "serve"))]
        Some(Task::MissingServe(_)) => Err(missing("serve", "")),
        #[cfg(not(feature = "web"))]
        Some(Task::MissingWeb(_)) => Err(missing("web", "    web/build\n")),
        Some(Task::Run(args)) => run::run::<KeyValue>(
            args,
            added.story,
            &mut io::stdout().lock(),
            &mut io::stderr().lock(),
        ),
        Some(Task::Bench(args)) => bench::bench(args, &mut io::stdout().lock()),
        Some(Task::Fuzz(args)) => fuzz::fuzz::<KeyValue>(args, &added.broken, &mut io::stdout().lock()),
        Some(Task::CheckHistory(args)) => {
            check_history::check_history(args, &added.first, &mut io::stdout().lock())
        }
        #[cfg(feature = "serve")]
        Some(Task::Serve(args)) => serve::serve(args, &mut io::stdout().lock()),
        #[cfg(all(feature = "serve", feature = "tui"))]
        Some(Task::Watch(args)) => watch::watch(args),
        Some(Task::Grade(args)) => grade::grade(
            args,
            &added.teacher,
            &mut io::stdout().lock(),
            &mut io::stderr().lock(),
        ),
        Some(Task::Experiment(args)) => match (&args.experiment, &args.open) {
            (Some(name), Some(trial)) => show(experiment::trial(name, trial)?),
            (Some(_) | None, _) => experiment::run(args, &mut io::stdout().lock()),
        },
        #[cfg(feature = "tui")]
        Some(Task::Learn(args)) => learn::learn(args),
        Some(Task::Possible(args)) => possible::possible(args, &mut io::stdout().lock()),
        Some(Task::Quiz(args)) => quiz::quiz(args, &mut io::stdout().lock()),
        Some(Task::Lab(args)) => lab::lab(args, added.revision, &mut io::stdout().lock()),
        Some(Task::Replay(args)) => replay::replay(args, &mut io::stdout().lock()),
        #[cfg(feature = "tui")]
        Some(Task::Notes(args)) => notes::notes(args, &mut io::stdout().lock()),
        #[cfg(feature = "tui")]
        Some(Task::Config(args)) => {
            config::config(args, &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        #[cfg(feature = "web")]
        Some(Task::Web(args)) => web::serve(args, &mut io::stdout().lock()),
        Some(Task::Completions { shell }) => {
            pages::completions(*shell, &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        Some(Task::Man { command }) => {
            pages::man(command.as_deref(), &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        None => screen::<KeyValue>(&cli.screen, added.screen),
    }
}

#[cfg(not(feature = "tui"))]
#[expect(clippy::extra_unused_type_parameters, reason = "the real one needs it")]
fn screen<M>(_: &ScreenArgs, _: screen_args::AddedScreenArgs) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(not(feature = "tui"))]
fn show(_: crate::save::Save) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use clap::CommandFactory;

    use super::*;

    fn error(line: &str) -> String {
        Cli::try_parse_from(line.split(' ')).unwrap_err().to_string()
    }

    #[test]
    fn the_definition_holds_together() {
        Cli::command().debug_assert();
        CommandLine::command().debug_assert();
    }

    #[test]
    fn the_help_lists_all_tasks() {
        for name in crate::homework::shipped_names() {
            assert!(grade::EXAMPLES.contains(name), "{name}");
        }
    }

    #[test]
    fn the_screen_is_the_default_and_runs_are_a_word_away() {
        let cli = Cli::try_parse_from(["raft-play"]).unwrap();
        assert!(cli.task.is_none() && cli.screen.nodes.is_none());
        let cli = Cli::try_parse_from("raft-play --nodes 3 --seed 42 --paused".split(' ')).unwrap();
        assert_eq!(
            (cli.screen.nodes, cli.screen.seed, cli.screen.paused),
            (Some(3), Some(42), true)
        );
        let cli = Cli::try_parse_from("raft-play run figure-7 --for 2s --format json".split(' ')).unwrap();
        let Some(Task::Run(args)) = cli.task else {
            panic!("a run")
        };
        assert_eq!(args.save_to_load.as_deref(), Some("figure-7"));
        assert_eq!(
            (args.duration, args.format),
            (Duration::from_secs(2), Format::Json)
        );
    }

    #[test]
    fn what_can_not_be_is_refused_with_a_reason() {
        for nodes in ["0", "26", "1000", "-1", "five"] {
            let error = error(&format!("raft-play --nodes={nodes}"));
            assert!(error.contains("a cluster has 1 to 25 nodes"), "{error}");
        }
        assert!(error("raft-play --task x --load y").contains("cannot be used with"));
        assert!(error("raft-play --load x --nodes 3").contains("cannot be used with"));
        assert!(error("raft-play run x --seed 3").contains("cannot be used with"));
        assert!(error("raft-play fuzz --seeds 5").contains("1..1000"));
        assert!(error("raft-play fuzz --seeds 5..5").contains("1..1000"));
        assert!(error("raft-play fuzz --break gravity").contains("up-to-date-check"));
        assert!(error("raft-play fuzz --threads 0").contains("--threads"));
        assert!(error("raft-play fuzz --seed 1 --seeds 1..2").contains("cannot be used with"));
        assert!(error("raft-play run --for 10").contains("500ms, 10s, 2m"));
        assert!(error("raft-play run --expect violation:Gravity").contains("LeaderCompleteness"));
    }
}
