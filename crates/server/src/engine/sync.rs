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
const QUICK: Duration = Duration::from_millis(20);
/// The disk counts as quick after this number of quick syncs in a row.
const STREAK: u32 = 32;

/// The number of quick syncs in a row, up to [`STREAK`]. Only one thread syncs at a time.
#[derive(Clone, Default)]
pub(crate) struct QuickSyncStreak(Arc<AtomicU32>);

impl QuickSyncStreak {
    fn length(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    fn note(&self, time: Duration) {
        let length = if time < QUICK { self.length() + 1 } else { 0 };
        self.0.store(length.min(STREAK), Ordering::Relaxed);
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
        let finished_sync_receiver = FinishedSyncReceiver {
            receiver: crossbeam_channel::never(),
            thread: None,
        };
        (Self::MainThread, finished_sync_receiver)
    }

    /// Creates a syncer with a thread.
    pub(crate) fn with_thread(
        name: String,
        time: SyncTimeHistogram,
    ) -> io::Result<(Self, FinishedSyncReceiver<S>)> {
        let (writes, pending) = unbounded();
        let (finished, receiver) = unbounded();
        let streak = QuickSyncStreak::default();
        let syncer = Self::SyncThread(writes, streak.clone());
        let thread = thread::Builder::new()
            .name(name)
            .spawn(move || sync_all(&pending, &finished, &time, &streak))?;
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
            Self::SyncThread(_, streak) => streak.length() == STREAK,
        }
    }

    /// Takes note of a sync that the main thread has made itself.
    pub(crate) fn note_time(&self, time: Duration) {
        if let Self::SyncThread(_, streak) = self {
            streak.note(time);
        }
    }

    /// Syncs a write. Returns the result if it is known at once.
    pub(crate) fn sync(&self, pending: Pending<S>) -> Option<Finished<S>> {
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
fn sync_all<S: GroupSync>(
    pending: &Receiver<Pending<S>>,
    finished: &Sender<Finished<S>>,
    time: &SyncTimeHistogram,
    streak: &QuickSyncStreak,
) {
    for first in yielding::messages(pending) {
        let group: Vec<_> = std::iter::once(first).chain(pending.try_iter()).collect();
        let begun = Instant::now();
        let done = Pending::sync_all(group);
        let elapsed = begun.elapsed();
        time.record(elapsed);
        streak.note(elapsed);
        if let Some(done) = done {
            drop(finished.send(done));
        }
    }
}
