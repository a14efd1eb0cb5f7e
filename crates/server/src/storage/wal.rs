//! The write-ahead log: term, vote, entries and snapshots on a disk.
//!
//! Synced data survives every crash. When the log is opened, it cuts off an interrupted write, and
//! reports corruption of synced data as an error.
//!
//! # Segments
//!
//! The log is a sequence of files: `wal-0000000001.log`, `wal-0000000002.log` and so on. Each
//! begins with a header. The header holds a magic number, the version, cluster, node and segment
//! number, and the state after all earlier segments. That state includes everything except the
//! payloads of the entries.
//!
//! The log starts a new segment when the current one has reached [`WalOptions::segment_bytes`] or
//! names a snapshot. First it syncs the old segment, then it writes and syncs the new header. So
//! every segment except the last is complete. Before the old segment is closed, batches whose syncs
//! are still running are written again: one of those syncs may have failed without having
//! reported it yet.
//!
//! # Batches
//!
//! Each [`Write`] becomes one batch, with one write to the disk and one sync. A batch takes effect
//! completely or not at all. A truncation is a record too: the log never overwrites earlier
//! records. The header of each batch holds the **mark**: the offset up to which the segment was
//! synced when the batch was written.
//!
//! # Preallocated space
//!
//! If a file grows, a sync must also write its new length, which is slower. So a batch that does
//! not fit into the file can extend it with zeros, up to the next multiple of
//! [`WalOptions::room_bytes`]. Later batches overwrite the zeros. A record never begins with zeros,
//! so zeros up to the end of the last segment are always unused space. A closed segment is
//! truncated to the end of its last batch.
//!
//! A log with preallocated space favors speed over disk space in two more ways. It does not start and
//! sync a new segment after each small snapshot, but only when the snapshots of the segment add up to
//! [`WalOptions::segment_bytes`]. And it removes old files on another thread, if the disk allows that.
//!
//! # Snapshots
//!
//! Each snapshot is a file: `snapshot-0000000001.snap` and so on. [`begin`](Store::begin) writes it
//! under a temporary name, syncs it, renames it and syncs the directory. Then it writes the batch
//! whose record names the file, with length and checksum. So a named file always exists, and files
//! that no record names are ignored. A compaction is a record too, and removes nothing from the
//! disk by itself.
//!
//! If other threads can use the disk, a server writes the file on one of them
//! ([`begin_snapshot`](Store::begin_snapshot)). `begin` then only names the durable file. On other
//! disks, such as the simulated one, `begin` writes the file itself.
//!
//! Old files are removed only after a segment was closed and the header of the next one is durable.
//! From then on, a power failure can't bring back an older state. The log keeps the snapshot that
//! the header names, and all segments from the first one that still holds an entry of the log. The
//! others are removed, oldest first. If a power failure undoes a removal, recovery ignores the file
//! and removes it again.
//!
//! # Recovery
//!
//! Recovery reads the last unbroken sequence of segments. If older segments were removed, it starts
//! from the state in the first header. All entries before that header must have been compacted. The
//! snapshot named last must exist and be undamaged, because nothing else holds the compacted
//! entries.
//!
//! Unreadable bytes are either a torn tail or corruption. A torn tail is an unsynced write that a
//! power failure interrupted, so no acknowledged data is lost. Corruption is damage to synced data.
//! The damaged bytes do not show the difference, and neither do valid records after them, because
//! unsynced sectors reach the disk in any order. The marks do:
//!
//! - Damage before the highest mark in the segment, or in a closed segment, is corruption. The log
//!   refuses to open. The error names file, offset, index and reason.
//! - Other damage is cut off together with everything after it, and reported as a [`TornTail`].
//!
//! One case can't be distinguished: damage to the last batch, if no later mark covers it.
//!
//! The small file `newest-segment` names the newest segment, and how much of it was synced when the
//! log was last closed. If less than that is left, the log refuses to open.
//!
//! Recovery writes all data after the mark again, and syncs it. A sync alone is not enough: after a
//! failed sync, the operating system can treat pages as clean that never reached the disk. Such
//! data is readable now, but lost in the next power failure.

mod checked_file;
mod error;
mod header;
mod image;
mod integers;
mod listing;
mod locations;
pub(crate) mod lost;
mod mark;
mod outline;
mod payload;
mod record;
mod removal;
mod repair;
pub(crate) mod retention;
mod scan;
mod segment;
mod single_file;
mod snapshot_file;
mod state;
mod sync;
mod tag;

