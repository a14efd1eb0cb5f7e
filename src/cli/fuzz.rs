//! `raft-play fuzz`: runs many clusters with random faults, until a check fails.

pub(in crate::cli) mod failure;
mod mutants;

use std::io::{self, Write};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use raft_consensus::{Rule, RuleSet};
use raft_play_labs::programs::observed::{check_no_spawn_error, is_for_labrpc};
use raft_play_labs::programs::open_files::raise_file_limit_and_fit_clusters;
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel};
use raft_play_system::signals;
use raft_play_system::signals::Signal;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::fuzz::{Campaign, Counter, Coverage, Options, Run, Workload};
use raft_simulator::playground::{MachineVtable, ProgramSource, StateMachineCheckCounts};

use super::progress::ProgressLine;
use super::values::{self, Seeds};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play fuzz                                a minute, on all cores
  raft-play fuzz --seeds 1..100000
  raft-play fuzz --seed 17 --nodes 5            repeat one seed
  raft-play fuzz --break up-to-date-check       test if this bug is caught
  raft-play fuzz --mutants                      break each rule in turn
  raft-play fuzz --program \"python3 raft.py\"    test your own Raft, see docs/PROTOCOL.md

Exit codes:
  0    No guarantee was violated.
  1    A guarantee was violated, or the runs had too little activity for a useful test.
  2    The arguments are invalid.
  130  You pressed Ctrl-C.";

/// Options for fuzzing.
#[derive(Clone, Debug, clap::Args)]
pub struct FuzzArgs {
    /// Run one seed
    #[arg(long, value_name = "S", conflicts_with_all = ["seeds", "time"])]
    pub seed: Option<u64>,
    /// Run the seeds from A to B, excluding B. `A..` runs without end [default: 1..]
    #[arg(long, value_name = "A..B", value_parser = values::parse_seed_range)]
    pub seeds: Option<Seeds>,
    /// Wall-clock time limit, such as 60s or 10m [default: 60s if the range of seeds is open-ended]
    #[arg(long, value_name = "TIME", value_parser = values::parse_duration)]
    pub time: Option<Duration>,
    /// Number of servers, 1 to 25 [default: depends on the seed]
    #[arg(long, short, value_name = "N", value_parser = values::parse_node_count)]
    pub nodes: Option<u64>,
    /// Test your own program on all servers, or on one: "3=./mine" for S3. Can be repeated. There
    /// are 3 servers, unless you choose another number
    #[arg(long = "program", value_name = "COMMAND", conflicts_with = "mutants", value_parser = NamedProgram::parse)]
    pub programs: Vec<NamedProgram>,
    /// Break a rule of Raft in every run. Can be repeated
    #[arg(long = "break", value_name = "RULE", value_parser = values::rule_parser(), hide_possible_values = true)]
    pub rules: Vec<Rule>,
    /// Approximate simulated time of each run
    #[arg(long = "for", value_name = "TIME", default_value = "20s", value_parser = values::parse_duration)]
    pub duration: Duration,
    /// Number of threads [default: number of cores]
    #[arg(long, value_name = "N")]
    pub threads: Option<NonZeroUsize>,
    /// Run every Nth seed twice, and check that the runs match; 0 for never
    #[arg(long, value_name = "N", default_value_t = 500)]
    pub twice_every: u64,
    /// Time limit for finding a shorter run with the same failure
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = values::parse_duration)]
    pub shrink: Duration,
    /// Break each rule in turn, and measure how soon the checks notice
    #[arg(long, conflicts_with_all = ["seed", "seeds", "time", "rules", "keep_going"])]
    pub mutants: bool,
    /// Folder for failed runs
    #[arg(long, value_name = "DIR", default_value = "fuzz-failures")]
    pub out: PathBuf,
    /// Continue after a failure
    #[arg(long)]
    pub keep_going: bool,
}

impl FuzzArgs {
    /// Default simulated time of a run.
    const DEFAULT_RUN_DURATION: Duration = Duration::from_secs(20);
}

/// Wall-clock time limit if the user limits neither the seeds nor the time.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(60);
/// Maximum number of failures that are shrunk.
const SHRUNK_FAILURES_MAX: usize = 3;
/// Default number of servers when the user's programs are tested.
const DEFAULT_PROGRAM_NODES: u64 = 3;
/// Exit code after Ctrl-C: 128 plus the number of the signal, as in shells.
const EXIT_INTERRUPTED: u8 = 130;
/// Lower bound for a divisor, so that a rate never divides by zero.
const DIVISOR_MIN: f64 = 1e-9;

