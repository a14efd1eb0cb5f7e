//! State of a log, and the segments that hold it.

use std::io;

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{LogIndex, LogPosition};

use super::error::OutOfPlace;
use super::locations::EntryRangeLocations;
use super::outline::{CompactionRemainder, WalStateSummary};
use super::retention::{KeptSegments, old_files};
use super::segment::SegmentNumber;
use super::snapshot_file::{SnapshotFileRef, SnapshotNumber};

/// State of a log, and the segments that hold its entries. Writing a log and reading it back lead
/// to the same value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct WalBookkeeping {
    pub outline: WalStateSummary,
    pub kept: KeptSegments,
    pub locations: EntryRangeLocations,
}

impl WalBookkeeping {
    /// Returns the index before the first entry that the existing segments hold.
    pub(super) fn known_after(&self) -> LogIndex {
        self.outline.base().index.max(self.kept.before_first())
    }

    /// Adds a segment.
    pub(super) fn begin_segment(&mut self, number: SegmentNumber) {
        self.kept.begin(number, self.outline.last().index);
    }

    /// Returns the files that no recovery can need. All current data must be durable, because an
    /// older state would need them. The `awaited` snapshots stay, because a later write can
    /// name them.
    pub(super) fn drop_unneeded_files(
        &mut self,
        disk: &impl Disk,
        awaited: &[SnapshotNumber],
    ) -> Result<Vec<String>, (String, io::Error)> {
        self.kept.drop_through(self.outline.base().index);
        let current = self.outline.snapshot.map(|named| named.number);
        old_files(disk, self.kept.first(), current, awaited)
    }

    pub(super) fn replace_snapshot(&mut self, snapshot: SnapshotFileRef) -> Result<(), OutOfPlace> {
        self.outline.replace_snapshot(snapshot)
    }

    pub(super) fn compact(&mut self, through: LogPosition) -> Result<CompactionRemainder, OutOfPlace> {
        let compacted = self.outline.compact(through)?;
        if compacted == CompactionRemainder::Nothing {
            self.kept.cut(through.index);
            self.locations = EntryRangeLocations::default();
        }
        self.locations.drop_through(through.index);
        Ok(compacted)
    }

    pub(super) fn truncate(&mut self, from: LogIndex) -> Result<(), OutOfPlace> {
        self.outline.truncate(from)?;
        self.kept.cut(from.previous());
        self.locations.cut(from.previous());
        self.locations.drop_through(self.outline.base().index);
        Ok(())
    }
}
