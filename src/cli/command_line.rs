//! Defines each subcommand with the struct of its options, and dispatches it.

use std::io;
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use raft_play_files::save::place::UNSYNCED;
use raft_play_files::save::text::STDIN;
use raft_play_system::shell::with_python;
use raft_server::machine::KeyValue;
use raft_simulator::playground::MachineVtable;

#[cfg(not(all(feature = "serve", feature = "web")))]
use super::IgnoredArgs;
use super::help::GroupedHelp as _;
use super::screen_args::FileArg;
#[cfg(feature = "serve")]
use super::serve;
use super::start::{RunStartSpec, SuggestedCommand};
#[cfg(all(feature = "serve", feature = "tui"))]
use super::watch;
#[cfg(feature = "web")]
use super::web;
use super::{
    CliError, EXAMPLES, ScreenArgs, bench, check_history, drill, experiment, fuzz, golab, grade, lab,
    open_configured_save_folders, outputs, pages, possible, print_warning, quiz, replay, run,
    run_screen_or_prompt, show_saved_run, without,
};
#[cfg(feature = "tui")]
use super::{check, config, learn, log_file, notes};

/// The arguments of `raft-play`.
#[derive(Clone, Debug, Parser)]
#[command(version, about, after_help = with_python(EXAMPLES), args_conflicts_with_subcommands = true)]
#[command(with_grouped_help())]
pub struct CommandLine {
    #[command(flatten)]
    pub(super) file: FileArg,
    #[command(subcommand)]
    pub(super) subcommand: Option<Subcommand>,
    #[command(flatten)]
    pub(super) screen: ScreenArgs,
}

/// All subcommands.
#[derive(Clone, Debug, clap::Subcommand)]
#[cfg_attr(
    not(feature = "tui"),
    expect(clippy::large_enum_variant, reason = "a program has only one")
)]
pub(crate) enum Subcommand {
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
    /// Practise replying to Raft's RPCs, or have one explained
    #[command(after_help = drill::EXAMPLES)]
    Drill(drill::DrillArgs),
    /// See what goes wrong when a rule of Raft is disabled
    #[command(after_help = without::EXAMPLES)]
    Without(without::WithoutArgs),
    /// Test a lecture, scene, script or task, and report what fails
    #[cfg(feature = "tui")]
    #[command(after_help = check::EXAMPLES)]
    Check(check::CheckArgs),
    /// Run the MIT 6.5840 Go lab reproducibly, and inspect failures
    #[command(subcommand, after_help = golab::EXAMPLES)]
    Golab(golab::GoLabCommand),
}

impl CommandLine {
    /// Executes the command line and returns the exit code.
    ///
    /// # Errors
    ///
    /// Says in one sentence what went wrong; [`CliError::code`] is the exit code.
    pub fn perform(self) -> Result<ExitCode, CliError> {
        outputs::validate_output_paths(&self)?;

        let result = match &self.subcommand {
            Some(subcommand) => subcommand.execute(),
            None => self.open_screen_or_run_subcommand(MachineVtable::key_value()),
        };

        if let Some(folder) = UNSYNCED.get() {
            print_warning(&format!(
                "{} can't be synced. Your files are saved, but a power failure could lose them",
                folder.display()
            ));
        }

        #[cfg(feature = "tui")]
        let result = result.map_err(CliError::with_guess_for_unknown_line);
        result
    }

    /// Opens the screen. If `FILE` belongs to a subcommand, e.g. an experiment, runs that instead. A
    /// server's log is printed.
    pub(super) fn open_screen_or_run_subcommand(
        &self,
        vtable: &'static MachineVtable,
    ) -> Result<ExitCode, CliError> {
        let save_store = open_configured_save_folders(vtable, &self.screen)?;
        let start_args = self.screen.to_start_args(&self.file);

        match RunStartSpec::from_args(&save_store, start_args)? {
            Ok(start) => run_screen_or_prompt(save_store, &self.screen, start, self.screen.is_prompt),
            #[cfg(feature = "tui")]
            Err(suggestion) if suggestion.command == SuggestedCommand::PRINT_LOG && self.file.is_alone => {
                log_file::print_records(&suggestion, vtable)
            }
            Err(suggestion) if suggestion.command == SuggestedCommand::OPEN_FOLDER => self
                .replace_file_with_data_dir(suggestion)?
                .open_screen_or_run_subcommand(vtable),
            // Only raft-play itself has these subcommands.
            Err(suggestion) if vtable.is_custom_machine() => Err(suggestion.into()),
            Err(suggestion) => match self.parse_suggested_subcommand(&suggestion) {
                Some(subcommand) => subcommand.execute(),
                None => Err(suggestion.into()),
            },
        }
    }

