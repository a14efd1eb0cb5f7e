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

use raft_consensus::RuleSet;
use raft_consensus::types::{NodeId, VirtualTime};

use super::Workload;
use super::generator::{FuzzCommandGenerator, ReferencedMessages};
use super::plan::{Moment, Plan};
use super::profile::FaultProfile;
use super::random::Random;
use super::run::{Broken, Failure, Options, RECOVERY_PURPOSE, Run, check_safety_then_liveness, profile_of};
use super::watchdog::ApplyHangWatchdog;
use crate::playground::{Command, LinkSettings, TimedCommand, World, WrongStep};

/// Number of commands that people can understand. With at most this number, the seed is not
/// changed.
const UNDERSTANDABLE_COMMANDS: usize = 10;
/// Seeds to try if more than [`UNDERSTANDABLE_COMMANDS`] remain.
const OTHER_SEEDS: Range<u64> = 1..100;

/// Gaps between commands up to this length are not shortened.
const SHORT_GAP: Duration = Duration::from_millis(20);
/// Units to which the time of a command is rounded down, in nanoseconds: 10 ms, then 1 ms.
const ROUNDING_UNITS_NANOS: [u64; 2] = [10_000_000, 1_000_000];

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
    /// The rules that the run has followed.
    pub(super) rules: RuleSet,
}

/// Shrinks a failing run as far as possible, or until `should_continue` returns false. Returns `None` if
/// repeating the commands does not reproduce the failure.
#[inline(never)]
pub fn shrink<M: Workload>(
    run: &Run,
    options: &Options,
    should_continue: &dyn Fn() -> bool,
) -> Option<Small> {
    let failure = run.failure.as_ref()?;
    let _watchdog = ApplyHangWatchdog::start::<M>(run.plan.seed);
    let profile = profile_of(run.plan.seed, options);
    let shrinker = RunShrinker {
        options,
        profile,
        broken: failure.broken,
        should_continue,
    };

    // Only missing progress needs the recovery phase. Panics and nondeterminism are not shrunk.
    let calm_from = match failure.broken {
        Broken::Liveness(_) => run.calm_from,
        Broken::Property(_) | Broken::WrongStep(_) | Broken::NodeFailed | Broken::Clients => None,
        Broken::Panicked | Broken::Determinism(_) => return None,
    };
    let mut plan = run.plan.clone();
    if calm_from.is_some() {
        // The commands of the recovery phase are generated again.
        plan.commands.truncate(run.faults);
    }

    // The unchanged plan has the original message numbers, so none needs a translation.
    let no_messages = ReferencedMessages::default();
    let fault_phase_end = calm_from.unwrap_or(run.end);
    let mut small = shrinker.reproduce::<M>(&plan, &no_messages, calm_from, fault_phase_end)?;

    // Repeat all passes until a round changes nothing.
    loop {
        let last_round = small.clone();
        shrinker.drop_commands::<M>(&mut small);
        shrinker.drop_nodes::<M>(&mut small);
        shrinker.simplify_commands::<M>(&mut small);
        shrinker.shorten_gaps::<M>(&mut small);
        // The last resort, because it also tries other seeds.
        if small.plan == last_round.plan && small.plan.commands.len() > UNDERSTANDABLE_COMMANDS {
            shrinker.drop_command_kinds::<M>(&mut small);
        }
        if small.plan == last_round.plan || !should_continue() {
            return Some(small);
        }
    }
}

/// Tries smaller plans, and keeps those that fail with the kind `broken`.
struct RunShrinker<'a> {
    options: &'a Options,
    profile: FaultProfile,
    broken: Broken,
    should_continue: &'a dyn Fn() -> bool,
}

impl Small {
    /// Returns all commands that lead to the failure.
    pub fn commands(&self) -> Vec<TimedCommand> {
        [&self.plan.commands[..], &self.recovery].concat()
    }
}

