//! `raft-play golab`: the Go lab of MIT 6.5840 on virtual time.

mod test;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::{Args, Subcommand};
use raft_simulator::__private::Fault;

use super::Format;
use super::progress::timed;
use super::replay::{ReplayArgs, present};
use crate::check::Property;
use crate::error::CliError;
use crate::golab::output::Note;
use crate::golab::run::{End, Ran};
use crate::golab::{Hints, Lab, failure};
use crate::playground::RecordedPrint;
use crate::programs::interrupt_on_signals;
use crate::replay::{self, Logs, ReplayError};
use crate::system::shell::SHELL;
use crate::types::NodeId;

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play golab test 6.5840                                 all tests, with ten seeds each
  raft-play golab test 6.5840 --run Figure8 --seeds 1..500    search for a rare failure
  raft-play golab show 6.5840 --run TestFigure83C --seed 17   that run, on the screen
  raft-play golab build 6.5840                                a program for --program, lab and fuzz

Your folder is never changed. docs/GOLAB.md has the details.

Exit codes: 0 the tests pass; 1 they do not; 2 a wrong command line, or it can't be built.";

#[derive(Clone, Debug, Subcommand)]
pub(super) enum Task {
    /// Run the course's tests with many seeds, and group the failures
    Test(test::TestArgs),
    /// Open one run of a test on the screen
    Show(ShowArgs),
    /// Make a program of your server, for --program, lab and fuzz
    Build(BuildArgs),
}

#[derive(Clone, Debug, Args)]
pub(super) struct ShowArgs {
    /// The folder of your lab
    folder: PathBuf,
    /// The test
    #[arg(long, value_name = "TEST")]
    run: String,
    /// The seed that `golab test` has named
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    hints: Hints,
    /// Print the events as text, or one JSON object at the end. Without it, the screen opens
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Also print heartbeats and their effects
    #[arg(long)]
    all: bool,
}

#[derive(Clone, Debug, Args)]
pub(super) struct BuildArgs {
    /// The folder of your lab
    folder: PathBuf,
    /// The program to write
    #[arg(long, value_name = "FILE", default_value = "raft-server")]
    out: PathBuf,
    #[command(flatten)]
    hints: Hints,
    /// Ignore your Persister: raft-play keeps term, vote and log through a crash
    #[arg(long)]
    no_persistence: bool,
    /// Also run `go vet` on the copy with the hooks. Needs Go 1.26
    #[arg(long)]
    vet: bool,
}

pub(super) fn golab(task: &Task, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;
    let (Task::Test(test::TestArgs { folder, .. })
    | Task::Show(ShowArgs { folder, .. })
    | Task::Build(BuildArgs { folder, .. })) = task;
    let lab = timed("building", || Lab::build(folder, &interrupted));
    if interrupted.load(Ordering::Relaxed) {
        return Err(CliError::Interrupted);
    }
    let lab = lab.map_err(CliError::Usage)?;
    match task {
        Task::Test(args) => test::test(&lab, args, &interrupted, out),
        Task::Show(args) => show(lab, args, out),
        Task::Build(args) => build(&lab, args, out),
    }
}

