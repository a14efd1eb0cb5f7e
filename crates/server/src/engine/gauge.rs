//! Decides when a server measures the free space of its volume.

use std::time::Duration;

use raft_consensus::types::LocalTime;

use crate::storage::space::{DiskSpace, DiskSpaceProbe};

/// The time between measurements. It applies without writes, too, because other programs can fill the volume.
const INTERVAL: Duration = Duration::from_millis(100);
/// A snapshot can take much of the free space in a moment.
const INTERVAL_IN_SNAPSHOT: Duration = Duration::from_millis(1);

/// The server's own writes between two measurements, in bytes.
const WRITTEN_MAX: u64 = 1 << 20;

pub(crate) struct FreeSpaceGauge {
    volume: DiskSpaceProbe,
    last_measured: Option<LocalTime>,
    /// Counted since the last measurement.
    bytes_written: u64,
}

impl FreeSpaceGauge {
    pub(crate) fn new(volume: DiskSpaceProbe) -> Self {
        Self {
            volume,
            last_measured: None,
            bytes_written: 0,
        }
    }

    pub(crate) fn record_write(&mut self, bytes: u64) {
        self.bytes_written += bytes;
    }

    /// Returns the free space, if it is time to measure it.
    pub(crate) fn measure_if_due(&mut self, now: LocalTime, is_taking_snapshot: bool) -> Option<DiskSpace> {
        let interval = if is_taking_snapshot {
            INTERVAL_IN_SNAPSHOT
        } else {
            INTERVAL
        };
        let is_recent = self.last_measured.is_some_and(|last| now.since(last) < interval);
        if is_recent && self.bytes_written < WRITTEN_MAX {
            return None;
        }

        self.last_measured = Some(now);
        self.bytes_written = 0;
        Some(self.volume.measure())
    }
}
