//! `raft-play experiment`: runs many trials of a cluster, and plots what they measured.

use std::io::{self, IsTerminal, Write};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError};
use std::thread;

use clap::Args;
use raft_play_files::save;
use raft_play_files::save::SavedRun;
use raft_play_files::save::output::OutputKind;
use raft_play_labs::programs::interrupt_on_signals;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::progress::ProgressLine;
use super::start::RuleArgs;
use super::{Format, values};
use crate::error::CliError;
use crate::experiment::scale::format_short_number;
use crate::experiment::{self, Case, CaseResult, Experiment, Options, Results, RunError, plot, svg};
use crate::words::quote_for_shell;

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
    #[arg(value_name = "EXPERIMENT", value_parser = values::experiment_name_parser(), hide_possible_values = true)]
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
    #[command(flatten)]
    pub(super) rules: RuleArgs,
}

/// Runs an experiment and prints its results. Without a name, lists the included experiments.
pub(super) fn run_experiment(args: &ExperimentArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let Some(name) = &args.experiment else {
        return list_included_experiments(out);
    };
    let rules = &args.rules;
    let experiment = experiment::named(name)?.with_rules(rules.is_figure_2, &rules.broken);
    if let Some(warning) = experiment.format_inherited_settings_warning() {
        super::print_warning(&warning);
    }

    let results = run_trials_with_progress(args, &experiment)?;

    if let Some(path) = &args.svg {
        super::outputs::write_output(OutputKind::Plot, path, &svg::render_svg(&experiment, &results))?;
    }
    if let Some(path) = &args.csv {
        let table = format_trials_as_csv(&experiment, &results)?;
        super::outputs::write_output(OutputKind::Trials, path, &table)?;
    }
    match args.format {
        Format::Text => {
            let name_with_options = format!("{}{}", quote_for_shell(name), rules.format_as_options());
            write_text_report(&name_with_options, &experiment, &results, out)?;
        }
        Format::Json => write_json_report(&experiment, &results, out)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the trial that `--open` names, e.g. `150-155/17`, as a save with scheduled commands.
pub(super) fn load_trial(
    experiment_name: &str,
    trial_name: &str,
    rules: &RuleArgs,
) -> Result<SavedRun, CliError> {
    let experiment = experiment::named(experiment_name)?.with_rules(rules.is_figure_2, &rules.broken);
    let Some((case, seed)) = parse_trial_name(&experiment, trial_name) else {
        let case_names: Vec<String> = experiment.cases.iter().map(Case::name).collect();
        return Err(CliError::Usage(format!(
            "`{}` is not a trial. Write a case and a seed, as in {}/17. The cases are {}",
            save::scalar::brief(trial_name),
            case_names.first().map_or("", String::as_str),
            case_names.join(" ")
        )));
    };

    let save = experiment.trial(case, seed)?;
    Ok(SavedRun::from(save).with_labels(case.labels().to_run_labels()))
}

/// Parses e.g. `150-155/17` into a case of the experiment and a seed.
fn parse_trial_name<'a>(experiment: &'a Experiment, trial_name: &str) -> Option<(&'a Case, u64)> {
    let (case_name, seed) = trial_name.rsplit_once('/')?;
    let case = experiment.cases.iter().find(|case| case.name() == case_name)?;
    Some((case, seed.parse().ok()?))
}

fn list_included_experiments(out: &mut impl Write) -> Result<ExitCode, CliError> {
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

/// Runs all trials while a progress line counts them. Ctrl-C interrupts the run.
#[expect(
    clippy::disallowed_types,
    reason = "all threads show their progress in one line"
)]
fn run_trials_with_progress(args: &ExperimentArgs, experiment: &Experiment) -> Result<Results, CliError> {
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;

    let threads = args.threads.or_else(|| thread::available_parallelism().ok());
    let options = Options {
        trials: args.trials.unwrap_or(experiment.trials),
        first_seed: args.seed,
        threads: threads.unwrap_or(NonZeroUsize::MIN),
    };

    let progress = std::sync::Mutex::new(ProgressLine::new(true));
    let results = experiment.run(options, &|finished, total| {
        let mut progress = progress.lock().unwrap_or_else(PoisonError::into_inner);
        progress.update_text(|| format!("{finished} of {total} trials"));
        // Returning false stops the experiment.
        !interrupted.load(Ordering::Relaxed)
    });
    results.map_err(|error| match error {
        RunError::Interrupted => CliError::Interrupted,
        error => CliError::Experiment(error),
    })
}

/// Prints the plot, a table with a row for each case, and a command that opens a worst trial.
fn write_text_report(
    name_with_options: &str,
    experiment: &Experiment,
    results: &Results,
    out: &mut impl Write,
) -> io::Result<()> {
    let is_coloured =
        io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let columns = super::run::terminal_columns().map_or(80, usize::from);
    let unit = experiment.measure.unit();
    writeln!(out, "{}\n", experiment.title)?;
    writeln!(out, "{}", plot::render_plot(results, unit, columns, is_coloured))?;

    let mut header = experiment.axes.clone();
    header.extend(["median", "mean", "worst", "worst trial"].map(str::to_owned));
    let mut rows = vec![header];
    for (case, result) in experiment.cases.iter().zip(&results.cases) {
        rows.push(format_summary_row(case, result));
    }
    write_summary_table(&rows, is_coloured, out)?;

    // The last cell of the table names the worst trial of the last case.
    let worst_trial = rows.last().and_then(|row| row.last()).map_or("", String::as_str);
    writeln!(
        out,
        "\nraft-play experiment {name_with_options} --open {} shows this trial on the screen.",
        quote_for_shell(worst_trial)
    )
}

