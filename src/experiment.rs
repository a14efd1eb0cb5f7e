//! Experiments: one cluster, many times, with different settings and seeds.
//!
//! An [`Experiment`] is a file with a starting state, what varies, and what is measured:
//!
//! ```
//! # raft_play::experiment::Experiment::parse(r#"
//! (
//!     title: "How long is there no leader after a crash?",
//!     start: (nodes: 5),
//!     vary: [(name: "timeout_ms", values: [
//!         (name: "150-155", do: "election-timeout 150..155"),
//!         (name: "150-300", do: "election-timeout 150..300"),
//!     ])],
//!     commands: [(at: (5.0, 5.1), do: "crash leader")],
//!     measure: Time(until: "a leader"),
//! )
//! # "#, "doc")?;
//! # Ok::<(), raft_play::save::DocumentError>(())
//! ```
//!
//! - `start` is a save, or the name of one that is part of the program.
//! - `vary` lists up to three properties. Each value has a name, and commands that are given at the
//!   beginning. It can also have its own `start`. Every combination of values is a [`Case`].
//! - `commands` are given in every trial. A pair of times means a random time between them.
//! - `measure` begins after the last command. See [`Measure`].
//!
//! A trial is a [`Save`] with scheduled commands, so it can be opened on the screen. Its seed
//! decides everything random. All cases use the same seeds, and the results do not depend on the
//! number of threads.

mod file;
pub(crate) mod plot;
mod results;
pub(crate) mod scale;
mod shipped;
pub(crate) mod svg;
mod trial;

pub use self::results::{CaseResult, Options, Results, RunError};
pub use self::shipped::{named, shipped};
pub use self::trial::{Sample, TrialError};

use std::time::Duration;

use raft_consensus::__private::{AnyRule, with_plain_figure_2};
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::StartStateLabels;
use raft_play_files::__private::language::{Rehearsal, StoredCommand, TimedStoredCommand};
use raft_play_files::digest::number_below;
use raft_play_files::lesson::Condition;
use raft_play_files::save::{Save, SaveError, Template};
use raft_simulator::playground::TimedCommand;
use serde::Deserialize;

use self::file::{ScheduledTrialCommand, TimeRange};

/// A question about clusters, which many trials answer.
#[derive(Clone, Debug)]
pub struct Experiment {
    /// The question.
    pub title: String,
    /// Explanations, for the reader of the results.
    pub notes: Vec<String>,
    /// Default number of trials of each case.
    pub trials: u32,
    /// Time limit of a trial after its beginning, in virtual time.
    pub time: Duration,
    /// Names of the properties that vary.
    pub axes: Vec<String>,
    /// All combinations of values.
    pub cases: Vec<Case>,
    /// The measured value.
    pub measure: Measure,
    /// The name of its file, for errors.
    name: String,
    /// Commands of every trial.
    commands: Vec<ScheduledTrialCommand>,
    /// True if all trials follow plain Figure 2.
    is_figure_2: bool,
    /// The rules that are broken in all trials.
    broken: Vec<AnyRule>,
}

/// A combination of values: one of each property that varies.
#[derive(Clone, Debug)]
pub struct Case {
    /// Names of the values, in the order of [`Experiment::axes`].
    pub values: Vec<String>,
    /// Maximum number of trials, for cases that take long.
    pub trials_max: Option<u32>,
    start: Template,
    /// The settings that its own `start` takes from another one, if they change it.
    inherited: Vec<String>,
    commands: Vec<StoredCommand>,
}

/// Value that a trial measures, from its last command on.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub enum Measure {
    /// The time until a condition is met, in milliseconds.
    Time {
        /// The condition.
        until: Condition,
    },
    /// The number of new terms until a condition is met, or until the end.
    Terms {
        /// The condition.
        #[serde(default)]
        until: Option<Condition>,
    },
    /// The share of the time during which a condition is met, in percent.
    Share {
        /// The condition.
        of: Condition,
    },
    /// The share of client requests that got a result in time, in percent. Requests that begin
    /// later than `within` before the end are not counted.
    Answered {
        /// Time limit of a request.
        #[serde(deserialize_with = "file::duration")]
        within: Duration,
    },
}

impl Measure {
    /// Returns the condition that it watches.
    pub(crate) const fn condition(&self) -> Option<&Condition> {
        match self {
            Self::Time { until } | Self::Terms { until: Some(until) } => Some(until),
            Self::Share { of } => Some(of),
            Self::Terms { until: None } | Self::Answered { .. } => None,
        }
    }

