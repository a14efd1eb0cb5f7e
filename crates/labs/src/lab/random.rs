//! Runs with random faults, for stages that need all of Raft.

use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use raft_play_files::save::script::Script;
use raft_server::machine::KeyValue;
use raft_simulator::check::Property;
use raft_simulator::fuzz::{Broken, Campaign, Options, Run, shrink};

use super::situation::{FailedRun, rule_of};
use crate::programs::Programs;
use crate::programs::open_files::clusters_at_once;

/// The rule behind a failure that is not a violated guarantee.
pub const RULE: &str = "§5.2, §5.3: while a majority of the servers is up and connected, they elect a \
    leader, commit commands, and get the same log.";

/// Numbers of servers. Some mistakes need three, and others need five: if one vote counts twice, it makes
/// no difference with three servers.
pub(crate) const NODES: [u64; 2] = [3, 5];
/// Virtual time of a run.
const LENGTH: Duration = Duration::from_secs(10);
/// Real time for shortening a failed run.
const PATIENCE: Duration = Duration::from_secs(10);

/// Runs the program with random faults. Returns its first mistake, in a run that is as short as
/// possible.
pub fn mistake(programs: &Programs, seed: u64, runs: u64, interrupted: &AtomicBool) -> Option<FailedRun> {
    let runs = runs / NODES.len() as u64;
    let mut clusters = NODES.into_iter();
    clusters.find_map(|nodes| mistake_of(programs, nodes, seed..seed + runs, interrupted))
}

/// Returns the options of a run with this number of servers.
pub fn options(programs: &Programs, nodes: u64) -> Options {
    Options {
        nodes: Some(nodes),
        length: LENGTH,
        programs: Some(Arc::new(programs.clone())),
        ..Options::default()
    }
}

fn mistake_of(
    programs: &Programs,
    nodes: u64,
    seeds: Range<u64>,
    interrupted: &AtomicBool,
) -> Option<FailedRun> {
    let campaign = Campaign {
        first: seeds.start,
        end: Some(seeds.end),
        options: options(programs, nodes),
        threads: clusters_at_once(
            thread::available_parallelism().unwrap_or(NonZeroUsize::MIN),
            nodes,
        ),
        // The check for determinism continues runs from saves, and these can't contain programs.
        watch_every: 0,
    };
    let mut failed: Option<Run> = None;
    campaign.run::<KeyValue>(|run| {
        let is_first = failed
            .as_ref()
            .is_none_or(|failed| run.plan.seed < failed.plan.seed);
        if run.failure.is_some() && is_first {
            failed = Some(run);
        }
        if failed.is_some() || interrupted.load(Ordering::Relaxed) {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    let run = failed?;
    let begun = Instant::now();
    let go_on = || begun.elapsed() < PATIENCE && !interrupted.load(Ordering::Relaxed);
    let small = shrink::<KeyValue>(&run, &campaign.options, &go_on);
    let (commands, plan, end, failure, wrong_steps) = match small {
        Some(small) => (
            small.commands(),
            small.plan,
            small.end,
            small.failure,
            small.wrong_steps,
        ),
        None => (
            run.plan.commands.clone(),
            run.plan,
            run.end,
            run.failure?,
            run.wrong_steps,
        ),
    };
    let rule = match failure.broken {
        Broken::Property(property) => Some(rule_of(property)),
        Broken::WrongStep(rule) => Some(format!("{}: {}.", rule.section(), rule.sentence())),
        _ => None,
    };
    Some(FailedRun {
        is_protocol: failure.broken == Broken::Property(Property::ProgramAnswers),
        sentence: format!("{} (at {} s, seed {})", failure.detail, failure.at, plan.seed),
        wrong_steps,
        rule,
        nodes: plan.nodes,
        seed: plan.seed,
        script: Script {
            until: Some(end.at),
            after: Some(end.after),
            commands,
            ..Script::default()
        },
    })
}
