//! Readers for what earlier releases stored. The rest of the code knows only today's formats.
//!
//! A migration turns text into text. So it does not change when the program's types do.

pub(super) mod last_task;
pub(super) mod save_1;
pub(super) mod value;
