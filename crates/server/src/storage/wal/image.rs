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
        (!self.failed).then_some(WalImage {
            synced: self.tail.synced,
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
        let scan = WalScan::of(&disk, identity, ScanScope::NoEntries)?;
        let WalImage { synced } = image;
        let refused = |number: SegmentNumber, bytes, marked| OpenError::Image {
            file: number.file_name(),
            synced,
            bytes,
            marked,
        };
        let tail = match &scan.last {
            LastSegment::None => return Err(refused(SegmentNumber::FIRST, 0, 0)),
            LastSegment::Incomplete { number, .. } => return Err(refused(*number, 0, 0)),
            LastSegment::Valid(last) => {
                let (end, marked) = (last.end as u64, last.marked.max(last.start) as u64);
                if last.cut.is_some() || !(marked..=end).contains(&synced) {
                    return Err(refused(last.number, end, marked));
                }
                SegmentWritePosition {
                    synced,
                    ..last.tail()
                }
            }
        };
        let state = scan.into_recovered().0;
        Ok(Self::at(disk, identity, options, tail, state))
    }
}
