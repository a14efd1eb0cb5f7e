//! Levels of the course. In each level, the learner must break one of Raft's guarantees.

use serde::Deserialize;

use super::Chapter;

/// The goal, hints and turn settings of a level.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[serde(rename = "Level")]
pub struct CourseLevel {
    /// Any moves that break it win the level.
    pub promise: RaftGuarantee,
    /// The event that ends a turn early, so that the learner can act at that moment. The milliseconds after
    /// it let the messages of that moment get on their way.
    pub pause: Option<(TurnEndTrigger, u32)>,
    /// The first hint: the idea of the attack, without a move.
    pub idea: String,
    /// The condition of every win that a move can spoil. A hint names it if moves must be undone.
    pub needs: String,
    /// The paper's name for the rule, and its section.
    pub paper: String,
}

/// A guarantee of Raft.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename = "Promise")]
pub enum RaftGuarantee {
    /// Each majority and each later leader has a confirmed write.
    #[default]
    KeepsWrites,
    /// Election Safety.
    OneLeader,
    /// Leader Completeness.
    CompleteLeader,
    /// State Machine Safety.
    SameEntries,
    /// A read sees each write that was confirmed before it.
    FreshReads,
    /// A write of a session counts once.
    Once,
    /// A connected majority elects a leader.
    Elects,
    /// A connected majority answers a write within a turn.
    Answers,
    /// No write waits for a server that its log has filled up.
    HasRoom,
}

/// An event that ends a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename = "Pause")]
pub enum TurnEndTrigger {
    /// A server wins an election.
    Win,
    /// A write reaches a second log.
    Copy,
}

impl CourseLevel {
    /// Returns a chapter's level settings, or `None` if its first step is not a puzzle.
    pub fn from_chapter(chapter: &Chapter) -> Option<&Self> {
        let first_step = chapter.steps.first()?;
        let puzzle = first_step.puzzle.as_ref()?;
        Some(&puzzle.level)
    }
}

impl RaftGuarantee {
    /// Returns the goal of a level in which the learner must break this guarantee.
    pub fn goal_text(self) -> &'static str {
        match self {
            Self::KeepsWrites => "Lose a write that got “ok”",
            Self::OneLeader => "Get two leaders in one term",
            Self::CompleteLeader => "Elect a leader that lacks a committed entry",
            Self::SameEntries => "Make servers commit different entries",
            Self::FreshReads => "Read a value that is out of date",
            Self::Once => "Make a write count twice",
            Self::Elects => "Make every election a tie",
            Self::Answers => "Block a write while a majority is up",
            Self::HasRoom => "Stall a write by filling a disk",
        }
    }
}
