//! The threads of a server, and what they wait for.

pub(crate) mod admission;
pub(crate) mod apply;
pub(crate) mod clock;
pub(crate) mod deferring;
pub(crate) mod gauge;
pub(crate) mod handover;
pub(crate) mod log_reads;
pub(crate) mod mailbox;
pub(crate) mod open_requests;
pub(crate) mod reads;
pub(crate) mod run;
#[cfg(test)]
mod simulation;
pub(crate) mod snapshots;
pub(crate) mod sync;
pub(crate) mod timers;
pub(crate) mod transfer;
pub(crate) mod yielding;
