//! The goals of a task.

use std::fmt;

use raft_simulator::__private::ServerNames;
use serde::de::value::StrDeserializer;
use serde::de::{Error as _, value};
use serde::{Deserialize, Deserializer};

use super::score::PointScore;
use crate::language::condition::condition_with_names;
use crate::lesson::{Condition, ConditionError, text_or_fields};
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

    /// Returns the name of the time: `reach`, `keep` or `end`.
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
        formatter.write_str(&goal_with_names(self, ServerNames::usual()))
    }
}

/// Returns the author's description. If that is empty, returns the condition with these names for its servers.
pub fn goal_with_names(goal: &Goal, names: &ServerNames) -> String {
    if !goal.text.is_empty() {
        return goal.text.clone();
    }

    let condition = condition_with_names(goal.aim.condition(), names);
    match goal.aim {
        Aim::Reach(_) => condition,
        Aim::Keep(_) => format!("{condition}, all the time"),
        Aim::End(_) => format!("{condition}, in the end"),
    }
}

/// Structure of a goal with fields.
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

/// A goal before the names of the servers are known.
pub(super) struct UnresolvedTaskGoal {
    text: String,
    aim: fn(Condition) -> Aim,
    condition: ConditionWithServerNames,
    points: u32,
}

impl UnresolvedTaskGoal {
    pub(super) fn for_start(&self, labels: &StartStateLabels) -> Result<Goal, ConditionError> {
        let mut goal = Goal {
            text: self.text.clone(),
            aim: (self.aim)(self.condition.for_start(labels)?),
            points: self.points,
        };

        // A condition forgets the names, but tables of grades must call the goal as its author did.
        if self.condition.needs_names() {
            goal.text = goal_with_names(&goal, &labels.shown_names());
        }
        Ok(goal)
    }
}

impl<'de> Deserialize<'de> for UnresolvedTaskGoal {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let of_text = |text: &str| {
            let condition = ConditionWithServerNames::deserialize(StrDeserializer::<value::Error>::new(text));
            Ok(Self {
                text: String::new(),
                aim: Aim::Reach,
                condition: condition.map_err(|error| error.to_string())?,
                points: 1,
            })
        };
        let of_fields = |file: GoalFile| {
            let (aim, condition): (fn(Condition) -> Aim, _) = match (file.reach, file.keep, file.end) {
                (Some(condition), None, None) => (Aim::Reach, condition),
                (None, Some(condition), None) => (Aim::Keep, condition),
                (None, None, Some(condition)) => (Aim::End, condition),
                _ => return Err("a goal has one of reach, keep and end"),
            };
            Ok(Self {
                text: neutralised(&file.text),
                aim,
                condition,
                points: file.points.map_or(1, PointScore::rounded_up),
            })
        };

        let expected = "a goal: a condition, or (text: \"…\", reach: \"…\"), with keep or end for reach";
        text_or_fields(deserializer, expected, of_text, of_fields)
    }
}

impl<'de> Deserialize<'de> for Goal {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let written = UnresolvedTaskGoal::deserialize(deserializer)?;
        written
            .for_start(&StartStateLabels::default())
            .map_err(D::Error::custom)
    }
}
