//! The measurements of `raft-play bench`.
//!
//! They are in a separate crate, because a release build does not optimise the command line.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

pub mod bench;
