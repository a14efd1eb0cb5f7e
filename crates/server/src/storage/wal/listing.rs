//! Lists the records of a log on a disk, for people to read.
//!
//! It does not decide if the log can be opened. Unreadable bytes at the end are reported as a torn
//! tail.

use raft_consensus::durable::Metadata;
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Entry, LogIndex, LogPosition};

use super::error::{Damage, OpenError};
use super::record::{self, ChecksumSeed, WalChange};
use super::scan::{WalBatchReadError, list_last_contiguous_segments, read_batch, read_segment_file};
use super::segment::SegmentNumber;
use super::{Identity, TornTail, Wal};
use crate::storage::wal::header::SegmentHeader;

/// The newest batches of a log, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// Number of batches that were left out of the oldest segment that was read.
    pub earlier: u64,
    /// The batches. Each comes from one write.
    pub batches: Vec<ListedBatch>,
    /// Unreadable bytes after the last batch, if any.
    pub torn: Option<TornTail>,
}

/// A batch: the records of one write, which take effect together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedBatch {
    /// The segment that holds it.
    pub segment: SegmentNumber,
    /// Offset in the segment, in bytes.
    pub offset: u64,
    /// Length in bytes, including the header.
    pub bytes: u64,
    /// The mark: the offset up to which the segment was synced when the batch was written.
    pub mark: u64,
    /// Checksum of the header.
    pub checksum: u32,
    /// The records in order.
    pub records: Vec<ListedRecord>,
}

impl ListedBatch {
    /// Returns the offset of the next batch, in bytes.
    pub fn end(&self) -> u64 {
        self.offset + self.bytes
    }
}

/// A record of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedRecord {
    /// Offset in the segment, in bytes.
    pub offset: u64,
    /// Checksum of the record.
    pub checksum: u32,
    /// Length in bytes.
    pub bytes: u64,
    /// Content of the record.
    pub says: Says,
}

/// Content of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Says {
    /// New term and vote.
    Ballot(Metadata),
    /// New current snapshot.
    Snapshot {
        /// Name of the snapshot file.
        file: String,
        /// Last entry that the snapshot includes.
        last: LogPosition,
        /// Length of the file in bytes.
        bytes: u64,
    },
    /// Drops the entries up to this one.
    Compact(LogPosition),
    /// Removes the entries from this index on.
    Truncate(LogIndex),
    /// Adds entries.
    Append {
        /// Index of the first entry.
        first: LogIndex,
        /// The entries.
        entries: Vec<Entry>,
    },
}

impl<D: Disk> Wal<D> {
    /// Lists up to `max_batches` of the newest batches. Changes nothing.
    pub fn list(disk: &D, identity: Identity, max_batches: usize) -> Result<Listing, OpenError> {
        let mut listing = Listing::default();
        let numbers = list_last_contiguous_segments(disk)?;
        for (position, number) in numbers.iter().enumerate().rev() {
            let remaining = max_batches.saturating_sub(listing.batches.len());
            if remaining == 0 {
                break;
            }

            let bytes = read_segment_file(disk, *number)?;
            let mut segment_listing = list_newest_batches_in_segment(&bytes, *number, identity, remaining);
            let is_last_segment = position + 1 == numbers.len();
            if is_last_segment {
                listing.torn = segment_listing.torn;
            }

            // Segments are read newest first, so this one's batches go in front.
            segment_listing.batches.append(&mut listing.batches);
            listing.batches = segment_listing.batches;
            listing.earlier = segment_listing.earlier;
        }
        Ok(listing)
    }
}

/// Lists up to `max_batches` of the newest batches in one segment. `bytes` is the whole segment.
fn list_newest_batches_in_segment(
    bytes: &[u8],
    number: SegmentNumber,
    identity: Identity,
    max_batches: usize,
) -> Listing {
    let torn_tail = |offset: usize, reason: Damage| TornTail {
        file: number.file_name(),
        offset: offset as u64,
        bytes: (bytes.len() - offset) as u64,
        reason,
    };
    let seed = ChecksumSeed::new(identity, number.number());
    let Ok((_, start)) = SegmentHeader::decode(bytes) else {
        return Listing {
            torn: (!bytes.is_empty()).then(|| torn_tail(0, Damage::Checksum)),
            ..Listing::default()
        };
    };

    // Find all batches by their headers, but decode only the newest ones.
    let (offsets, mut end) = batch_offsets(seed, bytes, start);
    let skipped_count = offsets.len().saturating_sub(max_batches);
    let mut listing = Listing {
        earlier: skipped_count as u64,
        ..Listing::default()
    };
    for offset in &offsets[skipped_count..] {
        let Ok(batch) = list_batch(seed, bytes, *offset, number) else {
            // Everything after a damaged batch is ignored.
            end = *offset;
            break;
        };
        listing.batches.push(batch);
    }

    // What follows the last readable batch is a torn tail, unless it is only preallocated zeros.
    let is_preallocated = bytes[end..].iter().all(|byte| *byte == 0);
    let damage = match read_batch(seed, bytes, end) {
        Err(WalBatchReadError::Damage(_, damage)) => damage,
        Ok(_) | Err(WalBatchReadError::Inconsistency(..)) => Damage::Incomplete,
    };
    listing.torn = (!is_preallocated).then(|| torn_tail(end, damage));
    listing
}

