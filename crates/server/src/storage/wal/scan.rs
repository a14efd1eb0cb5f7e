//! Reads a log from a disk without changing it.

use std::ops::Range;

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Entries, Entry, LogIndex, Snapshot};

use super::error::{Damage, Evidence, Inconsistency, OpenError};
use super::header::{SegmentHeader, SegmentHeaderError, VERSION};
use super::mark::SyncMark;
use super::outline::{CompactionRemainder, WalStateSummary};
use super::record::{self, ChecksumSeed, WalChange};
use super::segment::SegmentNumber;
use super::snapshot_file::{self, SnapshotFileKind};
use super::state::WalBookkeeping;
use super::{Identity, Recovered, SegmentWritePosition, TornTail, weight_of};

/// The content of a log on a disk.
#[derive(Debug)]
pub(super) struct WalScan {
    pub state: WalBookkeeping,
    /// The entries of the existing segments, if they are wanted.
    entries: Vec<Entry>,
    scope: ScanScope,
    /// The current snapshot.
    pub snapshot: Option<Snapshot>,
    /// Length of the last closed segment in bytes, or 0 if there is none.
    pub previous_bytes: u64,
    pub last: LastSegment,
}

/// The data that a scan keeps. It verifies everything in any case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScanScope {
    Everything,
    /// The entries may not fit into memory.
    NoEntries,
}

/// The last segment, in which the log continues.
#[derive(Debug)]
pub(super) enum LastSegment {
    /// There is no segment.
    None,
    /// The file exists, but its header was never completed. So it never held a batch.
    Incomplete {
        number: SegmentNumber,
        cut: Option<TornTail>,
    },
    /// The segment has a valid header.
    Valid(ValidSegment),
}

/// A segment with a valid header. All offsets are in bytes.
#[derive(Debug)]
pub(super) struct ValidSegment {
    pub number: SegmentNumber,
    /// Content of the whole file.
    pub bytes: Vec<u8>,
    /// Offset of the first batch.
    pub start: usize,
    /// The weight of the snapshots that the segment names.
    pub snapshot_bytes: u64,
    /// Offset up to which the segment is known to be synced.
    pub marked: usize,
    /// End of the last complete batch.
    pub end: usize,
    /// Unreadable bytes after that batch, if any.
    pub cut: Option<TornTail>,
}

impl ValidSegment {
    /// Returns the length that the file gets when the log is opened. A torn tail is cut off, and
    /// preallocated space stays.
    pub(super) fn file_bytes(&self) -> usize {
        match &self.cut {
            Some(_) => self.end,
            None => self.bytes.len(),
        }
    }

    /// Returns the write position, once the segment is durable.
    pub(super) fn tail(&self) -> SegmentWritePosition {
        SegmentWritePosition {
            segment: self.number,
            start: self.start as u64,
            end: self.end as u64,
            file_bytes: self.file_bytes() as u64,
            synced: self.end as u64,
            snapshot_bytes: self.snapshot_bytes,
        }
    }
}

/// Result of reading batches until the end or the first unreadable one.
struct BatchScanSummary {
    snapshot_bytes: u64,
    marked: usize,
    end: usize,
    damage: Option<(usize, Damage)>,
}

/// A complete batch.
pub(super) struct CompleteBatch {
    /// The mark in the header.
    pub synced: usize,
    /// The records, each with its offset.
    pub changes: Vec<(usize, WalChange)>,
    pub end: usize,
}

/// Reason why a batch can't be read.
pub(super) enum WalBatchReadError {
    Damage(usize, Damage),
    Inconsistency(usize, Inconsistency),
}

impl WalScan {
    pub(super) fn of(disk: &impl Disk, identity: Identity, scope: ScanScope) -> Result<Self, OpenError> {
        let mut scan = Self {
            state: WalBookkeeping::default(),
            entries: Vec::new(),
            scope,
            snapshot: None,
            previous_bytes: 0,
            last: LastSegment::None,
        };
        let numbers = segments(disk)?;
        let synced = synced_of_last(disk, numbers.last())?;
        if let Some((&last, closed)) = numbers.split_last() {
            for &number in closed {
                scan.read_closed(number, &read_file(disk, number)?, identity)?;
            }
            scan.last = scan.read_last((last, read_file(disk, last)?), synced, identity)?;
        }
        scan.check_beginning()?;
        if let Some(named) = &scan.state.outline.snapshot {
            scan.snapshot = Some(snapshot_file::read(disk, named, identity)?);
        }
        Ok(scan)
    }

