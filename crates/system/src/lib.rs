//! Differences between Linux, macOS and Windows, with one module for each concern.
//!
//! Syncing is in `raft_server::storage::Syncing`, because the libraries need it, too.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

pub mod job;
pub mod process;
pub mod shell;
pub mod signals;
pub mod terminal;