use std::fmt;
use std::io::{self, ErrorKind};

use raft_consensus::durable::{GroupSync, Metadata, SnapshotWriter, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{ClusterId, Configuration, Entries, LogIndex, LogPosition, NodeId, Snapshot};

#[doc(hidden)]
pub use self::error::LOST;
pub use self::error::{Damage, Evidence, Inconsistency, OpenError, OutOfPlace, SnapshotDamage, WalError};
use self::header::SegmentHeader;
pub use self::image::WalImage;
pub use self::listing::{ListedBatch, ListedRecord, Listing, Says};
pub(crate) use self::locations::StoredEntriesReader;
pub use self::lost::is_log_lost;
use self::mark::SyncMark;
use self::outline::WalStateSummary;
use self::record::ChecksumSeed;
use self::removal::BackgroundFileRemoval;
use self::repair::{repair, write_header};
pub use self::retention::is_log_file;
use self::scan::{ScanScope, WalScan};
pub use self::segment::SegmentNumber;
#[doc(hidden)]
pub use self::single_file::{LogFileKind, SegmentListing};
use self::snapshot_file::{
    BackgroundSnapshotWriter, SnapshotFileRef, SnapshotHeader, SnapshotNumber, SnapshotToRecord,
};
use self::state::WalBookkeeping;
pub use self::sync::WalSync;
#[doc(hidden)]
pub use self::tag::ClusterTag;
use crate::storage::space::DiskSpace;

/// Owner of a log. The log refuses files of another cluster or node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    /// ID of the cluster.
    pub cluster: ClusterId,
    /// ID of the node.
    pub node: NodeId,
}

impl fmt::Display for Identity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} of cluster {}", self.node, self.cluster)
    }
}

/// Options of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct WalOptions {
    /// Size in bytes at which the log starts a new segment. The last batch of a segment can exceed it.
    pub segment_bytes: u64,
    /// Step of preallocation, in bytes. Files are extended with zeros to a multiple of it, but not past
    /// `segment_bytes`. With 0, a file grows only as needed. On a nearly full disk, larger values
    /// make writes fail earlier.
    pub room_bytes: u64,
}

impl Default for WalOptions {
    /// Segments of 1 MiB, without preallocated space.
    fn default() -> Self {
        Self {
            segment_bytes: 1 << 20,
            room_bytes: 0,
        }
    }
}

/// Content of a log when it was opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// Term and vote.
    pub metadata: Metadata,
    /// The current snapshot, if any.
    pub snapshot: Option<Snapshot>,
    /// Position before the first entry: genesis, or the last compacted entry.
    pub base: LogPosition,
    /// All entries after `base`.
    pub entries: Entries,
    /// The torn tail that was cut off, if any.
    pub cut: Option<TornTail>,
}

/// Unsynced bytes at the end of a log that don't form a complete batch.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TornTail {
    /// Name of the segment file.
    pub file: String,
    /// Offset in bytes where the last complete batch ends.
    pub offset: u64,
    /// Number of bytes after `offset`.
    pub bytes: u64,
    /// Why these bytes can't be read.
    pub reason: Damage,
}

impl fmt::Display for TornTail {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file,
            offset,
            bytes,
            reason,
        } = self;
        write!(
            formatter,
            "{file}: removed {bytes} unsynced bytes from byte {offset} on: {reason}"
        )
    }
}

/// A write-ahead log on a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Wal<D> {
    disk: D,
    identity: Identity,
    options: WalOptions,
    position: SegmentWritePosition,
    target: TargetSegment,
    state: WalBookkeeping,
    /// The highest number of any snapshot so far. Numbers must not be reused, because another thread may
    /// still be removing the old file.
    highest_snapshot: Option<SnapshotNumber>,
    /// Snapshots begun on another thread that a later write can still name. Their files must not be removed.
    ///
    /// Their numbers can be lower than the current snapshot's, because a server can take its own snapshot
    /// while it receives the leader's.
    awaited_snapshots: Vec<AwaitedSnapshot>,
    removal: BackgroundFileRemoval,
    /// True after a failed write or sync. See [`WalError::Failed`].
    has_failed: bool,
}

/// A snapshot whose file was begun on another thread, and that no record names yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct AwaitedSnapshot {
    number: SnapshotNumber,
    /// Index of the last entry that the snapshot includes.
    last_index: LogIndex,
}

