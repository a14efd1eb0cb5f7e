//! Repairs and syncs a log when it is opened, after it was read completely.

use std::io;

use raft_consensus::types::disk::Disk;

use super::error::OpenError;
use super::header::SegmentHeader;
use super::mark::SyncMark;
use super::scan::{LastSegment, ValidSegment, WalScan};
use super::segment::SegmentNumber;
use super::{Identity, SegmentWritePosition, WalOptions, retention};

/// Makes the scanned data durable, cuts off a torn tail, and removes old files. Returns the write
/// position.
pub(super) fn repair<D: Disk>(
    disk: &mut D,
    scan: &mut WalScan,
    identity: Identity,
    options: WalOptions,
) -> Result<SegmentWritePosition, OpenError> {
    let failed = |file, source| OpenError::Disk { file, source };
    let tail = match &scan.last {
        LastSegment::None => {
            let number = SegmentNumber::FIRST;
            let created = disk.create(&number.file_name());
            let header_bytes = created.and_then(|()| make_segment(disk, scan, number, identity));
            header_bytes.map(|bytes| SegmentWritePosition::new(number, bytes))
        }
        LastSegment::Incomplete { number, .. } => {
            let emptied = disk.set_len(&number.file_name(), 0);
            let header_bytes = emptied.and_then(|()| make_segment(disk, scan, *number, identity));
            header_bytes.map(|bytes| SegmentWritePosition::new(*number, bytes))
        }
        LastSegment::Valid(last) => rewrite_tail(disk, last, options).map(|()| last.tail()),
    };
    let tail = tail.map_err(|source| failed(scan.last_number().file_name(), source))?;
    if !matches!(scan.last, LastSegment::Valid(_)) {
        scan.state.begin_segment(tail.segment);
    }
    let mark = SyncMark {
        segment: tail.segment,
        synced: tail.synced,
    };
    mark.write_if_newer(disk)
        .map_err(|source| failed(tail.segment.file_name(), source))?;
    scan.state
        .drop_unneeded_files(disk, &[])
        .and_then(|old| retention::remove(disk, old))
        .map_err(|(file, source)| failed(file, source))?;
    Ok(tail)
}

fn make_segment<D: Disk>(
    disk: &mut D,
    scan: &WalScan,
    number: SegmentNumber,
    identity: Identity,
) -> io::Result<u64> {
    write_header(disk, &scan.next_header(number, identity))
}

/// Writes and syncs the header of a segment whose file is empty. Returns its length in bytes.
pub(super) fn write_header<D: Disk>(disk: &mut D, header: &SegmentHeader) -> io::Result<u64> {
    let (file, bytes) = (header.number.file_name(), header.encode());
    disk.write_at(&file, 0, &bytes)?;
    disk.sync_now(&file)?;
    disk.sync_directory()?;
    Ok(bytes.len() as u64)
}

/// Cuts off the torn tail. Writes all data after the last mark again, and syncs it.
fn rewrite_tail<D: Disk>(disk: &mut D, last: &ValidSegment, options: WalOptions) -> io::Result<()> {
    let file = last.number.file_name();
    // After a failed sync, preallocated zeros can look cut off although they are still on the disk.
    if last.cut.is_some() || options.room_bytes > 0 {
        disk.set_len(&file, last.file_bytes() as u64)?;
    }
    disk.write_at(
        &file,
        last.marked as u64,
        &last.bytes[last.marked..last.file_bytes()],
    )?;
    disk.sync_now(&file)?;
    disk.sync_directory()
}
