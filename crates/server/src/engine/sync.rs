//! The sync thread. Writes that arrive during a sync share the next one (group commit).

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::durable::{Finished, GroupSync, Pending};

use crate::engine::yielding;
use crate::reporting::report::SyncTimeHistogram;

/// A longer sync on the main thread would delay reads and answers to heartbeats.
const QUICK_SYNC: Duration = Duration::from_millis(20);
/// The disk counts as quick after this number of quick syncs in a row.
const QUICK_STREAK: u32 = 32;

/// The number of quick syncs in a row, up to [`QUICK_STREAK`]. Only one thread syncs at a time.
#[derive(Clone, Default)]
pub(crate) struct QuickSyncStreak(Arc<AtomicU32>);

impl QuickSyncStreak {
    fn length(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    /// Extends the streak after a quick sync, and resets it after a slow one.
    fn record_sync(&self, time: Duration) {
        let length = if time < QUICK_SYNC { self.length() + 1 } else { 0 };
        self.0.store(length.min(QUICK_STREAK), Ordering::Relaxed);
    }
}

/// Syncs the writes of a server.
pub(crate) enum WalSyncer<S: GroupSync> {
    /// On the main thread, for stores without a disk.
    MainThread,
    /// On the sync thread.
    SyncThread(Sender<Pending<S>>, QuickSyncStreak),
}

/// Channel with the finished syncs, and the sync thread if there is one.
pub(crate) struct FinishedSyncReceiver<S: GroupSync> {
    pub(crate) receiver: Receiver<Finished<S>>,
    pub(crate) thread: Option<JoinHandle<()>>,
}

impl<S: GroupSync + 'static> WalSyncer<S> {
    /// Creates a syncer without a thread.
    pub(crate) fn without_thread() -> (Self, FinishedSyncReceiver<S>) {
        let finished_syncs = FinishedSyncReceiver {
            receiver: crossbeam_channel::never(),
            thread: None,
        };
        (Self::MainThread, finished_syncs)
    }

    /// Creates a syncer with a thread.
    pub(crate) fn with_thread(
        name: String,
        sync_times: SyncTimeHistogram,
    ) -> io::Result<(Self, FinishedSyncReceiver<S>)> {
        let (writes, pending) = unbounded();
        let (finished, receiver) = unbounded();
        let streak = QuickSyncStreak::default();
        let syncer = Self::SyncThread(writes, streak.clone());
        let thread = thread::Builder::new()
            .name(name)
            .spawn(move || run_syncs(&pending, &finished, &sync_times, &streak))?;
        let thread = Some(thread);
        Ok((syncer, FinishedSyncReceiver { receiver, thread }))
    }

    /// True if a thread runs the syncs.
    pub(crate) fn has_thread(&self) -> bool {
        matches!(self, Self::SyncThread(..))
    }

    /// True if the latest syncs were quick. A disk that has not been tried counts as slow.
    pub(crate) fn is_quick(&self) -> bool {
        match self {
            Self::MainThread => true,
            Self::SyncThread(_, streak) => streak.length() == QUICK_STREAK,
        }
    }

    /// Counts a sync on the main thread towards [`is_quick`](Self::is_quick).
    pub(crate) fn record_main_thread_sync(&self, time: Duration) {
        if let Self::SyncThread(_, streak) = self {
            streak.record_sync(time);
        }
    }

    /// Syncs a write. Without a sync thread, returns the result. Otherwise it arrives in the
    /// [`FinishedSyncReceiver`].
    pub(crate) fn sync_inline_or_queue(&self, pending: Pending<S>) -> Option<Finished<S>> {
        match self {
            Self::MainThread => Some(pending.sync()),
            Self::SyncThread(writes, _) => {
                // If the thread is gone, it has reported a failed sync, or the server is about to
                // stop.
                drop(writes.send(pending));
                None
            }
        }
    }
}

/// Syncs writes until the channel is closed. A server that is stopping waits for all syncs, but not
/// for their results.
fn run_syncs<S: GroupSync>(
    pending: &Receiver<Pending<S>>,
    finished: &Sender<Finished<S>>,
    sync_times: &SyncTimeHistogram,
    streak: &QuickSyncStreak,
) {
    for first in yielding::receive_until_closed(pending) {
        let group: Vec<_> = std::iter::once(first).chain(pending.try_iter()).collect();
        let begun = Instant::now();
        let result = Pending::sync_all(group);
        let elapsed = begun.elapsed();

        sync_times.record(elapsed);
        streak.record_sync(elapsed);
        if let Some(result) = result {
            drop(finished.send(result));
        }
    }
}
