//! The one account of a run: what has happened, why, and what is possible now.
//!
//! This module decides all that as data. Panes, levels and the page only choose from it, and word it.
//!
//! - `memory` is the one state that is rebuilt from the trace. It holds the `faults`, the delivery problems of
//!   messages, and the ballots of each `election`.
//! - The `narrator` turns each event into a line, with its `line_facts`, its `cause` and its `words`. The
//!   `story` sorts the lines into rows. Levels read the `effects` instead, which need no words.
//! - The `outlook` answers questions about the present.
//!
//! **A reason comes from the record**: from what has become of a message that the outcome needed. A fault
//! that is merely on is no reason, unless it stops every message. `tests/explanations.rs` judges each claim.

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
pub(crate) mod story;
mod story_events;
pub(crate) mod words;
