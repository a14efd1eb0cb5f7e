//! Snapshot files: layout, atomic writing, and reading.
//!
//! A file has this layout:
//!
//! - magic number (8 bytes)
//! - version (4 bytes)
//! - checksum of all other bytes (4 bytes)
//! - 8 bytes each: cluster, node, index and term of the last entry, length of the configuration,
//!   length of the data
//! - configuration
//! - data
//!
//! Integers are little-endian.
//!
//! A file is ignored until a record of the log names it, with its length and checksum. So a
//! leftover of a crash is never taken for the current snapshot, and a replaced or damaged file is
//! detected.

use std::fmt;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable;
use raft_consensus::types::disk::{Disk, ReadAt};
use raft_consensus::types::{
    ClusterId, Configuration, LogIndex, LogPosition, NodeId, Snapshot, SnapshotData, StoredSnapshot, Term,
};

use super::Identity;
use super::checked_file::RereadVerifiedFile;
use super::error::{OpenError, SnapshotDamage, WalError};
use super::integers::{u32_at, u64_at};
use super::payload::{decode_exact, read_configuration, write_configuration};

pub(super) const MAGIC: [u8; 8] = *b"raftsnap";

/// Version of the format.
const VERSION: u32 = 1;

const VERSION_OFFSET: usize = 8;
const CHECKSUM_OFFSET: usize = 12;
/// Offset of the first integer of 8 bytes.
const FIELDS_OFFSET: usize = 16;
const CLUSTER_OFFSET: usize = FIELDS_OFFSET;
const NODE_OFFSET: usize = 24;
const LAST_INDEX_OFFSET: usize = 32;
const LAST_TERM_OFFSET: usize = 40;
const CONFIGURATION_LENGTH_OFFSET: usize = 48;
const DATA_LENGTH_OFFSET: usize = 56;

/// Length of everything before the configuration.
const FIXED_HEADER_BYTES: usize = FIELDS_OFFSET + 6 * 8;

/// Length in bytes of the record payload that names a snapshot.
const FILE_REF_BYTES: usize = 36;

/// Sequence number of a snapshot in its log, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct SnapshotNumber(u64);

impl SnapshotNumber {
    /// Returns the number after `previous`, or the first one. Returns `None` past the largest number. A
    /// leftover file with the new number is replaced.
    pub(super) fn after(previous: Option<Self>) -> Option<Self> {
        previous.map_or(0, |number| number.0).checked_add(1).map(Self)
    }

    /// Returns the name of the finished file.
    pub(super) fn file_name(self) -> String {
        format!("snapshot-{:010}.snap", self.0)
    }

    /// Returns the name of the file while it is written.
    fn temporary_name(self) -> String {
        format!("snapshot-{:010}.tmp", self.0)
    }
}

/// Kind of a snapshot file, by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SnapshotFileKind {
    /// A finished file.
    Whole(SnapshotNumber),
    /// A file that was being written.
    Temporary(SnapshotNumber),
}

impl SnapshotFileKind {
    /// Parses a file name. Returns `None` if it is not the name of a snapshot file.
    pub(super) fn from_file_name(name: &str) -> Option<Self> {
        let (digits, extension) = name.strip_prefix("snapshot-")?.split_once('.')?;
        let number = SnapshotNumber(digits.parse().ok()?);
        match extension {
            "snap" if number.file_name() == name => Some(Self::Whole(number)),
            "tmp" if number.temporary_name() == name => Some(Self::Temporary(number)),
            _ => None,
        }
    }
}

/// Reference to a snapshot file in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct SnapshotFileRef {
    pub number: SnapshotNumber,
    /// Last entry that the snapshot includes.
    pub last: LogPosition,
    /// Length of the file in bytes.
    pub bytes: u64,
    /// Checksum in the file.
    pub checksum: u32,
}

impl SnapshotFileRef {
    /// True if the snapshot includes this entry.
    pub(super) fn includes(&self, entry: LogPosition) -> bool {
        entry.index < self.last.index || entry == self.last
    }

    /// Appends the encoded reference to `payload`.
    pub(super) fn write(&self, payload: &mut Vec<u8>) {
        let numbers = [
            self.number.0,
            self.last.index.number(),
            self.last.term.number(),
            self.bytes,
        ];
        for number in numbers {
            payload.extend(number.to_le_bytes());
        }
        payload.extend(self.checksum.to_le_bytes());
    }

