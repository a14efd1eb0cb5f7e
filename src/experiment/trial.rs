//! Runs one trial, and measures it.

use std::time::Duration;

use raft_consensus::types::{Term, VirtualTime};
use raft_play_files::__private::language::{Rehearsal, WaitCommand};
use raft_play_files::__private::player::{CommandPlayer, PlayableCluster as _, PlayerStopReason};
use raft_play_files::lesson::Condition;
use raft_play_files::save::Save;
use raft_simulator::playground::{CommandError, HostKind, ImageError, RequestOutcome, TimedCommand, World};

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
    #[error("{}", refusal(*at, source))]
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
}

impl TrialError {
    /// The released enum can't get a variant for this. No simulated command has such an error.
    fn nothing_to_measure(at: VirtualTime, reason: &str) -> Self {
        let source = CommandError::Observed(reason.to_owned());
        Self::Command { at, source }
    }
}

fn refusal(at: VirtualTime, source: &CommandError) -> String {
    match source {
        CommandError::Observed(reason) => format!("nothing can be measured from {at} s on: {reason}"),
        _ => format!("the command at {at} s: {source}"),
    }
}

/// A running trial.
struct Trial {
    rehearsal: Rehearsal,
    end: VirtualTime,
}

impl Experiment {
    /// Runs a trial and measures it. The result depends only on the save.
    ///
    /// # Errors
    ///
    /// If a command is not possible, for example because no server leads.
    pub fn measure(&self, trial: Save) -> Result<Sample, TrialError> {
        self.measure_with(trial, true)
    }

    fn measure_with(&self, trial: Save, skips_messages: bool) -> Result<Sample, TrialError> {
        let Save { image, then, .. } = trial;
        let seed = image.seed;
        let mut world = World::restore(image, HostKind::Inline, None)?;
        if matches!(self.measure, Measure::Answered { .. }) {
            let kept = world.keep_calls();
            kept.map_err(|source| TrialError::Command {
                at: world.now(),
                source,
            })?;
        }

        // Records only tell the player when it must check a condition.
        if skips_messages && self.measure.condition().is_none() {
            world.keep_no_records();
        }

        let end = world.now().after(self.time);
        let rehearsal = Rehearsal::new(world, &[]).up_to(EVENTS_MAX);
        let mut trial = Trial {
            rehearsal: rehearsal.skipping_messages(skips_messages),
            end,
        };
        trial.prepare(then)?;

        let (value, is_complete) = match &self.measure {
            Measure::Time { until } => {
                let begun = trial.rehearsal.now();
                let met = trial.run_until(until)?;
                (millis(met.unwrap_or(trial.end).since(begun)), met.is_some())
            }
            Measure::Terms { until } => {
                let before = trial.term();
                let is_complete = if let Some(until) = until {
                    trial.run_until(until)?.is_some()
                } else {
                    trial.run_to_end(|_| {})?;
                    true
                };
                let terms = trial.term().number() - before.number();
                (f64::from(u32::try_from(terms).unwrap_or(u32::MAX)), is_complete)
            }
            Measure::Share { of } => (trial.share_of(of)?, true),
            Measure::Answered { within } => (trial.share_answered(*within)?, true),
        };
        Ok(Sample {
            seed,
            value,
            is_complete,
        })
    }
}

impl Trial {
    fn play(
        &mut self,
        player: CommandPlayer,
        mut watch: impl FnMut(&mut Rehearsal),
    ) -> Result<PlayerStopReason, TrialError> {
        let stop = self.rehearsal.play_while(player, |rehearsal, _| {
            watch(rehearsal);
            true
        });
        stop.map_err(|_| TrialError::Events(self.rehearsal.now()))
    }

    /// Gives all commands at their times.
    fn prepare(&mut self, commands: Vec<TimedCommand>) -> Result<(), TrialError> {
        let end = self.end;
        if let Some(late) = commands.iter().find(|timed| timed.at > end) {
            return Err(TrialError::Late { at: late.at, end });
        }

        match self.play(CommandPlayer::giving(commands), |_| {})? {
            PlayerStopReason::Refused(TimedCommand { at, .. }, source) => {
                Err(TrialError::Command { at, source })
            }
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Violation => Ok(()),
        }
    }

