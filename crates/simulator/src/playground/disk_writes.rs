//! Writes on a node's simulated disk, and whether a power failure could lose them. For the screen.

use std::ops::Range;
use std::path::PathBuf;

use raft_consensus::types::{NodeId, VirtualTime, WriteSequence};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{ListedRecord, Listing, TornTail};

/// Maximum number of writes that are listed, the newest first.
pub(super) const LISTED: usize = 500;

/// Writes on a node's disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskRecords {
    /// The node with this disk.
    pub node: NodeId,
    /// Number of older writes that are not listed.
    pub earlier: u64,
    /// The newest writes, oldest first.
    pub writes: Vec<WrittenBatch>,
    /// An incomplete write after them. The next start removes it.
    pub torn: Option<TornTail>,
    /// Reason why the disk is unreadable, if it is.
    pub unreadable: Option<String>,
    /// The folder with the disk's real files, if it has any.
    pub folder: Option<PathBuf>,
}

/// One write to the log store of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenBatch {
    /// Number of the write. `None` if it was made before the last start, because the numbers begin
    /// again at each start.
    pub sequence: Option<WriteSequence>,
    /// Number of its segment.
    pub segment: u64,
    /// Its bytes in the segment.
    pub place: Range<u64>,
    /// All bytes before this position were known to be durable at the time of the write. The write
    /// itself contains this position.
    pub mark: u64,
    /// Contents of the write, in order.
    pub records: Vec<ListedRecord>,
    /// Whether a power failure could lose the write.
    pub fate: Fate,
}

/// Whether a power failure could lose a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The write is durable.
    Safe,
    /// A power failure could lose the write or a part of it. The next start removes an incomplete
    /// write.
    AtRisk {
        /// Time at which its sync completes, if one is pending.
        until: Option<VirtualTime>,
    },
}

/// Returns the number of the write that is `distance` writes before `last_begun`. Numbers begin at 1 with each
/// start of the node, so a write from before the start has none.
fn sequence_before(last_begun: WriteSequence, distance: u64) -> Option<WriteSequence> {
    let number = last_begun.number().checked_sub(distance)?;
    (number > 0).then(|| WriteSequence::new(number))
}

impl DiskRecords {
    /// Creates the list of writes. `last_begun` is the number of the last write if the node is running.
    pub(super) fn from_listing(
        node: NodeId,
        disk: &SimulatedDisk,
        listing: Listing,
        last_begun: Option<WriteSequence>,
    ) -> Self {
        let count = listing.batches.len() as u64;
        let sequences = (0..count)
            .rev()
            .map(|newer_writes| sequence_before(last_begun?, newer_writes));

        let batches = listing.batches.into_iter().zip(sequences);
        let writes = batches.map(|(batch, sequence)| {
            let is_safe = batch.end() <= disk.durable_bytes(&batch.segment.file_name());
            WrittenBatch {
                sequence,
                segment: batch.segment.number(),
                place: batch.offset..batch.end(),
                mark: batch.mark,
                records: batch.records,
                fate: if is_safe {
                    Fate::Safe
                } else {
                    Fate::AtRisk { until: None }
                },
            }
        });
        Self {
            node,
            earlier: listing.earlier,
            writes: writes.collect(),
            torn: listing.torn,
            unreadable: None,
            folder: None,
        }
    }

    /// Creates an empty list for an unreadable disk.
    pub fn unreadable(node: NodeId, reason: String) -> Self {
        Self {
            node,
            earlier: 0,
            writes: Vec::new(),
            torn: None,
            unreadable: Some(reason),
            folder: None,
        }
    }

    /// Sets the time at which the sync of each write at risk completes.
    pub(super) fn set_sync_times(&mut self, sync_time: impl Fn(WriteSequence) -> Option<VirtualTime>) {
        for write in &mut self.writes {
            if let (Fate::AtRisk { until }, Some(sequence)) = (&mut write.fate, write.sequence) {
                *until = sync_time(sequence);
            }
        }
    }

    /// Returns the number of listed writes before the first one that a power failure could lose.
    pub fn safe(&self) -> usize {
        let is_safe = |write: &&WrittenBatch| write.fate == Fate::Safe;
        self.writes.iter().take_while(is_safe).count()
    }

    /// Returns the number of bytes that a power failure could lose.
    pub fn bytes_at_risk(&self) -> u64 {
        let at_risk = self.writes[self.safe()..].iter();
        at_risk.map(|write| write.place.end - write.place.start).sum()
    }
}
