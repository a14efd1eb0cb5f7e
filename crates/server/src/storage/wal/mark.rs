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

pub(super) const FILE_NAME: &str = "newest-segment";
/// Distance between the two slots in bytes. A device writes a sector completely or not at all.
const SLOT_BYTES: usize = 512;
/// Length of a mark: segment number (8 bytes), synced length (8 bytes) and checksum (4 bytes).
const MARK_BYTES: usize = 20;
const CHECKSUM_OFFSET: usize = 16;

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
        if !mark_file_exists(disk)? {
            return Ok(None);
        }

        let bytes = disk.read(FILE_NAME)?;
        let marks = bytes.chunks(SLOT_BYTES).filter_map(Self::decode);
        Ok(marks.max_by_key(|mark| (mark.segment, mark.synced)))
    }

    /// Makes the mark durable, unless the disk has a mark of the same segment.
    pub(super) fn write_if_newer(self, disk: &mut impl Disk) -> io::Result<()> {
        match Self::read(disk)? {
            Some(stored) if stored.segment == self.segment => Ok(()),
            Some(_) | None => self.write(disk),
        }
    }

    /// Makes the mark durable.
    pub(super) fn write(self, disk: &mut impl Disk) -> io::Result<()> {
        let is_new = !mark_file_exists(disk)?;
        if is_new {
            disk.create(FILE_NAME)?;
        }

        // Consecutive segments use different slots, so an interrupted write leaves the previous mark intact.
        let slot_offset = self.segment.number() % 2 * SLOT_BYTES as u64;
        disk.write_at(FILE_NAME, slot_offset, &self.encode())?;
        disk.sync_now(FILE_NAME)?;
        if is_new { disk.sync_directory() } else { Ok(()) }
    }

    fn encode(self) -> Vec<u8> {
        let mut bytes = [self.segment.number(), self.synced]
            .map(u64::to_le_bytes)
            .concat();
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    /// Decodes one slot. Returns `None` if it is unused or damaged.
    fn decode(slot: &[u8]) -> Option<Self> {
        let bytes = slot.first_chunk::<MARK_BYTES>()?;
        let mark = Self {
            segment: SegmentNumber::new(u64_at(bytes, 0)),
            synced: u64_at(bytes, 8),
        };
        let has_valid_checksum = u32_at(bytes, CHECKSUM_OFFSET) == crc32c::crc32c(&bytes[..CHECKSUM_OFFSET]);
        (has_valid_checksum && mark.segment.number() > 0).then_some(mark)
    }
}

fn mark_file_exists(disk: &impl Disk) -> io::Result<bool> {
    Ok(disk.list()?.iter().any(|name| name == FILE_NAME))
}
