//! Runs one trial, and measures it.

use std::time::Duration;

use super::{Experiment, Measure};
use crate::consensus::Event;
use crate::lesson::{Condition, Fact, Watch};
use crate::machine::KeyValue;
use crate::playground::{
    CommandError, HostKind, ImageError, Record, RequestOutcome, Snapshot, TimedCommand, TraceEvent, World,
};
use crate::save::Save;
use crate::types::{Term, VirtualTime};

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
    world: World<KeyValue>,
    /// True if conditions are checked after every event, and not only after those that can change
    /// them.
    is_thorough: bool,
    /// The events of the last step.
    records: Vec<Record>,
    end: VirtualTime,
    events: u64,
    commands: Vec<TimedCommand>,
}

impl Experiment {
    /// Runs a trial and measures it. The result depends only on the save.
    ///
    /// # Errors
    ///
    /// If a command is not possible, for example because no server leads.
    pub fn measure(&self, trial: Save) -> Result<Sample, TrialError> {
        // How long there has been no leader changes without an event.
        let lasts = |condition: &Condition| {
            let mut facts = condition.facts();
            facts.any(|fact| matches!(fact, Fact::NoLeader { .. }))
        };
        let is_thorough = match &self.measure {
            Measure::Time { until } | Measure::Terms { until: Some(until) } => lasts(until),
            Measure::Share { of } => lasts(of),
            Measure::Terms { until: None } | Measure::Answered { .. } => false,
        };
        self.measure_with(trial, is_thorough)
    }

    fn measure_with(&self, trial: Save, is_thorough: bool) -> Result<Sample, TrialError> {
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
        let mut trial = Trial {
            end: world.now().after(self.time),
            world,
            is_thorough,
            records: Vec::new(),
            events: 0,
            commands: then,
        };
        trial.prepare()?;
        let (value, is_complete) = match &self.measure {
            Measure::Time { until } => {
                let begun = trial.world.now();
                let met = trial.run_until(until)?;
                (millis(met.unwrap_or(trial.end).since(begun)), met.is_some())
            }
            Measure::Terms { until } => {
                let before = trial.term();
                let is_complete = if let Some(until) = until {
                    trial.run_until(until)?.is_some()
                } else {
                    trial.run_on(|_| true)?;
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
    /// Gives all commands at their times.
    fn prepare(&mut self) -> Result<(), TrialError> {
        for timed in &self.commands {
            let at = timed.at;
            if at > self.end {
                return Err(TrialError::Late { at, end: self.end });
            }
            while self.world.next_event_at().is_some_and(|next| next < at) {
                self.world.go_on();
                self.world.step();
            }
            self.world.go_on();
            self.world.run_into(at, timed.after);
            let done = self.world.command(timed.command.clone());
            done.map_err(|source| TrialError::Command { at, source })?;
        }
        Ok(())
    }

    /// Runs to the end, or until `goes_on` returns false. It is called after every event that can
    /// change a condition.
    fn run_on(&mut self, mut goes_on: impl FnMut(&mut World<KeyValue>) -> bool) -> Result<(), TrialError> {
        while self.world.next_event_at().is_some_and(|next| next <= self.end) {
            self.events += 1;
            if self.events > EVENTS_MAX {
                return Err(TrialError::Events(self.world.now()));
            }
            // A violated guarantee stops time. The trial continues.
            self.world.go_on();
            self.world.step();
            self.world.drain_records_into(&mut self.records);
            let is_relevant = self.is_thorough || self.records.iter().any(can_change_a_condition);
            if is_relevant && !goes_on(&mut self.world) {
                return Ok(());
            }
        }
        self.world.go_on();
        self.world.run_until(self.end);
        Ok(())
    }

    /// Returns the time at which a condition is met, or `None` if that is not before the end.
    fn run_until(&mut self, condition: &Condition) -> Result<Option<VirtualTime>, TrialError> {
        let commands = std::mem::take(&mut self.commands);
        let mut watch = Watch::new(condition.clone());
        let mut is_met = |world: &mut World<KeyValue>| watch.is_met(&world.snapshot(), &commands);
        if is_met(&mut self.world) {
            return Ok(Some(self.world.now()));
        }
        let mut met = None;
        self.run_on(|world| {
            met = is_met(world).then(|| world.now());
            met.is_none()
        })?;
        Ok(met)
    }

    /// Returns the share of the remaining time during which a condition is met, in percent.
    fn share_of(&mut self, condition: &Condition) -> Result<f64, TrialError> {
        let commands = std::mem::take(&mut self.commands);
        let mut watch = Watch::new(condition.clone());
        let mut is_met = |snapshot: &Snapshot| watch.is_met(snapshot, &commands);
        let begun = self.world.now();
        if begun == self.end {
            let reason = "the trial ends with its last command. Change `time`";
            return Err(TrialError::nothing_to_measure(begun, reason));
        }

        let mut holds = is_met(&self.world.snapshot());
        let (mut since, mut total) = (begun, Duration::ZERO);
        self.run_on(|world| {
            let now = world.now();
            if holds {
                total += now.since(since);
            }
            since = now;
            holds = is_met(&world.snapshot());
            true
        })?;
        if holds {
            total += self.end.since(since);
        }
        Ok(percent(millis(total), millis(self.end.since(begun))))
    }

    /// Returns the share of requests that got a result in time, in percent.
    fn share_answered(&mut self, within: Duration) -> Result<f64, TrialError> {
        let begun = self.world.now();
        self.run_on(|_| true)?;
        let calls = self.world.calls().map(|calls| &calls.calls);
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
        let terms = self.world.snapshot().nodes.into_iter().map(|node| node.term);
        terms.max().unwrap_or_default()
    }
}

/// Returns false for frequent events that change nothing that a [`Condition`] can be about.
fn can_change_a_condition(record: &Record) -> bool {
    match &record.what {
        TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::Lost { .. }
        | TraceEvent::TimerFired { .. }
        | TraceEvent::WriteBegun { .. }
        | TraceEvent::Answered { .. } => false,
        TraceEvent::Node { event, .. } => !matches!(
            event,
            Event::OwnVoteCounted { .. }
                | Event::VoteGranted { .. }
                | Event::VoteRefused { .. }
                | Event::VoteCounted { .. }
                | Event::RoundConfirmed { .. }
                | Event::MatchAdvanced { .. }
                | Event::Flushed { .. }
                | Event::Ignored { .. }
        ),
        _ => true,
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
    fn no_event_that_changes_a_condition_is_left_out() {
        for name in shipped() {
            let experiment = named(name).unwrap();
            for case in &experiment.cases {
                for seed in 1..=3 {
                    let trial = || experiment.trial(case, seed).unwrap();
                    let all = experiment.measure_with(trial(), true).unwrap();
                    assert_eq!(
                        experiment.measure_with(trial(), false).unwrap(),
                        all,
                        "{name} {}",
                        case.name()
                    );
                }
            }
        }
    }
}
