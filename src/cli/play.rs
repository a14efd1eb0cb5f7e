//! The command line of a user's program that plays its own state machine. It is a part of ours.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::panic;
use std::path::Path;
use std::process::ExitCode;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args as _, Command, FromArgMatches as _};
use raft_simulator::__private::{MachineVtable, catch_panic, record_panic_if_caught};
use raft_simulator::fuzz::{Random, Workload};

use super::command_line::{CommandLine, Subcommand};
use super::run::AddedRunArgs;
use super::screen_args::{AddedScreenArgs, FileArg};
use super::{CliError, FuzzArgs, RunArgs, ScreenArgs, fuzz, outputs, run};
use crate::words::shell_word;

/// The options that need the key-value store, our scenes, or other programs.
const NOT_OFFERED: [&str; 11] = [
    "logs",
    "task",
    "student",
    "lecture",
    "from",
    "share",
    "programs",
    "history",
    "rules",
    "mutants",
    "twice_every",
];
/// The number of examples that are checked at the start.
const EXAMPLES_CHECKED: u64 = 256;

/// Gives your state machine the playground. Return its result from `main`.
///
/// The program then opens the screen, with the options `--nodes`, `--seed`, `--load` and `--data-dir`. Its
/// subcommand `run` plays a cluster without a screen, and `fuzz` searches for mistakes of the state machine.
/// `examples/seats.rs` shows the usual case, in which `M` is a [`Typed`](raft_server::machine::Typed).
///
/// The state machine needs a [name](raft_server::machine::Inspect::machine_name).
pub fn play<M: Workload>() -> ExitCode {
    play_with::<M>(&std::env::args_os().collect::<Vec<_>>())
}

/// Like [`play`], with these arguments. The first one is the program.
pub fn play_with<M: Workload>(arguments: &[OsString]) -> ExitCode {
    let program = arguments.first().map_or(Path::new("PROGRAM"), Path::new);
    let example =
        |number| M::sample_command(0, number).unwrap_or_else(|| M::command(&mut Random::new(number, 0)));
    let vtable = MachineVtable::for_machine::<M>(shell_word(program), example);

    // The simulator names such a panic with its entry. Shrinking would print it hundreds of times.
    let speak = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !record_panic_if_caught(panic) {
            speak(panic);
        }
    }));

    let matches = command().get_matches_from(arguments);
    match check_machine(vtable).and_then(|()| perform::<M>(vtable, &matches)) {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            // The message is lost if standard error is closed.
            let _ = writeln!(io::stderr(), "error: {error}");
            ExitCode::from(error.code())
        }
    }
}

fn command() -> Command {
    let help = |text: &'static str| move |option: Arg| option.help(text);
    let screen = AddedScreenArgs::augment_args(ScreenArgs::augment_args(FileArg::augment_args(
        Command::new("play"),
    )))
    .about("Break a replicated state machine on the screen. ? shows the keys")
    .mut_arg("file", help("A save, `last`, or a script"));
    let run = AddedRunArgs::augment_args(RunArgs::augment_args(Command::new("run")))
        .about("Run a cluster non-interactively, and print what happened")
        .mut_arg("save_to_load", help("A save, `last`, or a script"))
        .mut_arg("load", help("Open SAVE, as if it were given as FILE"));
    let fuzz = FuzzArgs::augment_args(Command::new("fuzz"))
        .about("Search for mistakes of the state machine, in many clusters with random faults");

    let offered = |command: Command| {
        command.mut_args(|option| {
            let is_hidden = NOT_OFFERED.contains(&option.get_id().as_str());
            option.hide(is_hidden)
        })
    };
    offered(screen)
        .args_conflicts_with_subcommands(true)
        .subcommands([run, fuzz].map(offered))
}

/// Finds what would else show only later, or never: the fuzzer would skip a wrong example.
fn check_machine(vtable: &MachineVtable) -> Result<(), CliError> {
    let wrong = |problem: String| CliError::Usage(format!("the state machine can't be played: {problem}"));
    if vtable.name.is_none() {
        return Err(wrong(
            "it needs a name for its saves. Implement `Inspect::machine_name`".to_owned(),
        ));
    }

    let check = |number| vtable.check_command(&(vtable.example)(number));
    let checked = catch_panic(|| (1..=EXAMPLES_CHECKED).try_for_each(check));
    let checked = checked.map_err(|panic| wrong(panic.to_string()))?;
    checked.map_err(|error| wrong(format!("its example {error}")))
}

fn perform<M: Workload>(vtable: &'static MachineVtable, matches: &ArgMatches) -> Result<ExitCode, CliError> {
    let (name, own) = matches.subcommand().unwrap_or(("", matches));
    let is_given = |id: &str| own.value_source(id) == Some(ValueSource::CommandLine);
    if let Some(option) = own
        .ids()
        .find(|id| NOT_OFFERED.contains(&id.as_str()) && is_given(id.as_str()))
    {
        let command = command();
        let mut options = command.find_subcommand(name).unwrap_or(&command).get_arguments();
        let long = options.find(|own| own.get_id() == option).and_then(Arg::get_long);
        let long = long.unwrap_or_default();
        return Err(CliError::Usage(format!("only raft-play itself has --{long}")));
    }

    let line = CommandLine::from_arg_matches(matches).map_err(|error| CliError::Usage(error.to_string()))?;
    outputs::check(vtable, &line)?;

    let (out, complaints) = (io::stdout(), io::stderr());
    match &line.subcommand {
        Some(Subcommand::Run {
            explicit: written,
            args,
            added,
        }) => run::run::<M>(
            vtable,
            args,
            (added, *written),
            &mut out.lock(),
            &mut complaints.lock(),
        ),
        Some(Subcommand::Fuzz { args, broken }) => fuzz::fuzz::<M>(vtable, args, &broken.0, &mut out.lock()),
        Some(_) => unreachable!("`command` has no other subcommands"),
        None => line.open::<M>(vtable),
    }
}
