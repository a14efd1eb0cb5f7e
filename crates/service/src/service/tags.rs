//! The `ETag` of a value: the index of the entry that wrote it, plus a number of its cluster. The number of
//! a session is made in the same way.
//!
//! A new cluster at the same address uses the same indices again, and a cache can't know (RFC 9110, 8.8.1).
//! So a cluster draws a base before its first write. That is an ordinary change of a reserved key, which
//! every release applies, and keeps in its snapshots and backups. A cluster that already has values gets no
//! base, so that all its servers agree on the tags during an upgrade.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::failure::Failure;
use super::http::Shared;
use super::keys::ReadLevel;
use super::store::{Change, Condition, Question, Value};
use crate::consensus::RoleName;
use crate::types::{LogIndex, SessionId};

/// No key from HTTP is this one, because it is not UTF-8.
pub(super) const BASE_KEY: &[u8] = b"\xffraft-play base of tags";

/// Only a restored or recovered cluster has higher indices. They are unique without a base.
const INDEX_END: u64 = 1 << 48;
/// Higher than any index, and low enough for the numbers of JavaScript.
const BASES: Range<u64> = 1 << 52..(1 << 53) - INDEX_END;

/// Translates between indices and the numbers in tags. By default they are the same.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Tags {
    base: u64,
    /// The entry that wrote the base. Earlier values keep their tags.
    since: u64,
}

impl Tags {
    /// Reads the value of [`BASE_KEY`].
    pub(super) fn of(value: &Value) -> Option<Self> {
        let base = u64::from_be_bytes(value.bytes[..].try_into().ok()?);
        let since = value.written.number();
        BASES.contains(&base).then_some(Self { base, since })
    }

    /// Returns the `ETag` of the value that this entry wrote.
    pub(super) fn tag(self, written: LogIndex) -> String {
        format!("\"{}\"", self.number(written.number()))
    }

    /// Returns the number under which clients know a session. Its ID is the index of the entry that opened
    /// it.
    pub(super) fn number_of_session(self, session: SessionId) -> u64 {
        self.number(session.number())
    }

    /// Returns the session with this number. For that of another cluster, the result does not exist.
    pub(super) fn session(self, number: u64) -> SessionId {
        SessionId::new(self.index(number).map_or(number, LogIndex::number))
    }

    fn number(self, index: u64) -> u64 {
        let has_base = (self.since..INDEX_END).contains(&index);
        index + if has_base { self.base } else { 0 }
    }

    /// Returns the index for the number in a tag, or for an index. A tag of another cluster has none.
    pub(super) fn index(self, number: u64) -> Option<LogIndex> {
        if number < BASES.start {
            return Some(LogIndex::new(number));
        }
        let index = number.checked_sub(self.base).filter(|index| *index < INDEX_END);
        index.map(LogIndex::new)
    }
}

/// A server's cache of its cluster's tags. It saves a query for each request.
#[derive(Debug, Default)]
pub(super) struct KnownTags {
    with_base: OnceLock<Tags>,
    /// True if the store had values, but no base.
    is_without_base: AtomicBool,
}

impl KnownTags {
    fn get(&self) -> Option<Tags> {
        let without_base = self.is_without_base.load(Ordering::Relaxed).then(Tags::default);
        self.with_base.get().copied().or(without_base)
    }
}

/// Lets the first leader draw the base at once, so that the first write of a client need not wait for it.
pub(super) async fn draw_early(shared: Arc<Shared>) {
    while let Ok(status) = shared.server.status()
        && shared.known_tags.get().is_none()
    {
        if status.role == RoleName::Leader {
            drop(shared.tags_for_write().await);
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

impl Shared {
    /// Returns the tags of all values that a read of this level can see.
    pub(super) async fn tags(&self, level: ReadLevel) -> Result<Tags, Failure> {
        if self.known_tags.get().is_none() {
            self.look_for_base(level).await?;
        }
        Ok(self.known_tags.get().unwrap_or_default())
    }

    /// Like [`tags`](Self::tags), and also for a value that is written next.
    pub(super) async fn tags_for_write(&self) -> Result<Tags, Failure> {
        self.tags(ReadLevel::Linearizable).await?;
        if self.known_tags.get().is_none() {
            let draw = Change {
                key: Bytes::from_static(BASE_KEY),
                condition: Condition::Missing,
                value: Some(Bytes::copy_from_slice(&fastrand::u64(BASES).to_be_bytes())),
            };
            // Even if the outcome of this is unknown, the client's own write has had no effect.
            let drawn = self.server.propose_command(draw.encode()).await;
            drawn.map_err(|error| Failure::unavailable(error.to_string()))?;
        }
        self.tags(ReadLevel::Linearizable).await
    }

    /// Reads the `after` of a wait: an index, or the number in a tag. Returns `None` for a tag of another
    /// cluster, whose client needs the current state at once.
    pub(super) async fn index_to_wait_after(
        &self,
        after: u64,
        level: ReadLevel,
    ) -> Result<Option<LogIndex>, Failure> {
        if !(BASES.start..BASES.end + INDEX_END).contains(&after) {
            return Ok(Some(LogIndex::new(after)));
        }

        // The tags of two clusters can have overlapping ranges, but no server lags this far behind.
        let last = self.server.status()?.last;
        let index = self.tags(level).await?.index(after);
        Ok(index.filter(|index| index.since(last) < 1 << 32))
    }

    /// A cluster without a base can still get one, if all its keys are deleted.
    pub(super) async fn look_for_base(&self, level: ReadLevel) -> Result<(), Failure> {
        let known = &self.known_tags;
        if known.with_base.get().is_none() {
            // A state machine that does not know the question has no base.
            let done = self.query(Question::Tags.encode(), level).await?;
            match serde_json::from_slice(&done.answer).unwrap_or((None, true)) {
                (Some(tags), _) => drop(known.with_base.set(tags)),
                (None, true) => known.is_without_base.store(true, Ordering::Relaxed),
                (None, false) => {}
            }
        }
        Ok(())
    }
}
