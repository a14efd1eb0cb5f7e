//! Growing pauses between attempts that fail.

use std::time::Duration;

use raft_consensus::types::LocalTime;

const PAUSE_MIN: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Exponential backoff. The default means that nothing has failed.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    pause: Duration,
    /// When the pause began. The first call of `poll_elapsed` after a failure sets it.
    started_at: Option<LocalTime>,
}

impl Backoff {
    /// Doubles the pause, and restarts it.
    pub(super) fn record_failure(&mut self) {
        self.pause = (2 * self.pause).clamp(PAUSE_MIN, PAUSE_MAX);
        self.started_at = None;
    }

    pub(super) fn has_failed(&self) -> bool {
        !self.pause.is_zero()
    }

    /// Returns true if the pause is over. The first call after a failure starts the pause at `now`.
    pub(super) fn poll_elapsed(&mut self, now: LocalTime) -> bool {
        let start = *self.started_at.get_or_insert(now);
        now.since(start) >= self.pause
    }
}
