//! The threads of a server, and what they wait for.
//!
//! A server runs its `Node` on a thread in real time. The thread takes everything that has arrived
//! (messages, requests, finished syncs, timers), processes it as one batch, and acts once. Many commands then
//! share one write, one sync and one message to each follower. A second thread syncs; one sync covers all
//! writes before it. A follower syncs small writes on its own thread, but only while its last 32 syncs took
//! less than 20 ms each. A long write, and one that begins a new segment, is left to the sync thread as a
//! whole.
//!
//! The clock is read after the inputs were taken. Otherwise a follower's wait for its leader could begin
//! too early.
//!
//! The state machine runs on the server's thread, or on its own with `ServerOptions::applying`. In the
//! second case, the state machine moves to that thread together with the entries, and comes back with the
//! results, without locks.
//!
//! The thread publishes its status before it does anything that can wait for the disk (`Watch`). So
//! `status()` answers at once, even if the disk hangs.
//!
//! A follower answers each round of heartbeats at once with the entries that are on its disk, so slow syncs
//! do not make its leader step down.
//!
//! A follower forwards up to 16 MiB at a time, so that its link drops no request. Up to 16,384 messages
//! wait for a sync. A leader whose own disk is behind its last snapshot takes no other, so its log fills
//! instead of its queue of writes.

pub(crate) mod admission;
pub(crate) mod apply;
pub(crate) mod clock;
mod conditions;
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