    /// Returns the unit, as in the names of columns: `ms`, `terms` or `percent`.
    pub fn unit(&self) -> &'static str {
        match self {
            Self::Time { .. } => "ms",
            Self::Terms { .. } => "terms",
            Self::Share { .. } | Self::Answered { .. } => "percent",
        }
    }

    /// True if lower values are better.
    pub fn prefers_less(&self) -> bool {
        match self {
            Self::Time { .. } | Self::Terms { .. } => true,
            Self::Share { .. } | Self::Answered { .. } => false,
        }
    }
}

impl Case {
    /// Returns the names of the values in one word: `5,10`. If nothing varies, the name is `all`.
    pub fn name(&self) -> String {
        match self.values.as_slice() {
            [] => "all".to_owned(),
            values => values.join(","),
        }
    }

    /// Returns the names of its servers, and its first index.
    pub(crate) fn labels(&self) -> StartStateLabels {
        StartStateLabels::of(&self.start)
    }
}

impl Experiment {
    /// Returns a remark if a case inherits settings, because 0.1.5 gave it the defaults.
    pub(crate) fn remark_on_settings(&self) -> Option<String> {
        let mut heirs = self.cases.iter().filter(|case| !case.inherited.is_empty());
        let first = heirs.next()?;
        let others = match heirs.count() {
            0 => String::new(),
            1 => " One more case inherits settings.".to_owned(),
            count => format!(" {count} more cases inherit settings."),
        };

        Some(format!(
            "The case {} inherits `{}` from an earlier `start`, so its results can differ from those of \
             raft-play 0.1.5.{others} To be explicit, write the settings into each value's `start`",
            first.name(),
            first.inherited.join("`, `")
        ))
    }

    /// Changes the rules of all trials.
    pub(crate) fn with_rules(self, is_figure_2: bool, broken: &[AnyRule]) -> Self {
        Self {
            is_figure_2,
            broken: broken.to_vec(),
            ..self
        }
    }

    /// Returns a trial: the starting state, and all commands with their times.
    ///
    /// # Errors
    ///
    /// If the starting state is impossible. Parsing the experiment has checked that with another
    /// seed. Also if a typed command means nothing in this trial.
    pub fn trial(&self, case: &Case, seed: u64) -> Result<Save, SaveError> {
        let mut save = case.start.with_seed(seed)?;
        let rules = &mut save.image.settings.rules;
        *rules = self
            .broken
            .iter()
            .fold(*rules, |rules, rule| rule.removed_from(rules));
        if self.is_figure_2 {
            *rules = with_plain_figure_2(*rules, true);
        }

        let start = save.image.now;
        let at = |at, stored| TimedStoredCommand { at, after: 0, stored };
        let first = case.commands.iter().map(|command| at(start, command.clone()));
        let planned = self.commands.iter().zip(0..);
        let planned = planned.map(|(planned, place): (_, u64)| {
            at(
                time_in(planned.at, (seed, place)).max(start),
                planned.command.clone(),
            )
        });
        let mut then: Vec<TimedStoredCommand> = first.chain(planned).collect();
        // The sort is stable, so commands of the same moment keep their order.
        then.sort_by_key(|timed| timed.at);
        let then = match then.iter().map(TimedStoredCommand::released).collect() {
            Some(then) => then,
            None => self.resolved(&save, &then, case)?,
        };
        save.then.extend(then);
        save.then.sort_by_key(|timed| (timed.at, timed.after));
        save.title = Some(format!("{} {}/{seed}", self.title, case.name()));
        save.notes = self.notes.iter().map(Into::into).collect();
        Ok(save)
    }

    /// Returns what typed commands mean in a trial. A word such as `leader` differs from trial to trial.
    fn resolved(
        &self,
        start: &Save,
        orders: &[TimedStoredCommand],
        case: &Case,
    ) -> Result<Vec<TimedCommand>, SaveError> {
        let problem = |problem: String| SaveError::Scene {
            name: self.name.clone(),
            place: String::new(),
            problem,
        };
        let rehearsal = Rehearsal::of(start).map_err(|error| problem(error.to_string()))?;
        rehearsal
            .named(case.labels().names().clone())
            .resolve(orders)
            .map_err(|error| problem(error.to_string()))
    }
}

/// Returns a random time between two moments. It depends only on the seed and on the position of the
/// command.
fn time_in(TimeRange { from, to }: TimeRange, (seed, place): (u64, u64)) -> VirtualTime {
    let nanos = to.nanos().saturating_sub(from.nanos());
    let drawn = number_below(nanos.saturating_add(1), &format!("{seed} {place}"));
    VirtualTime::from_nanos(from.nanos() + drawn)
}
