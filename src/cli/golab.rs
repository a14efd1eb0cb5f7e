//! `raft-play golab`: the Go lab of MIT 6.5840 on virtual time.

mod report;
mod show;
mod test;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::{Args, Subcommand};
use raft_play_labs::__private::golab::CompiledGoLab;
use raft_play_labs::programs::interrupt_on_signals;
use raft_play_system::shell::SHELL;

use super::progress::timed;
use crate::error::CliError;

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play golab test 6.5840                                 all tests, with ten seeds each
  raft-play golab test 6.5840 --run Figure8 --seeds 1..500    search for a rare failure
  raft-play golab show 6.5840 --run TestFigure83C --seed 17   that run, on the screen
  raft-play golab build 6.5840                                a program for --program, lab and fuzz

Your folder is never changed. docs/GOLAB.md has the details.

Exit codes:
  0  The tests pass.
  1  A test fails.
  2  The arguments are invalid, or your code does not compile.";

#[derive(Clone, Debug, Subcommand)]
pub(crate) enum GoLabCommand {
    /// Run the course's tests with many seeds, and group the failures
    Test(test::TestArgs),
    /// Open one run of a test on the screen
    Show(show::ShowArgs),
    /// Make a program of your server, for --program, lab and fuzz
    Build(BuildArgs),
}

#[derive(Clone, Debug, Args)]
pub(crate) struct BuildArgs {
    /// The folder of your lab
    folder: PathBuf,
    /// The program to write
    #[arg(long, value_name = "FILE", default_value = "raft-server")]
    out: PathBuf,
    #[command(flatten)]
    hints: GoFieldNameHints,
    /// Ignore your Persister: raft-play keeps term, vote and log through a crash
    #[arg(long)]
    no_persistence: bool,
    /// Also run `go vet` on the copy with the hooks. Needs Go 1.26
    #[arg(long)]
    vet: bool,
}

/// The student's hints about the solution.
#[derive(Clone, Debug, Default, clap::Args)]
struct GoFieldNameHints {
    /// A field whose name is not a usual one: `log=history`, or with its value for yes: `success=Err=0`
    #[arg(long, value_name = "MEANING=FIELD")]
    map: Vec<String>,
}

pub(super) fn golab(command: &GoLabCommand, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;
    let (GoLabCommand::Test(test::TestArgs { folder, .. })
    | GoLabCommand::Show(show::ShowArgs { folder, .. })
    | GoLabCommand::Build(BuildArgs { folder, .. })) = command;
    let lab = timed("building", || CompiledGoLab::build(folder, &interrupted));
    if interrupted.load(Ordering::Relaxed) {
        return Err(CliError::Interrupted);
    }
    let lab = lab?;
    match command {
        GoLabCommand::Test(args) => test::test(&lab, args, &interrupted, out),
        GoLabCommand::Show(args) => show::show(lab, args, out),
        GoLabCommand::Build(args) => build(&lab, args, out),
    }
}

/// Returns the tests that match a pattern. There is at least one.
fn tests(lab: &CompiledGoLab<'_>, pattern: &str) -> Result<Vec<String>, CliError> {
    let tests = lab.list(pattern)?;
    if tests.is_empty() {
        let all = lab.list(".")?;
        let start: String = pattern
            .to_lowercase()
            .trim_start_matches("test")
            .chars()
            .take(5)
            .collect();
        let like: Vec<_> = all
            .iter()
            .filter(|test| test.to_lowercase().contains(&start))
            .cloned()
            .collect();
        let all = if like.is_empty() { all } else { like }.join(", ");
        return Err(CliError::Usage(format!(
            "no test matches `{pattern}`. Try one of: {all}"
        )));
    }
    Ok(tests)
}

fn show_command(folder: &Path, test: &str, seed: u64, hints: &GoFieldNameHints) -> String {
    let folder = SHELL.quote(&folder.display().to_string());
    let maps: Vec<_> = hints
        .map
        .iter()
        .map(|map| format!(" --map {}", SHELL.quote(map)))
        .collect();
    format!(
        "raft-play golab show {folder} --run {test} --seed {seed}{}",
        maps.concat()
    )
}

fn build(lab: &CompiledGoLab<'_>, args: &BuildArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let probe = lab.probe(&args.hints.map, args.no_persistence)?;
    if args.vet {
        lab.vet()?;
    }
    lab.write_program(&probe, &args.out)?;
    writeln!(out, "Understood, as MEANING=FIELD. --map corrects it:")?;
    for (name, fields) in &probe.fields {
        writeln!(out, "  {name}: {}", fields.join(" "))?;
    }
    for remark in probe.remarks.iter().chain(&probe.warnings) {
        writeln!(out, "{remark}.")?;
    }
    let program = SHELL.quote(&Path::new(".").join(&args.out).display().to_string());
    let named = SHELL.quote(&program);
    writeln!(
        out,
        "\nOn the screen:      raft-play --nodes 3 --program {named}\n\
         With random faults: raft-play fuzz --program {named}\n\
         Stage by stage:     raft-play lab all -- {program}"
    )?;
    Ok(ExitCode::SUCCESS)
}
