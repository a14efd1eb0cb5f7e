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
use raft_play_files::save::SaveFolders;
use raft_play_files::save::output::OutputKind;
use raft_play_labs::golab::CompiledGoLab;
use raft_play_labs::programs::interrupt_on_signals;
use raft_play_syntax::shell::join_nested_command;

use super::progress::run_showing_elapsed_time;
use crate::error::CliError;
use crate::words::quote_for_shell;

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
    pub(super) out: PathBuf,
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

/// Compiles the student's lab, and then runs `golab test`, `golab show` or `golab build`.
pub(super) fn run_golab_command(command: &GoLabCommand, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;

    let folder = match command {
        GoLabCommand::Test(args) => &args.folder,
        GoLabCommand::Show(args) => &args.folder,
        GoLabCommand::Build(args) => &args.folder,
    };
    let build_result = run_showing_elapsed_time("building", || CompiledGoLab::build(folder, &interrupted));
    // Check this first, so that an interrupted build is not reported as a failed one.
    if interrupted.load(Ordering::Relaxed) {
        return Err(CliError::Interrupted);
    }
    let lab = build_result?;

    match command {
        GoLabCommand::Test(args) => test::run_and_report_tests(&lab, args, &interrupted, out),
        GoLabCommand::Show(args) => show::show_test_run(lab, args, out),
        GoLabCommand::Build(args) => build_server_and_print_usage(&lab, args, out),
    }
}

/// Returns the names of the tests that match a `go test -run` pattern. If none does, the error
/// suggests tests with similar names.
fn find_matching_tests(lab: &CompiledGoLab<'_>, pattern: &str) -> Result<Vec<String>, CliError> {
    let matching_tests = lab.list_tests(pattern)?;
    if !matching_tests.is_empty() {
        return Ok(matching_tests);
    }

    // A name is similar if it contains the pattern's first five characters after `Test`.
    let all_tests = lab.list_tests(".")?;
    let prefix: String = pattern
        .to_lowercase()
        .trim_start_matches("test")
        .chars()
        .take(5)
        .collect();
    let similar_tests: Vec<_> = all_tests
        .iter()
        .filter(|test| test.to_lowercase().contains(&prefix))
        .cloned()
        .collect();

    let suggestions = if similar_tests.is_empty() {
        all_tests
    } else {
        similar_tests
    };
    Err(CliError::Usage(format!(
        "no test matches `{pattern}`. Try one of: {}",
        suggestions.join(", ")
    )))
}

/// Returns e.g. `raft-play golab show lab --run TestFigure83C --seed 17`.
fn format_show_command(folder: &Path, test: &str, seed: u64, hints: &GoFieldNameHints) -> String {
    let folder = quote_for_shell(folder);
    let map_options: Vec<_> = hints
        .map
        .iter()
        .map(|hint| format!(" --map {}", quote_for_shell(hint)))
        .collect();
    format!(
        "raft-play golab show {folder} --run {test} --seed {seed}{}",
        map_options.concat()
    )
}

/// Writes the student's server as a standalone program. Then prints which fields were recognized,
/// and how to use the program.
fn build_server_and_print_usage(
    lab: &CompiledGoLab<'_>,
    args: &BuildArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let probe = lab.run_probe_to_infer_fields(&args.hints.map, args.no_persistence)?;
    if args.vet {
        lab.run_go_vet()?;
    }

    // Go writes the file, so its content is unknown until then.
    let save_folders = SaveFolders::here();
    super::outputs::warn_about_kept_copies(save_folders.keep_copy_if_edited(
        OutputKind::GoProgram,
        &args.out,
        &[],
    )?);
    lab.compile_server_program(&probe, &args.out)?;
    if args.out.is_file() {
        save_folders.remember_output(OutputKind::GoProgram, &args.out, &std::fs::read(&args.out)?);
    }

    writeln!(out, "Understood, as MEANING=FIELD. --map corrects it:")?;
    for (name, fields) in &probe.fields {
        writeln!(out, "  {name}: {}", fields.join(" "))?;
    }
    for remark in probe.remarks.iter().chain(&probe.warnings) {
        writeln!(out, "{remark}.")?;
    }

    // The value of `--program` is itself a command line, so it needs a second level of quotes.
    let path = Path::new(".").join(&args.out).display().to_string();
    let program = quote_for_shell(&path);
    let program_as_option = quote_for_shell(join_nested_command(&[path]));
    writeln!(
        out,
        "\nOn the screen:      raft-play --nodes 3 --program {program_as_option}\n\
         With random faults: raft-play fuzz --program {program_as_option}\n\
         Stage by stage:     raft-play lab all -- {program}"
    )?;
    Ok(ExitCode::SUCCESS)
}
