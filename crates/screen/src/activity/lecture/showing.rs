//! Keeps the slide on the screen in step with the playback.

use raft_play_files::__private::lessons::{Backdrop, Place};
use raft_play_files::lecture::Lecture;

use super::Lecturing;
use crate::activity::context::Context;
use crate::activity::playback::Playback;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::slide::{Chosen, ShownSlide, Slides};
use crate::state::view::Pace;
use crate::store::open::lecture::Talk;

impl Lecturing {
    pub(crate) const fn shown(&self) -> &ShownSlide {
        &self.shown
    }

    /// Shows another part of a long slide.
    pub(crate) const fn scroll_to(&mut self, screenful: usize) {
        self.shown.screenful = screenful;
    }

    /// Answers the open question, and plays its slide.
    pub(crate) fn choose<W: Playable>(&mut self, cx: &mut Context<'_, W>, choice: usize) {
        self.chosen = Some(Chosen {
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

    pub(super) fn follow_playback<W: Playable>(&mut self, cx: &Context<'_, W>) {
        let at = self.playback.at;
        if self.shown.at != at {
            self.compose();
        }

        let is_playing = self.playback.is_playing();
        let has_stopped_time = is_playing && cx.view.pace != Pace::Running;
        let has_acted = !is_playing && (cx.view.pace != Pace::Paused || self.playback.has_moved(cx));
        self.shown.is_touched = has_stopped_time || has_acted;
        if is_playing {
            self.shown.backdrop = Backdrop::Shown;
        }

        let slides = self.playback.slides(self.is_deck);
        let choices = slides.open_choices(at).filter(|_| self.is_alone() && !is_playing);
        self.shown.choices = choices.map_or(0, <[_]>::len);
    }
}

impl Playback<Lecture> {
    fn slides(&self, is_deck: bool) -> Slides<'_> {
        Slides {
            title: &self.source.title,
            parts: &self.scenes,
            is_deck,
        }
    }

    fn shown(&self, is_deck: bool, chosen: Option<Chosen>) -> ShownSlide {
        let slides = self.slides(is_deck);
        let label = |position| match self.numbers_of(position) {
            (part, _) if is_deck => part.to_string(),
            numbers => Place::before(numbers).to_string(),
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
    cx: &mut Context<'_, W>,
    talk: Talk,
    mut visit: impl FnMut(&mut Context<'_, W>, ShownSlide, Place),
) {
    let mut playback = Playback::begin(cx, talk.lecture, talk.parts, (0, 0));
    loop {
        let at = playback.at;
        visit(cx, playback.shown(talk.is_deck, None), playback.place());

        playback.turn(cx, Step::Forward);
        if playback.is_playing() {
            playback.skip_to_end(cx);
        }
        if playback.at == at {
            return;
        }
    }
}
