//! Chooses the hints of the key bar.

use super::App;
use crate::cluster::session::Playable;
use crate::draw::slide::letters_of;
use crate::input::key::KeyCode;
use crate::input::keymap::{self, KeyGroup, KeyHint};

impl<W: Playable> App<W> {
    /// Returns the hints of the key bar.
    pub(super) fn bar(&self, width: u16) -> Vec<KeyHint> {
        // The window of a search names its own keys.
        if self.search().is_some() {
            return Vec::new();
        }

        let mut bar = keymap::bar(&self.scene(), width);
        // In a lecture, this key is the start button of a clicker.
        bar.retain(|hint| self.activity.lecture().is_none() || hint.keys != KeyCode::F(5).to_string());

        // A slide has no hints of its own.
        if let Some(slide) = self
            .shown_slide()
            .filter(|_| !self.view.presents && self.view.overlay.is_none())
        {
            let hint = |keys: String, what: &str| KeyHint {
                keys,
                what: what.to_owned(),
                group: KeyGroup::Time,
            };
            let answer = (slide.choices > 0).then(|| hint(letters_of(slide), "answer"));
            let taken: Vec<String> = ('a'..='z').take(slide.choices).map(String::from).collect();
            bar.retain(|hint| !taken.contains(&hint.keys));
            bar.splice(
                ..0,
                answer
                    .into_iter()
                    .chain([hint(KeyCode::PageDown.to_string(), "next")]),
            );
        }
        bar
    }
}
