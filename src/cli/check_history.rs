//! `raft-play check-history`: checks if a history is linearizable.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use linearizability::{
    Action, Answer, Failure, Form, History, Limits, Outcome, Report, Stretch, Verdict, judge, shorten,
};
use raft_play_files::save;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::{Overwrite, TextError};
use raft_play_labs::__private::output;
use raft_play_system::shell::SHELL;

use super::progress::timed;
use crate::error::CliError;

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
}

// A doc comment would replace the description of the subcommand.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct AddedCheckHistoryArgs {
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
const TOLD: usize = 5;

/// Checks a history file and prints the result. Draws the shortest violation if the user asked for
/// an image.
pub(super) fn check_history(
    args: &CheckHistoryArgs,
    added: &AddedCheckHistoryArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let text = output::read(&args.file, args.max_bytes).map_err(|error| CliError::HistoryFile {
        path: args.file.clone(),
        problem: match error {
            TextError::TooLarge { .. } => format!("{error}. --max-bytes raises the limit"),
            error => error.to_string(),
        },
    })?;
    let mut skipped = Vec::new();
    let mut history = linearizability::read_listing_skipped(&text, args.format.map(Into::into), &mut skipped)
        .map_err(|source| CliError::History {
            path: args.file.clone(),
            source,
        })?;
    drop(text);
    if added.first_value.is_some() {
        history.unwritten.clone_from(&added.first_value);
    }
    if history.operations.is_empty() && !skipped.is_empty() {
        let problem = format!(
            "there is nothing to check. No operation is complete, and none is in {}",
            output::lines(&skipped)
        );
        return Err(CliError::HistoryFile {
            path: args.file.clone(),
            problem,
        });
    }
    let limits = Limits {
        bytes: usize::try_from(args.max_memory)
            .unwrap_or(usize::MAX)
            .saturating_mul(1 << 20),
        ..Limits::default()
    };
    let what = format!("checking {} operations", history.operations.len());
    let (report, stretch) = timed(&what, || {
        let report = judge(&history, limits);
        let stretch = report.failures.first().map(|failure| shorten(&history, failure));
        (report, stretch)
    });
    tell(&history, &report, stretch.as_ref(), out)?;
    if added.first_value.is_none()
        && let Some(value) = timed(&what, || saving_first_value(&history, &report, limits))
    {
        let value = SHELL.quote(&neutralised(&value));
        writeln!(
            out,
            "\nThe history is linearizable if each key begins with this value: --first-value {value}"
        )?;
    }
    if !skipped.is_empty() {
        writeln!(
            out,
            "\nskipped, without a complete event of a client: {}",
            output::lines(&skipped)
        )?;
    }
    if let (Some(path), Some(stretch)) = (&args.picture, &stretch) {
        let path = save::write_text(path, &linearizability::svg(&history, stretch), Overwrite::Replace)?;
        writeln!(out, "picture: {}", path.display())?;
    }
    Ok(match report.verdict() {
        Verdict::Linearizable => ExitCode::SUCCESS,
        Verdict::NotLinearizable => ExitCode::FAILURE,
        Verdict::Undecided => ExitCode::from(3),
    })
}

/// Returns a first value with which a failed history is linearizable. The blamed operation saw it.
fn saving_first_value(history: &History, report: &Report, limits: Limits) -> Option<String> {
    let blamed = &history.operations[report.failures.first()?.blamed];
    let value = match (&blamed.action, &blamed.outcome) {
        (Action::CompareAndSet { expected, .. }, _) => expected,
        (
            _,
            Outcome::Answered {
                answer: Answer::Value(value),
                ..
            },
        ) => value.as_ref()?,
        _ => return None,
    };
    let other = History {
        unwritten: Some(value.clone()),
        ..history.clone()
    };
    (judge(&other, limits).verdict() == Verdict::Linearizable).then(|| value.clone())
}

fn tell(
    history: &History,
    report: &Report,
    stretch: Option<&Stretch>,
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
    let counted = |count: &usize, what: &str| format!("{count} {what}{}", if *count == 1 { "" } else { "s" });
    writeln!(
        out,
        "{verdict}: {} on {}, {unknown} with unknown outcome",
        counted(operations, "operation"),
        counted(keys, "key")
    )?;
    for failure in failures.iter().take(TOLD) {
        write!(out, "\n{}", linearizability::tell(history, failure))?;
    }
    tell_rest(failures, out)?;
    for reason in undecided {
        writeln!(out, "\nundecided: {reason}. --max-memory raises the limit")?;
    }
    if let (Some(stretch), Some(failure)) = (stretch, failures.first()) {
        let (kept, all) = (stretch.kept.len(), failure.operations);
        writeln!(
            out,
            "\n{kept} of the {all} operations are enough to show it:\n{}",
            linearizability::tell_stretch(history, stretch)
        )?;
    }
    Ok(())
}

fn tell_rest(failures: &[Failure], out: &mut impl Write) -> io::Result<()> {
    let rest = failures.len().saturating_sub(TOLD);
    if rest > 0 {
        writeln!(out, "\n{rest} more keys are not linearizable")?;
    }
    Ok(())
}
