//! A level of the course: the parts of its goal, its dead ends and its hints.

use serde::Deserialize;

use super::Chapter;
use crate::lesson::Condition;

/// A level.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Level {
    /// The goal in a few words.
    pub aim: String,
    /// The parts of the goal, each with its check. The level is won if all hold after a turn.
    pub parts: Vec<(String, Check)>,
    /// A turn ends early when one of these becomes true, so that the learner can act at that moment.
    pub stops: Vec<Condition>,
    /// The time that still passes after a stop, so that the messages of that moment get on their way.
    pub after_stop_ms: u32,
    /// The states that end a try, each with the reason.
    pub dead_ends: Vec<(Condition, String)>,
    /// Each hint tells more of the solution.
    pub hints: Vec<String>,
    /// The paper's name for the rule, and its section.
    pub paper: String,
}

/// The check of a part of a goal.
#[derive(Clone, Debug, Deserialize)]
pub enum Check {
    /// The client has got an answer to this write.
    Confirmed(String),
    /// This condition holds.
    Is(Condition),
    /// The `goal` of the puzzle holds.
    Goal,
}

impl Level {
    /// Returns the level that a chapter is. `None` if it does not begin with a puzzle.
    pub fn of(chapter: &Chapter) -> Option<&Self> {
        Some(&chapter.steps.first()?.puzzle.as_ref()?.level)
    }
}
