//! Runs one trial, and measures it.

use std::time::Duration;

use raft_consensus::types::{Term, VirtualTime};
use raft_play_files::language::WaitCommand;
use raft_play_files::lesson::Condition;
use raft_play_files::player::{CommandPlayer, PlayableCluster as _, PlayerStopReason};
use raft_play_files::rehearsal::Rehearsal;
use raft_play_files::save::Save;
use raft_simulator::playground::{
    CommandError, HostKind, ImageError, MachineVtable, RequestOutcome, Simulation, StepTime as _,
    TimedCommand,
};

use super::{Experiment, Measure};

/// Maximum number of events of a trial. A trial that needs more is stopped with an error.
const EVENTS_MAX: u64 = 50_000_000;

/// Result of a trial.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    /// Seed of the trial.
    pub seed: u64,
    /// The measured value, in the unit of the [`Measure`].
    pub value: f64,
    /// False if the condition was not met before the time limit. Then the true value is higher.
    pub is_complete: bool,
}

/// Reason why a trial has no result.
#[derive(Debug, thiserror::Error)]
pub enum TrialError {
    /// The starting state is impossible.
    #[error(transparent)]
    Image(#[from] ImageError),
    /// A command is not possible, or the commands leave nothing to measure.
    #[error("the command at {at} s: {source}")]
    Command {
        /// The time of the command.
        at: VirtualTime,
        /// The reason.
        source: CommandError,
    },
    /// A command comes after the time limit.
    #[error("the command at {at} s comes after the end of the trial, at {end} s. Change `time`")]
    Late {
        /// The time of the command.
        at: VirtualTime,
        /// The end of the trial.
        end: VirtualTime,
    },
    /// There were too many events.
    #[error("more than {EVENTS_MAX} events by {0} s. Change `time`, or reduce the workload")]
    Events(VirtualTime),
    /// The trial leaves nothing to measure from this time on, for this reason.
    #[error("nothing can be measured from {0} s on: {1}")]
    NothingToMeasure(VirtualTime, &'static str),
}

/// A running trial.
struct Trial {
    rehearsal: Rehearsal,
    /// The time at which the trial reaches its limit.
    end: VirtualTime,
}

impl Experiment {
    /// Runs a trial and measures it. The result depends only on the save.
    ///
    /// # Errors
    ///
    /// If a command is not possible, for example because there is no leader.
    pub fn measure(&self, trial: Save) -> Result<Sample, TrialError> {
        self.run_and_measure(trial, true)
    }

    /// Runs a trial and measures it. With `skips_messages`, conditions are checked only after the
    /// events that can change them. That is faster, and a test checks that the result is the same.
    fn run_and_measure(&self, save: Save, skips_messages: bool) -> Result<Sample, TrialError> {
        let seed = save.image.seed;
        let mut trial = self.restore_trial_and_run_commands(save, skips_messages)?;

        let (value, is_complete) = match &self.measure {
            Measure::Time { until } => trial.measure_millis_until(until)?,
            Measure::Terms { until } => trial.count_new_terms(until.as_ref())?,
            Measure::Share { of } => (trial.measure_percent_of_time(of)?, true),
            Measure::Answered { within } => (trial.measure_percent_answered(*within)?, true),
        };
        Ok(Sample {
            seed,
            value,
            is_complete,
        })
    }

    /// Restores the cluster of a trial, and runs it up to its last command, where measuring starts.
    fn restore_trial_and_run_commands(&self, save: Save, skips_messages: bool) -> Result<Trial, TrialError> {
        let mut world = Simulation::restore(MachineVtable::key_value(), save.image, HostKind::Inline, None)?;
        if matches!(self.measure, Measure::Answered { .. }) {
            world.keep_calls().map_err(|source| TrialError::Command {
                at: world.now(),
                source,
            })?;
        }

        // Records only tell the player when it must check a condition.
        if skips_messages && self.measure.condition().is_none() {
            world.keep_no_records();
        }

        let end = world.now().after(self.time);
        let rehearsal = Rehearsal::new(world, &[])
            .with_event_budget(EVENTS_MAX)
            .skipping_irrelevant_condition_checks(skips_messages);
        let mut trial = Trial { rehearsal, end };
        trial.execute_commands(save.then)?;
        Ok(trial)
    }
}

impl Trial {
    /// Runs the cluster until `player` stops, and calls `after_event` after each event. Fails if
    /// the trial exceeds [`EVENTS_MAX`].
    fn run_player(
        &mut self,
        player: CommandPlayer,
        mut after_event: impl FnMut(&mut Rehearsal),
    ) -> Result<PlayerStopReason, TrialError> {
        let stop_reason = self.rehearsal.play_while(player, |rehearsal, _| {
            after_event(rehearsal);
            true
        });
        stop_reason.map_err(|_| TrialError::Events(self.rehearsal.now()))
    }

    /// Executes all commands at their scheduled times.
    fn execute_commands(&mut self, commands: Vec<TimedCommand>) -> Result<(), TrialError> {
        let end = self.end;
        if let Some(late_command) = commands.iter().find(|command| command.at > end) {
            return Err(TrialError::Late {
                at: late_command.at,
                end,
            });
        }

        match self.run_player(CommandPlayer::for_commands(commands), |_| {})? {
            PlayerStopReason::Refused(command, source) => Err(TrialError::Command {
                at: command.at,
                source,
            }),
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Violation => Ok(()),
        }
    }

    /// Runs to the end of the trial, and calls `after_event` after each event.
    fn run_to_end(&mut self, after_event: impl FnMut(&mut Rehearsal)) -> Result<(), TrialError> {
        self.run_player(CommandPlayer::through_time(self.end), after_event)?;
        Ok(())
    }

    /// Runs until a condition is met, and returns that time, or `None` if the trial ends first.
    fn run_until(&mut self, condition: &Condition) -> Result<Option<VirtualTime>, TrialError> {
        let player = self
            .rehearsal
            .create_player_for_wait(&WaitCommand::Until(condition.clone()));
        let stop_reason = self.run_player(player.with_time_limit(self.end), |_| {})?;
        if stop_reason == PlayerStopReason::Goal {
            Ok(Some(self.rehearsal.now()))
        } else {
            Ok(None)
        }
    }

    /// Runs until a condition is met or the trial ends. Returns the elapsed milliseconds, and
    /// whether the condition was met.
    fn measure_millis_until(&mut self, condition: &Condition) -> Result<(f64, bool), TrialError> {
        let start = self.rehearsal.now();
        let met_at = self.run_until(condition)?;
        let elapsed = met_at.unwrap_or(self.end).since(start);
        Ok((to_millis(elapsed), met_at.is_some()))
    }

    /// Runs until a condition is met or the trial ends. Returns the number of new terms, and
    /// whether the count is complete. Without a condition, it always is.
    fn count_new_terms(&mut self, until: Option<&Condition>) -> Result<(f64, bool), TrialError> {
        let initial_term = self.highest_term();
        let is_complete = if let Some(condition) = until {
            self.run_until(condition)?.is_some()
        } else {
            self.run_to_end(|_| {})?;
            true
        };

        let new_terms = self.highest_term().number() - initial_term.number();
        Ok((
            f64::from(u32::try_from(new_terms).unwrap_or(u32::MAX)),
            is_complete,
        ))
    }

    /// Runs to the end, and returns the percentage of that time during which a condition is met.
    fn measure_percent_of_time(&mut self, condition: &Condition) -> Result<f64, TrialError> {
        let start = self.rehearsal.now();
        if start == self.end {
            let reason = "the trial ends with its last command. Change `time`";
            return Err(TrialError::NothingToMeasure(start, reason));
        }

        let mut watcher = self.rehearsal.create_condition_watch(condition.clone());
        let mut check_condition =
            |rehearsal: &mut Rehearsal| watcher.is_met(&rehearsal.snapshot(), rehearsal.executed_commands());

        // The result of a check holds until the next check.
        let mut is_met = check_condition(&mut self.rehearsal);
        let mut last_check = start;
        let mut time_met = Duration::ZERO;
        self.run_to_end(|rehearsal| {
            if !rehearsal.can_last_event_affect(condition) {
                return;
            }
            let now = rehearsal.now();
            if is_met {
                time_met += now.since(last_check);
            }
            last_check = now;
            is_met = check_condition(rehearsal);
        })?;
        if is_met {
            time_met += self.end.since(last_check);
        }

        Ok(to_percent(to_millis(time_met), to_millis(self.end.since(start))))
    }

    /// Runs to the end, and returns the percentage of client requests that were answered in time.
    fn measure_percent_answered(&mut self, time_limit: Duration) -> Result<f64, TrialError> {
        let start = self.rehearsal.now();
        self.run_to_end(|_| {})?;

        let mut requests = 0_u32;
        let mut answered_in_time = 0_u32;
        if let Some(history) = self.rehearsal.world_mut().calls() {
            for call in history.calls.iter() {
                // Count a request only if its whole time limit lies within the measurement.
                if call.called < start || call.called.after(time_limit) > self.end {
                    continue;
                }
                requests += 1;

                if let RequestOutcome::Answer { at: answered_at, .. } = call.told()
                    && answered_at.since(call.called) <= time_limit
                {
                    answered_in_time += 1;
                }
            }
        }

        if requests == 0 {
            let reason = "no client sends a request whose `within` ends before the trial does. Add a command \
                          such as `workload 10`, or change `time`";
            return Err(TrialError::NothingToMeasure(start, reason));
        }
        Ok(to_percent(f64::from(answered_in_time), f64::from(requests)))
    }

    /// Returns the highest term of all servers.
    fn highest_term(&mut self) -> Term {
        let terms = self.rehearsal.snapshot().nodes.into_iter().map(|node| node.term);
        terms.max().unwrap_or_default()
    }
}

fn to_millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

/// Returns `part` as a percentage of `total`, which must not be 0.
fn to_percent(part: f64, total: f64) -> f64 {
    part / total * 100.0
}

#[cfg(test)]
mod tests {
    use crate::experiment::shipped::KIND;
    use crate::experiment::{Experiment, shipped};

    /// Checking conditions after selected events finds the same moments as after every event.
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn skipping_messages_does_not_change_measurements() {
        for name in shipped() {
            let experiment = Experiment::parse(KIND.shipped_text(name).unwrap(), name).unwrap();
            for case in &experiment.cases {
                for seed in 1..=3 {
                    let trial = || experiment.trial(case, seed).unwrap();
                    let without_skipping = experiment.run_and_measure(trial(), false).unwrap();
                    assert_eq!(
                        experiment.run_and_measure(trial(), true).unwrap(),
                        without_skipping,
                        "{name} {}",
                        case.name()
                    );
                }
            }
        }
    }
}
