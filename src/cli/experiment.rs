//! `raft-play experiment`: runs many trials of a cluster, and plots what they measured.

use std::io::{self, IsTerminal, Write};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError};
use std::thread;

use clap::Args;
use raft_play_files::__private::labelled;
use raft_play_files::save;
use raft_play_files::save::{Overwrite, SavedRun};
use raft_play_labs::programs::interrupt_on_signals;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::progress::ProgressLine;
use super::start::RuleArgs;
use super::{Format, values};
use crate::error::CliError;
use crate::experiment::scale::short;
use crate::experiment::{self, Case, CaseResult, Experiment, Options, Results, RunError, plot, svg};

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play experiment                                   the included experiments
  raft-play experiment election-timeout --trials 1000    Figure 16 of the Raft paper
  raft-play experiment availability --svg availability.svg --csv availability.csv
  raft-play experiment election-timeout --open 150-155/17   one trial, on the screen
  raft-play experiment my-experiment.ron --format json

An experiment:
  (
      title: \"How long is there no leader after a crash?\",
      start: (nodes: 5),
      vary: [(name: \"timeout_ms\", values: [
          (name: \"150-155\", do: \"election-timeout 150..155\"),
          (name: \"150-300\", do: \"election-timeout 150..300\"),
      ])],
      commands: [(at: (5.0, 5.1), do: \"crash leader\")],
      measure: Time(until: \"a leader\"),
  )
docs/EXPERIMENTS.md explains the fields.

Exit codes:
  0    All trials have run.
  1    A trial failed.
  2    The arguments or a file are invalid.
  130  You pressed Ctrl-C.";

/// Options for experiments.
#[derive(Clone, Debug, Args)]
pub struct ExperimentArgs {
    /// Experiment: a file, or the name of an included experiment. Without it, they are listed
    #[arg(value_name = "EXPERIMENT", value_parser = values::experiment_name(), hide_possible_values = true)]
    pub experiment: Option<String>,
    /// Number of trials of each case [default: depends on the experiment]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub trials: Option<u32>,
    /// Seed of the first trial. The others follow
    #[arg(long, value_name = "S", default_value_t = 1)]
    pub seed: u64,
    /// Number of threads. The results are the same [default: number of cores]
    #[arg(long, value_name = "N")]
    pub threads: Option<NonZeroUsize>,
    /// Write the curves as an image
    #[arg(long, value_name = "OUT.svg")]
    pub svg: Option<PathBuf>,
    /// Write every trial with its seed as a table
    #[arg(long, value_name = "OUT.csv")]
    pub csv: Option<PathBuf>,
    /// Output: a plot and a table, or one JSON object
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// Open one trial on the screen: its case and its seed, as in 150-155/17
    #[arg(long, value_name = "TRIAL", requires = "experiment", conflicts_with_all = ["trials", "seed", "threads", "svg", "csv", "format"])]
    pub open: Option<String>,
}

/// Runs an experiment, and prints its results.
pub(super) fn run(
    args: &ExperimentArgs,
    rules: &RuleArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let Some(name) = &args.experiment else {
        return list(out);
    };
    let experiment = experiment::named(name)?.with_rules(rules.is_figure_2, &rules.broken);
    if let Some(remark) = experiment.remark_on_settings() {
        super::warn(&remark);
    }

    let results = results(args, &experiment)?;
    if let Some(path) = &args.svg {
        save::write_text(path, &svg::svg(&experiment, &results), Overwrite::Replace)?;
    }
    if let Some(path) = &args.csv {
        save::write_text(path, &table_of_trials(&experiment, &results)?, Overwrite::Replace)?;
    }
    match args.format {
        Format::Text => tell(&format!("{name}{}", rules.options()), &experiment, &results, out)?,
        Format::Json => {
            let cases = experiment.cases.iter().zip(&results.cases);
            let rows = cases
                .map(|(case, result)| ExperimentRow::of(&experiment, case, result))
                .collect();
            serde_json::to_writer(&mut *out, &ExperimentReport { rows }).map_err(io::Error::from)?;
            writeln!(out)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the trial that the user wants to see, as a save with scheduled commands.
pub(super) fn trial(experiment: &str, trial: &str, rules: &RuleArgs) -> Result<SavedRun, CliError> {
    let experiment = experiment::named(experiment)?.with_rules(rules.is_figure_2, &rules.broken);
    let found = trial.rsplit_once('/').and_then(|(case, seed)| {
        let case = experiment.cases.iter().find(|known| known.name() == case)?;
        Some((case, seed.parse().ok()?))
    });
    let Some((case, seed)) = found else {
        let cases: Vec<String> = experiment.cases.iter().map(Case::name).collect();
        return Err(CliError::Usage(format!(
            "`{}` is not a trial. Write a case and a seed, as in {}/17. The cases are {}",
            save::scalar::brief(trial),
            cases.first().map_or("", String::as_str),
            cases.join(" ")
        )));
    };
    Ok(labelled(
        experiment.trial(case, seed)?.into(),
        case.labels().for_run(),
    ))
}

fn list(out: &mut impl Write) -> Result<ExitCode, CliError> {
    let names: Vec<&str> = experiment::shipped().collect();
    let width = names.iter().map(|name| name.len()).max().unwrap_or_default();
    for name in names {
        writeln!(out, "{name:<width$}  {}", experiment::named(name)?.title)?;
    }
    writeln!(
        out,
        "\nraft-play experiment NAME runs one. --help explains how to write your own."
    )?;
    Ok(ExitCode::SUCCESS)
}

/// Runs all trials, and shows the progress.
#[expect(
    clippy::disallowed_types,
    reason = "all threads show their progress in one line"
)]
fn results(args: &ExperimentArgs, experiment: &Experiment) -> Result<Results, CliError> {
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;
    let threads = args.threads.or_else(|| thread::available_parallelism().ok());
    let options = Options {
        trials: args.trials.unwrap_or(experiment.trials),
        first_seed: args.seed,
        threads: threads.unwrap_or(NonZeroUsize::MIN),
    };
    let line = std::sync::Mutex::new(ProgressLine::new(true));
    let results = experiment.run(options, &|finished, all| {
        let mut line = line.lock().unwrap_or_else(PoisonError::into_inner);
        line.show(|| format!("{finished} of {all} trials"));
        !interrupted.load(Ordering::Relaxed)
    });
    results.map_err(|error| match error {
        RunError::Interrupted => CliError::Interrupted,
        error => CliError::Experiment(error),
    })
}

/// Prints the plot and the summary of each case.
fn tell(name: &str, experiment: &Experiment, results: &Results, out: &mut impl Write) -> io::Result<()> {
    let is_coloured =
        io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let columns = super::run::terminal_columns().map_or(80, usize::from);
    let unit = experiment.measure.unit();
    writeln!(out, "{}\n", experiment.title)?;
    writeln!(out, "{}", plot::plot(results, unit, columns, is_coloured))?;
    let head = experiment.axes.iter().map(String::as_str);
    let head = head
        .chain(["median", "mean", "worst", "worst trial"])
        .map(str::to_owned);
    let rows = experiment.cases.iter().zip(&results.cases).map(|(case, result)| {
        // Trials that reached their time limit have an unknown value, which is higher.
        let at_least =
            |is_limit: bool, value: f64| format!("{}{}", if is_limit { "> " } else { "" }, short(value));
        let (worst, incomplete) = (result.worst(), result.incomplete());
        let is_median_unknown = incomplete * 2 >= result.samples().len();
        let numbers = [
            at_least(is_median_unknown, result.median()),
            at_least(incomplete > 0, result.mean()),
            at_least(!worst.is_complete, worst.value),
            format!("{}/{}", case.name(), worst.seed),
        ];
        case.values.iter().cloned().chain(numbers).collect()
    });
    let rows: Vec<Vec<String>> = [head.collect()].into_iter().chain(rows).collect();
    let width = |column: usize| {
        rows.iter()
            .map(|row| row[column].chars().count())
            .max()
            .unwrap_or_default()
    };
    let widths: Vec<usize> = (0..rows[0].len()).map(width).collect();
    for (place, row) in rows.iter().enumerate() {
        let (letter, style) = match place.checked_sub(1) {
            Some(case) => (plot::letter(case), plot::style(case, is_coloured)),
            None => (' ', plot::style(0, false)),
        };
        write!(out, "{style}{letter}{style:#}")?;
        for (cell, width) in row.iter().zip(&widths) {
            write!(out, "  {cell:>width$}")?;
        }
        writeln!(out)?;
    }
    let worst = rows.last().and_then(|row| row.last()).map_or("", String::as_str);
    writeln!(
        out,
        "\nraft-play experiment {name} --open {worst} shows this trial on the screen."
    )
}

/// The JSON output.
#[derive(Serialize)]
struct ExperimentReport {
    rows: Vec<ExperimentRow>,
}

/// The fields of a JSON object, in this order.
struct ExperimentRow(Vec<(String, Value)>);

impl Serialize for ExperimentRow {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl ExperimentRow {
    fn of(experiment: &Experiment, case: &Case, result: &CaseResult) -> Self {
        let unit = experiment.measure.unit();
        let values = experiment.axes.iter().zip(&case.values);
        let values = values.map(|(axis, value)| (axis.clone(), json!(value)));
        let worst = result.worst();
        let summary = [
            ("median", result.median()),
            ("mean", result.mean()),
            ("worst", worst.value),
        ];
        let summary = summary.map(|(name, value)| (format!("{name}_{unit}"), json!(rounded(value))));
        let counts = [
            ("worst_seed", json!(worst.seed)),
            ("trials", json!(result.samples().len())),
            ("reached_limit", json!(result.incomplete())),
        ];
        let counts = counts.map(|(name, value)| (name.to_owned(), value));
        Self(values.chain(summary).chain(counts).collect())
    }
}

/// Returns a table with a line for each trial. The share of the trials up to this line is the height
/// of the curve.
fn table_of_trials(experiment: &Experiment, results: &Results) -> Result<String, CliError> {
    let mut table = csv::Writer::from_writer(Vec::new());
    let unit = experiment.measure.unit();
    let head = experiment.axes.iter().map(String::as_str);
    let written = table.write_record(head.chain(["seed", unit, "cumulative_percent", "reached_limit"]));
    written.map_err(io::Error::from)?;
    for (case, result) in experiment.cases.iter().zip(&results.cases) {
        for (place, sample) in result.samples().iter().enumerate() {
            let own = [
                sample.seed.to_string(),
                rounded(sample.value).to_string(),
                rounded(percent(place + 1, result)).to_string(),
                (!sample.is_complete).to_string(),
            ];
            let record = case.values.iter().chain(&own);
            table.write_record(record).map_err(io::Error::from)?;
        }
    }
    let bytes = table
        .into_inner()
        .map_err(|error| io::Error::other(error.to_string()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
fn percent(part: usize, result: &CaseResult) -> f64 {
    part as f64 / result.samples().len() as f64 * 100.0
}

/// Rounds to three decimals.
fn rounded(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}
