//! Encoding of records.
//!
//! A record has this layout:
//!
//! - checksum (4 bytes)
//! - length of the payload (4 bytes)
//! - kind (1 byte)
//! - three zeros
//! - payload
//! - zeros up to the next multiple of 8 bytes
//!
//! The checksum covers everything after itself, including the padding. It also covers the cluster,
//! the node, the segment number and the offset, so a record is invalid at any other place. Integers
//! are little-endian. Within entries they have a variable length: seven bits per byte, low bits
//! first.
//!
//! Each write is one batch: a batch header, and then the records that take effect together. The
//! header holds the length of the records and the **mark**: the offset up to which the segment was
//! synced when the batch was written. The mark distinguishes corruption from a torn tail.
//! Valid records after a damaged one prove nothing, because unsynced sectors reach the disk in any
//! order.

use std::ops::Range;

use raft_consensus::durable::{Metadata, Write};
use raft_consensus::types::{Entries, Entry, LogIndex, LogPosition, NodeId, Term};

use super::Identity;
use super::error::{Damage, Inconsistency, WalError};
use super::integers::{u32_at, u64_at};
use super::payload::{self, decode_exact, read_varint, write_varint};
use super::snapshot_file::SnapshotFileRef;

const KIND_BATCH: u8 = 1;
const KIND_METADATA: u8 = 2;
const KIND_TRUNCATE: u8 = 3;
const KIND_ENTRIES: u8 = 4;
const KIND_SNAPSHOT: u8 = 5;
const KIND_COMPACT: u8 = 6;

/// Length of the part before the payload: checksum, length, kind and three zeros.
const RECORD_HEADER_BYTES: usize = 12;
/// Offsets of the fields within a record. The checksum comes first, and covers everything from the length on.
const CHECKSUM_OFFSET: usize = 0;
const LENGTH_OFFSET: usize = 4;
const KIND_OFFSET: usize = 8;
pub(super) const ALIGNMENT: usize = 8;

/// Length of a batch header in bytes.
pub(super) const BATCH_HEADER_BYTES: usize = 32;

/// Length of a batch header's payload: the mark and the length of the records, 8 bytes each.
const BATCH_PAYLOAD_BYTES: u32 = 16;

/// Longest command in bytes.
pub(super) const LONGEST_COMMAND: usize = 1 << 30;

/// Limit for the weight of the entries in one record, in bytes. Only a single entry can exceed it.
const ENTRIES_RECORD_BYTES: usize = 1 << 20;

/// Start value for the checksums of one segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct ChecksumSeed(u32);

impl ChecksumSeed {
    pub(super) fn new(identity: Identity, segment_number: u64) -> Self {
        let numbers = [identity.cluster.number(), identity.node.number(), segment_number];
        Self(numbers.iter().fold(0, |checksum, number| {
            crc32c::crc32c_append(checksum, &number.to_le_bytes())
        }))
    }

    /// Returns the checksum of the record at `offset`. `record` excludes the checksum field.
    pub(super) fn checksum(self, offset: usize, record: &[u8]) -> u32 {
        crc32c::crc32c_append(
            crc32c::crc32c_append(self.0, &(offset as u64).to_le_bytes()),
            record,
        )
    }
}

/// The first record of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BatchHeader {
    /// The mark: the segment was synced up to this offset.
    pub synced: u64,
    /// Total length of the records that follow and belong to the batch, in bytes.
    pub bytes: u64,
}

/// A record within a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum WalChange {
    Metadata(Metadata),
    /// Sets the current snapshot.
    Snapshot(SnapshotFileRef),
    Compact(LogPosition),
    Truncate(LogIndex),
    Append(LogIndex, Vec<Entry>),
}

/// A record with a correct checksum.
#[derive(Clone, Copy, Debug)]
pub(super) struct WalRecord<'a> {
    kind: u8,
    payload: &'a [u8],
    /// Offset of the next record.
    pub end: usize,
}

/// Reads the record at an offset of a segment.
pub(super) fn read(seed: ChecksumSeed, segment: &[u8], offset: usize) -> Result<WalRecord<'_>, Damage> {
    read_first_record(seed, segment.get(offset..).unwrap_or_default(), offset)
}

/// Returns the checksum of the record at this offset, which must have been read.
pub(super) fn stored_checksum(segment: &[u8], offset: usize) -> u32 {
    u32_at(segment, offset + CHECKSUM_OFFSET)
}