/// Returns the offsets of the batches according to their headers, and the end of the last complete
/// one.
fn batch_offsets(seed: ChecksumSeed, bytes: &[u8], start: usize) -> (Vec<usize>, usize) {
    let mut offsets = Vec::new();
    let mut offset = start;
    while let Some(header) = record::batch_header_at(seed, bytes, offset) {
        let batch_end = usize::try_from(header.bytes)
            .ok()
            .and_then(|length| length.checked_add(offset + record::BATCH_HEADER_BYTES))
            .filter(|end| *end <= bytes.len());
        let Some(end) = batch_end else { break };
        offsets.push(offset);
        offset = end;
    }
    (offsets, offset)
}

/// Lists the batch at `offset`.
pub(super) fn list_batch(
    seed: ChecksumSeed,
    bytes: &[u8],
    offset: usize,
    segment: SegmentNumber,
) -> Result<ListedBatch, WalBatchReadError> {
    let batch = read_batch(seed, bytes, offset)?;

    // Each record ends where the next one starts, and the last one ends with the batch.
    let later_starts = batch.changes.iter().skip(1).map(|(start, _)| *start);
    let ends: Vec<usize> = later_starts.chain([batch.end]).collect();

    let records = batch.changes.into_iter().zip(ends);
    let records = records.map(|((start, change), end)| ListedRecord {
        offset: start as u64,
        checksum: record::stored_checksum(bytes, start),
        bytes: (end - start) as u64,
        says: Says::from_change(change),
    });
    Ok(ListedBatch {
        segment,
        offset: offset as u64,
        bytes: (batch.end - offset) as u64,
        mark: batch.synced as u64,
        checksum: record::stored_checksum(bytes, offset),
        records: records.collect(),
    })
}

