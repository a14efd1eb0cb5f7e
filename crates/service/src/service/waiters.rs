//! Requests that wait for a change of a key. A write wakes only those in the bucket of its key.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{sleep, timeout};

use super::failure::RequestError;
use super::http::HandlerState;
use super::keys::ReadConsistencyLevel;
use super::store::{BUCKETS, ChangedKeyBuckets, InternalStoreQuery, LastDeletion, Value, bucket_of};
use crate::http_server::ClientSocket;

/// The changes of this time share one look at the store.
const INTERVAL: Duration = Duration::from_millis(10);

/// A restored cluster skips at least twice this number of indices. The old one can have used some of them.
const RESTORE_GAP: u64 = 1 << 31;

pub(super) struct KeyWaiters {
    places: Semaphore,
    buckets: Vec<Notify>,
    /// Becomes true when the service must stop.
    stop: watch::Sender<bool>,
}

impl KeyWaiters {
    pub(super) fn new(most: usize, stop: watch::Sender<bool>) -> Self {
        Self {
            places: Semaphore::new(most),
            buckets: (0..BUCKETS).map(|_| Notify::new()).collect(),
            stop,
        }
    }

    fn wake_all(&self) {
        self.buckets.iter().for_each(Notify::notify_waiters);
    }
}

/// Wakes waiters and notes the size of the store, until the server stops.
pub(super) async fn follow_store(state: Arc<HandlerState>, mut applied: watch::Receiver<LogIndex>) {
    let mut seen = 0;
    while state.server.ended().is_none() {
        let news = state
            .ask(InternalStoreQuery::News { seen }, ReadConsistencyLevel::Local)
            .await;
        let Ok((_, (size, ChangedKeyBuckets { count, buckets }))) = news else {
            sleep(INTERVAL).await;
            continue;
        };
        seen = count;
        // If this fails, the next request asks again.
        drop(state.look_for_base(ReadConsistencyLevel::Local).await);
        // This size can be older than a write that was answered, so it must not lower the estimate.
        state.store_bytes.fetch_max(size, Ordering::Relaxed);
        match buckets {
            Some(buckets) => buckets
                .into_iter()
                .for_each(|bucket| state.waiters.buckets[bucket].notify_waiters()),
            None => state.waiters.wake_all(),
        }
        sleep(INTERVAL).await;
        // If the store is gone, the next question fails.
        drop(applied.changed().await);
    }
    state.waiters.wake_all();
}

/// The result of a wait.
pub(super) enum KeyWaitResult {
    /// The state at this index has another value.
    Changed(LogIndex, Option<Value>),
    /// The key has not changed, and the client's next wait begins after this index.
    Unchanged(LogIndex),
}

/// Waits until a key is written or deleted after this index.
///
/// Any later state proves a change. But only a read of this `level` proves that there was none: the
/// server may be cut off, or removed. The wait ends early if the client closes its `socket`.
pub(super) async fn next_change(
    state: &HandlerState,
    key: &Bytes,
    (after, level): (LogIndex, ReadConsistencyLevel),
    wait: Duration,
    socket: Option<&ClientSocket>,
) -> Result<KeyWaitResult, RequestError> {
    let _place = state
        .waiters
        .places
        .try_acquire()
        .map_err(|_| RequestError::unavailable("too many requests wait; try again later"))?;
    let status = state.server.status()?;
    if !status.configuration.is_member(status.id) {
        // A removed server must not keep the client waiting.
        state.read(key, level).await?;
    }

    let end = async {
        match socket {
            Some(socket) => drop(timeout(wait, socket.closed()).await),
            None => sleep(wait).await,
        }
    };
    let mut stop = state.waiters.stop.subscribe();
    tokio::select! {
        biased;
        waited = watch_key(state, key, (after, level), end) => waited,
        _ = stop.wait_for(|is_stopping| *is_stopping) => {
            Err(RequestError::unavailable("the server is stopping; ask another one"))
        }
        failure = loss_of_contact(state, level) => Err(failure),
    }
}

/// Waits until two reads in a row have failed. A single one can fail in any election.
async fn loss_of_contact(state: &HandlerState, level: ReadConsistencyLevel) -> RequestError {
    let election_timeout = Duration::from_millis(state.policy.election_timeout_ms.unwrap_or(1000));
    let mut has_failed = false;
    loop {
        sleep(election_timeout).await;
        match state.query(Bytes::new(), level).await {
            Err(failure) if has_failed => return failure,
            read => has_failed = read.is_err(),
        }
    }
}

async fn watch_key(
    state: &HandlerState,
    key: &Bytes,
    (after, level): (LogIndex, ReadConsistencyLevel),
    end: impl Future<Output = ()>,
) -> Result<KeyWaitResult, RequestError> {
    let mut end = pin!(end);
    let mut existed = false;
    let mut is_over = false;
    let mut is_unreached = false;
    loop {
        let changed = state.waiters.buckets[bucket_of(key)].notified();
        let (applied, value) = state
            .read(
                key,
                if is_over {
                    level
                } else {
                    ReadConsistencyLevel::Local
                },
            )
            .await?;
        if applied < after && !is_unreached {
            is_unreached = is_beyond_cluster(state, after, level).await;
        }
        let is_missing = value.is_none();

        // A client of the old cluster can have seen a later value than that of the backup.
        let is_restored = applied.since(after) >= RESTORE_GAP;
        let is_seen = |written| written == after || (written < after && !is_restored);
        match value {
            // The client has seen a later state than this one.
            _ if applied < after => {}
            Some(value) if is_seen(value.written) => existed = true,
            None if !existed && !may_be_deleted(state, key, after).await? => {}
            value => return Ok(KeyWaitResult::Changed(applied, value)),
        }
        if is_over {
            // The client may have waited for a future index, or may have its index from an earlier cluster.
            // In the second case it needs today's value, which a wait after index 0 gets at once.
            return Ok(match (is_unreached, is_missing) {
                (true, true) => KeyWaitResult::Changed(applied, None),
                (true, false) => KeyWaitResult::Unchanged(LogIndex::GENESIS),
                (false, _) => KeyWaitResult::Unchanged(applied.max(after)),
            });
        }
        is_over = tokio::select! {
            biased;
            () = &mut end => true,
            () = changed => false,
        };
    }
}

/// True if the leader confirms that no server of this cluster can have told a client this index.
async fn is_beyond_cluster(state: &HandlerState, index: LogIndex, level: ReadConsistencyLevel) -> bool {
    if matches!(level, ReadConsistencyLevel::Local) {
        return false;
    }
    let read = state.query(Bytes::new(), level).await;
    read.is_ok_and(|read| read.applied < index)
}

/// If the server does not know, the client must look again. After index 0, it has seen no value.
async fn may_be_deleted(state: &HandlerState, key: &Bytes, after: LogIndex) -> Result<bool, RequestError> {
    Ok(
        match state
            .ask(
                InternalStoreQuery::Deletion(key.to_vec()),
                ReadConsistencyLevel::Local,
            )
            .await?
            .1
        {
            LastDeletion::At(index) => index > after,
            LastDeletion::NotAfter { forgotten, restored } => {
                let unknown = forgotten.max(restored.min(state.server.status()?.snapshot));
                LogIndex::GENESIS < after && after < unknown
            }
        },
    )
}
