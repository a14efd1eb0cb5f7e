//! Runs a program in a situation, and finds its first mistake.

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::{Condition, Watch};
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::rehearsal::describe_actual_state;
use raft_play_files::save::script::Script;
use raft_simulator::check::Property;
use raft_simulator::playground::{
    Command, HostKind, MachineVtable, ProgramSource, ServerNames, Settings, Simulation, TimedCommand,
    WorldError, WorldOptions, WrongStep,
};

use super::stages::{LabTestSituation, first_stage_enforcing};
use crate::programs::Programs;
use crate::programs::observed::has_clock;

const NANOS_PER_MILLI: u64 = 1_000_000;

/// Why a cluster of the user's programs can't start.
#[derive(Debug, thiserror::Error)]
pub enum LabStartError {
    #[error("{0}")]
    Programs(String),
    #[error(transparent)]
    World(#[from] WorldError),
}

/// A run in which the program made a mistake.
pub struct FailedRun {
    /// Description of the mistake. It ends with the time and seed, e.g. `(at 0.100 s, seed 1)`.
    pub description: String,
    /// The steps that broke a rule of Figure 2. They led to the mistake.
    pub wrong_steps: Vec<WrongStep>,
    /// The rule that the program broke, if a check found the mistake.
    pub rule: Option<String>,
    /// True if the program crashed, hung, or gave an answer that violates the protocol.
    pub is_protocol_error: bool,
    pub nodes: u64,
    pub seed: u64,
    /// The commands that reproduce the run, up to the mistake.
    pub script: Script,
}

impl LabTestSituation {
    /// Runs the situation, and returns a report if the program makes a mistake.
    ///
    /// Appends all steps that break a rule of Figure 2 to `wrong_steps`. If the program passes,
    /// these steps only break rules of later stages.
    pub fn run_and_report_mistake(
        &self,
        programs: &Programs,
        (stage, seed): (usize, u64),
        wrong_steps: &mut Vec<WrongStep>,
    ) -> Result<Option<FailedRun>, LabStartError> {
        let mut run = self.run_on_new_cluster(programs, seed, self.parse_commands())?;
        wrong_steps.extend_from_slice(run.world.wrong_steps());

        // Don't shrink after a protocol error: a program that hangs would use up its time limit in
        // every attempt.
        if let Some(property) = run.violated_property()
            && property != Property::ProgramAnswers
        {
            run = self.shrink_run(programs, seed, run, property)?;
        }

        Ok(self.build_report_if_failed(run, stage, seed))
    }

    /// Removes the commands that `run` does not need to violate `property`. A situation can have
    /// commands that only serve to expose other mistakes.
    fn shrink_run(
        &self,
        programs: &Programs,
        seed: u64,
        mut run: LabSituationRun,
        property: Property,
    ) -> Result<LabSituationRun, LabStartError> {
        // Try to leave out each command, from the last to the first.
        let mut index = run.executed_commands.len();
        while index > 0 {
            index -= 1;
            let mut fewer_commands = run.executed_commands.clone();
            fewer_commands.remove(index);

            let shorter_run = self.run_on_new_cluster(programs, seed, fewer_commands)?;
            if shorter_run.violated_property() == Some(property) {
                run = shorter_run;
                // The violation may come earlier, which drops the commands after it.
                index = index.min(run.executed_commands.len());
            }
        }
        Ok(run)
    }

    /// Returns the report for `run`, or `None` if the run passes `stage`.
    fn build_report_if_failed(&self, run: LabSituationRun, stage: usize, seed: u64) -> Option<FailedRun> {
        let violated_property = run.violated_property();
        let is_protocol_error = violated_property == Some(Property::ProgramAnswers);
        let world = &run.world;
        let wrong_step = find_wrong_step(world, stage);

        // A wrong step fails the test even if it has caused no harm.
        let (description, time) = match (run.failure, wrong_step) {
            (Some(failure), _) => (failure, world.now()),
            (None, Some(step)) => (step.to_string(), step.at),
            (None, None) => return None,
        };

        // Prefer the rule of the wrong step. It comes before the violation, and is the rule that
        // the student has missed.
        let rule = match wrong_step {
            Some(step) if !is_protocol_error => {
                Some(format!("{}: {}.", step.rule.section(), step.rule.sentence()))
            }
            _ => violated_property.map(describe_property_rule),
        };

        Some(FailedRun {
            is_protocol_error,
            description: format!("{description} (at {time} s, seed {seed})"),
            wrong_steps: world.wrong_steps().to_vec(),
            rule,
            nodes: self.nodes,
            seed,
            script: Script {
                until: Some(world.now()),
                after: Some(world.carried_out()),
                commands: run.executed_commands,
                ..Script::default()
            },
        })
    }

    /// Runs the situation once, without shrinking, and describes the program's mistake, if any.
    #[cfg(test)]
    pub(crate) fn find_mistake_without_shrinking(
        &self,
        programs: &Programs,
        stage: usize,
        seed: u64,
    ) -> Option<String> {
        let run = self
            .run_on_new_cluster(programs, seed, self.parse_commands())
            .expect("the program starts");
        let wrong_step = find_wrong_step(&run.world, stage).map(ToString::to_string);
        run.failure.or(wrong_step)
    }