    pub(super) fn into_recovered(self) -> (WalBookkeeping, Recovered) {
        let cut = match self.last {
            LastSegment::None => None,
            LastSegment::Incomplete { cut, .. } | LastSegment::Valid(ValidSegment { cut, .. }) => cut,
        };
        let WalStateSummary { metadata, .. } = self.state.outline;
        let base = self.state.outline.base();
        (
            self.state,
            Recovered {
                metadata,
                snapshot: self.snapshot,
                base,
                entries: Entries::new(base.index.next(), self.entries),
                cut,
            },
        )
    }

    /// Returns the header that a segment with this number must have if it comes next.
    pub(super) fn next_header(&self, number: SegmentNumber, identity: Identity) -> SegmentHeader {
        SegmentHeader {
            identity,
            number,
            previous_bytes: self.previous_bytes,
            outline: self.state.outline.clone(),
        }
    }

    /// Returns the number of the last segment, in which the log continues.
    pub(super) fn last_number(&self) -> SegmentNumber {
        match &self.last {
            LastSegment::None => SegmentNumber::FIRST,
            LastSegment::Incomplete { number, .. } => *number,
            LastSegment::Valid(last) => last.number,
        }
    }

    /// True if the segment is the first existing one, but older ones were removed.
    fn follows_removed_segments(&self, number: SegmentNumber) -> bool {
        self.state.kept.is_empty() && number > SegmentNumber::FIRST
    }

    /// Checks that all entries of the removed segments were compacted.
    fn check_beginning(&self) -> Result<(), OpenError> {
        match self.state.kept.first() {
            Some(first) if self.state.kept.before_first() > self.state.outline.base().index => {
                Err(OpenError::Missing {
                    file: first.previous().file_name(),
                })
            }
            Some(_) | None => Ok(()),
        }
    }

    fn read_closed(
        &mut self,
        number: SegmentNumber,
        bytes: &[u8],
        identity: Identity,
    ) -> Result<(), OpenError> {
        let damaged = |scan: &Self, offset, damage| scan.damaged(number, offset, damage, Evidence::Closed);
        let (seed, start) = match self.read_header(number, bytes, identity)? {
            Ok(read) => read,
            Err(damage) => return Err(damaged(self, 0, damage)),
        };
        if let Some((offset, damage)) = self.read_batches(number, (seed, start), bytes)?.damage {
            return Err(damaged(self, offset, damage));
        }
        self.previous_bytes = bytes.len() as u64;
        Ok(())
    }

    fn read_last(
        &mut self,
        (number, bytes): (SegmentNumber, Vec<u8>),
        synced: usize,
        identity: Identity,
    ) -> Result<LastSegment, OpenError> {
        let tail = |offset: usize, reason| TornTail {
            file: number.file_name(),
            offset: offset as u64,
            bytes: (bytes.len() - offset) as u64,
            reason,
        };
        let follows_removed_segments = self.follows_removed_segments(number);
        let (seed, start) = match self.read_header(number, &bytes, identity)? {
            Ok(read) => read,
            Err(damage) if follows_removed_segments => {
                return Err(self.damaged(number, 0, damage, Evidence::First));
            }
            Err(damage) if bytes.len() > self.next_header(number, identity).encode().len() => {
                return Err(self.damaged(number, 0, damage, Evidence::Header));
            }
            Err(damage) if synced > 0 => {
                return Err(self.damaged(number, 0, damage, Evidence::Synced(synced as u64)));
            }
            Err(damage) => {
                let cut = (!bytes.is_empty()).then(|| tail(0, damage));
                return Ok(LastSegment::Incomplete { number, cut });
            }
        };
        let BatchScanSummary {
            snapshot_bytes,
            mut marked,
            end,
            damage,
        } = self.read_batches(number, (seed, start), &bytes)?;
        marked = marked.max(synced);
        let room = &bytes[end..];
        let lost = if room.is_empty() {
            Damage::Incomplete
        } else {
            Damage::Blank
        };
        let damage = damage
            .filter(|_| !is_preallocated(room))
            .or_else(|| (end < synced).then_some((end, lost)));
        if let Some((offset, damage)) = damage {
            marked = marked.max(highest_mark(seed, &bytes, end));
            if end < marked {
                return Err(self.damaged(number, offset, damage, Evidence::Synced(marked as u64)));
            }
        }
        let cut = damage.map(|(_, damage)| tail(end, damage));
        Ok(LastSegment::Valid(ValidSegment {
            number,
            bytes,
            start,
            snapshot_bytes,
            marked,
            end,
            cut,
        }))
    }

