//! `raft-play golab test`: each test with each seed, on all cores.

#![expect(
    clippy::disallowed_types,
    reason = "all threads take their runs from one list"
)]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use serde_json::json;

use super::super::Format;
use super::super::progress::ProgressLine;
use super::super::values::{self, Seeds};
use super::{show_command, tests};
use crate::error::CliError;
use crate::golab::run::{End, Ran};
use crate::golab::{Hints, Lab, failure};
use crate::types::VirtualTime;
use crate::words::counted;

/// After this many runs that were stopped at a limit, a test gets no more seeds. Each takes long.
const STOPPED_MAX: usize = 2;
/// Maximum number of seeds that the text lists for a kind of failure.
const LISTED_MAX: usize = 10;

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct TestArgs {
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
    hints: Hints,
    /// Text, or one JSON object for each test
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

/// The runs of a test.
#[derive(Default)]
struct Tally {
    runs: usize,
    stopped: usize,
    simulated: Duration,
    failures: Findings,
    /// The broken rules of runs that have passed.
    warnings: Findings,
}

/// The finding of each seed, for each kind.
#[derive(Default)]
struct Findings(BTreeMap<String, BTreeMap<u64, Finding>>);

struct Finding {
    sentence: String,
    details: Vec<String>,
    /// The first rule that a failed run has broken.
    rule: Option<String>,
}

/// The findings of one kind.
struct Kind<'a> {
    name: &'a str,
    /// The finding of the first seed.
    first: &'a Finding,
    seeds: Vec<u64>,
}

impl Findings {
    fn add(&mut self, kind: String, seed: u64, finding: Finding) {
        self.0.entry(kind).or_default().insert(seed, finding);
    }

    /// Returns the most frequent kind first.
    fn kinds(&self) -> Vec<Kind<'_>> {
        let kinds = self.0.iter().filter_map(|(name, seeds)| {
            Some(Kind {
                name,
                first: seeds.values().next()?,
                seeds: seeds.keys().copied().collect(),
            })
        });
        let mut kinds: Vec<_> = kinds.collect();
        kinds.sort_by_key(|kind| (std::cmp::Reverse(kind.seeds.len()), kind.seeds[0]));
        kinds
    }
}

impl Tally {
    fn add(&mut self, seed: u64, ran: &Ran) {
        self.runs += 1;
        self.stopped += usize::from(ran.end.is_stopped());
        self.simulated += ran.output.now.since(VirtualTime::default());
        if ran.end == End::Passed {
            for (at, broken) in ran.output.broken() {
                let finding = Finding {
                    sentence: format!("At {at} s, {}.", broken.sentence),
                    details: vec![format!("{}.", broken.demand())],
                    rule: None,
                };
                self.warnings.add(broken.rule, seed, finding);
            }
        } else {
            let finding = Finding {
                sentence: failure::sentence(ran),
                details: failure::clues(ran),
                rule: ran.output.broken().next().map(|(_, broken)| broken.rule),
            };
            self.failures.add(failure::kind(&finding.sentence), seed, finding);
        }
    }

    fn failed(&self) -> usize {
        self.failures.0.values().map(BTreeMap::len).sum()
    }
}

/// The state that the threads share.
struct Work<Jobs> {
    /// Seeds, and positions of tests.
    jobs: Jobs,
    tallies: Vec<Tally>,
    progress: ProgressLine,
}

impl<Jobs> Work<Jobs> {
    fn total(&self, count: impl Fn(&Tally) -> usize) -> usize {
        self.tallies.iter().map(count).sum()
    }
}

