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
    let disk_error = |file, source| OpenError::Disk { file, source };

    // Give the last segment a durable header, and make its batches durable.
    let position = match &scan.last {
        LastSegment::None => {
            let number = SegmentNumber::FIRST;
            let created = disk.create(&number.file_name());
            let header_bytes = created.and_then(|()| write_next_header(disk, scan, number, identity));
            header_bytes.map(|bytes| SegmentWritePosition::new(number, bytes))
        }
        LastSegment::Incomplete { number, .. } => {
            let emptied = disk.set_len(&number.file_name(), 0);
            let header_bytes = emptied.and_then(|()| write_next_header(disk, scan, *number, identity));
            header_bytes.map(|bytes| SegmentWritePosition::new(*number, bytes))
        }
        LastSegment::Valid(last) => rewrite_tail(disk, last, options).map(|()| last.write_position()),
    };
    let position = position.map_err(|source| disk_error(scan.last_number().file_name(), source))?;
    if !matches!(scan.last, LastSegment::Valid(_)) {
        scan.state.begin_segment(position.segment);
    }

    let mark = SyncMark {
        segment: position.segment,
        synced: position.synced,
    };
    mark.write_if_newer(disk)
        .map_err(|source| disk_error(position.segment.file_name(), source))?;

    // All current data is durable, so no recovery can need the old files.
    scan.state
        .release_unneeded_files(disk, &[])
        .and_then(|unneeded| retention::remove_files(disk, unneeded))
        .map_err(|(file, source)| disk_error(file, source))?;
    Ok(position)
}

/// Writes the header that continues the scanned state into an empty segment. Returns its length in bytes.
fn write_next_header<D: Disk>(
    disk: &mut D,
    scan: &WalScan,
    number: SegmentNumber,
    identity: Identity,
) -> io::Result<u64> {
    write_header(disk, &scan.next_header(number, identity))
}

/// Writes and syncs the header of a segment whose file is empty. Returns its length in bytes.
pub(super) fn write_header<D: Disk>(disk: &mut D, header: &SegmentHeader) -> io::Result<u64> {
    let file = header.number.file_name();
    let bytes = header.encode();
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
