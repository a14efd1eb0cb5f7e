//! Limits the memory of long responses that are being sent. Otherwise slow readers could fill the memory
//! with old versions of values.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use axum::body::{Body, HttpBody as _};
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream;
use raft_consensus::types::LogIndex;
use raft_server::Client;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use super::failure::RequestError;
use super::store::Value;

/// A connection has room for this number of bytes, so a shorter answer is not counted.
const PART_BYTES: usize = 64 << 10;
/// The most bytes in the values that are kept for their readers.
const KEPT_BYTES_MAX: usize = 96 << 20;
/// The most bytes in other long answers, such as lists.
const OTHER_BYTES_MAX: usize = 32 << 20;

pub(super) struct DownloadMemoryLimiter {
    server: Client,
    cache: watch::Sender<ValuesBeingDownloaded>,
    /// One permit for each byte in other long responses.
    other_bytes: Arc<Semaphore>,
}

/// The values that clients are reading, by the index of the entry that wrote them. If they take too
/// much memory, the oldest are evicted.
#[derive(Default)]
struct ValuesBeingDownloaded {
    values: BTreeMap<LogIndex, Bytes>,
    bytes: usize,
    readers: BTreeMap<LogIndex, usize>,
}

impl ValuesBeingDownloaded {
    /// Counts one more reader of a value, and caches the value. Evicts the oldest values beyond the limit.
    fn add_reader(&mut self, value: Value) {
        *self.readers.entry(value.written).or_default() += 1;
        // If the value is cached already, its bytes must not count twice.
        self.evict(value.written);
        self.bytes += value.bytes.len();
        self.values.insert(value.written, value.bytes);

        while self.bytes > KEPT_BYTES_MAX
            && let Some(&oldest) = self.values.keys().next()
        {
            self.evict(oldest);
        }
    }

    /// Counts one reader less, and evicts the value after its last reader.
    fn remove_reader(&mut self, written: LogIndex) {
        if let Some(count @ 2..) = self.readers.get_mut(&written) {
            *count -= 1;
        } else {
            self.readers.remove(&written);
            self.evict(written);
        }
    }

    fn evict(&mut self, written: LogIndex) {
        self.bytes -= self.values.remove(&written).map_or(0, |value| value.len());
    }
}

/// A long value on its way to a client.
struct ValueDownload {
    server: Client,
    cache: watch::Sender<ValuesBeingDownloaded>,
    key: Bytes,
    written: LogIndex,
    /// The number of bytes that are not sent yet.
    remaining: usize,
}

impl ValueDownload {
    async fn next_part(mut self) -> io::Result<Option<(Bytes, Self)>> {
        if self.remaining == 0 {
            return Ok(None);
        }

        let value = self.load_value().await?;
        let unsent = &value[value.len() - self.remaining..];
        // Copy the part, because a slice would keep the whole value in memory.
        let part = Bytes::copy_from_slice(&unsent[..self.remaining.min(PART_BYTES)]);
        self.remaining -= part.len();
        Ok(Some((part, self)))
    }

    /// Returns the whole value. Fails if it was evicted and the store no longer has it, which closes the
    /// connection.
    async fn load_value(&self) -> io::Result<Bytes> {
        let cached = self.cache.borrow().values.get(&self.written).cloned();
        if let Some(value) = cached {
            return Ok(value);
        }

        let read = self
            .server
            .read_local(self.key.clone())
            .await
            .map_err(io::Error::other)?;
        match Value::decode(read.answer) {
            Some(value) if value.written == self.written => Ok(value.bytes),
            Some(_) | None => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

impl Drop for ValueDownload {
    fn drop(&mut self) {
        self.cache.send_modify(|cache| cache.remove_reader(self.written));
    }
}

/// A response body that holds its share of the memory limit until it is sent.
struct MemoryLimitedResponse {
    bytes: Bytes,
    _memory: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for MemoryLimitedResponse {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl DownloadMemoryLimiter {
    pub(super) fn new(server: Client) -> Self {
        Self {
            server,
            cache: watch::Sender::default(),
            other_bytes: Arc::new(Semaphore::new(OTHER_BYTES_MAX)),
        }
    }

    /// Returns a response body with the value. A long value is sent in parts.
    pub(super) fn stream_value(&self, key: Bytes, value: Value) -> Body {
        if value.bytes.len() <= PART_BYTES {
            return value.bytes.into();
        }

        let download = ValueDownload {
            server: self.server.clone(),
            cache: self.cache.clone(),
            key,
            written: value.written,
            remaining: value.bytes.len(),
        };
        self.cache.send_modify(|cache| cache.add_reader(value));
        Body::from_stream(stream::try_unfold(download, ValueDownload::next_part))
    }

    /// Reserves memory for a response other than a value, or refuses the request if there is none left. Only
    /// reads have long responses, so a refused request had no effect.
    pub(super) async fn reserve_memory_for_response(
        &self,
        response: Response,
    ) -> Result<Response, RequestError> {
        let length = response.body().size_hint().exact().unwrap_or(0);
        if length <= PART_BYTES as u64 {
            return Ok(response);
        }

        let busy =
            || RequestError::unavailable("too many long answers wait for their readers; try again later");
        let permits = u32::try_from(length).map_err(|_| busy())?;
        let memory = Arc::clone(&self.other_bytes)
            .try_acquire_many_owned(permits)
            .map_err(|_| busy())?;

        let (head, body) = response.into_parts();
        let counted = MemoryLimitedResponse {
            bytes: axum::body::to_bytes(body, OTHER_BYTES_MAX)
                .await
                .map_err(|_| busy())?,
            _memory: memory,
        };
        Ok(Response::from_parts(head, Bytes::from_owner(counted).into()))
    }
}
