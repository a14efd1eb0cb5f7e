//! A simulator for Raft clusters, with checks of the guarantees and a fuzzer.
//!
//! - [`playground`] runs a cluster of real servers on simulated disks, clocks and networks. The
//!   same seed and the same commands produce exactly the same run.
//! - [`check`] verifies the guarantees of Raft from outside, after each event.
//! - [`fuzz`] searches for runs that break a guarantee, and shortens them.

pub mod check;
#[doc(hidden)]
pub mod compiled;
#[doc(hidden)]
pub mod explain;
pub mod fuzz;
pub mod playground;