/// Reads the first record of `rest`, which begins at this offset of its segment.
fn read_first_record(seed: ChecksumSeed, rest: &[u8], offset: usize) -> Result<WalRecord<'_>, Damage> {
    if rest.iter().take(RECORD_HEADER_BYTES).all(|byte| *byte == 0) {
        return Err(Damage::Blank);
    }
    if rest.len() < RECORD_HEADER_BYTES {
        return Err(Damage::Incomplete);
    }

    let length = usize::try_from(u32_at(rest, LENGTH_OFFSET)).unwrap_or(usize::MAX);
    let padded_length = RECORD_HEADER_BYTES
        .checked_add(length)
        .and_then(|bytes| bytes.checked_next_multiple_of(ALIGNMENT));
    let record = padded_length
        .and_then(|padded_length| rest.get(..padded_length))
        .ok_or(Damage::Incomplete)?;

    if u32_at(record, CHECKSUM_OFFSET) != seed.checksum(offset, &record[LENGTH_OFFSET..]) {
        return Err(Damage::Checksum);
    }
    Ok(WalRecord {
        kind: record[KIND_OFFSET],
        payload: &record[RECORD_HEADER_BYTES..RECORD_HEADER_BYTES + length],
        end: offset + record.len(),
    })
}

/// Returns the entries in `records`, or `None` if a record is damaged. `records` must hold whole records, and
/// `start` is their offset in the segment.
pub(super) fn read_all_entries(seed: ChecksumSeed, start: usize, records: &[u8]) -> Option<Vec<Entry>> {
    let mut entries = Vec::new();
    let mut offset = start;
    while offset < start + records.len() {
        let record = read_first_record(seed, &records[offset - start..], offset).ok()?;
        if record.kind == KIND_ENTRIES {
            let (_, record_entries) = read_entries(record.payload)?;
            entries.extend(record_entries);
        }
        offset = record.end;
    }
    Some(entries)
}

/// Returns the batch header at an offset, or `None` if there is no valid one.
pub(super) fn batch_header_at(seed: ChecksumSeed, segment: &[u8], offset: usize) -> Option<BatchHeader> {
    // Length and kind are checked first, because a checksum for every offset would be slow.
    let candidate = segment.get(offset..offset + BATCH_HEADER_BYTES)?;
    if candidate[KIND_OFFSET] != KIND_BATCH || u32_at(candidate, LENGTH_OFFSET) != BATCH_PAYLOAD_BYTES {
        return None;
    }
    read(seed, segment, offset).ok()?.decode_batch_header(offset).ok()
}

impl WalRecord<'_> {
    /// Decodes the record as a batch header. `offset` is its position.
    pub(super) fn decode_batch_header(&self, offset: usize) -> Result<BatchHeader, Inconsistency> {
        match self.kind {
            KIND_BATCH => {}
            KIND_METADATA | KIND_TRUNCATE | KIND_ENTRIES | KIND_SNAPSHOT | KIND_COMPACT => {
                return Err(Inconsistency::OutsideBatch);
            }
            kind => return Err(Inconsistency::Kind(kind)),
        }
        if self.payload.len() != BATCH_PAYLOAD_BYTES as usize {
            return Err(Inconsistency::Payload);
        }

        let header = BatchHeader {
            synced: u64_at(self.payload, 0),
            bytes: u64_at(self.payload, 8),
        };
        // When a batch is written, only the bytes before it can be synced.
        if header.synced > offset as u64 {
            return Err(Inconsistency::Mark);
        }
        Ok(header)
    }

    /// Decodes the record as a change.
    pub(super) fn decode_change(&self) -> Result<WalChange, Inconsistency> {
        let change = match self.kind {
            KIND_METADATA => read_metadata(self.payload).map(WalChange::Metadata),
            KIND_SNAPSHOT => decode_exact(self.payload, SnapshotFileRef::read).map(WalChange::Snapshot),
            KIND_COMPACT => read_position(self.payload).map(WalChange::Compact),
            KIND_TRUNCATE => read_index(self.payload).map(WalChange::Truncate),
            KIND_ENTRIES => {
                read_entries(self.payload).map(|(first, entries)| WalChange::Append(first, entries))
            }
            KIND_BATCH => return Err(Inconsistency::BatchInBatch),
            kind => return Err(Inconsistency::Kind(kind)),
        };
        change.ok_or(Inconsistency::Payload)
    }
}

