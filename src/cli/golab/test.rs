//! `raft-play golab test`: each test with each seed, on all cores.

#![expect(
    clippy::disallowed_types,
    reason = "all threads take their runs from one list"
)]

use std::io::Write;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use raft_play_labs::golab::run::{GoTestOutcome, TestRun};
use raft_play_labs::golab::{CompiledGoLab, GoFieldProbeReport, GoLabError};
use raft_simulator::explain::phrases::format_count;

use super::super::Format;
use super::super::progress::ProgressLine;
use super::super::values::{self, Seeds};
use super::report::{GoLabReport, GoTestTally};
use super::{GoFieldNameHints, find_matching_tests};
use crate::error::CliError;

#[derive(Clone, Debug, clap::Args)]
pub(crate) struct TestArgs {
    /// The folder of your lab, or that of a later lab's package
    pub(super) folder: PathBuf,
    /// Only the tests that match, as for `go test -run`
    #[arg(long, value_name = "PATTERN", default_value = ".", hide_default_value = true)]
    run: String,
    /// The seeds, without B. `1..` goes on until a run fails
    #[arg(long, value_name = "A..B", default_value = "1..11", value_parser = values::parse_seed_range)]
    seeds: Seeds,
    /// Only this seed
    #[arg(long, value_name = "N", conflicts_with = "seeds", value_parser = clap::value_parser!(u64).range(..u64::MAX))]
    seed: Option<u64>,
    #[command(flatten)]
    hints: GoFieldNameHints,
    /// Text, or one JSON object for each test
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

/// The reason why locking the shared state and joining a worker can't fail.
const NO_PANIC: &str = "no thread panics with it";

/// One run of one test.
struct GoTestJob {
    seed: u64,
    test_index: usize,
}

/// The state that the worker threads share.
struct SharedGoTestWork<Jobs> {
    jobs: Jobs,
    /// True for an open range of seeds, such as `--seeds 1..`.
    stops_at_first_failure: bool,
    /// The results so far, by test index.
    tallies: Vec<GoTestTally>,
    progress: ProgressLine,
}

impl<Jobs: Iterator<Item = GoTestJob>> SharedGoTestWork<Jobs> {
    /// Takes the next job of a test that still accepts seeds. Returns `None` if the work is over.
    fn take_next_job(&mut self, interrupted: &AtomicBool) -> Option<GoTestJob> {
        if self.stops_at_first_failure && count_failed_runs(&self.tallies) > 0 {
            return None;
        }

        // Without this check, the search below could skip through an endless range of seeds.
        let has_open_test = self.tallies.iter().any(GoTestTally::accepts_more_seeds);
        if !has_open_test || interrupted.load(Ordering::Relaxed) {
            return None;
        }
        self.jobs
            .find(|job| self.tallies[job.test_index].accepts_more_seeds())
    }

