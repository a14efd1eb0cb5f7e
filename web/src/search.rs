//! Search for the page's menu. These are free functions, because methods of `Lab` would be public.

use raft_play_screen::app::host_calls::format_search_notice;
use wasm_bindgen::prelude::*;

use crate::{Lab, to_json};

/// Returns the search results for a query, as JSON.
#[wasm_bindgen]
pub fn search(lab: &Lab, question: &str) -> String {
    to_json(&lab.app.search(question))
}

/// Returns a notice about the words of a query that were corrected or are unknown.
#[wasm_bindgen(js_name = searchNotice)]
pub fn search_notice(question: &str) -> Option<String> {
    format_search_notice(question)
}

/// Opens a search result, given its link.
#[wasm_bindgen(js_name = lookUp)]
pub fn look_up(lab: &mut Lab, line: String) {
    lab.app.open_search_result(line);
}
