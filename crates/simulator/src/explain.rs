//! The one account of a run: what has happened, why, and what is possible now.
//!
//! This module decides all that as data. Panes, levels and the page only choose from it, and word it.

pub(crate) mod cause;
mod causes;
pub(crate) mod decision;
pub(crate) mod effects;
pub(crate) mod election;
mod facts;
pub(crate) mod faults;
pub(crate) mod meaning;
pub(crate) mod memory;
pub(crate) mod narrator;
pub(crate) mod outlook;
pub(crate) mod story;
pub(crate) mod words;
