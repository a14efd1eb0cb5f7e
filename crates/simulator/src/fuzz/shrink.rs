//! Shrinks a failing run until people can understand it.
//!
//! Random values belong to events, not to their order. So removing a command changes only its
//! consequences. The shrinker removes ever smaller groups of commands (delta debugging: Zeller,
//! Hildebrandt, "Simplifying and isolating failure-inducing input", 2002), then nodes. Then it
//! simplifies the remaining commands and shortens the time between them. Each step must keep the
//! same kind of failure.
//!
//! If messages are lost at random, most remaining commands may only serve to lose the right one.
//! Then the shrinker also tries to remove all commands of a kind together with a new seed.

use std::iter::once;
use std::mem::discriminant;
use std::ops::Range;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};

use super::Workload;
use super::generator::{FuzzCommandGenerator, ReferencedMessages};
use super::plan::{Moment, Plan};
use super::profile::FaultProfile;
use super::random::Random;
use super::run::{Broken, Failure, Options, RECOVERY, Run, judge, profile_of};
use super::watchdog::ApplyHangWatchdog;
use crate::playground::{Command, LinkSettings, TimedCommand, World, WrongStep};

/// Number of commands that people can understand. With at most this number, the seed is not
/// changed.
const FEW: usize = 10;
/// Seeds to try if there are more commands.
const OTHER_SEEDS: Range<u64> = 1..100;

/// A failing run after shrinking.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Small {
    /// The commands of the fault phase.
    pub plan: Plan,
    /// The commands of the recovery phase, if the failure is missing progress.
    pub recovery: Vec<TimedCommand>,
    /// Beginning of the recovery phase, if the failure is missing progress.
    pub calm_from: Option<Moment>,
    /// Moment of the failure.
    pub end: Moment,
    /// The failure.
    pub failure: Failure,
    /// Steps of programs that break a rule of Figure 2, before the failure.
    pub wrong_steps: Vec<WrongStep>,
    /// The messages that the commands refer to.
    named: ReferencedMessages,
}

/// Shrinks a failing run as far as possible, or until `go_on` returns false. Returns `None` if
/// repeating the commands does not reproduce the failure.
#[inline(never)]
pub fn shrink<M: Workload>(run: &Run, options: &Options, go_on: &dyn Fn() -> bool) -> Option<Small> {
    let failure = run.failure.as_ref()?;
    let _watchdog = ApplyHangWatchdog::start::<M>(run.plan.seed);
    let profile = profile_of(run.plan.seed, options);
    let shrinker = RunShrinker {
        options,
        profile,
        broken: failure.broken,
        go_on,
    };
    let calm_from = match failure.broken {
        Broken::Liveness(_) => run.calm_from,
        Broken::Property(_) | Broken::WrongStep(_) | Broken::NodeFailed | Broken::Clients => None,
        Broken::Panicked | Broken::Determinism(_) => return None,
    };
    let mut plan = run.plan.clone();
    if calm_from.is_some() {
        // The commands of the recovery phase are generated anew.
        plan.commands.truncate(run.faults);
    }
    let named = ReferencedMessages::default();
    let mut small = shrinker.try_out::<M>(&plan, &named, calm_from, calm_from.unwrap_or(run.end))?;
    loop {
        let before = small.clone();
        shrinker.drop_commands::<M>(&mut small);
        shrinker.drop_nodes::<M>(&mut small);
        shrinker.simplify::<M>(&mut small);
        shrinker.move_together::<M>(&mut small);
        if small.plan == before.plan && small.plan.commands.len() > FEW {
            shrinker.drop_kinds::<M>(&mut small);
        }
        if small.plan == before.plan || !go_on() {
            return Some(small);
        }
    }
}

struct RunShrinker<'a> {
    options: &'a Options,
    profile: FaultProfile,
    broken: Broken,
    go_on: &'a dyn Fn() -> bool,
}

impl Small {
    /// Returns all commands that lead to the failure.
    pub fn commands(&self) -> Vec<TimedCommand> {
        [&self.plan.commands[..], &self.recovery].concat()
    }
}

