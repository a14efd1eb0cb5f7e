//! Runs one seed and checks the result.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_consensus::{RuleLabel, RuleSet};
use raft_server::machine::{Inspect, plain};

use super::Workload;
use super::coverage::{Counter, Coverage};
use super::generator::{FuzzCommandGenerator, NodeFailure};
use super::plan::{Moment, Plan};
use super::profile::{FaultProfile, FuzzActionKind};
use super::random::Random;
use super::recovery::Demand;
use super::twin::RepeatMethod;
use super::watchdog::ApplyHangWatchdog;
use crate::check::Property;
use crate::playground::{HostKind, MachineVtable, ProgramSource, StepRule, TimedCommand, World, WrongStep};

// Each purpose has its own independent random numbers (see `Random::new`).
const PROFILE_PURPOSE: u64 = 1;
const ACTIONS_PURPOSE: u64 = 2;
pub(super) const RECOVERY_PURPOSE: u64 = 3;
const SAMPLES_PURPOSE: u64 = 4;

/// The number of commands with which each run tests its workload.
const SAMPLE_COUNT: usize = 8;

/// Approximate duration of the recovery phase.
const RECOVERY_DURATION: Duration = Duration::from_secs(3);

/// Options of a run.
#[derive(Clone, Debug)]
pub struct Options {
    /// Number of nodes. `None` means a random number for each seed.
    pub nodes: Option<u64>,
    /// The rules of Raft that are in force.
    pub rules: RuleSet,
    /// Approximate duration in virtual time.
    pub length: Duration,
    /// Programs of the user that run as servers. The fuzzer leaves out commands that programs
    /// don't support.
    pub programs: Option<Arc<dyn ProgramSource>>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            nodes: None,
            rules: RuleSet::sound(),
            length: Duration::from_secs(20),
            programs: None,
        }
    }
}

impl Options {
    /// Returns the end of the fault phase.
    fn fault_phase_end(&self) -> VirtualTime {
        let fault_phase = self.length.saturating_sub(RECOVERY_DURATION).max(self.length / 2);
        VirtualTime::default().after(fault_phase)
    }

    /// Creates the world at the beginning of a plan.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if a program can't start.
    pub(super) fn begin<M: Inspect + Default>(&self, plan: &Plan) -> Result<World<M>, String> {
        let programs = self.programs.as_ref().map(|programs| programs.start(plan.nodes));
        let programs = programs.transpose()?.unwrap_or_default();
        Ok(plan.create_world_with_programs(self.rules, HostKind::Inline, programs))
    }

    /// True if the cluster must make progress. That is not required if a safety rule is broken.
    pub(super) fn demands_progress(&self) -> bool {
        self.rules
            .broken()
            .all(|rule| rule.label() == RuleLabel::Liveness)
    }
}

/// Kind of failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Broken {
    /// A violated property.
    Property(Property),
    /// An unmet requirement of the recovery phase.
    Liveness(Demand),
    /// The history of the clients is not linearizable, although no other check failed.
    Clients,
    /// A rule of Figure 2 that a program of the user broke. No guarantee was violated in this run.
    WrongStep(StepRule),
    /// A node stopped by itself.
    NodeFailed,
    /// The simulator panicked.
    Panicked,
    /// Repeating the run gave another trace.
    Determinism(RepeatMethod),
}

impl fmt::Display for Broken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Property(property) => write!(formatter, "{property}"),
            Self::Liveness(demand) => write!(formatter, "liveness: {demand}"),
            Self::Clients => formatter.write_str("the answers to clients are not linearizable"),
            Self::WrongStep(rule) => write!(formatter, "a server {}", rule.short()),
            Self::NodeFailed => formatter.write_str("a server failed"),
            Self::Panicked => formatter.write_str("a panic"),
            Self::Determinism(method) => write!(formatter, "determinism: {method}"),
        }
    }
}

/// A failure of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Kind of failure.
    pub broken: Broken,
    /// Virtual time of the failure.
    pub at: VirtualTime,
    /// Description in a sentence.
    pub detail: String,
}