/// Returns the tests that match a pattern. There is at least one.
fn tests(lab: &Lab<'_>, pattern: &str) -> Result<Vec<String>, CliError> {
    let tests = lab.list(pattern).map_err(CliError::Usage)?;
    if tests.is_empty() {
        let all = lab.list(".").map_err(CliError::Usage)?;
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

fn show_command(folder: &Path, test: &str, seed: u64, hints: &Hints) -> String {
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

fn show(lab: Lab<'_>, args: &ShowArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let test = match &tests(&lab, &args.run)?[..] {
        [only] => only.clone(),
        several if several.contains(&args.run) => args.run.clone(),
        several => {
            return Err(CliError::Usage(format!(
                "--run must name one test: {}",
                several.join(", ")
            )));
        }
    };
    if !lab.is_raft() {
        return show_prints(&lab, &test, args, out);
    }

    let probe = lab.probe(&args.hints, false);
    let ran = timed("running", || lab.log(&test, args.seed, probe.as_ref().ok())).map_err(CliError::Usage)?;
    drop(lab);
    if ran.end == End::Interrupted {
        return Err(CliError::Interrupted);
    }
    let verdict = format!("{test} with seed {}: {}", args.seed, failure::sentence(&ran));
    let mut notes = vec![verdict.clone()];
    match probe {
        Ok(probe) => notes.extend(probe.warnings),
        Err(problem) => notes.push(format!("Only prints and crashes are shown: {problem}")),
    }
    notes.push("S1 is your server 0, S2 is your server 1, and so on".to_owned());
    if ran.end == End::Passed {
        notes[0] += ". A violated guarantee is still a mistake, which another run can turn into a failure";
    }
    let mut logs = logs_of(&test, &ran, &mut notes)
        .ok_or_else(|| CliError::Usage(format!("no server has started. {verdict}")))?;
    logs.seed = args.seed;
    let options = ReplayArgs {
        file: args.folder.clone(),
        more: Vec::new(),
        run: None,
        mapping: None,
        format: args.format,
        all: args.all,
    };
    let code = present(
        logs,
        (
            &options,
            &show_command(&args.folder, &test, args.seed, &args.hints),
        ),
        &notes,
        out,
    )?;
    if args.format == Some(Format::Text) {
        notes.iter().rev().try_for_each(|note| writeln!(out, "{note}"))?;
    }
    Ok(if args.format.is_some() && ran.end != End::Passed {
        ExitCode::FAILURE
    } else {
        code
    })
}

/// Shows a run of a later lab, of whose servers we know nothing.
fn show_prints(
    lab: &Lab<'_>,
    test: &str,
    args: &ShowArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let ran = timed("running", || lab.test(test, args.seed, None)).map_err(CliError::Usage)?;
    let verdict = failure::sentence(&ran);
    if args.format == Some(Format::Json) {
        writeln!(
            out,
            "{}",
            serde_json::json!({"message": verdict, "details": ran.output.hang()})
        )?;
    } else {
        for line in ran.output.lines() {
            writeln!(out, "{:>9}  {}", line.at, line.text)?;
        }
        for line in ran.output.hang() {
            writeln!(out, "{line}")?;
        }
        writeln!(out, "{test} with seed {}: {verdict}", args.seed)?;
    }

    match ran.end {
        End::Passed => Ok(ExitCode::SUCCESS),
        End::Interrupted => Err(CliError::Interrupted),
        _ => Ok(ExitCode::FAILURE),
    }
}

/// Returns the notes of our hooks as lines of the Story.
fn observations(ran: &Ran) -> impl Iterator<Item = RecordedPrint> {
    let notes = ran
        .output
        .notes()
        .into_iter()
        .filter_map(|(at, after, note)| match note {
            Note::Seen(text) => Some(RecordedPrint::new(at, after, None, text)),
            Note::Broken(broken) => {
                let fault = broken
                    .step_rule()
                    .map_or(Fault::Violation(Property::IndexOrder), Fault::WrongStep);
                Some(fault.of(RecordedPrint::new(
                    at,
                    after,
                    Some(NodeId::new(broken.server)),
                    broken.sentence,
                )))
            }
            Note::Hang(_) => None,
        });
    let at_end = |line: String| RecordedPrint::new(ran.output.now, usize::MAX, None, line.trim().to_owned());
    notes.chain(ran.output.hang().into_iter().map(at_end))
}

/// Reads the log of a run, up to a state that no Raft can have. The verdict is its last print.
fn logs_of(test: &str, ran: &Ran, notes: &mut Vec<String>) -> Option<Logs> {
    let (log, mut prints) = (ran.output.json(), ran.output.lines());
    let mut logs = match replay::parse_all(&[(test, &log)], None) {
        Err(ReplayError::Line { line, problem, .. }) => {
            notes.push(format!("The servers are shown only until {problem}"));
            let before: String = log.split_inclusive('\n').take(line - 1).collect();
            replay::parse_all(&[(test, &before)], None).ok()?
        }
        whole => whole.ok()?,
    };
    prints.push(RecordedPrint::new(
        ran.output.now,
        usize::MAX,
        None,
        failure::sentence(ran),
    ));
    for print in prints.iter_mut().filter(|print| print.node.is_none()) {
        print.text.insert_str(0, "Test: ");
    }
    let run = &mut logs.runs[0];
    run.prints.extend(observations(ran).chain(prints));
    run.prints.sort_by_key(|print| (print.after, print.at));
    run.goes_on = true;
    Some(logs)
}

fn build(lab: &Lab<'_>, args: &BuildArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let probe = lab
        .probe(&args.hints, args.no_persistence)
        .map_err(CliError::Usage)?;
    if args.vet {
        lab.vet().map_err(CliError::Usage)?;
    }
    lab.write_program(&probe, &args.out).map_err(CliError::Usage)?;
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
