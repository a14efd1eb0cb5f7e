//! The wall clock. The host of the screen supplies it, because a web page has no `Instant`.

use std::time::Duration;

/// A function that returns the time since a fixed moment.
#[derive(Clone, Copy, Debug)]
pub struct Clock(pub fn() -> Duration);

impl Clock {
    /// A clock that never advances, so that limits of wall time never expire. For replays and
    /// tests.
    pub const STOPPED: Self = Self(|| Duration::ZERO);

    /// Returns the time since a fixed moment.
    pub fn now(self) -> Duration {
        (self.0)()
    }

    /// Returns the time since an earlier reading.
    pub fn since(self, earlier: Duration) -> Duration {
        self.now().saturating_sub(earlier)
    }
}
