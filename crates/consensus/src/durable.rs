//! Durability proofs: the types ensure that a message is sent only after the data that it depends
//! on is on disk.
//!
//! # The rule
//!
//! Servers must update their persistent state on stable storage before they respond to RPCs (paper,
//! Figure 2). In detail:
//!
//! 1. A vote request waits until the candidate's term and its vote for itself are durable.
//! 2. A response to a vote request waits until the voter's term and vote are durable.
//! 3. A successful response to AppendEntries waits until all acknowledged entries and the term are
//!    durable.
//! 4. A leader's AppendEntries request does not wait for the leader's own log. The leader writes to
//!    its disk in parallel with its followers (thesis §10.2.1). It counts its own copy of an entry
//!    only when the entry is durable.
//!
//! # How the types enforce it
//!
//! The core wraps each message in [`PendingSend`]. While wrapped, it can be neither read nor sent.
//! [`PendingSend::release`] takes a proof of type [`DurabilityProof`] and returns an [`Outbound`]
//! message. Transports accept only this type.
//!
//! Only a [`Driver`] creates proofs, and only after its [`Store`] has synced a write. `PendingSend`,
//! `DurabilityProof` and `Outbound` have no public constructors. The programs in `tests/durable_types`
//! try to bypass the rule and do not compile.
//!
//! A simulator must save and restore a server in the middle of a write. The feature `simulation` adds
//! functions for this purpose, which bypass the rule. The crates `raft-play` and `raft-simulator` enable
//! that feature, also for an application that depends on them. So these functions are hidden from
//! the documentation. A program that uses only documented items can't bypass the rule.
//!
//! A proof covers a *prefix*: all writes of this incarnation of this server up to a given one are
//! durable. It refers to writes and not to log indices. Otherwise the completed write of an entry
//! could count for another entry that has replaced it.
//!
//! A message that depends on nothing waits for write 0, which recovery has made durable. So all messages
//! take the same path.
//!
//! After a failed sync, a later sync can succeed even though the earlier data was lost. So the driver
//! settles syncs in the order of the writes: a sync that ends early waits until the earlier ones have
//! succeeded.

#[cfg(feature = "simulation")]
#[doc(hidden)]
pub mod simulation;

use std::collections::BTreeMap;
use std::{fmt, io};

use bytes::Bytes;

use crate::types::{
    ClusterId, Configuration, Entries, Envelope, Incarnation, LogIndex, LogPosition, Message, NodeId,
    Snapshot, SnapshotData, Term, WriteSequence,
};

/// Term and vote, which must survive a crash (paper, Figure 2: `currentTerm` and `votedFor`). They
/// are stored as one atomic record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Metadata {
    /// Latest term that the server has seen.
    #[doc(alias = "currentTerm")]
    pub term: Term,
    /// Candidate that the server voted for in this term.
    #[doc(alias = "votedFor")]
    pub vote: Option<NodeId>,
}

/// All changes since the previous write, to be made durable.
///
/// The parts take effect atomically, in this order: metadata, snapshot, compaction, truncation,
/// entries. So a term is never durable later than its entries, and no entry is discarded before a
/// snapshot covers it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Write {
    /// Sequence number: one more than that of the previous write.
    pub sequence: WriteSequence,
    /// The new term and vote, if one of them changed.
    pub metadata: Option<Metadata>,
    /// The new snapshot, which replaces the previous one. This server took it or received it from
    /// the leader.
    pub snapshot: Option<Snapshot>,
    /// Discard all entries up to and including this one, because a snapshot covers them (§7). If
    /// the log does not contain this entry, discard all entries and start an empty log after it.
    pub compact: Option<LogPosition>,
    /// Remove all entries from this index on, because they conflict with the leader's log.
    pub truncate: Option<LogIndex>,
    /// Entries to append, possibly none.
    pub append: Entries,
}

/// Writer for the data of a snapshot. It can be used on another thread than the store.
pub trait SnapshotWriter: Send {
    /// Appends bytes.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    fn write(&mut self, data: &[u8]) -> io::Result<()>;

    /// Makes the data durable in a file of its own. The snapshot is in force only after a [`Write`]
    /// that contains it.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    fn finish(self: Box<Self>) -> io::Result<SnapshotData>;
}

