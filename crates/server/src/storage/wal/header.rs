//! The header at the beginning of each segment.
//!
//! The first 112 bytes have the same layout in every version:
//!
//! - bytes 0 to 7: magic number
//! - bytes 8 to 11: version
//! - bytes 12 to 15: zeros, or the [tag](super::tag) of a data folder of the playground
//! - from byte 16 on: integers of 8 bytes, in the order in which [`SegmentHeader::encode`] lists them
//! - bytes 104 to 107: checksum of all bytes before
//! - bytes 108 to 111: checksum of the tail
//!
//! The tail follows. It holds the current snapshot, and the first index of each run of entries with
//! the same term. It is padded with zeros to a multiple of 8 bytes. A header holds the state after
//! all earlier segments, so that they can be removed once a snapshot includes their entries.

use raft_consensus::durable::Metadata;
use raft_consensus::types::{ClusterId, LogIndex, LogPosition, NodeId, Term};

use super::Identity;
use super::error::Damage;
use super::integers::{u32_at, u64_at};
use super::outline::WalStateSummary;
use super::record::{ALIGNMENT, ChecksumSeed};
use super::segment::SegmentNumber;

pub(super) const MAGIC: [u8; 8] = *b"raftwal\n";

/// Version of the format.
pub(super) const VERSION: u32 = 2;

const FIXED_BYTES: usize = 112;
const VERSION_OFFSET: usize = 8;
pub(super) const TAG_OFFSET: usize = 12;
const FIELDS_OFFSET: usize = 16;
const FIELD_COUNT: usize = 11;
pub(super) const CHECKSUM_OFFSET: usize = 104;
pub(super) const TAIL_CHECKSUM_OFFSET: usize = 108;

/// Header of a segment: its identity, and the state after all earlier segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SegmentHeader {
    pub identity: Identity,
    pub number: SegmentNumber,
    /// Length of the previous segment in bytes, or 0 if there is none.
    pub previous_bytes: u64,
    pub summary: WalStateSummary,
}

/// Reason why a header can't be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SegmentHeaderError {
    /// Bytes are damaged.
    Damaged(Damage),
    /// The header has another version.
    Version(u32),
    /// The checksums are right, but the content is invalid.
    Invalid,
}

impl SegmentHeader {
    /// Encodes the header: a part of fixed length, and then the tail with the snapshot and the entries' terms.
    pub(super) fn encode(&self) -> Vec<u8> {
        let WalStateSummary { metadata, .. } = self.summary;
        let mut tail = Vec::new();
        self.summary.write_header_tail(&mut tail);
        tail.resize(tail.len().next_multiple_of(ALIGNMENT), 0);

        let mut bytes = vec![0; FIXED_BYTES];
        bytes[..MAGIC.len()].copy_from_slice(&MAGIC);
        bytes[VERSION_OFFSET..][..size_of::<u32>()].copy_from_slice(&VERSION.to_le_bytes());
        let base = self.summary.base();
        let last = self.summary.last();
        let fields = [
            self.identity.cluster.number(),
            self.identity.node.number(),
            self.number.number(),
            self.previous_bytes,
            metadata.term.number(),
            u64::from(metadata.vote.is_some()),
            metadata.vote.map_or(0, NodeId::number),
            base.index.number(),
            base.term.number(),
            last.index.number(),
            tail.len() as u64,
        ];
        let (slots, _) = bytes[FIELDS_OFFSET..CHECKSUM_OFFSET].as_chunks_mut();
        for (slot, number) in slots.iter_mut().zip(fields) {
            *slot = number.to_le_bytes();
        }

        let fixed_checksum = crc32c::crc32c(&bytes[..CHECKSUM_OFFSET]);
        let tail_checksum = crc32c::crc32c(&tail);
        bytes[CHECKSUM_OFFSET..TAIL_CHECKSUM_OFFSET].copy_from_slice(&fixed_checksum.to_le_bytes());
        bytes[TAIL_CHECKSUM_OFFSET..].copy_from_slice(&tail_checksum.to_le_bytes());
        bytes.extend(tail);
        bytes
    }

    /// Reads the header at the beginning of a file. Also returns its length in bytes.
    pub(super) fn decode(file: &[u8]) -> Result<(Self, usize), SegmentHeaderError> {
        let damaged = SegmentHeaderError::Damaged;
        let fixed_part = file
            .first_chunk::<FIXED_BYTES>()
            .ok_or(damaged(Damage::Incomplete))?;
        if fixed_part.iter().all(|byte| *byte == 0) {
            return Err(damaged(Damage::Blank));
        }
        if u32_at(fixed_part, CHECKSUM_OFFSET) != crc32c::crc32c(&fixed_part[..CHECKSUM_OFFSET])
            || fixed_part[..MAGIC.len()] != MAGIC
        {
            return Err(damaged(Damage::Checksum));
        }
        let version = u32_at(fixed_part, VERSION_OFFSET);
        if version != VERSION {
            return Err(SegmentHeaderError::Version(version));
        }

        // The last field is the length of the tail, which has its own checksum.
        let fields: [u64; FIELD_COUNT] =
            std::array::from_fn(|slot| u64_at(fixed_part, FIELDS_OFFSET + size_of::<u64>() * slot));
        let [.., tail_bytes] = fields;
        let tail_bytes = usize::try_from(tail_bytes).unwrap_or(usize::MAX);
        let tail = file[FIXED_BYTES..].get(..tail_bytes);
        let tail = tail.ok_or(damaged(Damage::Incomplete))?;
        if u32_at(fixed_part, TAIL_CHECKSUM_OFFSET) != crc32c::crc32c(tail) {
            return Err(damaged(Damage::Checksum));
        }

        let header = Self::from_fields(fields, tail).ok_or(SegmentHeaderError::Invalid)?;
        Ok((header, FIXED_BYTES + tail.len()))
    }

