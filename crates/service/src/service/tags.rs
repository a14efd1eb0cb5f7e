//! The `ETag` of a value is the index of the entry that wrote it. The number of a session is the index of
//! the entry that opened it, plus a base of its cluster.
//!
//! A new cluster at the same address uses the same indices again, and must not take an old client for a new
//! one. So its founders draw a base before the first write. That is an ordinary change of a reserved key,
//! which every release applies, and keeps in its snapshots and backups. An upgraded cluster gets no base,
//! because its old servers would not know the numbers.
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
    fn number(self, index: u64) -> u64 {
        let has_base = (self.since..INDEX_END).contains(&index);
        index + if has_base { self.base } else { 0 }
    }

    /// An index stays as it is. A number with another base gives an index that the cluster does not have.
    fn index(self, number: u64) -> u64 {
        let index = number.checked_sub(self.base).filter(|index| *index < INDEX_END);
        index.unwrap_or(number)
    }
}

impl EtagMapping {
    /// Reads the value of [`BASE_KEY`].
    pub(super) fn of(value: &Value) -> Option<Self> {
        let offset = |bytes: &[u8]| {
            let base = u64::from_be_bytes(bytes.try_into().ok()?);
            let since = value.written.number();
            BASES.contains(&base).then_some(EtagOffset { base, since })
        };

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
    pub(super) fn tag(self, written: LogIndex) -> String {
        format!("\"{}\"", self.of_values.number(written.number()))
    }

    /// Returns the index for the number in a tag, or for an index.
    pub(super) fn index(self, number: u64) -> LogIndex {
        LogIndex::new(self.of_values.index(number))
    }

    /// Returns the first index that is higher than all tags with a base, or 0 if they have none.
    pub(super) const fn end(self) -> LogIndex {
        match self.of_values.base {
            0 => LogIndex::GENESIS,
            base => LogIndex::new(base + INDEX_END),
        }
    }

    /// Returns the number under which clients know a session.
    pub(super) fn number_of_session(self, session: SessionId) -> u64 {
        self.of_sessions.number(session.number())
    }

    /// Returns the session with this number. For that of another cluster, the result does not exist.
    pub(super) fn session(self, number: u64) -> SessionId {
        SessionId::new(self.of_sessions.index(number))
    }
}

/// A server's cache of its cluster's tags. It saves a query for each request.
#[derive(Debug, Default)]
pub(super) struct EtagMappingCache {
    with_base: OnceLock<EtagMapping>,
    /// True if the store had values, but no base.
    is_without_base: AtomicBool,
    /// True if the server founds its cluster, or is alone in it. Any other one may be in an upgrade.
    may_draw: bool,
}

impl EtagMappingCache {
    /// `server` must have just started.
    pub(super) fn of(server: &Client) -> Self {
        let may_draw = server.status().is_ok_and(|status| {
            let is_alone = status.configuration.members().len() == 1;
            status.configuration.is_voter(status.id) && (is_alone || status.last == LogIndex::GENESIS)
        });
        Self {
            may_draw,
            ..Self::default()
        }
    }

    fn must_draw(&self) -> bool {
        self.may_draw && self.get().is_none()
    }

    fn get(&self) -> Option<EtagMapping> {
        let without_base = self
            .is_without_base
            .load(Ordering::Relaxed)
            .then(EtagMapping::default);
        self.with_base.get().copied().or(without_base)
    }
}

/// Lets the first leader draw the base at once, so that the first write of a client need not wait for it.
pub(super) async fn draw_early(state: Arc<HandlerState>) {
    while let Ok(status) = state.server.status()
        && state.cache.must_draw()
    {
        if status.role == RoleName::Leader {
            drop(state.tags_for_write().await);
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

impl HandlerState {
    /// Returns the tags of all values that a read of this level can see.
    pub(super) async fn tags(&self, level: ReadConsistencyLevel) -> Result<EtagMapping, RequestError> {
        if self.cache.get().is_none() {
            self.look_for_base(level).await?;
        }
        Ok(self.cache.get().unwrap_or_default())
    }

    /// Like [`tags`](Self::tags), and also for a value that is written next.
    pub(super) async fn tags_for_write(&self) -> Result<EtagMapping, RequestError> {
        self.tags(ReadConsistencyLevel::Linearizable).await?;
        if self.cache.must_draw() {
            let base = fastrand::u64(BASES).to_be_bytes();
            let draw = Change {
                key: Bytes::from_static(BASE_KEY),
                condition: Condition::Missing,
                value: Some([ONLY_SESSIONS, &base].concat().into()),
            };
            // Even if the outcome of this is unknown, the client's own write has had no effect.
            let drawn = self.server.propose_command(draw.encode()).await;
            drawn.map_err(|error| RequestError::unavailable(error.to_string()))?;
        }
        self.tags(ReadConsistencyLevel::Linearizable).await
    }

    /// Reads the `after` of a wait: an index, or the number in a tag. Returns `None` for a tag with another
    /// base, whose client needs the current state at once.
    pub(super) async fn index_to_wait_after(
        &self,
        after: u64,
        level: ReadConsistencyLevel,
    ) -> Result<Option<LogIndex>, RequestError> {
        if !(BASES.start..BASES.end + INDEX_END).contains(&after) {
            return Ok(Some(LogIndex::new(after)));
        }

        // The tags of two clusters can have overlapping ranges, but no server lags this far behind.
        let last = self.server.status()?.last;
        let index = self.tags(level).await?.index(after);
        Ok((index.since(last) < 1 << 32).then_some(index))
    }

    /// A cluster without a base can still get one, if all its keys are deleted.
    pub(super) async fn look_for_base(&self, level: ReadConsistencyLevel) -> Result<(), RequestError> {
        let known = &self.cache;
        if known.with_base.get().is_none() {
            // A state machine that does not know the question has no base.
            let done = self.query(InternalStoreQuery::Tags.encode(), level).await?;
            match serde_json::from_slice(&done.answer).unwrap_or((None, true)) {
                (Some(etags), _) => drop(known.with_base.set(etags)),
                (None, true) => known.is_without_base.store(true, Ordering::Relaxed),
                (None, false) => {}
            }
        }
        Ok(())
    }
}
