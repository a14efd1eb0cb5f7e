//! Saving and opening clusters.
//!
//! The application sees only the traits in `files`. A [`Desk`](simulated::Desk) implements them for
//! simulated clusters, and leaves reading and writing to the host's [`Store`](simulated::Store).

pub(crate) mod autosaver;
pub(crate) mod begin;
pub(crate) mod error;
pub(crate) mod files;
pub mod history;
pub(crate) mod host;
mod lookup;
pub(crate) mod markdown;
#[cfg(feature = "terminal")]
pub mod observed;
pub mod open;
mod preview;
pub mod simulated;
pub(crate) mod typed_path;

/// Re-exports the file interface under its released paths.
pub mod library {
    pub use super::files::Repeat;
    pub use super::host::{Overwrite, Refusal};
    #[expect(deprecated, reason = "released paths stay")]
    pub use crate::released::library::{Library, Opened};
}
