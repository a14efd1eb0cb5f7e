//! An index from log entries to their bytes in the segments, so that they can be read again.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;

use raft_consensus::types::disk::{Disk, ReadAt};
use raft_consensus::types::{Entries, LogIndex};

use super::Wal;
use super::record::{self, ChecksumSeed};
use super::segment::SegmentNumber;

/// Size in bytes at which a location is full, and the next record starts a new one.
const LOCATION_BYTES: u64 = 256 << 10;

/// The locations of all entries, in the order of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct EntryRangeLocations(Vec<EntryRangeLocation>);

/// Records of one segment with consecutive entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct EntryRangeLocation {
    segment: SegmentNumber,
    bytes: Range<u64>,
    first: LogIndex,
    /// The last entry that is still in the log.
    last: LogIndex,
    /// False after a truncation, because later records replace earlier ones.
    is_extendable: bool,
}

impl EntryRangeLocation {
    /// True if the next record of `segment` may join this location.
    fn can_take_record_of(&self, segment: SegmentNumber) -> bool {
        self.is_extendable && self.segment == segment && self.bytes.end - self.bytes.start < LOCATION_BYTES
    }
}

impl EntryRangeLocations {
    /// Adds a record with the entries from `first` to `last`. `bytes` is its range in `segment`.
    ///
    /// The record joins the newest location if possible, and otherwise starts a new one.
    pub(super) fn add(&mut self, segment: SegmentNumber, bytes: Range<u64>, first: LogIndex, last: LogIndex) {
        match self.0.last_mut() {
            Some(location) if location.can_take_record_of(segment) => {
                location.bytes.end = bytes.end;
                location.last = last;
            }
            Some(_) | None => self.0.push(EntryRangeLocation {
                segment,
                bytes,
                first,
                last,
                is_extendable: true,
            }),
        }
    }

    /// Records that all entries after `last` were removed.
    pub(super) fn truncate_after(&mut self, last: LogIndex) {
        let kept_count = self.0.partition_point(|location| location.first <= last);
        self.0.truncate(kept_count);
        if let Some(location) = self.0.last_mut() {
            location.last = location.last.min(last);
            location.is_extendable = false;
        }
    }

    /// Drops the locations that hold no entry after `base`.
    pub(super) fn drop_through(&mut self, base: LogIndex) {
        let dropped_count = self.0.partition_point(|location| location.last <= base);
        self.0.drain(..dropped_count);
    }

    /// Returns the location that holds the entry at `index`.
    fn find(&self, index: LogIndex) -> Option<&EntryRangeLocation> {
        let earlier_count = self.0.partition_point(|location| location.last < index);
        let location = self.0.get(earlier_count)?;
        (location.first <= index).then_some(location)
    }
}

/// Reads a range of entries from a segment. It does not borrow the log, so any thread can use it.
pub(crate) struct StoredEntriesReader {
    location: EntryRangeLocation,
    first: LogIndex,
    seed: ChecksumSeed,
    segment: SegmentSource,
}

enum SegmentSource {
    Open(Arc<dyn ReadAt>),
    /// The disk can read only whole files.
    Whole(Vec<u8>),
}

impl<D: Disk> Wal<D> {
    /// Returns the index of the last entry.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.state.summary.last().index
    }

    /// Returns a reader for the entry at `first` and the entries after it in the same location.
    pub(crate) fn open_entries_reader(&self, first: LogIndex) -> io::Result<StoredEntriesReader> {
        let missing = || io::Error::new(ErrorKind::NotFound, "the log does not have it");
        let location = self.state.locations.find(first).ok_or_else(missing)?.clone();

        let file = location.segment.file_name();
        let segment = match self.disk.open(&file)? {
            Some(opened) => SegmentSource::Open(opened),
            None => SegmentSource::Whole(self.disk.read(&file)?),
        };
        Ok(StoredEntriesReader {
            seed: ChecksumSeed::new(self.identity, location.segment.number()),
            location,
            first,
            segment,
        })
    }
}

impl StoredEntriesReader {
    /// Reads the entries, and verifies their checksums.
    pub(crate) fn read(self) -> io::Result<Entries> {
        let start = usize::try_from(self.location.bytes.start).map_err(io::Error::other)?;
        let end = usize::try_from(self.location.bytes.end).map_err(io::Error::other)?;
        let mut bytes = vec![0; end - start];
        match &self.segment {
            SegmentSource::Open(file) => file.read_exact_at(self.location.bytes.start, &mut bytes)?,
            SegmentSource::Whole(file) => {
                bytes.copy_from_slice(file.get(start..end).ok_or(ErrorKind::UnexpectedEof)?);
            }
        }

        let Some(entries) = record::read_all_entries(self.seed, start, &bytes) else {
            let file = self.location.segment.file_name();
            let reason = format!(
                "{file} is damaged between the bytes {start} and {end}; {}",
                super::LOST
            );
            return Err(io::Error::new(ErrorKind::InvalidData, reason));
        };

        // The records can hold entries before `first`, and entries that were truncated since.
        let entries_of_location = Entries::new(self.location.first, entries);
        Ok(entries_of_location
            .starting_at(self.first)
            .ending_before(self.location.last.next()))
    }
}