/// Returns the table cells of a case: its values, the median, the mean, the worst result and the
/// name of the worst trial, e.g. `150-155`, `287`, `> 512`, `> 10000`, `150-155/17`.
fn format_summary_row(case: &Case, result: &CaseResult) -> Vec<String> {
    // The true value of a trial that reached its time limit is higher than the measured one, so a
    // statistic that depends on such a trial is only a lower bound.
    let format_statistic = |value: f64, is_lower_bound: bool| {
        let prefix = if is_lower_bound { "> " } else { "" };
        format!("{prefix}{}", format_short_number(value))
    };
    let worst = result.worst();
    let incomplete_trials = result.incomplete();
    let is_median_unknown = incomplete_trials * 2 >= result.samples().len();

    let mut row = case.values.clone();
    row.extend([
        format_statistic(result.median(), is_median_unknown),
        format_statistic(result.mean(), incomplete_trials > 0),
        format_statistic(worst.value, !worst.is_complete),
        format!("{}/{}", case.name(), worst.seed),
    ]);
    row
}

/// Prints right-aligned columns. `rows[0]` is the header, and each other row starts with the letter
/// of its curve in the plot.
fn write_summary_table(rows: &[Vec<String>], is_coloured: bool, out: &mut impl Write) -> io::Result<()> {
    let column_width = |column: usize| {
        let cell_widths = rows.iter().map(|row| row[column].chars().count());
        cell_widths.max().unwrap_or_default()
    };
    let widths: Vec<usize> = (0..rows[0].len()).map(column_width).collect();

    for (row_index, row) in rows.iter().enumerate() {
        if row_index == 0 {
            write!(out, " ")?;
        } else {
            let case_index = row_index - 1;
            let style = plot::curve_style(case_index, is_coloured);
            write!(out, "{style}{}{style:#}", plot::curve_letter(case_index))?;
        }

        for (cell, width) in row.iter().zip(&widths) {
            write!(out, "  {cell:>width$}")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn write_json_report(experiment: &Experiment, results: &Results, out: &mut impl Write) -> io::Result<()> {
    let cases = experiment.cases.iter().zip(&results.cases);
    let rows = cases
        .map(|(case, result)| ExperimentRow::summarize_case(experiment, case, result))
        .collect();
    serde_json::to_writer(&mut *out, &ExperimentReport { rows })?;
    writeln!(out)
}

/// The JSON output.
#[derive(Serialize)]
struct ExperimentReport {
    rows: Vec<ExperimentRow>,
}

/// The summary of one case: the fields of a JSON object, in output order.
struct ExperimentRow(Vec<(String, Value)>);

impl Serialize for ExperimentRow {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl ExperimentRow {
    fn summarize_case(experiment: &Experiment, case: &Case, result: &CaseResult) -> Self {
        let mut fields = Vec::new();
        for (axis, value) in experiment.axes.iter().zip(&case.values) {
            fields.push((axis.clone(), json!(value)));
        }

        // The name of a statistic ends with its unit, e.g. `median_ms`.
        let unit = experiment.measure.unit();
        let worst = result.worst();
        let statistics = [
            ("median", result.median()),
            ("mean", result.mean()),
            ("worst", worst.value),
        ];
        for (name, value) in statistics {
            fields.push((format!("{name}_{unit}"), json!(round_to_three_decimals(value))));
        }

        fields.push(("worst_seed".to_owned(), json!(worst.seed)));
        fields.push(("trials".to_owned(), json!(result.samples().len())));
        fields.push(("reached_limit".to_owned(), json!(result.incomplete())));
        Self(fields)
    }
}

/// Returns a CSV table with a row for each trial. The column `cumulative_percent` is the share of
/// the case's trials up to this row, which is the height of the curve.
fn format_trials_as_csv(experiment: &Experiment, results: &Results) -> Result<String, CliError> {
    let mut table = csv::Writer::from_writer(Vec::new());
    let unit = experiment.measure.unit();
    let axis_names = experiment.axes.iter().map(String::as_str);
    let header = axis_names.chain(["seed", unit, "cumulative_percent", "reached_limit"]);
    table.write_record(header).map_err(io::Error::from)?;

    for (case, result) in experiment.cases.iter().zip(&results.cases) {
        for (index, sample) in result.samples().iter().enumerate() {
            let cumulative_percent = percent_of_trials(index + 1, result);
            let trial_cells = [
                sample.seed.to_string(),
                round_to_three_decimals(sample.value).to_string(),
                round_to_three_decimals(cumulative_percent).to_string(),
                (!sample.is_complete).to_string(),
            ];
            let record = case.values.iter().chain(&trial_cells);
            table.write_record(record).map_err(io::Error::from)?;
        }
    }

    let bytes = table
        .into_inner()
        .map_err(|error| io::Error::other(error.to_string()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
fn percent_of_trials(trial_count: usize, result: &CaseResult) -> f64 {
    trial_count as f64 / result.samples().len() as f64 * 100.0
}

fn round_to_three_decimals(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}
