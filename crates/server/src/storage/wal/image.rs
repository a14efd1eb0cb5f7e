//! Export and import of a running log, for saves.

use raft_consensus::types::disk::Disk;

use super::error::OpenError;
use super::scan::{LastSegment, ScanScope, WalScan};
use super::segment::SegmentNumber;
use super::{Identity, SegmentWritePosition, Wal, WalOptions};

/// State of a running log that can't be read from its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct WalImage {
    /// Offset up to which the last segment is synced, in bytes.
    pub synced: u64,
}

impl<D: Disk> Wal<D> {
    /// Exports the state. Returns `None` if a write has failed, because such a log can't continue.
    pub fn image(&self) -> Option<WalImage> {
        (!self.has_failed).then_some(WalImage {
            synced: self.position.synced,
        })
    }

    /// Continues a log from a saved state. `disk` must be from the same save. Nothing is recovered
    /// or synced.
    pub fn restore(
        disk: D,
        identity: Identity,
        options: WalOptions,
        image: WalImage,
    ) -> Result<Self, OpenError> {
        let scan = WalScan::read(&disk, identity, ScanScope::NoEntries)?;
        let WalImage { synced } = image;
        let mismatch = |number: SegmentNumber, bytes, marked| OpenError::Image {
            file: number.file_name(),
            synced,
            bytes,
            marked,
        };

        // The save must fit the disk. A running log always has a segment with a complete header.
        let position = match &scan.last {
            LastSegment::None => return Err(mismatch(SegmentNumber::FIRST, 0, 0)),
            LastSegment::Incomplete { number, .. } => return Err(mismatch(*number, 0, 0)),
            LastSegment::Valid(last) => {
                // A running log has no torn tail. It has synced at least its header and everything before
                // its highest mark.
                let end = last.end as u64;
                let least_synced = last.marked.max(last.start) as u64;
                let has_torn_tail = last.cut.is_some();
                if has_torn_tail || !(least_synced..=end).contains(&synced) {
                    return Err(mismatch(last.number, end, least_synced));
                }
                SegmentWritePosition {
                    synced,
                    ..last.write_position()
                }
            }
        };

        let (state, _) = scan.into_recovered();
        Ok(Self::from_parts(disk, identity, options, position, state))
    }
}
