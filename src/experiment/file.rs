//! Reading experiments from files.

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{StoredCommand, StoredCommands, locate_orders};
use raft_play_files::__private::{ConditionWithServerNames, start_after};
use raft_play_files::lesson::{CommandKind, ConditionError};
use raft_play_files::save;
use raft_play_files::save::scalar::{List, Seconds, neutralised};
use raft_play_files::save::text::read_text;
use raft_play_files::save::{DocumentError, SaveError, SyntaxError, Template, seconds};
use raft_simulator::playground::NODES_MAX;
use ron::value::RawValue;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::shipped::KIND;
use super::{Case, Experiment, Measure};

/// The shortest valid experiment.
const EXAMPLE: &str = "(title: \"…\", start: (nodes: 3), measure: Time(until: \"a leader\"))";
/// Default number of trials of each case.
const DEFAULT_TRIALS: u32 = 100;
/// Default time limit of a trial, in virtual time.
const DEFAULT_TIME: Duration = Duration::from_secs(10);
/// Maximum value of `time`.
const TIME_MAX: Duration = Duration::from_secs(3600);
/// Maximum number of properties that vary.
const AXES_MAX: usize = 3;
/// Maximum number of values, commands or notes.
const ITEMS_MAX: usize = 50;
/// Maximum number of combinations of values.
const CASES_MAX: usize = 100;

/// A time, or the bounds of a random time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TimeRange {
    pub(super) from: VirtualTime,
    pub(super) to: VirtualTime,
}

impl<'de> Deserialize<'de> for TimeRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        let text = raw.trim().get_ron();
        let time = |text: &str| seconds::parse(text.trim()).map_err(D::Error::custom);
        let pair = text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
        let Some(pair) = pair else {
            return time(text).map(|at| Self { from: at, to: at });
        };
        let (from, to) = pair
            .split_once(',')
            .ok_or_else(|| D::Error::custom("a random time has two bounds: (1.0, 1.5)"))?;
        let (from, to) = (time(from)?, time(to)?);
        if to < from {
            return Err(D::Error::custom(
                "the first bound of a random time is the earlier one",
            ));
        }
        Ok(Self { from, to })
    }
}

/// Reads a duration in seconds.
pub(super) fn duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    Seconds::deserialize(deserializer).map(Seconds::duration)
}

/// A command of every trial.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename = "TimedCommand")]
pub(super) struct ScheduledTrialCommand {
    pub(super) at: TimeRange,
    #[serde(rename = "do")]
    pub(super) command: StoredCommand,
}

#[derive(Deserialize)]
#[serde(rename = "Head")]
struct ExperimentHeader {
    #[serde(default)]
    version: Option<u64>,
}

/// Structure of the file.
#[derive(Deserialize)]
#[serde(rename = "Experiment", deny_unknown_fields)]
struct ExperimentFile<'a> {
    #[serde(default, rename = "version")]
    _version: Option<u64>,
    title: String,
    #[serde(default)]
    notes: List<String, ITEMS_MAX>,
    #[serde(borrow)]
    start: &'a RawValue,
    #[serde(default)]
    trials: Option<u32>,
    #[serde(default)]
    time: Option<Seconds>,
    #[serde(default, borrow)]
    vary: List<AxisFile<'a>, AXES_MAX>,
    #[serde(default)]
    commands: List<ScheduledTrialCommand, ITEMS_MAX>,
    measure: MeasureFile,
}

/// A [`Measure`] before the names of the servers are known.
#[derive(Deserialize)]
#[serde(rename = "Measure")]
enum MeasureFile {
    Time {
        until: ConditionWithServerNames,
    },
    Terms {
        #[serde(default)]
        until: Option<ConditionWithServerNames>,
    },
    Share {
        of: ConditionWithServerNames,
    },
    Answered {
        #[serde(deserialize_with = "duration")]
        within: Duration,
    },
}

impl MeasureFile {
    fn for_case(&self, case: &Case) -> Result<Measure, ConditionError> {
        let named = |condition: &ConditionWithServerNames| condition.for_start(&case.labels());
        Ok(match self {
            Self::Time { until } => Measure::Time { until: named(until)? },
            Self::Terms { until } => Measure::Terms {
                until: until.as_ref().map(named).transpose()?,
            },
            Self::Share { of } => Measure::Share { of: named(of)? },
            &Self::Answered { within } => Measure::Answered { within },
        })
    }

