//! The whole command line.
//!
//! [`Cli`], [`Task`] and most types of options are released and exhaustive, so they can't grow. New
//! subcommands and options go into the private parts of the types here, which wrap them.

use std::process::ExitCode;

use clap::{ArgMatches, Args, Command, FromArgMatches, Parser, Subcommand};
use raft_play_files::__private::{AnyRule, any_rule_named};

use super::check_history::FirstValue;
use super::grade::TeacherArgs;
use super::help::GroupedHelp as _;
use super::lab::Revision;
use super::run::StoryArg;
use super::screen_args::AddedScreenArgs;
use super::{
    Cli, CliError, EXAMPLES, ScreenArgs, Task, drill, golab, perform_released, values, warn, without,
};
use crate::save::place::UNSYNCED;
use crate::system::shell::with_python;

/// The arguments of `raft-play`.
#[derive(Clone, Debug, Parser)]
#[command(version, about, after_help = with_python(EXAMPLES), args_conflicts_with_subcommands = true)]
#[command(mut_subcommands = AddedOptions::add_to, with_grouped_help())]
#[non_exhaustive]
pub struct CommandLine {
    // This comes first, because `task` takes the values of the subcommand away.
    #[command(flatten)]
    added: AddedOptions,
    #[command(subcommand)]
    task: Option<AnyTask>,
    #[command(flatten)]
    screen: ScreenArgs,
}

/// Options whose released structs can't get another field.
#[derive(Clone, Debug, Default)]
pub(super) struct AddedOptions {
    pub(super) teacher: TeacherArgs,
    pub(super) revision: Revision,
    pub(super) first: FirstValue,
    pub(super) story: StoryArg,
    /// The values of `fuzz --break`. Its released field can't name a part of a rule.
    pub(super) broken: Vec<AnyRule>,
    pub(super) screen: AddedScreenArgs,
}

impl AddedOptions {
    fn add_to(task: Command) -> Command {
        match task.get_name() {
            "grade" => TeacherArgs::augment_args(task)
                .mut_arg("submissions", |files| files.required_unless_present("check")),
            "lab" => Revision::augment_args(task),
            "check-history" => FirstValue::augment_args(task),
            "run" => StoryArg::augment_args(task),
            "fuzz" => task.mut_arg("rules", |rules| rules.value_parser(values::any_rule_name())),
            _ => task,
        }
    }
}

/// These are the options of the program itself.
impl Args for AddedOptions {
    fn augment_args(command: Command) -> Command {
        AddedScreenArgs::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        AddedScreenArgs::augment_args_for_update(command)
    }
}

impl FromArgMatches for AddedOptions {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut added = Self::default();
        added.update_from_arg_matches(matches)?;
        Ok(added)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        match matches.subcommand() {
            Some(("grade", own)) => self.teacher.update_from_arg_matches(own),
            Some(("lab", own)) => self.revision.update_from_arg_matches(own),
            Some(("check-history", own)) => self.first.update_from_arg_matches(own),
            Some(("run", own)) => self.story.update_from_arg_matches(own),
            Some(("fuzz", own)) => {
                // The parser has refused all other names.
                let names = own.get_raw("rules").into_iter().flatten();
                self.broken = names
                    .filter_map(|name| any_rule_named(name.to_str()?).ok())
                    .collect();
                Ok(())
            }
            Some(_) => Ok(()),
            None => self.screen.update_from_arg_matches(matches),
        }
    }
}

/// All subcommands.
#[derive(Clone, Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "there is one value in a program")]
enum AnyTask {
    #[command(flatten)]
    Released(Task),
    /// Be the server for twelve messages, or ask about one
    #[command(after_help = drill::EXAMPLES)]
    Drill(drill::DrillArgs),
    /// See what goes wrong without a rule of Raft, in a counterexample
    #[command(after_help = without::EXAMPLES)]
    Without(without::WithoutArgs),
    /// Play a lesson, a scene, a script or a task, and name what fails
    #[cfg(feature = "tui")]
    #[command(after_help = super::check::EXAMPLES)]
    Check(super::check::CheckArgs),
    /// Run the Go lab of MIT 6.5840 by seed, and see a failed run
    #[command(subcommand, after_help = golab::EXAMPLES)]
    Golab(golab::Task),
}

impl CommandLine {
    /// Executes the command line and returns the exit code.
    ///
    /// # Errors
    ///
    /// Says in one sentence what went wrong; [`CliError::code`] is the exit code.
    pub fn perform(self) -> Result<ExitCode, CliError> {
        let Self { task, screen, added } = self;
        let result = match task {
            None => perform_released(&Cli { task: None, screen }, &added),
            Some(AnyTask::Released(task)) => perform_released(
                &Cli {
                    task: Some(task),
                    screen,
                },
                &added,
            ),
            Some(AnyTask::Golab(task)) => golab::golab(&task, &mut std::io::stdout().lock()),
            #[cfg(feature = "tui")]
            Some(AnyTask::Check(args)) => super::check::check(&args, &mut std::io::stdout().lock()),
            Some(AnyTask::Drill(args)) => drill::drill(&args, &mut std::io::stdout().lock()),
            Some(AnyTask::Without(args)) => without::without(&args, &mut std::io::stdout().lock()),
        };
        if let Some(folder) = UNSYNCED.get() {
            warn(&format!(
                "{} can't be synced. Your files are saved, but a power failure could lose them",
                folder.display()
            ));
        }
        result
    }
}

impl From<Cli> for CommandLine {
    fn from(Cli { task, screen }: Cli) -> Self {
        let mut added = AddedOptions::default();
        if let Some(Task::Fuzz(args)) = &task {
            added.broken = args.rules.iter().copied().map(AnyRule::Whole).collect();
        }

        Self {
            task: task.map(AnyTask::Released),
            screen,
            added,
        }
    }
}