/// Keeps the data of a snapshot in memory.
impl SnapshotWriter for Vec<u8> {
    fn write(&mut self, data: &[u8]) -> io::Result<()> {
        self.extend_from_slice(data);
        Ok(())
    }

    fn finish(self: Box<Self>) -> io::Result<SnapshotData> {
        Ok(Bytes::from(*self).into())
    }
}

/// Reads entries back from a [`Store`]. It runs on another thread, while the store gets further writes.
pub trait LogReader: Send {
    /// Returns the entry at `first`, and as many following ones as are convenient, up to about a MiB.
    ///
    /// The server asks only for entries whose writes are durable. If a later write has removed the
    /// entry, the server ignores the result.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system. The server stops if it still needs the entry.
    fn read(&mut self, first: LogIndex) -> io::Result<Entries>;
}

/// Storage for a server's term, vote, log and snapshot. Implement it to use your own storage.
///
/// Each write takes three steps, so that the slow one can run on another thread: [`begin`](Self::begin),
/// [`sync`](Self::sync) and [`settle`](Self::settle). A [`Driver`] calls them.
pub trait Store {
    /// A write that was not synced yet. It can move to another thread.
    type Sync: Send + 'static;
    /// Result of a successful sync. The store must receive it through [`settle`](Self::settle).
    type Synced: Send + 'static;
    /// Error of a write or a sync.
    type Error: std::error::Error + Send + 'static;

    /// Passes a write to the operating system. The data need not be durable yet, but readers must
    /// see it.
    fn begin(&mut self, write: &Write) -> Result<Self::Sync, Self::Error>;

    /// Starts a snapshot that is written on another thread. By default its data stays in memory
    /// until a [`Write`] contains it.
    fn begin_snapshot(
        &mut self,
        _last: LogPosition,
        _configuration: &Configuration,
    ) -> io::Result<Box<dyn SnapshotWriter>> {
        Ok(Box::new(Vec::new()))
    }

    /// Returns a reader for the entries of this store, including those that it gets later. A server
    /// then keeps only recent entries in memory. By default, it keeps all until a snapshot replaces them.
    fn log_reader(&self) -> Option<Box<dyn LogReader>> {
        None
    }

    /// Makes a write durable. Blocks until the device has finished.
    fn sync(sync: Self::Sync) -> Result<Self::Synced, Self::Error>;

    /// Records that a write is durable.
    ///
    /// The calls come in the order of the writes. After a failed sync there are no further calls,
    /// because a later sync of the same file can succeed although the earlier data is lost.
    fn settle(&mut self, synced: Self::Synced);
}

/// A store whose syncs also make all earlier writes durable. The host can then sync several writes
/// at once (group commit).
pub trait GroupSync: Store {}

/// Proof that all writes up to a given one are durable, for one incarnation of one server.
///
/// The type is not `Clone` and has no public constructor. Only a [`Driver`] creates it.
#[derive(Debug, PartialEq, Eq)]
pub struct DurabilityProof {
    node: NodeId,
    incarnation: Incarnation,
    through: WriteSequence,
}

impl DurabilityProof {
    /// Returns the last durable write.
    pub fn through(&self) -> WriteSequence {
        self.through
    }

    /// Returns the server that made the writes.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Returns the incarnation that made the writes.
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation
    }
}

/// A value that must wait for a write. It can be read or sent only after
/// [`release`](Self::release).
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct PendingSend<T> {
    node: NodeId,
    incarnation: Incarnation,
    waits_for: WriteSequence,
    value: T,
}

impl<T> PendingSend<T> {
    pub(super) fn new(node: NodeId, incarnation: Incarnation, waits_for: WriteSequence, value: T) -> Self {
        Self {
            node,
            incarnation,
            waits_for,
            value,
        }
    }

    /// Returns the write that must be durable first, or 0 if there is nothing to wait for.
    pub fn waits_for(&self) -> WriteSequence {
        self.waits_for
    }

    /// Releases the value if the proof covers the write that it waits for.
    ///
    /// # Errors
    ///
    /// Returns the held value if the proof is for an earlier write, another server or another
    /// incarnation.
    pub fn release(self, proof: &DurabilityProof) -> Result<Outbound<T>, Self> {
        let is_same_incarnation = self.node == proof.node && self.incarnation == proof.incarnation;
        if is_same_incarnation && self.waits_for <= proof.through {
            Ok(Outbound {
                value: self.value,
                stamp: None,
            })
        } else {
            Err(self)
        }
    }
}

