//! The places of a log's entries in its segments, so that they can be read again.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;

use raft_consensus::types::disk::{Disk, ReadAt};
use raft_consensus::types::{Entries, LogIndex};

use super::Wal;
use super::record::{self, ChecksumSeed};
use super::segment::SegmentNumber;

/// From this number of bytes on, a place gets no further records.
const PLACE_BYTES: u64 = 256 << 10;

/// The places of all entries, in the order of the log.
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
    is_open: bool,
}

impl EntryRangeLocations {
    /// Adds a record with the entries from `first` to `last`.
    pub(super) fn add(&mut self, segment: SegmentNumber, bytes: Range<u64>, first: LogIndex, last: LogIndex) {
        let has_room = |location: &EntryRangeLocation| {
            location.is_open
                && location.segment == segment
                && location.bytes.end - location.bytes.start < PLACE_BYTES
        };
        match self.0.last_mut() {
            Some(location) if has_room(location) => (location.bytes.end, location.last) = (bytes.end, last),
            Some(_) | None => self.0.push(EntryRangeLocation {
                segment,
                bytes,
                first,
                last,
                is_open: true,
            }),
        }
    }

    /// Records that all entries after `last` were removed.
    pub(super) fn cut(&mut self, last: LogIndex) {
        self.0
            .truncate(self.0.partition_point(|location| location.first <= last));
        if let Some(location) = self.0.last_mut() {
            location.last = location.last.min(last);
            location.is_open = false;
        }
    }

    /// Drops the places that hold no entry after `base`.
    pub(super) fn drop_through(&mut self, base: LogIndex) {
        self.0
            .drain(..self.0.partition_point(|location| location.last <= base));
    }

    fn find(&self, index: LogIndex) -> Option<&EntryRangeLocation> {
        let location = self
            .0
            .get(self.0.partition_point(|location| location.last < index))?;
        (location.first <= index).then_some(location)
    }
}

/// Entries that can be read without the log, on any thread.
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
        self.state.outline.last().index
    }

    /// Opens the file with the entry at `first` and some following ones.
    pub(crate) fn entries_from(&self, first: LogIndex) -> io::Result<StoredEntriesReader> {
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
        let offset = |offset| usize::try_from(offset).map_err(io::Error::other);
        let (start, end) = (
            offset(self.location.bytes.start)?,
            offset(self.location.bytes.end)?,
        );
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
        let all = Entries::new(self.location.first, entries);
        Ok(all
            .starting_at(self.first)
            .ending_before(self.location.last.next()))
    }
}