    /// Reads a reference from the front of `bytes`, and advances past it.
    pub(super) fn read(bytes: &mut &[u8]) -> Option<Self> {
        let (encoded, rest) = bytes.split_first_chunk::<FILE_REF_BYTES>()?;
        *bytes = rest;
        Some(Self {
            number: SnapshotNumber(u64_at(encoded, 0)),
            last: LogPosition::new(LogIndex::new(u64_at(encoded, 8)), Term::new(u64_at(encoded, 16))),
            bytes: u64_at(encoded, 24),
            checksum: u32_at(encoded, 32),
        })
    }
}

/// Data is written in parts of this many bytes, so that at most one of them is in memory.
const PART_BYTES: usize = 1 << 20;

/// A long file is synced each time this many bytes were written. Otherwise a sync of the log could
/// have to wait until the device has written the whole file.
const SYNC_BYTES: u64 = 8 << 20;

/// The part of the file before the data.
#[derive(Clone, Debug)]
pub(super) struct SnapshotHeader {
    identity: Identity,
    number: SnapshotNumber,
    last: LogPosition,
    configuration: Vec<u8>,
}

impl SnapshotHeader {
    pub(super) fn new(
        identity: Identity,
        number: SnapshotNumber,
        last: LogPosition,
        configuration: &Configuration,
    ) -> Self {
        let mut bytes = Vec::new();
        write_configuration(&mut bytes, configuration);
        Self {
            identity,
            number,
            last,
            configuration: bytes,
        }
    }

    fn len(&self) -> usize {
        FIXED_HEADER_BYTES + self.configuration.len()
    }

    /// Encodes the header of a file with `data_bytes` bytes of data. The checksum is zero.
    fn encode(&self, data_bytes: u64) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        bytes.extend(VERSION.to_le_bytes());
        bytes.extend([0; FIELDS_OFFSET - CHECKSUM_OFFSET]);
        let numbers = [
            self.identity.cluster.number(),
            self.identity.node.number(),
            self.last.index.number(),
            self.last.term.number(),
            self.configuration.len() as u64,
            data_bytes,
        ];
        bytes.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
        bytes.extend(&self.configuration);
        bytes
    }

    /// Returns the reference to the file, if its data has this length and checksum.
    fn file_ref(&self, data_bytes: u64, data_checksum: u32) -> SnapshotFileRef {
        let header_checksum = file_checksum(&self.encode(data_bytes));
        let length = usize::try_from(data_bytes).unwrap_or(usize::MAX);
        SnapshotFileRef {
            number: self.number,
            last: self.last,
            bytes: self.len() as u64 + data_bytes,
            checksum: crc32c::crc32c_combine(header_checksum, data_checksum, length),
        }
    }
}

/// Writes a snapshot file in parts. The file gets its final name only when it is complete and
/// durable.
///
/// The first part is written last, because it contains the checksum and the length of the data.
#[derive(Debug)]
pub(super) struct SnapshotFileWriter {
    header: SnapshotHeader,
    /// The beginning of the data: up to one part.
    first_part: Vec<u8>,
    /// Data after the first part that is not written yet.
    pending_part: Vec<u8>,
    data_bytes: u64,
    data_checksum: u32,
    unsynced_bytes: u64,
}

impl SnapshotFileWriter {
    pub(super) fn create(disk: &mut impl Disk, header: SnapshotHeader) -> io::Result<Self> {
        disk.create(&header.number.temporary_name())?;
        Ok(Self {
            header,
            first_part: Vec::new(),
            pending_part: Vec::new(),
            data_bytes: 0,
            data_checksum: 0,
            unsynced_bytes: 0,
        })
    }

    /// Adds data to the snapshot. Each part except the first goes to the disk as soon as it is full.
    ///
    /// The first part waits for [`finish`](Self::finish), which writes it together with the header.
    pub(super) fn write(&mut self, disk: &mut impl Disk, mut data: &[u8]) -> io::Result<()> {
        self.data_checksum = crc32c::crc32c_append(self.data_checksum, data);
        self.data_bytes += data.len() as u64;
        while !data.is_empty() {
            let is_in_first_part = self.first_part.len() < PART_BYTES;
            let part = if is_in_first_part {
                &mut self.first_part
            } else {
                &mut self.pending_part
            };
            let (fitting, rest) = data.split_at(data.len().min(PART_BYTES - part.len()));
            part.extend_from_slice(fitting);
            data = rest;

            if self.pending_part.len() == PART_BYTES {
                // `data_bytes` already counts the rest of `data`, which comes after this part.
                let part_end = self.data_bytes - data.len() as u64;
                self.write_pending(disk, part_end)?;
            }
        }
        Ok(())
    }