    /// Runs to the end, and calls `watch` after each event.
    fn run_to_end(&mut self, watch: impl FnMut(&mut Rehearsal)) -> Result<(), TrialError> {
        self.play(CommandPlayer::through(self.end), watch).map(drop)
    }

    /// Returns the time at which a condition is met, or `None` if that is not before the end.
    fn run_until(&mut self, condition: &Condition) -> Result<Option<VirtualTime>, TrialError> {
        let player = self.rehearsal.player_for(&WaitCommand::Until(condition.clone()));
        let stop = self.play(player.up_to(self.end), |_| {})?;
        Ok((stop == PlayerStopReason::Goal).then(|| self.rehearsal.now()))
    }

    /// Returns the share of the remaining time during which a condition is met, in percent.
    fn share_of(&mut self, condition: &Condition) -> Result<f64, TrialError> {
        let begun = self.rehearsal.now();
        if begun == self.end {
            let reason = "the trial ends with its last command. Change `time`";
            return Err(TrialError::nothing_to_measure(begun, reason));
        }

        let mut watch = self.rehearsal.watch(condition.clone());
        let mut is_met =
            |rehearsal: &mut Rehearsal| watch.is_met(&rehearsal.snapshot(), rehearsal.commands());
        let mut holds = is_met(&mut self.rehearsal);
        let (mut since, mut total) = (begun, Duration::ZERO);
        self.run_to_end(|rehearsal| {
            if !rehearsal.can_have_changed(condition) {
                return;
            }
            let now = rehearsal.now();
            if holds {
                total += now.since(since);
            }
            since = now;
            holds = is_met(rehearsal);
        })?;
        if holds {
            total += self.end.since(since);
        }
        Ok(percent(millis(total), millis(self.end.since(begun))))
    }

    /// Returns the share of requests that got a result in time, in percent.
    fn share_answered(&mut self, within: Duration) -> Result<f64, TrialError> {
        let begun = self.rehearsal.now();
        self.run_to_end(|_| {})?;
        let calls = self.rehearsal.world_mut().calls().map(|calls| &calls.calls);
        let (mut asked, mut answered) = (0_u32, 0_u32);
        for call in calls
            .into_iter()
            .flat_map(raft_consensus::types::ChunkedVec::iter)
        {
            if call.called < begun || call.called.after(within) > self.end {
                continue;
            }
            asked += 1;
            let is_in_time =
                matches!(call.told(), RequestOutcome::Answer { at, .. } if at.since(call.called) <= within);
            answered += u32::from(is_in_time);
        }

        if asked == 0 {
            let reason = "no client sends a request whose `within` ends before the trial does. Add a command \
                          such as `workload 10`, or change `time`";
            return Err(TrialError::nothing_to_measure(begun, reason));
        }
        Ok(percent(f64::from(answered), f64::from(asked)))
    }

    /// Returns the highest term of all servers.
    fn term(&mut self) -> Term {
        let terms = self.rehearsal.snapshot().nodes.into_iter().map(|node| node.term);
        terms.max().unwrap_or_default()
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

/// Returns a share in percent. The share of nothing is 0.
fn percent(part: f64, whole: f64) -> f64 {
    part / whole * 100.0
}

#[cfg(test)]
mod tests {
    use crate::experiment::{named, shipped};

    /// Checking conditions after selected events finds the same moments as after every event.
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn no_event_that_changes_a_condition_is_left_out() {
        for name in shipped() {
            let experiment = named(name).unwrap();
            for case in &experiment.cases {
                for seed in 1..=3 {
                    let trial = || experiment.trial(case, seed).unwrap();
                    let all = experiment.measure_with(trial(), false).unwrap();
                    assert_eq!(
                        experiment.measure_with(trial(), true).unwrap(),
                        all,
                        "{name} {}",
                        case.name()
                    );
                }
            }
        }
    }
}
