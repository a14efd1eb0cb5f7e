//! Runs a program in a situation, and finds its first mistake.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::lesson::{Condition, Watch};
use raft_play_files::save::script::Script;
use raft_server::machine::KeyValue;
use raft_simulator::check::Property;
use raft_simulator::playground::{
    Command, HostKind, ProgramSource, Settings, TimedCommand, World, WorldError, WorldOptions, WrongStep,
};

use super::stages::{LabTestSituation, stage_of};
use crate::programs::Programs;
use crate::programs::observed::has_clock;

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
    /// What is wrong, in a sentence.
    pub sentence: String,
    /// The steps that broke a rule of Figure 2. They led to the mistake.
    pub wrong_steps: Vec<WrongStep>,
    /// The rule that the program broke, if a check found the mistake.
    pub rule: Option<String>,
    /// True if the program crashed, hung, or gave an answer that the protocol does not have.
    pub is_protocol: bool,
    pub nodes: u64,
    pub seed: u64,
    /// The commands, up to the mistake.
    pub script: Script,
}

impl LabTestSituation {
    /// Runs the situation. Returns the first mistake of the program, if it makes one. Adds the steps
    /// that break a rule of a later stage to `wrong_steps`.
    pub fn mistake(
        &self,
        programs: &Programs,
        (stage, seed): (usize, u64),
        wrong_steps: &mut Vec<WrongStep>,
    ) -> Result<Option<FailedRun>, LabStartError> {
        let mut commands = self.script();
        let mut attempt = self.attempt(programs, seed, &commands)?;
        wrong_steps.extend_from_slice(attempt.world.wrong_steps());
        // A program that does not answer would use up its time limit in each attempt.
        let shortened = attempt
            .violated()
            .filter(|property| *property != Property::ProgramAnswers);
        if let Some(property) = shortened {
            // Some commands are only necessary for other programs.
            commands.truncate(attempt.executed);
            let mut place = commands.len();
            while place > 0 {
                place -= 1;
                let mut fewer = commands.clone();
                fewer.remove(place);
                let other = self.attempt(programs, seed, &fewer)?;
                if other.violated() == Some(property) {
                    fewer.truncate(other.executed);
                    place = place.min(fewer.len());
                    (attempt, commands) = (other, fewer);
                }
            }
        }
        let LabSituationRun {
            world,
            executed,
            wrong,
        } = attempt;
        commands.truncate(executed);
        // A wrong step comes before its harm, and names the rule that the student has missed.
        let cause = wrong_step(&world, stage);
        let violated = world.violation().map(|violation| violation.property);
        let is_protocol = violated == Some(Property::ProgramAnswers);
        let rule = cause.filter(|_| !is_protocol);
        let rule = rule.map(|step| format!("{}: {}.", step.rule.section(), step.rule.sentence()));
        let step = cause.filter(|_| wrong.is_none());
        let at = step.map_or(world.now(), |step| step.at);
        Ok(wrong.or(step.map(ToString::to_string)).map(|sentence| FailedRun {
            is_protocol,
            sentence: format!("{sentence} (at {at} s, seed {seed})"),
            wrong_steps: world.wrong_steps().to_vec(),
            rule: rule.or(violated.map(rule_of)),
            nodes: self.nodes,
            seed,
            script: Script {
                until: Some(world.now()),
                after: Some(world.carried_out()),
                commands,
                ..Script::default()
            },
        }))
    }

    /// Like [`mistake`](Self::mistake), but only says what is wrong, and so needs a single run.
    #[cfg(test)]
    pub(crate) fn finds(&self, programs: &Programs, (stage, seed): (usize, u64)) -> Option<String> {
        let attempt = self
            .attempt(programs, seed, &self.script())
            .expect("the program starts");
        let step = wrong_step(&attempt.world, stage).map(ToString::to_string);
        attempt.wrong.or(step)
    }

    /// False if the facts depend on timers that the programs don't use, because they have a clock.
    pub fn is_staged(&self, programs: &Programs) -> bool {
        let sets_timers = |timed: &TimedCommand| {
            matches!(
                timed.command,
                Command::ElectionTimeout { .. } | Command::Heartbeat { .. }
            )
        };
        !has_clock(programs) || !self.script().iter().any(sets_timers)
    }

    fn script(&self) -> Vec<TimedCommand> {
        let script = Script::parse(&format!("(commands: [{}])", self.commands));
        script.expect("the situations are valid scripts").commands
    }

    /// Starts a cluster with the programs, and executes the commands up to the first mistake.
    fn attempt(
        &self,
        programs: &Programs,
        seed: u64,
        commands: &[TimedCommand],
    ) -> Result<LabSituationRun, LabStartError> {
        let options = WorldOptions {
            nodes: self.nodes,
            seed,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let started = programs.start(self.nodes).map_err(LabStartError::Programs)?;
        let mut world = World::with_programs(options, started)?;
        let mut executed = 0;
        let wrong = self.play(&mut world, commands, &mut executed, self.is_staged(programs));
        Ok(LabSituationRun {
            world,
            executed,
            wrong,
        })
    }

    /// Executes the commands up to the first mistake, and counts them in `executed`. Checks the
    /// facts. Returns what is wrong.
    fn play(
        &self,
        world: &mut World<KeyValue>,
        commands: &[TimedCommand],
        executed: &mut usize,
        is_staged: bool,
    ) -> Option<String> {
        for &(millis, fact) in self.facts {
            let at = VirtualTime::from_nanos(millis * 1_000_000);
            let due = commands[*executed..].iter().take_while(|timed| timed.at < at);
            let mut player = CommandPlayer::through(at)
                .after(due.cloned())
                .stopping_at_violations(true);

            let planned = *executed + player.commands_left();
            while let PlayerStopReason::Refused(_, error) = player.play(world) {
                if is_staged {
                    *executed = planned - player.commands_left() - 1;
                    // For example, there is no leader.
                    return Some(format!("A step of this test is impossible: {error}"));
                }
            }
            *executed = planned - player.commands_left();

            if let Some(violation) = world.violation() {
                return Some(violation.detail.clone());
            }
            let condition: Condition = fact.parse().expect("the situations have valid conditions");
            if is_staged && !Watch::new(condition).is_met(&world.snapshot(), &[]) {
                return Some(format!("This should be true now, but is not: {fact}"));
            }
        }
        None
    }
}

/// Returns the first step against a rule of this stage or an earlier one. It can be harmless in this
/// run, and harmful with another seed.
fn wrong_step(world: &World<KeyValue>, stage: usize) -> Option<&WrongStep> {
    world
        .wrong_steps()
        .iter()
        .find(|step| stage_of(step.rule) <= stage)
}

/// A cluster after the commands of a situation.
struct LabSituationRun {
    world: World<KeyValue>,
    /// Number of commands up to the first mistake.
    executed: usize,
    /// The first mistake, in a sentence.
    wrong: Option<String>,
}

impl LabSituationRun {
    fn violated(&self) -> Option<Property> {
        self.world.violation().map(|violation| violation.property)
    }
}

/// Returns the rule behind a property, in a sentence.
pub(crate) fn rule_of(property: Property) -> String {
    match property {
        Property::SyncedSurvives => {
            "Figure 2: currentTerm, votedFor and log are saved, and restored after a restart.".to_owned()
        }
        Property::ProgramAnswers => "docs/PROTOCOL.md describes what a program must answer.".to_owned(),
        _ => format!("{}: {}.", property.section(), property.sentence()),
    }
}