    /// Writes the pending part. `end` is the offset in the snapshot's data where that part ends.
    fn write_pending(&mut self, disk: &mut impl Disk, end: u64) -> io::Result<()> {
        if self.pending_part.is_empty() {
            return Ok(());
        }
        let file = self.header.number.temporary_name();
        let start = self.header.len() as u64 + end - self.pending_part.len() as u64;
        disk.write_at(&file, start, &self.pending_part)?;
        self.unsynced_bytes += self.pending_part.len() as u64;
        self.pending_part.clear();

        if self.unsynced_bytes >= SYNC_BYTES {
            self.unsynced_bytes = 0;
            disk.sync_now(&file)?;
        }
        Ok(())
    }

    /// Makes the file durable under its final name. Returns the reference for the log, and the
    /// position of the data in the file.
    pub(super) fn finish(mut self, disk: &mut impl Disk) -> io::Result<(SnapshotFileRef, Range<u64>)> {
        self.write_pending(disk, self.data_bytes)?;

        // The header needs the length and the checksum of all data, so the file's beginning is written last.
        let snapshot_ref = self.header.file_ref(self.data_bytes, self.data_checksum);
        let mut bytes = self.header.encode(self.data_bytes);
        bytes[CHECKSUM_OFFSET..FIELDS_OFFSET].copy_from_slice(&snapshot_ref.checksum.to_le_bytes());
        bytes.append(&mut self.first_part);

        let temporary = snapshot_ref.number.temporary_name();
        let file = snapshot_ref.number.file_name();
        disk.write_at(&temporary, 0, &bytes)?;
        disk.sync_now(&temporary)?;
        disk.rename(&temporary, &file)?;
        disk.sync_directory()?;
        Ok((snapshot_ref, self.header.len() as u64..snapshot_ref.bytes))
    }
}

/// Writes a snapshot file on another thread than the log.
pub(super) struct BackgroundSnapshotWriter<D: Disk> {
    disk: D,
    /// `None` after `finish`.
    writer: Option<SnapshotFileWriter>,
}

impl<D: Disk> BackgroundSnapshotWriter<D> {
    pub(super) fn create(mut disk: D, header: SnapshotHeader) -> io::Result<Self> {
        let writer = Some(SnapshotFileWriter::create(&mut disk, header)?);
        Ok(Self { disk, writer })
    }
}

impl<D: Disk> durable::SnapshotWriter for BackgroundSnapshotWriter<D> {
    fn write(&mut self, data: &[u8]) -> io::Result<()> {
        match &mut self.writer {
            Some(writer) => writer.write(&mut self.disk, data),
            None => Err(ErrorKind::BrokenPipe.into()),
        }
    }

    fn finish(mut self: Box<Self>) -> io::Result<SnapshotData> {
        let writer = self.writer.take().ok_or(ErrorKind::BrokenPipe)?;
        let (snapshot_ref, range) = writer.finish(&mut self.disk)?;

        // Read the file back, and verify what the disk has stored.
        let file = snapshot_ref.number.file_name();
        let (opened, checksum) = OpenedSnapshot::open_and_compute_checksum(&self.disk, &file)?;
        if checksum != snapshot_ref.checksum {
            return Err(io::Error::new(
                ErrorKind::InvalidData,
                format!("{file}: damaged while it was written; check the disk"),
            ));
        }
        opened.into_data(&snapshot_ref, range)
    }
}

impl<D: Disk> Drop for BackgroundSnapshotWriter<D> {
    fn drop(&mut self) {
        if let Some(writer) = &self.writer {
            // If this fails, the file is removed when the log is opened again.
            drop(self.disk.remove(&writer.header.number.temporary_name()));
        }
    }
}

/// A snapshot that the next batch will name.
pub(super) enum SnapshotToRecord<'a> {
    /// The file is durable already.
    Stored(SnapshotFileRef),
    /// The file must be written first.
    Memory(SnapshotFileRef, SnapshotHeader, &'a Bytes),
}

impl<'a> SnapshotToRecord<'a> {
    pub(super) fn new(identity: Identity, number: SnapshotNumber, snapshot: &'a Snapshot) -> Self {
        match &snapshot.data {
            SnapshotData::Stored(stored) => Self::Stored(SnapshotFileRef {
                number: SnapshotNumber(stored.number),
                last: snapshot.last,
                bytes: stored.file_bytes,
                checksum: stored.checksum,
            }),
            SnapshotData::Memory(data) => {
                let header = SnapshotHeader::new(identity, number, snapshot.last, &snapshot.configuration);
                let snapshot_ref = header.file_ref(data.len() as u64, crc32c::crc32c(data));
                Self::Memory(snapshot_ref, header, data)
            }
        }
    }

