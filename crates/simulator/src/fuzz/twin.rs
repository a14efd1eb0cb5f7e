//! Determinism check: repeats a run in different ways that must produce the same trace.

use std::fmt;

use raft_consensus::RuleSet;

use super::Workload;
use super::plan::{Moment, execute_timed_commands};
use super::run::Run;
use crate::playground::{HostKind, TimedCommand, World};

/// A way to repeat a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RepeatMethod {
    /// From its commands.
    Again,
    /// With each node on its own thread.
    OnThreads,
    /// From a save in the middle of the run.
    Restored,
}

impl RepeatMethod {
    /// All methods.
    pub const ALL: &[Self] = &[Self::Again, Self::OnThreads, Self::Restored];
}

impl fmt::Display for RepeatMethod {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Again => "the same commands produced a different run",
            Self::OnThreads => "the run is different on threads",
            Self::Restored => "the run is different after saving and loading in the middle",
        })
    }
}

/// Repeats a run and returns the hash of its trace. Returns `None` if this is impossible: a save
/// does not contain the memory of the checks, so a run with a violation can't be repeated from it.
#[inline(never)]
pub fn twin<M: Workload>(run: &Run, method: RepeatMethod) -> Option<u128> {
    twin_under::<M>(run, RuleSet::sound(), method)
}

/// Like [`twin`], for a run that can have begun without a rule.
#[inline(never)]
pub(super) fn twin_under<M: Workload>(run: &Run, rules: RuleSet, method: RepeatMethod) -> Option<u128> {
    match method {
        RepeatMethod::Again => Some(hash_of_replay::<M>(run, rules, HostKind::Inline)),
        RepeatMethod::OnThreads => Some(hash_of_replay::<M>(run, rules, HostKind::Threads)),
        RepeatMethod::Restored if run.failure.is_some() => None,
        RepeatMethod::Restored => trace_hash_with_midway_restore::<M>(run, rules),
    }
}

fn hash_of_replay<M: Workload>(run: &Run, rules: RuleSet, host: HostKind) -> u128 {
    let mut world: World<M> = run.plan.begin_under(rules, host);
    run_to_end_and_hash(&mut world, &run.plan.commands, run.end)
}

fn run_to_end_and_hash<M: Workload>(world: &mut World<M>, commands: &[TimedCommand], end: Moment) -> u128 {
    execute_timed_commands(world, commands);
    world.run_into(end.at, end.after);
    world.trace_hash()
}

/// Repeats half of a run, saves and loads the world, and repeats the rest. Returns `None` if the world
/// can't be saved.
fn trace_hash_with_midway_restore<M: Workload>(run: &Run, rules: RuleSet) -> Option<u128> {
    let commands = &run.plan.commands;
    let (first_half, second_half) = commands.split_at(commands.len() / 2);
    let mut world: World<M> = run.plan.begin_under(rules, HostKind::Inline);
    execute_timed_commands(&mut world, first_half);
    let image = world.image().ok()?;

    // A loaded world counts the events of its first moment from zero.
    let saved_at = Moment::of(&world);
    let recount_events = |at, after: u32| {
        if at == saved_at.at {
            after.saturating_sub(saved_at.after)
        } else {
            after
        }
    };
    let mut second_half = second_half.to_vec();
    for timed in &mut second_half {
        timed.after = recount_events(timed.at, timed.after);
    }
    let end = Moment {
        after: recount_events(run.end.at, run.end.after),
        ..run.end
    };

    // A save that can't be loaded counts as a difference, so return a hash that won't match.
    let Ok(mut world) = World::<M>::restore(image, HostKind::Inline, None) else {
        return Some(0);
    };
    Some(run_to_end_and_hash(&mut world, &second_half, end))
}