impl RunShrinker<'_> {
    /// Runs a plan, and returns it if it fails in the same way.
    fn try_out<M: Workload>(
        &self,
        plan: &Plan,
        named: &ReferencedMessages,
        calm_from: Option<Moment>,
        end: Moment,
    ) -> Option<Small> {
        let mut profile = self.profile.clone();
        profile.nodes = plan.nodes;
        let mut world: World<M> = self.options.begin(plan).ok()?;
        let mut done = Vec::new();
        let calm = calm_from.map(|_| Random::new(plan.seed, RECOVERY));
        let random = Random::new(plan.seed, 0);
        let mut generator = FuzzCommandGenerator::new(&mut world, random, &profile, &mut done);
        generator.replay(&plan.commands, named, end);
        let faults = generator.given_so_far();
        let named = generator.named.clone();
        let failure = judge(&mut generator, calm).or_else(|| self.wrong_step(generator.world));
        let failure = failure.filter(|failure| failure.broken == self.broken)?;
        let end = match failure.broken {
            // Time did not stop at the step.
            Broken::WrongStep(_) => Moment::after(failure.at),
            _ => generator.moment(),
        };
        let recovery = done.split_off(faults);
        let wrong_steps = world.wrong_steps().to_vec();
        Some(Small {
            plan: Plan {
                commands: done,
                ..plan.clone()
            },
            recovery,
            calm_from,
            end,
            failure,
            wrong_steps,
            named,
        })
    }

    /// Returns the first step that breaks the same rule of Figure 2 as the original run.
    fn wrong_step<M: Workload>(&self, world: &World<M>) -> Option<Failure> {
        let mut failures = world.wrong_steps().iter().map(Failure::of);
        failures.find(|failure| failure.broken == self.broken)
    }

    /// Replaces `small` by a plan if the plan fails in the same way, and not later.
    fn replace_if_failing<M: Workload>(&self, small: &mut Small, plan: &Plan) -> bool {
        if !(self.go_on)() {
            return false;
        }
        let found = self.try_out::<M>(
            plan,
            &small.named,
            small.calm_from,
            small.calm_from.unwrap_or(small.end),
        );
        let is_smaller = found.is_some();
        if let Some(found) = found {
            *small = found;
        }
        is_smaller
    }

    fn drop_commands<M: Workload>(&self, small: &mut Small) {
        let mut size = small.plan.commands.len().div_ceil(2);
        while size > 0 {
            let mut from = 0;
            while from < small.plan.commands.len() {
                let to = (from + size).min(small.plan.commands.len());
                let mut plan = small.plan.clone();
                plan.commands.drain(from..to);
                if !self.replace_if_failing::<M>(small, &plan) {
                    from = to;
                }
                if !(self.go_on)() {
                    return;
                }
            }
            size = if size == 1 { 0 } else { size.div_ceil(2) };
        }
    }

    /// Removes all commands of a kind, with the same seed or another one.
    fn drop_kinds<M: Workload>(&self, small: &mut Small) {
        let kind = |timed: &TimedCommand| discriminant(&timed.command);
        let mut kinds: Vec<_> = small.plan.commands.iter().map(kind).collect();
        while let Some(gone) = kinds.pop() {
            kinds.retain(|kind| *kind != gone);
            let mut plan = small.plan.clone();
            plan.commands.retain(|timed| kind(timed) != gone);
            let seeds = once(plan.seed).chain(OTHER_SEEDS);
            for seed in seeds {
                plan.seed = seed;
                if self.replace_if_failing::<M>(small, &plan) {
                    break;
                }
            }
        }
    }

    fn drop_nodes<M: Workload>(&self, small: &mut Small) {
        while small.plan.nodes > 1 {
            let last = NodeId::new(small.plan.nodes);
            let mut plan = small.plan.clone();
            plan.nodes -= 1;
            plan.commands = plan
                .commands
                .into_iter()
                .map(|timed| without_node(timed, last))
                .collect();
            if !self.replace_if_failing::<M>(small, &plan) {
                return;
            }
        }
    }

    fn simplify<M: Workload>(&self, small: &mut Small) {
        let mut place = 0;
        while place < small.plan.commands.len() {
            let count = small.plan.commands.len();
            for timed in simpler_commands::<M>(&small.plan.commands[place]) {
                let mut plan = small.plan.clone();
                plan.commands[place] = timed;
                let is_in_order = plan.commands.is_sorted_by_key(|timed| (timed.at, timed.after));
                if is_in_order && self.replace_if_failing::<M>(small, &plan) {
                    break;
                }
            }
            // If a simpler command made another one impossible, the list is shorter.
            if small.plan.commands.len() == count {
                place += 1;
            }
        }
    }

    /// Shortens the time before each command and before the end.
    fn move_together<M: Workload>(&self, small: &mut Small) {
        let mut place = 0;
        while place < small.plan.commands.len() {
            let mut gap = gap_before(&small.plan, place);
            while gap > Duration::from_millis(20) {
                let mut plan = small.plan.clone();
                for timed in &mut plan.commands[place..] {
                    timed.at = earlier(timed.at, gap);
                }
                if !self.replace_if_failing::<M>(small, &plan) {
                    gap /= 2;
                } else if place < small.plan.commands.len() {
                    gap = gap.min(gap_before(&small.plan, place));
                } else {
                    return;
                }
            }
            place += 1;
        }
    }
}

