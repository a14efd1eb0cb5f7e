//! Differences between Linux, macOS and Windows, with one module for each concern.
//!
//! Syncing is in [`Syncing`](crate::storage::Syncing), because the libraries need it, too.

pub(crate) mod process;
pub(crate) mod shell;
pub(crate) mod signals;
