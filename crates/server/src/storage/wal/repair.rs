//! Repairs and syncs a log when it is opened, after it was read completely.

use std::io;

use raft_consensus::types::disk::Disk;

use super::error::OpenError;
use super::header::SegmentHeader;
use super::mark::{self, SyncMark};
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

    let position = make_last_segment_durable(disk, scan, identity, options)
        .map_err(|source| disk_error(scan.last_number().file_name(), source))?;
    // The scan has recorded only the segments that already had a valid header.
    if !matches!(scan.last, LastSegment::Valid(_)) {
        scan.state.begin_segment(position.segment);
    }

    // Name the segment in the file `newest-segment`, so that the next recovery notices if it gets lost.
    let mark = SyncMark {
        segment: position.segment,
        synced: position.synced,
    };
    mark.write_if_newer(disk)
        .map_err(|source| disk_error(mark::FILE_NAME.to_owned(), source))?;

    // All current data is durable, so no recovery can need the old files.
    scan.state
        .release_unneeded_files(disk, &[])
        .and_then(|unneeded| retention::remove_files(disk, unneeded))
        .map_err(|(file, source)| disk_error(file, source))?;
    Ok(position)
}

/// Gives the last segment a durable header, and makes its batches durable. Returns the write position.
fn make_last_segment_durable<D: Disk>(
    disk: &mut D,
    scan: &WalScan,
    identity: Identity,
    options: WalOptions,
) -> io::Result<SegmentWritePosition> {
    match &scan.last {
        LastSegment::None => {
            let number = SegmentNumber::FIRST;
            disk.create(&number.file_name())?;
            let header_bytes = write_next_header(disk, scan, number, identity)?;
            Ok(SegmentWritePosition::new(number, header_bytes))
        }
        LastSegment::Incomplete { number, .. } => {
            disk.set_len(&number.file_name(), 0)?;
            let header_bytes = write_next_header(disk, scan, *number, identity)?;
            Ok(SegmentWritePosition::new(*number, header_bytes))
        }
        LastSegment::Valid(last) => {
            truncate_and_rewrite_tail(disk, last, options)?;
            Ok(last.write_position())
        }
    }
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
///
/// A sync alone is not enough: after a failed sync, the operating system can treat pages as clean that never
/// reached the disk.
fn truncate_and_rewrite_tail<D: Disk>(
    disk: &mut D,
    last: &ValidSegment,
    options: WalOptions,
) -> io::Result<()> {
    let file = last.number.file_name();
    let has_torn_tail = last.cut.is_some();
    let preallocates = options.room_bytes > 0;
    // After a failed sync, preallocated zeros can look cut off although they are still on the disk.
    if has_torn_tail || preallocates {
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
