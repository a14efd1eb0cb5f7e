//! Saving and opening clusters.
//!
//! The application sees only [`ScreenFiles`](files::ScreenFiles), which leaves reading and writing to the
//! host's [`Store`](host::Store).

pub(crate) mod autosaver;
pub mod begin;
pub(crate) mod error;
pub mod files;
pub mod history;
pub mod host;
mod lookup;
pub mod markdown;
pub mod open;
mod preview;
pub(crate) mod typed_path;
pub mod unknown_line;
