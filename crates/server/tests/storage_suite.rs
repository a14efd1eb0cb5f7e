//! Tests of the disks and of the write-ahead log.

mod adoption;
mod corruption;
mod disks;
mod dying;
mod power_cuts;
mod power_law;
mod random;
mod reopening;
mod snapshot_crashes;
mod snapshots;
