//! The places of a log's entries in its segments, so that they can be read again.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;

use raft_consensus::types::disk::{Disk, ReadAt};
use raft_consensus::types::{Entries, LogIndex};

use super::Wal;
use super::record::{self, Seed};
use super::segment::SegmentNumber;

/// From this number of bytes on, a place gets no further records.
const PLACE_BYTES: u64 = 256 << 10;

/// The places of all entries, in the order of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Places(Vec<Place>);

/// Records of one segment with consecutive entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Place {
    segment: SegmentNumber,
    bytes: Range<u64>,
    first: LogIndex,
    /// The last entry that is still in the log.
    last: LogIndex,
    /// False after a truncation, because later records replace earlier ones.
    is_open: bool,
}

impl Places {
    /// Adds a record with the entries from `first` to `last`.
    pub(super) fn add(&mut self, segment: SegmentNumber, bytes: Range<u64>, first: LogIndex, last: LogIndex) {
        let has_room = |place: &Place| {
            place.is_open && place.segment == segment && place.bytes.end - place.bytes.start < PLACE_BYTES
        };
        match self.0.last_mut() {
            Some(place) if has_room(place) => (place.bytes.end, place.last) = (bytes.end, last),
            Some(_) | None => self.0.push(Place {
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
            .truncate(self.0.partition_point(|place| place.first <= last));
        if let Some(place) = self.0.last_mut() {
            place.last = place.last.min(last);
            place.is_open = false;
        }
    }

    /// Drops the places that hold no entry after `base`.
    pub(super) fn drop_through(&mut self, base: LogIndex) {
        self.0.drain(..self.0.partition_point(|place| place.last <= base));
    }

    fn find(&self, index: LogIndex) -> Option<&Place> {
        let place = self.0.get(self.0.partition_point(|place| place.last < index))?;
        (place.first <= index).then_some(place)
    }
}

/// Entries that can be read without the log, on any thread.
pub(crate) struct StoredEntries {
    place: Place,
    first: LogIndex,
    seed: Seed,
    segment: Segment,
}

enum Segment {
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
    pub(crate) fn entries_from(&self, first: LogIndex) -> io::Result<StoredEntries> {
        let missing = || io::Error::new(ErrorKind::NotFound, "the log does not have it");
        let place = self.state.places.find(first).ok_or_else(missing)?.clone();

        let file = place.segment.file_name();
        let segment = match self.disk.open(&file)? {
            Some(opened) => Segment::Open(opened),
            None => Segment::Whole(self.disk.read(&file)?),
        };
        Ok(StoredEntries {
            seed: Seed::new(self.identity, place.segment.number()),
            place,
            first,
            segment,
        })
    }
}

impl StoredEntries {
    /// Reads the entries, and verifies their checksums.
    pub(crate) fn read(self) -> io::Result<Entries> {
        let offset = |offset| usize::try_from(offset).map_err(io::Error::other);
        let (start, end) = (offset(self.place.bytes.start)?, offset(self.place.bytes.end)?);
        let mut bytes = vec![0; end - start];
        match &self.segment {
            Segment::Open(file) => file.read_exact_at(self.place.bytes.start, &mut bytes)?,
            Segment::Whole(file) => {
                bytes.copy_from_slice(file.get(start..end).ok_or(ErrorKind::UnexpectedEof)?);
            }
        }

        let Some(entries) = record::read_all_entries(self.seed, start, &bytes) else {
            let file = self.place.segment.file_name();
            let reason = format!(
                "{file} is damaged between the bytes {start} and {end}; {}",
                super::LOST
            );
            return Err(io::Error::new(ErrorKind::InvalidData, reason));
        };
        let all = Entries::new(self.place.first, entries);
        Ok(all.starting_at(self.first).ending_before(self.place.last.next()))
    }
}
