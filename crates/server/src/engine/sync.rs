//! The sync thread. Writes that arrive during a sync share the next one (group commit).

use std::io;
use std::thread::{self, JoinHandle};
use std::time::Instant;

use crossbeam_channel::{Receiver, Sender, unbounded};

use crate::consensus::durable::{Finished, GroupSync, Pending};
use crate::reporting::report::SyncTime;

/// Syncs the writes of a server.
pub(crate) enum Syncer<S: GroupSync> {
    /// On the main thread, for stores without a disk.
    MainThread,
    /// On the sync thread.
    SyncThread(Sender<Pending<S>>),
}

/// Channel with the finished syncs, and the sync thread if there is one.
pub(crate) struct FinishedSyncs<S: GroupSync> {
    pub(crate) receiver: Receiver<Finished<S>>,
    pub(crate) thread: Option<JoinHandle<()>>,
}

impl<S: GroupSync + 'static> Syncer<S> {
    /// Creates a syncer without a thread.
    pub(crate) fn without_thread() -> (Self, FinishedSyncs<S>) {
        let finished_syncs = FinishedSyncs {
            receiver: crossbeam_channel::never(),
            thread: None,
        };
        (Self::MainThread, finished_syncs)
    }

    /// Creates a syncer with a thread.
    pub(crate) fn with_thread(name: String, time: SyncTime) -> io::Result<(Self, FinishedSyncs<S>)> {
        let (writes, pending) = unbounded();
        let (finished, receiver) = unbounded();
        let thread = thread::Builder::new()
            .name(name)
            .spawn(move || sync_all(&pending, &finished, &time))?;
        let thread = Some(thread);
        Ok((Self::SyncThread(writes), FinishedSyncs { receiver, thread }))
    }

    /// True if a thread runs the syncs.
    pub(crate) fn has_thread(&self) -> bool {
        matches!(self, Self::SyncThread(_))
    }

    /// Syncs a write. Returns the result if it is known at once.
    pub(crate) fn sync(&self, pending: Pending<S>) -> Option<Finished<S>> {
        match self {
            Self::MainThread => Some(pending.sync()),
            Self::SyncThread(writes) => {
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
fn sync_all<S: GroupSync>(pending: &Receiver<Pending<S>>, finished: &Sender<Finished<S>>, time: &SyncTime) {
    while let Ok(first) = pending.recv() {
        let group: Vec<_> = std::iter::once(first).chain(pending.try_iter()).collect();
        let begun = Instant::now();
        let done = Pending::sync_all(group);
        time.record(begun.elapsed());
        if let Some(done) = done {
            drop(finished.send(done));
        }
    }
}