impl PendingSend<Envelope> {
    /// Inserts the data of a snapshot chunk, if this message sends one to `follower`. The core
    /// leaves it to the host to read the data: see [`Output::unread`](super::Output::unread).
    pub fn fill_chunk(&mut self, follower: NodeId, data: &Bytes) {
        if self.value.to == follower
            && let Message::InstallSnapshot(chunk) = &mut self.value.message
        {
            chunk.data = data.clone();
        }
    }
}

/// Shows the write, but not the value.
impl<T> fmt::Debug for PendingSend<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "PendingSend(until write {} of {})",
            self.waits_for, self.node
        )
    }
}

/// A value that may leave the server. Transports accept only this type, and only
/// [`PendingSend::release`] creates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Outbound<T> {
    value: T,
    stamp: Option<Stamp>,
}

/// The cluster of a sender. It travels with a message, so that no transport can lose it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Stamp {
    /// The hello message of the connection names this cluster.
    InHello(ClusterId),
    /// The hello message may name an earlier cluster ID, so the message's frame must name this one.
    InFrame(ClusterId),
}

impl<T> Outbound<T> {
    #[doc(hidden)]
    pub fn set_stamp(&mut self, stamp: Stamp) {
        self.stamp = Some(stamp);
    }

    #[doc(hidden)]
    pub fn stamp(&self) -> Option<Stamp> {
        self.stamp
    }

    /// Returns the value.
    pub fn get(&self) -> &T {
        &self.value
    }

    /// Unwraps the value, for a transport.
    pub fn into_inner(self) -> T {
        self.value
    }
}

/// A value that a transport received from another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Inbound<T> {
    value: T,
}

impl<T> Inbound<T> {
    /// Returns the value for modification, before the server processes it.
    pub fn get_mut(&mut self) -> &mut T {
        &mut self.value
    }

    /// Marks a value as received.
    pub fn received(value: T) -> Self {
        Self { value }
    }

    /// Returns the value.
    pub fn get(&self) -> &T {
        &self.value
    }

    /// Unwraps the value.
    pub fn into_inner(self) -> T {
        self.value
    }
}

/// Error of a [`Driver`].
#[derive(Debug, thiserror::Error)]
pub enum DriverError<E: std::error::Error> {
    /// A write or a sync failed. The server must be restarted: the contents of the disk are
    /// unknown, and a later success would prove nothing.
    #[error("the disk failed: {0}")]
    Store(#[source] E),
    /// An earlier write or sync failed.
    #[error("the disk failed earlier; restart the server")]
    Failed,
    /// The writes are not numbered consecutively.
    #[error("expected write {expected}, but got write {found}")]
    OutOfOrder {
        /// Expected sequence number.
        expected: WriteSequence,
        /// Sequence number of the write.
        found: WriteSequence,
    },
}

/// Passes writes to a [`Store`] and creates proofs. It creates the proof for a write only when all
/// earlier writes are durable.
pub struct Driver<S: Store> {
    store: S,
    node: NodeId,
    incarnation: Incarnation,
    /// The last write that was started.
    begun: WriteSequence,
    /// The last write that is durable together with all earlier ones.
    proven: WriteSequence,
    /// Syncs that finished before an earlier one. The key is the first write of the sync, and the
    /// value contains the last one. The store learns of them when the earlier sync has succeeded.
    synced_ahead: BTreeMap<WriteSequence, (WriteSequence, S::Synced)>,
    /// True once a write or a sync has failed.
    failed: bool,
}

/// A write that was passed to the store but not synced yet. It can move to another thread.
pub struct Pending<S: Store> {
    node: NodeId,
    incarnation: Incarnation,
    sequence: WriteSequence,
    sync: S::Sync,
}

/// A write whose sync has finished, successfully or not. [`Driver::complete`] takes it.
pub struct Finished<S: Store> {
    node: NodeId,
    incarnation: Incarnation,
    /// First write that the sync made durable.
    first: WriteSequence,
    /// Last write that the sync made durable.
    sequence: WriteSequence,
    result: Result<S::Synced, S::Error>,
}

impl<S: Store> Pending<S> {
    /// Returns the sequence number of the write.
    pub fn sequence(&self) -> WriteSequence {
        self.sequence
    }

