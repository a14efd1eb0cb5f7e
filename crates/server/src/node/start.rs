//! Starting a node from its disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::durable::{Driver, DriverError, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{LogIndex, NodeId, WriteSequence};
use raft_consensus::{Log, Output, Persistent, Raft, State};

use super::proposals::OpenProposals;
use super::snapshot::SnapshotPieceBacklog;
use super::work::{Applying, StateMachineLocation};
use super::{Effects, Node, NodeSettings, StartError, snapshot};
use crate::machine::{SessionAnswerFile, Sessions, StateMachine};
use crate::storage::wal::{Listing, OpenError, Recovered, TornTail, Wal, WalError, WalImage};

/// A started node, its first effects, and the torn tail that was cut off its log, if any.
pub type Started<M, D> = (Node<M, Wal<D>>, Effects<Wal<D>>, Option<TornTail>);

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Creates a node from the content of its store. All of `persistent` must be durable. The
    /// effects start the election timer.
    ///
    /// # Errors
    ///
    /// Returns an error if the content is invalid, or if the state machine refuses the snapshot.
    pub fn with_store(
        settings: NodeSettings,
        store: S,
        persistent: Persistent,
        machine: M,
    ) -> Result<(Self, Effects<S>), StartError> {
        let Persistent {
            metadata,
            log,
            snapshot,
        } = persistent;
        let has_evicted_entries = log.last_evicted() > log.base().index;
        if has_evicted_entries && store.log_reader().is_none() {
            return Err(StartError::Image(
                "the log has evicted entries, but its store has no `log_reader`",
            ));
        }

        let mut machine = Sessions::around(machine);
        if let Some(snapshot) = &snapshot {
            snapshot::restore_if_behind(&mut machine, snapshot)?;
        }

        let state = State::recovered(metadata, log, snapshot);
        let raft = Raft::start(settings.raft.clone(), state)?;
        let (driver, _) = Driver::new(store, settings.raft.id, settings.raft.incarnation);
        let mut routes = settings.routes.clone();
        routes.raise_version_at_start(settings.raft.incarnation);

        let mut node = Self {
            settings,
            raft,
            routes,
            driver,
            held_messages: Vec::new(),
            machine: StateMachineLocation::Here(machine),
            applying: Applying::Here,
            snapshot_in_progress: None,
            snapshot_to_restore: None,
            is_hosted: false,
            is_snapshot_wanted: false,
            snapshot_index_at_start: LogIndex::GENESIS,
            snapshot_retry: super::Backoff::default(),
            piece_backlog: SnapshotPieceBacklog::default(),
            budget: super::MemoryBudget::Unlimited,
            refuses_snapshots: false,
            cache: None,
            volume: super::VolumeState::default(),
            proposals: OpenProposals::default(),
            read_queries: BTreeMap::new(),
            due_reads: None,
            waiting_since: None,
            is_ending_waits: false,
            repeated_requests: BTreeSet::new(),
            reads_awaiting_apply: BTreeSet::new(),
            output: Output::default(),
        };

        let mut effects = Effects::default();
        let flushed = node.process_raft_output(&mut effects);
        debug_assert!(flushed.is_ok(), "a start writes nothing");
        Ok((node, effects))
    }

    /// Makes the sessions record their answers in `file`. Must be called before the first step.
    pub(crate) fn keep_answers_in(&mut self, file: SessionAnswerFile) {
        self.machine.expect_here_mut().keep_answers_in(file);
    }

    /// Tells the state machine that a real server runs it. Must be called before the first step.
    pub(crate) fn mark_machine_as_hosted(&mut self) {
        self.machine.expect_here_mut().machine_mut().mark_as_hosted();
    }

    /// Returns the entry at which the state machine has panicked, if it has.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub fn panicked_at(&mut self) -> Option<LogIndex> {
        self.machine.if_here_mut()?.panicked_at()
    }

    pub(crate) fn store(&self) -> &S {
        self.driver.store()
    }

    pub(crate) fn into_store(self) -> S {
        self.driver.into_store()
    }
}

