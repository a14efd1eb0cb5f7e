//! The levels of the course: a game in which the learner attacks a cluster that lacks one rule.
//!
//! Nothing here draws, or knows which activity is running.
//!
//! - [`game`] has the rules: the legal moves, and the turn that follows each.
//! - `turn_events` records what happened in a turn, and [`harm`] decides whether that wins.
//! - [`report`] describes a turn, and [`gap`] says what a win still needs.
//! - [`hint`] searches for a win, and `reason` explains its next move.
//! - `wording` names entries and servers in all these sentences.
//! - [`attack`] replays the turns in the session that the learner sees.

pub(crate) mod attack;
pub(crate) mod game;
pub(crate) mod gap;
pub(crate) mod harm;
pub(crate) mod hint;
mod reason;
pub(crate) mod report;
mod turn_events;
mod wording;
