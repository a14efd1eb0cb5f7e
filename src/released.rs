//! Compatibility layer for the API of earlier releases. These items only convert and forward, and
//! the program itself does not use them. Each is exported under its old path.

#[cfg(feature = "cli")]
pub(crate) mod cli;
pub(crate) mod renamed;
#[cfg(feature = "screen")]
pub mod ui;
