//! Reads one file of a log without the others, for people who want to look at it.

use super::header::{self, SegmentHeader, SegmentHeaderError};
use super::listing::{ListedBatch, list_batch};
use super::record::ChecksumSeed;
use super::scan::WalBatchReadError;
use super::segment::SegmentNumber;
use super::{Identity, is_log_file, snapshot_file};

/// The part of a log that a file is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFileKind {
    /// A segment, which has the records.
    Segment,
    /// A snapshot, or the mark that says how much is synced.
    Other,
}

impl LogFileKind {
    /// Number of bytes at the start of a file that [`detect`](Self::detect) needs.
    pub const PREFIX_BYTES: u64 = header::MAGIC.len() as u64;

    /// Recognises a file by its magic number. The name counts too, because that number can be damaged.
    pub fn detect(name: &str, prefix: &[u8]) -> Option<Self> {
        if prefix.starts_with(&header::MAGIC) || SegmentNumber::from_file_name(name).is_some() {
            Some(Self::Segment)
        } else if prefix.starts_with(&snapshot_file::MAGIC) || is_log_file(name) {
            Some(Self::Other)
        } else {
            None
        }
    }
}

/// The contents of a segment, up to its first damage.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentListing {
    /// The owner and the number of the segment. `None` if its header can't be read.
    pub header: Option<(Identity, SegmentNumber)>,
    /// The readable batches.
    pub batches: Vec<ListedBatch>,
    /// The offset of the first record that can't be read, and the reason.
    pub damage: Option<(u64, String)>,
}

impl SegmentListing {
    /// Lists a whole segment.
    pub fn from_bytes(bytes: &[u8]) -> Self {
        let mut listing = Self::default();
        listing.damage = listing.read_until_damage(bytes).err();
        listing
    }

    fn read_until_damage(&mut self, bytes: &[u8]) -> Result<(), (u64, String)> {
        let (header, mut offset) =
            SegmentHeader::decode(bytes).map_err(|error| (0, describe_header_error(error)))?;
        self.header = Some((header.identity, header.number));

        // A segment can end with preallocated zeros.
        let end = bytes
            .iter()
            .rposition(|byte| *byte != 0)
            .map_or(0, |last| last + 1);
        let seed = ChecksumSeed::new(header.identity, header.number.number());
        while offset < end {
            let batch = list_batch(seed, bytes, offset, header.number).map_err(|error| match error {
                WalBatchReadError::Damage(offset, damage) => (offset as u64, damage.to_string()),
                WalBatchReadError::Inconsistency(offset, reason) => (offset as u64, reason.to_string()),
            })?;
            offset = usize::try_from(batch.end()).unwrap_or(usize::MAX);
            self.batches.push(batch);
        }
        Ok(())
    }
}

fn describe_header_error(error: SegmentHeaderError) -> String {
    match error {
        SegmentHeaderError::Damaged(damage) => damage.to_string(),
        SegmentHeaderError::Version(version) => {
            format!(
                "the file has version {version}, but this program reads version {}",
                header::VERSION
            )
        }
        SegmentHeaderError::Invalid => "the header is invalid".to_owned(),
    }
}
