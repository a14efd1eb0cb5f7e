//! The trace and its hash. Two runs are equal if their hashes are.

mod hasher;

use std::hash::Hash;

use raft_consensus::types::{ProposalId, VirtualTime};

use self::hasher::TraceHasher;
use super::record::{Record, TraceEvent};

/// Records that were not collected yet, and the hash of the whole trace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TraceBuffer {
    uncollected: Vec<Record>,
    /// The ID of each request in `uncollected`, with the ordinal of its record. It is not part of the hash.
    requests: Vec<(u64, ProposalId)>,
    /// True if records are not stored. The hash is still computed.
    discards_records: bool,
    next_ordinal: u64,
    hasher: TraceHasher,
}

impl TraceBuffer {
    /// Continues the trace of a save.
    pub(super) fn resume(next_ordinal: u64, hash: u128) -> Self {
        Self {
            next_ordinal,
            hasher: TraceHasher::from_hash(hash),
            ..Self::default()
        }
    }

    /// Adds an event to the trace and to its hash.
    pub(super) fn record(&mut self, at: VirtualTime, what: TraceEvent) {
        let ordinal = self.next_ordinal;
        self.next_ordinal += 1;

        // Hashes the same values as `Record`, which is only created if records are stored.
        (at, ordinal).hash(&mut self.hasher);
        what.hash(&mut self.hasher);

        if !self.discards_records {
            self.uncollected.push(Record { at, ordinal, what });
        }
    }

    /// Adds an observation of the checks. It is not part of the hash, because the checks must not
    /// change a run.
    pub(super) fn record_observation(&mut self, at: VirtualTime, what: TraceEvent) {
        let ordinal = self.next_ordinal;
        if !self.discards_records {
            self.uncollected.push(Record { at, ordinal, what });
        }
    }

    /// Stops storing records. The hash does not change.
    pub(super) fn discard_records(&mut self) {
        self.discards_records = true;
        self.uncollected = Vec::new();
    }

    /// Removes and returns the uncollected records.
    pub(super) fn collect(&mut self) -> Vec<Record> {
        self.requests.clear();
        std::mem::take(&mut self.uncollected)
    }

    /// Attaches a request's ID to the last record.
    pub(super) fn attach_request_id(&mut self, id: ProposalId) {
        if let Some(record) = self.uncollected.last() {
            self.requests.push((record.ordinal, id));
        }
    }

    /// Returns the ordinal and the ID of each request among the uncollected records.
    pub(super) fn request_ids(&self) -> &[(u64, ProposalId)] {
        &self.requests
    }

    /// Moves the uncollected records to `records`, and reuses the memory of that list.
    pub(super) fn collect_into(&mut self, records: &mut Vec<Record>) {
        records.clear();
        self.requests.clear();
        std::mem::swap(&mut self.uncollected, records);
    }

    pub(super) fn next_ordinal(&self) -> u64 {
        self.next_ordinal
    }

    pub(super) fn hash(&self) -> u128 {
        self.hasher.hash()
    }
}
