//! The last requests of clients, for observers such as a screen.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use raft_play_files::recording::{CallAction, CallEnd, ClientCall};
use raft_play_files::save::text::escape_invalid_utf8;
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
    next_number: u64,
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

    /// Records the beginning of a request. Returns `None` if no observer has read the log recently.
    pub(super) fn begin(&self, key: &[u8], action: impl FnOnce() -> CallAction) -> Option<PendingClientCall> {
        let last_read = self.0.borrow().last_read?;
        if last_read.elapsed() >= IDLE_TIMEOUT {
            return None;
        }

        Some(PendingClientCall {
            log: self.clone(),
            call: Some(ClientCall {
                called: unix_time(),
                ended: 0,
                key: shortened_text(key),
                action: action(),
                end: CallEnd::Unknown,
            }),
        })
    }

    /// Returns the requests from the number `first` on, and the number of the next request. Also records
    /// that an observer is reading.
    pub(super) fn read_calls_and_keep_recording(&self, first: u64) -> (Vec<ClientCall>, u64) {
        // The channel only serves as a lock. The closure returns false, because nobody waits for changes.
        let mut result = (Vec::new(), 0);
        self.0.send_if_modified(|recent| {
            recent.last_read = Some(Instant::now());
            let new_count = usize::try_from(recent.next_number.saturating_sub(first)).unwrap_or(usize::MAX);
            let skipped = recent.calls.len().saturating_sub(new_count);
            result = (
                recent.calls.iter().skip(skipped).cloned().collect(),
                recent.next_number,
            );
            false
        });
        result
    }
}

impl PendingClientCall {
    /// Sets the outcome, and adds the request to the log by dropping it.
    pub(super) fn end(mut self, end: CallEnd) {
        if let Some(call) = &mut self.call {
            call.end = end;
        }
    }
}

/// Adds the request to the log. If the client gave up before the answer, the outcome stays unknown.
impl Drop for PendingClientCall {
    fn drop(&mut self) {
        let Some(mut call) = self.call.take() else {
            return;
        };
        call.ended = unix_time();
        self.log.0.send_if_modified(|recent| {
            if recent.calls.len() == CALLS_MAX {
                recent.calls.pop_front();
            }
            recent.calls.push_back(call);
            recent.next_number += 1;
            false
        });
    }
}

/// Returns the beginning of a key or a value as text. Observers compare these texts.
pub(super) fn shortened_text(bytes: &[u8]) -> String {
    // A character has at most 4 bytes in UTF-8. An invalid byte counts as one character.
    let chunks = bytes[..bytes.len().min(4 * TEXT_MAX)].utf8_chunks();
    let character_lengths = chunks.flat_map(|chunk| {
        let invalid_lengths = std::iter::repeat_n(1, chunk.invalid().len());
        chunk.valid().chars().map(char::len_utf8).chain(invalid_lengths)
    });
    let length: usize = character_lengths.take(TEXT_MAX).sum();

    let mut shortened = escape_invalid_utf8(&bytes[..length]);
    if length < bytes.len() {
        shortened.push('…');
    }
    shortened
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_values_stay_different_and_long_ones_are_cut() {
        assert_ne!(shortened_text(b"M\xfcller"), shortened_text(b"M\xf6ller"));

        let longest = "😀".repeat(TEXT_MAX);
        assert_eq!(shortened_text(longest.as_bytes()), longest);
        assert_eq!(
            shortened_text(format!("{longest}a").as_bytes()),
            format!("{longest}…")
        );
    }
}
