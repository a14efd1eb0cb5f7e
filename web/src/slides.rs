//! Slide functions for the page's scripts. These are free functions, because methods of `Lab` would
//! be public.

use std::rc::Rc;

use raft_play_files::teaching::slides::SlideAddress;
use raft_play_screen::app::handout::handout;
use raft_play_screen::store::files::ScreenFiles;
use raft_simulator::playground::HostKind;
use wasm_bindgen::prelude::*;

use crate::store::BrowserStore;
use crate::{Lab, PageApp};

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
    let files = ScreenFiles::blank(store, HostKind::Inline);

    let document = handout(lecture, files, page_url).map_err(|error| error.to_string())?;
    Ok(document.page())
}

/// Sets whether the page lays out the slides. If not, `PgDn` scrolls a long slide screen by screen.
#[wasm_bindgen(js_name = layOutSlides)]
pub fn lay_out_slides(lab: &mut Lab, is_by_page: bool) {
    lab.app.set_laid_out_by_host(is_by_page);
}

/// Returns why the lecture has not opened at the slide that its link names.
#[wasm_bindgen(js_name = linkProblem)]
pub fn link_problem(lab: &Lab) -> Option<String> {
    lab.link_problem.clone()
}

/// Goes to a slide. If it doesn't exist, goes to the start of its part if possible, and returns a message
/// for the user.
pub(crate) fn show_nearest_slide(app: &mut PageApp, slide: SlideAddress) -> Result<(), String> {
    app.show_slide(slide).inspect_err(|_| {
        let (part, _) = slide.numbers;
        let _ = app.show_slide(SlideAddress::unplayed((part, 1)));
    })
}

/// Returns the current slide, if the open lecture has this name.
pub(crate) fn find_slide_of_open_lecture(app: &PageApp, name: &str) -> Option<SlideAddress> {
    let position = app.position();
    let find_value = |wanted| {
        position
            .iter()
            .find(|(key, _)| *key == wanted)
            .map(|(_, value)| value)
    };
    find_value("lecture").filter(|lecture| *lecture == name)?;
    SlideAddress::parse(find_value("from")?)
}
