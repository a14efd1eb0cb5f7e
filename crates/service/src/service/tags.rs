//! The `ETag` of a value is the index of the entry that wrote it. The number of a session is the index of
//! the entry that opened it, plus a base of its cluster.
//!
//! A new cluster at the same address uses the same indices again, and must not take an old client for a new
//! one. So its founders *draw a base* before the first write: they choose a random number, and write it to a
//! reserved key. Every release applies that ordinary change, and keeps it in its snapshots and backups. An
//! upgraded cluster gets no base, because its old servers would not know the numbers.
//!
//! A base that 0.1.6 has drawn is also added to the tags, and its cluster keeps those.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, SessionId};
use raft_server::Client;
use serde::{Deserialize, Serialize};

use super::failure::RequestError;
use super::http::HandlerState;
use super::keys::ReadConsistencyLevel;
use super::store::{Change, Condition, InternalStoreQuery, Value};

/// No key from HTTP is this one, because it is not UTF-8.
pub(super) const BASE_KEY: &[u8] = b"\xffraft-play base of tags";

/// Only a restored or recovered cluster has higher indices. They are unique without a base.
const INDEX_END: u64 = 1 << 48;
/// Higher than the microseconds since 1970, and low enough for the numbers of JavaScript.
const BASES: Range<u64> = 1 << 52..(1 << 53) - INDEX_END;

/// Precedes a base that is only for sessions. 0.1.6 ignores such a value, and draws no base beside it.
const ONLY_SESSIONS: &[u8] = b"sessions ";

/// Translates between indices and the numbers that clients see. By default they are the same.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename = "Tags")]
pub(super) struct EtagMapping {
    of_values: EtagOffset,
    of_sessions: EtagOffset,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename = "Offset")]
struct EtagOffset {
    base: u64,
    /// The entry that wrote the base. Earlier entries keep their numbers.
    since: u64,
}

impl EtagOffset {
    /// Converts an index to the number that clients see.
    fn to_number(self, index: u64) -> u64 {
        let has_base = (self.since..INDEX_END).contains(&index);
        if has_base { index + self.base } else { index }
    }

    /// Converts a number from a client to an index. A plain index stays as it is. A number with another
    /// base gives an index that the cluster does not have.
    fn to_index(self, number: u64) -> u64 {
        let index = number.checked_sub(self.base).filter(|index| *index < INDEX_END);
        index.unwrap_or(number)
    }
}

impl EtagMapping {
    /// Reads the value of [`BASE_KEY`].
    pub(super) fn from_base_value(value: &Value) -> Option<Self> {
        let offset = |bytes: &[u8]| {
            let base = u64::from_be_bytes(bytes.try_into().ok()?);
            let since = value.written.number();
            BASES.contains(&base).then_some(EtagOffset { base, since })
        };

        // Release 0.1.6 wrote the base without a prefix, and also added it to the ETags of values.
        Some(match value.bytes.strip_prefix(ONLY_SESSIONS) {
            Some(base) => Self {
                of_values: EtagOffset::default(),
                of_sessions: offset(base)?,
            },
            None => Self {
                of_values: offset(&value.bytes)?,
                of_sessions: offset(&value.bytes)?,
            },
        })
    }

    /// Returns the `ETag` of the value that this entry wrote.
    pub(super) fn etag(self, written: LogIndex) -> String {
        format!("\"{}\"", self.of_values.to_number(written.number()))
    }

    /// Returns the index for the number in a tag, or for an index.
    pub(super) fn index_for_number(self, number: u64) -> LogIndex {
        LogIndex::new(self.of_values.to_index(number))
    }

    /// Returns the first index that is higher than all tags with a base, or 0 if they have none.
    pub(super) const fn end_of_tags(self) -> LogIndex {
        match self.of_values.base {
            0 => LogIndex::GENESIS,
            base => LogIndex::new(base + INDEX_END),
        }
    }

    /// Returns the number under which clients know a session.
    pub(super) fn number_of_session(self, session: SessionId) -> u64 {
        self.of_sessions.to_number(session.number())
    }

    /// Returns the session with this number. A number from another cluster gives a session that does not
    /// exist.
    pub(super) fn session_for_number(self, number: u64) -> SessionId {
        SessionId::new(self.of_sessions.to_index(number))
    }
}

/// A server's cache of its cluster's tags. It saves a query for each request.
#[derive(Debug, Default)]
pub(super) struct EtagMappingCache {
    with_base: OnceLock<EtagMapping>,
    /// True if the store had values, but no base.
    is_without_base: AtomicBool,
    /// True if the server founds its cluster, or is alone in it. Any other server may be part of an
    /// upgrade, so it must not draw a base.
    may_draw: bool,
}

