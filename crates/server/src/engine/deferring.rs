//! The log of a real server. Other threads can read it.
//!
//! Each write is *deferred* to the thread that syncs it, so a leader sends its entries while they are encoded
//! and written. A write can also take long: a new segment needs several syncs, and a busy disk blocks even
//! small writes. That must not delay the heartbeats.

#![expect(
    clippy::disallowed_types,
    reason = "the main thread takes this lock only when it may wait for the disk"
)]

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::Persistent;
use raft_consensus::durable::{GroupSync, LogReader, SnapshotWriter, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Configuration, Entries, LogIndex, LogPosition, SnapshotData};

use crate::node::cache::last_to_evict;
use crate::node::{NodeSettings, recovered_state};
use crate::storage::space::DiskSpaceProbe;
use crate::storage::wal::{OpenError, StoredEntriesReader, TornTail, Wal, WalError};

/// A [`Store`] whose `begin` only queues the write.
pub(crate) struct DeferringWal<D: Disk> {
    shared: Arc<SharedWal<D>>,
    deferred: Sender<Write>,
}

/// The part of a [`DeferringWal`] that the sync, snapshot and read threads also use.
pub(crate) struct SharedWal<D> {
    wal: Mutex<Wal<D>>,
    /// Only the holder of the lock takes these writes. So all writes reach the log in their order.
    deferred: Receiver<Write>,
    /// The weight of the entries in `deferred`, and of the deferred entries that are being written.
    deferred_bytes: AtomicU64,
    volume: DiskSpaceProbe,
}

impl<D: Disk> DeferringWal<D> {
    /// Opens a log. Of its entries, only the newest `cached_bytes` stay in memory.
    pub(crate) fn open(
        disk: D,
        volume: DiskSpaceProbe,
        settings: &NodeSettings,
        cached_bytes: u64,
    ) -> Result<(Self, Persistent, Option<TornTail>), OpenError> {
        let (wal, mut recovered) = Wal::open_without_entries(disk, settings.identity(), settings.wal)?;
        let torn_tail = recovered.cut.take();
        let mut content = recovered_state(settings, recovered);

        // Load the entries piece by piece, and evict old ones on the way.
        let log = &mut content.log;
        while log.last_index() < wal.last_index() {
            let stored = wal.open_entries_reader(log.last_index().next());
            let entries = stored
                .and_then(StoredEntriesReader::read)
                .map_err(|source| OpenError::Disk {
                    file: ".".into(),
                    source,
                })?;
            log.extend(entries);
            if let Some(through) = last_to_evict(log, cached_bytes, log.last_index()) {
                log.evict_through(through);
            }
        }
        Ok((Self::new(wal, volume), content, torn_tail))
    }

    fn new(wal: Wal<D>, volume: DiskSpaceProbe) -> Self {
        let (sender, deferred) = unbounded();
        let wal = Mutex::new(wal);
        Self {
            shared: Arc::new(SharedWal {
                wal,
                deferred,
                deferred_bytes: AtomicU64::new(0),
                volume,
            }),
            deferred: sender,
        }
    }

    /// Closes the log. The other threads must have ended. After a panic, it is left as after a crash.
    pub(crate) fn close(self) {
        if let Some(shared) = Arc::into_inner(self.shared)
            && let Ok(wal) = shared.wal.into_inner()
        {
            drop(wal.close());
        }
    }

    /// Lets a simulation inspect the disk, or change it.
    #[cfg(test)]
    pub(crate) fn with_disk<T>(&self, work: impl FnOnce(&mut D) -> T) -> T {
        work(self.shared.wal.lock().unwrap().disk_mut())
    }
}

impl<D: Disk> SharedWal<D> {
    fn lock_wal(&self) -> Result<MutexGuard<'_, Wal<D>>, WalError> {
        self.wal.lock().map_err(|_| WalError::Failed)
    }

    /// Does the deferred writes, and syncs them. An earlier call may have done them all.
    fn write_and_sync_deferred(&self) -> Result<(), WalError> {
        let mut wal = self.lock_wal()?;
        wal.check_not_failed()?;
        let mut last_sync = None;
        for write in self.deferred.try_iter() {
            last_sync = Some(wal.begin(&write)?);
            self.deferred_bytes
                .fetch_sub(write.append.weight(), Ordering::Relaxed);
            if write.snapshot.is_some() {
                wal.roll_segment_if_full_or_disk_low(self.volume.measure())?;
            } else if write.compact.is_some() {
                // The node drops entries without a snapshot only if it needs their space now.
                wal.roll_segment()?;
            }
        }
        let Some(sync) = last_sync else {
            return Ok(());
        };

        // Reads and snapshots need not wait for the sync.
        drop(wal);
        let result = Wal::<D>::sync(sync);
        self.lock_wal()?.settle_or_fail(result)
    }
}

impl<D: Disk + 'static> GroupSync for DeferringWal<D> {}

/// Only one sync may run at a time, and they must run in order.
impl<D: Disk + 'static> Store for DeferringWal<D> {
    type Sync = Arc<SharedWal<D>>;
    type Synced = ();
    type Error = WalError;

    fn begin(&mut self, write: &Write) -> Result<Self::Sync, WalError> {
        self.shared
            .deferred_bytes
            .fetch_add(write.append.weight(), Ordering::Relaxed);
        self.deferred.send(write.clone()).map_err(|_| WalError::Failed)?;
        Ok(Arc::clone(&self.shared))
    }

    fn begin_snapshot(
        &mut self,
        last: LogPosition,
        configuration: &Configuration,
    ) -> io::Result<Box<dyn SnapshotWriter>> {
        Ok(Box::new(LazySnapshotWriter {
            shared: Arc::clone(&self.shared),
            last,
            configuration: configuration.clone(),
            file: None,
            length: 0,
        }))
    }

    fn log_reader(&self) -> Option<Box<dyn LogReader>> {
        Some(Box::new(WalEntryReader(Arc::clone(&self.shared))))
    }

    fn sync(shared: Self::Sync) -> Result<(), WalError> {
        shared.write_and_sync_deferred()
    }

    fn settle(&mut self, (): ()) {}
}