impl RunShrinker<'_> {
    /// Runs a plan up to `end`, and returns it if it fails in the same way. If `calm_from` is given, a
    /// recovery phase follows. `referenced_messages` describes the messages that the plan's commands name.
    fn reproduce<M: Workload>(
        &self,
        plan: &Plan,
        referenced_messages: &ReferencedMessages,
        calm_from: Option<Moment>,
        end: Moment,
    ) -> Option<Small> {
        let mut profile = self.profile.clone();
        profile.nodes = plan.nodes;
        let mut world: World<M> = self.options.begin(plan).ok()?;

        // Only the commands that the world accepts go into the new plan.
        let mut accepted_commands = Vec::new();
        let recovery_random = calm_from.map(|_| Random::new(plan.seed, RECOVERY_PURPOSE));
        // A replay draws no random numbers, so their purpose does not matter.
        let random = Random::new(plan.seed, 0);
        let mut generator = FuzzCommandGenerator::new(&mut world, random, &profile, &mut accepted_commands);
        generator.replay(&plan.commands, referenced_messages, end);
        let fault_command_count = generator.command_count();
        let named = generator.referenced_messages.clone();

        let failure = check_safety_then_liveness(&mut generator, recovery_random)
            .or_else(|| self.find_same_wrong_step(generator.world));
        let failure = failure.filter(|failure| failure.broken == self.broken)?;
        let end = match failure.broken {
            // A wrong step does not stop the run, so the current moment is later than the failure.
            Broken::WrongStep(_) => Moment::after(failure.at),
            _ => generator.moment(),
        };

        let recovery = accepted_commands.split_off(fault_command_count);
        let wrong_steps = world.wrong_steps().to_vec();
        Some(Small {
            plan: Plan {
                commands: accepted_commands,
                ..plan.clone()
            },
            recovery,
            calm_from,
            end,
            failure,
            wrong_steps,
            named,
            rules: self.options.rules,
        })
    }

    /// Returns the first step that breaks the same rule of Figure 2 as the original run.
    fn find_same_wrong_step<M: Workload>(&self, world: &World<M>) -> Option<Failure> {
        let mut failures = world.wrong_steps().iter().map(Failure::from_wrong_step);
        failures.find(|failure| failure.broken == self.broken)
    }

    /// Replaces `small` by a plan if the plan fails in the same way, and not later. Returns true if it
    /// did.
    fn replace_if_failing<M: Workload>(&self, small: &mut Small, plan: &Plan) -> bool {
        if !(self.should_continue)() {
            return false;
        }
        let reproduced = self.reproduce::<M>(
            plan,
            &small.named,
            small.calm_from,
            small.calm_from.unwrap_or(small.end),
        );
        let Some(reproduced) = reproduced else {
            return false;
        };
        *small = reproduced;
        true
    }

    /// Removes groups of commands: first halves, then ever smaller groups, down to single commands.
    fn drop_commands<M: Workload>(&self, small: &mut Small) {
        let mut group_size = small.plan.commands.len().div_ceil(2);
        while group_size > 0 {
            let mut from = 0;
            while from < small.plan.commands.len() {
                let to = (from + group_size).min(small.plan.commands.len());
                let mut plan = small.plan.clone();
                plan.commands.drain(from..to);
                // After a success, the next group has moved to `from`.
                let is_removed = self.replace_if_failing::<M>(small, &plan);
                if !is_removed {
                    from = to;
                }
                if !(self.should_continue)() {
                    return;
                }
            }
            group_size = if group_size == 1 {
                0
            } else {
                group_size.div_ceil(2)
            };
        }
    }

    /// Removes all commands of a kind, with the same seed or another one.
    fn drop_command_kinds<M: Workload>(&self, small: &mut Small) {
        let kind = |timed: &TimedCommand| discriminant(&timed.command);
        let mut kinds: Vec<_> = small.plan.commands.iter().map(kind).collect();
        while let Some(dropped_kind) = kinds.pop() {
            // The list has an item for each command. Try each kind only once.
            kinds.retain(|kind| *kind != dropped_kind);
            let mut plan = small.plan.clone();
            plan.commands.retain(|timed| kind(timed) != dropped_kind);
            let seeds = once(plan.seed).chain(OTHER_SEEDS);
            for seed in seeds {
                plan.seed = seed;
                if self.replace_if_failing::<M>(small, &plan) {
                    break;
                }
            }
        }
    }

    /// Removes the last node as long as the failure stays.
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

    /// Replaces each command by the simplest variant that keeps the failure.
    fn simplify_commands<M: Workload>(&self, small: &mut Small) {
        let mut place = 0;
        while place < small.plan.commands.len() {
            let count_before = small.plan.commands.len();
            for timed in simpler_commands::<M>(&small.plan.commands[place]) {
                let mut plan = small.plan.clone();
                plan.commands[place] = timed;
                let is_in_order = plan.commands.is_sorted_by_key(|timed| (timed.at, timed.after));
                if is_in_order && self.replace_if_failing::<M>(small, &plan) {
                    break;
                }
            }
            // If a simpler command made another one impossible, the list is shorter.
            if small.plan.commands.len() == count_before {
                place += 1;
            }
        }
    }

    /// Shortens the time before each command and before the end.
    fn shorten_gaps<M: Workload>(&self, small: &mut Small) {
        let mut place = 0;
        while place < small.plan.commands.len() {
            // Try to remove the whole gap, by moving this and all later commands earlier. After a failure,
            // try half as much.
            let mut shift = gap_before(&small.plan, place);
            while shift > SHORT_GAP {
                let mut plan = small.plan.clone();
                for timed in &mut plan.commands[place..] {
                    timed.at = time_before(timed.at, shift);
                }
                let is_shortened = self.replace_if_failing::<M>(small, &plan);
                if !is_shortened {
                    shift /= 2;
                } else if place < small.plan.commands.len() {
                    shift = shift.min(gap_before(&small.plan, place));
                } else {
                    // The new run has so few commands that none is left to move.
                    return;
                }
            }
            place += 1;
        }
    }
}