impl<M: StateMachine, D: Disk> Node<M, Wal<D>> {
    /// Creates a node from its disk. The effects start the election timer.
    pub fn start(settings: NodeSettings, disk: D, machine: M) -> Result<Started<M, D>, StartError> {
        let (wal, mut recovered) = Wal::open(disk, settings.identity(), settings.wal)?;
        let torn_tail = recovered.cut.take();
        let persistent = recovered_state(&settings, recovered);
        let (node, effects) = Self::with_store(settings, wal, persistent, machine)?;
        Ok((node, effects, torn_tail))
    }

    /// Returns the log store.
    pub fn wal(&self) -> &Wal<D> {
        self.driver.store()
    }

    /// Lists up to `max_writes` of the newest writes on the disk, newest last. Also returns the number of
    /// the last write.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk can't be read.
    pub fn list(&self, max_writes: usize) -> Result<(Listing, WriteSequence), OpenError> {
        let listing = list(&self.settings, self.wal().disk(), max_writes)?;
        Ok((listing, self.driver.begun()))
    }

    /// Returns the disk, for example to simulate faults.
    pub fn disk_mut(&mut self) -> &mut D {
        self.driver.store_mut().disk_mut()
    }

    /// Closes the log when the server stops. See [`Wal::close`].
    pub fn close(self) {
        drop(self.driver.into_store().close());
    }

    /// Returns the disk as after a crash.
    pub fn into_disk(self) -> D {
        self.driver.into_store().into_disk()
    }
}

/// Returns what a stopped node would start with. Changes nothing.
pub fn inspect<D: Disk>(settings: &NodeSettings, disk: &D) -> Result<Recovered, OpenError> {
    Wal::inspect(disk, settings.identity())
}

/// Lists up to `max_writes` of the newest writes on the disk of a node, newest last. Changes nothing.
pub fn list<D: Disk>(settings: &NodeSettings, disk: &D, max_writes: usize) -> Result<Listing, OpenError> {
    Wal::list(disk, settings.identity(), max_writes)
}

/// Returns the log that a node starts with. If entries were compacted, its first configuration
/// comes from the snapshot.
pub fn recovered_log(settings: &NodeSettings, recovered: &Recovered) -> Log {
    let configuration = match &recovered.snapshot {
        Some(snapshot) if recovered.base.index > LogIndex::GENESIS => Arc::clone(&snapshot.configuration),
        Some(_) | None => Arc::new(settings.genesis.clone()),
    };
    Log::recovered(recovered.base, configuration, recovered.entries.clone())
}

/// Returns the state that a node starts with.
pub fn recovered_state(settings: &NodeSettings, recovered: Recovered) -> Persistent {
    Persistent {
        log: recovered_log(settings, &recovered),
        metadata: recovered.metadata,
        snapshot: recovered.snapshot,
    }
}

/// Writes this state to a disk, so that a node can start from it. Also returns the state of the log
/// store that is not on the disk.
pub fn prepare<D: Disk>(
    settings: &NodeSettings,
    disk: D,
    persistent: Persistent,
) -> Result<(D, WalImage), PrepareError> {
    let (wal, _) = Wal::open(disk, settings.identity(), settings.wal)?;
    let (mut driver, _) = Driver::new(wal, settings.raft.id, settings.raft.incarnation);
    let Persistent {
        metadata,
        mut log,
        snapshot,
    } = persistent;

    // A single write stores everything, with all entries of the log.
    log.seal();
    let base = log.base();
    let write = Write {
        sequence: WriteSequence::new(1),
        metadata: Some(metadata),
        snapshot,
        compact: (base.index > LogIndex::GENESIS).then_some(base),
        truncate: None,
        append: log.slice(log.first_index(), usize::MAX, u64::MAX),
    };

    let pending = driver.begin(&write)?;
    driver.complete(pending.sync())?;

    let wal = driver.into_store();
    let image = wal
        .image()
        .expect("a log that has just been written has not failed");
    Ok((wal.into_disk(), image))
}

/// Reason why a disk can't be prepared.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// The log store can't be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// The log store can't be written.
    #[error(transparent)]
    Write(#[from] DriverError<WalError>),
}

/// Returns the IDs of the first `count` nodes of a new cluster: S1, S2, …
pub fn first_nodes(count: u64) -> impl Iterator<Item = NodeId> {
    (1..=count).map(NodeId::new)
}
