//! Keeps the slide on the screen in sync with the playback.

use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::slides::{ClusterVisibility, SlideAddress};

use super::{LectureActivity, is_same_slide};
use crate::activity::playback::ScenePlayback;
use crate::cluster::story::TimeDirection;
use crate::state::slide::{ChosenAnswer, LectureSlides, ShownSlide};
use crate::state::view::Pace;
use crate::store::open::lecture::PreparedLecture;
use crate::workspace::Workspace;

impl LectureActivity {
    pub(crate) const fn shown_slide(&self) -> &ShownSlide {
        &self.shown_slide
    }

    /// Shows another part of a slide that is too long for one screen. `screenful` counts from 0.
    pub(crate) const fn scroll_to_screenful(&mut self, screenful: usize) {
        self.shown_slide.screenful = screenful;
    }

    /// Answers the open question with the choice at index `choice`, and plays its slide.
    pub(crate) fn choose_answer(&mut self, cx: &mut Workspace, choice: usize) {
        self.chosen_answer = Some(ChosenAnswer {
            question_position: self.playback.position,
            choice,
        });
        self.go_to_adjacent_slide(cx, TimeDirection::Forward);
    }

    /// Builds the slide for the playback's position. Keeps the scroll position on the same slide.
    pub(super) fn rebuild_shown_slide(&mut self) {
        let mut slide = self.playback.build_shown_slide(self.is_deck, self.chosen_answer);
        if is_same_slide(self.shown_slide.position, slide.position) {
            slide.screenful = self.shown_slide.screenful;
        }
        self.shown_slide = slide;
    }

    /// Updates the slide on the screen after the playback has moved, or the user has acted.
    pub(super) fn sync_slide_with_playback(&mut self, cx: &Workspace) {
        let position = self.playback.position;
        if self.shown_slide.position != position {
            self.rebuild_shown_slide();
        }

        // The user has touched the cluster if it does not do what the playback has planned.
        let is_playing = self.playback.is_playing();
        if is_playing {
            self.shown_slide.is_touched = cx.view.pace != Pace::Running;
            self.shown_slide.visibility = ClusterVisibility::Shown;
        } else {
            self.shown_slide.is_touched =
                cx.view.pace != Pace::Paused || self.playback.has_cluster_changed(cx);
        }

        // Only a student can choose an answer, and not while the slide is playing.
        let can_choose = self.is_self_study() && !is_playing;
        let slides = self.playback.all_slides(self.is_deck);
        self.shown_slide.open_choice_count = match slides.choices_of_answerable_question(position) {
            Some(choices) if can_choose => choices.len(),
            Some(_) | None => 0,
        };
    }
}

impl ScenePlayback<Lecture> {
    fn all_slides(&self, is_deck: bool) -> LectureSlides<'_> {
        LectureSlides {
            title: &self.source.title,
            parts: &self.scenes,
            is_deck,
        }
    }

    /// Builds the content of the slide at the current position.
    fn build_shown_slide(&self, is_deck: bool, chosen_answer: Option<ChosenAnswer>) -> ShownSlide {
        let slides = self.all_slides(is_deck);
        let slides_in_last_part = self.scenes.last().map_or(0, |part| part.slides.len());
        let number_part = |position: usize| self.scenes[position - 1].number_in_links(position);
        let part_numbers = (
            number_part(self.position.scene + 1),
            number_part(self.scenes.len()),
        );

        ShownSlide {
            part_numbers: (!is_deck).then_some(part_numbers),
            label: self.format_slide_label(self.position.scene + 1, self.position.note + 1, is_deck),
            last_label: self.format_slide_label(self.scenes.len(), slides_in_last_part, is_deck),
            neighbour_captions: slides.collect_captions(self.position.scene),
            ..slides.build_slide(self.position, chosen_answer)
        }
    }

    /// Returns the slide number that the audience sees, e.g. `3.2`, or `3` in a deck. `part` and
    /// `slide` count from 1.
    fn format_slide_label(&self, part: usize, slide: usize, is_deck: bool) -> String {
        let (scene_number, note_number) = self.link_numbers(part, slide);
        if is_deck {
            scene_number.to_string()
        } else {
            SlideAddress::unplayed((scene_number, note_number)).to_string()
        }
    }
}

/// Plays a whole lecture without animation, and calls `visit` at each position. The screen must show
/// the start of the lecture's first part.
pub(crate) fn play_and_visit_each_slide(
    cx: &mut Workspace,
    prepared: PreparedLecture,
    mut visit: impl FnMut(&mut Workspace, ShownSlide, SlideAddress),
) {
    let mut playback = ScenePlayback::begin(cx, prepared.lecture, prepared.parts, (0, 0));
    loop {
        let visited_position = playback.position;
        let slide = playback.build_shown_slide(prepared.is_deck, None);
        visit(cx, slide, playback.slide_address());

        playback.go_to_adjacent_position(cx, TimeDirection::Forward);
        if playback.is_playing() {
            playback.skip_to_end_of_note(cx);
        }

        // At the end of the lecture, the position stays the same.
        if playback.position == visited_position {
            return;
        }
    }
}