impl EtagMappingCache {
    /// Creates an empty cache. `server` must have just started, because its status decides `may_draw`.
    pub(super) fn new(server: &Client) -> Self {
        let may_draw = server.status().is_ok_and(|status| {
            let is_alone = status.configuration.members().len() == 1;
            let has_empty_log = status.last == LogIndex::GENESIS;
            status.configuration.is_voter(status.id) && (is_alone || has_empty_log)
        });
        Self {
            may_draw,
            ..Self::default()
        }
    }

    fn must_draw(&self) -> bool {
        self.may_draw && self.get().is_none()
    }

    /// Returns `None` if it is not yet known whether the cluster has a base.
    fn get(&self) -> Option<EtagMapping> {
        let without_base = self
            .is_without_base
            .load(Ordering::Relaxed)
            .then(EtagMapping::default);
        self.with_base.get().copied().or(without_base)
    }
}

/// Lets the first leader draw the base at once, so that the first write of a client need not wait for it.
pub(super) async fn init_etag_base_when_leader(state: Arc<HandlerState>) {
    while let Ok(status) = state.server.status()
        && state.etag_cache.must_draw()
    {
        if status.role == RoleName::Leader {
            drop(state.get_or_init_etag_mapping().await);
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

impl HandlerState {
    /// Returns the mapping that is valid for all values that a read of this level can see.
    pub(super) async fn etag_mapping(
        &self,
        level: ReadConsistencyLevel,
    ) -> Result<EtagMapping, RequestError> {
        if self.etag_cache.get().is_none() {
            self.refresh_etag_cache(level).await?;
        }
        Ok(self.etag_cache.get().unwrap_or_default())
    }

    /// Like [`etag_mapping`](Self::etag_mapping), but first draws the base if the cluster still needs one:
    /// it writes a random offset for session numbers to [`BASE_KEY`].
    pub(super) async fn get_or_init_etag_mapping(&self) -> Result<EtagMapping, RequestError> {
        // Fill the cache, which `must_draw` reads.
        self.etag_mapping(ReadConsistencyLevel::Linearizable).await?;
        if self.etag_cache.must_draw() {
            let base = fastrand::u64(BASES).to_be_bytes();
            let write_base = Change {
                key: Bytes::from_static(BASE_KEY),
                condition: Condition::Missing,
                value: Some([ONLY_SESSIONS, &base].concat().into()),
            };
            // Even if the outcome of this is unknown, the client's own write has had no effect.
            let result = self.server.propose_command(write_base.encode()).await;
            result.map_err(|error| RequestError::unavailable(error.to_string()))?;
        }
        self.etag_mapping(ReadConsistencyLevel::Linearizable).await
    }

    /// Reads the `after` of a wait: an index, or the number in a tag. Returns `None` for a tag with another
    /// base, whose client needs the current state at once.
    pub(super) async fn index_to_wait_after(
        &self,
        after: u64,
        level: ReadConsistencyLevel,
    ) -> Result<Option<LogIndex>, RequestError> {
        /// No server lags this many entries behind its cluster.
        const IMPOSSIBLE_LAG: u64 = 1 << 32;

        let may_include_base = (BASES.start..BASES.end + INDEX_END).contains(&after);
        if !may_include_base {
            return Ok(Some(LogIndex::new(after)));
        }

        // The tags of two clusters can have overlapping ranges, so an index far beyond this server's log is
        // from another cluster.
        let last = self.server.status()?.last;
        let index = self.etag_mapping(level).await?.index_for_number(after);
        let is_of_this_cluster = index.since(last) < IMPOSSIBLE_LAG;
        Ok(is_of_this_cluster.then_some(index))
    }

    /// Asks the store for the base, unless it is cached. "No base" is not final: a cluster can still get one
    /// if all its keys are deleted.
    pub(super) async fn refresh_etag_cache(&self, level: ReadConsistencyLevel) -> Result<(), RequestError> {
        let cache = &self.etag_cache;
        if cache.with_base.get().is_some() {
            return Ok(());
        }

        // A state machine that does not know this query has no base.
        let done = self.query(InternalStoreQuery::Tags.encode(), level).await?;
        let (etags, has_values) = serde_json::from_slice(&done.answer).unwrap_or((None, true));
        match etags {
            Some(etags) => drop(cache.with_base.set(etags)),
            None if has_values => cache.is_without_base.store(true, Ordering::Relaxed),
            // An empty store can still get a base, so there is nothing to cache.
            None => {}
        }
        Ok(())
    }
}
