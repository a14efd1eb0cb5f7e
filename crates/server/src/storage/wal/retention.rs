//! Tracks which files a recovery may need, and removes the others.

use raft_consensus::types::LogIndex;
use raft_consensus::types::disk::Disk;

use super::mark;
use super::segment::SegmentNumber;
use super::snapshot_file::{SnapshotFileKind, SnapshotNumber};

/// The existing segments, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct KeptSegments(Vec<KeptSegment>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct KeptSegment {
    number: SegmentNumber,
    /// Last index of the log that is stored before this segment.
    index_before: LogIndex,
}

impl KeptSegments {
    /// Adds a segment. `last` is the last index of the log when the segment begins.
    pub(super) fn push(&mut self, number: SegmentNumber, last: LogIndex) {
        self.0.push(KeptSegment {
            number,
            index_before: last,
        });
    }

    /// Records that all entries after `last` were removed.
    pub(super) fn truncate_after(&mut self, last: LogIndex) {
        for segment in &mut self.0 {
            segment.index_before = last.min(segment.index_before);
        }
    }

    /// True if there is no segment.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the first segment.
    pub(super) fn first(&self) -> Option<SegmentNumber> {
        self.0.first().map(|segment| segment.number)
    }

    /// Returns the last index that is stored before the first segment.
    pub(super) fn index_before_first(&self) -> LogIndex {
        self.0
            .first()
            .map_or(LogIndex::GENESIS, |segment| segment.index_before)
    }

    /// Drops segments that hold no entry after `base`. The last segment always stays.
    pub(super) fn drop_through(&mut self, base: LogIndex) {
        // Of the segments that begin at or before the entry after `base`, only the last is needed.
        let started = self.0.partition_point(|segment| segment.index_before <= base);
        self.0.drain(..started.saturating_sub(1));
    }
}

/// True for a file of the write-ahead log, such as `wal-0000000001.log`.
pub fn is_log_file(name: &str) -> bool {
    name == mark::FILE_NAME
        || SegmentNumber::from_file_name(name).is_some()
        || SnapshotFileKind::from_file_name(name).is_some()
}

/// Returns the segments before `first`, and all snapshots except the current one and those in
/// `awaited`.
///
/// The kept files must be durable. If a power failure undoes a removal, recovery ignores the file,
/// and the next call returns it again.
pub(super) fn list_unneeded_files(
    disk: &impl Disk,
    first: Option<SegmentNumber>,
    current_snapshot: Option<SnapshotNumber>,
    awaited: &[SnapshotNumber],
) -> Result<Vec<String>, (String, std::io::Error)> {
    let names = disk.list().map_err(|source| (".".into(), source))?;
    let is_unneeded = |name: &String| {
        if let Some(number) = SegmentNumber::from_file_name(name) {
            return first.is_some_and(|first| number < first);
        }
        match SnapshotFileKind::from_file_name(name) {
            Some(SnapshotFileKind::Whole(number)) => {
                Some(number) != current_snapshot && !awaited.contains(&number)
            }
            Some(SnapshotFileKind::Temporary(number)) => !awaited.contains(&number),
            // Neither a segment nor a snapshot.
            None => false,
        }
    };
    Ok(names.into_iter().filter(is_unneeded).collect())
}

/// Removes the files in order. Stops at the first error, and returns it with the name of the file.
pub(super) fn remove_files(disk: &mut impl Disk, names: Vec<String>) -> Result<(), (String, std::io::Error)> {
    for name in names {
        disk.remove(&name).map_err(|source| (name, source))?;
    }
    Ok(())
}
