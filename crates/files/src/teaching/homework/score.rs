//! Points that need not be whole.

use std::fmt;
use std::ops::AddAssign;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Task, TaskText};
use crate::lesson::text_or_fields;
use crate::save;

/// A number of points, in hundredths, so that sums are exact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PointScore(u32);

/// A text that is no [`PointScore`].
#[derive(Debug, thiserror::Error)]
#[error("points are a number from 0 to 65535 with up to two decimals, such as 2 or 0.5")]
pub struct PointScoreParseError;

impl PointScore {
    /// Returns a whole number of points.
    pub const fn whole(points: u32) -> Self {
        Self(points * 100)
    }

    /// Returns the points as a fraction.
    pub fn number(self) -> f64 {
        f64::from(self.0) / 100.0
    }

    pub(super) fn rounded_up(self) -> u32 {
        self.0.div_ceil(100)
    }
}

impl AddAssign for PointScore {
    fn add_assign(&mut self, other: Self) {
        self.0 += other.0;
    }
}

impl fmt::Display for PointScore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number().fmt(formatter)
    }
}

/// Also reads a decimal comma, which spreadsheets write in many languages.
impl FromStr for PointScore {
    type Err = PointScoreParseError;

    fn from_str(text: &str) -> Result<Self, PointScoreParseError> {
        let (whole, part) = text.split_once(['.', ',']).unwrap_or((text, ""));
        let digits = format!("{whole}{part}");
        if digits.is_empty() || part.len() > 2 || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
            return Err(PointScoreParseError);
        }

        let score = format!("{whole}{part:0<2}").parse().ok().map(Self);
        score
            .filter(|score| *score <= Self::whole(u16::MAX.into()))
            .ok_or(PointScoreParseError)
    }
}

/// Whole points are integers in JSON.
impl Serialize for PointScore {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.is_multiple_of(100) {
            serializer.serialize_u32(self.0 / 100)
        } else {
            serializer.serialize_f64(self.number())
        }
    }
}

impl<'de> Deserialize<'de> for PointScore {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = ron::Value::deserialize(deserializer)?;
        let text = ron::to_string(&number).map_err(D::Error::custom)?;
        text.parse().map_err(D::Error::custom)
    }
}

/// The exact points of a task. The fields of [`Task`] have only whole ones.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename = "Task")]
pub struct TaskPointAllocation {
    /// The points of each goal.
    #[serde(deserialize_with = "scores")]
    pub goals: Vec<PointScore>,
    /// The points of each question.
    #[serde(default, deserialize_with = "scores")]
    pub questions: Vec<PointScore>,
}

impl TaskPointAllocation {
    /// Returns the scale of a task that was read from this text.
    pub fn of(task: &Task, text: &TaskText) -> Self {
        let read = |text| save::ron_options().from_str(&task.variant.fill(text)).ok();
        text.own_text().and_then(read).unwrap_or_else(|| Self {
            goals: task.goals.iter().map(|it| PointScore::whole(it.points)).collect(),
            questions: task
                .questions
                .iter()
                .map(|it| PointScore::whole(it.points))
                .collect(),
        })
    }
}

/// Reads only the points from a list of goals or questions.
fn scores<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<PointScore>, D::Error> {
    #[derive(Deserialize)]
    struct Fields {
        #[serde(default)]
        points: Option<PointScore>,
    }

    struct Item(Option<PointScore>);

    impl<'de> Deserialize<'de> for Item {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            text_or_fields(
                deserializer,
                "a goal or a question",
                |_| Ok(Self(None)),
                |Fields { points }| Ok(Self(points)),
            )
        }
    }

    let items = Vec::<Item>::deserialize(deserializer)?.into_iter();
    Ok(items
        .map(|Item(points)| points.unwrap_or(PointScore::whole(1)))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_spreadsheets_write_and_nothing_else() {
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
