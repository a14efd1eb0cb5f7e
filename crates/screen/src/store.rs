//! Saving and opening clusters.
//!
//! The application sees only the traits in `files`. [`SimulatedFiles`](simulated::SimulatedFiles) implements
//! them for simulated clusters, and leaves reading and writing to the host's [`Store`](simulated::Store).

pub(crate) mod autosaver;
pub mod begin;
pub(crate) mod error;
pub(crate) mod files;
pub mod history;
pub mod host;
mod lookup;
pub mod markdown;
#[cfg(feature = "terminal")]
pub mod observed;
pub mod open;
mod preview;
pub mod simulated;
pub(crate) mod typed_path;
pub mod unknown_line;