impl Failure {
    /// Returns the failure of a program that breaks a rule of Figure 2.
    pub(super) fn from_wrong_step(step: &WrongStep) -> Self {
        Self {
            broken: Broken::WrongStep(step.rule),
            at: step.at,
            detail: step.to_string(),
        }
    }
}

/// A finished run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The recorded commands.
    pub plan: Plan,
    /// Number of commands before the recovery phase.
    pub faults: usize,
    /// Beginning of the recovery phase. `None` if the run ended before.
    pub calm_from: Option<Moment>,
    /// End of the run.
    pub end: Moment,
    /// The failure, if there was one.
    pub failure: Option<Failure>,
    /// Steps of programs that break a rule of Figure 2.
    pub wrong_steps: Vec<WrongStep>,
    /// Statistics of the events.
    pub coverage: Coverage,
    /// Number of messages delivered.
    pub delivered: u64,
    /// Hash of the whole trace.
    pub trace_hash: u128,
}

/// The fields of a [`Run`] that are known only if the simulator does not panic.
struct RunOutcome {
    faults: usize,
    calm_from: Option<Moment>,
    end: Moment,
    failure: Option<Failure>,
    coverage: Coverage,
    delivered: u64,
    trace_hash: u128,
}

/// Runs a seed and checks the result.
///
/// If a call of `apply` takes more than five seconds, this prints its command and ends the process with the
/// exit code 1.
#[inline(never)]
pub fn run<M: Workload>(seed: u64, options: &Options) -> Run {
    let _watchdog = ApplyHangWatchdog::start::<M>(seed);
    let profile = profile_of(seed, options);
    let mut run = Run {
        plan: Plan {
            nodes: profile.nodes,
            seed,
            commands: Vec::new(),
        },
        faults: 0,
        calm_from: None,
        end: Moment::default(),
        failure: None,
        wrong_steps: Vec::new(),
        coverage: Coverage::default(),
        delivered: 0,
        trace_hash: 0,
    };

    let mut accepted_commands = Vec::new();
    let mut world: World<M> = match options.begin(&run.plan) {
        Ok(world) => world,
        Err(detail) => {
            run.failure = Some(Failure {
                broken: Broken::NodeFailed,
                at: VirtualTime::default(),
                detail,
            });
            return run;
        }
    };

    let outcome = catch_unwind(AssertUnwindSafe(|| {
        run_phases(&mut world, seed, options, &profile, &mut accepted_commands)
    }));

    // The commands are kept even after a panic.
    run.plan.commands = accepted_commands;
    run.wrong_steps = world.wrong_steps().to_vec();
    match outcome {
        Ok(outcome) => Run {
            faults: outcome.faults,
            calm_from: outcome.calm_from,
            end: outcome.end,
            failure: outcome.failure,
            coverage: outcome.coverage,
            delivered: outcome.delivered,
            trace_hash: outcome.trace_hash,
            ..run
        },
        Err(payload) => {
            let detail = panic_message(payload.as_ref());
            let at = run.plan.commands.last().map(|timed| timed.at).unwrap_or_default();
            let broken = Broken::Panicked;
            run.failure = Some(Failure { broken, at, detail });
            run
        }
    }
}

/// Runs the fault phase and, if progress is required, the recovery phase. Records the commands in
/// `accepted_commands`.
fn run_phases<M: Workload>(
    world: &mut World<M>,
    seed: u64,
    options: &Options,
    profile: &FaultProfile,
    accepted_commands: &mut Vec<TimedCommand>,
) -> RunOutcome {
    let random = Random::new(seed, ACTIONS_PURPOSE);
    let mut generator = FuzzCommandGenerator::new(world, random, profile, accepted_commands);
    generator.track_and_react_to_new_records();
    generator.run_fault_phase(options.fault_phase_end());
    let calm_from = (!generator.has_failed()).then(|| generator.moment());
    let faults = generator.command_count();

    // The first of these failures is reported.
    let must_progress = options.demands_progress() && !profile.has(FuzzActionKind::Routes);
    let recovery_random = must_progress.then(|| Random::new(seed, RECOVERY_PURPOSE));
    let failure = check_safety_then_liveness(&mut generator, recovery_random)
        .or_else(|| {
            generator
                .world
                .wrong_steps()
                .first()
                .map(Failure::from_wrong_step)
        })
        .or_else(|| find_refused_workload_command::<M>(seed));

    let mut coverage = generator.coverage;
    let end = Moment::of(world);
    coverage.examined = world.state_machine_check_counts();
    RunOutcome {
        faults,
        calm_from,
        end,
        failure,
        coverage,
        delivered: world.delivered(),
        trace_hash: world.trace_hash(),
    }
}

