//! Growing pauses between attempts that fail.

use std::time::Duration;

use raft_consensus::types::LocalTime;

const PAUSE_MIN: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// The default means that nothing has failed.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    pause: Duration,
    /// When the pause began. The first question after a failure sets it.
    since: Option<LocalTime>,
}

impl Backoff {
    pub(super) fn fail(&mut self) {
        self.pause = (2 * self.pause).clamp(PAUSE_MIN, PAUSE_MAX);
        self.since = None;
    }

    pub(super) fn has_failed(&self) -> bool {
        !self.pause.is_zero()
    }

    pub(super) fn is_over(&mut self, now: LocalTime) -> bool {
        now.since(*self.since.get_or_insert(now)) >= self.pause
    }
}