    /// Syncs the write. Blocks until the device has finished.
    #[must_use = "pass the result to the driver to get a proof"]
    pub fn sync(self) -> Finished<S> {
        Finished {
            node: self.node,
            incarnation: self.incarnation,
            first: self.sequence,
            sequence: self.sequence,
            result: S::sync(self.sync),
        }
    }
}

impl<S: GroupSync> Pending<S> {
    /// Makes several writes durable with a single sync of the last one. Returns `None` if there are
    /// no writes.
    ///
    /// The writes must be consecutive, and all earlier ones must already have been passed to a
    /// sync.
    pub fn sync_all(writes: Vec<Self>) -> Option<Finished<S>> {
        let sequences = writes.iter().map(|write| write.sequence);
        assert!(
            sequences
                .clone()
                .zip(sequences.skip(1))
                .all(|(one, next)| one.next() == next),
            "the writes of a group must be consecutive"
        );
        let first = writes.first()?.sequence;
        let last = writes.into_iter().next_back()?;
        Some(Finished { first, ..last.sync() })
    }
}

impl<S: Store> Driver<S> {
    /// Creates a driver for a newly opened store, and the proof that the recovered data is durable.
    ///
    /// The store must have synced the recovered data. The incarnation must be one that this server
    /// never had before.
    pub fn new(store: S, node: NodeId, incarnation: Incarnation) -> (Self, DurabilityProof) {
        Self::starting_at(
            store,
            node,
            incarnation,
            WriteSequence::default(),
            WriteSequence::default(),
        )
    }

    /// `begun` is the last write that was started, and `proven` is the last durable one.
    fn starting_at(
        store: S,
        node: NodeId,
        incarnation: Incarnation,
        begun: WriteSequence,
        proven: WriteSequence,
    ) -> (Self, DurabilityProof) {
        assert!(proven <= begun, "no write can be durable before it was started");
        let driver = Self {
            store,
            node,
            incarnation,
            begun,
            proven,
            synced_ahead: BTreeMap::new(),
            failed: false,
        };
        let proof = driver.proof();
        (driver, proof)
    }

    fn pending(&self, sequence: WriteSequence, sync: S::Sync) -> Pending<S> {
        Pending {
            node: self.node,
            incarnation: self.incarnation,
            sequence,
            sync,
        }
    }

    /// Passes a write to the store. Call [`Pending::sync`] on the result, and pass that to
    /// [`complete`](Self::complete).
    ///
    /// # Errors
    ///
    /// Fails if the store refuses the write. All later calls then fail, too. Also fails if the write does
    /// not have the next sequence number.
    pub fn begin(&mut self, write: &Write) -> Result<Pending<S>, DriverError<S::Error>> {
        if self.failed {
            return Err(DriverError::Failed);
        }
        let expected = self.begun.next();
        if write.sequence != expected {
            return Err(DriverError::OutOfOrder {
                expected,
                found: write.sequence,
            });
        }

        let sync = self.store.begin(write).map_err(|error| self.mark_failed(error))?;
        self.begun = expected;
        Ok(self.pending(expected, sync))
    }

    /// Records a finished sync. Returns a proof if more writes are durable than before.
    ///
    /// # Errors
    ///
    /// Fails if the sync failed. All later calls then fail, too.
    pub fn complete(
        &mut self,
        finished: Finished<S>,
    ) -> Result<Option<DurabilityProof>, DriverError<S::Error>> {
        if self.failed {
            return Err(DriverError::Failed);
        }
        assert!(
            finished.node == self.node && finished.incarnation == self.incarnation,
            "the sync must belong to a write of this driver"
        );
        let synced = finished.result.map_err(|error| self.mark_failed(error))?;

        // Settle this sync only if all earlier ones have succeeded.
        let proven_before = self.proven;
        if finished.first == proven_before.next() {
            self.store.settle(synced);
            self.proven = finished.sequence;
        } else {
            let group = (finished.sequence, synced);
            self.synced_ahead.insert(finished.first, group);
        }

        // Settle the syncs that were waiting for this one.
        while let Some((last, synced)) = self.synced_ahead.remove(&self.proven.next()) {
            self.store.settle(synced);
            self.proven = last;
        }
        Ok((self.proven > proven_before).then(|| self.proof()))
    }

