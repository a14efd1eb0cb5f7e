//! A lesson of the course: chapters that follow each other, and what their steps point at.

use std::ops::Range;

use raft_consensus::types::{LogIndex, NodeId};
use serde::Deserialize;

use super::{Chapter, Course, CourseStep};
use crate::save;

/// A lesson. Each of its chapters has a cluster of its own.
#[derive(Clone, Debug)]
pub struct CourseLesson {
    /// The title.
    pub title: String,
    /// Its description in the map.
    pub aim: String,
    /// Its chapters in the course, by index. There is at least one.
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
    pub fn all(course: &Course) -> &[Self] {
        &course.lessons
    }

    /// Reads an included lesson, and appends its chapters.
    pub(super) fn read(text: &str, chapters: &mut Vec<Chapter>) -> Self {
        let file: CourseLessonFile = save::ron_options()
            .from_str(text)
            .expect("a test reads all lessons");
        let first = chapters.len();
        chapters.extend(file.chapters);

        Self {
            title: file.title,
            aim: file.aim,
            chapters: first..chapters.len(),
        }
    }
}

impl LogFocus {
    /// Returns the places at which the text of a step points.
    pub fn of(step: &CourseStep) -> &Self {
        &step.focus
    }
}

/// True if the logs mark the entries of the last decision, at the end of the step.
pub fn marks_decision(step: &CourseStep) -> bool {
    step.marks
}
