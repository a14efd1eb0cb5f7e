//! `raft-play check-history`: checks if a history is linearizable.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use linearizability::{
    Action, Answer, Failure, Form, History, Limits, Outcome, Report, Stretch, Verdict, judge, shorten,
};
use raft_play_files::save::TextError;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::scalar::neutralised;
use raft_play_labs::output;
use raft_simulator::explain::phrases::format_count;

use super::progress::run_showing_elapsed_time;
use crate::error::CliError;
use crate::words::quote_for_shell;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play run --for 10s --commands homework.ron --history seen.ron
  raft-play check-history seen.ron --picture why.svg
  raft-play check-history jepsen.log

A history, as RON or as JSON of the same form. Only the order of the times matters:
  (history: 1, operations: [
      (client: 1, at: 10, do: Set(\"x\", \"1\"), until: 20, answer: Done),
      (client: 2, at: 12, do: Get(\"x\"), until: 18, answer: Value(\"1\")),
      (client: 1, at: 25, do: Append(\"x\", \"b\")),
  ])
Other operations are Cas(key, expected, new) and Delete(key). Answers are Done, Value, Mismatch, and
Failed if the operation had no effect. Without an answer, the outcome is unknown.

Exit codes:
  0  The history is linearizable.
  1  The history is not linearizable.
  2  The file is not a history.
  3  There is not enough memory to decide.";

/// Options for checking a history.
#[derive(Clone, Debug, clap::Args)]
pub struct CheckHistoryArgs {
    /// History of this program, of Jepsen, Maelstrom or Porcupine
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Format of the file [default: detected]
    #[arg(long, value_enum)]
    pub format: Option<HistoryFormat>,
    /// If the history is not linearizable, draw a short part that shows it
    #[arg(long, value_name = "OUT.svg")]
    pub picture: Option<PathBuf>,
    /// Largest file size, in bytes
    #[arg(long, value_name = "N", default_value_t = raft_play_files::save::BYTES_MAX)]
    pub max_bytes: u64,
    /// Memory limit for each key, in MiB
    #[arg(long, value_name = "MIB", default_value_t = 1024)]
    pub max_memory: u64,
    /// The value that each key has before the first write [default: none]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    first_value: Option<String>,
}

/// File format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum HistoryFormat {
    /// This program's, as RON.
    Ron,
    /// This program's, as JSON.
    Json,
    /// A log or a `history.edn` of Jepsen or Maelstrom.
    Jepsen,
    /// Porcupine's log of a key-value store.
    Porcupine,
}

impl From<HistoryFormat> for Form {
    fn from(format: HistoryFormat) -> Self {
        match format {
            HistoryFormat::Ron => Self::Ron,
            HistoryFormat::Json => Self::Json,
            HistoryFormat::Jepsen => Self::Jepsen,
            HistoryFormat::Porcupine => Self::Porcupine,
        }
    }
}

/// Maximum number of keys whose violations are printed.
const PRINTED_FAILURES_MAX: usize = 5;
const BYTES_PER_MIB: usize = 1 << 20;
/// Exit code if the memory limit was reached before a verdict.
const EXIT_UNDECIDED: u8 = 3;

/// Checks a history file and prints the result. Draws the shortest violation if the user asked for
/// an image.
pub(super) fn check_history(args: &CheckHistoryArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let (mut history, skipped_lines) = read_history_file(args)?;
    if args.first_value.is_some() {
        history.unwritten.clone_from(&args.first_value);
    }

    let max_memory_mib = usize::try_from(args.max_memory).unwrap_or(usize::MAX);
    let limits = Limits {
        bytes: max_memory_mib.saturating_mul(BYTES_PER_MIB),
        ..Limits::default()
    };
    let activity = format!("checking {} operations", history.operations.len());
    let (report, counterexample) = run_showing_elapsed_time(&activity, || {
        let report = judge(&history, limits);
        let counterexample = report.failures.first().map(|failure| shorten(&history, failure));
        (report, counterexample)
    });
    print_report(&history, &report, counterexample.as_ref(), out)?;

    // The history may only fail because its keys did not start empty.
    if args.first_value.is_none() {
        let suggestion = run_showing_elapsed_time(&activity, || {
            guess_linearizing_initial_value(&history, &report, limits)
        });
        if let Some(value) = suggestion {
            let value = quote_for_shell(neutralised(&value));
            writeln!(
                out,
                "\nThe history is linearizable if each key begins with this value: --first-value {value}"
            )?;
        }
    }

    if !skipped_lines.is_empty() {
        writeln!(
            out,
            "\nskipped, without a complete event of a client: {}",
            output::format_line_numbers(&skipped_lines)
        )?;
    }

    if let (Some(path), Some(counterexample)) = (&args.picture, &counterexample) {
        let svg = linearizability::svg(&history, counterexample);
        let path = super::outputs::write_output(OutputKind::Counterexample, path, &svg)?;
        writeln!(out, "picture: {}", path.display())?;
    }

    Ok(match report.verdict() {
        Verdict::Linearizable => ExitCode::SUCCESS,
        Verdict::NotLinearizable => ExitCode::FAILURE,
        Verdict::Undecided => ExitCode::from(EXIT_UNDECIDED),
    })
}

/// Reads and parses the history file. Also returns the numbers of the lines that the parser
/// skipped.
fn read_history_file(args: &CheckHistoryArgs) -> Result<(History, Vec<usize>), CliError> {
    let file_error = |problem| CliError::HistoryFile {
        path: args.file.clone(),
        problem,
    };
    let text = output::read_clean_text(&args.file, args.max_bytes).map_err(|error| match error {
        TextError::TooLarge { .. } => file_error(format!("{error}. --max-bytes raises the limit")),
        error => file_error(error.to_string()),
    })?;

    let format = args.format.map(Form::from);
    let mut skipped_lines = Vec::new();
    let history = linearizability::read_listing_skipped(&text, format, &mut skipped_lines);
    let history = history.map_err(|source| CliError::History {
        path: args.file.clone(),
        source,
    })?;

    if history.operations.is_empty() && !skipped_lines.is_empty() {
        return Err(file_error(format!(
            "there is nothing to check. No operation is complete, and none is in {}",
            output::format_line_numbers(&skipped_lines)
        )));
    }
    Ok((history, skipped_lines))
}

/// Returns an initial value for all keys that makes a failed history linearizable.
///
/// Tries only one value: the one that the first blamed operation read or expected.
fn guess_linearizing_initial_value(history: &History, report: &Report, limits: Limits) -> Option<String> {
    let first_failure = report.failures.first()?;
    let blamed_operation = &history.operations[first_failure.blamed];
    let candidate = if let Action::CompareAndSet { expected, .. } = &blamed_operation.action {
        expected
    } else if let Outcome::Answered { answer, .. } = &blamed_operation.outcome
        && let Answer::Value(Some(value)) = answer
    {
        value
    } else {
        return None;
    };

    let amended_history = History {
        unwritten: Some(candidate.clone()),
        ..history.clone()
    };
    let is_linearizable = judge(&amended_history, limits).verdict() == Verdict::Linearizable;
    is_linearizable.then(|| candidate.clone())
}

/// Prints the verdict, e.g. `linearizable: 3 operations on 1 key, 0 with unknown outcome`, and then
/// the violations. `counterexample` is the shortened form of the first violation.
fn print_report(
    history: &History,
    report: &Report,
    counterexample: Option<&Stretch>,
    out: &mut impl Write,
) -> io::Result<()> {
    let Report {
        keys,
        operations,
        unknown,
        failures,
        undecided,
    } = report;
    let verdict = match report.verdict() {
        Verdict::Linearizable => "linearizable",
        Verdict::NotLinearizable => "not linearizable",
        Verdict::Undecided => "undecided",
    };
    writeln!(
        out,
        "{verdict}: {} on {}, {unknown} with unknown outcome",
        format_count(*operations, "operation", "operations"),
        format_count(*keys, "key", "keys")
    )?;

    print_failures(history, failures, out)?;
    for reason in undecided {
        writeln!(out, "\nundecided: {reason}. --max-memory raises the limit")?;
    }

    if let (Some(counterexample), Some(first_failure)) = (counterexample, failures.first()) {
        let needed_count = counterexample.kept.len();
        let total_count = first_failure.operations;
        writeln!(
            out,
            "\n{needed_count} of the {total_count} operations are enough to show it:\n{}",
            linearizability::tell_stretch(history, counterexample)
        )?;
    }
    Ok(())
}

/// Explains the first few keys that are not linearizable, and counts the others.
fn print_failures(history: &History, failures: &[Failure], out: &mut impl Write) -> io::Result<()> {
    for failure in failures.iter().take(PRINTED_FAILURES_MAX) {
        write!(out, "\n{}", linearizability::tell(history, failure))?;
    }

    let omitted_count = failures.len().saturating_sub(PRINTED_FAILURES_MAX);
    if omitted_count > 0 {
        let keys_are = format_count(omitted_count, "more key is", "more keys are");
        writeln!(out, "\n{keys_are} not linearizable")?;
    }
    Ok(())
}
