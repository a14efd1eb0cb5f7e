//! Opens the windows that have no key in a terminal. These are free functions, because methods of `Lab`
//! would be public.

use raft_play_screen::state::action::{Action, DialogKind};
use wasm_bindgen::prelude::*;

use crate::Lab;

/// Opens the picker of islands, with the current partition.
#[wasm_bindgen(js_name = pickIslands)]
pub fn pick_islands(lab: &mut Lab) {
    lab.app.update(Action::Ask(DialogKind::Groups));
}

/// Opens the search, with an empty field.
#[wasm_bindgen(js_name = openSearch)]
pub fn open_search(lab: &mut Lab) {
    lab.app.update(Action::Help(Some(String::new())));
}
