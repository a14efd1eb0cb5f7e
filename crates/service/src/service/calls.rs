//! The last requests of clients, for observers such as a screen.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use raft_play_files::recording::{CallAction, CallEnd, ClientCall};
use raft_server::unix_time;
use tokio::sync::watch;

/// Maximum number of requests that are kept.
const CALLS_MAX: usize = 512;

/// Longer keys and values are cut after this many characters.
const TEXT_MAX: usize = 64;

/// Without an observer for this long, no requests are kept.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// Keeps the last requests while an observer reads them. Clones share them.
#[derive(Clone, Debug)]
pub(super) struct ClientCallLog(Arc<watch::Sender<RecentClientCalls>>);

#[derive(Debug, Default)]
struct RecentClientCalls {
    last_read: Option<Instant>,
    calls: VecDeque<ClientCall>,
    /// Number of the next request.
    next: u64,
}

/// A request that has no answer yet.
#[derive(Debug)]
pub(super) struct PendingClientCall {
    log: ClientCallLog,
    /// `None` after its end.
    call: Option<ClientCall>,
}

impl ClientCallLog {
    pub(super) fn new() -> Self {
        Self(Arc::new(watch::Sender::new(RecentClientCalls::default())))
    }

    /// Notes the beginning of a request. Returns `None` while nothing is kept.
    pub(super) fn begin(&self, key: &[u8], action: impl FnOnce() -> CallAction) -> Option<PendingClientCall> {
        let last_read = self.0.borrow().last_read;
        last_read.filter(|read| read.elapsed() < IDLE_TIMEOUT)?;
        Some(PendingClientCall {
            log: self.clone(),
            call: Some(ClientCall {
                called: unix_time(),
                ended: 0,
                key: text(key),
                action: action(),
                end: CallEnd::Unknown,
            }),
        })
    }

    /// Returns the requests since a number, and the number of the next one.
    pub(super) fn read(&self, after: u64) -> (Vec<ClientCall>, u64) {
        let mut result = (Vec::new(), 0);
        self.0.send_if_modified(|kept| {
            kept.last_read = Some(Instant::now());
            let new = usize::try_from(kept.next.saturating_sub(after)).unwrap_or(usize::MAX);
            let skipped = kept.calls.len().saturating_sub(new);
            result = (kept.calls.iter().skip(skipped).cloned().collect(), kept.next);
            false
        });
        result
    }
}

impl PendingClientCall {
    /// Notes the end of the request.
    pub(super) fn end(mut self, end: CallEnd) {
        if let Some(call) = &mut self.call {
            call.end = end;
        }
    }
}

/// If the client gives up, the request has no end that it knows.
impl Drop for PendingClientCall {
    fn drop(&mut self) {
        let Some(mut call) = self.call.take() else {
            return;
        };
        call.ended = unix_time();
        self.log.0.send_if_modified(|kept| {
            if kept.calls.len() == CALLS_MAX {
                kept.calls.pop_front();
            }
            kept.calls.push_back(call);
            kept.next += 1;
            false
        });
    }
}

/// Returns the beginning of a key or a value as text.
pub(super) fn text(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(4 * TEXT_MAX)]);
    let mut cut: String = text.chars().take(TEXT_MAX).collect();
    if cut.len() < bytes.len() && text.chars().count() > TEXT_MAX {
        cut.push('…');
    }
    cut
}
