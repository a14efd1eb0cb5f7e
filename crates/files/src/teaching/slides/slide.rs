//! The slides that the player of lectures shows.

use std::ops::Range;
use std::sync::Arc;

use super::content::{QuestionChoice, RichText, TextBlock, TextSpan, words_of};
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::{LectureNote, Step};
use crate::rehearsal::RunSegment;
use crate::save::Save;

/// A scene of a lecture, a part of a lesson, or a chapter of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LecturePart {
    /// The title.
    pub title: String,
    /// The heading that the audience sees. The title of a scene could give an answer away, so it has none.
    pub heading: Option<PartHeading>,
    /// The text of all its slides, in a lesson.
    pub blocks: Vec<TextBlock>,
    /// At least one slide.
    pub slides: Vec<LectureSlide>,
    /// The cluster at the first slide. `None` if the lecture or the course opens it.
    pub setup: Option<SlideClusterSetup>,
    /// The count of earlier numbers that no part has. 0.1.6 showed Slidev's settings as slides, and its links
    /// count them.
    pub unused_numbers: usize,
}

/// The heading of a part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartHeading {
    /// The number of `#` before it.
    pub level: u8,
    /// Its words.
    pub text: String,
}

/// How much a slide needs the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClusterVisibility {
    /// Its part has no cluster yet, so the text takes the whole screen.
    Hidden,
    /// The cluster gives way to a long text.
    IfRoom,
    /// The slide is about the cluster.
    #[default]
    Shown,
}

/// A new cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitialClusterState {
    /// Its state. It has no scheduled commands.
    pub save: Save,
    /// The labels of typed logs.
    pub labels: Option<LogTableLabels>,
}

/// A cluster, and the part of its run that the audience does not watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlideClusterSetup {
    /// The cluster.
    pub start: Arc<InitialClusterState>,
    /// The run from there.
    pub run: RunSegment,
    /// True in a story. It names its harm itself, so the checker's message is not shown.
    pub is_story: bool,
}

/// A text for the audience, and what `PgDn` does after it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LectureSlide {
    /// The texts. Its commands and its goal are played if there is no `run`.
    pub note: LectureNote,
    /// The cluster that `PgDn` opens. If there is one, `note.again` is true.
    pub setup: Option<SlideClusterSetup>,
    /// The run that `PgDn` plays.
    pub run: Option<RunSegment>,
    /// The next text, if it answers this one.
    pub answer: Option<String>,
    /// The commands for the view that are in force, since the beginning of the part.
    pub view: Vec<String>,
    /// The line of its text in a lesson, from 1.
    pub line: usize,
    /// The cluster that goes with its text in a lesson, in a few words.
    pub state: String,
    /// The same after its block.
    pub ending: Option<String>,
    /// Its text among the blocks of its part. `None` for the note of a scene, which has only `note`.
    pub blocks: Option<Range<usize>>,
    /// The right choice of the question before it. Its text begins with this.
    pub solution: Option<String>,
    /// Its need of the cluster.
    pub visibility: ClusterVisibility,
    /// True if an author has written its text. Ours can refer to the counts of copies, so those stay visible.
    pub is_authored: bool,
}

impl From<LectureNote> for LectureSlide {
    fn from(note: LectureNote) -> Self {
        Self {
            note,
            ..Self::default()
        }
    }
}

impl LecturePart {
    /// Returns a part whose cluster the lecture or the course opens.
    pub fn of(title: String, notes: impl IntoIterator<Item = LectureNote>) -> Self {
        Self {
            title,
            heading: None,
            blocks: Vec::new(),
            slides: notes.into_iter().map(LectureSlide::from).collect(),
            setup: None,
            unused_numbers: 0,
        }
    }

    /// Returns its number in links, if it is at this position from 1.
    pub const fn number_at(&self, position: usize) -> usize {
        position + self.unused_numbers
    }

    /// Returns the cluster as it last began within the first `played` slides.
    pub fn beginning_after(&self, played: usize) -> Option<&SlideClusterSetup> {
        let mut slides = self.slides.iter().take(played).rev();
        slides
            .find_map(|slide| slide.setup.as_ref())
            .or(self.setup.as_ref())
    }
}

impl LectureSlide {
    /// True if the cluster changes when the lecturer goes on.
    pub fn plays(&self) -> bool {
        self.run.is_some() || self.note.plays()
    }

    /// Returns the slide as the audience sees it.
    pub fn step(&self) -> Step {
        let step = self.note.step();
        Step {
            answer: step.answer.or_else(|| self.answer.clone()),
            // If a block plays the answer, that lies in the future, so the present can be shown whole. The
            // note of a scene hides it, as it does everywhere else.
            shows_commits: self.blocks.is_some() && self.plays(),
            ..step
        }
    }
}

/// Returns the choices of a question with their letters, and the right ones as a sentence.
pub(super) fn lettered(choices: Vec<(RichText, bool)>) -> (TextBlock, Option<String>) {
    let with_letter = |((mut text, is_right), letter): ((RichText, bool), char)| {
        text.insert(0, TextSpan::plain(format!("{letter}) ")));
        QuestionChoice {
            text,
            is_right,
            verdict: None,
        }
    };
    let choices: Vec<QuestionChoice> = choices
        .into_iter()
        .zip(('A'..='Z').cycle())
        .map(with_letter)
        .collect();

    let right = choices.iter().filter(|choice| choice.is_right);
    let right = right
        .map(|choice| words_of(&choice.text))
        .collect::<Vec<_>>()
        .join(", ");
    let stop = if right.ends_with(['.', '!', '?']) { "" } else { "." };
    (
        TextBlock::Choices(choices),
        (!right.is_empty()).then(|| right + stop),
    )
}
