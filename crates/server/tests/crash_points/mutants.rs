//! Mutants: typical bugs of a log store. The crash matrix must detect them.
//!
//! They are not part of `Rule`, which contains rules of the algorithm that users can break. A
//! program that is shipped must not contain a switch for a store that loses data. So each mutant is
//! created from outside, by the test disk or by a wrapper around the real store.

use raft_consensus::durable::{Store, Write};
use raft_consensus::types::Entries;
use raft_server::storage::wal::{Wal, WalError, WalSync};

use super::disk::{TestDisk, TestSync};

/// A bug of a log store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// Acknowledges a write before it is synced.
    AcknowledgedBeforeSync,
    /// Never syncs the directory.
    DirectoryNotSynced,
    /// Repeats a failed sync, and believes the success.
    SyncRetried,
    /// During recovery, syncs data without writing it again.
    SameBytesNotWritten,
    /// Writes entries before the new term, in a separate batch.
    EntriesBeforeTerm,
    /// Writes the record with a snapshot's name before the file has this name.
    SnapshotNamedFirst,
    /// Renames a file before its content is synced.
    TemporaryNotSynced,
    /// Doesn't sync a segment when it is closed.
    ClosedNotSynced,
    /// Postpones a truncation until the new entries arrive.
    TruncationPutOff,
    /// Overwrites an incomplete write at the end of the log instead of removing it.
    TailNotCut,
    /// Doesn't delete files that are no longer needed.
    FilesNotRemoved,
    /// Deletes files that are no longer needed in reverse order.
    RemovedLatestFirst,
}

/// The effect of a mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    /// It violates a guarantee.
    Safety,
    /// It violates no guarantee, but the disk fills up.
    Liveness,
    /// It has no visible effect.
    Equivalent,
}

impl Mutant {
    pub const ALL: [Self; 12] = [
        Self::AcknowledgedBeforeSync,
        Self::DirectoryNotSynced,
        Self::SyncRetried,
        Self::SameBytesNotWritten,
        Self::EntriesBeforeTerm,
        Self::SnapshotNamedFirst,
        Self::TemporaryNotSynced,
        Self::ClosedNotSynced,
        Self::TruncationPutOff,
        Self::TailNotCut,
        Self::FilesNotRemoved,
        Self::RemovedLatestFirst,
    ];

    pub fn label(self) -> Label {
        match self {
            Self::AcknowledgedBeforeSync
            | Self::DirectoryNotSynced
            | Self::SyncRetried
            | Self::SameBytesNotWritten
            | Self::EntriesBeforeTerm
            | Self::SnapshotNamedFirst
            | Self::TemporaryNotSynced
            | Self::ClosedNotSynced
            | Self::TruncationPutOff
            | Self::TailNotCut => Label::Safety,
            Self::FilesNotRemoved => Label::Liveness,
            // Segments before a gap are ignored and deleted, so the order of deletions doesn't
            // matter.
            Self::RemovedLatestFirst => Label::Equivalent,
        }
    }
}

/// The log store, with or without a mutant.
pub struct TestStore<'a> {
    pub wal: Wal<&'a mut TestDisk>,
    mutant: Option<Mutant>,
    /// Syncs that were acknowledged but not executed yet.
    late: Vec<WalSync<TestSync>>,
    truncation: Option<Write>,
}

impl<'a> TestStore<'a> {
    pub fn new(wal: Wal<&'a mut TestDisk>) -> Self {
        let mutant = wal.disk().mutant;
        Self {
            wal,
            mutant,
            late: Vec::new(),
            truncation: None,
        }
    }

    /// Starts a write that is only synced together with the next one.
    fn begin_apart(&mut self, write: &Write) -> Result<(), WalError> {
        self.wal.begin(write).map(drop)
    }
}

impl Store for TestStore<'_> {
    type Sync = WalSync<TestSync>;
    type Synced = WalSync<TestSync>;
    type Error = WalError;

    fn begin(&mut self, write: &Write) -> Result<Self::Sync, WalError> {
        let mut write = write.clone();
        for late in self.late.drain(..) {
            self.wal.settle(late);
        }
        match self.mutant {
            Some(Mutant::EntriesBeforeTerm) if !write.append.is_empty() => {
                self.begin_apart(&Write {
                    metadata: None,
                    ..write.clone()
                })?;
                let after = write.append.last_index().next();
                let metadata = write.metadata;
                write = nothing_after(&write, Entries::empty(after));
                write.metadata = metadata;
            }
            Some(Mutant::TruncationPutOff) => {
                if let Some(earlier) = self.truncation.take() {
                    write.truncate = write.truncate.or(earlier.truncate);
                }
                if write.truncate.is_some() && write.append.is_empty() {
                    self.truncation = Some(write.clone());
                    write.truncate = None;
                }
            }
            _ => {}
        }
        self.wal.begin(&write)
    }

    fn sync(sync: Self::Sync) -> Result<Self::Synced, WalError> {
        Wal::<&mut TestDisk>::sync(sync)
    }

    fn settle(&mut self, synced: Self::Synced) {
        if self.mutant == Some(Mutant::AcknowledgedBeforeSync) {
            self.late.push(synced);
        } else {
            self.wal.settle(synced);
        }
    }
}

/// Returns a write with the same number that only appends these entries.
fn nothing_after(write: &Write, append: Entries) -> Write {
    Write {
        sequence: write.sequence,
        metadata: None,
        snapshot: None,
        compact: None,
        truncate: None,
        append,
    }
}
