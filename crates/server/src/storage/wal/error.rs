//! Errors of the write-ahead log.

use std::io;

use raft_consensus::types::{LogIndex, LogPosition};

use super::Identity;

/// Reason why a write to the log failed.
#[derive(Debug, thiserror::Error)]
pub enum WalError {
    /// The disk returned an error.
    #[error("{file}: {source}")]
    Disk {
        /// Name of the file.
        file: String,
        /// Cause.
        #[source]
        source: io::Error,
    },
    /// The write does not continue the log.
    #[error("{0}")]
    OutOfPlace(#[from] OutOfPlace),
    /// A command is too long for a record, or a segment is too long for this machine.
    #[error("an entry or a segment is too large for the log")]
    TooLarge,
    /// An earlier write or sync failed. It is unknown how much of it is on the disk, so the log must be
    /// opened again.
    #[error("an earlier write to the log failed; restart the server")]
    Failed,
}

/// A change that does not match the log before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum OutOfPlace {
    /// The first new entry does not follow the last one.
    #[error("entries start at index {found}, but the log continues at {expected}")]
    Append {
        /// Index after the last entry.
        expected: LogIndex,
        /// Index of the first new entry.
        found: LogIndex,
    },
    /// The truncation starts outside the log.
    #[error("can't truncate from index {from}: the log begins after {base} and ends at {last}")]
    Truncate {
        /// First index to remove.
        from: LogIndex,
        /// Index before the first entry.
        base: LogIndex,
        /// Index of the last entry.
        last: LogIndex,
    },
    /// The snapshot does not include all compacted entries.
    #[error("a snapshot up to index {last}, but the log was compacted up to {base}")]
    Snapshot {
        /// Last entry that the snapshot includes.
        last: LogPosition,
        /// Last compacted entry.
        base: LogPosition,
    },
    /// The compaction goes past the current snapshot.
    #[error("compaction up to index {through}{}", describe_missing_snapshot(*.snapshot))]
    Compact {
        /// Last entry to compact.
        through: LogPosition,
        /// Last index that the current snapshot includes, or `None` if there is no snapshot.
        snapshot: Option<LogIndex>,
    },
    /// The log would exceed the largest index.
    #[error("the entries exceed the largest index")]
    Overflow,
}

/// Returns the end of the message for a compaction that the current snapshot does not cover.
fn describe_missing_snapshot(snapshot: Option<LogIndex>) -> String {
    match snapshot {
        Some(last) => format!(", but the current snapshot ends at {last}"),
        None => " without a snapshot".into(),
    }
}

/// Advice if a disk has lost data that its server acknowledged. Starting the server with an empty
/// log or an old copy of its files could lose committed entries.
pub const LOST: &str = "remove this server from the cluster, and add a new one under a new id";

