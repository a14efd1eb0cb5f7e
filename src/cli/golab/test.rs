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

use raft_play_labs::__private::golab::run::GoTestOutcome;
use raft_play_labs::__private::golab::{CompiledGoLab, GoLabError};

use super::super::Format;
use super::super::progress::ProgressLine;
use super::super::values::{self, Seeds};
use super::report::{GoLabReport, GoTestTally, STOPPED_MAX};
use super::{GoFieldNameHints, tests};
use crate::error::CliError;
use crate::words::counted;

#[derive(Clone, Debug, clap::Args)]
pub(crate) struct TestArgs {
    /// The folder of your lab, or that of a later lab's package
    pub(super) folder: PathBuf,
    /// Only the tests that match, as for `go test -run`
    #[arg(long, value_name = "PATTERN", default_value = ".", hide_default_value = true)]
    run: String,
    /// The seeds, without B. `1..` goes on until a run fails
    #[arg(long, value_name = "A..B", default_value = "1..11", value_parser = values::seeds)]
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

/// The state that the threads share.
struct SharedGoTestWork<Jobs> {
    /// Seeds, and positions of tests.
    jobs: Jobs,
    tallies: Vec<GoTestTally>,
    progress: ProgressLine,
}

impl<Jobs> SharedGoTestWork<Jobs> {
    fn total(&self, count: impl Fn(&GoTestTally) -> usize) -> usize {
        self.tallies.iter().map(count).sum()
    }
}

pub(super) fn test(
    lab: &CompiledGoLab<'_>,
    args: &TestArgs,
    interrupted: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    const LOCK: &str = "no thread panics with it";
    let names = tests(lab, &args.run)?;
    let probe = match lab.probe(&args.hints.map, false) {
        Err(problem) if !args.hints.map.is_empty() => return Err(problem.into()),
        probe => probe.ok(),
    };
    let (first, end) = args
        .seed
        .map_or((args.seeds.first, args.seeds.end), |seed| (seed, Some(seed + 1)));
    let work = Mutex::new(SharedGoTestWork {
        jobs: (first..end.unwrap_or(u64::MAX))
            .flat_map(|seed| (0..names.len()).map(move |test| (seed, test))),
        tallies: names.iter().map(|_| GoTestTally::default()).collect(),
        progress: ProgressLine::new(true),
    });
    let next = || {
        let SharedGoTestWork { jobs, tallies, .. } = &mut *work.lock().expect(LOCK);
        let is_open = |tally: &GoTestTally| tally.stopped < STOPPED_MAX;
        let is_found = end.is_none() && tallies.iter().any(|tally| tally.failed() > 0);
        let goes_on = !is_found && tallies.iter().any(is_open) && !interrupted.load(Ordering::Relaxed);
        goes_on
            .then(|| jobs.find(|(_, test)| is_open(&tallies[*test])))
            .flatten()
    };
    let worker = || -> Result<(), GoLabError> {
        while let Some((seed, test)) = next() {
            let run = lab.test(&names[test], seed, probe.as_ref())?;
            // Ctrl-C also ends the process, which looks like a failure. The flag is set soon after.
            if run.end == GoTestOutcome::Interrupted || interrupted.load(Ordering::Relaxed) {
                break;
            }
            let mut work = work.lock().expect(LOCK);
            work.tallies[test].add(seed, &run);
            let (runs, failed) = (work.total(|tally| tally.runs), work.total(GoTestTally::failed));
            work.progress
                .show(|| format!("seed {seed}: {runs} runs, {failed} failed"));
        }
        Ok(())
    };
    let threads = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(worker)).collect();
        workers
            .into_iter()
            .try_for_each(|worker| worker.join().expect(LOCK))
    })?;
    let work = work.into_inner().expect(LOCK);
    let (runs, failed, real) = (
        work.total(|tally| tally.runs),
        work.total(GoTestTally::failed),
        work.progress.elapsed(),
    );
    drop(work.progress);
    let unchecked = match &probe {
        Some(probe) => probe.unchecked.clone(),
        None if lab.is_raft() => vec!["Figure 2. `raft-play golab build` says why".to_owned()],
        None => vec!["Figure 2, because this package is no Raft".to_owned()],
    };
    let tests = names
        .iter()
        .zip(&work.tallies)
        .filter(|(_, tally)| tally.runs > 0);
    let report = GoLabReport {
        folder: &args.folder,
        hints: &args.hints,
        unchecked,
        tests: tests.collect(),
    };
    if args.format == Format::Json {
        report.write_json(out)?;
    } else {
        report.write_text(out)?;
        let simulated: Duration = work.tallies.iter().map(|tally| tally.simulated).sum();
        let (simulated, real) = (simulated.as_secs(), real.as_secs_f64());
        writeln!(
            out,
            "{failed} of {} failed. {simulated} simulated seconds took {real:.1} s.",
            counted(runs, "run")
        )?;
    }
    match failed {
        _ if interrupted.load(Ordering::Relaxed) => Err(CliError::Interrupted),
        0 => Ok(ExitCode::SUCCESS),
        _ => Ok(ExitCode::FAILURE),
    }
}
