//! Notices that a log is gone, although its server is known to have created it.

use std::io;

use raft_consensus::types::disk::Disk;

use super::scan::{LastSegment, ScanScope, WalScan};
use super::{Identity, SegmentNumber};

/// True if the disk has no segment, or only the first one without a complete header.
///
/// Opening takes both for a log that was never created, and begins an empty one. A server that has
/// run would then forget its vote and its entries.
pub fn is_log_lost<D: Disk>(disk: &D, identity: Identity) -> io::Result<bool> {
    let names = disk.list()?;
    let mut segments = names
        .iter()
        .filter_map(|name| SegmentNumber::from_file_name(name));

    Ok(match (segments.next(), segments.next()) {
        (None, _) => true,
        // If the scan fails, opening fails too, and says more about the damage.
        (Some(SegmentNumber::FIRST), None) => WalScan::read(disk, identity, ScanScope::NoEntries)
            .is_ok_and(|scan| matches!(scan.last, LastSegment::Incomplete { .. })),
        (Some(_), _) => false,
    })
}