    /// Returns a proof for all writes that are durable now. It releases messages that do not wait
    /// for a later write.
    pub fn proof(&self) -> DurabilityProof {
        DurabilityProof {
            node: self.node,
            incarnation: self.incarnation,
            through: self.proven,
        }
    }

    /// Returns the store.
    pub fn store(&self) -> &S {
        &self.store
    }

    /// Returns the store for modification. It must not be used for writes to the log.
    pub fn store_mut(&mut self) -> &mut S {
        &mut self.store
    }

    /// Stops the driver and returns the store.
    pub fn into_store(self) -> S {
        self.store
    }

    /// Returns the last write that was started.
    pub fn begun(&self) -> WriteSequence {
        self.begun
    }

    /// Returns the last write that is durable together with all earlier ones.
    pub fn proven(&self) -> WriteSequence {
        self.proven
    }

    fn mark_failed(&mut self, error: S::Error) -> DriverError<S::Error> {
        self.failed = true;
        DriverError::Store(error)
    }
}

impl<S: Store + fmt::Debug> fmt::Debug for Driver<S> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let synced_ahead: Vec<_> = self.synced_ahead.keys().collect();
        formatter
            .debug_struct("Driver")
            .field("store", &self.store)
            .field("node", &self.node)
            .field("incarnation", &self.incarnation)
            .field("begun", &self.begun)
            .field("proven", &self.proven)
            .field("synced_ahead", &synced_ahead)
            .field("failed", &self.failed)
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;
    use crate::memory::MemoryStore;
    use crate::types::{InstallSnapshot, Round};

    fn driver() -> (Driver<MemoryStore>, DurabilityProof) {
        Driver::new(MemoryStore, NodeId::new(1), Incarnation::new(1))
    }

    fn write(sequence: u64) -> Write {
        Write {
            sequence: WriteSequence::new(sequence),
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append: Entries::empty(LogIndex::new(1)),
        }
    }

