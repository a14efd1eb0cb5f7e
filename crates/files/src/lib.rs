//! The files of raft-play: saves, scripts, share codes, notes, lectures, homework and recordings.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

pub mod digest;
pub mod language;
pub mod lesson;
pub mod notation;
pub mod player;
#[cfg(feature = "system")]
pub mod recording;
pub mod rehearsal;
pub mod save;
pub mod teaching;

/// Includes a text file from `saves` or `assets`. The build script finds these folders.
macro_rules! included {
    ($($part:expr),+) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", env!("RAFT_PLAY_INCLUDED"), "/", $($part),+))
    };
}
use included;
