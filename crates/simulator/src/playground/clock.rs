//! A node's local clock, which can run fast or slow.

use std::time::Duration;

use raft_consensus::types::{LocalTime, VirtualTime};
use serde::{Deserialize, Serialize};

/// The rate of a clock without drift, in parts per million.
const MILLION: i64 = 1_000_000;

/// A node's local clock. It runs at a constant rate from a known reading, and never goes back.
///
/// A node measures everything with it: timers, leader stickiness and leases.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Clock {
    /// Time at which the current rate was set.
    pub since: VirtualTime,
    /// The clock's reading at that time.
    pub reading: LocalTime,
    /// Drift in parts per million. Positive if the clock runs fast, negative if it runs slow.
    pub drift_ppm: i32,
}

impl Clock {
    /// Maximum drift in either direction, in parts per million.
    pub const MOST_PPM: i32 = 900_000;

    /// Returns the clock's reading at a time.
    pub fn at(self, now: VirtualTime) -> LocalTime {
        let elapsed = now.since(self.since);
        self.reading.after(scaled(elapsed, self.rate(), MILLION))
    }

    /// Returns the time at which the clock shows a reading, or the time of the last rate change if
    /// the reading is earlier.
    pub fn when(self, reading: LocalTime) -> VirtualTime {
        self.since.after(self.lasting(reading.since(self.reading)))
    }

    /// Converts a duration on this clock to virtual time.
    pub fn lasting(self, duration: Duration) -> Duration {
        scaled(duration, MILLION, self.rate())
    }

    /// Returns this clock with another rate from `now` on.
    #[must_use]
    pub fn drifting(self, now: VirtualTime, drift_ppm: i32) -> Self {
        Self {
            since: now,
            reading: self.at(now),
            drift_ppm,
        }
    }

    /// True if the drift is within the limit.
    pub fn is_valid(self) -> bool {
        self.drift_ppm.unsigned_abs() <= Self::MOST_PPM.unsigned_abs()
    }

    /// Returns the speed relative to virtual time, in parts per million.
    fn rate(self) -> i64 {
        MILLION + i64::from(self.drift_ppm)
    }
}

/// Returns `duration * numerator / denominator`. Both factors must be positive.
fn scaled(duration: Duration, numerator: i64, denominator: i64) -> Duration {
    if numerator == denominator {
        return duration;
    }

    let numerator = u128::from(numerator.unsigned_abs());
    let denominator = u128::from(denominator.unsigned_abs());
    let nanos = duration.as_nanos() * numerator / denominator;
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> VirtualTime {
        VirtualTime::from_nanos(seconds * 1_000_000_000)
    }

    fn reads(seconds: u64) -> LocalTime {
        LocalTime::from_nanos(seconds * 1_000_000_000)
    }

    #[test]
    fn a_clock_has_no_drift_by_default() {
        let clock = Clock::default();
        assert_eq!(clock.at(at(7)), reads(7));
        assert_eq!(clock.when(reads(7)), at(7));
    }

    #[test]
    fn a_slow_clock_takes_longer_for_a_second_and_never_goes_back() {
        let clock = Clock::default().drifting(at(10), -500_000);
        assert_eq!(clock.at(at(10)), reads(10));
        assert_eq!(clock.at(at(14)), reads(12));
        assert_eq!(clock.when(reads(12)), at(14));
        assert_eq!(clock.lasting(Duration::from_secs(1)), Duration::from_secs(2));
        let corrected = clock.drifting(at(14), 0);
        assert_eq!(corrected.at(at(15)), reads(13), "it stays behind");
    }
}
