//! Reads the files of earlier releases. The rest of the code handles only the current formats.
//!
//! A migration rewrites text as text, so it is not affected by changes to the program's types.

pub(super) mod last_task;
pub(super) mod save_1;
pub(super) mod value;
