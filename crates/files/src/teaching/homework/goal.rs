//! The goals of a task.

use std::fmt;

use raft_simulator::playground::ServerNames;
use serde::de::value::StrDeserializer;
use serde::de::{Error as _, value};
use serde::{Deserialize, Deserializer};

use super::score::PointScore;
use crate::language::condition::format_condition_with_names;
use crate::lesson::{Condition, ConditionError, deserialize_text_or_fields};
use crate::save::scalar::neutralised;
use crate::save::start_labels::{ConditionWithServerNames, StartStateLabels};

/// A goal of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    /// Description by the author. Can be empty.
    pub text: String,
    /// Condition, and when it must be met.
    pub aim: Aim,
    /// Points for meeting it, rounded up.
    pub points: u32,
}

/// A condition, and when it must be met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Aim {
    /// At some moment.
    Reach(Condition),
    /// At every moment.
    Keep(Condition),
    /// At the end.
    End(Condition),
}

impl Aim {
    /// Returns the condition.
    pub fn condition(&self) -> &Condition {
        match self {
            Self::Reach(condition) | Self::Keep(condition) | Self::End(condition) => condition,
        }
    }

    /// Returns the keyword in a task file: `reach`, `keep` or `end`.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Reach(_) => "reach",
            Self::Keep(_) => "keep",
            Self::End(_) => "end",
        }
    }
}

/// Shows the author's description, or the condition if the description is empty.
impl fmt::Display for Goal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.describe(ServerNames::usual()))
    }
}

impl Goal {
    /// Returns the author's description of a goal. Without one, describes the condition using the given
    /// server names, e.g. `no violation, all the time`.
    pub fn describe(&self, names: &ServerNames) -> String {
        if !self.text.is_empty() {
            return self.text.clone();
        }

        let condition = format_condition_with_names(self.aim.condition(), names);
        match self.aim {
            Aim::Reach(_) => condition,
            Aim::Keep(_) => format!("{condition}, all the time"),
            Aim::End(_) => format!("{condition}, in the end"),
        }
    }
}

/// The long form of a goal in a task file, e.g. `(text: "Be safe", keep: "no violation")`.
#[derive(Deserialize)]
#[serde(rename = "Goal", deny_unknown_fields)]
struct GoalFile {
    #[serde(default)]
    text: String,
    #[serde(default)]
    reach: Option<ConditionWithServerNames>,
    #[serde(default)]
    keep: Option<ConditionWithServerNames>,
    #[serde(default)]
    end: Option<ConditionWithServerNames>,
    #[serde(default)]
    points: Option<PointScore>,
}

/// A parsed goal whose server names have not been resolved yet.
pub(super) struct UnresolvedTaskGoal {
    text: String,
    /// The [`Aim`] variant that will wrap the resolved condition.
    make_aim: fn(Condition) -> Aim,
    condition: ConditionWithServerNames,
    points: u32,
}

impl UnresolvedTaskGoal {
    /// Resolves the server names in the condition, using the labels of the task's starting state.
    pub(super) fn resolve_names(&self, labels: &StartStateLabels) -> Result<Goal, ConditionError> {
        let condition = self.condition.resolve_server_names(labels)?;
        let mut goal = Goal {
            text: self.text.clone(),
            aim: (self.make_aim)(condition),
            points: self.points,
        };

        // A resolved condition has no custom server names, but grade tables must show the goal as
        // its author wrote it. So store that wording as the description.
        if self.condition.needs_custom_names() || labels.renumbers_servers() {
            goal.text = goal.describe(&labels.shown_names());
        }
        Ok(goal)
    }

    /// Parses the short form of a goal: a condition to reach, e.g. `a leader`. It is worth 1 point.
    fn parse_reach_goal(text: &str) -> Result<Self, String> {
        let deserializer = StrDeserializer::<value::Error>::new(text);
        let condition =
            ConditionWithServerNames::deserialize(deserializer).map_err(|error| error.to_string())?;

        Ok(Self {
            text: String::new(),
            make_aim: Aim::Reach,
            condition,
            points: 1,
        })
    }

    /// Converts the long form of a goal, which must have exactly one of `reach`, `keep` and `end`.
    fn from_fields(fields: GoalFile) -> Result<Self, &'static str> {
        let (make_aim, condition): (fn(Condition) -> Aim, _) = match (fields.reach, fields.keep, fields.end) {
            (Some(condition), None, None) => (Aim::Reach, condition),
            (None, Some(condition), None) => (Aim::Keep, condition),
            (None, None, Some(condition)) => (Aim::End, condition),
            _ => return Err("a goal has one of reach, keep and end"),
        };

        Ok(Self {
            text: neutralised(&fields.text),
            make_aim,
            condition,
            points: fields.points.map_or(1, PointScore::rounded_up),
        })
    }
}

impl<'de> Deserialize<'de> for UnresolvedTaskGoal {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expected = "a goal: a condition, or (text: \"…\", reach: \"…\"), with keep or end for reach";
        deserialize_text_or_fields(deserializer, expected, Self::parse_reach_goal, Self::from_fields)
    }
}

/// Outside a task there is no starting state, so only the default server names resolve.
impl<'de> Deserialize<'de> for Goal {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let unresolved_goal = UnresolvedTaskGoal::deserialize(deserializer)?;
        unresolved_goal
            .resolve_names(&StartStateLabels::default())
            .map_err(D::Error::custom)
    }
}
