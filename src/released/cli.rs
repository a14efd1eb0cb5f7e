//! The command line of release 0.1.2. It is converted to a [`CommandLine`], which does the work.

#![expect(deprecated, reason = "this module defines and converts the deprecated types")]

use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;
use raft_consensus::__private::AnyRule;
use raft_play_system::shell::with_python;

#[cfg(not(all(feature = "serve", feature = "web")))]
use crate::cli::IgnoredArgs;
use crate::cli::command_line::Subcommand;
#[cfg(feature = "serve")]
use crate::cli::serve;
use crate::cli::start::{ExplicitRunOptions, RuleArgs};
#[cfg(all(feature = "serve", feature = "tui"))]
use crate::cli::watch;
#[cfg(feature = "web")]
use crate::cli::web;
use crate::cli::{
    CliError, CommandLine, EXAMPLES, ScreenArgs, bench, check_history, experiment, fuzz, grade, lab, pages,
    possible, quiz, replay, run,
};
#[cfg(feature = "tui")]
use crate::cli::{config, learn, notes};

/// The subcommands and options of release 0.1.2. [`CommandLine`] has all.
#[derive(Clone, Debug, Parser)]
#[command(version, about, after_help = with_python(EXAMPLES), args_conflicts_with_subcommands = true)]
#[deprecated = "use `CommandLine`, which has all subcommands and options"]
pub struct Cli {
    /// A subcommand, instead of the screen.
    #[command(subcommand)]
    pub task: Option<Task>,
    /// Options of the screen.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// Subcommands.
#[derive(Clone, Debug, clap::Subcommand)]
#[deprecated = "use `CommandLine`, which has all subcommands and options"]
pub enum Task {
    /// Learn Raft in 15 minutes, and then break each of its rules
    #[cfg(feature = "tui")]
    #[command(after_help = learn::EXAMPLES)]
    Learn(learn::LearnArgs),
    /// Ask which logs can occur, who can lead, or what can be lost
    #[command(after_help = possible::EXAMPLES)]
    Possible(possible::PossibleArgs),
    /// Answer questions about Raft logs, or print them as an exam
    #[command(after_help = quiz::EXAMPLES)]
    Quiz(quiz::QuizArgs),
    /// Run a cluster non-interactively, and print what happened
    #[command(after_help = run::EXAMPLES)]
    #[command(mut_arg("save_to_load", |save| save.conflicts_with("seed")))]
    Run(run::RunArgs),
    /// Inject random faults into many clusters to find violations
    #[command(after_help = with_python(fuzz::EXAMPLES))]
    Fuzz(fuzz::FuzzArgs),
    /// Check if a history of client operations is linearizable
    #[command(after_help = check_history::EXAMPLES)]
    CheckHistory(check_history::CheckHistoryArgs),
    /// Grade homework: check if a script meets the goals of a task
    #[command(after_help = grade::EXAMPLES)]
    Grade(grade::GradeArgs),
    /// Run many trials of a cluster, and plot what they measured
    #[command(after_help = experiment::EXAMPLES)]
    Experiment(experiment::ExperimentArgs),
    /// Test your own Raft server, stage by stage
    #[command(after_help = with_python(lab::EXAMPLES))]
    Lab(lab::LabArgs),
    /// Show speaker notes for a lecture that runs in another terminal
    #[cfg(feature = "tui")]
    #[command(after_help = notes::EXAMPLES)]
    Notes(notes::NotesArgs),
    /// Replay the log files of another Raft implementation
    #[command(after_help = replay::EXAMPLES)]
    Replay(replay::ReplayArgs),
    /// Find the configuration file, or print the configuration
    #[cfg(feature = "tui")]
    #[command(after_help = config::EXAMPLES)]
    Config(config::ConfigArgs),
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

/// Executes the command line and returns the exit code.
///
/// # Errors
///
/// The error describes the problem in one sentence. [`CliError::code`] returns its exit code.
#[deprecated = "use `CommandLine::perform`"]
pub fn perform(cli: &Cli) -> Result<ExitCode, CliError> {
    CommandLine::from(cli.clone()).perform()
}

impl From<Cli> for CommandLine {
    fn from(Cli { task, screen }: Cli) -> Self {
        Self::new(task.map(convert_to_subcommand), screen)
    }
}

/// Converts a subcommand of release 0.1.2. Options that were added later get their defaults.
fn convert_to_subcommand(task: Task) -> Subcommand {
    match task {
        #[cfg(feature = "tui")]
        Task::Learn(args) => Subcommand::Learn(args),
        Task::Possible(args) => Subcommand::Possible(args),
        Task::Quiz(args) => Subcommand::Quiz(args),
        Task::Run(args) => Subcommand::Run {
            // `RunArgs` does not record which options were typed, so compare with the defaults.
            explicit: ExplicitRunOptions {
                // In that release, a save kept its own seed.
                has_seed: args.save_to_load.is_none() && args.seed != 1,
                has_duration: args.duration != Duration::from_secs(10),
            },
            args,
            added: run::AddedRunArgs::default(),
        },
        Task::Fuzz(args) => Subcommand::Fuzz {
            broken: fuzz::RulesToBreak(args.rules.iter().copied().map(AnyRule::Whole).collect()),
            args,
        },
        Task::CheckHistory(args) => Subcommand::CheckHistory {
            args,
            added: check_history::AddedCheckHistoryArgs::default(),
        },
        Task::Grade(args) => Subcommand::Grade {
            args,
            added: grade::AddedGradeArgs::default(),
        },
        Task::Experiment(args) => Subcommand::Experiment {
            args,
            rules: RuleArgs::default(),
        },
        Task::Lab(args) => Subcommand::Lab {
            args,
            added: lab::AddedLabArgs::default(),
        },
        #[cfg(feature = "tui")]
        Task::Notes(args) => Subcommand::Notes(args),
        Task::Replay(args) => Subcommand::Replay(args),
        #[cfg(feature = "tui")]
        Task::Config(args) => Subcommand::Config(args),
        #[cfg(feature = "web")]
        Task::Web(args) => Subcommand::Web(args),
        Task::Completions { shell } => Subcommand::Completions { shell },
        Task::Man { command } => Subcommand::Man { command },
        #[cfg(feature = "serve")]
        Task::Serve(args) => Subcommand::Serve(args),
        #[cfg(all(feature = "serve", feature = "tui"))]
        Task::Watch(args) => Subcommand::Watch(args),
        Task::Bench(args) => Subcommand::Bench(args),
        #[cfg(not(feature = "serve"))]
        Task::MissingServe(args) => Subcommand::MissingServe(args),
        #[cfg(not(feature = "web"))]
        Task::MissingWeb(args) => Subcommand::MissingWeb(args),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn released_clap_definition_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn converted_command_line_equals_directly_parsed_one() {
        for line in [
            "raft-play --nodes 3 --paused",
            "raft-play run figure-7 --for 2s",
            "raft-play fuzz --break up-to-date-check",
            "raft-play check-history history.ron",
            "raft-play grade lost-value anna.ron",
            "raft-play lab 1 -- python3 raft.py",
            "raft-play man run",
        ] {
            let converted = CommandLine::from(Cli::try_parse_from(line.split(' ')).unwrap());
            let parsed = CommandLine::try_parse_from(line.split(' ')).unwrap();
            assert_eq!(format!("{converted:?}"), format!("{parsed:?}"), "{line}");
        }
    }
}