    pub(super) fn file_ref(&self) -> SnapshotFileRef {
        match self {
            Self::Stored(snapshot_ref) | Self::Memory(snapshot_ref, ..) => *snapshot_ref,
        }
    }

    /// Makes the file durable, if it is not yet.
    pub(super) fn write_file(self, disk: &mut impl Disk) -> Result<(), WalError> {
        let Self::Memory(snapshot_ref, header, data) = self else {
            return Ok(());
        };

        let written = SnapshotFileWriter::create(disk, header).and_then(|mut writer| {
            writer.write(disk, data)?;
            writer.finish(disk)
        });
        let file = snapshot_ref.number.file_name();
        written
            .map(drop)
            .map_err(|source| WalError::Disk { file, source })
    }
}

/// Reads the snapshot that the log names. If the disk can read parts of files, the data stays in
/// the file.
pub(super) fn read(
    disk: &impl Disk,
    snapshot_ref: &SnapshotFileRef,
    identity: Identity,
) -> Result<Snapshot, OpenError> {
    let file = snapshot_ref.number.file_name();
    let io_error = |source: io::Error| match source.kind() {
        ErrorKind::NotFound => OpenError::SnapshotMissing {
            file: file.clone(),
            last: snapshot_ref.last,
        },
        _ => OpenError::Disk {
            file: file.clone(),
            source,
        },
    };

    let (opened, checksum) = OpenedSnapshot::open_and_compute_checksum(disk, &file).map_err(io_error)?;
    let damaged = |(offset, damage)| OpenError::SnapshotDamaged {
        file: file.clone(),
        offset,
        last: snapshot_ref.last,
        damage,
    };

    // Check that the file is undamaged before interpreting any field.
    let found = opened.len().map_err(io_error)?;
    let expected = snapshot_ref.bytes;
    if found != expected || found < FIXED_HEADER_BYTES as u64 {
        let damage = SnapshotDamage::Length { found, expected };
        return Err(damaged((found.min(expected), damage)));
    }
    let fixed_header = opened.read(0..FIXED_HEADER_BYTES as u64).map_err(io_error)?;
    verify_checksum(&fixed_header, checksum, snapshot_ref).map_err(damaged)?;

    check_version_and_owner(&fixed_header, &file, identity)?;

    // The configuration lies between the fixed header and the data.
    let data_range = find_data_range(&fixed_header, snapshot_ref).map_err(damaged)?;
    let configuration = opened
        .read(FIXED_HEADER_BYTES as u64..data_range.start)
        .map_err(io_error)?;
    let configuration = decode_exact(&configuration, read_configuration);
    let unreadable = || damaged((FIXED_HEADER_BYTES as u64, SnapshotDamage::Unreadable));
    Ok(Snapshot {
        last: snapshot_ref.last,
        configuration: Arc::new(configuration.ok_or_else(unreadable)?),
        data: opened.into_data(snapshot_ref, data_range).map_err(io_error)?,
    })
}

/// Checks that a snapshot file has this program's format, and belongs to the server `identity`.
fn check_version_and_owner(fixed_header: &[u8], file: &str, identity: Identity) -> Result<(), OpenError> {
    let version = u32_at(fixed_header, VERSION_OFFSET);
    if version != VERSION {
        return Err(OpenError::Version {
            file: file.to_owned(),
            found: version,
            supported: VERSION,
        });
    }

    let owner = Identity {
        cluster: ClusterId::new(u64_at(fixed_header, CLUSTER_OFFSET)),
        node: NodeId::new(u64_at(fixed_header, NODE_OFFSET)),
    };
    if owner != identity {
        return Err(OpenError::Foreign {
            file: file.to_owned(),
            found: owner,
            expected: identity,
        });
    }
    Ok(())
}

/// A snapshot file that is open for reading: in parts, or completely if the disk can't read parts.
enum OpenedSnapshot {
    Parts(Arc<dyn ReadAt>),
    Whole(Bytes),
}

