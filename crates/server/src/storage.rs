//! Durable storage: disks, and the write-ahead log on top of them.
//!
//! - [`RealDisk`](real::RealDisk) is a directory of the file system.
//! - [`SimulatedDisk`](simulated::SimulatedDisk) is in memory. It tracks which bytes are synced,
//!   and loses in a simulated power failure what a file system can lose.
//! - [`Wal`](wal::Wal) is the write-ahead log. It stores term, vote, entries and snapshots in
//!   segment files, with one write and one sync per batch. The same code runs on every disk.
//! - [`MemoryStore`](memory::MemoryStore) stores nothing. It is for tests and measurements.
//!
//! File names have 1 to 64 characters: lower-case letters, digits, `-`, `_` and `.`. They must not
//! begin with a dot, and `lock` is reserved. So a name can't point outside the directory, and files
//! can be copied between disks of different kinds.

mod contents;
pub(crate) mod name;
pub(crate) mod ownership;
pub mod real;
pub mod simulated;
pub(crate) mod space;
pub(crate) mod syncing;
pub mod wal;

pub use self::ownership::{create_folders, inherit_owner};
pub use raft_consensus::memory;

pub use self::contents::{DiskOp, contents, difference};
pub use self::syncing::Syncing;
