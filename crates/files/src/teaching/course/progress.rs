//! How far a learner is in the course.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Course;
use crate::save;

/// Version of the format.
const VERSION: u64 = 1;

/// The stored progress. It names chapters, so that a release can add some.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Progress {
    version: u64,
    /// The chapter that the learner saw last.
    chapter: String,
    /// Its step, from 1.
    step: usize,
    /// The chapters that the learner has finished.
    #[serde(default)]
    pub finished: BTreeSet<String>,
}

impl Default for Progress {
    fn default() -> Self {
        Self {
            version: VERSION,
            chapter: String::new(),
            step: 1,
            finished: BTreeSet::new(),
        }
    }
}

impl Progress {
    /// Reads the stored text.
    ///
    /// # Errors
    ///
    /// Says what is wrong with it.
    pub fn parse(text: &str) -> Result<Self, String> {
        // A power failure can leave an empty file.
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        let read = save::ron_options().from_str::<Self>(text);
        match read.map_err(|error| error.to_string())? {
            Self { version, .. } if version != VERSION => Err(format!(
                "it has version {version}, but this program reads version {VERSION}"
            )),
            progress => Ok(progress),
        }
    }

    /// Returns the text to store.
    pub fn text(&self) -> String {
        ron::to_string(self).expect("names and numbers can be written") + "\n"
    }

    /// Returns the chapter and the step at which the learner continues, from 1.
    pub fn place(&self, course: &Course) -> (usize, usize) {
        let mut chapters = course.chapters.iter().zip(1..);
        let found = chapters.find(|(chapter, _)| chapter.name == self.chapter);
        found.map_or((1, 1), |(chapter, number)| {
            (number, self.step.clamp(1, chapter.steps.len()))
        })
    }

    /// Records the step that the learner sees, from 1.
    pub fn reach(&mut self, chapter: &super::Chapter, step: usize) {
        (self.chapter, self.step) = (chapter.name.clone(), step);
        if step == chapter.steps.len() {
            self.finished.insert(chapter.name.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_format_stays_readable() {
        let course = Course::included();
        let place = |text| Progress::parse(text).map(|progress| progress.place(&course));
        assert_eq!(
            place(r#"(version:1,chapter:"log",step:2,finished:["majority"])"#),
            Ok((3, 2))
        );
        assert_eq!(place(""), Ok((1, 1)));
        let last = course.chapters[2].steps.len();
        assert_eq!(place(r#"(version:1,chapter:"log",step:999)"#), Ok((3, last)));
        assert_eq!(
            place(r#"(version:1,chapter:"of a later release",step:2)"#),
            Ok((1, 1))
        );
        assert!(
            place(r#"(version:2,chapter:"log",step:2)"#)
                .unwrap_err()
                .contains("version 2")
        );
    }
}