/// Runs the seeds, and reports the failures. The first Ctrl-C stops the runs and prints the
/// results. The second one ends the user's programs, and exits at once.
pub(super) fn run_fuzz_command<M: Workload>(
    vtable: &'static MachineVtable,
    args: &FuzzArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    reject_rule_parts_with_programs(args)?;

    let interrupted = Arc::new(AtomicBool::new(false));
    let aborted = Arc::new(AtomicBool::new(false));
    let programs = prepare_programs(args, &aborted)?;
    let campaign = build_campaign(vtable, args, programs.clone().into_source());
    if args.mutants {
        return mutants::run_mutation_tests(&campaign, out);
    }
    let has_programs = campaign.options.programs.is_some();
    install_signal_handler(&interrupted, &aborted, has_programs)?;

    // Search for failures.
    let mut tally = run_campaign::<M>(vtable, args, &campaign, &programs, &interrupted, &aborted);
    check_no_spawn_error(&programs)?;
    if aborted.load(Ordering::Relaxed) {
        return Ok(ExitCode::from(EXIT_INTERRUPTED));
    }
    tally.failed_runs.sort_by_key(|run| run.plan.seed);

    // The summary is printed last, but rendered here, so that its rates exclude the shrinking.
    let rare_counters = find_too_rare_counters(args, &tally);
    let mut summary = Vec::new();
    print_summary(&tally, &rare_counters, has_programs, &mut summary)?;

    // Report every failure, but shrink only the first few.
    let is_interrupted = interrupted.load(Ordering::Relaxed);
    for (index, run) in tally.failed_runs.iter().enumerate() {
        let shrink_time = if index < SHRUNK_FAILURES_MAX && !is_interrupted {
            args.shrink
        } else {
            Duration::ZERO
        };
        let commands =
            failure::report_failure::<M>(vtable, args, &campaign.options, run, shrink_time, &aborted, out)?;
        if let Some(remark) = raft_play_labs::golab::network::remark_if_possible_in_labrpc(&commands)
            && is_for_labrpc(&programs)
        {
            writeln!(out, "  {remark}")?;
        }
        if aborted.load(Ordering::Relaxed) {
            return Ok(ExitCode::from(EXIT_INTERRUPTED));
        }
    }
    out.write_all(&summary)?;

    if is_interrupted {
        writeln!(out, "Ctrl-C ended the run")?;
        return Ok(ExitCode::from(EXIT_INTERRUPTED));
    }
    let has_passed = tally.failed_runs.is_empty() && rare_counters.is_empty() && !tally.has_tested_nothing();
    Ok(if has_passed {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Fails if `--break` names only a part of a rule, and `--program` is used as well.
fn reject_rule_parts_with_programs(args: &FuzzArgs) -> Result<(), CliError> {
    let rule_part = args.rules.iter().find(|rule| rule.part_of().is_some());
    if let Some(part) = rule_part
        && !args.programs.is_empty()
    {
        return Err(CliError::Usage(format!(
            "a run without `{part}` begins from a save, which can't contain programs. Leave out --program"
        )));
    }
    Ok(())
}

/// Runs seeds and shows the progress, until the seeds or the time run out, a signal arrives, or a
/// run fails without `--keep-going`.
fn run_campaign<M: Workload>(
    vtable: &'static MachineVtable,
    args: &FuzzArgs,
    campaign: &Campaign,
    programs: &Programs,
    interrupted: &AtomicBool,
    aborted: &AtomicBool,
) -> FuzzTally {
    let time_limit = choose_time_limit(args);
    let mut tally = FuzzTally::new(vtable);
    let mut progress = ProgressLine::new(true);

    campaign.run::<M>(|run| {
        // Don't count a run whose programs were killed or could not start: they are not at fault.
        if aborted.load(Ordering::Relaxed) || check_no_spawn_error(programs).is_err() {
            return ControlFlow::Break(());
        }
        tally.add_run(run);
        progress.update_text(|| format_progress(&tally, campaign, time_limit));

        let stops_at_failure = !tally.failed_runs.is_empty() && !args.keep_going;
        let is_out_of_time = time_limit.is_some_and(|limit| tally.started_at.elapsed() >= limit);
        if stops_at_failure || interrupted.load(Ordering::Relaxed) || is_out_of_time {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    tally
}

/// Returns the kinds of events that occurred too rarely for a useful test. The expected rates only
/// apply to the default setup, so any other setup returns none.
fn find_too_rare_counters(args: &FuzzArgs, tally: &FuzzTally) -> Vec<Counter> {
    let is_default_setup = args.rules.is_empty()
        && args.programs.is_empty()
        && !tally.machine_vtable.is_custom_machine()
        && args.nodes.is_none()
        && args.duration >= FuzzArgs::DEFAULT_RUN_DURATION;
    if !is_default_setup {
        return Vec::new();
    }
    tally.coverage.below_floor(tally.seed_count)
}

/// Sets `interrupted` on the first Ctrl-C, which lets the current runs finish.
///
/// A second Ctrl-C or a SIGTERM sets `aborted`. That ends the user's programs, which could
/// otherwise run forever. Without programs, it exits the process.
fn install_signal_handler(
    interrupted: &Arc<AtomicBool>,
    aborted: &Arc<AtomicBool>,
    has_programs: bool,
) -> io::Result<()> {
    let interrupted = Arc::clone(interrupted);
    let aborted = Arc::clone(aborted);
    signals::listen(Signal::STOPPING, move |signal| {
        let was_interrupted = interrupted.swap(true, Ordering::Relaxed);
        let is_first_ctrl_c = !was_interrupted && signal == Signal::Interrupt;

        if is_first_ctrl_c {
            if has_programs {
                let notice = "The current runs are completed first. Ctrl-C again ends them at once.";
                // The message is lost if standard error is closed.
                let _ = writeln!(io::stderr(), "\n{notice}");
            }
        } else if has_programs {
            aborted.store(true, Ordering::Relaxed);
        } else {
            Signal::Interrupt.exit();
        }
    })
}

/// Returns the user's programs, after checking that they can start. Only `aborted` ends them,
/// because the runs in progress still finish after the first Ctrl-C.
fn prepare_programs(args: &FuzzArgs, aborted: &Arc<AtomicBool>) -> Result<Programs, CliError> {
    let programs = Programs::new(args.programs.clone(), TimeTravel::Impossible, Arc::clone(aborted));

    let node_count = args.nodes.unwrap_or(DEFAULT_PROGRAM_NODES);
    let trial_processes = programs.start(node_count).map_err(CliError::Usage)?;
    drop(trial_processes);

    Ok(programs)
}

/// Returns the number of threads. Uses fewer than requested, with a warning, if the user's programs
/// would exceed the limit of open files.
fn choose_thread_count(args: &FuzzArgs) -> NonZeroUsize {
    let requested = args
        .threads
        .unwrap_or_else(|| thread::available_parallelism().unwrap_or(NonZeroUsize::MIN));
    if args.programs.is_empty() {
        return requested;
    }

    let allowed = raise_file_limit_and_fit_clusters(requested, args.nodes.unwrap_or(DEFAULT_PROGRAM_NODES));
    if allowed < requested {
        super::print_warning(&format!(
            "the limit of open files (ulimit -n) allows only {allowed} of {requested} threads"
        ));
    }
    allowed
}

/// Converts the command line into the fuzzer's settings: seeds, cluster, rules and threads.
fn build_campaign(
    vtable: &MachineVtable,
    args: &FuzzArgs,
    programs: Option<Arc<dyn ProgramSource>>,
) -> Campaign {
    let seeds = match (args.seed, args.seeds) {
        (Some(seed), _) => Seeds {
            first: seed,
            end: seed.checked_add(1),
        },
        (None, Some(seeds)) => seeds,
        (None, None) => Seeds { first: 1, end: None },
    };

    let mut rules = RuleSet::sound();
    for &rule in &args.rules {
        rules = rules.without(rule);
    }

    let nodes = if programs.is_some() {
        Some(args.nodes.unwrap_or(DEFAULT_PROGRAM_NODES))
    } else {
        args.nodes
    };

    // The determinism check continues from saves, which can't contain programs. It would also fail
    // for a correct custom state machine whose snapshots have no fixed order.
    let can_check_determinism = args.programs.is_empty() && !vtable.is_custom_machine();

    Campaign {
        first: seeds.first,
        end: seeds.end,
        options: Options {
            nodes,
            rules,
            length: args.duration,
            programs,
        },
        threads: choose_thread_count(args),
        watch_every: if can_check_determinism {
            args.twice_every
        } else {
            0
        },
    }
}

/// Returns the wall-clock time limit. Without `--time`, only an endless range of seeds has one.
fn choose_time_limit(args: &FuzzArgs) -> Option<Duration> {
    if args.time.is_some() {
        return args.time;
    }

    let has_endless_seeds = args.seed.is_none() && args.seeds.is_none_or(|seeds| seeds.end.is_none());
    has_endless_seeds.then_some(DEFAULT_TIME_LIMIT)
}

/// The totals of all runs so far.
struct FuzzTally {
    machine_vtable: &'static MachineVtable,
    started_at: Instant,
    seed_count: u64,
    simulated_time: Duration,
    delivered_messages: u64,
    coverage: Coverage,
    failed_runs: Vec<Run>,
}

impl FuzzTally {
    fn new(vtable: &'static MachineVtable) -> Self {
        Self {
            machine_vtable: vtable,
            started_at: Instant::now(),
            seed_count: 0,
            simulated_time: Duration::ZERO,
            delivered_messages: 0,
            coverage: Coverage::default(),
            failed_runs: Vec::new(),
        }
    }

    fn add_run(&mut self, run: Run) {
        self.seed_count += 1;
        self.simulated_time += Duration::from_nanos(run.end.at.nanos());
        self.delivered_messages += run.delivered;
        self.coverage.add(&run.coverage);
        if run.failure.is_some() {
            self.failed_runs.push(run);
        }
    }

    /// True if no command has reached the user's state machine.
    fn has_tested_nothing(&self) -> bool {
        self.machine_vtable.is_custom_machine() && self.coverage.state_machine_checks().commands == 0
    }

    #[expect(clippy::cast_precision_loss, reason = "the rate is only displayed")]
    fn seeds_per_minute(&self) -> f64 {
        self.seed_count as f64 / self.elapsed_minutes()
    }

    fn simulated_hours(&self) -> f64 {
        self.simulated_time.as_secs_f64() / 3_600.0
    }

    fn simulated_hours_per_minute(&self) -> f64 {
        self.simulated_hours() / self.elapsed_minutes()
    }

    /// Returns the wall-clock time since the start. Never zero, because rates divide by it.
    fn elapsed_minutes(&self) -> f64 {
        (self.started_at.elapsed().as_secs_f64() / 60.0).max(DIVISOR_MIN)
    }
}

/// Returns e.g. `[#####---------------] 250 seeds, 1000 per minute, 1830 elections`.
#[expect(clippy::cast_precision_loss, reason = "the fraction is only displayed")]
fn format_progress(tally: &FuzzTally, campaign: &Campaign, time_limit: Option<Duration>) -> String {
    // The bar follows the limit that is closer: the last seed, or the time.
    let seed_fraction = campaign.end.map_or(0.0, |end| {
        let total_seeds = end.saturating_sub(campaign.first).max(1);
        tally.seed_count as f64 / total_seeds as f64
    });
    let time_fraction = time_limit.map_or(0.0, |limit| {
        tally.started_at.elapsed().as_secs_f64() / limit.as_secs_f64().max(DIVISOR_MIN)
    });
    let fraction_done = seed_fraction.max(time_fraction).min(1.0);

    format!(
        "{} {} seeds, {:.0} per minute, {} elections",
        format_progress_bar(fraction_done),
        tally.seed_count,
        tally.seeds_per_minute(),
        tally.coverage.of(Counter::Elections),
    )
}

/// Returns e.g. `[#####---------------]` for 0.25.
fn format_progress_bar(fraction_done: f64) -> String {
    const WIDTH: usize = 20;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss,
        reason = "the result is between 0 and 20"
    )]
    let filled = (fraction_done * WIDTH as f64) as usize;
    format!(
        "[{}{}]",
        "#".repeat(filled),
        "-".repeat(WIDTH.saturating_sub(filled))
    )
}

/// Prints the coverage, the throughput, and the verdict, e.g. `2 runs failed`.
fn print_summary(
    tally: &FuzzTally,
    rare_counters: &[Counter],
    has_programs: bool,
    out: &mut impl Write,
) -> io::Result<()> {
    // The counters are about Raft. They say nothing about a user's state machine.
    let is_custom_machine = tally.machine_vtable.is_custom_machine();
    if !is_custom_machine {
        print_coverage(tally, rare_counters, out)?;
    }

    writeln!(
        out,
        "{} seeds in {:.1} s ({:.0} per minute), {:.2} simulated hours ({:.1} per minute), {} messages delivered",
        tally.seed_count,
        tally.started_at.elapsed().as_secs_f64(),
        tally.seeds_per_minute(),
        tally.simulated_hours(),
        tally.simulated_hours_per_minute(),
        tally.delivered_messages,
    )?;

    match tally.failed_runs.len() {
        0 if has_programs => writeln!(
            out,
            "no guarantee was violated, and no server broke a rule of Figure 2"
        ),
        0 if tally.has_tested_nothing() => writeln!(
            out,
            "nothing was tested, because no command reached `apply`. Try more --seeds, and a longer --for"
        ),
        0 => {
            if is_custom_machine {
                print_state_machine_checks(tally.coverage.state_machine_checks(), out)?;
            }
            writeln!(out, "no guarantee was violated")
        }
        count => writeln!(out, "{} failed", format_count(count, "run", "runs")),
    }
}

/// Prints how often each kind of event occurred, which shows what a pass has covered. After a
/// failure, prints only the kinds that were too rare.
fn print_coverage(tally: &FuzzTally, rare_counters: &[Counter], out: &mut impl Write) -> io::Result<()> {
    let has_passed = tally.failed_runs.is_empty();
    for &counter in Counter::ALL {
        let count = tally.coverage.of(counter);
        let name = counter.word();
        if rare_counters.contains(&counter) {
            let warning = "too few: the fuzzer rarely tests this case. This is not a fault of Raft";
            writeln!(out, "{count:>12}  {name}   {warning}")?;
        } else if has_passed && count > 0 {
            writeln!(out, "{count:>12}  {name}")?;
        }
    }
    Ok(())
}

/// Prints what was checked in the user's state machine, and what was not.
fn print_state_machine_checks(counts: StateMachineCheckCounts, out: &mut impl Write) -> io::Result<()> {
    let StateMachineCheckCounts {
        commands,
        states,
        snapshots,
        restarts,
    } = counts;
    writeln!(
        out,
        "{commands:>12}  commands reached `apply`, and all copies gave the same answer"
    )?;
    writeln!(
        out,
        "{states:>12}  states were equal in all copies, and passed `check_invariant`"
    )?;

    match snapshots {
        0 => writeln!(out, "not checked: snapshots, because the state machine took none")?,
        _ => writeln!(out, "{snapshots:>12}  snapshots restored the same state")?,
    }
    writeln!(
        out,
        "not checked: fields in a `Cache`, or that `contents` leaves out, unless they change an answer \
         or another field"
    )?;

    match restarts {
        0 => writeln!(
            out,
            "not checked: restarts from a disk. Only a state machine with its own files needs that"
        ),
        _ => writeln!(
            out,
            "{restarts:>12}  restarts from the state machine's disk gave the same state"
        ),
    }
}

/// Returns the command line that repeats a seed, e.g. `raft-play fuzz --seed 17 --nodes 5`.
fn format_rerun_command(vtable: &MachineVtable, args: &FuzzArgs, options: &Options, seed: u64) -> String {
    // Each option brings its leading space.
    let mut parts = vec![format!("{} fuzz --seed {seed}", vtable.program)];
    if let Some(programs) = &options.programs {
        parts.push(programs.options());
    }
    if let Some(nodes) = args.nodes {
        parts.push(format!(" --nodes {nodes}"));
    }
    for rule in options.rules.broken() {
        parts.push(format!(" --break {rule}"));
    }
    if args.duration != FuzzArgs::DEFAULT_RUN_DURATION {
        parts.push(format!(" --for {}us", args.duration.as_micros()));
    }
    if args.twice_every == 1 {
        parts.push(" --twice-every 1".to_owned());
    }
    parts.concat()
}
