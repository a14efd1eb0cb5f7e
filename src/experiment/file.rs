//! Parses and validates experiment files.

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::language::{
    CommandSyntaxError, StoredCommand, StoredCommands, locate_and_check_commands,
};
use raft_play_files::lesson::{CommandKind, ConditionError};
use raft_play_files::save;
use raft_play_files::save::scalar::{List, Seconds, neutralised};
use raft_play_files::save::start_labels::ConditionWithServerNames;
use raft_play_files::save::text::read_text;
use raft_play_files::save::wrong_kind::RonFileKind;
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
    /// Parses a time in seconds, e.g. `5.0`, or the bounds of a random time, e.g. `(1.0, 1.5)`.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        let text = raw.trim().get_ron();
        let parse_time = |text: &str| seconds::parse(text.trim()).map_err(D::Error::custom);

        let Some(bounds) = text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')) else {
            let time = parse_time(text)?;
            return Ok(Self { from: time, to: time });
        };

        let (from, to) = bounds
            .split_once(',')
            .ok_or_else(|| D::Error::custom("a random time has two bounds: (1.0, 1.5)"))?;
        let from = parse_time(from)?;
        let to = parse_time(to)?;
        if to < from {
            return Err(D::Error::custom(
                "the first bound of a random time is the earlier one",
            ));
        }
        Ok(Self { from, to })
    }
}

/// Deserializes a number of seconds, e.g. `0.5`.
pub(super) fn deserialize_duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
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

/// Only the version of a file. It can be read even if the rest has an unknown format.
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
        #[serde(deserialize_with = "deserialize_duration")]
        within: Duration,
    },
}

impl MeasureFile {
    /// Resolves the server names in the condition, using the starting state of one case.
    fn resolve_for_case(&self, case: &Case) -> Result<Measure, ConditionError> {
        let resolve = |condition: &ConditionWithServerNames| condition.resolve_server_names(&case.labels());
        Ok(match self {
            Self::Time { until } => Measure::Time {
                until: resolve(until)?,
            },
            Self::Terms { until } => Measure::Terms {
                until: until.as_ref().map(resolve).transpose()?,
            },
            Self::Share { of } => Measure::Share { of: resolve(of)? },
            &Self::Answered { within } => Measure::Answered { within },
        })
    }