    /// Records the result of a job, and updates the progress line.
    fn record_run(&mut self, job: &GoTestJob, run: &TestRun) {
        self.tallies[job.test_index].record_run(job.seed, run);

        let runs = count_runs(&self.tallies);
        let failed_runs = count_failed_runs(&self.tallies);
        self.progress
            .update_text(|| format!("seed {}: {runs} runs, {failed_runs} failed", job.seed));
    }
}

fn count_runs(tallies: &[GoTestTally]) -> usize {
    tallies.iter().map(|tally| tally.runs).sum()
}

fn count_failed_runs(tallies: &[GoTestTally]) -> usize {
    tallies.iter().map(GoTestTally::failed_runs).sum()
}

/// Runs the selected tests with all seeds, and prints the report. After Ctrl-C, the report covers
/// the runs that have finished.
pub(super) fn run_and_report_tests(
    lab: &CompiledGoLab<'_>,
    args: &TestArgs,
    interrupted: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let test_names = find_matching_tests(lab, &args.run)?;
    // The tests can run without a probe, so its failure is an error only if the user gave `--map`.
    let probe = match lab.run_probe_to_infer_fields(&args.hints.map, false) {
        Ok(probe) => Some(probe),
        Err(problem) if !args.hints.map.is_empty() => return Err(problem.into()),
        Err(_) => None,
    };

    let (tallies, real_time) = run_tests_in_parallel(lab, args, &test_names, probe.as_ref(), interrupted)?;
    let failed_runs = count_failed_runs(&tallies);

    let disabled_checks = match &probe {
        Some(probe) => probe.unchecked.clone(),
        None if lab.is_raft() => vec!["Figure 2. `raft-play golab build` says why".to_owned()],
        None => vec!["Figure 2, because this package is no Raft".to_owned()],
    };
    let tests_with_runs = test_names
        .iter()
        .zip(&tallies)
        .filter(|(_, tally)| tally.runs > 0);
    let report = GoLabReport {
        folder: &args.folder,
        hints: &args.hints,
        disabled_checks,
        tests: tests_with_runs.collect(),
    };

    if args.format == Format::Json {
        report.write_json(out)?;
    } else {
        report.write_text(out)?;
        let simulated_time: Duration = tallies.iter().map(|tally| tally.simulated_time).sum();
        writeln!(
            out,
            "{failed_runs} of {} failed. {} simulated seconds took {:.1} s.",
            format_count(count_runs(&tallies), "run", "runs"),
            simulated_time.as_secs(),
            real_time.as_secs_f64()
        )?;
    }

    if interrupted.load(Ordering::Relaxed) {
        Err(CliError::Interrupted)
    } else if failed_runs == 0 {
        Ok(ExitCode::SUCCESS)
    } else {
        Ok(ExitCode::FAILURE)
    }
}

/// Runs each test with each seed, on one thread per core. Returns a tally for each test, and the
/// elapsed real time.
fn run_tests_in_parallel(
    lab: &CompiledGoLab<'_>,
    args: &TestArgs,
    test_names: &[String],
    probe: Option<&GoFieldProbeReport>,
    interrupted: &AtomicBool,
) -> Result<(Vec<GoTestTally>, Duration), GoLabError> {
    let (first_seed, end_seed) = match args.seed {
        Some(seed) => (seed, Some(seed + 1)),
        None => (args.seeds.first, args.seeds.end),
    };
    let seeds = first_seed..end_seed.unwrap_or(u64::MAX);
    let jobs =
        seeds.flat_map(|seed| (0..test_names.len()).map(move |test_index| GoTestJob { seed, test_index }));
    let work = Mutex::new(SharedGoTestWork {
        jobs,
        stops_at_first_failure: end_seed.is_none(),
        tallies: test_names.iter().map(|_| GoTestTally::default()).collect(),
        progress: ProgressLine::new(true),
    });

    // The lock is released when this closure returns, so it is not held while a test runs.
    let take_next_job = || work.lock().expect(NO_PANIC).take_next_job(interrupted);
    let run_jobs = || -> Result<(), GoLabError> {
        while let Some(job) = take_next_job() {
            let run = lab.run_test(&test_names[job.test_index], job.seed, probe)?;
            // Ctrl-C also ends the test's process, which must not count as a failure. The flag is
            // set only a moment later.
            if run.outcome == GoTestOutcome::Interrupted || interrupted.load(Ordering::Relaxed) {
                break;
            }
            work.lock().expect(NO_PANIC).record_run(&job, &run);
        }
        Ok(())
    };

    let thread_count = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    thread::scope(|scope| {
        let workers: Vec<_> = (0..thread_count).map(|_| scope.spawn(run_jobs)).collect();
        workers
            .into_iter()
            .try_for_each(|worker| worker.join().expect(NO_PANIC))
    })?;

    let work = work.into_inner().expect(NO_PANIC);
    Ok((work.tallies, work.progress.elapsed()))
}
