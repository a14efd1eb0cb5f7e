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
use super::{Identity, Recovered, SegmentWritePosition, TornTail, snapshot_weight};

/// The content of a log on a disk.
#[derive(Debug)]
pub(super) struct WalScan {
    pub state: WalBookkeeping,
    /// The entries of the existing segments. Stays empty with [`ScanScope::NoEntries`].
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
    /// Everything except the entries, which may not fit into memory.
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
    pub(super) fn write_position(&self) -> SegmentWritePosition {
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
    /// Total weight of the snapshots that the batches name.
    snapshot_bytes: u64,
    /// The highest mark in the batches.
    marked: usize,
    /// End of the last complete batch.
    end: usize,
    /// The damage that stopped the reading, if any.
    damage: Option<DamageAt>,
}

/// Damage, and the offset of the damaged record in its segment.
#[derive(Clone, Copy)]
struct DamageAt {
    offset: usize,
    damage: Damage,
}

/// What is needed from a segment's header to read its batches.
#[derive(Clone, Copy)]
struct BatchesStart {
    seed: ChecksumSeed,
    /// Offset of the first batch.
    offset: usize,
}

/// A complete batch.
pub(super) struct CompleteBatch {
    /// The mark in the header.
    pub synced: usize,
    /// The records, each with its offset.
    pub changes: Vec<(usize, WalChange)>,
    pub end: usize,
}

/// Reason why a batch can't be read, with the offset of the record at fault.
pub(super) enum WalBatchReadError {
    Damage(usize, Damage),
    Inconsistency(usize, Inconsistency),
}

impl WalScan {
    /// Reads and verifies all segments and the current snapshot.
    pub(super) fn read(disk: &impl Disk, identity: Identity, scope: ScanScope) -> Result<Self, OpenError> {
        let mut scan = Self {
            state: WalBookkeeping::default(),
            entries: Vec::new(),
            scope,
            snapshot: None,
            previous_bytes: 0,
            last: LastSegment::None,
        };

        let numbers = list_last_contiguous_segments(disk)?;
        let synced = synced_bytes_of_last_segment(disk, numbers.last())?;
        if let Some((&last, closed)) = numbers.split_last() {
            for &number in closed {
                scan.read_closed_segment(number, &read_segment_file(disk, number)?, identity)?;
            }
            scan.last = scan.read_last_segment(last, read_segment_file(disk, last)?, synced, identity)?;
        }

        scan.check_no_segment_is_missing()?;
        if let Some(snapshot_ref) = &scan.state.summary.snapshot {
            scan.snapshot = Some(snapshot_file::read(disk, snapshot_ref, identity)?);
        }
        Ok(scan)
    }

    pub(super) fn into_recovered(self) -> (WalBookkeeping, Recovered) {
        let cut = match self.last {
            LastSegment::None => None,
            LastSegment::Incomplete { cut, .. } | LastSegment::Valid(ValidSegment { cut, .. }) => cut,
        };
        let WalStateSummary { metadata, .. } = self.state.summary;
        let base = self.state.summary.base();
        let recovered = Recovered {
            metadata,
            snapshot: self.snapshot,
            base,
            entries: Entries::new(base.index.next(), self.entries),
            cut,
        };
        (self.state, recovered)
    }

