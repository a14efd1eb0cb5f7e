//! The command line of a user's program that plays a custom state machine. It is a subset of the
//! command line of `raft-play`.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::panic;
use std::process::ExitCode;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args as _, Command, FromArgMatches as _};
use raft_play_syntax::shell::format_command;
use raft_simulator::fuzz::{Random, Workload};
use raft_simulator::playground::{MachineVtable, catch_panic, record_panic_if_caught};

use super::command_line::{CommandLine, Subcommand};
use super::screen_args::FileArg;
use super::{CliError, FuzzArgs, RunArgs, ScreenArgs, fuzz, outputs, run};

/// IDs of the options that need the key-value store, our scenes, or other programs.
const UNSUPPORTED_OPTIONS: [&str; 11] = [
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

/// Like [`play`], but with explicit arguments. The first argument is the path of the program.
pub fn play_with<M: Workload>(arguments: &[OsString]) -> ExitCode {
    let program = arguments
        .first()
        .map_or("PROGRAM".into(), |path| path.to_string_lossy());
    let example_command =
        |number| M::sample_command(0, number).unwrap_or_else(|| M::command(&mut Random::new(number, 0)));
    let vtable = MachineVtable::for_machine::<M>(format_command(&program, &[]), example_command);
    silence_caught_panics();

    let matches = build_clap_command().get_matches_from(arguments);
    let result = validate_machine(vtable).and_then(|()| dispatch_subcommand::<M>(vtable, &matches));
    match result {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            // The message is lost if standard error is closed.
            let _ = writeln!(io::stderr(), "error: {error}");
            ExitCode::from(error.code())
        }
    }
}

/// Installs a panic hook that does not print the panics that the simulator catches. The simulator
/// reports such a panic with its log entry, and shrinking would print it hundreds of times.
fn silence_caught_panics() {
    let previous_hook = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        let is_caught = record_panic_if_caught(panic);
        if !is_caught {
            previous_hook(panic);
        }
    }));
}

/// Builds the command line of the user's program: the screen, and the subcommands `run` and `fuzz`.
fn build_clap_command() -> Command {
    let set_help = |text: &'static str| move |option: Arg| option.help(text);

    let mut screen = Command::new("play");
    screen = FileArg::augment_args(screen);
    screen = ScreenArgs::augment_args(screen)
        .about("Break a replicated state machine on the screen. ? shows the keys")
        .mut_arg("file", set_help("A save, `last`, or a script"));

    let run = RunArgs::augment_args(Command::new("run"))
        .about("Run a cluster non-interactively, and print what happened")
        .mut_arg("save_to_load", set_help("A save, `last`, or a script"))
        .mut_arg("load", set_help("Open SAVE, as if it were given as FILE"));

    let fuzz = FuzzArgs::augment_args(Command::new("fuzz"))
        .about("Search for mistakes of the state machine, in many clusters with random faults");

    hide_unsupported_options(screen)
        .args_conflicts_with_subcommands(true)
        .subcommands([run, fuzz].map(hide_unsupported_options))
}

fn hide_unsupported_options(command: Command) -> Command {
    command.mut_args(|option| {
        let is_unsupported = UNSUPPORTED_OPTIONS.contains(&option.get_id().as_str());
        option.hide(is_unsupported)
    })
}

/// Checks that the state machine has a name, and accepts its example commands. These mistakes would
/// otherwise show late or never, because the fuzzer skips an invalid example.
fn validate_machine(vtable: &MachineVtable) -> Result<(), CliError> {
    let machine_error =
        |problem: String| CliError::Usage(format!("the state machine can't be played: {problem}"));
    if !vtable.is_custom_machine() {
        return Err(machine_error(
            "it needs a name for its saves. Implement `Inspect::machine_name`".to_owned(),
        ));
    }

    let check_example = |number| vtable.check_command(&(vtable.example)(number));
    match catch_panic(|| (1..=EXAMPLES_CHECKED).try_for_each(check_example)) {
        Ok(Ok(())) => Ok(()),
        Ok(Err(error)) => Err(machine_error(format!("its example {error}"))),
        Err(panic) => Err(machine_error(panic.to_string())),
    }
}

/// Fails if the user typed an option that only `raft-play` itself supports.
fn reject_unsupported_options(matches: &ArgMatches) -> Result<(), CliError> {
    let (subcommand_name, matches) = matches.subcommand().unwrap_or(("", matches));
    let is_typed = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
    let unsupported_id = matches
        .ids()
        .find(|id| UNSUPPORTED_OPTIONS.contains(&id.as_str()) && is_typed(id.as_str()));
    let Some(unsupported_id) = unsupported_id else {
        return Ok(());
    };

    // An option's ID can differ from its long name, e.g. `rules` is `--break`.
    let program = build_clap_command();
    let command = program.find_subcommand(subcommand_name).unwrap_or(&program);
    let option = command
        .get_arguments()
        .find(|option| option.get_id() == unsupported_id);
    let long_name = option.and_then(Arg::get_long).unwrap_or_default();
    Err(CliError::Usage(format!(
        "only raft-play itself has --{long_name}"
    )))
}

/// Validates the command line, and runs `run` or `fuzz`. Without a subcommand, opens the screen.
fn dispatch_subcommand<M: Workload>(
    vtable: &'static MachineVtable,
    matches: &ArgMatches,
) -> Result<ExitCode, CliError> {
    reject_unsupported_options(matches)?;
    let line = CommandLine::from_arg_matches(matches).map_err(|error| CliError::Usage(error.to_string()))?;
    outputs::validate_output_paths(&line)?;

    let stdout = io::stdout();
    let stderr = io::stderr();
    match &line.subcommand {
        Some(Subcommand::Run(args)) => {
            run::run_headless(vtable, args, &mut stdout.lock(), &mut stderr.lock())
        }
        Some(Subcommand::Fuzz(args)) => fuzz::run_fuzz_command::<M>(vtable, args, &mut stdout.lock()),
        Some(_) => unreachable!("`build_clap_command` adds no other subcommands"),
        None => line.open_screen_or_run_subcommand(vtable),
    }
}