impl Says {
    fn from_change(change: WalChange) -> Self {
        match change {
            WalChange::Metadata(metadata) => Self::Ballot(metadata),
            WalChange::Snapshot(snapshot_ref) => Self::Snapshot {
                file: snapshot_ref.number.file_name(),
                last: snapshot_ref.last,
                bytes: snapshot_ref.bytes,
            },
            WalChange::Compact(through) => Self::Compact(through),
            WalChange::Truncate(from) => Self::Truncate(from),
            WalChange::Append(first, entries) => Self::Append { first, entries },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use raft_consensus::durable::{Store, Write};
    use raft_consensus::types::{ClusterId, Entries, NodeId, Snapshot, Term, WriteSequence};

    use super::*;
    use crate::storage::simulated::SimulatedDisk;
    use crate::storage::wal::WalOptions;

    const IDENTITY: Identity = Identity {
        cluster: ClusterId::new(1),
        node: NodeId::new(2),
    };

    fn write(sequence: u64, first: u64, commands: &[&str]) -> Write {
        let entries = commands
            .iter()
            .map(|command| Entry::command(Term::new(3), command.as_bytes().to_vec().into()));
        Write {
            sequence: WriteSequence::new(sequence),
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append: Entries::new(LogIndex::new(first), entries.collect::<Vec<_>>()),
        }
    }

    fn says(listing: &Listing) -> Vec<Vec<Says>> {
        let of_batch = |batch: &ListedBatch| batch.records.iter().map(|record| record.says.clone()).collect();
        listing.batches.iter().map(of_batch).collect()
    }

    #[test]
    fn a_batch_whose_length_overflows_ends_the_list() {
        let seed = ChecksumSeed::new(IDENTITY, 1);
        let mut bytes = record::encode_batch(seed, 0, 0, &write(1, 1, &[]), None, |_, _| {}).unwrap();
        assert_eq!(
            batch_offsets(seed, &bytes, 0),
            (vec![0], record::BATCH_HEADER_BYTES)
        );

        // The length is the last field of the header, and the checksum is the first.
        bytes[record::BATCH_HEADER_BYTES - 8..].fill(0xff);
        let checksum = seed.checksum(0, &bytes[4..]);
        bytes[..4].copy_from_slice(&checksum.to_le_bytes());

        assert_eq!(batch_offsets(seed, &bytes, 0), (vec![], 0));
    }

    /// Checks content, order and offsets over several segments, and that a limited list holds the
    /// newest batches.
    #[test]
    fn all_batches_are_listed_in_order() {
        let disk = SimulatedDisk::new();
        let (mut wal, _) = Wal::open(disk, IDENTITY, WalOptions::default()).unwrap();
        let ballot = Metadata {
            term: Term::new(3),
            vote: Some(NodeId::new(2)),
        };
        let last = LogPosition::new(LogIndex::new(2), Term::new(3));
        let writes = [
            Write {
                metadata: Some(ballot),
                ..write(1, 1, &["x=1", "x=2", "x=3"])
            },
            Write {
                truncate: Some(LogIndex::new(3)),
                ..write(2, 3, &["x=4"])
            },
            Write {
                snapshot: Some(Snapshot {
                    last,
                    configuration: Arc::default(),
                    data: vec![1, 2, 3].into(),
                }),
                compact: Some(last),
                ..write(3, 4, &[])
            },
            write(4, 4, &["x=5"]),
        ];
        for write in &writes {
            let sync = wal.begin(write).unwrap();
            let synced = Wal::<SimulatedDisk>::sync(sync).unwrap();
            wal.settle(synced);
        }
        let listing = Wal::list(wal.disk(), IDENTITY, 100).unwrap();
        let append = |first, commands: &[&str]| Says::Append {
            first: LogIndex::new(first),
            entries: write(0, first, commands).append.as_slice().to_vec(),
        };
        let named = |listing: &Listing| match &listing.batches[2].records[0].says {
            Says::Snapshot { file, last, bytes } => (file.clone(), *last, *bytes),
            other => panic!("{other:?}"),
        };
        let (file, named_last, bytes) = named(&listing);
        assert_eq!(named_last, last);
        assert_eq!(wal.disk().read(&file).unwrap().len() as u64, bytes);
        assert_eq!(
            says(&listing),
            [
                vec![Says::Ballot(ballot), append(1, &["x=1", "x=2", "x=3"])],
                vec![Says::Truncate(LogIndex::new(3)), append(3, &["x=4"])],
                vec![Says::Snapshot { file, last, bytes }, Says::Compact(last)],
                vec![append(4, &["x=5"])],
            ]
        );
        assert_eq!((listing.earlier, &listing.torn), (0, &None));
        let segment = |place: usize| listing.batches[place].segment.number();
        assert_eq!(
            [0, 1, 2, 3].map(segment),
            [1, 1, 1, 2],
            "a snapshot closes its segment"
        );
        for pair in listing.batches[..3].windows(2) {
            assert_eq!(pair[0].end(), pair[1].offset);
            assert_eq!(
                pair[1].mark, pair[1].offset,
                "each batch was synced before the next was written"
            );
        }
        assert_eq!(listing.batches[3].end(), wal.end());
        let newest = Wal::list(wal.disk(), IDENTITY, 2).unwrap();
        assert_eq!(newest.batches, listing.batches[2..]);
        assert_eq!(newest.earlier, 2);
    }

    #[test]
    fn unreadable_bytes_are_reported_as_torn() {
        let (mut wal, _) = Wal::open(SimulatedDisk::new(), IDENTITY, WalOptions::default()).unwrap();
        for sequence in 1..=3 {
            wal.begin(&write(sequence, sequence, &["x=1"])).unwrap();
        }
        let whole = Wal::list(wal.disk(), IDENTITY, 100).unwrap();
        let mut disk = wal.into_disk();
        let file = SegmentNumber::FIRST.file_name();
        let third = whole.batches[2].offset;
        disk.write_at(&file, third + 60, &[0xff]).unwrap();
        let torn = Wal::list(&disk, IDENTITY, 100).unwrap();
        assert_eq!(torn.batches, whole.batches[..2]);
        assert_eq!(torn.torn.map(|torn| torn.offset), Some(third));
    }
}