    fn held(waits_for: u64) -> PendingSend<&'static str> {
        PendingSend::new(
            NodeId::new(1),
            Incarnation::new(1),
            WriteSequence::new(waits_for),
            "secret",
        )
    }

    #[test]
    fn a_proof_needs_all_earlier_writes() {
        let (mut driver, _) = driver();
        let [first, second] = [1, 2].map(|sequence| driver.begin(&write(sequence)).unwrap());
        assert_eq!(
            driver.complete(second.sync()).unwrap(),
            None,
            "write 1 is not durable yet"
        );
        let proof = driver
            .complete(first.sync())
            .unwrap()
            .expect("both writes are durable now");
        assert_eq!(proof.through(), WriteSequence::new(2));
    }

    #[test]
    fn group_sync_proves_nothing_before_earlier_write_is_synced() {
        let (mut driver, _) = driver();
        let [first, second, third] = [1, 2, 3].map(|sequence| driver.begin(&write(sequence)).unwrap());

        let group = Pending::sync_all(vec![second, third]).unwrap();
        assert_eq!(driver.complete(group).unwrap(), None, "write 1 may still fail");

        let proof = driver.complete(first.sync()).unwrap().unwrap();
        assert_eq!(proof.through(), WriteSequence::new(3));
    }

    #[test]
    fn a_held_value_needs_a_proof_for_its_write() {
        let (mut driver, start) = driver();
        let held_value = held(1).release(&start).expect_err("write 1 is not durable yet");
        let pending = driver.begin(&write(1)).unwrap();
        let proof = driver.complete(pending.sync()).unwrap().unwrap();
        assert_eq!(held_value.release(&proof).unwrap().into_inner(), "secret");
        assert!(held(2).release(&proof).is_err());
    }

    #[test]
    fn a_proof_of_another_incarnation_releases_nothing() {
        let (_, later) = Driver::new(MemoryStore, NodeId::new(1), Incarnation::new(2));
        assert!(held(0).release(&later).is_err());
        let (_, other) = Driver::new(MemoryStore, NodeId::new(2), Incarnation::new(1));
        assert!(held(0).release(&other).is_err());
    }

    #[test]
    fn writes_must_be_consecutive() {
        let (mut driver, _) = driver();
        assert!(matches!(
            driver.begin(&write(2)),
            Err(DriverError::OutOfOrder { .. })
        ));
    }

    #[test]
    fn a_failed_sync_is_terminal() {
        #[derive(Debug)]
        struct Failing;
        impl Store for Failing {
            type Sync = ();
            type Synced = ();
            type Error = std::io::Error;

            fn begin(&mut self, _: &Write) -> Result<(), Self::Error> {
                Ok(())
            }

            fn sync((): ()) -> Result<(), Self::Error> {
                Err(std::io::ErrorKind::Other.into())
            }

            fn settle(&mut self, (): ()) {}
        }
        let (mut driver, _) = Driver::new(Failing, NodeId::new(1), Incarnation::new(1));
        let [first, second] = [1, 2].map(|sequence| driver.begin(&write(sequence)).unwrap());
        assert!(matches!(
            driver.complete(first.sync()),
            Err(DriverError::Store(_))
        ));
        assert!(matches!(driver.complete(second.sync()), Err(DriverError::Failed)));
        assert!(matches!(driver.begin(&write(3)), Err(DriverError::Failed)));
    }

    /// The store may have written a part of the failed write.
    #[test]
    fn failed_write_is_terminal() {
        struct Full;
        impl Store for Full {
            type Sync = ();
            type Synced = ();
            type Error = io::Error;

            fn begin(&mut self, _: &Write) -> io::Result<()> {
                Err(io::ErrorKind::StorageFull.into())
            }

            fn sync((): ()) -> io::Result<()> {
                Ok(())
            }

            fn settle(&mut self, (): ()) {}
        }
        let (mut driver, _) = Driver::new(Full, NodeId::new(1), Incarnation::new(1));

        assert!(matches!(driver.begin(&write(1)), Err(DriverError::Store(_))));
        assert!(matches!(driver.begin(&write(1)), Err(DriverError::Failed)));
    }

    /// Two followers can be at different offsets of the snapshot.
    #[test]
    fn chunk_is_filled_only_with_data_for_its_follower() {
        let chunk = |data| Envelope {
            from: NodeId::new(1),
            to: NodeId::new(2),
            term: Term::new(1),
            message: Message::InstallSnapshot(InstallSnapshot {
                last: LogPosition::new(LogIndex::new(1), Term::new(1)),
                configuration: Configuration::default().into(),
                offset: 0,
                total: 8,
                data: Bytes::from_static(data),
                round: Round::default(),
            }),
        };
        let mut held = PendingSend::new(
            NodeId::new(1),
            Incarnation::new(1),
            WriteSequence::default(),
            chunk(b""),
        );

        held.fill_chunk(NodeId::new(2), &Bytes::from_static(b"for S2"));
        held.fill_chunk(NodeId::new(3), &Bytes::from_static(b"for S3"));
        assert_eq!(held.value, chunk(b"for S2"));
    }

    #[test]
    fn syncs_are_settled_in_the_order_of_the_writes() {
        #[derive(Default)]
        struct Recording {
            begun: u64,
            settled: Vec<u64>,
        }
        impl Store for Recording {
            type Sync = u64;
            type Synced = u64;
            type Error = Infallible;

            fn begin(&mut self, _: &Write) -> Result<u64, Infallible> {
                self.begun += 1;
                Ok(self.begun)
            }

            fn sync(sync: u64) -> Result<u64, Infallible> {
                Ok(sync)
            }

            fn settle(&mut self, synced: u64) {
                self.settled.push(synced);
            }
        }
        let (mut driver, _) = Driver::new(Recording::default(), NodeId::new(1), Incarnation::new(1));
        let [first, second, third] = [1, 2, 3].map(|sequence| driver.begin(&write(sequence)).unwrap());
        driver.complete(third.sync()).unwrap();
        driver.complete(second.sync()).unwrap();
        assert!(driver.store().settled.is_empty(), "write 1 may still fail");
        driver.complete(first.sync()).unwrap();
        assert_eq!(driver.store().settled, [1, 2, 3]);
    }

    #[test]
    fn debug_output_hides_the_held_value() {
        assert!(!format!("{:?}", held(1)).contains("secret"));
    }
}
