//! Slide functions for the page's scripts. These are free functions, because methods of `Lab` would
//! be public.

use std::rc::Rc;

use raft_play_screen::app::handout::handout;
use raft_play_screen::store::simulated::SimulatedFiles;
use raft_simulator::playground::HostKind;
use wasm_bindgen::prelude::*;

use crate::Lab;
use crate::store::BrowserStore;

/// Returns the text of the current slide, as HTML.
#[wasm_bindgen(js_name = slideText)]
pub fn slide_text(lab: &Lab) -> String {
    lab.app.render_slide_as_html()
}

/// Returns the current lecture as a printable HTML handout. Its links point to `page_url`.
#[wasm_bindgen]
pub fn printable(lab: &Lab, page_url: &str) -> Result<String, String> {
    let lecture = lab.app.opening_of_lecture().ok_or("Open a lecture first.")?;
    let store = BrowserStore {
        uploads: Rc::clone(&lab.uploads),
        ..BrowserStore::default()
    };
    let files = SimulatedFiles::blank(store, HostKind::Inline);

    let document = handout(lecture, files, page_url).map_err(|error| error.to_string())?;
    Ok(document.page())
}

/// Sets whether the page lays out the slides. If not, `PgDn` scrolls a long slide screen by screen.
#[wasm_bindgen(js_name = layOutSlides)]
pub fn lay_out_slides(lab: &mut Lab, is_by_page: bool) {
    lab.app.set_laid_out_by_host(is_by_page);
}
