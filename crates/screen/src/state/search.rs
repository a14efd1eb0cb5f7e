//! The state of a search in the help or in the list of saves.

use serde::Serialize;
use tui_input::Input;

/// A typed query and its results.
#[derive(Clone, Debug, Default)]
pub(crate) struct SearchSession {
    pub(crate) input: Input,
    /// The results, best first.
    pub(crate) results: Vec<SearchResult>,
    /// Says which words were corrected, and which are unknown.
    pub(crate) notice: Option<String>,
    /// The selected result, by index.
    pub(crate) selected_index: usize,
    /// True if the search was started from the list of keys, so that `Esc` returns there.
    pub(crate) returns_to_keys: bool,
}

/// A sentence that may answer the query.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct SearchResult {
    pub(crate) title: String,
    /// The result's kind or location, such as `command` or `raft-basics 12.2`.
    pub(crate) source: String,
    pub(crate) text: String,
    /// Further lines, which are shown while the result is selected.
    pub(crate) details: Vec<String>,
    /// True if the result comes from a slide without a run.
    #[serde(skip)]
    pub(crate) is_only_text: bool,
    /// The effect of choosing the result.
    pub(crate) link: Option<SearchResultAction>,
}

/// The effect of choosing a result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum SearchResultAction {
    /// Runs this command, which opens a slide, a step or a scene.
    Opens(String),
    /// Prefills the palette with this text. A search never changes the cluster by itself.
    Types(String),
}