/// Returns the time between the command at `place` and the previous one, or the start of the run.
fn gap_before(plan: &Plan, place: usize) -> Duration {
    let previous = place
        .checked_sub(1)
        .map(|previous| plan.commands[previous].at)
        .unwrap_or_default();
    plan.commands[place].at.since(previous)
}

fn time_before(at: VirtualTime, by: Duration) -> VirtualTime {
    let nanos = u64::try_from(by.as_nanos()).unwrap_or(u64::MAX);
    VirtualTime::from_nanos(at.nanos().saturating_sub(nanos))
}

/// Removes a node from the lists in a command. A command that needs this node becomes impossible,
/// and is then removed.
fn without_node(timed: TimedCommand, removed: NodeId) -> TimedCommand {
    let without_removed = |ids: Vec<NodeId>| ids.into_iter().filter(|id| *id != removed).collect::<Vec<_>>();
    let TimedCommand { at, after, command } = timed;
    let command = match command {
        Command::Partition(groups) => Command::Partition(groups.into_iter().map(without_removed).collect()),
        Command::CutOnly(links) => {
            let is_kept = |&(from, to): &(NodeId, NodeId)| from != removed && to != removed;
            Command::CutOnly(links.into_iter().filter(is_kept).collect())
        }
        Command::TieTimers(ids) => Command::TieTimers(without_removed(ids)),
        Command::Reconfigure { voters, learners } => Command::Reconfigure {
            voters: without_removed(voters),
            learners: without_removed(learners),
        },
        Command::ForceReconfigure { voters, learners } => Command::ForceReconfigure {
            voters: without_removed(voters),
            learners: without_removed(learners),
        },
        other => other,
    };
    TimedCommand { at, after, command }
}

/// Returns simpler commands to try, the simplest first.
fn simpler_commands<M: Workload>(timed: &TimedCommand) -> Vec<TimedCommand> {
    let rounded_down_to = |nanos: u64| TimedCommand {
        at: VirtualTime::from_nanos(timed.at.nanos() / nanos * nanos),
        after: 0,
        command: timed.command.clone(),
    };
    let with_command = |command: Command| TimedCommand {
        command,
        ..timed.clone()
    };

    let mut simpler_commands = Vec::new();
    for nanos in ROUNDING_UNITS_NANOS {
        let is_already_round = timed.at.nanos().is_multiple_of(nanos) && timed.after == 0;
        if !is_already_round {
            simpler_commands.push(rounded_down_to(nanos));
        }
    }
    if let Command::Propose { to, command } = &timed.command
        && let Some(simple) = M::sample_command(0, 1).filter(|simple| simple != command)
    {
        simpler_commands.push(with_command(Command::Propose {
            to: *to,
            command: simple,
        }));
    }
    if let Command::Tear(id) = timed.command {
        simpler_commands.push(with_command(Command::CutPower(id)));
    }
    if let Command::CutPower(id) | Command::Tear(id) = timed.command {
        simpler_commands.push(with_command(Command::Crash(id)));
    }
    if let Command::Link { from, to, settings } = timed.command {
        let simpler = simpler_links(settings).into_iter();
        simpler_commands.extend(simpler.map(|settings| with_command(Command::Link { from, to, settings })));
    }
    simpler_commands
}

/// Returns link settings with fewer faults.
fn simpler_links(settings: LinkSettings) -> Vec<LinkSettings> {
    let usual = LinkSettings::default();
    let latency = settings.latency;
    let mut simpler = vec![
        usual,
        LinkSettings { latency, ..usual },
        LinkSettings {
            loss_ppm: 0,
            ..settings
        },
        LinkSettings {
            duplication_ppm: 0,
            ..settings
        },
        LinkSettings {
            reordering_ppm: 0,
            ..settings
        },
        LinkSettings {
            straggling_ppm: 0,
            ..settings
        },
    ];
    simpler.retain(|simpler| *simpler != settings);
    simpler
}
