//! Tracks which files a recovery may need, and removes the others.

use raft_consensus::types::LogIndex;
use raft_consensus::types::disk::Disk;

use super::segment::SegmentNumber;
use super::snapshot_file::{SnapshotFileKind, SnapshotNumber};

/// The existing segments. With each comes the last index of the log that is stored before it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct KeptSegments(Vec<(SegmentNumber, LogIndex)>);

impl KeptSegments {
    /// Adds a segment, when the log ends at `last`.
    pub(super) fn begin(&mut self, number: SegmentNumber, last: LogIndex) {
        self.0.push((number, last));
    }

    /// Records that all entries after `last` were removed.
    pub(super) fn cut(&mut self, last: LogIndex) {
        for (_, before) in &mut self.0 {
            *before = last.min(*before);
        }
    }

    /// True if there is no segment.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the first segment.
    pub(super) fn first(&self) -> Option<SegmentNumber> {
        self.0.first().map(|(number, _)| *number)
    }

    /// Returns the last index that is stored before the first segment.
    pub(super) fn before_first(&self) -> LogIndex {
        self.0.first().map_or(LogIndex::GENESIS, |(_, before)| *before)
    }

    /// Drops segments that hold no entry after `base`. The last segment always stays.
    pub(super) fn drop_through(&mut self, base: LogIndex) {
        let unneeded = self.0.partition_point(|(_, before)| *before <= base);
        self.0.drain(..unneeded.saturating_sub(1));
    }
}

/// Returns the segments before `first`, and all snapshots except the current one and those in
/// `awaited`.
///
/// The kept files must be durable. If a power failure undoes a removal, recovery ignores the file,
/// and the next call returns it again.
pub(super) fn old_files(
    disk: &impl Disk,
    first: Option<SegmentNumber>,
    current: Option<SnapshotNumber>,
    awaited: &[SnapshotNumber],
) -> Result<Vec<String>, (String, std::io::Error)> {
    let names = disk.list().map_err(|source| (".".into(), source))?;
    let is_new = |number| awaited.contains(&number);
    let is_unneeded = |name: &String| match (SegmentNumber::of_file(name), SnapshotFileKind::of_file(name)) {
        (Some(number), _) => first.is_some_and(|first| number < first),
        (None, Some(SnapshotFileKind::Whole(number))) => Some(number) != current && !is_new(number),
        (None, Some(SnapshotFileKind::Temporary(number))) => !is_new(number),
        (None, None) => false,
    };
    Ok(names.into_iter().filter(is_unneeded).collect())
}

pub(super) fn remove(disk: &mut impl Disk, names: Vec<String>) -> Result<(), (String, std::io::Error)> {
    for name in names {
        disk.remove(&name).map_err(|source| (name, source))?;
    }
    Ok(())
}
