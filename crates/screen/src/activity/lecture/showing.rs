//! Keeps the slide on the screen in step with the playback.

use raft_play_files::__private::slides::{ClusterVisibility, SlideAddress};
use raft_play_files::lecture::Lecture;

use super::LectureActivity;
use crate::activity::context::ActivityContext;
use crate::activity::playback::ScenePlayback;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::slide::{ChosenAnswer, LectureSlides, ShownSlide};
use crate::state::view::Pace;
use crate::store::open::lecture::PreparedLecture;

impl LectureActivity {
    pub(crate) const fn shown(&self) -> &ShownSlide {
        &self.shown
    }

    /// Shows another part of a long slide.
    pub(crate) const fn scroll_to(&mut self, screenful: usize) {
        self.shown.screenful = screenful;
    }

    /// Answers the open question, and plays its slide.
    pub(crate) fn choose<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, choice: usize) {
        self.chosen = Some(ChosenAnswer {
            at: self.playback.at,
            choice,
        });
        self.turn(cx, Step::Forward);
    }

    /// Takes the content of the current position.
    pub(super) fn compose(&mut self) {
        let mut shown = self.playback.shown(self.is_deck, self.chosen);
        let before = self.shown.at;
        if (before.scene, before.note) == (shown.at.scene, shown.at.note) {
            shown.screenful = self.shown.screenful;
        }
        self.shown = shown;
    }

    pub(super) fn follow_playback<W: Playable>(&mut self, cx: &ActivityContext<'_, W>) {
        let at = self.playback.at;
        if self.shown.at != at {
            self.compose();
        }

        let is_playing = self.playback.is_playing();
        let has_stopped_time = is_playing && cx.view.pace != Pace::Running;
        let has_acted = !is_playing && (cx.view.pace != Pace::Paused || self.playback.has_moved(cx));
        self.shown.is_touched = has_stopped_time || has_acted;
        if is_playing {
            self.shown.visibility = ClusterVisibility::Shown;
        }

        let slides = self.playback.slides(self.is_deck);
        let choices = slides.open_choices(at).filter(|_| self.is_alone() && !is_playing);
        self.shown.choices = choices.map_or(0, <[_]>::len);
    }
}

impl ScenePlayback<Lecture> {
    fn slides(&self, is_deck: bool) -> LectureSlides<'_> {
        LectureSlides {
            title: &self.source.title,
            parts: &self.scenes,
            is_deck,
        }
    }

    fn shown(&self, is_deck: bool, chosen: Option<ChosenAnswer>) -> ShownSlide {
        let slides = self.slides(is_deck);
        let label = |position| match self.numbers_of(position) {
            (part, _) if is_deck => part.to_string(),
            numbers => SlideAddress::before(numbers).to_string(),
        };
        let in_last_part = self.scenes.last().map_or(0, |part| part.slides.len());

        ShownSlide {
            label: label((self.at.scene + 1, self.at.note + 1)),
            last_label: label((self.scenes.len(), in_last_part)),
            neighbours: slides.captions(self.at.scene),
            ..slides.shown(self.at, chosen)
        }
    }
}

/// Goes through a lecture without an audience. The screen must show the start of its first part.
pub(crate) fn each_slide<W: Playable>(
    cx: &mut ActivityContext<'_, W>,
    prepared: PreparedLecture,
    mut visit: impl FnMut(&mut ActivityContext<'_, W>, ShownSlide, SlideAddress),
) {
    let mut playback = ScenePlayback::begin(cx, prepared.lecture, prepared.parts, (0, 0));
    loop {
        let at = playback.at;
        visit(
            cx,
            playback.shown(prepared.is_deck, None),
            playback.slide_address(),
        );

        playback.turn(cx, Step::Forward);
        if playback.is_playing() {
            playback.skip_to_end(cx);
        }
        if playback.at == at {
            return;
        }
    }
}
