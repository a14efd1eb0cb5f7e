//! The program `raft-play`: its command line, its experiments and its benchmarks.
//!
//! The algorithm, the servers, the simulator, the check of client histories, the files, the screen, the labs,
//! grading and the key-value service are crates of their own. This crate re-exports their modules.

#[cfg(feature = "cli")]
pub mod bench;
#[cfg(feature = "cli")]
pub mod cli;
#[cfg(feature = "cli")]
mod error;
#[cfg(feature = "cli")]
pub mod experiment;
mod released;
#[cfg(all(feature = "serve", feature = "tui"))]
mod watch;
#[cfg(feature = "cli")]
mod words;

#[cfg(feature = "tui")]
pub use cli::play::play;
pub use linearizability as linear;
pub use linearizability::{nearest, syntax};
pub use raft_consensus::types;
#[cfg(feature = "cli")]
use raft_play_files::digest;
#[cfg(feature = "cli")]
pub use raft_play_files::recording;
pub use raft_play_files::{homework, lecture, lesson, save};
#[cfg(feature = "cli")]
use raft_play_grading::__private::grade;
#[cfg(feature = "cli")]
use raft_play_labs::__private::{golab, lab, output};
#[cfg(feature = "cli")]
pub use raft_play_labs::{programs, replay};
#[cfg(feature = "web")]
use raft_play_service::__private::http_server;
#[cfg(any(feature = "web", all(feature = "serve", feature = "tui")))]
use raft_play_service::__private::network;
#[cfg(feature = "serve")]
use raft_play_service::__private::{http_client, serve};
#[cfg(feature = "serve")]
pub use raft_play_service::service;
#[cfg(feature = "cli")]
use raft_play_system as system;
pub use raft_server as server;
pub use raft_server::{machine, node, storage, wire};
pub use raft_simulator::{check, fuzz, playground};
#[cfg(feature = "screen")]
pub use released::ui;

/// Items for the program and its tests. This module is no API: it can change in any release.
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod __private {
    #[cfg(feature = "tui")]
    pub use crate::cli::play::play_with;
    pub use crate::cli::synonyms::matches_of;
}

/// The crate [`raft_consensus`].
pub mod consensus {
    pub use raft_consensus::*;

    #[expect(deprecated, reason = "released names stay")]
    pub use crate::released::renamed::Switch;
}

/// Compiles and runs the program in the manual, and the examples that check their own result.
#[cfg(doctest)]
#[doc = include_str!("../docs/LIBRARY.md")]
#[doc = concat!("```\n", include_str!("../examples/awaiting.rs"), "```")]
#[doc = concat!("```\n", include_str!("../examples/membership.rs"), "```")]
#[doc = concat!("```\n", include_str!("../examples/on_disk.rs"), "```")]
#[doc = concat!("```standalone_crate\n", include_str!("../examples/own_store.rs"), "```")]
#[doc = concat!("```\n", include_str!("../examples/simulation.rs"), "```")]
struct Documentation;
