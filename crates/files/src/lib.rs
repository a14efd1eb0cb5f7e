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

/// Includes a text file from `saves` or `assets`. The build script finds these folders.
macro_rules! included {
    ($($part:expr),+) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", env!("RAFT_PLAY_INCLUDED"), "/", $($part),+))
    };
}
use included;