/// Encodes a write as the batch at `offset` of a segment, with `synced` as its mark.
///
/// If the write has a snapshot, `snapshot_ref` is its file. `on_entries_record` is called for each record of
/// entries, with the record's byte range in the segment.
pub(super) fn encode_batch(
    seed: ChecksumSeed,
    offset: u64,
    synced: u64,
    write: &Write,
    snapshot_ref: Option<&SnapshotFileRef>,
    mut on_entries_record: impl FnMut(Range<u64>, &Entries),
) -> Result<Vec<u8>, WalError> {
    // The weight of the entries is close to their encoded length.
    let estimated_bytes = usize::try_from(write.append.weight())
        .unwrap_or_default()
        .min(ENTRIES_RECORD_BYTES);
    let mut batch = RecordWriter {
        seed,
        start_offset: usize::try_from(offset).map_err(|_| WalError::TooLarge)?,
        bytes: Vec::with_capacity(4 * BATCH_HEADER_BYTES + estimated_bytes),
    };
    // The header is filled in at the end.
    batch.bytes.extend([0; BATCH_HEADER_BYTES]);

    if let Some(metadata) = write.metadata {
        batch.push(KIND_METADATA, |payload| write_metadata(payload, metadata))?;
    }
    if let Some(snapshot_ref) = snapshot_ref {
        batch.push(KIND_SNAPSHOT, |payload| snapshot_ref.write(payload))?;
    }
    if let Some(through) = write.compact {
        batch.push(KIND_COMPACT, |payload| write_position(payload, through))?;
    }
    if let Some(from) = write.truncate {
        batch.push(KIND_TRUNCATE, |payload| {
            payload.extend(from.number().to_le_bytes());
        })?;
    }

    // Many entries are split into several records.
    let mut rest = write.append.clone();
    while !rest.is_empty() {
        let entries = rest.take(count_entries_for_record(&rest)?);
        let start = offset + batch.bytes.len() as u64;
        batch.push(KIND_ENTRIES, |payload| write_entries(payload, &entries))?;
        on_entries_record(start..offset + batch.bytes.len() as u64, &entries);
        rest = rest.starting_at(entries.last_index().next());
    }

    batch.fill_batch_header(synced);
    Ok(batch.bytes)
}

/// Encodes records one after the other.
struct RecordWriter {
    seed: ChecksumSeed,
    /// Offset in the segment at which `bytes` will be written.
    start_offset: usize,
    bytes: Vec<u8>,
}

impl RecordWriter {
    /// Appends a record, including its padding.
    fn push(&mut self, kind: u8, write_payload: impl FnOnce(&mut Vec<u8>)) -> Result<(), WalError> {
        let start = self.bytes.len();
        self.bytes.extend([0; RECORD_HEADER_BYTES]);
        write_payload(&mut self.bytes);
        let length = self.bytes.len() - start - RECORD_HEADER_BYTES;
        let length = u32::try_from(length).map_err(|_| WalError::TooLarge)?;
        self.bytes.resize(self.bytes.len().next_multiple_of(ALIGNMENT), 0);
        self.fill_record_header(start..self.bytes.len(), length, kind);
        Ok(())
    }

    /// Fills in the batch header at the beginning, once all records are written. `synced` is its mark.
    fn fill_batch_header(&mut self, synced: u64) {
        let records_bytes = (self.bytes.len() - BATCH_HEADER_BYTES) as u64;
        let payload = &mut self.bytes[RECORD_HEADER_BYTES..][..BATCH_PAYLOAD_BYTES as usize];
        let (mark_field, length_field) = payload.split_at_mut(size_of::<u64>());
        mark_field.copy_from_slice(&synced.to_le_bytes());
        length_field.copy_from_slice(&records_bytes.to_le_bytes());
        self.fill_record_header(0..BATCH_HEADER_BYTES, BATCH_PAYLOAD_BYTES, KIND_BATCH);
    }

    /// Fills in length, kind and checksum of a record whose payload is written.
    fn fill_record_header(&mut self, range: Range<usize>, length: u32, kind: u8) {
        let offset = self.start_offset + range.start;
        let record = &mut self.bytes[range];
        record[LENGTH_OFFSET..KIND_OFFSET].copy_from_slice(&length.to_le_bytes());
        record[KIND_OFFSET] = kind;
        let checksum = self.seed.checksum(offset, &record[LENGTH_OFFSET..]);
        record[CHECKSUM_OFFSET..LENGTH_OFFSET].copy_from_slice(&checksum.to_le_bytes());
    }
}

