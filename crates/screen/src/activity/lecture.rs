//! A lecturer goes through scenes with `PgDn`, and reads the speaker notes in another window.

mod editing;

use std::time::Duration;

use self::editing::Editing;
use super::context::Context;
use super::playback::Playback;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::lecture::{Lecture, SpeakerNotes};
use crate::lessons::Finding;
use crate::state::opening::Opening;
use crate::store::lesson::{LessonFile, Origin};
use crate::store::open::lecture::Talk;

#[derive(Clone, Debug)]
pub(crate) struct Lecturing {
    pub(super) playback: Playback<Lecture>,
    /// Time since the first `PgDn`.
    elapsed: Option<Duration>,
    /// True if the screen has said that the speaker notes can't be written.
    is_speaker_warned: bool,
    /// `None` for a list of scenes.
    lesson: Option<LessonFile>,
    editing: Option<Editing>,
    /// The audience must not see these. The author sees each one that an edit adds.
    warnings: Vec<Finding>,
}

impl Lecturing {
    /// Begins a lecture. The screen must show the start of its first part.
    pub(crate) fn begin<W: Playable>(cx: &mut Context<'_, W>, talk: Talk) -> Self {
        let mut lecturing = Self {
            playback: Playback::begin(cx, talk.lecture, talk.parts, talk.at),
            elapsed: None,
            is_speaker_warned: false,
            editing: talk
                .lesson
                .as_ref()
                .and_then(|lesson| Editing::of(lesson, cx.view.host)),
            lesson: talk.lesson,
            warnings: talk.warnings,
        };
        cx.view.presents = !lecturing.is_alone();
        lecturing.inform_speaker(cx);
        lecturing
    }

    /// Shows the current slide again, after something else was on the screen.
    pub(crate) fn resume<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        cx.view.presents = !self.is_alone();
        if let Err(sentence) = self.playback.restore(cx, self.playback.at) {
            cx.complain(sentence);
        }
    }

    pub(crate) const fn lesson(&self) -> Option<&LessonFile> {
        self.lesson.as_ref()
    }

    fn is_alone(&self) -> bool {
        self.lesson.as_ref().is_some_and(|lesson| lesson.is_alone)
    }

    /// Returns the time until the file of the lesson must be read again.
    pub(super) fn rests_for(&self) -> Option<Duration> {
        self.editing.as_ref().map(Editing::rests_for)
    }

    /// Returns the lecture as it goes on after a look at another cluster.
    pub(crate) fn set_aside(&self) -> Box<Self> {
        let mut aside = Box::new(self.clone());
        aside.playback.forget_cluster();
        aside
    }

    pub(crate) fn position(&self) -> Opening {
        if let Some(Origin::Code(code)) = self.lesson.as_ref().map(|lesson| &lesson.origin) {
            return Opening::Code(code.clone());
        }

        let Playback { source, at, .. } = &self.playback;
        Opening::Lecture(
            source.name.clone(),
            source.numbers_of((at.scene + 1, at.note + 1)),
        )
    }

    pub(super) fn turn<W: Playable>(&mut self, cx: &mut Context<'_, W>, step: Step) {
        self.elapsed.get_or_insert(Duration::ZERO);
        self.playback.turn(cx, step);
        self.inform_speaker(cx);
    }

    pub(super) fn has_run<W: Playable>(&mut self, cx: &mut Context<'_, W>, is_met: bool) {
        if self.playback.has_run(cx, is_met) {
            self.inform_speaker(cx);
        }
    }

    pub(super) fn follow<W: Playable>(&mut self, cx: &mut Context<'_, W>, wall: Option<Duration>) {
        self.pass_time(wall.unwrap_or_default());
        self.follow_file(cx, wall.unwrap_or_default());

        // The question was about the planned state. A lecturer who improvises needs the whole picture.
        let is_improvised = !self.playback.is_playing() && self.playback.is_disturbed(cx);
        let notes = &mut cx.view.notes;
        if let Some(step) = notes.steps.get_mut(notes.current).filter(|_| is_improvised) {
            step.shows_commits = true;
        }
    }

    /// Adds the time that has passed on the wall clock.
    pub(super) fn pass_time(&mut self, wall: Duration) {
        self.elapsed = self.elapsed.map(|elapsed| elapsed.saturating_add(wall));
    }

    /// Updates the speaker notes in the other window. A failure is shown only once, because the audience
    /// sees it.
    fn inform_speaker<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        if self.is_alone() {
            return;
        }
        if let Err(sentence) = cx
            .files
            .inform_speaker(&self.playback.speaker_notes(self.elapsed))
            && !std::mem::replace(&mut self.is_speaker_warned, true)
        {
            cx.complain(sentence);
        }
    }
}

impl Playback<Lecture> {
    /// Says what `PgDn` does.
    fn next_text(&self) -> String {
        if self.is_playing() {
            return "skip to the end of this note".to_owned();
        }
        if !self.at.is_played
            && let Some(then) = &self.note().then
        {
            return then.clone();
        }
        match self.next() {
            Some(next) if next.scene != self.at.scene => {
                let scene = &self.scenes[next.scene];
                format!("next scene, {}: {}", scene.title, scene.slides[0].note.show)
            }
            Some(next) => self.scenes[next.scene].slides[next.note].note.show.clone(),
            None => "the lecture ends here".to_owned(),
        }
    }

    fn speaker_notes(&self, elapsed: Option<Duration>) -> SpeakerNotes {
        let note = self.note();
        let shown = note.then.as_ref().filter(|_| self.at.is_played);
        let millis = |elapsed: Duration| u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX);
        SpeakerNotes {
            lecture: self.source.title.clone(),
            scene: self.scene().title.clone(),
            place: (self.at.scene + 1, self.scenes.len()),
            note: (self.at.note + 1, self.scene().slides.len()),
            shown: shown.unwrap_or(&note.show).clone(),
            say: note.say.clone(),
            next: self.next_text(),
            is_playing: self.is_playing(),
            scene_ends: self.source.minutes_of(self.at.scene + 1),
            lecture_ends: self.source.minutes_of(self.scenes.len()),
            elapsed_ms: elapsed.map(millis),
        }
    }
}
