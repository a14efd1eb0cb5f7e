//! Builds a frame from the parts of [`App`], and chooses the hints of its key bar.

use super::App;
use super::handlers::exports;
use super::windows::search;
use crate::cluster::story::TimeDirection;
use crate::draw::draw_frame;
use crate::draw::slide::format_answer_keys;
use crate::export::screenshot;
use crate::input::key::KeyCode;
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;

impl App {
    /// Draws a frame. `help` lists all keys. The keys for the key bar are computed here.
    pub fn draw(&self, help: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
        let key_bar = self.key_bar_hints(frame.area().width);
        let help_rows = search::help_rows(&self.workspace, help);
        draw_frame(&self.frame_input(), &help_rows, &key_bar, frame);
    }

    /// Collects all the state that is needed to draw a frame.
    pub fn frame_input(&self) -> FrameInput<'_> {
        let cx = &self.workspace;
        let activity = &self.navigator.activity;
        FrameInput {
            slide: activity.shown_slide(&cx.view),
            is_unsaved: self.unsaved().is_some(),
            resumes_lecture: activity.resumes_lecture(&cx.view, TimeDirection::Forward),
            ..FrameInput::from_session_with_preview(&cx.run, &cx.view)
        }
    }

    /// Returns the hints for a key bar of this width.
    pub(super) fn key_bar_hints(&self, width: u16) -> Vec<KeyHint> {
        let cx = &self.workspace;
        // The search window lists its keys itself.
        if cx.view.search().is_some() {
            return Vec::new();
        }

        let mut hints = keymap::bar(&self.workspace.current_frame(), width);

        // In a lecture, `F5` is the start button of a presentation clicker.
        if self.navigator.activity.ongoing_lecture().is_some() {
            let start_key = KeyCode::F(5).to_string();
            hints.retain(|hint| hint.keys != start_key);
        }

        // A slide draws no hints itself, so the key bar shows them.
        if let Some(slide) = self.navigator.activity.shown_slide(&cx.view)
            && !cx.view.presents
            && cx.view.overlay.is_none()
        {
            prepend_slide_hints(&mut hints, slide);
        }
        hints
    }

    /// Writes a picture of the current screen to a file.
    pub(super) fn export_screenshot(&mut self, file: &str) {
        // The header of presenter mode would show the Enter key that confirmed this command.
        self.workspace.view.last_key = None;
        let svg = screenshot::render_to_svg(self.workspace.size, self.workspace.view.theme, |canvas| {
            self.draw(&self.keys(), canvas);
        });
        exports::write_screenshot(&mut self.workspace, file, &svg);
    }
}

/// Puts the hints of a slide first: e.g. `a-c answer` if it has a question, then `PgDn next`.
fn prepend_slide_hints(hints: &mut Vec<KeyHint>, slide: &ShownSlide) {
    let new_hint = |keys: String, label: &str| KeyHint {
        keys,
        what: label.to_owned(),
        group: KeyGroup::Time,
    };

    // The letters of the answers lose their usual meaning.
    let answer_keys: Vec<String> = ('a'..='z')
        .take(slide.open_choice_count)
        .map(String::from)
        .collect();
    hints.retain(|hint| !answer_keys.contains(&hint.keys));

    hints.insert(0, new_hint(KeyCode::PageDown.to_string(), "next"));
    if slide.open_choice_count > 0 {
        hints.insert(0, new_hint(format_answer_keys(slide), "answer"));
    }
}