/// Returns a failure if the workload has commands that never reach the state machine. They test nothing.
fn find_refused_workload_command<M: Workload>(seed: u64) -> Option<Failure> {
    let mut random = Random::new(seed, SAMPLES_PURPOSE);
    let mut lines = (0..SAMPLE_COUNT).map(|_| M::command(&mut random));
    lines.find_map(|line| {
        // Only a refused command has a substitute, which is applied in its place.
        let refusal = M::substitute_for(&MachineVtable::of::<M>().encode_command(&line))?;
        let reason = match M::parse_command(&line) {
            Ok(_) => M::describe(&refusal),
            Err(error) => error.to_string(),
        };
        Some(Failure {
            broken: Broken::NodeFailed,
            at: VirtualTime::default(),
            detail: plain(&format!("The command `{line}` never reaches `apply`: {reason}")),
        })
    })
}

/// Returns the fault profile of a seed.
pub(super) fn profile_of(seed: u64, options: &Options) -> FaultProfile {
    FaultProfile::generate(
        &mut Random::new(seed, PROFILE_PURPOSE),
        options.nodes,
        options.rules,
    )
}

/// Returns the failure of a run after its fault phase. If there is none yet and `recovery` is given, runs
/// the recovery phase with these random numbers, and checks again.
pub(super) fn check_safety_then_liveness<M: Workload>(
    generator: &mut FuzzCommandGenerator<'_, M>,
    recovery: Option<Random>,
) -> Option<Failure> {
    if let Some(failure) = find_safety_failure(generator) {
        return Some(failure);
    }

    let unmet = recovery.and_then(|random| {
        generator.random = random;
        generator.heal_core_and_check_liveness().err()
    });

    // A violated property explains missing progress, so it is reported first.
    if let Some(failure) = find_safety_failure(generator).or_else(|| find_client_history_failure(generator)) {
        return Some(failure);
    }

    let unmet = unmet?;
    Some(Failure {
        broken: Broken::Liveness(unmet.demand),
        at: generator.world.now(),
        detail: unmet.detail,
    })
}

/// Checks the history of the clients alone. This also tests the other checks, which should have
/// found the problem before.
fn find_client_history_failure<M: Workload>(generator: &mut FuzzCommandGenerator<'_, M>) -> Option<Failure> {
    let judgement = M::judge_clients(generator.world);
    let coverage = &mut generator.coverage;
    coverage.count(Counter::Judged, judgement.operations);
    coverage.count(Counter::Undecided, judgement.undecided);

    let detail = judgement
        .wrong
        .or_else(|| generator.world.wrong_answer().map(str::to_owned))?;
    Some(Failure {
        broken: Broken::Clients,
        at: generator.world.now(),
        detail,
    })
}

/// Returns the violated property, or else the failure of a node.
fn find_safety_failure<M: Workload>(generator: &FuzzCommandGenerator<'_, M>) -> Option<Failure> {
    let at = generator.world.now();
    if let Some(violation) = generator.world.violation() {
        return Some(Failure {
            broken: Broken::Property(violation.property),
            at,
            detail: violation.detail.clone(),
        });
    }

    let NodeFailure { node, reason } = generator.node_failure.as_ref()?;
    Some(Failure {
        broken: Broken::NodeFailed,
        at,
        detail: format!("{node}: {reason}"),
    })
}

fn panic_message(payload: &(dyn std::any::Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| payload.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without a message".to_owned())
}
