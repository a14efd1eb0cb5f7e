//! Keys and typed commands, and the actions that they mean.

pub mod key;
pub mod keymap;
pub mod palette;
