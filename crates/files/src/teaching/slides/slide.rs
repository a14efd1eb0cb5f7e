//! The slides that the lecture player shows.

use std::ops::Range;
use std::sync::Arc;

use super::content::{QuestionChoice, TextBlock, TextSpan, to_plain_text};
use super::markdown::ParsedChoice;
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::{LectureNote, SceneNote};
use crate::rehearsal::RunSegment;
use crate::save::Save;
use crate::teaching::lecture::split_shown_and_omitted_notes;

/// A scene in a list of scenes, a part of a Markdown lecture, or a chapter of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LecturePart {
    /// The title.
    pub title: String,
    /// The heading that the audience sees. A scene has none, because its title could give an
    /// answer away.
    pub heading: Option<PartHeading>,
    /// The text of all its slides, in a Markdown lecture.
    pub blocks: Vec<TextBlock>,
    /// At least one slide.
    pub slides: Vec<LectureSlide>,
    /// The cluster at the first slide. `None` if the lecture or the course opens it.
    pub setup: Option<SlideClusterSetup>,
    /// How many part numbers before this part are skipped. Links count hidden parts, and Slidev's
    /// settings.
    pub unused_numbers: usize,
    /// How many part numbers are skipped after this part, if it is the last one.
    pub unused_numbers_after: usize,
    /// The last notes of its scene, if they have no text. They have no slides, but release 0.1.8 gave
    /// them some, and its links name them.
    pub omitted_notes: Vec<LectureNote>,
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
    /// True for a `without` story. It describes the violation itself, so the checker's message is
    /// not shown.
    pub is_story: bool,
}

/// A text for the audience, and what `PgDn` does after it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LectureSlide {
    /// The plain text and the speaker notes. Without a `run`, the note's commands are played.
    pub note: LectureNote,
    /// The cluster that `PgDn` opens. If there is one, `note.again` is true.
    pub setup: Option<SlideClusterSetup>,
    /// The run that `PgDn` plays.
    pub run: Option<RunSegment>,
    /// The text of the next slide, if it answers this slide's question.
    pub answer: Option<String>,
    /// The view commands that apply to this slide, such as `speed 2`.
    pub view_commands: Vec<String>,
    /// The line of its text in a Markdown lecture, from 1.
    pub line: usize,
    /// In a Markdown lecture, a short description of the cluster when the slide appears.
    pub cluster_summary: String,
    /// A short description of the cluster after the slide's command block.
    pub final_cluster_summary: Option<String>,
    /// The indexes of its text in the part's `blocks`. `None` for a scene's note, which has only
    /// `note`.
    pub block_range: Option<Range<usize>>,
    /// The right choice of the previous slide's question. This slide's text begins with it.
    pub previous_solution: Option<String>,
    /// Whether the slide shows the cluster.
    pub visibility: ClusterVisibility,
    /// True if an author has written the text. Built-in texts can refer to the counts of copies,
    /// so those counts stay visible on their slides.
    pub is_authored: bool,
    /// True if the slide shows nothing new, and only keeps the numbers of released links valid.
    /// Paging skips it, but plays its run.
    pub is_filler: bool,
    /// True if a link to the slide shows the cluster after its commands, because it has no text about
    /// the cluster before them.
    pub opens_played: bool,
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
    /// Creates a part with one slide per note. The lecture or the course opens its cluster.
    pub fn from_notes(title: String, notes: impl IntoIterator<Item = LectureNote>) -> Self {
        Self {
            title,
            heading: None,
            blocks: Vec::new(),
            slides: notes.into_iter().map(LectureSlide::from).collect(),
            setup: None,
            unused_numbers: 0,
            unused_numbers_after: 0,
            omitted_notes: Vec::new(),
        }
    }

    /// Creates the part for the notes of a scene. A scene without notes gets one slide with its title.
    pub fn from_scene(title: String, steps: &[SceneNote]) -> Self {
        let (mut notes, omitted_notes) = split_shown_and_omitted_notes(steps);
        if notes.is_empty() {
            notes.push(LectureNote {
                show: title.clone(),
                ..LectureNote::default()
            });
        }

        Self {
            omitted_notes,
            ..Self::from_notes(title, notes)
        }
    }

    /// Turns the [omitted notes](Self::omitted_notes) into fillers, if a link names one of them by
    /// `slide_index`. Each repeats the last text that the audience has seen.
    pub fn add_slides_for_link(&mut self, slide_index: usize) {
        let omitted_indices = self.slides.len()..self.slides.len() + self.omitted_notes.len();
        if !omitted_indices.contains(&slide_index) {
            return;
        }

        let last_slide = self.slides.last().expect("a part has a slide").clone();
        let last_text = last_slide.note.then.as_ref().unwrap_or(&last_slide.note.show);
        for note in std::mem::take(&mut self.omitted_notes) {
            self.slides.push(LectureSlide {
                note: LectureNote {
                    show: last_text.clone(),
                    ..note
                },
                setup: None,
                run: None,
                is_filler: true,
                opens_played: true,
                ..last_slide.clone()
            });
        }
    }

    /// Returns the part's number in links, given its 1-based position in the lecture.
    pub const fn number_in_links(&self, position: usize) -> usize {
        position + self.unused_numbers
    }

    /// Returns the last cluster that the first `played_count` slides have opened, or else the
    /// part's initial cluster.
    pub fn find_latest_cluster_setup(&self, played_count: usize) -> Option<&SlideClusterSetup> {
        let played_slides = self.slides.iter().take(played_count);
        let latest_setup = played_slides.rev().find_map(|slide| slide.setup.as_ref());
        latest_setup.or(self.setup.as_ref())
    }
}

impl LectureSlide {
    /// True if the cluster changes when the lecturer goes on.
    pub fn changes_cluster(&self) -> bool {
        self.run.is_some() || self.note.plays()
    }

    /// True if the slide has a run to play, or an answer to show, before the next one appears.
    pub fn has_something_to_play(&self) -> bool {
        self.changes_cluster() || self.note.has_end()
    }

    /// Converts the slide to the step that the audience sees.
    pub fn to_step(&self) -> SceneNote {
        let step = self.note.step();
        SceneNote {
            answer: step.answer.or_else(|| self.answer.clone()),
            // If a command block plays the answer, the current commits can't give it away. A
            // scene's note (which has no `blocks`) hides them, as it does everywhere else.
            shows_commits: self.block_range.is_some() && self.changes_cluster(),
            ..step
        }
    }
}

/// Prefixes the choices of a question with `A) `, `B) ` and so on.
pub(super) fn add_choice_letters(choices: Vec<ParsedChoice>) -> Vec<QuestionChoice> {
    let letters = ('A'..='Z').cycle();

    let mut lettered_choices = Vec::new();
    for (ParsedChoice { mut text, is_right }, letter) in choices.into_iter().zip(letters) {
        text.insert(0, TextSpan::plain(format!("{letter}) ")));
        lettered_choices.push(QuestionChoice {
            text,
            is_right,
            verdict: None,
        });
    }
    lettered_choices
}

/// Returns the right choices as a sentence, e.g. `A) S1, C) S3.`, or `None` if no choice is right.
pub(super) fn format_right_choices(choices: &[QuestionChoice]) -> Option<String> {
    let right_choices: Vec<String> = choices
        .iter()
        .filter(|choice| choice.is_right)
        .map(|choice| to_plain_text(&choice.text))
        .collect();

    let mut sentence = right_choices.join(", ");
    if sentence.is_empty() {
        return None;
    }
    if !sentence.ends_with(['.', '!', '?']) {
        sentence.push('.');
    }
    Some(sentence)
}