/// Writes `count` zeros at `offset`, in small pieces.
///
/// Linux can cache a long write as one large folio. Each later write to it and each sync then scan all
/// its blocks.
fn write_zeros(disk: &mut impl Disk, file: &str, offset: u64, count: usize) -> io::Result<()> {
    static PIECE: [u8; 32 << 10] = [0; _];
    for done in (0..count).step_by(PIECE.len()) {
        let length = PIECE.len().min(count - done);
        disk.write_at(file, offset + done as u64, &PIECE[..length])?;
    }
    Ok(())
}

/// Returns how many bytes a snapshot counts towards [`WalOptions::segment_bytes`].
///
/// The minimum limits the number of snapshot files per segment.
fn snapshot_weight(snapshot: &SnapshotFileRef) -> u64 {
    const LEAST_WEIGHT: u64 = 1 << 20;
    const GREATEST_WEIGHT: u64 = 1 << 40;
    snapshot.bytes.clamp(LEAST_WEIGHT, GREATEST_WEIGHT)
}

/// Properties of the current segment that every batch needs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct TargetSegment {
    file: String,
    seed: ChecksumSeed,
}

impl TargetSegment {
    fn new(identity: Identity, segment: SegmentNumber) -> Self {
        Self {
            file: segment.file_name(),
            seed: ChecksumSeed::new(identity, segment.number()),
        }
    }
}

/// Write position in the current segment. All offsets and lengths are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct SegmentWritePosition {
    segment: SegmentNumber,
    /// Offset of the first batch.
    start: u64,
    /// Offset of the next batch.
    end: u64,
    /// Length of the file. The bytes from `end` on are preallocated.
    file_bytes: u64,
    /// Offset up to which the segment is synced.
    synced: u64,
    /// The total [weight](snapshot_weight) of the snapshots that the segment names.
    snapshot_bytes: u64,
}

impl SegmentWritePosition {
    /// Returns the position in a new segment that holds only its durable header.
    fn new(segment: SegmentNumber, header_bytes: u64) -> Self {
        Self {
            segment,
            start: header_bytes,
            end: header_bytes,
            file_bytes: header_bytes,
            synced: header_bytes,
            snapshot_bytes: 0,
        }
    }
}

impl<D: Disk> Wal<D> {
    /// Opens the log on a disk, or creates it if there is none. All recovered data is durable.
    pub fn open(disk: D, identity: Identity, options: WalOptions) -> Result<(Self, Recovered), OpenError> {
        Self::open_with_scope(disk, identity, options, ScanScope::Everything)
    }

    /// Like [`open`](Self::open), but leaves the entries on the disk.
    /// [`open_entries_reader`](Self::open_entries_reader) reads them.
    pub(crate) fn open_without_entries(
        disk: D,
        identity: Identity,
        options: WalOptions,
    ) -> Result<(Self, Recovered), OpenError> {
        Self::open_with_scope(disk, identity, options, ScanScope::NoEntries)
    }

    fn open_with_scope(
        mut disk: D,
        identity: Identity,
        options: WalOptions,
        scope: ScanScope,
    ) -> Result<(Self, Recovered), OpenError> {
        let mut scan = WalScan::read(&disk, identity, scope)?;
        let position = repair(&mut disk, &mut scan, identity, options)?;
        let (state, recovered) = scan.into_recovered();
        Ok((
            Self::from_parts(disk, identity, options, position, state),
            recovered,
        ))
    }

    fn from_parts(
        disk: D,
        identity: Identity,
        options: WalOptions,
        position: SegmentWritePosition,
        state: WalBookkeeping,
    ) -> Self {
        Self {
            disk,
            identity,
            options,
            position,
            target: TargetSegment::new(identity, position.segment),
            highest_snapshot: state.summary.snapshot.map(|snapshot_ref| snapshot_ref.number),
            state,
            awaited_snapshots: Vec::new(),
            removal: BackgroundFileRemoval::default(),
            has_failed: false,
        }
    }

    /// Returns what [`open`](Self::open) would recover. Changes nothing.
    pub fn inspect(disk: &D, identity: Identity) -> Result<Recovered, OpenError> {
        let scan = WalScan::read(disk, identity, ScanScope::Everything)?;
        let (_, recovered) = scan.into_recovered();
        Ok(recovered)
    }

    /// True if the server of this log has neither voted nor acknowledged anything.
    pub(crate) fn is_unused(disk: &D, identity: Identity) -> Result<bool, OpenError> {
        let scan = WalScan::read(disk, identity, ScanScope::NoEntries)?;
        Ok(scan.state.summary == WalStateSummary::default())
    }

