//! State of a log, and the segments that hold it.

use std::io;

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{LogIndex, LogPosition};

use super::error::OutOfPlace;
use super::locations::EntryRangeLocations;
use super::outline::{CompactionRemainder, WalStateSummary};
use super::retention::{KeptSegments, list_unneeded_files};
use super::segment::SegmentNumber;
use super::snapshot_file::{SnapshotFileRef, SnapshotNumber};

/// State of a log, and the segments that hold its entries. Writing a log and reading it back lead
/// to the same value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct WalBookkeeping {
    pub summary: WalStateSummary,
    pub segments: KeptSegments,
    pub locations: EntryRangeLocations,
}

impl WalBookkeeping {
    /// Returns the index before the first entry that the existing segments hold.
    pub(super) fn index_before_stored_entries(&self) -> LogIndex {
        self.summary.base().index.max(self.segments.index_before_first())
    }

    /// Records that the log continues in a new segment.
    pub(super) fn begin_segment(&mut self, number: SegmentNumber) {
        self.segments.push(number, self.summary.last().index);
    }

    /// Forgets the segments that no recovery can need. Returns the files that the caller may remove.
    ///
    /// All current data must be durable, because an older state would need those files. The `awaited`
    /// snapshots stay, because a later write can name them.
    pub(super) fn release_unneeded_files(
        &mut self,
        disk: &impl Disk,
        awaited: &[SnapshotNumber],
    ) -> Result<Vec<String>, (String, io::Error)> {
        self.segments.drop_through(self.summary.base().index);
        let current_snapshot = self.summary.snapshot.map(|snapshot_ref| snapshot_ref.number);
        list_unneeded_files(disk, self.segments.first(), current_snapshot, awaited)
    }

    pub(super) fn replace_snapshot(&mut self, snapshot: SnapshotFileRef) -> Result<(), OutOfPlace> {
        self.summary.replace_snapshot(snapshot)
    }

    /// See [`WalStateSummary::compact`].
    pub(super) fn compact(&mut self, through: LogPosition) -> Result<CompactionRemainder, OutOfPlace> {
        let remainder = self.summary.compact(through)?;
        if remainder == CompactionRemainder::Nothing {
            self.segments.truncate_after(through.index);
            self.locations = EntryRangeLocations::default();
        }
        self.locations.drop_through(through.index);
        Ok(remainder)
    }

    /// Removes the entries from `from` on.
    pub(super) fn truncate(&mut self, from: LogIndex) -> Result<(), OutOfPlace> {
        self.summary.truncate(from)?;
        self.segments.truncate_after(from.previous());
        self.locations.truncate_after(from.previous());
        self.locations.drop_through(self.summary.base().index);
        Ok(())
    }
}
