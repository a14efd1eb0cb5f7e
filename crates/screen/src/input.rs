//! Translates key presses and typed commands into actions.

pub mod key;
pub mod keymap;
pub mod palette;
