//! Moves between the slides of a lecture, and handles the answers to their questions.

use std::time::Duration;

use raft_play_files::__private::slides::SlideAddress;

use super::App;
use super::keys::KeyOutcome;
use crate::activity::UserActivity;
use crate::cluster::session::{Playable, Ticked};
use crate::cluster::story::Step;
use crate::draw::layout::lay_out_slide;
use crate::export::html::{self, PictureExportMode};
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::state::slide::ShownSlide;

/// Goes to the slide at `address`, e.g. the one that a link or `--from` names.
///
/// # Errors
///
/// Returns a message for the user if there is no such slide.
pub fn show_place<W: Playable>(app: &mut App<W>, address: SlideAddress) -> Result<(), String> {
    let (UserActivity::Lecture(lecture), mut cx) = app.activity_and_context() else {
        return Err("Only a lecture has slides. Leave out `from`".to_owned());
    };
    lecture.go_to_slide(&mut cx, address)?;

    app.refresh_view();
    app.update_activity_and_autosave(None);
    Ok(())
}

/// Sets whether the host lays out the slides itself. If it doesn't, `PgDn` goes through a long text
/// one screenful at a time.
pub const fn lay_out_by_host<W: Playable>(app: &mut App<W>, is_laid_out_by_host: bool) {
    app.is_laid_out_by_host = is_laid_out_by_host;
}

/// Renders the current slide as HTML, with its pictures. Returns an empty string if none is shown.
pub fn slide_html<W: Playable>(app: &App<W>) -> String {
    app.shown_slide()
        .map(|slide| html::render_slide_text(slide, PictureExportMode::Included))
        .unwrap_or_default()
}

impl<W: Playable> App<W> {
    /// Returns the slide of a lecture, unless the user has hidden it.
    pub(super) const fn shown_slide(&self) -> Option<&ShownSlide> {
        match &self.activity {
            UserActivity::Lecture(lecture) if !self.view.notes.hidden => Some(lecture.shown_slide()),
            _ => None,
        }
    }

    /// Goes to the next or the previous note, or to another part of a long slide.
    pub(super) fn turn_notes(&mut self, step: Step) {
        let screenful = self.adjacent_screenful(step);
        let (activity, mut cx) = self.activity_and_context();

        if let UserActivity::Lecture(lecture) = activity
            && let Some(screenful) = screenful
        {
            lecture.scroll_to_screenful(screenful);
        } else {
            activity.go_to_adjacent_note_or_slide(&mut cx, step);
        }
    }

    /// Goes to the slide with this number.
    pub(super) fn go_to_slide(&mut self, address: SlideAddress) {
        let (UserActivity::Lecture(lecture), mut cx) = self.activity_and_context() else {
            return self.show_error("Only a lecture has slides with numbers");
        };

        let result = lecture.go_to_slide(&mut cx, address);
        if let Err(error) = result {
            self.show_error(error);
        }
    }

    /// Advances the run of the current slide by one frame, which took `elapsed` of wall time.
    pub(super) fn play_slide_frame(&mut self, elapsed: Duration) -> Ticked {
        match self.activity_and_context() {
            (UserActivity::Lecture(lecture), mut cx) => lecture.play_frame(&mut cx, elapsed),
            _ => Ticked::RunsOn,
        }
    }

    /// Returns the index of the next or previous screenful of a long slide, or `None` if the step
    /// should not scroll the slide.
    fn adjacent_screenful(&self, step: Step) -> Option<usize> {
        let slide = self.shown_slide()?;
        if self.is_laid_out_by_host || self.is_playing_note() {
            return None;
        }

        let layout = lay_out_slide(&self.frame_input(), self.screen_area())?;
        let last_index = layout.screenful_count() - 1;
        let current_index = slide.screenful.min(last_index);

        match step {
            Step::Forward if current_index < last_index => Some(current_index + 1),
            Step::Forward => None,
            // Going back first undoes what the slide or the user has done to the cluster.
            Step::Back if slide.position.is_played || slide.is_touched => None,
            Step::Back => current_index.checked_sub(1),
        }
    }

    /// Answers the slide's multiple-choice question if `key` is the letter of a choice.
    pub(super) fn handle_answer_key(&mut self, key: KeyPress) -> KeyOutcome {
        let Some(slide) = self.shown_slide() else {
            return KeyOutcome::Ignored;
        };
        if self.view.overlay.is_some() {
            return KeyOutcome::Ignored;
        }
        let (KeyCode::Char(character), Modifiers::NONE) = (key.code, key.modifiers) else {
            return KeyOutcome::Ignored;
        };

        let mut choice_letters = ('a'..='z').take(slide.open_choice_count);
        let Some(choice) = choice_letters.position(|letter| letter.eq_ignore_ascii_case(&character)) else {
            return KeyOutcome::Ignored;
        };

        self.view.toast = None;
        if let (UserActivity::Lecture(lecture), mut cx) = self.activity_and_context() {
            lecture.choose_answer(&mut cx, choice);
        }
        self.refresh_view();
        self.update_activity_and_autosave(None);
        KeyOutcome::Consumed
    }
}
