//! How far a learner is in the course.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Course;
use super::places::find_numbered_steps;
use crate::save;

/// Version of the format.
const VERSION: u64 = 2;

/// The stored progress. It names chapters and steps, so that a release can add and move them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Progress {
    version: u64,
    /// The chapter that the learner saw last.
    chapter: String,
    /// In version 1: the number of its step, as in a link.
    #[serde(default, skip_serializing)]
    step: usize,
    /// The name of its step.
    #[serde(default)]
    name: String,
    /// The chapters that the learner has finished.
    #[serde(default)]
    pub finished: BTreeSet<String>,
    /// The chapters whose puzzles the learner has solved alone, in the fewest moves.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub solved: BTreeSet<String>,
}

impl Default for Progress {
    fn default() -> Self {
        Self {
            version: VERSION,
            chapter: String::new(),
            step: 1,
            name: String::new(),
            finished: BTreeSet::new(),
            solved: BTreeSet::new(),
        }
    }
}

impl Progress {
    /// Parses stored progress, e.g. `(version:2,chapter:"log",name:"puzzle")`, and upgrades it to
    /// the current version.
    ///
    /// # Errors
    ///
    /// If the text is invalid, or if a newer program wrote it.
    pub fn parse(text: &str) -> Result<Self, String> {
        // A power failure can leave an empty file.
        if text.trim().is_empty() {
            return Ok(Self::default());
        }

        save::document::refuse_later(text, VERSION)?;
        let mut progress: Self = save::ron_options()
            .from_str(text)
            .map_err(|error| error.to_string())?;

        // Version 1 stores the step's number instead of its name.
        if progress.version < VERSION
            && let Some(mut step_names) = find_numbered_steps(&progress.chapter)
        {
            let step_number = progress.step.clamp(1, step_names.len());
            progress.name = step_names.swap_remove(step_number - 1);
        }
        progress.version = VERSION;
        Ok(progress)
    }

    /// Serializes the progress as one line of RON.
    pub fn text(&self) -> String {
        ron::to_string(self).expect("names and numbers can be written") + "\n"
    }

    /// Returns the chapter and the step at which the learner continues, both counted from 1.
    ///
    /// An unknown step falls back to the start of its chapter, and an unknown chapter to `(1, 1)`.
    pub fn place(&self, course: &Course) -> (usize, usize) {
        let step_link = format!("{}.{}", self.chapter, self.name);
        course
            .find(&step_link)
            .or_else(|_| course.find(&self.chapter))
            .unwrap_or((1, 1))
    }

    /// Records that the learner has reached a step, counted from 1.
    pub fn reach(&mut self, chapter: &super::Chapter, step_number: usize) {
        let step = chapter.steps.get(step_number.wrapping_sub(1));
        self.chapter.clone_from(&chapter.name);
        self.name = step.map(|step| step.name.clone()).unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_version_1_progress_and_rejects_newer_versions() {
        let course = Course::included();
        let place = |text| Progress::parse(text).map(|progress| progress.place(&course));
        assert_eq!(
            place(r#"(version:1,chapter:"log",step:2,finished:["majority"])"#),
            course.find("log.puzzle")
        );
        assert_eq!(place(""), Ok((1, 1)));
        assert_eq!(
            place(r#"(version:1,chapter:"log",step:999)"#),
            course.find("log.summary")
        );
        assert_eq!(
            place(r#"(version:1,chapter:"of a later release",step:2)"#),
            Ok((1, 1))
        );
        assert!(
            place(r#"(version:3,place:"log")"#)
                .unwrap_err()
                .contains("version 3")
        );
    }
}
