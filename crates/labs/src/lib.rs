//! Raft servers that students have written: raft-play runs them, tests them, and replays their logs.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

mod environment;
#[expect(missing_docs, reason = "only the command line uses it")]
pub mod golab;
#[expect(missing_docs, reason = "only the command line uses it")]
pub mod lab;
pub mod output;
pub mod programs;
pub mod replay;
#[cfg(test)]
#[path = "../../../tests/common/tools.rs"]
mod tools;

/// Includes a text file from `assets/golab`. The build script finds this folder.
macro_rules! included {
    ($($part:expr),+) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", env!("RAFT_PLAY_INCLUDED"), "/", $($part),+))
    };
}
use included;
