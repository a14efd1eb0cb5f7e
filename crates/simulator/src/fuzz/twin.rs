//! Determinism check: repeats a run in different ways that must produce the same trace.

use std::fmt;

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
    match way {
        RepeatMethod::Again => Some(replayed::<M>(run, HostKind::Inline)),
        RepeatMethod::OnThreads => Some(replayed::<M>(run, HostKind::Threads)),
        RepeatMethod::Restored => run.failure.is_none().then(|| restored::<M>(run)).flatten(),
    }
}

fn replayed<M: Workload>(run: &Run, host: HostKind) -> u128 {
    let mut world: World<M> = run.plan.begin(host);
    finish(&mut world, &run.plan.commands, run.end)
}

fn finish<M: Workload>(world: &mut World<M>, commands: &[TimedCommand], end: Moment) -> u128 {
    execute(world, commands);
    world.run_into(end.at, end.after);
    world.trace_hash()
}

fn restored<M: Workload>(run: &Run) -> Option<u128> {
    let commands = &run.plan.commands;
    let (before, after) = commands.split_at(commands.len() / 2);
    let mut world: World<M> = run.plan.begin(HostKind::Inline);
    execute(&mut world, before);
    let image = world.image().ok()?;
    // A save that can't be loaded counts as a difference.
    let Ok(mut world) = World::<M>::restore(image, HostKind::Inline, None) else {
        return Some(0);
    };
    Some(finish(&mut world, after, run.end))
}