    /// True if the disk holds a segment file, readable or not.
    pub fn is_on(disk: &D) -> io::Result<bool> {
        let names = disk.list()?;
        Ok(names
            .iter()
            .any(|name| SegmentNumber::from_file_name(name).is_some()))
    }

    /// Returns the disk.
    pub fn disk(&self) -> &D {
        &self.disk
    }

    /// Returns the disk, for example to simulate faults or to settle syncs of other files. Do not
    /// change the files of the log: this would corrupt it.
    pub fn disk_mut(&mut self) -> &mut D {
        &mut self.disk
    }

    /// Closes the log when its server stops, and returns the disk. The log records how much is
    /// synced, so that later damage at its end is not mistaken for a torn tail. If this fails, the
    /// log is left as after a crash.
    pub fn close(mut self) -> D {
        if !self.has_failed {
            drop(self.sync_mark().write(&mut self.disk));
        }
        self.disk
    }

    fn sync_mark(&self) -> SyncMark {
        SyncMark {
            segment: self.position.segment,
            synced: self.position.synced,
        }
    }

    /// Returns the disk without a sync, as after a crash.
    pub fn into_disk(self) -> D {
        self.disk
    }

    /// Number of the current segment.
    pub fn segment(&self) -> SegmentNumber {
        self.position.segment
    }

    /// Offset of the next batch in the current segment, in bytes.
    pub fn end(&self) -> u64 {
        self.position.end
    }

    /// Offset up to which the current segment is known to be durable, in bytes.
    pub fn synced(&self) -> u64 {
        self.position.synced
    }

    /// Writes one batch to the current segment, or to a new one if that is full, and begins its sync.
    fn write_batch_and_begin_sync(&mut self, write: &Write) -> Result<WalSync<D::Sync>, WalError> {
        if self.is_segment_full() {
            self.start_next_segment()?;
        }

        let snapshot = match &write.snapshot {
            Some(snapshot) => Some(SnapshotToRecord::new(
                self.identity,
                self.next_snapshot_number()?,
                snapshot,
            )),
            None => None,
        };

        // The state rejects a write that does not continue the log, before its batch reaches the disk.
        let snapshot_ref = snapshot.as_ref().map(SnapshotToRecord::file_ref);
        self.apply_to_state(write, snapshot_ref)?;

        let batch = self.encode_and_index_batch(write, snapshot_ref.as_ref())?;
        let end = self.position.end + batch.len() as u64;
        let padding = self.bytes_to_preallocate(end);

        // The snapshot file must be durable before a record names it.
        if let Some(snapshot) = snapshot {
            snapshot.write_file(&mut self.disk)?;
        }
        let file = &self.target.file;
        let sync = self
            .disk
            .write_at(file, self.position.end, &batch)
            .and_then(|()| write_zeros(&mut self.disk, file, end, padding))
            .and_then(|()| self.disk.begin_sync(file));
        let sync = sync.map_err(|source| WalError::Disk {
            file: file.clone(),
            source,
        })?;

        self.position.file_bytes = self.position.file_bytes.max(end + padding as u64);
        self.position.end = end;
        self.position.snapshot_bytes += snapshot_ref.as_ref().map_or(0, snapshot_weight);
        Ok(WalSync::new(self.position.segment, self.position.end, sync))
    }

    /// Encodes a write as the next batch of the segment, and records where its entries will be stored.
    fn encode_and_index_batch(
        &mut self,
        write: &Write,
        snapshot_ref: Option<&SnapshotFileRef>,
    ) -> Result<Vec<u8>, WalError> {
        let position = self.position;
        let locations = &mut self.state.locations;
        record::encode_batch(
            self.target.seed,
            position.end,
            position.synced,
            write,
            snapshot_ref,
            |byte_range, entries| {
                locations.add(
                    position.segment,
                    byte_range,
                    entries.first_index(),
                    entries.last_index(),
                );
            },
        )
    }

    /// True if the log preallocates space, and so prefers speed to a small size on the disk.
    fn favors_speed(&self) -> bool {
        self.options.room_bytes > 0
    }

    /// Returns an error if a write has failed, or a sync that was [reported](Self::settle_or_fail).
    pub(crate) fn check_not_failed(&self) -> Result<(), WalError> {
        if self.has_failed {
            return Err(WalError::Failed);
        }
        Ok(())
    }