impl OpenedSnapshot {
    /// Opens a file and reads it once. Returns it with its computed [checksum](file_checksum).
    fn open_and_compute_checksum(disk: &impl Disk, name: &str) -> io::Result<(Self, u32)> {
        let mut checksum = 0;
        let mut update_checksum = |offset, bytes: &[u8]| {
            // The first block holds the stored checksum, which the computation must skip.
            let contains_checksum_field = offset == 0 && bytes.len() >= FIELDS_OFFSET;
            checksum = if contains_checksum_field {
                file_checksum(bytes)
            } else {
                crc32c::crc32c_append(checksum, bytes)
            };
        };

        let opened = if let Some(file) = disk.open(name)? {
            Self::Parts(Arc::new(RereadVerifiedFile::scan_and_checksum_blocks(
                name,
                file,
                update_checksum,
            )?))
        } else {
            let bytes = disk.read(name)?;
            update_checksum(0, &bytes);
            Self::Whole(bytes.into())
        };
        Ok((opened, checksum))
    }

    fn len(&self) -> io::Result<u64> {
        match self {
            Self::Parts(file) => file.len(),
            Self::Whole(bytes) => Ok(bytes.len() as u64),
        }
    }

    fn read(&self, range: Range<u64>) -> io::Result<Bytes> {
        let to_usize = |offset| usize::try_from(offset).map_err(|_| ErrorKind::OutOfMemory);
        match self {
            Self::Parts(file) => {
                let mut bytes = vec![0; to_usize(range.end - range.start)?];
                file.read_exact_at(range.start, &mut bytes)?;
                Ok(bytes.into())
            }
            Self::Whole(bytes) => Ok(bytes.slice(to_usize(range.start)?..to_usize(range.end)?)),
        }
    }

    /// Returns the data. `range` is its position in the file.
    fn into_data(self, snapshot_ref: &SnapshotFileRef, range: Range<u64>) -> io::Result<SnapshotData> {
        Ok(match self {
            Self::Parts(file) => SnapshotData::Stored(StoredSnapshot {
                number: snapshot_ref.number.0,
                file_bytes: snapshot_ref.bytes,
                checksum: snapshot_ref.checksum,
                range,
                file,
            }),
            Self::Whole(_) => self.read(range)?.into(),
        })
    }
}

/// Checks the magic number and the checksum, and that the file is the one that the log names.
/// An error holds the offset of the invalid field.
fn verify_checksum(
    fixed_header: &[u8],
    checksum: u32,
    snapshot_ref: &SnapshotFileRef,
) -> Result<(), (u64, SnapshotDamage)> {
    if fixed_header[..MAGIC.len()] != MAGIC {
        return Err((0, SnapshotDamage::Magic));
    }
    let stated = u32_at(fixed_header, CHECKSUM_OFFSET);
    if stated != checksum {
        return Err((CHECKSUM_OFFSET as u64, SnapshotDamage::Checksum));
    }
    if stated != snapshot_ref.checksum {
        return Err((CHECKSUM_OFFSET as u64, SnapshotDamage::Another));
    }
    Ok(())
}

/// Returns the byte range of the data in the file. An error holds the offset of the invalid field.
fn find_data_range(
    fixed_header: &[u8],
    snapshot_ref: &SnapshotFileRef,
) -> Result<Range<u64>, (u64, SnapshotDamage)> {
    let last_index = LogIndex::new(u64_at(fixed_header, LAST_INDEX_OFFSET));
    let last_term = Term::new(u64_at(fixed_header, LAST_TERM_OFFSET));
    if LogPosition::new(last_index, last_term) != snapshot_ref.last {
        return Err((LAST_INDEX_OFFSET as u64, SnapshotDamage::Another));
    }

    // The data begins after the configuration, and must end exactly at the end of the file.
    let configuration_bytes = u64_at(fixed_header, CONFIGURATION_LENGTH_OFFSET);
    let start = match (FIXED_HEADER_BYTES as u64).checked_add(configuration_bytes) {
        Some(start) if start <= snapshot_ref.bytes => start,
        Some(_) | None => return Err((CONFIGURATION_LENGTH_OFFSET as u64, SnapshotDamage::Unreadable)),
    };
    if u64_at(fixed_header, DATA_LENGTH_OFFSET) != snapshot_ref.bytes - start {
        return Err((DATA_LENGTH_OFFSET as u64, SnapshotDamage::Unreadable));
    }
    Ok(start..snapshot_ref.bytes)
}

/// Returns the checksum of a file, or of its beginning. It skips the field that stores the checksum.
fn file_checksum(bytes: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&bytes[..CHECKSUM_OFFSET]), &bytes[FIELDS_OFFSET..])
}

impl fmt::Display for SnapshotNumber {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