    /// Returns true if the situation's facts can be checked with these programs.
    ///
    /// They can't if the situation configures timers and a program has its own clock, because such
    /// a program does not use the simulator's timers.
    pub fn can_check_facts(&self, programs: &Programs) -> bool {
        if !has_clock(programs) {
            return true;
        }

        let configures_timers = self.parse_commands().iter().any(|timed_command| {
            matches!(
                timed_command.command,
                Command::ElectionTimeout { .. } | Command::Heartbeat { .. }
            )
        });
        !configures_timers
    }

    /// Parses `self.commands`, e.g. `(at: 0, do: Crash(2)), (at: 0.02, do: FireTimer(1))`.
    fn parse_commands(&self) -> Vec<TimedCommand> {
        let script = Script::parse(&format!("(commands: [{}])", self.commands));
        script.expect("the situations are valid scripts").commands
    }

    /// Starts a cluster with the programs, and executes `commands` up to the first failure.
    fn run_on_new_cluster(
        &self,
        programs: &Programs,
        seed: u64,
        mut commands: Vec<TimedCommand>,
    ) -> Result<LabSituationRun, LabStartError> {
        let options = WorldOptions {
            nodes: self.nodes,
            seed,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let running_programs = programs.start(self.nodes).map_err(LabStartError::Programs)?;
        let mut world = Simulation::begin(MachineVtable::key_value(), options, running_programs)?;

        let can_check_facts = self.can_check_facts(programs);
        let mut executed_count = 0;
        let failure = self.play_until_failure(&mut world, &commands, &mut executed_count, can_check_facts);
        commands.truncate(executed_count);

        Ok(LabSituationRun {
            world,
            executed_commands: commands,
            failure,
        })
    }

    /// Executes `commands`, and checks each fact at its time. Stops at the first failure, and
    /// describes it, e.g. `Expected: S1 leads term 1. Instead, no server leads, S1 campaigns in term 1`.
    ///
    /// Counts the executed commands in `executed_count`. If `can_check_facts` is false, only a
    /// violated guarantee is a failure, and refused commands are skipped.
    fn play_until_failure(
        &self,
        world: &mut Simulation,
        commands: &[TimedCommand],
        executed_count: &mut usize,
        can_check_facts: bool,
    ) -> Option<String> {
        for &(millis, fact) in self.facts {
            let fact_time = VirtualTime::from_nanos(millis * NANOS_PER_MILLI);
            let due_commands = commands[*executed_count..]
                .iter()
                .take_while(|command| command.at < fact_time);
            let mut player = CommandPlayer::through_time(fact_time)
                .with_commands(due_commands.cloned())
                .stopping_at_violations(true);

            // Run up to the time of the fact. The cluster can refuse a command, e.g. a proposal
            // while there is no leader.
            let planned_count = *executed_count + player.pending_command_count();
            while let PlayerStopReason::Refused(_, error) = player.play(world) {
                if can_check_facts {
                    // The refused command does not count as executed.
                    *executed_count = planned_count - player.pending_command_count() - 1;
                    return Some(format!("A step of this test is impossible: {error}"));
                }
            }
            *executed_count = planned_count - player.pending_command_count();

            if let Some(violation) = world.violation() {
                return Some(violation.detail.clone());
            }

            let condition: Condition = fact.parse().expect("the situations have valid conditions");
            let cluster = world.snapshot();
            if can_check_facts && !Watch::new(condition.clone()).is_met(&cluster, &[]) {
                let actual_state = describe_actual_state(&condition, &cluster, ServerNames::usual());
                return Some(format!("Expected: {fact}. Instead, {actual_state}"));
            }
        }
        None
    }
}

/// Returns the first step that breaks a rule of `stage` or of an earlier stage. Such a step can be
/// harmless in this run, but harmful with another seed.
fn find_wrong_step(world: &Simulation, stage: usize) -> Option<&WrongStep> {
    world
        .wrong_steps()
        .iter()
        .find(|step| first_stage_enforcing(step.rule) <= stage)
}

/// The result of running the commands of a situation.
struct LabSituationRun {
    world: Simulation,
    /// The commands up to the first failure.
    executed_commands: Vec<TimedCommand>,
    /// Description of the first failure: a refused command, a violated guarantee, or a false fact.
    failure: Option<String>,
}

impl LabSituationRun {
    fn violated_property(&self) -> Option<Property> {
        self.world.violation().map(|violation| violation.property)
    }
}

/// Returns the rule that a student must follow to satisfy `property`, e.g.
/// `docs/PROTOCOL.md describes what a program must answer.`
pub(crate) fn describe_property_rule(property: Property) -> String {
    match property {
        Property::SyncedSurvives => {
            "Figure 2: currentTerm, votedFor and log are saved, and restored after a restart.".to_owned()
        }
        Property::ProgramAnswers => "docs/PROTOCOL.md describes what a program must answer.".to_owned(),
        _ => format!("{}: {}.", property.section(), property.sentence()),
    }
}
