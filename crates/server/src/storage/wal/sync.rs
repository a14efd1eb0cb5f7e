//! The sync of a batch.

use raft_consensus::types::disk::Disk;

use super::error::WalError;
use super::segment::SegmentNumber;

/// A sync of one batch. `S` is the sync of the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct WalSync<S> {
    segment: SegmentNumber,
    through: u64,
    sync: S,
}

impl<S> WalSync<S> {
    /// Creates a sync from a saved state. When it settles, the segment is durable up to offset
    /// `through`.
    pub const fn new(segment: SegmentNumber, through: u64, sync: S) -> Self {
        Self {
            segment,
            through,
            sync,
        }
    }

    /// Returns the segment that holds the batch.
    pub const fn segment(&self) -> SegmentNumber {
        self.segment
    }

    /// Returns the offset in the segment where the batch ends, in bytes.
    pub const fn through(&self) -> u64 {
        self.through
    }

    /// Returns the underlying sync of the disk.
    pub const fn sync(&self) -> &S {
        &self.sync
    }

    /// Returns the sync of the disk, to settle it.
    pub(super) fn into_disk_sync(self) -> S {
        self.sync
    }

    /// Performs the sync. Blocks until the device is done.
    pub(super) fn run<D: Disk<Sync = S>>(self) -> Result<WalSync<D::Synced>, WalError> {
        let Self {
            segment,
            through,
            sync,
        } = self;
        let file = || segment.file_name();
        let synced = D::sync(sync).map_err(|source| WalError::Disk { file: file(), source })?;
        Ok(WalSync::new(segment, through, synced))
    }
}
