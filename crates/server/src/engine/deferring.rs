//! The log of a real server. It leaves its slow writes to the sync thread, and other threads can read it.
//!
//! A new segment needs several syncs before its first batch. On the main thread, they would delay the
//! heartbeats until the leader is replaced. So such writes are *deferred* to the sync thread. Other writes
//! stay on the main thread, so that they overlap with a sync.

#![expect(
    clippy::disallowed_types,
    reason = "the main thread never waits for this lock"
)]

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::Persistent;
use raft_consensus::durable::{GroupSync, LogReader, SnapshotWriter, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Configuration, Entries, LogIndex, LogPosition, SnapshotData};

use crate::node::cache::last_to_evict;
use crate::node::{NodeSettings, recovered_state};
use crate::storage::space::DiskSpaceProbe;
use crate::storage::wal::{OpenError, StoredEntriesReader, TornTail, Wal, WalError, WalSync};

/// The heaviest write of the main thread, in bytes.
const QUICK_BYTES: u64 = 1 << 20;

/// A [`Store`] that writes on the main thread only if that is quick and the log is not locked.
pub(crate) struct DeferringWal<D: Disk> {
    shared: Arc<SharedWal<D>>,
    deferred: Sender<Write>,
    /// The last finished sync, if another thread held the lock when it was reported.
    unsettled: Option<WalSync<D::Synced>>,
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

/// The work that makes a write durable, with all earlier ones.
pub(crate) enum RemainingSyncWork<D: Disk> {
    /// The main thread has done the write.
    Sync(WalSync<D::Sync>),
    /// The write is deferred.
    WriteAndSync(Arc<SharedWal<D>>),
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
            unsettled: None,
        }
    }

    /// Closes the log. The other threads must have ended. After a panic, it is left as after a crash.
    pub(crate) fn close(mut self) {
        self.try_to_settle();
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

    /// Reports the last finished sync to the log, unless another thread holds the lock.
    fn try_to_settle(&mut self) {
        let Ok(mut wal) = self.shared.wal.try_lock() else {
            return;
        };
        if let Some(synced) = self.unsettled.take() {
            wal.settle(synced);
        }
    }
}

impl<D: Disk> SharedWal<D> {
    /// Does the deferred writes, and returns the sync of the last. `None` if an earlier call has done them
    /// all.
    fn write_deferred(&self) -> Result<Option<WalSync<D::Sync>>, WalError> {
        let mut wal = self.wal.lock().map_err(|_| WalError::Failed)?;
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
        Ok(last_sync)
    }
}

/// True if the main thread can do this write without a long wait for the disk.
fn is_quick_write<D: Disk>(wal: &Wal<D>, write: &Write) -> bool {
    wal.is_ready() && write.append.weight() <= QUICK_BYTES && !replaces_files(write)
}

/// True if the write makes older snapshot files or segments obsolete.
fn replaces_files(write: &Write) -> bool {
    write.snapshot.is_some() || write.compact.is_some()
}

impl<D: Disk + 'static> GroupSync for DeferringWal<D> {}

/// Only one sync may run at a time, and they must run in order.
impl<D: Disk + 'static> Store for DeferringWal<D> {
    type Sync = RemainingSyncWork<D>;
    type Synced = Option<WalSync<D::Synced>>;
    type Error = WalError;

    fn begin(&mut self, write: &Write) -> Result<RemainingSyncWork<D>, WalError> {
        // A write must not overtake a deferred one.
        match self.shared.wal.try_lock() {
            Ok(mut wal) if self.deferred.is_empty() && is_quick_write(&wal, write) => {
                wal.begin(write).map(RemainingSyncWork::Sync)
            }
            Ok(_) | Err(_) => {
                self.shared
                    .deferred_bytes
                    .fetch_add(write.append.weight(), Ordering::Relaxed);
                self.deferred.send(write.clone()).map_err(|_| WalError::Failed)?;
                Ok(RemainingSyncWork::WriteAndSync(Arc::clone(&self.shared)))
            }
        }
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

    fn sync(work: RemainingSyncWork<D>) -> Result<Self::Synced, WalError> {
        let sync = match work {
            RemainingSyncWork::Sync(sync) => Some(sync),
            RemainingSyncWork::WriteAndSync(shared) => shared.write_deferred()?,
        };
        sync.map(Wal::<D>::sync).transpose()
    }

    fn settle(&mut self, synced: Self::Synced) {
        self.unsettled = synced.or(self.unsettled.take());
        self.try_to_settle();
    }
}

/// Reads evicted entries on the read thread.
struct WalEntryReader<D>(Arc<SharedWal<D>>);

impl<D: Disk> LogReader for WalEntryReader<D> {
    fn read(&mut self, first: LogIndex) -> io::Result<Entries> {
        let wal = self
            .0
            .wal
            .lock()
            .map_err(|_| io::Error::other(WalError::Failed))?;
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
        let mut wal = self
            .shared
            .wal
            .lock()
            .map_err(|_| io::Error::other(WalError::Failed))?;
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

    #[test]
    fn only_syncs_begin_segments_and_synced_writes_survive() {
        let identity = Identity {
            cluster: ClusterId::default(),
            node: NodeId::new(1),
        };
        let options = WalOptions {
            segment_bytes: 400,
            room_bytes: 0,
        };
        let (wal, _) = Wal::open(SimulatedDisk::new(), identity, options).unwrap();
        let mut store = DeferringWal::new(wal, DiskSpaceProbe::unknown());
        let shared = Arc::clone(&store.shared);
        let segment = || shared.wal.lock().unwrap().segment();
        let mut random = fastrand::Rng::with_seed(1);
        let mut unsynced = Vec::new();

        for number in 1..=300 {
            let write = Write {
                sequence: WriteSequence::new(number),
                metadata: None,
                snapshot: None,
                compact: None,
                truncate: None,
                append: Entries::new(LogIndex::new(number), vec![Entry::noop(Term::new(1))]),
            };
            let before = segment();
            let other_thread = (random.u8(..5) == 0).then(|| shared.wal.lock());
            unsynced.push((number, store.begin(&write).unwrap()));
            drop(other_thread);
            assert_eq!(segment(), before);

            // The sync thread runs only the last sync of a group.
            if let Some((through, work)) = unsynced.drain(..random.usize(..=unsynced.len())).next_back() {
                store.settle(DeferringWal::sync(work).unwrap());
                let mut disk = shared.wal.lock().unwrap().disk().clone();
                disk.power_cut_losing_everything();
                assert!(
                    Wal::inspect(&disk, identity)
                        .unwrap()
                        .entries
                        .last_index()
                        .number()
                        >= through
                );
            }
        }
        assert!(segment().number() > 10);
    }
}