    /// Returns the measure of all cases, or says why they have no common one.
    fn for_cases(&self, cases: &[Case]) -> Result<Measure, String> {
        let measure_of = |case: &Case| {
            self.for_case(case).map_err(|error| match cases {
                [_] => error.to_string(),
                _ => format!("in the case {}, {error}", case.name()),
            })
        };

        let (first, others) = cases.split_first().expect("`check` has refused an empty list");
        let measure = measure_of(first)?;
        for other in others {
            if measure_of(other)? != measure {
                return Err(format!(
                    "a name means different servers in the cases {} and {}. Give it the same row in each `start`",
                    first.name(),
                    other.name()
                ));
            }
        }
        Ok(measure)
    }
}

/// A property that varies.
#[derive(Deserialize)]
#[serde(rename = "Property", deny_unknown_fields)]
struct AxisFile<'a> {
    name: String,
    #[serde(borrow)]
    values: List<AxisValueFile<'a>, ITEMS_MAX>,
}

/// A value of a property.
#[derive(Deserialize)]
#[serde(rename = "Value", deny_unknown_fields)]
struct AxisValueFile<'a> {
    name: String,
    /// Starting state, instead of that of the experiment. It keeps the settings that it does not name.
    #[serde(default, borrow)]
    start: Option<&'a RawValue>,
    /// Commands at the beginning.
    #[serde(default, rename = "do")]
    commands: StoredCommands,
    /// Maximum number of trials.
    #[serde(default)]
    trials: Option<u32>,
}

impl Experiment {
    /// Reads an experiment from a file.
    ///
    /// # Errors
    ///
    /// If the file does not exist, or is not a valid experiment.
    pub fn read(path: &Path) -> Result<Self, DocumentError> {
        let name = path.display().to_string();
        match read_text(path, save::BYTES_MAX) {
            Ok(text) => Self::parse(&text, &name),
            Err(source) => Err(DocumentError::Text { name, source }),
        }
    }

    /// Reads an experiment from a text. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// If the text is not a valid experiment, or if a starting state is impossible.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        if let Ok(ExperimentHeader { version }) = save::ron_options().from_str(text) {
            KIND.check_version(version, name)?;
        }
        let file = save::ron_options()
            .from_str(text)
            .and_then(|mut file: ExperimentFile<'_>| {
                let values = file.vary.iter_mut().flat_map(|axis| axis.values.iter_mut());
                let first = values.flat_map(|value| &mut value.commands.0);
                let planned = file.commands.iter_mut().map(|planned| &mut planned.command);
                locate_orders(first.chain(planned), text)?;
                Ok(file)
            });
        let file = file.map_err(|error| SyntaxError::of(&error, text, name, EXAMPLE))?;
        file.check().map_err(|(field, problem)| DocumentError::Part {
            name: name.to_owned(),
            place: save::place_of(text, field),
            problem,
        })?;
        let cases = file.cases(text, name)?;

        let in_measure = |problem| DocumentError::Part {
            name: name.to_owned(),
            place: save::place_of(text, "measure"),
            problem,
        };
        let measure = file.measure.for_cases(&cases).map_err(in_measure)?;
        if let Some(problem) = file.check_condition(&measure, &cases)? {
            return Err(in_measure(problem));
        }

        Ok(Self {
            name: name.to_owned(),
            title: neutralised(&file.title),
            notes: file.notes.iter().map(|note| neutralised(note)).collect(),
            trials: file.trials.unwrap_or(DEFAULT_TRIALS),
            time: file.time.map_or(DEFAULT_TIME, Seconds::duration),
            axes: file.vary.iter().map(|axis| axis.name.clone()).collect(),
            cases,
            measure,
            commands: file.commands.into_iter().collect(),
            is_figure_2: false,
            broken: Vec::new(),
        })
    }
}

