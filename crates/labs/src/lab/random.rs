//! Tests a student's program with random faults, in the stages that need all of Raft.

use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use raft_play_files::save::script::Script;
use raft_server::machine::KeyValue;
use raft_simulator::check::Property;
use raft_simulator::fuzz::{Broken, Campaign, Failure, Moment, Options, Plan, Run, shrink};
use raft_simulator::playground::WrongStep;

use super::situation::{FailedRun, describe_property_rule};
use crate::programs::Programs;
use crate::programs::open_files::raise_file_limit_and_fit_clusters;

/// The rule to show for a failure that violates no guarantee, such as a lack of progress.
pub const LIVENESS_RULE: &str = "§5.2, §5.3: while a majority of the servers is up and connected, they elect a \
    leader, commit commands, and get the same log.";

/// Numbers of servers to test with. Some mistakes show only with three, and others only with five.
/// For example, counting a vote twice makes no difference with three servers.
pub(crate) const CLUSTER_SIZES: [u64; 2] = [3, 5];
/// Virtual time of a run.
const RUN_LENGTH: Duration = Duration::from_secs(10);
/// Real time allowed for shrinking a failed run.
const SHRINK_TIMEOUT: Duration = Duration::from_secs(10);

/// Tests the programs in `run_count` runs with random faults, split evenly among the cluster sizes.
/// Returns the first failed run, shrunk as far as possible.
pub fn fuzz_for_shrunk_failed_run(
    programs: &Programs,
    first_seed: u64,
    run_count: u64,
    interrupted: &AtomicBool,
) -> Option<FailedRun> {
    let runs_per_size = run_count / CLUSTER_SIZES.len() as u64;
    let seeds = first_seed..first_seed + runs_per_size;
    CLUSTER_SIZES
        .into_iter()
        .find_map(|nodes| find_and_shrink_failed_run(programs, nodes, seeds.clone(), interrupted))
}

/// Returns the fuzzer's options for a cluster of `nodes` servers that run the programs.
pub fn build_fuzz_options(programs: &Programs, nodes: u64) -> Options {
    Options {
        nodes: Some(nodes),
        length: RUN_LENGTH,
        programs: Some(Arc::new(programs.clone())),
        ..Options::default()
    }
}

/// Fuzzes a cluster of `nodes` servers with each seed, and shrinks the first run that fails.
fn find_and_shrink_failed_run(
    programs: &Programs,
    nodes: u64,
    seeds: Range<u64>,
    interrupted: &AtomicBool,
) -> Option<FailedRun> {
    let cpu_count = thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
    let campaign = Campaign {
        first: seeds.start,
        end: Some(seeds.end),
        options: build_fuzz_options(programs, nodes),
        threads: raise_file_limit_and_fit_clusters(cpu_count, nodes),
        // No determinism check: it continues runs from saves, and a save can't contain programs.
        watch_every: 0,
    };
    let run = run_until_failure(&campaign, interrupted)?;

    let shrink_start = Instant::now();
    let should_continue = || shrink_start.elapsed() < SHRINK_TIMEOUT && !interrupted.load(Ordering::Relaxed);
    let Some(shrunk) = shrink::<KeyValue>(&run, &campaign.options, &should_continue) else {
        // The run can't be shrunk, so report all of it.
        return Some(build_failed_run(
            run.plan,
            run.end,
            &run.failure?,
            run.wrong_steps,
        ));
    };

    // `commands` includes the recovery phase, which the shrunk plan lacks.
    let plan = Plan {
        commands: shrunk.commands(),
        ..shrunk.plan
    };
    Some(build_failed_run(
        plan,
        shrunk.end,
        &shrunk.failure,
        shrunk.wrong_steps,
    ))
}

/// Runs the campaign until a run fails or the user interrupts. Returns the failed run with the
/// lowest seed.
fn run_until_failure(campaign: &Campaign, interrupted: &AtomicBool) -> Option<Run> {
    let mut failed_run: Option<Run> = None;
    campaign.run::<KeyValue>(|run| {
        // Runs finish in any order, and those in progress still arrive after a `Break`.
        let has_lowest_seed = failed_run
            .as_ref()
            .is_none_or(|failed_run| run.plan.seed < failed_run.plan.seed);
        if run.failure.is_some() && has_lowest_seed {
            failed_run = Some(run);
        }

        if failed_run.is_some() || interrupted.load(Ordering::Relaxed) {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    failed_run
}

/// Converts a failure that the fuzzer found to a report, with a script that stops at `end`.
fn build_failed_run(plan: Plan, end: Moment, failure: &Failure, wrong_steps: Vec<WrongStep>) -> FailedRun {
    let rule = match failure.broken {
        Broken::Property(property) => Some(describe_property_rule(property)),
        Broken::WrongStep(rule) => Some(format!("{}: {}.", rule.section(), rule.sentence())),
        _ => None,
    };
    FailedRun {
        is_protocol_error: failure.broken == Broken::Property(Property::ProgramAnswers),
        description: format!("{} (at {} s, seed {})", failure.detail, failure.at, plan.seed),
        wrong_steps,
        rule,
        nodes: plan.nodes,
        seed: plan.seed,
        script: Script {
            until: Some(end.at),
            after: Some(end.after),
            commands: plan.commands,
            ..Script::default()
        },
    }
}