    /// Turns `raft-play DIR` into `raft-play --data-dir DIR`, and keeps all other options.
    fn replace_file_with_data_dir(&self, folder: SuggestedCommand) -> Result<Self, CliError> {
        if self.screen.data_dir.is_some() || self.file.file.as_ref() != Some(&folder.file) {
            return Err(folder.into());
        }

        let mut command_line = self.clone();
        command_line.file.file = None;
        command_line.screen.data_dir = Some(folder.file.into());
        Ok(command_line)
    }

    /// Parses `raft-play COMMAND -- FILE`. Returns `None` if that can't replace this command line.
    fn parse_suggested_subcommand(&self, suggestion: &SuggestedCommand) -> Option<Subcommand> {
        let SuggestedCommand { file, command, .. } = suggestion;

        // The subcommand would ignore the options of the screen.
        if !self.file.is_alone {
            return None;
        }

        // A pipe was already consumed to detect the kind of its contents.
        let path = Path::new(file);
        let is_pipe = file == STDIN || (!path.is_file() && path.exists());
        if is_pipe {
            return None;
        }

        // This fails if the file needs more than a subcommand, as in `replay LOG --mapping FILE`.
        let command_line = Self::try_parse_from(["raft-play", command, "--", file]).ok()?;
        command_line.subcommand
    }
}

impl Subcommand {
    /// Calls the handler of the subcommand, and returns the exit code.
    fn execute(&self) -> Result<ExitCode, CliError> {
        let out = || io::stdout().lock();
        let stderr = || io::stderr().lock();
        let vtable = MachineVtable::key_value();

        match self {
            #[cfg(feature = "tui")]
            Self::Learn(args) => learn::open_course(args),
            Self::Possible(args) => possible::run_possible_command(args, &mut out()),
            Self::Quiz(args) => quiz::run_quiz_command(args, &mut out()),
            Self::Run(args) => run::run_headless(vtable, args, &mut out(), &mut stderr()),
            Self::Fuzz(args) => fuzz::run_fuzz_command::<KeyValue>(vtable, args, &mut out()),
            Self::CheckHistory(args) => check_history::check_history(args, &mut out()),
            Self::Grade(args) => grade::run_grade_command(args, &mut out(), &mut stderr()),
            Self::Experiment(args) => match (&args.experiment, &args.open) {
                (Some(name), Some(trial)) => {
                    show_saved_run(experiment::load_trial(name, trial, &args.rules)?)
                }
                (Some(_) | None, _) => experiment::run_experiment(args, &mut out()),
            },
            Self::Lab(args) => lab::run_lab_command(args, &mut out()),
            #[cfg(feature = "tui")]
            Self::Notes(args) => notes::show_speaker_notes(args, &mut out()),
            Self::Replay(args) => replay::replay_log_files(args, &mut out()),
            #[cfg(feature = "tui")]
            Self::Config(args) => {
                config::run_config_command(args, &mut out())?;
                Ok(ExitCode::SUCCESS)
            }
            #[cfg(feature = "web")]
            Self::Web(args) => web::serve_web_page(args, &mut out()),
            Self::Completions { shell } => {
                pages::write_completion_script(*shell, &mut out())?;
                Ok(ExitCode::SUCCESS)
            }
            Self::Man { command } => {
                pages::write_man_page(command.as_deref(), &mut out())?;
                Ok(ExitCode::SUCCESS)
            }
            #[cfg(feature = "serve")]
            Self::Serve(args) => serve::run_server(args, &mut out()),
            #[cfg(all(feature = "serve", feature = "tui"))]
            Self::Watch(args) => watch::watch_cluster(args),
            Self::Bench(args) => bench::run_benchmarks(args, &mut out()),
            #[cfg(not(feature = "serve"))]
            Self::MissingServe(_) => Err(missing_feature_error("serve", "")),
            #[cfg(not(feature = "web"))]
            Self::MissingWeb(_) => Err(missing_feature_error("web", "    cargo page\n")),
            Self::Drill(args) => drill::run_drill_command(args, &mut out()),
            Self::Without(args) => without::run_without_command(args, &mut out()),
            #[cfg(feature = "tui")]
            Self::Check(args) => check::run_check_command(args, &mut out()),
            Self::Golab(go_lab_command) => golab::run_golab_command(go_lab_command, &mut out()),
        }
    }
}

/// Returns the error for a feature that this build lacks. It shows how to install the feature.
///
/// `preparation` is empty, or has the indented command lines that must precede `cargo install`.
#[cfg(not(all(feature = "serve", feature = "web")))]
fn missing_feature_error(feature: &str, preparation: &str) -> CliError {
    CliError::Usage(format!(
        "this build lacks the feature `{feature}`. To add it, run this in the \
         source folder:\n{preparation}    cargo install --locked --path . --features {feature}"
    ))
}
