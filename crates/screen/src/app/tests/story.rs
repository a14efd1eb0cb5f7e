//! The rows of the Story, and its filter.

mod every_run;
mod filter;
mod long_runs;
pub(super) mod outcomes;
pub(super) mod rows;