    /// Reads the header of a segment, which must match the earlier segments, and adds the segment
    /// to the state. Returns the seed of its checksums and the offset of the first batch.
    fn read_header(
        &mut self,
        number: SegmentNumber,
        bytes: &[u8],
        identity: Identity,
    ) -> Result<Result<(ChecksumSeed, usize), Damage>, OpenError> {
        let (header, start) = match SegmentHeader::decode(bytes) {
            Ok(decoded) => decoded,
            Err(SegmentHeaderError::Damaged(damage)) => return Ok(Err(damage)),
            Err(SegmentHeaderError::Version(found)) => {
                return Err(OpenError::Version {
                    file: number.file_name(),
                    found,
                    supported: VERSION,
                });
            }
            Err(SegmentHeaderError::Invalid) => {
                return Err(self.inconsistent(number, 0, Inconsistency::Payload));
            }
        };
        if header.identity != identity {
            let file = number.file_name();
            return Err(OpenError::Foreign {
                file,
                found: header.identity,
                expected: identity,
            });
        }
        if self.follows_removed_segments(number) && header.number == number {
            self.state.outline = header.outline.clone();
        } else if header != self.next_header(number, identity) {
            return Err(self.inconsistent(number, 0, Inconsistency::Header));
        }
        self.state.begin_segment(number);
        Ok(Ok((header.seed(), start)))
    }

    fn read_batches(
        &mut self,
        number: SegmentNumber,
        (seed, start): (ChecksumSeed, usize),
        bytes: &[u8],
    ) -> Result<BatchScanSummary, OpenError> {
        let mut batches = BatchScanSummary {
            snapshot_bytes: 0,
            marked: 0,
            end: start,
            damage: None,
        };
        while batches.end < bytes.len() {
            match read_batch(seed, bytes, batches.end) {
                Ok(batch) => {
                    let mut changes = batch.changes.into_iter().peekable();
                    while let Some((offset, change)) = changes.next() {
                        let end = changes.peek().map_or(batch.end, |(next, _)| *next);
                        if let WalChange::Snapshot(named) = &change {
                            batches.snapshot_bytes = batches.snapshot_bytes.saturating_add(weight_of(named));
                        }
                        self.apply(change, number, offset as u64..end as u64)
                            .map_err(|reason| self.inconsistent(number, offset, reason))?;
                    }
                    batches.marked = batches.marked.max(batch.synced);
                    batches.end = batch.end;
                }
                Err(WalBatchReadError::Damage(offset, damage)) => {
                    batches.damage = Some((offset, damage));
                    break;
                }
                Err(WalBatchReadError::Inconsistency(offset, reason)) => {
                    return Err(self.inconsistent(number, offset, reason));
                }
            }
        }
        Ok(batches)
    }

    /// `bytes` is the place of the record in its segment.
    fn apply(
        &mut self,
        change: WalChange,
        segment: SegmentNumber,
        bytes: Range<u64>,
    ) -> Result<(), Inconsistency> {
        let before = self.state.known_after();
        match change {
            WalChange::Metadata(metadata) => self.state.outline.metadata = metadata,
            WalChange::Snapshot(named) => self.state.replace_snapshot(named)?,
            WalChange::Compact(through) => match self.state.compact(through)? {
                CompactionRemainder::Rest => {
                    let dropped = count(before, self.state.known_after()).min(self.entries.len());
                    self.entries.drain(..dropped);
                }
                CompactionRemainder::Nothing => self.entries.clear(),
            },
            WalChange::Truncate(from) => {
                self.state.truncate(from)?;
                self.entries.truncate(count(before, from.previous()));
            }
            WalChange::Append(first, entries) => {
                self.state.outline.append(first, &entries)?;
                if !entries.is_empty() {
                    let last = self.state.outline.last().index;
                    self.state.locations.add(segment, bytes, first, last);
                }
                if self.scope == ScanScope::Everything {
                    self.entries.extend(entries);
                }
            }
        }
        Ok(())
    }

    fn damaged(&self, number: SegmentNumber, offset: usize, damage: Damage, evidence: Evidence) -> OpenError {
        let (file, index) = (number.file_name(), self.state.outline.last().index);
        OpenError::Damaged {
            file,
            offset: offset as u64,
            index,
            damage,
            evidence,
        }
    }

