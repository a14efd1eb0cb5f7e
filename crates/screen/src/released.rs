//! Deprecated APIs, kept for compatibility. They only convert their arguments and forward calls.
//!
//! To learn how the screen works, skip this folder.

#![expect(deprecated, reason = "these forms use each other")]

mod adapter;
mod app;
mod count;
pub(crate) mod desk;
pub(crate) mod library;
#[cfg(feature = "terminal")]
mod observed;
pub(crate) mod owner;
pub(crate) mod palette;
pub(crate) mod pictures;
pub(crate) mod prediction;
pub(crate) mod renamed;
pub(crate) mod words;
