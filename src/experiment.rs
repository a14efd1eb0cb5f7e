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
//! # Ok::<(), raft_play_files::save::DocumentError>(())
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

use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::digest::number_below;
use raft_play_files::language::{StoredCommand, TimedStoredCommand};
use raft_play_files::lesson::Condition;
use raft_play_files::rehearsal::Rehearsal;
use raft_play_files::save::start_labels::StartStateLabels;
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
    broken: Vec<Rule>,
}

/// A combination of values: one of each property that varies.
#[derive(Clone, Debug)]
pub struct Case {
    /// Names of the values, in the order of [`Experiment::axes`].
    pub values: Vec<String>,
    /// Maximum number of trials, for cases that take long.
    pub trials_max: Option<u32>,
    start: Template,
    /// The settings that the case's `start` inherits from an earlier one, if they change it.
    inherited: Vec<String>,
    /// Commands at the beginning of each trial.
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
        #[serde(deserialize_with = "file::deserialize_duration")]
        within: Duration,
    },
}

impl Measure {
    /// Returns the condition that the measurement depends on, if any.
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

    /// Returns the server names and the first log index of the case's starting state.
    pub(crate) fn labels(&self) -> StartStateLabels {
        StartStateLabels::of(&self.start)
    }
}

impl Experiment {
    /// Returns a warning if a case inherits settings from an earlier `start`. Release 0.1.5 gave
    /// such a case the default settings, so its results can differ.
    pub(crate) fn format_inherited_settings_warning(&self) -> Option<String> {
        let mut inheriting_cases = self.cases.iter().filter(|case| !case.inherited.is_empty());
        let first_case = inheriting_cases.next()?;
        let other_cases_note = match inheriting_cases.count() {
            0 => String::new(),
            1 => " One more case inherits settings.".to_owned(),
            count => format!(" {count} more cases inherit settings."),
        };

        Some(format!(
            "The case {} inherits `{}` from an earlier `start`, so its results can differ from those of \
             raft-play 0.1.5.{other_cases_note} To be explicit, write the settings into each value's `start`",
            first_case.name(),
            first_case.inherited.join("`, `")
        ))
    }

    /// Sets whether all trials follow plain Figure 2, and which rules they break.
    pub(crate) fn with_rules(self, is_figure_2: bool, broken_rules: &[Rule]) -> Self {
        Self {
            is_figure_2,
            broken: broken_rules.to_vec(),
            ..self
        }
    }

    /// Builds the trial of a case with this seed: the starting state, and all commands with their
    /// times.
    ///
    /// # Errors
    ///
    /// If the starting state is impossible. Parsing the experiment has checked that with another
    /// seed. Also if a typed command means nothing in this trial.
    pub fn trial(&self, case: &Case, seed: u64) -> Result<Save, SaveError> {
        let mut save = case.start.with_seed(seed)?;
        let rules = &mut save.image.settings.rules;
        for broken_rule in &self.broken {
            *rules = rules.without(*broken_rule);
        }
        if self.is_figure_2 {
            *rules = rules.with_plain_figure_2(true);
        }

        // A rehearsal is needed only if the meaning of a command depends on the cluster's state.
        let schedule = self.build_command_schedule(case, seed, save.image.now);
        let fixed_commands: Option<Vec<_>> = schedule
            .iter()
            .map(TimedStoredCommand::to_timed_command)
            .collect();
        let commands = match fixed_commands {
            Some(commands) => commands,
            None => self.resolve_commands(&save, &schedule, case)?,
        };
        save.then.extend(commands);
        save.then.sort_by_key(|command| (command.at, command.after));

        save.title = Some(format!("{} {}/{seed}", self.title, case.name()));
        save.notes = self.notes.iter().map(Into::into).collect();
        Ok(save)
    }

    /// Returns the commands of a trial in order of time. Those of the case come at `start_time`,
    /// and those of the experiment at their fixed or random times.
    fn build_command_schedule(
        &self,
        case: &Case,
        seed: u64,
        start_time: VirtualTime,
    ) -> Vec<TimedStoredCommand> {
        let mut schedule = Vec::new();
        for command in &case.commands {
            schedule.push(TimedStoredCommand {
                at: start_time,
                after: 0,
                stored: command.clone(),
            });
        }
        for (command_index, scheduled) in (0..).zip(&self.commands) {
            schedule.push(TimedStoredCommand {
                at: pick_random_time(scheduled.at, seed, command_index).max(start_time),
                after: 0,
                stored: scheduled.command.clone(),
            });
        }

        // The sort is stable, so commands with the same time keep their order.
        schedule.sort_by_key(|command| command.at);
        schedule
    }

    /// Rehearses a trial to turn typed commands into concrete ones. A word such as `leader` means a
    /// different server from trial to trial.
    fn resolve_commands(
        &self,
        start: &Save,
        schedule: &[TimedStoredCommand],
        case: &Case,
    ) -> Result<Vec<TimedCommand>, SaveError> {
        let to_save_error = |problem: String| SaveError::Scene {
            name: self.name.clone(),
            place: String::new(),
            problem,
        };

        let rehearsal = Rehearsal::of(start).map_err(|error| to_save_error(error.to_string()))?;
        rehearsal
            .with_server_names(case.labels().names().clone())
            .resolve_script_lines(schedule)
            .map_err(|error| to_save_error(error.to_string()))
    }
}

/// Picks a time in `range`, including both ends. It depends only on `seed` and `command_index`.
fn pick_random_time(range: TimeRange, seed: u64, command_index: u64) -> VirtualTime {
    let length_nanos = range.to.nanos().saturating_sub(range.from.nanos());
    let offset_nanos = number_below(length_nanos.saturating_add(1), &format!("{seed} {command_index}"));
    VirtualTime::from_nanos(range.from.nanos() + offset_nanos)
}