fn gap_before(plan: &Plan, place: usize) -> Duration {
    let before = place
        .checked_sub(1)
        .map(|before| plan.commands[before].at)
        .unwrap_or_default();
    plan.commands[place].at.since(before)
}

fn earlier(at: VirtualTime, by: Duration) -> VirtualTime {
    let nanos = u64::try_from(by.as_nanos()).unwrap_or(u64::MAX);
    VirtualTime::from_nanos(at.nanos().saturating_sub(nanos))
}

/// Removes a node from the lists in a command. A command that needs this node becomes impossible,
/// and is then removed.
fn without_node(timed: TimedCommand, gone: NodeId) -> TimedCommand {
    let kept = |ids: Vec<NodeId>| ids.into_iter().filter(|id| *id != gone).collect::<Vec<_>>();
    let TimedCommand { at, after, command } = timed;
    let command = match command {
        Command::Partition(groups) => Command::Partition(groups.into_iter().map(kept).collect()),
        Command::CutOnly(links) => {
            let is_kept = |&(from, to): &(NodeId, NodeId)| from != gone && to != gone;
            Command::CutOnly(links.into_iter().filter(is_kept).collect())
        }
        Command::TieTimers(ids) => Command::TieTimers(kept(ids)),
        Command::Reconfigure { voters, learners } => Command::Reconfigure {
            voters: kept(voters),
            learners: kept(learners),
        },
        Command::ForceReconfigure { voters, learners } => Command::ForceReconfigure {
            voters: kept(voters),
            learners: kept(learners),
        },
        other => other,
    };
    TimedCommand { at, after, command }
}

/// Returns simpler commands to try, the simplest first.
fn simpler_commands<M: Workload>(timed: &TimedCommand) -> Vec<TimedCommand> {
    let at_whole = |nanos: u64| TimedCommand {
        at: VirtualTime::from_nanos(timed.at.nanos() / nanos * nanos),
        after: 0,
        command: timed.command.clone(),
    };
    let of = |command: Command| TimedCommand {
        command,
        ..timed.clone()
    };
    let mut simpler_commands = Vec::new();
    for nanos in [10_000_000, 1_000_000] {
        if !timed.at.nanos().is_multiple_of(nanos) || timed.after > 0 {
            simpler_commands.push(at_whole(nanos));
        }
    }
    if let Command::Propose { to, command } = &timed.command
        && let Some(simple) = M::sample_command(0, 1).filter(|simple| simple != command)
    {
        let (to, command) = (*to, simple);
        simpler_commands.push(of(Command::Propose { to, command }));
    }
    if let Command::Tear(id) = timed.command {
        simpler_commands.push(of(Command::CutPower(id)));
    }
    if let Command::CutPower(id) | Command::Tear(id) = timed.command {
        simpler_commands.push(of(Command::Crash(id)));
    }
    if let Command::Link { from, to, settings } = timed.command {
        let simpler = simpler_links(settings).into_iter();
        simpler_commands.extend(simpler.map(|settings| of(Command::Link { from, to, settings })));
    }
    simpler_commands
}

/// Returns link settings with fewer faults.
fn simpler_links(settings: LinkSettings) -> Vec<LinkSettings> {
    let usual = LinkSettings::default();
    let latency = settings.latency;
    let (loss_ppm, duplication_ppm, reordering_ppm, straggling_ppm) = (0, 0, 0, 0);
    let mut simpler = vec![
        usual,
        LinkSettings { latency, ..usual },
        LinkSettings { loss_ppm, ..settings },
        LinkSettings {
            duplication_ppm,
            ..settings
        },
        LinkSettings {
            reordering_ppm,
            ..settings
        },
        LinkSettings {
            straggling_ppm,
            ..settings
        },
    ];
    simpler.retain(|simpler| *simpler != settings);
    simpler
}
