//! Names of earlier releases. Each is exported from the module that had it.

// The tests of 0.1.7 import it under this name.
pub use crate::app::repl::Repl as Dialogue;

/// Earlier name of [`crate::state::view::PaneInput`]. It is not one of the scenes that users open.
#[deprecated = "use `PaneInput`"]
pub type Scene<'a> = crate::state::view::PaneInput<'a>;
