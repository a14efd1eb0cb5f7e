//! Determinism check: repeats a run in different ways that must produce the same trace.

use std::fmt;

use raft_consensus::RuleSet;

use super::Workload;
use super::plan::{Moment, execute};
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
    /// All ways.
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
pub fn twin<M: Workload>(run: &Run, way: RepeatMethod) -> Option<u128> {
    twin_under::<M>(run, RuleSet::sound(), way)
}

/// Like [`twin`], for a run that can have begun without a rule.
#[inline(never)]
pub(super) fn twin_under<M: Workload>(run: &Run, rules: RuleSet, way: RepeatMethod) -> Option<u128> {
    match way {
        RepeatMethod::Again => Some(replayed::<M>(run, rules, HostKind::Inline)),
        RepeatMethod::OnThreads => Some(replayed::<M>(run, rules, HostKind::Threads)),
        RepeatMethod::Restored => run.failure.is_none().then(|| restored::<M>(run, rules)).flatten(),
    }
}

fn replayed<M: Workload>(run: &Run, rules: RuleSet, host: HostKind) -> u128 {
    let mut world: World<M> = run.plan.begin_under(rules, host);
    finish(&mut world, &run.plan.commands, run.end)
}

fn finish<M: Workload>(world: &mut World<M>, commands: &[TimedCommand], end: Moment) -> u128 {
    execute(world, commands);
    world.run_into(end.at, end.after);
    world.trace_hash()
}

fn restored<M: Workload>(run: &Run, rules: RuleSet) -> Option<u128> {
    let commands = &run.plan.commands;
    let (before, after) = commands.split_at(commands.len() / 2);
    let mut world: World<M> = run.plan.begin_under(rules, HostKind::Inline);
    execute(&mut world, before);
    let image = world.image().ok()?;

    // A loaded world counts the events of its first moment from zero.
    let saved = Moment::of(&world);
    let counted = |at, after: u32| {
        if at == saved.at {
            after.saturating_sub(saved.after)
        } else {
            after
        }
    };
    let mut after = after.to_vec();
    for timed in &mut after {
        timed.after = counted(timed.at, timed.after);
    }
    let end = Moment {
        after: counted(run.end.at, run.end.after),
        ..run.end
    };

    // A save that can't be loaded counts as a difference.
    let Ok(mut world) = World::<M>::restore(image, HostKind::Inline, None) else {
        return Some(0);
    };
    Some(finish(&mut world, &after, end))
}
