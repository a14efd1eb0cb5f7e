//! Snapshots (§7).

use std::fmt;
use std::hash::{Hash, Hasher};
use std::io::{self, Read};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::disk::ReadAt;
use super::{Configuration, LogPosition};

/// State after all log entries up to and including `last` were applied. It replaces these entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// Last entry that the snapshot covers (§7: last included index and term).
    pub last: LogPosition,
    /// Configuration in force at that entry.
    pub configuration: Arc<Configuration>,
    /// State of the state machine and the client sessions. The algorithm does not interpret it.
    pub data: SnapshotData,
}

/// Contents of a snapshot. Clones share them.
#[derive(Clone, Debug)]
pub enum SnapshotData {
    /// In memory.
    Memory(Bytes),
    /// In a file of the log store. Only the parts that are read are in memory.
    Stored(StoredSnapshot),
}

/// Snapshot data in a file that is durable under its own name.
#[derive(Clone)]
pub struct StoredSnapshot {
    /// Number in the file's name.
    pub number: u64,
    /// Length of the file in bytes.
    pub file_bytes: u64,
    /// Checksum of the file.
    pub checksum: u32,
    /// Position of the data in the file, in bytes.
    pub range: Range<u64>,
    /// The file, open for reading.
    pub file: Arc<dyn ReadAt>,
}

impl SnapshotData {
    /// Returns the length in bytes.
    pub fn len(&self) -> u64 {
        match self {
            Self::Memory(bytes) => bytes.len() as u64,
            Self::Stored(stored) => stored.range.end - stored.range.start,
        }
    }

    /// True if there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Reads the bytes in a range.
    ///
    /// # Errors
    ///
    /// Returns the error of the file, or `UnexpectedEof` if the range ends after the data.
    pub fn read(&self, range: Range<u64>) -> io::Result<Bytes> {
        if range.start > range.end || range.end > self.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let to_usize = |offset| usize::try_from(offset).map_err(|_| io::ErrorKind::OutOfMemory);
        match self {
            Self::Memory(bytes) => Ok(bytes.slice(to_usize(range.start)?..to_usize(range.end)?)),
            Self::Stored(stored) => {
                let mut bytes = vec![0; to_usize(range.end - range.start)?];
                let start = stored.range.start + range.start;
                stored.file.read_exact_at(start, &mut bytes)?;
                Ok(bytes.into())
            }
        }
    }

    /// Reads all bytes into memory.
    ///
    /// # Errors
    ///
    /// Returns the error of the file.
    pub fn read_all(&self) -> io::Result<Bytes> {
        self.read(0..self.len())
    }

    /// Returns a reader that starts at the beginning. It does not load the whole data into memory.
    pub fn reader(&self) -> SnapshotReader {
        SnapshotReader {
            data: self.clone(),
            offset: 0,
        }
    }
}

impl From<Bytes> for SnapshotData {
    fn from(bytes: Bytes) -> Self {
        Self::Memory(bytes)
    }
}

impl From<Vec<u8>> for SnapshotData {
    fn from(bytes: Vec<u8>) -> Self {
        Self::Memory(bytes.into())
    }
}

/// Equal if the bytes are equal. A file that can't be read is equal only to itself.
impl PartialEq for SnapshotData {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Memory(left), Self::Memory(right)) => left == right,
            (Self::Stored(left), Self::Stored(right))
                if Arc::ptr_eq(&left.file, &right.file) && left.range == right.range =>
            {
                true
            }
            (Self::Memory(_) | Self::Stored(_), _) => {
                if self.len() != other.len() {
                    return false;
                }
                matches!((self.read_all(), other.read_all()), (Ok(left), Ok(right)) if left == right)
            }
        }
    }
}

impl Eq for SnapshotData {}

impl PartialEq<[u8]> for SnapshotData {
    fn eq(&self, other: &[u8]) -> bool {
        match self {
            Self::Memory(bytes) => bytes == other,
            Self::Stored(_) => self.read_all().is_ok_and(|bytes| bytes == other),
        }
    }
}

impl Hash for SnapshotData {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Self::Memory(bytes) => bytes.hash(state),
            Self::Stored(_) => self.read_all().unwrap_or_default().hash(state),
        }
    }
}

impl fmt::Debug for StoredSnapshot {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "StoredSnapshot({}, {} bytes)",
            self.number, self.file_bytes
        )
    }
}

/// Reader for the contents of a snapshot.
#[derive(Debug)]
pub struct SnapshotReader {
    data: SnapshotData,
    offset: u64,
}

impl SnapshotReader {
    /// Returns the number of bytes that were not read yet.
    pub fn rest(&self) -> u64 {
        self.data.len() - self.offset
    }
}

impl Read for SnapshotReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let remaining = usize::try_from(self.rest()).unwrap_or(usize::MAX);
        let count = buffer.len().min(remaining);
        let buffer = &mut buffer[..count];
        match &self.data {
            SnapshotData::Memory(bytes) => {
                let start = usize::try_from(self.offset).map_err(|_| io::ErrorKind::OutOfMemory)?;
                buffer.copy_from_slice(&bytes[start..start + count]);
            }
            SnapshotData::Stored(stored) => {
                stored
                    .file
                    .read_exact_at(stored.range.start + self.offset, buffer)?;
            }
        }
        self.offset += count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A file that contains only zeros.
    struct Zeros;

    impl ReadAt for Zeros {
        fn len(&self) -> io::Result<u64> {
            Ok(8)
        }

        fn read_exact_at(&self, _offset: u64, buffer: &mut [u8]) -> io::Result<()> {
            buffer.fill(0);
            Ok(())
        }
    }

    #[test]
    fn ranges_of_one_file_are_equal_only_if_their_bytes_are() {
        let file: Arc<dyn ReadAt> = Arc::new(Zeros);
        let stored = |range| {
            SnapshotData::Stored(StoredSnapshot {
                number: 1,
                file_bytes: 8,
                checksum: 0,
                range,
                file: Arc::clone(&file),
            })
        };

        assert_eq!(stored(0..2), stored(0..2));
        assert_eq!(stored(0..2), stored(4..6));
        assert_ne!(stored(0..1), stored(0..2));
    }
}
