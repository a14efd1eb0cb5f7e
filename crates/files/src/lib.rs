//! The files of raft-play: saves, scripts, share codes, notes, lectures, homework and recordings.
//!
//! **This crate is internal to raft-play, and not meant for outside use.** Use its modules through
//! `raft_play`.

#[doc(hidden)]
pub mod __private;
#[doc(hidden)]
pub mod digest;
mod language;
pub mod lesson;
mod notation;
mod player;
#[cfg(feature = "system")]
pub mod recording;
mod rehearsal;
mod renamed;
pub mod save;
mod teaching;

#[doc(hidden)]
pub use teaching::{course, possible, quiz, without};
pub use teaching::{homework, lecture};

use raft_consensus as consensus;
use raft_consensus::types;
use raft_play_syntax as syntax;
use raft_play_syntax::__private as spelling;
use raft_play_syntax::nearest;
#[cfg(feature = "system")]
use raft_server as server;
use raft_server::{machine, node, storage};
use raft_simulator::{check, playground};

/// Includes a text file from `saves` or `assets`. The build script finds these folders.
macro_rules! included {
    ($($part:expr),+) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", env!("RAFT_PLAY_INCLUDED"), "/", $($part),+))
    };
}
use included;
