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
use super::payload::{read_configuration, whole, write_configuration};

const MAGIC: [u8; 8] = *b"raftsnap";

/// Version of the format.
const VERSION: u32 = 1;

const CHECKSUM: usize = 12;
const NUMBERS: usize = 16;
const FRONT_BYTES: usize = NUMBERS + 6 * 8;

/// Length in bytes of the record payload that names a snapshot.
const NAMING_BYTES: usize = 36;

/// Sequence number of a snapshot in its log, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct SnapshotNumber(u64);

impl SnapshotNumber {
    /// Returns the number after the current snapshot and after the last file that was begun on
    /// another thread. Returns `None` past the largest number. A leftover file with the new number
    /// is replaced.
    pub(super) fn after(current: Option<&SnapshotFileRef>, begun: Option<Self>) -> Option<Self> {
        let current = current.map(|named| named.number);
        let last = current.max(begun).map_or(0, |number| number.0);
        last.checked_add(1).map(Self)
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
    pub(super) fn of_file(name: &str) -> Option<Self> {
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

    /// Reads a reference from the front.
    pub(super) fn read(bytes: &mut &[u8]) -> Option<Self> {
        let (naming, rest) = bytes.split_first_chunk::<NAMING_BYTES>()?;
        *bytes = rest;
        Some(Self {
            number: SnapshotNumber(u64_at(naming, 0)),
            last: LogPosition::new(LogIndex::new(u64_at(naming, 8)), Term::new(u64_at(naming, 16))),
            bytes: u64_at(naming, 24),
            checksum: u32_at(naming, 32),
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
        FRONT_BYTES + self.configuration.len()
    }

    /// Encodes the front of a file with `data_bytes` bytes of data. The checksum is zero.
    fn encode(&self, data_bytes: u64) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        bytes.extend(VERSION.to_le_bytes());
        bytes.extend([0; 4]);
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
    fn named(&self, data_bytes: u64, data_checksum: u32) -> SnapshotFileRef {
        let front = checksum(&self.encode(data_bytes));
        let length = usize::try_from(data_bytes).unwrap_or(usize::MAX);
        SnapshotFileRef {
            number: self.number,
            last: self.last,
            bytes: self.len() as u64 + data_bytes,
            checksum: crc32c::crc32c_combine(front, data_checksum, length),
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
    first: Vec<u8>,
    /// Data after the first part that is not written yet.
    pending: Vec<u8>,
    data_bytes: u64,
    data_checksum: u32,
    unsynced: u64,
}

impl SnapshotFileWriter {
    pub(super) fn create(disk: &mut impl Disk, header: SnapshotHeader) -> io::Result<Self> {
        disk.create(&header.number.temporary_name())?;
        Ok(Self {
            header,
            first: Vec::new(),
            pending: Vec::new(),
            data_bytes: 0,
            data_checksum: 0,
            unsynced: 0,
        })
    }

    pub(super) fn write(&mut self, disk: &mut impl Disk, mut data: &[u8]) -> io::Result<()> {
        self.data_checksum = crc32c::crc32c_append(self.data_checksum, data);
        self.data_bytes += data.len() as u64;
        while !data.is_empty() {
            let is_first = self.first.len() < PART_BYTES;
            let part = if is_first {
                &mut self.first
            } else {
                &mut self.pending
            };
            let (fitting, rest) = data.split_at(data.len().min(PART_BYTES - part.len()));
            part.extend_from_slice(fitting);
            data = rest;
            if self.pending.len() == PART_BYTES {
                self.write_pending(disk, self.data_bytes - data.len() as u64)?;
            }
        }
        Ok(())
    }

    /// Writes the pending part. `end` is its end in the data.
    fn write_pending(&mut self, disk: &mut impl Disk, end: u64) -> io::Result<()> {
        if self.pending.is_empty() {
            return Ok(());
        }
        let file = self.header.number.temporary_name();
        let start = self.header.len() as u64 + end - self.pending.len() as u64;
        disk.write_at(&file, start, &self.pending)?;
        self.unsynced += self.pending.len() as u64;
        self.pending.clear();
        if self.unsynced >= SYNC_BYTES {
            self.unsynced = 0;
            disk.sync_now(&file)?;
        }
        Ok(())
    }

    /// Makes the file durable under its final name. Returns the reference for the log, and the
    /// position of the data in the file.
    pub(super) fn finish(mut self, disk: &mut impl Disk) -> io::Result<(SnapshotFileRef, Range<u64>)> {
        self.write_pending(disk, self.data_bytes)?;
        let named = self.header.named(self.data_bytes, self.data_checksum);
        let mut bytes = self.header.encode(self.data_bytes);
        bytes[CHECKSUM..NUMBERS].copy_from_slice(&named.checksum.to_le_bytes());
        bytes.append(&mut self.first);
        let (temporary, file) = (named.number.temporary_name(), named.number.file_name());
        disk.write_at(&temporary, 0, &bytes)?;
        disk.sync_now(&temporary)?;
        disk.rename(&temporary, &file)?;
        disk.sync_directory()?;
        Ok((named, self.header.len() as u64..named.bytes))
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
        let (named, range) = writer.finish(&mut self.disk)?;
        let file = named.number.file_name();
        let (opened, checksum) = OpenedSnapshot::open(&self.disk, &file)?;
        if checksum != named.checksum {
            return Err(io::Error::new(
                ErrorKind::InvalidData,
                format!("{file}: damaged while it was written; check the disk"),
            ));
        }
        opened.into_data(&named, range)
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
                let named = header.named(data.len() as u64, crc32c::crc32c(data));
                Self::Memory(named, header, data)
            }
        }
    }

    pub(super) fn named(&self) -> SnapshotFileRef {
        match self {
            Self::Stored(named) | Self::Memory(named, ..) => *named,
        }
    }

    /// Makes the file durable, if it is not yet.
    pub(super) fn write_file(self, disk: &mut impl Disk) -> Result<(), WalError> {
        let Self::Memory(named, header, data) = self else {
            return Ok(());
        };
        let written = SnapshotFileWriter::create(disk, header).and_then(|mut writer| {
            writer.write(disk, data)?;
            writer.finish(disk)
        });
        let file = named.number.file_name();
        written
            .map(drop)
            .map_err(|source| WalError::Disk { file, source })
    }
}

/// Reads the snapshot that the log names. If the disk can read parts of files, the data stays in
/// the file.
pub(super) fn read(
    disk: &impl Disk,
    named: &SnapshotFileRef,
    identity: Identity,
) -> Result<Snapshot, OpenError> {
    let file = named.number.file_name();
    let failed = |source: io::Error| match source.kind() {
        ErrorKind::NotFound => OpenError::SnapshotMissing {
            file: file.clone(),
            last: named.last,
        },
        _ => OpenError::Disk {
            file: file.clone(),
            source,
        },
    };
    let (opened, checksum) = OpenedSnapshot::open(disk, &file).map_err(failed)?;
    let damaged = |(offset, damage)| OpenError::SnapshotDamaged {
        file: file.clone(),
        offset,
        last: named.last,
        damage,
    };
    let (found, expected) = (opened.len().map_err(failed)?, named.bytes);
    if found != expected || found < FRONT_BYTES as u64 {
        let damage = SnapshotDamage::Length { found, expected };
        return Err(damaged((found.min(expected), damage)));
    }
    let front = opened.read(0..FRONT_BYTES as u64).map_err(failed)?;
    check_whole(&front, checksum, named).map_err(damaged)?;
    let version = u32_at(&front, 8);
    if version != VERSION {
        return Err(OpenError::Version {
            file,
            found: version,
            supported: VERSION,
        });
    }
    let number = |place: usize| u64_at(&front, NUMBERS + 8 * place);
    let owner = Identity {
        cluster: ClusterId::new(number(0)),
        node: NodeId::new(number(1)),
    };
    if owner != identity {
        return Err(OpenError::Foreign {
            file,
            found: owner,
            expected: identity,
        });
    }
    let data = find_data(&front, named).map_err(damaged)?;
    let configuration = opened.read(FRONT_BYTES as u64..data.start).map_err(failed)?;
    let configuration = whole(&configuration, read_configuration);
    let unreadable = || damaged((FRONT_BYTES as u64, SnapshotDamage::Unreadable));
    Ok(Snapshot {
        last: named.last,
        configuration: Arc::new(configuration.ok_or_else(unreadable)?),
        data: opened.into_data(named, data).map_err(failed)?,
    })
}

/// A snapshot file that is open for reading: in parts, or completely if the disk can't read parts.
enum OpenedSnapshot {
    Parts(Arc<dyn ReadAt>),
    Whole(Bytes),
}

impl OpenedSnapshot {
    /// Also returns the checksum of all bytes except the checksum itself.
    fn open(disk: &impl Disk, name: &str) -> io::Result<(Self, u32)> {
        let mut sum = 0;
        let mut add = |offset, bytes: &[u8]| {
            let is_front = offset == 0 && bytes.len() >= NUMBERS;
            sum = if is_front {
                checksum(bytes)
            } else {
                crc32c::crc32c_append(sum, bytes)
            };
        };
        let opened = if let Some(file) = disk.open(name)? {
            Self::Parts(Arc::new(RereadVerifiedFile::new(name, file, add)?))
        } else {
            let bytes = disk.read(name)?;
            add(0, &bytes);
            Self::Whole(bytes.into())
        };
        Ok((opened, sum))
    }

    fn len(&self) -> io::Result<u64> {
        match self {
            Self::Parts(file) => file.len(),
            Self::Whole(bytes) => Ok(bytes.len() as u64),
        }
    }

    fn read(&self, range: Range<u64>) -> io::Result<Bytes> {
        let place = |offset| usize::try_from(offset).map_err(|_| ErrorKind::OutOfMemory);
        match self {
            Self::Parts(file) => {
                let mut bytes = vec![0; place(range.end - range.start)?];
                file.read_exact_at(range.start, &mut bytes)?;
                Ok(bytes.into())
            }
            Self::Whole(bytes) => Ok(bytes.slice(place(range.start)?..place(range.end)?)),
        }
    }

    /// Returns the data. `range` is its position in the file.
    fn into_data(self, named: &SnapshotFileRef, range: Range<u64>) -> io::Result<SnapshotData> {
        Ok(match self {
            Self::Parts(file) => SnapshotData::Stored(StoredSnapshot {
                number: named.number.0,
                file_bytes: named.bytes,
                checksum: named.checksum,
                range,
                file,
            }),
            Self::Whole(_) => self.read(range)?.into(),
        })
    }
}

/// Checks the checksum, and that the file is the one that the log names.
fn check_whole(front: &[u8], checksum: u32, named: &SnapshotFileRef) -> Result<(), (u64, SnapshotDamage)> {
    if front[..8] != MAGIC {
        return Err((0, SnapshotDamage::Magic));
    }
    let stated = u32_at(front, CHECKSUM);
    if stated != checksum {
        return Err((CHECKSUM as u64, SnapshotDamage::Checksum));
    }
    if stated != named.checksum {
        return Err((CHECKSUM as u64, SnapshotDamage::Another));
    }
    Ok(())
}

/// Returns the position of the data in the file.
fn find_data(front: &[u8], named: &SnapshotFileRef) -> Result<Range<u64>, (u64, SnapshotDamage)> {
    let number = |place: usize| u64_at(front, NUMBERS + 8 * place);
    let last = LogPosition::new(LogIndex::new(number(2)), Term::new(number(3)));
    if last != named.last {
        return Err((NUMBERS as u64 + 16, SnapshotDamage::Another));
    }
    let unreadable = |place: u64| (place, SnapshotDamage::Unreadable);
    let start = (FRONT_BYTES as u64).checked_add(number(4));
    let start = start.filter(|start| *start <= named.bytes);
    let start = start.ok_or(unreadable(NUMBERS as u64 + 32))?;
    if number(5) != named.bytes - start {
        return Err(unreadable(NUMBERS as u64 + 40));
    }
    Ok(start..named.bytes)
}

/// Returns the checksum of all bytes except the checksum itself.
fn checksum(bytes: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&bytes[..CHECKSUM]), &bytes[NUMBERS..])
}

impl fmt::Display for SnapshotNumber {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
