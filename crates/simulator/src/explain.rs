//! Explains a run: what has happened, why, and what is possible now.
//!
//! This module computes the explanations as data. Panes, levels and the web page only select and
//! format them.
//!
//! - `memory` is the only state that is rebuilt from the trace. It holds the `faults`, the delivery
//!   problems of messages, and the vote exchanges of each `election`.
//! - The `narrator` turns each event into a line, with its `line_facts`, its `cause` and its
//!   `words`. The `story` sorts the lines into rows. Levels read the `effects` instead, which need
//!   no text.
//! - The `outlook` answers questions about the current state.
//!
//! **A reason comes from the trace**: from what happened to a message that the outcome depended on.
//! An active fault is not a reason by itself, unless it stops every message.
//! `tests/explanations.rs` checks each claim.

pub(crate) mod cause;
mod causes;
pub(crate) mod decision;
pub(crate) mod effects;
pub(crate) mod election;
pub(crate) mod faults;
pub(crate) mod line_facts;
pub(crate) mod memory;
pub(crate) mod narrator;
pub(crate) mod outlook;
pub(crate) mod phrases;
pub(crate) mod story;
mod story_events;
mod vanishing;
pub(crate) mod wordings;
pub(crate) mod words;
