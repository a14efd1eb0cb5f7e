//! `raft-play check-history`: checks if a history is linearizable.

use std::io::{self, Write};
use std::process::ExitCode;

use super::CheckHistoryArgs;
use super::error::CliError;
use super::progress::timed;
use crate::linear::{self, Failure, History, Limits, Report, Stretch, Verdict, judge, shorten};
use crate::output;
use crate::save::{self, Overwrite, TextError};

/// Maximum number of keys whose violations are printed.
const TOLD: usize = 5;

/// Checks a history file and prints the result. Draws the shortest violation if the user asked for
/// an image.
pub(super) fn check_history(args: &CheckHistoryArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let text = output::read(&args.file, args.max_bytes).map_err(|error| CliError::HistoryFile {
        path: args.file.clone(),
        problem: match error {
            TextError::TooLarge { .. } => format!("{error}. --max-bytes raises the limit"),
            error => error.to_string(),
        },
    })?;
    let mut skipped = Vec::new();
    let history =
        linear::read_listing_skipped(&text, args.format.map(Into::into), &mut skipped).map_err(|source| {
            CliError::History {
                path: args.file.clone(),
                source,
            }
        })?;
    drop(text);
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
    if !skipped.is_empty() {
        writeln!(
            out,
            "\nskipped, without a complete event of a client: {}",
            output::lines(&skipped)
        )?;
    }
    if let (Some(path), Some(stretch)) = (&args.picture, &stretch) {
        let path = save::write_text(path, &linear::svg(&history, stretch), Overwrite::Replace)?;
        writeln!(out, "picture: {}", path.display())?;
    }
    Ok(match report.verdict() {
        Verdict::Linearizable => ExitCode::SUCCESS,
        Verdict::NotLinearizable => ExitCode::FAILURE,
        Verdict::Undecided => ExitCode::from(3),
    })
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
        write!(out, "\n{}", linear::tell(history, failure))?;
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
            linear::tell_stretch(history, stretch)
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
