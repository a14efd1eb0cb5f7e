//! The functions for slides that the page's scripts import. They are no methods, because those would be public.

use std::rc::Rc;

use raft_play_screen::__private::{blank_desk, handout, lay_out_by_host, lecture_on, slide_html};
use raft_simulator::playground::HostKind;
use wasm_bindgen::prelude::*;

use crate::Lab;
use crate::store::BrowserStore;

/// Returns the text of the current slide, as HTML.
#[wasm_bindgen(js_name = slideText)]
pub fn slide_text(lab: &Lab) -> String {
    slide_html(&lab.app)
}

/// Returns the current lecture as a page for printing. `page` is the address for its links.
#[wasm_bindgen]
pub fn printable(lab: &Lab, page: &str) -> Result<String, String> {
    let opening = lecture_on(&lab.app).ok_or("Open a lecture first.")?;
    let store = BrowserStore {
        uploads: Rc::clone(&lab.uploads),
        ..BrowserStore::default()
    };
    let handout = handout(opening, blank_desk(store, HostKind::Inline), page);
    Ok(handout.map_err(|error| error.to_string())?.page())
}

/// Says if the page lays out the slides. Otherwise `PgDn` goes through a long one in screenfuls.
#[wasm_bindgen(js_name = layOutSlides)]
pub fn lay_out_slides(lab: &mut Lab, is_by_page: bool) {
    lay_out_by_host(&mut lab.app, is_by_page);
}
