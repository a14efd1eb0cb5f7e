//! Fractional points for goals and questions.

use std::fmt;
use std::ops::AddAssign;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Task, TaskText};
use crate::lesson::deserialize_text_or_fields;
use crate::save;

const HUNDREDTHS_PER_POINT: u32 = 100;

/// A number of points, in hundredths, so that sums are exact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PointScore(u32);

/// The error for a text that is not a valid [`PointScore`].
#[derive(Debug, thiserror::Error)]
#[error("points are a number from 0 to 65535 with up to two decimals, such as 2 or 0.5")]
pub struct PointScoreParseError;

impl PointScore {
    /// Creates a score from a whole number of points.
    pub const fn from_whole_points(points: u32) -> Self {
        Self(points * HUNDREDTHS_PER_POINT)
    }

    /// Returns the number of points, e.g. `0.5`.
    pub fn to_f64(self) -> f64 {
        f64::from(self.0) / f64::from(HUNDREDTHS_PER_POINT)
    }

    /// Returns the number of points, rounded up to a whole number.
    pub(super) fn rounded_up(self) -> u32 {
        self.0.div_ceil(HUNDREDTHS_PER_POINT)
    }
}

impl AddAssign for PointScore {
    fn add_assign(&mut self, other: Self) {
        self.0 += other.0;
    }
}

impl fmt::Display for PointScore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_f64().fmt(formatter)
    }
}

/// Parses e.g. `2`, `1.50` or `0,5`. Spreadsheets write a decimal comma in many languages.
impl FromStr for PointScore {
    type Err = PointScoreParseError;

    fn from_str(text: &str) -> Result<Self, PointScoreParseError> {
        let (integer, decimals) = text.split_once(['.', ',']).unwrap_or((text, ""));
        let digits = format!("{integer}{decimals}");
        let is_numeric = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        if !is_numeric || decimals.len() > 2 {
            return Err(PointScoreParseError);
        }

        // Padding the decimals to two digits gives hundredths: `1.5` becomes `150`.
        let hundredths = format!("{integer}{decimals:0<2}");
        let score = Self(hundredths.parse().map_err(|_| PointScoreParseError)?);
        if score > Self::from_whole_points(u16::MAX.into()) {
            return Err(PointScoreParseError);
        }
        Ok(score)
    }
}

/// Whole points are integers in JSON.
impl Serialize for PointScore {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.is_multiple_of(HUNDREDTHS_PER_POINT) {
            serializer.serialize_u32(self.0 / HUNDREDTHS_PER_POINT)
        } else {
            serializer.serialize_f64(self.to_f64())
        }
    }
}

impl<'de> Deserialize<'de> for PointScore {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Convert the value to text, so that `from_str` validates integers and floats alike.
        let number = ron::Value::deserialize(deserializer)?;
        let text = ron::to_string(&number).map_err(D::Error::custom)?;
        text.parse().map_err(D::Error::custom)
    }
}

/// The exact points of a task's goals and questions. [`Task`] only stores them rounded up.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename = "Task")]
pub struct TaskPointAllocation {
    /// The points of each goal.
    #[serde(deserialize_with = "deserialize_points")]
    pub goals: Vec<PointScore>,
    /// The points of each question.
    #[serde(default, deserialize_with = "deserialize_points")]
    pub questions: Vec<PointScore>,
}

impl TaskPointAllocation {
    /// Returns the exact points of `task`, which was parsed from `task_text`.
    pub fn from_task(task: &Task, task_text: &TaskText) -> Self {
        // A teacher's file can have fractions that `Task` has rounded, so parse it again.
        if let Some(text) = task_text.own_text()
            && let Ok(allocation) = save::ron_options().from_str(&task.variant.fill(text))
        {
            return allocation;
        }

        let goal_points = task.goals.iter().map(|goal| goal.points);
        let question_points = task.questions.iter().map(|question| question.points);
        Self {
            goals: goal_points.map(PointScore::from_whole_points).collect(),
            questions: question_points.map(PointScore::from_whole_points).collect(),
        }
    }
}

/// Deserializes only the points from a list of goals or questions. The default is 1 point, so
/// `["Why?", (text: "How?", points: 0.5)]` gives 1 and 0.5.
fn deserialize_points<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<PointScore>, D::Error> {
    #[derive(Deserialize)]
    struct Fields {
        #[serde(default)]
        points: Option<PointScore>,
    }

    /// The `points` field of one goal or question. The plain string form has none.
    struct OptionalPoints(Option<PointScore>);

    impl<'de> Deserialize<'de> for OptionalPoints {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            deserialize_text_or_fields(
                deserializer,
                "a goal or a question",
                |_| Ok(Self(None)),
                |Fields { points }| Ok(Self(points)),
            )
        }
    }

    let items = Vec::<OptionalPoints>::deserialize(deserializer)?;
    let default_points = PointScore::from_whole_points(1);
    Ok(items
        .into_iter()
        .map(|OptionalPoints(points)| points.unwrap_or(default_points))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_only_plain_decimal_scores_within_range() {
        for (text, hundredths) in [
            ("2", 200),
            ("0,5", 50),
            (".25", 25),
            ("1.50", 150),
            ("65535", 6_553_500),
        ] {
            assert_eq!(text.parse().ok(), Some(PointScore(hundredths)), "{text}");
        }
        for text in ["", ".", "-1", "1/2", "01. Mai", "1,000", "1e2", "65535.01"] {
            assert!(text.parse::<PointScore>().is_err(), "{text}");
        }
    }
}