    fn inconsistent(&self, number: SegmentNumber, offset: usize, reason: Inconsistency) -> OpenError {
        let (file, index) = (number.file_name(), self.state.outline.last().index);
        OpenError::Inconsistent {
            file,
            offset: offset as u64,
            index,
            reason,
        }
    }
}

/// Reads a complete batch.
pub(super) fn read_batch(
    seed: ChecksumSeed,
    bytes: &[u8],
    start: usize,
) -> Result<CompleteBatch, WalBatchReadError> {
    let at = |offset| move |damage| WalBatchReadError::Damage(offset, damage);
    let first = record::read(seed, bytes, start).map_err(at(start))?;
    let header = first
        .batch_header(start)
        .map_err(|reason| WalBatchReadError::Inconsistency(start, reason))?;
    let records = usize::try_from(header.bytes)
        .ok()
        .and_then(|records| first.end.checked_add(records));
    let whole = records
        .and_then(|end| bytes.get(..end))
        .ok_or(WalBatchReadError::Damage(start, Damage::Incomplete))?;
    let mut offset = first.end;
    let mut changes = Vec::new();
    while offset < whole.len() {
        let record = record::read(seed, whole, offset).map_err(at(offset))?;
        let change = record
            .change()
            .map_err(|reason| WalBatchReadError::Inconsistency(offset, reason))?;
        changes.push((offset, change));
        offset = record.end;
    }
    let synced = usize::try_from(header.synced).unwrap_or(usize::MAX);
    Ok(CompleteBatch {
        synced,
        changes,
        end: whole.len(),
    })
}

/// Returns the highest mark in any batch header after `damaged`, or 0 if none can be found.
fn highest_mark(seed: ChecksumSeed, bytes: &[u8], damaged: usize) -> usize {
    let places = (damaged..bytes.len()).step_by(record::ALIGNMENT);
    let marks = places.filter_map(|offset| record::find_batch(seed, bytes, offset));
    marks
        .map(|header| usize::try_from(header.synced).unwrap_or(usize::MAX))
        .max()
        .unwrap_or(0)
}

/// True if the bytes are preallocated space: zeros up to the end.
fn is_preallocated(rest: &[u8]) -> bool {
    rest.iter().all(|byte| *byte == 0)
}

/// Returns the number of entries after index `after`, up to `through`.
fn count(after: LogIndex, through: LogIndex) -> usize {
    usize::try_from(through.since(after)).unwrap_or(usize::MAX)
}

/// Returns the last unbroken sequence of segments. Segments before a gap are left over from a
/// removal that a power failure partly undid. If they are still needed, [`WalScan::check_beginning`]
/// reports it.
pub(super) fn segments(disk: &impl Disk) -> Result<Vec<SegmentNumber>, OpenError> {
    let names = disk.list().map_err(|source| OpenError::Disk {
        file: ".".into(),
        source,
    })?;
    let mut numbers: Vec<_> = names
        .iter()
        .filter_map(|name| SegmentNumber::of_file(name))
        .collect();
    numbers.sort_unstable();
    let gap = numbers.windows(2).rposition(|pair| pair[0].next() != pair[1]);
    numbers.drain(..gap.map_or(0, |place| place + 1));
    let is_whole =
        |name: &String| matches!(SnapshotFileKind::of_file(name), Some(SnapshotFileKind::Whole(_)));
    if numbers.is_empty() && names.iter().any(is_whole) {
        return Err(OpenError::Missing {
            file: SegmentNumber::FIRST.file_name(),
        });
    }
    Ok(numbers)
}

/// Returns how many bytes of the last segment are known to be synced, according to the [mark](SyncMark)
/// file.
fn synced_of_last(disk: &impl Disk, last: Option<&SegmentNumber>) -> Result<usize, OpenError> {
    let mark = SyncMark::read(disk).map_err(|source| OpenError::Disk {
        file: ".".into(),
        source,
    })?;
    match mark {
        Some(mark) if last.is_none_or(|last| *last < mark.segment) => Err(OpenError::NewestMissing {
            file: mark.segment.file_name(),
        }),
        Some(mark) if last == Some(&mark.segment) => Ok(usize::try_from(mark.synced).unwrap_or(usize::MAX)),
        Some(_) | None => Ok(0),
    }
}

pub(super) fn read_file(disk: &impl Disk, number: SegmentNumber) -> Result<Vec<u8>, OpenError> {
    let file = number.file_name();
    disk.read(&file)
        .map_err(|source| OpenError::Disk { file, source })
}