impl ExperimentFile<'_> {
    /// Checks everything that does not need a starting state. Returns the invalid field and the
    /// reason.
    fn check(&self) -> Result<(), (&'static str, String)> {
        let time = self.time.map_or(DEFAULT_TIME, Seconds::duration);
        if time.is_zero() || time > TIME_MAX {
            let problem = format!("`time` must be 0.001 to {} seconds", TIME_MAX.as_secs());
            return Err(("time", problem));
        }
        if self.trials == Some(0) {
            return Err(("trials", "an experiment needs at least one trial".to_owned()));
        }
        let mut cases = 1_usize;
        for axis in self.vary.iter() {
            cases = cases.saturating_mul(axis.values.len());
            if axis.values.iter().any(|value| value.commands.0.len() > ITEMS_MAX) {
                return Err(("vary", format!("a value can have up to {ITEMS_MAX} commands")));
            }
            let names = axis.values.iter().map(|value| &value.name);
            if let Some(odd) = names.chain([&axis.name]).find(|name| !is_name(name)) {
                let problem = format!(
                    "`{}` can't be a name. Names have up to 30 letters, digits, and the characters - _ . %",
                    save::scalar::brief(odd)
                );
                return Err(("vary", problem));
            }
            let mut names: Vec<&str> = axis.values.iter().map(|value| value.name.as_str()).collect();
            names.sort_unstable();
            let twice = names.windows(2).find(|pair| pair[0] == pair[1]);
            if let Some([twice, ..]) = twice {
                return Err((
                    "vary",
                    format!("two values of `{}` are called `{}`", axis.name, twice),
                ));
            }
        }
        if cases == 0 || cases > CASES_MAX {
            let problem = format!("`vary` has {cases} combinations of values. Possible are 1 to {CASES_MAX}");
            return Err(("vary", problem));
        }
        Ok(())
    }

    /// Describes a condition that can't be met, because a server does not exist in one of the cases.
    fn check_condition(&self, measure: &Measure, cases: &[Case]) -> Result<Option<String>, SaveError> {
        let Some(condition) = measure.condition() else {
            return Ok(None);
        };
        for case in cases {
            let nodes = case.start.save()?.image.nodes.len() as u64;
            let planned = self.commands.iter().map(|planned| &planned.command);
            let mut commands = planned.chain(&case.commands);
            let can_grow = commands.any(|command| command.kind() == Some(CommandKind::Join));
            let sizes = nodes..=if can_grow { NODES_MAX } else { nodes };
            if let Some(problem) = condition.impossible_with(&sizes) {
                return Ok(Some(problem));
            }
        }
        Ok(None)
    }

    /// Returns all combinations of values. The last property varies fastest.
    fn cases(&self, text: &str, name: &str) -> Result<Vec<Case>, DocumentError> {
        let mut combinations = vec![Vec::new()];
        for axis in self.vary.iter() {
            let extend = |earlier: &Vec<_>| {
                let values = axis.values.iter();
                values
                    .map(|value| [earlier, &[value][..]].concat())
                    .collect::<Vec<_>>()
            };
            combinations = combinations.iter().flat_map(extend).collect();
        }

        let common = Template::parse_start(self.start, text, name)?;
        let case_of = |values: &Vec<&AxisValueFile<'_>>| {
            let (mut start, mut earlier) = (common.clone(), vec![self.start]);
            let mut inherited = Vec::new();
            for own in values.iter().filter_map(|value| value.start) {
                (start, inherited) = start_after(&earlier, own, text, name)?;
                earlier.push(own);
            }
            Ok(Case {
                values: values.iter().map(|value| value.name.clone()).collect(),
                trials_max: values.iter().filter_map(|value| value.trials).min(),
                start,
                inherited,
                commands: values
                    .iter()
                    .flat_map(|value| &value.commands.0)
                    .cloned()
                    .collect(),
            })
        };
        combinations.iter().map(case_of).collect()
    }
}

/// True if a text can be a name in the table of results and on the command line.
fn is_name(name: &str) -> bool {
    let is_allowed = |letter: char| letter.is_alphanumeric() || "-_.%".contains(letter);
    (1..=30).contains(&name.chars().count()) && name.chars().all(is_allowed)
}