    /// Records the result of a sync. After a failure, the log refuses all writes: a later sync could succeed
    /// without the lost pages, and the mark would then cover them.
    pub(crate) fn settle_or_fail(
        &mut self,
        result: Result<WalSync<D::Synced>, WalError>,
    ) -> Result<(), WalError> {
        self.has_failed |= result.is_err();
        result.map(|synced| self.settle(synced))
    }

    /// Frees the files that a snapshot or a compaction has replaced, by starting a new segment.
    ///
    /// Does so only if the segment is full, or if the volume has no room to fill it. Otherwise the files stay
    /// until later writes fill the segment.
    pub(crate) fn roll_segment_if_full_or_disk_low(&mut self, space: DiskSpace) -> Result<(), WalError> {
        if !self.is_segment_full() && space.has_room_for(self.options.segment_bytes) {
            return Ok(());
        }
        self.roll_segment()
    }

    /// Starts a new segment, which frees the files that are no longer needed.
    pub(crate) fn roll_segment(&mut self) -> Result<(), WalError> {
        let result = self.start_next_segment();
        self.has_failed = result.is_err();
        result
    }

    /// True if the next batch must go into a new segment.
    fn is_segment_full(&self) -> bool {
        let SegmentWritePosition {
            start,
            end,
            snapshot_bytes,
            ..
        } = self.position;
        let has_batches = end > start;
        // The limit applies separately to the segment's file and to the snapshots that it names.
        let has_reached_limit = end.max(snapshot_bytes) >= self.options.segment_bytes;
        // Old files are removed only when a segment ends. A log that favors a small size on the disk
        // therefore ends its segment after every snapshot.
        let ends_at_snapshot = snapshot_bytes > 0 && !self.favors_speed();
        has_batches && (has_reached_limit || ends_at_snapshot)
    }

    /// Returns how many zeros to write after a batch that ends at offset `batch_end`.
    ///
    /// The zeros preallocate the file for later batches, whose syncs then need not write a new file length.
    fn bytes_to_preallocate(&self, batch_end: u64) -> usize {
        let preallocation_step = self.options.room_bytes;
        let batch_fits_in_file = batch_end <= self.position.file_bytes;
        if batch_fits_in_file || preallocation_step == 0 {
            return 0;
        }

        // Grow the file to the next multiple of the step, but not past the size limit of a segment.
        let next_multiple = batch_end
            .checked_next_multiple_of(preallocation_step)
            .unwrap_or(batch_end);
        let target_file_bytes = next_multiple.min(self.options.segment_bytes);

        // The batch itself can end past that limit. Then it gets no zeros.
        let zero_count = target_file_bytes.saturating_sub(batch_end);
        usize::try_from(zero_count).unwrap_or(0)
    }

    fn next_snapshot_number(&self) -> Result<SnapshotNumber, WalError> {
        SnapshotNumber::after(self.highest_snapshot).ok_or(WalError::TooLarge)
    }

    /// Validates a write and applies it to the state in memory. `snapshot_ref` is the file of its snapshot.
    fn apply_to_state(
        &mut self,
        write: &Write,
        snapshot_ref: Option<SnapshotFileRef>,
    ) -> Result<(), OutOfPlace> {
        let state = &mut self.state;
        if let Some(metadata) = write.metadata {
            state.summary.metadata = metadata;
        }
        if let Some(snapshot_ref) = snapshot_ref {
            state.replace_snapshot(snapshot_ref)?;
            self.highest_snapshot = self.highest_snapshot.max(Some(snapshot_ref.number));
            // Only snapshots that include more entries than this one can still be named by a later write.
            self.awaited_snapshots
                .retain(|awaited| awaited.last_index > snapshot_ref.last.index);
        }
        if let Some(through) = write.compact {
            state.compact(through)?;
        }
        if let Some(from) = write.truncate {
            state.truncate(from)?;
        }
        let append = &write.append;
        state.summary.append(append.first_index(), append.as_slice())
    }

