//! The sync thread. Writes that arrive during a sync share the next one (group commit).

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::durable::{Finished, GroupSync, Pending};
use raft_consensus::types::{Configuration, NodeId, majority_of};

use crate::engine::yielding;
use crate::reporting::report::SyncTimeHistogram;

/// A longer sync on the main thread would delay reads and answers to heartbeats.
const QUICK_SYNC: Duration = Duration::from_millis(20);
/// The disk counts as quick after this number of quick syncs in a row.
const QUICK_STREAK: u32 = 32;

/// How long the latest syncs took. Only one thread syncs at a time.
#[derive(Default)]
pub(crate) struct RecentSyncs {
    /// The number of quick syncs in a row, up to [`QUICK_STREAK`].
    quick_streak: AtomicU32,
    last_micros: AtomicU32,
}

impl RecentSyncs {
    fn quick_streak(&self) -> u32 {
        self.quick_streak.load(Ordering::Relaxed)
    }

    /// Extends the streak after a quick sync, and resets it after a slow one.
    fn record_sync(&self, time: Duration) {
        let length = if time < QUICK_SYNC {
            self.quick_streak() + 1
        } else {
            0
        };
        self.quick_streak
            .store(length.min(QUICK_STREAK), Ordering::Relaxed);

        let micros = u32::try_from(time.as_micros()).unwrap_or(u32::MAX);
        self.last_micros.store(micros, Ordering::Relaxed);
    }
}

/// True if a majority remains while this follower and all other spare ones are silent.
///
/// Even a disk that was always quick can stall, and servers can share one. If all followers then waited on their
/// main threads, the leader would hear no majority, and step down. Each follower gets the same answer for each
/// other one, so they need no agreement.
pub(crate) fn is_spare_follower(configuration: &Configuration, leader: NodeId, follower: NodeId) -> bool {
    configuration.electorates().all(|voters| {
        let spare_count = voters.len().saturating_sub(majority_of(voters));
        let mut followers = voters.iter().filter(|voter| **voter != leader);
        let rank = followers.position(|voter| *voter == follower);
        rank.is_none_or(|rank| rank < spare_count)
    })
}

/// Syncs the writes of a server.
pub(crate) enum WalSyncer<S: GroupSync> {
    /// On the main thread, for stores without a disk.
    MainThread,
    /// On the sync thread.
    SyncThread(Sender<Pending<S>>, Arc<RecentSyncs>),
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
        let recent = Arc::<RecentSyncs>::default();
        let syncer = Self::SyncThread(writes, Arc::clone(&recent));
        let thread = thread::Builder::new()
            .name(name)
            .spawn(move || run_syncs(&pending, &finished, &sync_times, &recent))?;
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
            Self::SyncThread(_, recent) => recent.quick_streak() == QUICK_STREAK,
        }
    }

    /// Returns the length of the last sync, or `None` without a disk.
    pub(crate) fn last_sync_time(&self) -> Option<Duration> {
        let Self::SyncThread(_, recent) = self else {
            return None;
        };
        Some(Duration::from_micros(
            recent.last_micros.load(Ordering::Relaxed).into(),
        ))
    }

    /// Counts a sync on the main thread among the recent ones.
    pub(crate) fn record_main_thread_sync(&self, time: Duration) {
        if let Self::SyncThread(_, recent) = self {
            recent.record_sync(time);
        }
    }

    /// Queues a write, whose result then arrives in the [`FinishedSyncReceiver`]. Without a sync thread,
    /// returns the write.
    pub(crate) fn queue_or_return_write(&self, pending: Pending<S>) -> Option<Pending<S>> {
        match self {
            Self::MainThread => Some(pending),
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
    recent: &RecentSyncs,
) {
    for first in yielding::receive_until_closed(pending) {
        let group: Vec<_> = std::iter::once(first).chain(pending.try_iter()).collect();
        let begun = Instant::now();
        let result = Pending::sync_all(group);
        let elapsed = begun.elapsed();

        sync_times.record(elapsed);
        recent.record_sync(elapsed);
        if let Some(result) = result {
            drop(finished.send(result));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Returns the servers from 1 to 6 whose bits are set.
    fn servers_in(bits: u64) -> BTreeSet<NodeId> {
        let numbers = (1..=6).filter(|number| bits >> (number - 1) & 1 == 1);
        numbers.map(NodeId::new).collect()
    }

    #[test]
    fn each_set_of_voters_keeps_a_majority_without_the_spare_followers() {
        for (new, old) in (1..64).flat_map(|new| (0..64).map(move |old| (new, old))) {
            let mut configuration = Configuration::of_voters(servers_in(new));
            configuration.outgoing = (old > 0).then(|| servers_in(old));

            for leader in configuration.all_voters() {
                let answers = |voter: &&NodeId| {
                    **voter == leader || !is_spare_follower(&configuration, leader, **voter)
                };
                for voters in configuration.electorates() {
                    let answering_count = voters.iter().filter(answers).count();
                    assert!(
                        2 * answering_count > voters.len(),
                        "{leader} in {configuration:?}"
                    );
                    if !configuration.is_joint() {
                        assert_eq!(answering_count, configuration.majority());
                    }
                }
            }
        }
    }
}
