//! The user interface of raft-play. Its host supplies keys, the screen size, the clock, files and the
//! clipboard.
//!
//! Each module uses only the modules below it in this table. The last four don't use ratatui.
//!
//! | module | the question that it answers |
//! |---|---|
//! | [`hosts`] | Where does it run? |
//! | [`app`] | What does an action do? |
//! | `activity` | What is the user doing? |
//! | `workspace` | What can an action or an activity change? |
//! | `levels` | Which moves win a level of the course? |
//! | [`store`] | How is it saved and opened? |
//! | [`export`] | How does it become an image? |
//! | [`draw`] | What does it look like? |
//! | [`input`] | What did the user ask for? |
//! | [`state`] | What is open and selected? |
//! | [`describe`] | What does this moment mean? |
//! | [`cluster`] | What runs, and at which time? |
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

mod activity;
pub mod app;
pub mod cluster;
pub mod describe;
pub mod draw;
pub mod export;
pub mod hosts;
pub mod input;
mod levels;
pub mod state;
pub mod store;
#[cfg(test)]
mod testing;
mod workspace;
