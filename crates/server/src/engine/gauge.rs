//! Decides when a server measures the free space of its volume.

use std::time::Duration;

use raft_consensus::types::LocalTime;

use crate::storage::space::{DiskSpace, DiskSpaceProbe};

/// Other programs can fill the volume, too.
const INTERVAL: Duration = Duration::from_millis(100);
const INTERVAL_IN_SNAPSHOT: Duration = Duration::from_millis(1);

/// The server's own writes between two measurements, in bytes.
const WRITTEN_MAX: u64 = 1 << 20;

pub(crate) struct FreeSpaceGauge {
    volume: DiskSpaceProbe,
    measured: Option<LocalTime>,
    written: u64,
}

impl FreeSpaceGauge {
    pub(crate) fn new(volume: DiskSpaceProbe) -> Self {
        Self {
            volume,
            measured: None,
            written: 0,
        }
    }

    pub(crate) fn note_write(&mut self, bytes: u64) {
        self.written += bytes;
    }

    /// Returns the free space, if it is time to measure it. A snapshot can take much of it in a moment.
    pub(crate) fn measure(&mut self, now: LocalTime, is_taking_snapshot: bool) -> Option<DiskSpace> {
        let due = if is_taking_snapshot {
            INTERVAL_IN_SNAPSHOT
        } else {
            INTERVAL
        };
        if self.measured.is_some_and(|last| now.since(last) < due) && self.written < WRITTEN_MAX {
            return None;
        }
        self.measured = Some(now);
        self.written = 0;
        Some(self.volume.space())
    }
}