/// Reads evicted entries on the read thread.
struct WalEntryReader<D>(Arc<SharedWal<D>>);

impl<D: Disk> LogReader for WalEntryReader<D> {
    fn read(&mut self, first: LogIndex) -> io::Result<Entries> {
        let wal = self.0.lock_wal().map_err(io::Error::other)?;
        let stored = wal.open_entries_reader(first)?;
        // Writes need not wait for the read.
        drop(wal);
        stored.read()
    }
}

/// Creates the file of a snapshot at its first write, and so on the snapshot thread.
struct LazySnapshotWriter<D> {
    shared: Arc<SharedWal<D>>,
    last: LogPosition,
    configuration: Configuration,
    file: Option<Box<dyn SnapshotWriter>>,
    /// Bytes of the snapshot so far.
    length: u64,
}

impl<D: Disk> LazySnapshotWriter<D> {
    fn take_or_create_file(&mut self) -> io::Result<Box<dyn SnapshotWriter>> {
        self.file.take().map_or_else(|| self.create_file(), Ok)
    }

    fn create_file(&self) -> io::Result<Box<dyn SnapshotWriter>> {
        let mut wal = self.shared.lock_wal().map_err(io::Error::other)?;
        wal.begin_snapshot(self.last, &self.configuration)
    }
}

impl<D: Disk> SnapshotWriter for LazySnapshotWriter<D> {
    fn write(&mut self, data: &[u8]) -> io::Result<()> {
        self.length += data.len() as u64;

        // If the snapshot took the last bytes of the volume, the next write to the log would stop the server.
        let deferred_bytes = self.shared.deferred_bytes.load(Ordering::Relaxed);
        let mut space = self.shared.volume.measure();
        space.free = space.free.saturating_sub(deferred_bytes);
        if !space.allows_snapshot_to_grow(self.length) {
            let reason = format!(
                "the disk has room for only {} MiB of the snapshot",
                self.length >> 20
            );
            return Err(io::Error::new(io::ErrorKind::StorageFull, reason));
        }

        let file = self.take_or_create_file()?;
        self.file.insert(file).write(data)
    }

    fn finish(mut self: Box<Self>) -> io::Result<SnapshotData> {
        self.take_or_create_file()?.finish()
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{ClusterId, Entry, NodeId, Term, WriteSequence};

    use super::*;
    use crate::storage::simulated::SimulatedDisk;
    use crate::storage::wal::{Identity, WalOptions};

    type SimulatedWal = DeferringWal<SimulatedDisk>;

    fn identity() -> Identity {
        Identity {
            cluster: ClusterId::default(),
            node: NodeId::new(1),
        }
    }

    fn open_store(segment_bytes: u64) -> SimulatedWal {
        let options = WalOptions {
            segment_bytes,
            room_bytes: 0,
        };
        let (wal, _) = Wal::open(SimulatedDisk::new(), identity(), options).unwrap();
        DeferringWal::new(wal, DiskSpaceProbe::unknown())
    }

    fn begin_entry(store: &mut SimulatedWal, number: u64) -> Arc<SharedWal<SimulatedDisk>> {
        let write = Write {
            sequence: WriteSequence::new(number),
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append: Entries::new(LogIndex::new(number), vec![Entry::noop(Term::new(1))]),
        };
        store.begin(&write).unwrap()
    }

    #[test]
    fn only_syncs_change_the_disk_and_synced_writes_survive() {
        let mut store = open_store(400);
        let mut random = fastrand::Rng::with_seed(1);
        let mut unsynced = Vec::new();

        for number in 1..=300 {
            let before = store.with_disk(|disk| disk.contents());
            unsynced.push((number, begin_entry(&mut store, number)));
            assert_eq!(store.with_disk(|disk| disk.contents()), before);

            // The sync thread runs only the last sync of a group.
            if let Some((through, work)) = unsynced.drain(..random.usize(..=unsynced.len())).next_back() {
                DeferringWal::sync(work).unwrap();
                let mut disk = store.with_disk(|disk| disk.clone());
                disk.power_cut_losing_everything();
                let entries = Wal::inspect(&disk, identity()).unwrap().entries;
                assert!(entries.last_index().number() >= through);
            }
        }
        assert!(store.shared.lock_wal().unwrap().segment().number() > 10);
    }

    /// The system may forget the pages of a failed sync, and then report success for the next one.
    #[test]
    fn no_sync_succeeds_after_a_failed_one() {
        let mut store = open_store(1 << 20);
        DeferringWal::sync(begin_entry(&mut store, 1)).unwrap();
        let durable_bytes = store.shared.lock_wal().unwrap().end();

        let failing = begin_entry(&mut store, 2);
        let written_with_it = begin_entry(&mut store, 3);
        store.with_disk(|disk| disk.set_syncs_fail(true));
        assert!(matches!(DeferringWal::sync(failing), Err(WalError::Disk { .. })));

        store.with_disk(|disk| disk.set_syncs_fail(false));
        for work in [written_with_it, begin_entry(&mut store, 4)] {
            assert!(matches!(DeferringWal::sync(work), Err(WalError::Failed)));
        }
        assert_eq!(store.shared.lock_wal().unwrap().synced(), durable_bytes);
    }
}
