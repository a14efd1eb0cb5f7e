//! Keeps the user's place while the page is loaded again, and returns from excursions. These are free
//! functions, because methods of `Lab` would be public.

use raft_play_files::save::BYTES_MAX;
use raft_play_screen::app::ScreenToResume;
use raft_play_screen::state::action::Action;
use serde::Serialize;
use wasm_bindgen::prelude::*;

use crate::{Lab, to_json};

/// A [`ScreenToResume`] as the options of a new `Lab`.
#[derive(Debug, Serialize)]
pub(crate) struct StoredScreen {
    resume: Option<String>,
    place: Option<String>,
}

impl From<ScreenToResume> for StoredScreen {
    fn from(screen: ScreenToResume) -> Self {
        Self {
            resume: screen.run.and_then(|run| run.text(BYTES_MAX).ok()),
            place: screen.place.as_ref().map(to_json),
        }
    }
}

/// Returns the options with which a new `Lab` at the same address continues this one, as JSON.
#[wasm_bindgen(js_name = captureScreen)]
pub fn capture_screen(lab: &mut Lab) -> String {
    to_json(&StoredScreen::from(lab.app.capture_screen_to_resume()))
}

/// Returns to the place at which the current excursion has begun.
#[wasm_bindgen(js_name = endExcursion)]
pub fn end_excursion(lab: &mut Lab) {
    lab.app.update(Action::EndExcursion);
}
