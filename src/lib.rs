//! The program `raft-play`: its screen, its command line, saves, lessons and a key-value service.
//!
//! The algorithm, the servers, the simulator and the check of client histories are crates of their
//! own. This crate re-exports their modules.

#[cfg(feature = "cli")]
pub mod bench;
#[cfg(feature = "cli")]
pub mod cli;
mod digest;
#[cfg(feature = "cli")]
pub mod experiment;
pub mod homework;
#[cfg(any(feature = "serve", feature = "web"))]
mod http_server;
#[cfg(feature = "screen")]
pub mod lecture;
pub mod lesson;
#[cfg(feature = "cli")]
pub mod programs;
#[cfg(feature = "cli")]
pub mod recording;
mod renamed;
#[cfg(feature = "cli")]
pub mod replay;
pub mod save;
#[cfg(feature = "serve")]
pub mod service;
#[cfg(feature = "cli")]
mod system;
#[cfg(all(test, feature = "cli"))]
#[path = "../tests/common/tools.rs"]
mod tools;
#[cfg(feature = "screen")]
pub mod ui;

pub use linearizability as linear;
pub use linearizability::{nearest, syntax};
pub use raft_consensus::types;
pub use raft_server as server;
pub use raft_server::{machine, node, storage, wire};
pub use raft_simulator::{check, fuzz, playground};

/// The crate [`raft_consensus`].
pub mod consensus {
    pub use raft_consensus::*;

    #[expect(deprecated, reason = "released names stay")]
    pub use crate::renamed::Switch;
}

/// Compiles and runs the examples of the documentation.
#[cfg(doctest)]
#[doc = include_str!("../docs/LIBRARY.md")]
#[doc = include_str!("../docs/OPERATIONS.md")]
struct Documentation;