/// Returns how many of the entries fit into the next record.
///
/// The first entry may exceed the limit of a record. It is an error only if it exceeds [`LONGEST_COMMAND`].
fn count_entries_for_record(entries: &Entries) -> Result<usize, WalError> {
    let mut weight = 0;
    let mut count = 0;
    for entry in entries.as_slice() {
        weight += usize::try_from(entry.weight()).unwrap_or(usize::MAX);
        let is_first = count == 0;
        if is_first && weight > LONGEST_COMMAND {
            return Err(WalError::TooLarge);
        }
        if !is_first && weight > ENTRIES_RECORD_BYTES {
            break;
        }
        count += 1;
    }
    Ok(count)
}

fn write_metadata(payload: &mut Vec<u8>, metadata: Metadata) {
    payload.extend(metadata.term.number().to_le_bytes());
    if let Some(vote) = metadata.vote {
        payload.extend(vote.number().to_le_bytes());
    }
}

/// Decodes a term of 8 bytes, and a vote of 8 bytes if one follows.
fn read_metadata(payload: &[u8]) -> Option<Metadata> {
    let vote = match payload.len() {
        8 => None,
        16 => Some(NodeId::new(u64_at(payload, 8))),
        _ => return None,
    };
    Some(Metadata {
        term: Term::new(u64_at(payload, 0)),
        vote,
    })
}

fn write_position(payload: &mut Vec<u8>, position: LogPosition) {
    payload.extend(position.index.number().to_le_bytes());
    payload.extend(position.term.number().to_le_bytes());
}

fn read_position(payload: &[u8]) -> Option<LogPosition> {
    (payload.len() == 16)
        .then(|| LogPosition::new(LogIndex::new(u64_at(payload, 0)), Term::new(u64_at(payload, 8))))
}

fn read_index(payload: &[u8]) -> Option<LogIndex> {
    (payload.len() == 8).then(|| LogIndex::new(u64_at(payload, 0)))
}

/// Writes the first index and the number of entries. Then each entry follows, with term and
/// payload.
fn write_entries(payload: &mut Vec<u8>, entries: &Entries) {
    payload.extend_from_slice(&entries.first_index().number().to_le_bytes());
    write_varint(payload, entries.len() as u64);
    for entry in entries.as_slice() {
        write_varint(payload, entry.term.number());
        payload::write(payload, &entry.payload);
    }
}

/// Decodes what [`write_entries`] wrote. Returns the first index and the entries.
fn read_entries(mut payload: &[u8]) -> Option<(LogIndex, Vec<Entry>)> {
    let (first, rest) = payload.split_first_chunk::<8>()?;
    payload = rest;
    let count = read_varint(&mut payload)?;
    let mut entries = Vec::new();
    for _ in 0..count {
        entries.push(read_entry(&mut payload)?);
    }
    payload
        .is_empty()
        .then(|| (LogIndex::new(u64::from_le_bytes(*first)), entries))
}