    /// Resolves the server names in the condition. Fails unless they mean the same in all cases.
    fn resolve_for_all_cases(&self, cases: &[Case]) -> Result<Measure, String> {
        // An error names its case only if there are several.
        let resolve = |case: &Case| {
            self.resolve_for_case(case).map_err(|error| match cases {
                [_] => error.to_string(),
                _ => format!("in the case {}, {error}", case.name()),
            })
        };

        let (first_case, other_cases) = cases.split_first().expect("`validate` has refused an empty list");
        let measure = resolve(first_case)?;
        for case in other_cases {
            if resolve(case)? != measure {
                return Err(format!(
                    "a name means different servers in the cases {} and {}. Give it the same row in each `start`",
                    first_case.name(),
                    case.name()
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
    /// Replaces the experiment's starting state. It inherits the settings that it does not name.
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

    /// Parses an experiment such as
    /// `(title: "…", start: (nodes: 3), measure: Time(until: "a leader"))`.
    /// Error messages use `name` as the name of the file.
    ///
    /// # Errors
    ///
    /// If the text is not a valid experiment, or if a starting state is impossible.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        let to_error = |error| RonFileKind::Experiment.prefer_wrong_kind_error(error, text, name);

        // Check the version first, so that a newer file is not reported as a syntax error.
        if let Ok(ExperimentHeader { version }) = save::ron_options().from_str(text) {
            KIND.check_version(version, name).map_err(to_error)?;
        }
        let file = ExperimentFile::parse(text)
            .map_err(|error| to_error(SyntaxError::from_command_error(error, text, name, EXAMPLE).into()))?;

        let field_error = |field: &'static str, problem: String| DocumentError::Part {
            name: name.to_owned(),
            place: save::place_of(text, field),
            problem,
        };
        file.validate()
            .map_err(|(field, problem)| field_error(field, problem))?;
        let cases = file.build_cases(text, name)?;

        let measure = file
            .measure
            .resolve_for_all_cases(&cases)
            .map_err(|problem| field_error("measure", problem))?;
        if let Some(problem) = file.explain_impossible_condition(&measure, &cases)? {
            return Err(field_error("measure", problem));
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

impl<'a> ExperimentFile<'a> {
    /// Deserializes the file, checks its commands, and records the line of each.
    fn parse(text: &'a str) -> Result<Self, CommandSyntaxError> {
        let mut file: Self = save::ron_options().from_str(text)?;

        let axis_values = file.vary.iter_mut().flat_map(|axis| axis.values.iter_mut());
        let case_commands = axis_values.flat_map(|value| &mut value.commands.0);
        let common_commands = file.commands.iter_mut().map(|scheduled| &mut scheduled.command);
        locate_and_check_commands(case_commands.chain(common_commands), text)?;
        Ok(file)
    }

    /// Checks everything that does not need a starting state. The error has the name of the invalid
    /// field, and the problem.
    fn validate(&self) -> Result<(), (&'static str, String)> {
        let time = self.time.map_or(DEFAULT_TIME, Seconds::duration);
        if time.is_zero() || time > TIME_MAX {
            let problem = format!("`time` must be 0.001 to {} seconds", TIME_MAX.as_secs());
            return Err(("time", problem));
        }
        if self.trials == Some(0) {
            return Err(("trials", "an experiment needs at least one trial".to_owned()));
        }

        let mut case_count = 1_usize;
        for axis in self.vary.iter() {
            axis.validate().map_err(|problem| ("vary", problem))?;
            case_count = case_count.saturating_mul(axis.values.len());
        }
        if case_count == 0 || case_count > CASES_MAX {
            let problem =
                format!("`vary` has {case_count} combinations of values. Possible are 1 to {CASES_MAX}");
            return Err(("vary", problem));
        }
        Ok(())
    }

    /// Returns why the measure's condition can never be met, if it needs a server that one of the
    /// cases does not have.
    fn explain_impossible_condition(
        &self,
        measure: &Measure,
        cases: &[Case],
    ) -> Result<Option<String>, SaveError> {
        let Some(condition) = measure.condition() else {
            return Ok(None);
        };

        for case in cases {
            let common_commands = self.commands.iter().map(|scheduled| &scheduled.command);
            let mut commands = common_commands.chain(&case.commands);
            let can_grow = commands.any(|command| command.kind() == Some(CommandKind::Join));

            let initial_size = case.start.save()?.image.nodes.len() as u64;
            let max_size = if can_grow { NODES_MAX } else { initial_size };
            if let Some(problem) = condition.impossible_with(&(initial_size..=max_size)) {
                return Ok(Some(problem));
            }
        }
        Ok(None)
    }

    /// Builds a case for each combination of values. `text` is the content of the file.
    fn build_cases(&self, text: &str, file_name: &str) -> Result<Vec<Case>, DocumentError> {
        let common_start = Template::parse_start(self.start, text, file_name)?;

        let mut cases = Vec::new();
        for values in self.list_value_combinations() {
            // A value with a `start` replaces the starting state, but inherits the settings that it
            // does not name from the earlier ones.
            let mut start = common_start.clone();
            let mut inherited = Vec::new();
            let mut earlier_starts = vec![self.start];
            for value_start in values.iter().filter_map(|value| value.start) {
                (start, inherited) =
                    Template::parse_start_after(&earlier_starts, value_start, text, file_name)?;
                earlier_starts.push(value_start);
            }

            let commands = values.iter().flat_map(|value| &value.commands.0);
            cases.push(Case {
                values: values.iter().map(|value| value.name.clone()).collect(),
                trials_max: values.iter().filter_map(|value| value.trials).min(),
                start,
                inherited,
                commands: commands.cloned().collect(),
            });
        }
        Ok(cases)
    }

    /// Returns every way to pick one value of each property. The last property varies fastest.
    fn list_value_combinations(&self) -> Vec<Vec<&AxisValueFile<'a>>> {
        let mut combinations = vec![Vec::new()];
        for axis in self.vary.iter() {
            let mut longer_combinations = Vec::new();
            for combination in &combinations {
                for value in axis.values.iter() {
                    longer_combinations.push([combination.as_slice(), &[value]].concat());
                }
            }
            combinations = longer_combinations;
        }
        combinations
    }
}

impl AxisFile<'_> {
    /// Checks the number of commands, and that the names are valid and distinct.
    fn validate(&self) -> Result<(), String> {
        if self.values.iter().any(|value| value.commands.0.len() > ITEMS_MAX) {
            return Err(format!("a value can have up to {ITEMS_MAX} commands"));
        }

        let mut value_names: Vec<&String> = self.values.iter().map(|value| &value.name).collect();
        let mut all_names = value_names.iter().copied().chain([&self.name]);
        if let Some(invalid_name) = all_names.find(|name| !is_valid_name(name)) {
            return Err(format!(
                "`{}` can't be a name. Names have up to 30 letters, digits, and the characters - _ . %",
                save::scalar::brief(invalid_name)
            ));
        }

        // After sorting, equal names are adjacent.
        value_names.sort_unstable();
        if let Some([duplicate, _]) = value_names.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(format!(
                "two values of `{}` are called `{}`",
                self.name, duplicate
            ));
        }
        Ok(())
    }
}

/// True if a text such as `150-155` can be a name in the table of results and on the command line.
fn is_valid_name(name: &str) -> bool {
    let is_allowed = |character: char| character.is_alphanumeric() || "-_.%".contains(character);
    (1..=30).contains(&name.chars().count()) && name.chars().all(is_allowed)
}
