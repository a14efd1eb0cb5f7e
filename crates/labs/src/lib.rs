//! Raft servers that students have written: raft-play runs them, tests them, and replays their logs.
//!
//! **This crate is internal to raft-play, and not meant for outside use.** Use its modules through
//! `raft_play`.

#[doc(hidden)]
pub mod __private;
#[expect(missing_docs, reason = "only the command line uses it")]
mod golab;
#[expect(missing_docs, reason = "only the command line uses it")]
mod lab;
mod output;
pub mod programs;
pub mod replay;
#[cfg(test)]
#[path = "../../../tests/common/tools.rs"]
mod tools;

use raft_consensus as consensus;
use raft_consensus::types;
use raft_play_files::__private::player;
use raft_play_files::{digest, lesson, save};
use raft_play_syntax as syntax;
use raft_play_system as system;
use raft_server::machine;
use raft_simulator::{check, fuzz, playground};

/// Includes a text file from `assets/golab`. The build script finds this folder.
macro_rules! included {
    ($($part:expr),+) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", env!("RAFT_PLAY_INCLUDED"), "/", $($part),+))
    };
}
use included;
