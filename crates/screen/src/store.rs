//! Saving and opening clusters.

pub mod library;
#[cfg(feature = "terminal")]
pub mod observed;
pub mod simulated;
