//! Names of earlier releases. Each is exported from the module that had it.

// The tests and the page of earlier releases import it from this crate.
pub use raft_consensus::__private::AnyRule;

/// Earlier name of [`crate::__private::slides`], which the tests and the page of earlier releases import.
pub mod lessons {
    pub use crate::teaching::slides::{SlideAddress as Place, *};
}

/// Earlier name of [`crate::save::DocumentError`].
#[deprecated = "use `save::DocumentError`"]
pub type TaskError = crate::save::DocumentError;

/// Earlier name of [`crate::lesson::CommandKind`].
#[deprecated = "use `CommandKind`"]
pub type Deed = crate::lesson::CommandKind;

/// The conditions that only Markdown lectures know. The list is empty, and the tests of 0.1.5
/// name it.
#[deprecated(note = "`homework::CONDITIONS` lists all conditions")]
pub const SIGNS: &[(&str, &str)] = &[];