fn read_entry(bytes: &mut &[u8]) -> Option<Entry> {
    let term = Term::new(read_varint(bytes)?);
    let payload = payload::read(bytes)?;
    Some(Entry { term, payload })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;
    use proptest::prelude::*;
    use raft_consensus::types::{ClusterId, Snapshot, WriteSequence};

    use super::super::snapshot_file::{SnapshotNumber, SnapshotToRecord};
    use super::*;

    fn seed() -> ChecksumSeed {
        ChecksumSeed::new(
            Identity {
                cluster: ClusterId::new(1),
                node: NodeId::new(2),
            },
            3,
        )
    }

    fn changes(bytes: &[u8], offset: usize) -> Vec<WalChange> {
        let mut segment = vec![0; offset];
        segment.extend_from_slice(bytes);
        let mut end = read(seed(), &segment, offset).unwrap().end;
        let mut changes = Vec::new();
        while end < segment.len() {
            let record = read(seed(), &segment, end).unwrap();
            changes.push(record.decode_change().unwrap());
            end = record.end;
        }
        changes
    }

    fn nothing() -> Write {
        let append = Entries::empty(LogIndex::new(1));
        Write {
            sequence: WriteSequence::new(1),
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append,
        }
    }

    fn entry() -> impl Strategy<Value = Entry> {
        let term = prop_oneof![0..200u64, any::<u64>()].prop_map(Term::new);
        let command = prop::option::of(prop::collection::vec(any::<u8>(), 0..200));
        (term, command).prop_map(|(term, command)| match command {
            Some(command) => Entry::command(term, command.into()),
            None => Entry::noop(term),
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_batch_reads_back(
            term in any::<u64>(),
            vote in prop::option::of(any::<u64>()),
            from in any::<u64>(),
            entries in prop::collection::vec(entry(), 1..8),
            place in 0..50u64,
        ) {
            let metadata = Metadata { term: Term::new(term), vote: vote.map(NodeId::new) };
            let from = LogIndex::new(from);
            let through = LogPosition::new(LogIndex::new(vote.unwrap_or(7)), Term::new(term));
            let snapshot = Snapshot { last: through, configuration: Arc::default(), data: Bytes::new().into() };
            let identity = Identity { cluster: ClusterId::new(1), node: NodeId::new(2) };
            let number = SnapshotNumber::after(None).unwrap();
            let snapshot_ref = SnapshotToRecord::new(identity, number, &snapshot).file_ref();
            let write = Write {
                metadata: Some(metadata),
                snapshot: Some(snapshot),
                compact: Some(through),
                truncate: Some(from),
                append: Entries::new(from, entries.clone()),
                ..nothing()
            };
            let offset = place * ALIGNMENT as u64;
            let bytes = encode_batch(seed(), offset, offset / 2, &write, Some(&snapshot_ref), |_, _| {}).unwrap();
            let expected = [
                WalChange::Metadata(metadata),
                WalChange::Snapshot(snapshot_ref),
                WalChange::Compact(through),
                WalChange::Truncate(from),
                WalChange::Append(from, entries),
            ];
            prop_assert_eq!(changes(&bytes, usize::try_from(offset).unwrap()), expected);
        }

        /// Random payloads with a correct checksum, as in a forged file.
        #[test]
        fn forged_payloads_never_panic(
            kind in 0..10u8,
            payload in prop::collection::vec(prop_oneof![Just(0xff), 0..4u8, any::<u8>()], 0..40),
        ) {
            let record = WalRecord { kind, payload: &payload, end: 0 };
            let change = record.decode_change();
            prop_assert_eq!(change.is_ok() && matches!(kind, 0 | KIND_BATCH | 7..), false);
            let _ = record.decode_batch_header(0);
        }
    }

    #[test]
    fn a_mark_past_its_own_offset_is_refused() {
        let batch = encode_batch(seed(), 64, 64, &nothing(), None, |_, _| {}).unwrap();
        let segment = [vec![0; 64], batch].concat();
        let header = read(seed(), &segment, 64).unwrap().decode_batch_header(64);
        assert_eq!(header, Ok(BatchHeader { synced: 64, bytes: 0 }));
        let batch = encode_batch(seed(), 64, 65, &nothing(), None, |_, _| {}).unwrap();
        let segment = [vec![0; 64], batch].concat();
        assert_eq!(
            read(seed(), &segment, 64).unwrap().decode_batch_header(64),
            Err(Inconsistency::Mark)
        );
        assert_eq!(
            batch_header_at(seed(), &segment, 64),
            None,
            "it must not count as a mark"
        );
    }

    #[test]
    fn long_runs_are_split_and_keep_their_indices() {
        let entries: Vec<_> = (0..5)
            .map(|byte| Entry::command(Term::new(1), vec![byte; 600_000].into()))
            .collect();
        let run = Entries::new(LogIndex::new(10), entries.clone());
        let write = Write {
            append: run,
            ..nothing()
        };
        let changes = changes(&encode_batch(seed(), 0, 0, &write, None, |_, _| {}).unwrap(), 0);
        let expected = (10..)
            .zip(entries)
            .map(|(index, entry)| WalChange::Append(LogIndex::new(index), vec![entry]));
        assert_eq!(changes, expected.collect::<Vec<_>>());
    }

    #[test]
    fn small_entries_cost_two_bytes_each() {
        let entries = vec![Entry::command(Term::new(5), vec![1; 10].into()); 100];
        let append = Entries::new(LogIndex::new(1), entries);
        let write = Write { append, ..nothing() };
        let overhead = encode_batch(seed(), 0, 0, &write, None, |_, _| {}).unwrap().len()
            - BATCH_HEADER_BYTES
            - 100 * 12;
        assert!(overhead <= RECORD_HEADER_BYTES + 8 + 1 + ALIGNMENT, "{overhead}");
    }
}
