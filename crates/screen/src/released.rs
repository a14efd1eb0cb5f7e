//! Forms that a release had, and that the program no longer uses. They only convert and forward.
//!
//! To learn how the screen works, skip this folder.

#![expect(deprecated, reason = "these forms use each other")]

pub(crate) mod pictures;
