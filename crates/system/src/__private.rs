//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use crate::terminal::{TerminalModes, accept_resize_signal, hold_typed_input};
