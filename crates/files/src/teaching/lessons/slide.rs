//! The slides that the player of lectures shows.

use std::sync::Arc;

use crate::language::board::Labels;
use crate::lesson::{LectureNote, Step};
use crate::rehearsal::Run;
use crate::save::Save;

/// A scene of a lecture, a part of a lesson, or a chapter of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// The title.
    pub title: String,
    /// At least one slide.
    pub slides: Vec<Slide>,
    /// The cluster at the first slide. `None` if the lecture or the course opens it.
    pub beginning: Option<Beginning>,
}

/// A new cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Start {
    /// Its state. It has no scheduled commands.
    pub save: Save,
    /// The labels of typed logs.
    pub labels: Option<Labels>,
}

/// A cluster, and the part of its run that the audience does not watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Beginning {
    /// The cluster.
    pub start: Arc<Start>,
    /// The run from there.
    pub run: Run,
    /// True in a story. It names its harm itself, so the checker's message is not shown.
    pub is_story: bool,
}

/// A text for the audience, and what `PgDn` does after it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Slide {
    /// The texts. Its commands and its goal are played if there is no `run`.
    pub note: LectureNote,
    /// The cluster that `PgDn` opens. If there is one, `note.again` is true.
    pub beginning: Option<Beginning>,
    /// The run that `PgDn` plays.
    pub run: Option<Run>,
    /// The next text, if it answers this one.
    pub answer: Option<String>,
    /// The commands for the view that are in force, since the beginning of the part.
    pub view: Vec<String>,
    /// The line of its text in a lesson, from 1.
    pub line: usize,
    /// The cluster that goes with its text in a lesson, in a few words.
    pub state: String,
}

impl From<LectureNote> for Slide {
    fn from(note: LectureNote) -> Self {
        Self {
            note,
            ..Self::default()
        }
    }
}

impl Part {
    /// Returns a part whose cluster the lecture or the course opens.
    pub fn of(title: String, notes: impl IntoIterator<Item = LectureNote>) -> Self {
        Self {
            title,
            slides: notes.into_iter().map(Slide::from).collect(),
            beginning: None,
        }
    }

    /// Returns the cluster as it last began within the first `played` slides.
    pub fn beginning_after(&self, played: usize) -> Option<&Beginning> {
        let mut slides = self.slides.iter().take(played).rev();
        slides
            .find_map(|slide| slide.beginning.as_ref())
            .or(self.beginning.as_ref())
    }
}

impl Slide {
    /// True if the cluster changes when the lecturer goes on.
    pub fn plays(&self) -> bool {
        self.run.is_some() || self.note.plays()
    }

    /// Returns the slide as the audience sees it.
    pub fn step(&self) -> Step {
        let step = self.note.step();
        Step {
            answer: step.answer.or_else(|| self.answer.clone()),
            // The answer to a question of a lesson lies in the future, so the present can be shown whole.
            shows_commits: self.line > 0,
            ..step
        }
    }
}

/// Returns the choices of a question as one line, and the right ones as a sentence.
pub(super) fn lettered(choices: &[(String, bool)]) -> (String, Option<String>) {
    let mut all = Vec::new();
    let mut right = Vec::new();
    for ((text, is_right), letter) in choices.iter().zip(('A'..='Z').cycle()) {
        all.push(format!("{letter}) {text}"));
        if *is_right {
            right.push(format!("{letter}) {text}"));
        }
    }

    let right = right.join(", ");
    let stop = if right.ends_with(['.', '!', '?']) { "" } else { "." };
    (all.join("   "), (!right.is_empty()).then(|| right + stop))
}