    /// Builds a header from the integers of its fixed part and its tail. Returns `None` if it is invalid.
    fn from_fields(fields: [u64; FIELD_COUNT], mut tail: &[u8]) -> Option<Self> {
        let [
            cluster,
            node,
            segment,
            previous_bytes,
            term,
            has_vote,
            vote,
            base_index,
            base_term,
            last_index,
            _tail_bytes,
        ] = fields;
        let metadata = Metadata {
            term: Term::new(term),
            vote: (has_vote != 0).then(|| NodeId::new(vote)),
        };
        let base = LogPosition::new(LogIndex::new(base_index), Term::new(base_term));
        let summary = WalStateSummary::read(metadata, base, LogIndex::new(last_index), &mut tail)?;

        let is_rest_padding = tail.len() < ALIGNMENT && tail.iter().all(|byte| *byte == 0);
        is_rest_padding.then_some(Self {
            identity: Identity {
                cluster: ClusterId::new(cluster),
                node: NodeId::new(node),
            },
            number: SegmentNumber::new(segment),
            previous_bytes,
            summary,
        })
    }

    /// Returns the start value for the checksums of this segment.
    pub(super) fn seed(&self) -> ChecksumSeed {
        ChecksumSeed::new(self.identity, self.number.number())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;
    use raft_consensus::types::{Entry, Snapshot};

    use super::super::snapshot_file::{SnapshotNumber, SnapshotToRecord};
    use super::*;

    fn summary(entries: &[u64]) -> WalStateSummary {
        let mut summary = WalStateSummary::default();
        let entries: Vec<_> = entries.iter().map(|term| Entry::noop(Term::new(*term))).collect();
        summary.append(LogIndex::new(1), &entries).unwrap();
        summary
    }

    fn headers() -> [SegmentHeader; 3] {
        let identity = Identity {
            cluster: ClusterId::new(7),
            node: NodeId::new(3),
        };
        let header = |number, metadata, mut summary: WalStateSummary| {
            summary.metadata = metadata;
            SegmentHeader {
                identity,
                number: SegmentNumber::new(number),
                previous_bytes: 4096 * (number - 1),
                summary,
            }
        };
        let voted = Metadata {
            term: Term::new(9),
            vote: Some(NodeId::new(0)),
        };
        let unvoted = Metadata { vote: None, ..voted };
        let last = LogPosition::new(LogIndex::new(4), Term::new(2));
        let snapshot_ref = |number| SnapshotToRecord::new(identity, number, &snapshot(last)).file_ref();
        let mut compacted = summary(&[1, 1, 2, 2, 2, 300, 5]);
        compacted
            .replace_snapshot(snapshot_ref(SnapshotNumber::after(None).unwrap()))
            .unwrap();
        compacted.compact(last).unwrap();
        [
            header(1, unvoted, WalStateSummary::default()),
            header(12, voted, summary(&[1, 1, 8])),
            header(13, unvoted, compacted),
        ]
    }

    fn snapshot(last: LogPosition) -> Snapshot {
        Snapshot {
            last,
            configuration: Arc::default(),
            data: Bytes::from_static(b"state").into(),
        }
    }

    #[test]
    fn a_header_reads_back() {
        for header in headers() {
            let bytes = header.encode();
            assert_eq!(bytes.len() % ALIGNMENT, 0);
            assert_eq!(SegmentHeader::decode(&bytes), Ok((header, bytes.len())));
        }
    }

    #[test]
    fn every_flipped_bit_is_detected() {
        for header in headers() {
            for bit in 0..header.encode().len() * 8 {
                let mut bytes = header.encode();
                bytes[bit / 8] ^= 1 << (bit % 8);
                assert_eq!(
                    SegmentHeader::decode(&bytes),
                    Err(SegmentHeaderError::Damaged(Damage::Checksum)),
                    "bit {bit}"
                );
            }
        }
    }

    #[test]
    fn a_truncated_header_is_rejected() {
        let bytes = headers()[2].encode();
        for end in 0..bytes.len() {
            assert!(
                SegmentHeader::decode(&bytes[..end]).is_err(),
                "{end} of {} bytes",
                bytes.len()
            );
        }
    }

    #[test]
    fn another_version_is_reported() {
        let mut bytes = headers()[0].encode();
        bytes.truncate(FIXED_BYTES);
        for version in [1, 3, u32::MAX] {
            bytes[VERSION_OFFSET..][..size_of::<u32>()].copy_from_slice(&version.to_le_bytes());
            let checksum = crc32c::crc32c(&bytes[..CHECKSUM_OFFSET]);
            bytes[CHECKSUM_OFFSET..TAIL_CHECKSUM_OFFSET].copy_from_slice(&checksum.to_le_bytes());
            assert_eq!(
                SegmentHeader::decode(&bytes),
                Err(SegmentHeaderError::Version(version))
            );
        }
    }
}