    /// Closes the segment, starts the next, and removes files that are no longer needed.
    fn start_next_segment(&mut self) -> Result<(), WalError> {
        let header = SegmentHeader {
            identity: self.identity,
            number: self.position.segment.next(),
            previous_bytes: self.position.end,
            summary: self.state.summary.clone(),
        };
        let old_file = self.position.segment.file_name();
        self.trim_and_sync_segment(&old_file)
            .map_err(|source| WalError::Disk {
                file: old_file,
                source,
            })?;

        let file = header.number.file_name();
        let written = self
            .disk
            .create(&file)
            .and_then(|()| write_header(&mut self.disk, &header));
        let header_bytes = written.map_err(|source| WalError::Disk { file, source })?;
        self.position = SegmentWritePosition::new(header.number, header_bytes);

        // Name the new segment in the file `newest-segment`, so that recovery notices if it gets lost.
        self.sync_mark()
            .write(&mut self.disk)
            .map_err(|source| WalError::Disk {
                file: mark::FILE_NAME.to_owned(),
                source,
            })?;
        self.target = TargetSegment::new(self.identity, header.number);
        self.state.begin_segment(header.number);

        // The new header is durable, so a power failure can't bring back a state that needs the old files.
        self.remove_unneeded_files()
    }

    /// Removes the segments and snapshots that no recovery can need.
    fn remove_unneeded_files(&mut self) -> Result<(), WalError> {
        let disk_error = |(file, source)| WalError::Disk { file, source };
        let awaited: Vec<_> = self
            .awaited_snapshots
            .iter()
            .map(|awaited| awaited.number)
            .collect();
        let unneeded = self
            .state
            .release_unneeded_files(&self.disk, &awaited)
            .map_err(disk_error)?;

        if let Some(shared_disk) = self.disk.share()
            && self.favors_speed()
        {
            self.removal = BackgroundFileRemoval::start(shared_disk, unneeded);
        } else {
            retention::remove_files(&mut self.disk, unneeded).map_err(disk_error)?;
        }
        Ok(())
    }

    /// Truncates the segment to its last batch and makes it durable. Data that no finished sync
    /// covers is written again: a running sync may have failed, and another sync of the same pages
    /// would then succeed without writing them.
    fn trim_and_sync_segment(&mut self, file: &str) -> io::Result<()> {
        let SegmentWritePosition {
            synced,
            end,
            file_bytes,
            ..
        } = self.position;
        if end < file_bytes {
            self.disk.set_len(file, end)?;
        }

        if synced < end {
            let unsynced = self.read_file_range(file, synced, end)?;
            self.disk.write_at(file, synced, &unsynced)?;
        }
        self.disk.sync_now(file)
    }

    /// Reads the bytes `start..end` of a file.
    fn read_file_range(&self, file: &str, start: u64, end: u64) -> io::Result<Vec<u8>> {
        let from = usize::try_from(start).unwrap_or(usize::MAX);
        let to = usize::try_from(end).unwrap_or(usize::MAX);
        let mut bytes = vec![0; to - from];
        if let Some(opened) = self.disk.open(file)? {
            opened.read_exact_at(start, &mut bytes)?;
        } else {
            // This disk can read only whole files.
            let whole_file = self.disk.read(file)?;
            bytes.copy_from_slice(whole_file.get(from..to).ok_or(ErrorKind::UnexpectedEof)?);
        }
        Ok(bytes)
    }
}

/// One sync covers the whole file, and earlier segments were synced when they were closed.
impl<D: Disk> GroupSync for Wal<D> {}

impl<D: Disk> Store for Wal<D> {
    type Sync = WalSync<D::Sync>;
    type Synced = WalSync<D::Synced>;
    type Error = WalError;

    fn begin(&mut self, write: &Write) -> Result<Self::Sync, WalError> {
        self.check_not_failed()?;
        let result = self.write_batch_and_begin_sync(write);
        self.has_failed = result.is_err();
        result
    }

    fn begin_snapshot(
        &mut self,
        last: LogPosition,
        configuration: &Configuration,
    ) -> io::Result<Box<dyn SnapshotWriter>> {
        let Some(disk) = self.disk.share() else {
            // No other thread can use this disk. The data stays in memory until `begin` writes the file.
            return Ok(Box::new(Vec::new()));
        };

        let number = self.next_snapshot_number().map_err(io::Error::other)?;
        self.highest_snapshot = Some(number);
        self.awaited_snapshots.push(AwaitedSnapshot {
            number,
            last_index: last.index,
        });
        let header = SnapshotHeader::new(self.identity, number, last, configuration);
        Ok(Box::new(BackgroundSnapshotWriter::create(disk, header)?))
    }

    fn sync(sync: Self::Sync) -> Result<Self::Synced, WalError> {
        sync.run::<D>()
    }

    fn settle(&mut self, synced: Self::Synced) {
        let segment = synced.segment();
        let through = synced.through();
        self.disk.settle(synced.into_disk_sync());

        // Closed segments are completely durable already.
        if segment == self.position.segment {
            self.position.synced = self.position.synced.max(through);
        }
    }
}
