//! Lessons, which group consecutive chapters, and the log entries that their steps highlight.

use std::ops::Range;

use raft_consensus::types::{LogIndex, NodeId};
use serde::Deserialize;

use super::{Chapter, Course, CourseStep};
use crate::save;

/// A sequence of chapters, each with a separate cluster.
#[derive(Clone, Debug)]
pub struct CourseLesson {
    /// The title.
    pub title: String,
    /// The description that the course map shows.
    pub description: String,
    /// The lesson's indices in `Course::chapters`. Never empty.
    pub chapters: Range<usize>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "LessonFile")]
struct CourseLessonFile {
    title: String,
    aim: String,
    chapters: Vec<Chapter>,
}

/// The places in the logs at which a text points. They show what will be compared, but not the result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[serde(rename = "Focus")]
pub struct LogFocus {
    /// The marked entries, each with its server.
    pub entries: Vec<(NodeId, LogIndex)>,
    /// The follower whose `nextIndex` is shown, also while the step plays.
    pub next_index: Option<NodeId>,
}

impl CourseLesson {
    /// Returns the lessons of a course.
    pub fn list_in_course(course: &Course) -> &[Self] {
        &course.lessons
    }

    /// Parses a built-in lesson file, and appends its chapters to the course's `chapters`.
    pub(super) fn parse_and_append_chapters(text: &str, chapters: &mut Vec<Chapter>) -> Self {
        let file: CourseLessonFile = save::ron_options()
            .from_str(text)
            .expect("a test reads all lessons");

        let first_index = chapters.len();
        chapters.extend(file.chapters);

        Self {
            title: file.title,
            description: file.aim,
            chapters: first_index..chapters.len(),
        }
    }
}

impl LogFocus {
    /// Returns the log positions that a step's text refers to.
    pub fn from_step(step: &CourseStep) -> &Self {
        &step.focus
    }
}

impl CourseStep {
    /// True if the logs should highlight the entries behind the last decision when the step ends.
    pub fn should_highlight_decision(&self) -> bool {
        self.marks
    }
}
