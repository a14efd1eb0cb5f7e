//! Chooses the hints of the key bar.

use super::App;
use crate::cluster::session::Playable;
use crate::draw::slide::format_answer_keys;
use crate::input::key::KeyCode;
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::state::slide::ShownSlide;

impl<W: Playable> App<W> {
    /// Returns the hints for a key bar of this width.
    pub(super) fn key_bar_hints(&self, width: u16) -> Vec<KeyHint> {
        // The search window lists its keys itself.
        if self.windows.active_search(&self.workspace).is_some() {
            return Vec::new();
        }

        let mut hints = keymap::bar(&self.scene(), width);

        // In a lecture, `F5` is the start button of a presentation clicker.
        if self.navigator.activity.ongoing_lecture().is_some() {
            let start_key = KeyCode::F(5).to_string();
            hints.retain(|hint| hint.keys != start_key);
        }

        // A slide draws no hints itself, so the key bar shows them.
        if let Some(slide) = self.navigator.activity.shown_slide(&self.workspace.view)
            && !self.workspace.view.presents
            && self.workspace.view.overlay.is_none()
        {
            prepend_slide_hints(&mut hints, slide);
        }
        hints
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
