//! The file `newest-segment`: names the newest segment, and how much of it was synced.
//!
//! Without this file, a log that lost its newest segment would look like a shorter valid log. The
//! file is written when a segment is created, before its first batch, and when the log is closed.
//! So it needs no sync per write.
//!
//! The file has two slots. Segments with even and odd numbers use different slots. If a power
//! failure interrupts a write, the slot of the previous segment stays readable. Both marks stay
//! true, because synced data never shrinks.

use std::io;

use raft_consensus::types::disk::Disk;

use super::integers::{u32_at, u64_at};
use super::segment::SegmentNumber;

/// Name of the file.
const FILE: &str = "newest-segment";
/// Distance between the two slots in bytes. A device writes a sector completely or not at all.
const SLOT_BYTES: usize = 512;
const MARK_BYTES: usize = 20;
const CHECKSUM: usize = 16;

/// The newest segment, and how many bytes at its beginning are synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SyncMark {
    pub segment: SegmentNumber,
    pub synced: u64,
}

impl SyncMark {
    /// Reads the mark of the newest segment. Returns `None` if the file does not exist, as in old
    /// logs.
    pub(super) fn read(disk: &impl Disk) -> io::Result<Option<Self>> {
        if !exists(disk)? {
            return Ok(None);
        }
        let bytes = disk.read(FILE)?;
        let marks = bytes.chunks(SLOT_BYTES).filter_map(Self::decode);
        Ok(marks.max_by_key(|mark| (mark.segment, mark.synced)))
    }

    /// Makes the mark durable, unless the disk has a mark of the same segment.
    pub(super) fn write_if_newer(self, disk: &mut impl Disk) -> io::Result<()> {
        match Self::read(disk)? {
            Some(before) if before.segment == self.segment => Ok(()),
            Some(_) | None => self.write(disk),
        }
    }

    /// Makes the mark durable.
    pub(super) fn write(self, disk: &mut impl Disk) -> io::Result<()> {
        let is_new = !exists(disk)?;
        if is_new {
            disk.create(FILE)?;
        }
        let place = self.segment.number() % 2 * SLOT_BYTES as u64;
        disk.write_at(FILE, place, &self.encode())?;
        disk.sync_now(FILE)?;
        if is_new { disk.sync_directory() } else { Ok(()) }
    }

    fn encode(self) -> Vec<u8> {
        let mut bytes = [self.segment.number(), self.synced]
            .map(u64::to_le_bytes)
            .concat();
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    fn decode(place: &[u8]) -> Option<Self> {
        let bytes = place.first_chunk::<MARK_BYTES>()?;
        let mark = Self {
            segment: SegmentNumber::new(u64_at(bytes, 0)),
            synced: u64_at(bytes, 8),
        };
        let is_sound = u32_at(bytes, CHECKSUM) == crc32c::crc32c(&bytes[..CHECKSUM]);
        (is_sound && mark.segment.number() > 0).then_some(mark)
    }
}

fn exists(disk: &impl Disk) -> io::Result<bool> {
    Ok(disk.list()?.iter().any(|name| name == FILE))
}
