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

/// Minimum time between two queries for changes. All changes in this time share one query.
const QUERY_INTERVAL: Duration = Duration::from_millis(10);

/// A restored cluster skips at least twice this number of indices. The old one can have used some of them.
const RESTORE_GAP: u64 = 1 << 31;

pub(super) struct KeyWaiters {
    /// One permit for each request that may wait at the same time.
    wait_slots: Semaphore,
    buckets: Vec<Notify>,
    /// Becomes true when the service must stop.
    stop: watch::Sender<bool>,
}

impl KeyWaiters {
    pub(super) fn new(limit: usize, stop: watch::Sender<bool>) -> Self {
        Self {
            wait_slots: Semaphore::new(limit),
            buckets: (0..BUCKETS).map(|_| Notify::new()).collect(),
            stop,
        }
    }

    fn wake_all(&self) {
        self.buckets.iter().for_each(Notify::notify_waiters);
    }
}

/// Wakes waiters and updates the estimated size of the store, until the server stops.
pub(super) async fn wake_waiters_on_changes(
    state: Arc<HandlerState>,
    mut applied: watch::Receiver<LogIndex>,
) {
    let mut seen_changes = 0;
    while state.server.ended().is_none() {
        let changes = state
            .run_internal_query(
                InternalStoreQuery::News { seen: seen_changes },
                ReadConsistencyLevel::Local,
            )
            .await;
        let Ok((_, (size, ChangedKeyBuckets { count, buckets }))) = changes else {
            sleep(QUERY_INTERVAL).await;
            continue;
        };
        seen_changes = count;

        // If this fails, the next request asks again.
        drop(state.refresh_etag_cache(ReadConsistencyLevel::Local).await);
        // This size can be older than a write that was answered, so it must not lower the estimate.
        state.store_bytes.fetch_max(size, Ordering::Relaxed);
        match buckets {
            Some(buckets) => {
                for bucket in buckets {
                    state.waiters.buckets[bucket].notify_waiters();
                }
            }
            // Any key may have changed.
            None => state.waiters.wake_all(),
        }

        sleep(QUERY_INTERVAL).await;
        // If the store is gone, the next query fails.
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
pub(super) async fn wait_for_key_change_or_abort(
    state: &HandlerState,
    key: &Bytes,
    after: LogIndex,
    level: ReadConsistencyLevel,
    wait: Duration,
    socket: Option<&ClientSocket>,
) -> Result<KeyWaitResult, RequestError> {
    let _slot = state
        .waiters
        .wait_slots
        .try_acquire()
        .map_err(|_| RequestError::unavailable("too many requests wait; try again later"))?;
    let status = state.server.status()?;
    if !status.configuration.is_member(status.id) {
        // A removed server must not keep the client waiting. Only the error of this read matters.
        state.read_key(key, level).await?;
    }

    let end_of_wait = async {
        match socket {
            Some(socket) => drop(timeout(wait, socket.closed()).await),
            None => sleep(wait).await,
        }
    };
    let mut stop = state.waiters.stop.subscribe();
    tokio::select! {
        biased;
        result = reread_key_until_changed(state, key, after, level, end_of_wait) => result,
        _ = stop.wait_for(|is_stopping| *is_stopping) => {
            Err(RequestError::unavailable("the server is stopping; ask another one"))
        }
        error = wait_for_loss_of_contact(state, level) => Err(error),
    }
}

/// Waits until two reads in a row have failed. A single one can fail in any election.
async fn wait_for_loss_of_contact(state: &HandlerState, level: ReadConsistencyLevel) -> RequestError {
    let election_timeout = Duration::from_millis(state.policy.election_timeout_ms.unwrap_or(1000));
    let mut has_failed = false;
    loop {
        sleep(election_timeout).await;
        match state.query(Bytes::new(), level).await {
            Err(error) if has_failed => return error,
            read => has_failed = read.is_err(),
        }
    }
}

/// Reads the key whenever its bucket changes, until the key has changed or `end_of_wait` completes.
async fn reread_key_until_changed(
    state: &HandlerState,
    key: &Bytes,
    after: LogIndex,
    level: ReadConsistencyLevel,
    end_of_wait: impl Future<Output = ()>,
) -> Result<KeyWaitResult, RequestError> {
    let mut end_of_wait = pin!(end_of_wait);
    let mut has_seen_value = false;
    let mut is_last_read = false;
    // True once the leader has confirmed that the cluster has not reached the index `after`.
    let mut is_after_beyond_cluster = false;
    loop {
        // Subscribe before the read, so that no change after the read is missed.
        let changed = state.waiters.buckets[bucket_of(key)].notified();
        // Only the last read has to prove that nothing has changed.
        let read_level = if is_last_read {
            level
        } else {
            ReadConsistencyLevel::Local
        };
        let (applied, value) = state.read_key(key, read_level).await?;
        if applied < after && !is_after_beyond_cluster {
            is_after_beyond_cluster = is_beyond_cluster(state, after, level).await;
        }
        let is_missing = value.is_none();

        // After a restore, the client can have seen a later value in the old cluster than that of the backup.
        // So an older value counts as a change then.
        let is_restored = applied.since(after) >= RESTORE_GAP;
        let is_known_to_client = |written| written == after || (written < after && !is_restored);
        match value {
            // The client has seen a later state than this one.
            _ if applied < after => {}
            Some(value) if is_known_to_client(value.written) => has_seen_value = true,
            // The key was missing all along.
            None if !has_seen_value && !may_have_been_deleted_after(state, key, after).await? => {}
            value => return Ok(KeyWaitResult::Changed(applied, value)),
        }

        if is_last_read {
            // The client may have waited for a future index, or may have its index from an earlier cluster.
            // In the second case it needs the current value, which a wait after index 0 gets at once.
            return Ok(match (is_after_beyond_cluster, is_missing) {
                (true, true) => KeyWaitResult::Changed(applied, None),
                (true, false) => KeyWaitResult::Unchanged(LogIndex::GENESIS),
                (false, _) => KeyWaitResult::Unchanged(applied.max(after)),
            });
        }

        is_last_read = tokio::select! {
            biased;
            () = &mut end_of_wait => true,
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

/// True if the key was deleted after `after`, or if the server can't rule that out. The client must then
/// read the key again. A client that waits after index 0 has seen no value, so it needs no such warning.
async fn may_have_been_deleted_after(
    state: &HandlerState,
    key: &Bytes,
    after: LogIndex,
) -> Result<bool, RequestError> {
    let query = InternalStoreQuery::Deletion(key.to_vec());
    let (_, last_deletion) = state
        .run_internal_query(query, ReadConsistencyLevel::Local)
        .await?;
    match last_deletion {
        LastDeletion::At(index) => Ok(index > after),
        LastDeletion::NotAfter { forgotten, restored } => {
            let unknown_through = forgotten.max(restored.min(state.server.status()?.snapshot));
            Ok(LogIndex::GENESIS < after && after < unknown_through)
        }
    }
}
