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
use super::generator::FuzzCommandGenerator;
use super::plan::{Moment, Plan};
use super::profile::{FaultProfile, FuzzActionKind};
use super::random::Random;
use super::recovery::Demand;
use super::twin::RepeatMethod;
use super::watchdog::ApplyHangWatchdog;
use crate::check::Property;
use crate::playground::{HostKind, ProgramSource, StepRule, World, WrongStep};

/// Purposes of a seed's random choices, which are independent.
const PROFILE: u64 = 1;
const ACTIONS: u64 = 2;
pub(super) const RECOVERY: u64 = 3;
const SAMPLES: u64 = 4;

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
    /// Programs of the user that run as servers. Commands that programs can't take part in are left
    /// out.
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
    fn recovery_from(&self) -> VirtualTime {
        let faults = self.length.saturating_sub(RECOVERY_DURATION).max(self.length / 2);
        VirtualTime::default().after(faults)
    }

    /// Creates the world at the beginning of a plan.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if a program can't start.
    pub(super) fn begin<M: Inspect + Default>(&self, plan: &Plan) -> Result<World<M>, String> {
        let programs = self.programs.as_ref().map(|programs| programs.start(plan.nodes));
        let programs = programs.transpose()?.unwrap_or_default();
        Ok(plan.begin_with(self.rules, HostKind::Inline, programs))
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
            Self::Determinism(twin) => write!(formatter, "determinism: {twin}"),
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
    pub(super) fn of(step: &WrongStep) -> Self {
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
    let mut given = Vec::new();
    let mut world: World<M> = match options.begin(&run.plan) {
        Ok(world) => world,
        Err(detail) => {
            let (broken, at) = (Broken::NodeFailed, VirtualTime::default());
            run.failure = Some(Failure { broken, at, detail });
            return run;
        }
    };
    let over = catch_unwind(AssertUnwindSafe(|| {
        let mut generator =
            FuzzCommandGenerator::new(&mut world, Random::new(seed, ACTIONS), &profile, &mut given);
        generator.look();
        generator.run(options.recovery_from());
        let calm_from = (!generator.is_over()).then(|| generator.moment());
        let faults = generator.given_so_far();
        let must_progress = options.demands_progress() && !profile.has(FuzzActionKind::Routes);
        let failure = judge(&mut generator, must_progress.then(|| Random::new(seed, RECOVERY)));
        let failure = failure.or_else(|| generator.world.wrong_steps().first().map(Failure::of));
        let failure = failure.or_else(|| refused_sample::<M>(seed));
        let (mut coverage, end) = (generator.coverage, Moment::of(&world));
        coverage.examined = world.examined();
        (
            failure,
            (faults, calm_from),
            coverage,
            end,
            world.delivered(),
            world.trace_hash(),
        )
    }));
    run.plan.commands = given;
    run.wrong_steps = world.wrong_steps().to_vec();
    match over {
        Ok((failure, (faults, calm_from), coverage, end, delivered, trace_hash)) => Run {
            faults,
            calm_from,
            end,
            failure,
            coverage,
            delivered,
            trace_hash,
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

/// Returns a failure if the workload has commands that never reach the state machine. They test nothing.
fn refused_sample<M: Workload>(seed: u64) -> Option<Failure> {
    let mut random = Random::new(seed, SAMPLES);
    let mut lines = (0..SAMPLE_COUNT).map(|_| M::command(&mut random));
    lines.find_map(|line| {
        let refusal = M::substitute_for(&World::<M>::bytes_of(&line))?;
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
    FaultProfile::of(&mut Random::new(seed, PROFILE), options.nodes, options.rules)
}

/// Returns the failure of a run. Without one, and if `recovery` is given, runs the recovery phase
/// and returns an unmet requirement.
pub(super) fn judge<M: Workload>(
    generator: &mut FuzzCommandGenerator<'_, M>,
    recovery: Option<Random>,
) -> Option<Failure> {
    if let Some(failure) = found(generator) {
        return Some(failure);
    }
    let unmet = recovery.and_then(|random| {
        generator.random = random;
        generator.recover().err()
    });
    // A violated property explains missing progress, so it is reported first.
    let found = found(generator).or_else(|| judge_clients(generator));
    found.or_else(|| {
        let unmet = unmet?;
        Some(Failure {
            broken: Broken::Liveness(unmet.demand),
            at: generator.world.now(),
            detail: unmet.detail,
        })
    })
}

/// Checks the history of the clients alone. This also tests the other checks, which should have
/// found the problem before.
fn judge_clients<M: Workload>(generator: &mut FuzzCommandGenerator<'_, M>) -> Option<Failure> {
    let judgement = M::judge_clients(generator.world);
    let coverage = &mut generator.coverage;
    coverage.count(Counter::Judged, judgement.operations);
    coverage.count(Counter::Undecided, judgement.undecided);
    Some(Failure {
        broken: Broken::Clients,
        at: generator.world.now(),
        detail: judgement
            .wrong
            .or_else(|| generator.world.wrong_answer().map(str::to_owned))?,
    })
}

fn found<M: Workload>(generator: &FuzzCommandGenerator<'_, M>) -> Option<Failure> {
    let at = generator.world.now();
    if let Some(violation) = generator.world.violation() {
        let (broken, detail) = (Broken::Property(violation.property), violation.detail.clone());
        return Some(Failure { broken, at, detail });
    }
    let (node, reason) = generator.failed.as_ref()?;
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