    /// Returns the header that a segment with this number must have if it comes next.
    pub(super) fn next_header(&self, number: SegmentNumber, identity: Identity) -> SegmentHeader {
        SegmentHeader {
            identity,
            number,
            previous_bytes: self.previous_bytes,
            summary: self.state.summary.clone(),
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
        self.state.segments.is_empty() && number > SegmentNumber::FIRST
    }

    /// Checks that all entries of the removed segments were compacted.
    fn check_no_segment_is_missing(&self) -> Result<(), OpenError> {
        match self.state.segments.first() {
            Some(first) if self.state.segments.index_before_first() > self.state.summary.base().index => {
                Err(OpenError::Missing {
                    file: first.previous().file_name(),
                })
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Reads a segment that is not the last. It was synced completely, so any damage is corruption.
    fn read_closed_segment(
        &mut self,
        number: SegmentNumber,
        bytes: &[u8],
        identity: Identity,
    ) -> Result<(), OpenError> {
        let start = match self.read_header_and_begin_segment(number, bytes, identity)? {
            Ok(start) => start,
            Err(damage) => return Err(self.damage_error(number, 0, damage, Evidence::Closed)),
        };
        let batches = self.replay_batches(number, start, bytes)?;
        if let Some(DamageAt { offset, damage }) = batches.damage {
            return Err(self.damage_error(number, offset, damage, Evidence::Closed));
        }
        self.previous_bytes = bytes.len() as u64;
        Ok(())
    }

    /// Reads the last segment, and decides if damage in it is a torn tail or corruption.
    ///
    /// `synced` is the segment's synced length according to the file `newest-segment`.
    fn read_last_segment(
        &mut self,
        number: SegmentNumber,
        bytes: Vec<u8>,
        synced: usize,
        identity: Identity,
    ) -> Result<LastSegment, OpenError> {
        let torn_tail = |offset: usize, reason| TornTail {
            file: number.file_name(),
            offset: offset as u64,
            bytes: (bytes.len() - offset) as u64,
            reason,
        };

        let start = match self.read_header_and_begin_segment(number, &bytes, identity)? {
            Ok(start) => start,
            Err(damage) => {
                // A damaged header is an interrupted write only if nothing proves that it was synced.
                if let Some(evidence) = self.evidence_of_synced_header(number, bytes.len(), synced, identity)
                {
                    return Err(self.damage_error(number, 0, damage, evidence));
                }
                let cut = (!bytes.is_empty()).then(|| torn_tail(0, damage));
                return Ok(LastSegment::Incomplete { number, cut });
            }
        };

        let BatchScanSummary {
            snapshot_bytes,
            mut marked,
            end,
            damage,
        } = self.replay_batches(number, start, &bytes)?;
        marked = marked.max(synced);
        let damage = damage_after_batches(&bytes, end, synced, damage);

        // Damage before the highest mark is corruption. That mark can be in a batch after the damage.
        if let Some(DamageAt { offset, damage }) = damage {
            marked = marked.max(highest_mark(start.seed, &bytes, end));
            if end < marked {
                return Err(self.damage_error(number, offset, damage, Evidence::Synced(marked as u64)));
            }
        }

        let cut = damage.map(|DamageAt { damage, .. }| torn_tail(end, damage));
        Ok(LastSegment::Valid(ValidSegment {
            number,
            bytes,
            start: start.offset,
            snapshot_bytes,
            marked,
            end,
            cut,
        }))
    }

    /// Returns proof that the damaged header of the last segment had been synced, or `None` if there is none.
    ///
    /// `synced` is the segment's synced length according to the file `newest-segment`.
    fn evidence_of_synced_header(
        &self,
        number: SegmentNumber,
        file_bytes: usize,
        synced: usize,
        identity: Identity,
    ) -> Option<Evidence> {
        // Older segments are removed only after this header is synced.
        if self.follows_removed_segments(number) {
            return Some(Evidence::First);
        }

        // A header is synced before anything is written after it.
        let header_bytes = self.next_header(number, identity).encode().len();
        if file_bytes > header_bytes {
            return Some(Evidence::Header);
        }

        (synced > 0).then_some(Evidence::Synced(synced as u64))
    }

    /// Reads the header of a segment, which must match the earlier segments, and adds the segment
    /// to the state.
    ///
    /// Damage is the inner error, because the caller decides if it is corruption or an interrupted write.
    fn read_header_and_begin_segment(
        &mut self,
        number: SegmentNumber,
        bytes: &[u8],
        identity: Identity,
    ) -> Result<Result<BatchesStart, Damage>, OpenError> {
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
                return Err(self.inconsistency_error(number, 0, Inconsistency::Payload));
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

        // If older segments were removed, this header is the only source of their state.
        if self.follows_removed_segments(number) && header.number == number {
            self.state.summary = header.summary.clone();
        } else if header != self.next_header(number, identity) {
            return Err(self.inconsistency_error(number, 0, Inconsistency::Header));
        }
        self.state.begin_segment(number);
        Ok(Ok(BatchesStart {
            seed: header.seed(),
            offset: start,
        }))
    }

    /// Applies the batches of a segment, up to its end or the first damaged batch.
    fn replay_batches(
        &mut self,
        number: SegmentNumber,
        start: BatchesStart,
        bytes: &[u8],
    ) -> Result<BatchScanSummary, OpenError> {
        let mut batches = BatchScanSummary {
            snapshot_bytes: 0,
            marked: 0,
            end: start.offset,
            damage: None,
        };
        while batches.end < bytes.len() {
            let batch = match read_batch(start.seed, bytes, batches.end) {
                Ok(batch) => batch,
                Err(WalBatchReadError::Damage(offset, damage)) => {
                    batches.damage = Some(DamageAt { offset, damage });
                    break;
                }
                Err(WalBatchReadError::Inconsistency(offset, reason)) => {
                    return Err(self.inconsistency_error(number, offset, reason));
                }
            };

            let mut changes = batch.changes.into_iter().peekable();
            while let Some((offset, change)) = changes.next() {
                // A record ends where the next one starts, and the last one ends with the batch.
                let end = changes.peek().map_or(batch.end, |(next_offset, _)| *next_offset);
                if let WalChange::Snapshot(snapshot_ref) = &change {
                    batches.snapshot_bytes = batches
                        .snapshot_bytes
                        .saturating_add(snapshot_weight(snapshot_ref));
                }
                self.apply_change(change, number, offset as u64..end as u64)
                    .map_err(|reason| self.inconsistency_error(number, offset, reason))?;
            }
            batches.marked = batches.marked.max(batch.synced);
            batches.end = batch.end;
        }
        Ok(batches)
    }

    /// Applies one record to the state and the entries. `bytes` is the record's range in its segment.
    fn apply_change(
        &mut self,
        change: WalChange,
        segment: SegmentNumber,
        bytes: Range<u64>,
    ) -> Result<(), Inconsistency> {
        let index_before_entries = self.state.index_before_stored_entries();
        match change {
            WalChange::Metadata(metadata) => self.state.summary.metadata = metadata,
            WalChange::Snapshot(snapshot_ref) => self.state.replace_snapshot(snapshot_ref)?,
            WalChange::Compact(through) => match self.state.compact(through)? {
                CompactionRemainder::Rest => {
                    let new_index_before_entries = self.state.index_before_stored_entries();
                    let compacted_count = count_entries(index_before_entries, new_index_before_entries);
                    // The list is empty if the scan does not keep entries.
                    self.entries.drain(..compacted_count.min(self.entries.len()));
                }
                CompactionRemainder::Nothing => self.entries.clear(),
            },
            WalChange::Truncate(from) => {
                self.state.truncate(from)?;
                self.entries
                    .truncate(count_entries(index_before_entries, from.previous()));
            }
            WalChange::Append(first, entries) => {
                self.state.summary.append(first, &entries)?;
                if !entries.is_empty() {
                    let last = self.state.summary.last().index;
                    self.state.locations.add(segment, bytes, first, last);
                }
                if self.scope == ScanScope::Everything {
                    self.entries.extend(entries);
                }
            }
        }
        Ok(())
    }

    fn damage_error(
        &self,
        number: SegmentNumber,
        offset: usize,
        damage: Damage,
        evidence: Evidence,
    ) -> OpenError {
        OpenError::Damaged {
            file: number.file_name(),
            offset: offset as u64,
            index: self.state.summary.last().index,
            damage,
            evidence,
        }
    }

    fn inconsistency_error(&self, number: SegmentNumber, offset: usize, reason: Inconsistency) -> OpenError {
        OpenError::Inconsistent {
            file: number.file_name(),
            offset: offset as u64,
            index: self.state.summary.last().index,
            reason,
        }
    }
}

/// Reads the batch at offset `start` of a segment. `bytes` is the whole segment.
pub(super) fn read_batch(
    seed: ChecksumSeed,
    bytes: &[u8],
    start: usize,
) -> Result<CompleteBatch, WalBatchReadError> {
    let header_record =
        record::read(seed, bytes, start).map_err(|damage| WalBatchReadError::Damage(start, damage))?;
    let header = header_record
        .decode_batch_header(start)
        .map_err(|reason| WalBatchReadError::Inconsistency(start, reason))?;

    // Cut the segment at the end of the batch, so that no record can reach past it.
    let batch_end = usize::try_from(header.bytes)
        .ok()
        .and_then(|records_bytes| header_record.end.checked_add(records_bytes));
    let bytes = batch_end
        .and_then(|end| bytes.get(..end))
        .ok_or(WalBatchReadError::Damage(start, Damage::Incomplete))?;

    let mut offset = header_record.end;
    let mut changes = Vec::new();
    while offset < bytes.len() {
        let record =
            record::read(seed, bytes, offset).map_err(|damage| WalBatchReadError::Damage(offset, damage))?;
        let change = record
            .decode_change()
            .map_err(|reason| WalBatchReadError::Inconsistency(offset, reason))?;
        changes.push((offset, change));
        offset = record.end;
    }

    let synced = usize::try_from(header.synced).unwrap_or(usize::MAX);
    Ok(CompleteBatch {
        synced,
        changes,
        end: bytes.len(),
    })
}

/// Returns the highest mark in any batch header from offset `from` on, or 0 if none can be found.
fn highest_mark(seed: ChecksumSeed, bytes: &[u8], from: usize) -> usize {
    let offsets = (from..bytes.len()).step_by(record::ALIGNMENT);
    let headers = offsets.filter_map(|offset| record::batch_header_at(seed, bytes, offset));
    headers
        .map(|header| usize::try_from(header.synced).unwrap_or(usize::MAX))
        .max()
        .unwrap_or(0)
}

/// Returns the damage after the complete batches of the last segment, which end at offset `end`.
///
/// `read_failure` is what stopped the reading of batches, if anything did. `synced` is the length that the
/// segment is known to have synced.
fn damage_after_batches(
    segment: &[u8],
    end: usize,
    synced: usize,
    read_failure: Option<DamageAt>,
) -> Option<DamageAt> {
    let rest = &segment[end..];
    if read_failure.is_some() && !is_preallocated(rest) {
        return read_failure;
    }

    // Nothing but zeros follows. That is damage only if synced batches are missing.
    if end >= synced {
        return None;
    }
    let damage = if rest.is_empty() {
        Damage::Incomplete
    } else {
        Damage::Blank
    };
    Some(DamageAt { offset: end, damage })
}

/// True if the bytes are preallocated space: zeros up to the end.
fn is_preallocated(rest: &[u8]) -> bool {
    rest.iter().all(|byte| *byte == 0)
}

/// Returns the number of entries after index `after`, up to `through`.
fn count_entries(after: LogIndex, through: LogIndex) -> usize {
    usize::try_from(through.since(after)).unwrap_or(usize::MAX)
}

/// Returns the last unbroken sequence of segments. Segments before a gap are left over from a
/// removal that a power failure partly undid. If they are still needed,
/// [`WalScan::check_no_segment_is_missing`] reports it.
pub(super) fn list_last_contiguous_segments(disk: &impl Disk) -> Result<Vec<SegmentNumber>, OpenError> {
    let names = disk.list().map_err(|source| OpenError::Disk {
        file: ".".into(),
        source,
    })?;
    let mut numbers: Vec<_> = names
        .iter()
        .filter_map(|name| SegmentNumber::from_file_name(name))
        .collect();
    numbers.sort_unstable();
    let last_gap = numbers.windows(2).rposition(|pair| pair[0].next() != pair[1]);
    numbers.drain(..last_gap.map_or(0, |before_gap| before_gap + 1));

    // A snapshot file without any segment means that the log is lost, not new.
    let is_finished_snapshot = |name: &String| {
        matches!(
            SnapshotFileKind::from_file_name(name),
            Some(SnapshotFileKind::Whole(_))
        )
    };
    if numbers.is_empty() && names.iter().any(is_finished_snapshot) {
        return Err(OpenError::Missing {
            file: SegmentNumber::FIRST.file_name(),
        });
    }
    Ok(numbers)
}

/// Returns how many bytes of the last segment are known to be synced, according to the [mark](SyncMark)
/// file. Returns an error if that file names a segment that is newer than `last`.
fn synced_bytes_of_last_segment(disk: &impl Disk, last: Option<&SegmentNumber>) -> Result<usize, OpenError> {
    let mark = SyncMark::read(disk).map_err(|source| OpenError::Disk {
        file: ".".into(),
        source,
    })?;
    match mark {
        Some(mark) if last.is_none_or(|last| *last < mark.segment) => Err(OpenError::NewestMissing {
            file: mark.segment.file_name(),
        }),
        Some(mark) if last == Some(&mark.segment) => Ok(usize::try_from(mark.synced).unwrap_or(usize::MAX)),
        // There is no mark, or it is about an older segment.
        Some(_) | None => Ok(0),
    }
}

pub(super) fn read_segment_file(disk: &impl Disk, number: SegmentNumber) -> Result<Vec<u8>, OpenError> {
    let file = number.file_name();
    disk.read(&file)
        .map_err(|source| OpenError::Disk { file, source })
}