/// Reason why a log can't be opened. The files are unchanged. The text says what to do.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The disk returned an error.
    #[error("{file}: {source}")]
    Disk {
        /// Name of the file.
        file: String,
        /// Cause.
        #[source]
        source: io::Error,
    },
    /// The file has the format of another version of this program.
    #[error(
        "{file}: format version {found}, this build reads {supported}; open it with the version of raft-play that wrote it"
    )]
    Version {
        /// Name of the file.
        file: String,
        /// Version of the file.
        found: u32,
        /// Version that this program reads.
        supported: u32,
    },
    /// The file belongs to another cluster or node.
    #[error("{file}: belongs to {found}, not to {expected}")]
    Foreign {
        /// Name of the file.
        file: String,
        /// Owner of the file.
        found: Identity,
        /// Expected owner.
        expected: Identity,
    },
    /// A segment is missing that still holds entries of the log.
    #[error("{file}: missing, although later files exist; {LOST}")]
    Missing {
        /// Name of the segment file.
        file: String,
    },
    /// The newest segment is missing.
    #[error("{file}: missing, although it was the newest segment of the log; {LOST}")]
    NewestMissing {
        /// Name of the segment file.
        file: String,
    },
    /// The current snapshot is missing.
    #[error("{file}: missing, although the log needs this snapshot up to index {last}; {LOST}")]
    SnapshotMissing {
        /// Name of the snapshot file.
        file: String,
        /// Last entry that the snapshot includes.
        last: LogPosition,
    },
    /// The current snapshot can't be read. It was synced before the log named it, so the disk has
    /// lost data.
    #[error("{file}: damaged at byte {offset}, the snapshot up to index {last}: {damage}; {LOST}")]
    SnapshotDamaged {
        /// Name of the snapshot file.
        file: String,
        /// Offset of the damage in bytes.
        offset: u64,
        /// Last entry that the snapshot includes.
        last: LogPosition,
        /// Kind of damage.
        damage: SnapshotDamage,
    },
    /// Synced data is damaged. The disk has lost data that the node acknowledged, so the node must
    /// not continue under its ID.
    #[error("{file}: damaged at byte {offset}, after index {index}: {damage}; {evidence}; {LOST}")]
    Damaged {
        /// Name of the segment file.
        file: String,
        /// Offset of the damaged record in bytes.
        offset: u64,
        /// Last readable index before the damage.
        index: LogIndex,
        /// Kind of damage.
        damage: Damage,
        /// Why this is not a torn tail.
        evidence: Evidence,
    },
    /// The checksum is right, but the content is invalid.
    #[error("{file}: inconsistent at byte {offset}, after index {index}: {reason}; {LOST}")]
    Inconsistent {
        /// Name of the segment file.
        file: String,
        /// Offset of the record in bytes.
        offset: u64,
        /// Last index before the record.
        index: LogIndex,
        /// What is invalid.
        reason: Inconsistency,
    },
    /// A saved state does not match the log on this disk.
    #[error(
        "the save states that {synced} bytes of {file} are synced, but the value must be from {marked} to {bytes}"
    )]
    Image {
        /// Name of the segment file.
        file: String,
        /// Synced length according to the saved state, in bytes.
        synced: u64,
        /// Length of the segment in bytes.
        bytes: u64,
        /// Synced length according to the segment itself, in bytes.
        marked: u64,
    },
}

/// Damage to a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Damage {
    /// The file ends within the record, or the stored length is wrong.
    #[error("the file ends within a record")]
    Incomplete,
    /// Zeros instead of a record.
    #[error("zeros instead of a record")]
    Blank,
    /// The checksum does not match. Bytes are wrong, or the record belongs to another place or
    /// segment.
    #[error("the checksum does not match")]
    Checksum,
}

/// Damage to a snapshot file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum SnapshotDamage {
    /// The length differs from the one in the log.
    #[error("it has {found} bytes and must have {expected}")]
    Length {
        /// Actual length in bytes.
        found: u64,
        /// Length according to the log, in bytes.
        expected: u64,
    },
    /// The file does not begin with the magic number of a snapshot.
    #[error("it does not begin like a snapshot file")]
    Magic,
    /// The checksum does not match.
    #[error("the checksum does not match")]
    Checksum,
    /// The file is a valid snapshot, but not the one that the log names.
    #[error("it is not the snapshot that the log names")]
    Another,
    /// The checksum is right, but the content is invalid.
    #[error("its content is invalid")]
    Unreadable,
}

/// Proof that damaged data was synced, so that the damage is not a torn tail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Evidence {
    /// A later mark states that the segment was synced up to this offset.
    #[error("everything before byte {0} had been synced")]
    Synced(u64),
    /// The segment is closed. The next one is created only after a sync.
    #[error("the segment is closed, and was synced before the next began")]
    Closed,
    /// The segment is the oldest one left. Older ones are removed only after its header was synced.
    #[error("older segments were removed, which happens only after its header is synced")]
    First,
    /// Records follow the header of the segment. The header is synced before the first record is
    /// written.
    #[error("a segment's header is synced before anything follows it")]
    Header,
}

/// Reason why a record with a correct checksum is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Inconsistency {
    /// The change does not match the log before it.
    #[error("{0}")]
    OutOfPlace(#[from] OutOfPlace),
    /// This version does not know the kind of the record.
    #[error("unknown record kind {0}")]
    Kind(u8),
    /// The payload of the record can't be decoded.
    #[error("the payload can't be decoded")]
    Payload,
    /// A change outside a batch.
    #[error("a record outside any batch")]
    OutsideBatch,
    /// A batch header inside a batch.
    #[error("a batch within a batch")]
    BatchInBatch,
    /// The mark of a batch is greater than the offset of the batch.
    #[error("a batch states a synced length past its own offset")]
    Mark,
    /// The header has another number than the file name, or another state than the earlier segments
    /// lead to.
    #[error("the header does not match the earlier segments")]
    Header,
}
