//! Long answers on their way out. Slow readers must not fill the memory with old versions.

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
    kept: watch::Sender<ValuesBeingDownloaded>,
    /// One permit for each byte.
    others: Arc<Semaphore>,
}

/// The values that clients are reading, by the entries that wrote them. The oldest give way.
#[derive(Default)]
struct ValuesBeingDownloaded {
    values: BTreeMap<LogIndex, Bytes>,
    bytes: usize,
    readers: BTreeMap<LogIndex, usize>,
}

impl ValuesBeingDownloaded {
    fn add_reader(&mut self, value: Value) {
        *self.readers.entry(value.written).or_default() += 1;
        self.remove(value.written);
        self.bytes += value.bytes.len();
        self.values.insert(value.written, value.bytes);

        while self.bytes > KEPT_BYTES_MAX
            && let Some(&oldest) = self.values.keys().next()
        {
            self.remove(oldest);
        }
    }

    fn remove_reader(&mut self, written: LogIndex) {
        if let Some(count @ 2..) = self.readers.get_mut(&written) {
            *count -= 1;
        } else {
            self.readers.remove(&written);
            self.remove(written);
        }
    }

    fn remove(&mut self, written: LogIndex) {
        self.bytes -= self.values.remove(&written).map_or(0, |value| value.len());
    }
}

/// A long value on its way to a client.
struct ValueDownload {
    server: Client,
    kept: watch::Sender<ValuesBeingDownloaded>,
    key: Bytes,
    written: LogIndex,
    /// The number of bytes that are not sent yet.
    left: usize,
}

impl ValueDownload {
    async fn next(mut self) -> io::Result<Option<(Bytes, Self)>> {
        if self.left == 0 {
            return Ok(None);
        }

        let value = self.value().await?;
        // A slice would keep the whole value.
        let part = Bytes::copy_from_slice(&value[value.len() - self.left..][..self.left.min(PART_BYTES)]);
        self.left -= part.len();
        Ok(Some((part, self)))
    }

    /// Fails if the value has given way, and the store no longer has it. That closes the connection.
    async fn value(&self) -> io::Result<Bytes> {
        let kept = self.kept.borrow().values.get(&self.written).cloned();
        if let Some(value) = kept {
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
        self.kept.send_modify(|kept| kept.remove_reader(self.written));
    }
}

/// An answer that counts until it is sent.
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
            kept: watch::Sender::default(),
            others: Arc::new(Semaphore::new(OTHER_BYTES_MAX)),
        }
    }

    pub(super) fn body_of(&self, key: Bytes, value: Value) -> Body {
        if value.bytes.len() <= PART_BYTES {
            return value.bytes.into();
        }

        let download = ValueDownload {
            server: self.server.clone(),
            kept: self.kept.clone(),
            key,
            written: value.written,
            left: value.bytes.len(),
        };
        self.kept.send_modify(|kept| kept.add_reader(value));
        Body::from_stream(stream::try_unfold(download, ValueDownload::next))
    }

    /// Counts an answer that is no value. Only reads have long answers, so a refusal has no effect.
    pub(super) async fn count(&self, response: Response) -> Result<Response, RequestError> {
        let length = response.body().size_hint().exact().unwrap_or(0);
        if length <= PART_BYTES as u64 {
            return Ok(response);
        }

        let busy =
            || RequestError::unavailable("too many long answers wait for their readers; try again later");
        let permits = u32::try_from(length).map_err(|_| busy())?;
        let memory = Arc::clone(&self.others)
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