pub(super) fn test(
    lab: &Lab<'_>,
    args: &TestArgs,
    interrupted: &AtomicBool,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    const LOCK: &str = "no thread panics with it";
    let names = tests(lab, &args.run)?;
    let probe = match lab.probe(&args.hints, false) {
        Err(problem) if !args.hints.map.is_empty() => return Err(CliError::Usage(problem)),
        probe => probe.ok(),
    };
    let (first, end) = args
        .seed
        .map_or((args.seeds.first, args.seeds.end), |seed| (seed, Some(seed + 1)));
    let work = Mutex::new(Work {
        jobs: (first..end.unwrap_or(u64::MAX))
            .flat_map(|seed| (0..names.len()).map(move |test| (seed, test))),
        tallies: names.iter().map(|_| Tally::default()).collect(),
        progress: ProgressLine::new(true),
    });
    let next = || {
        let Work { jobs, tallies, .. } = &mut *work.lock().expect(LOCK);
        let is_open = |tally: &Tally| tally.stopped < STOPPED_MAX;
        let is_found = end.is_none() && tallies.iter().any(|tally| tally.failed() > 0);
        let goes_on = !is_found && tallies.iter().any(is_open) && !interrupted.load(Ordering::Relaxed);
        goes_on
            .then(|| jobs.find(|(_, test)| is_open(&tallies[*test])))
            .flatten()
    };
    let worker = || {
        while let Some((seed, test)) = next() {
            let ran = lab.test(&names[test], seed, probe.as_ref())?;
            // Ctrl-C also ends the process, which looks like a failure. The flag is set soon after.
            if ran.end == End::Interrupted || interrupted.load(Ordering::Relaxed) {
                break;
            }
            let mut work = work.lock().expect(LOCK);
            work.tallies[test].add(seed, &ran);
            let (runs, failed) = (work.total(|tally| tally.runs), work.total(Tally::failed));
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
    })
    .map_err(CliError::Usage)?;
    let work = work.into_inner().expect(LOCK);
    let (runs, failed, real) = (
        work.total(|tally| tally.runs),
        work.total(Tally::failed),
        work.progress.elapsed(),
    );
    drop(work.progress);
    for (name, tally) in names
        .iter()
        .zip(&work.tallies)
        .filter(|(_, tally)| tally.runs > 0)
    {
        match args.format {
            Format::Text => write_text(args, name, tally, out)?,
            Format::Json => write_json(args, name, tally, out)?,
        }
    }
    if args.format == Format::Text {
        write_warnings(args, &names, &work.tallies, out)?;
        if lab.is_raft() && probe.is_none() {
            writeln!(out, "Figure 2 was not checked. `raft-play golab build` says why.")?;
        }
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

fn write_text(args: &TestArgs, name: &str, tally: &Tally, out: &mut impl Write) -> io::Result<()> {
    let seeds = counted(tally.runs, "seed");
    if tally.failed() == 0 {
        return writeln!(out, "pass  {name}, {seeds}");
    }
    let rest = if tally.stopped < STOPPED_MAX {
        ""
    } else {
        ". Later seeds were not tried"
    };
    writeln!(out, "FAIL  {name}, {} of {seeds}{rest}", tally.failed())?;
    tally
        .failures
        .kinds()
        .iter()
        .try_for_each(|kind| write_kind(args, name, kind, out))
}

/// Tells each broken rule once, with the first test that shows it, unless a failure has told it.
fn write_warnings(
    args: &TestArgs,
    names: &[String],
    tallies: &[Tally],
    out: &mut impl Write,
) -> io::Result<()> {
    let failures = tallies.iter().flat_map(|tally| tally.failures.kinds());
    let mut told: BTreeSet<&str> = failures.filter_map(|kind| kind.first.rule.as_deref()).collect();
    for (name, tally) in names.iter().zip(tallies) {
        for kind in tally.warnings.kinds() {
            let is_new = told.insert(kind.name);
            if is_new {
                writeln!(out, "warn  {name} breaks Figure 2 in runs that pass")?;
                write_kind(args, name, &kind, out)?;
            }
        }
    }
    Ok(())
}

fn write_kind(args: &TestArgs, test: &str, kind: &Kind<'_>, out: &mut impl Write) -> io::Result<()> {
    let Kind { first, seeds, .. } = kind;
    writeln!(out, "      {}", first.sentence)?;
    for line in &first.details {
        writeln!(out, "        {line}")?;
    }

    let listed: Vec<String> = seeds.iter().take(LISTED_MAX).map(u64::to_string).collect();
    let more = if seeds.len() > LISTED_MAX { ", …" } else { "" };
    writeln!(
        out,
        "        {}: {}{more}",
        counted(seeds.len(), "seed"),
        listed.join(", ")
    )?;
    writeln!(
        out,
        "        To see it: {}",
        show_command(&args.folder, test, seeds[0], &args.hints)
    )
}

fn write_json(args: &TestArgs, name: &str, tally: &Tally, out: &mut impl Write) -> io::Result<()> {
    let object = |Kind { first, seeds, .. }: Kind<'_>| {
        let show = show_command(&args.folder, name, seeds[0], &args.hints);
        json!({"message": first.sentence, "details": first.details, "seeds": seeds, "show": show})
    };
    let list = |findings: &Findings| findings.kinds().into_iter().map(object).collect::<Vec<_>>();
    let line = json!({
        "test": name,
        "passed": tally.failed() == 0,
        "runs": tally.runs,
        "simulated_seconds": tally.simulated.as_secs_f64(),
        "failures": list(&tally.failures),
        "warnings": list(&tally.warnings),
    });
    writeln!(out, "{line}")
}
