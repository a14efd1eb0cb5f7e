//! Decides when a server measures the free space of its volume.

use std::time::Duration;

use crate::storage::space::{Space, Volume};
use crate::types::LocalTime;

/// Other programs can fill the volume, too.
const INTERVAL: Duration = Duration::from_millis(100);

/// The server's own writes between two measurements, in bytes.
const WRITTEN_MAX: u64 = 1 << 20;

pub(crate) struct Gauge {
    volume: Volume,
    due: LocalTime,
    written: u64,
}

impl Gauge {
    pub(crate) fn new(volume: Volume) -> Self {
        Self {
            volume,
            due: LocalTime::default(),
            written: 0,
        }
    }

    pub(crate) fn note_write(&mut self, bytes: u64) {
        self.written += bytes;
    }

    /// Returns the free space, if it is time to measure it.
    pub(crate) fn measure(&mut self, now: LocalTime) -> Option<Space> {
        if now < self.due && self.written < WRITTEN_MAX {
            return None;
        }
        self.due = now.after(INTERVAL);
        self.written = 0;
        Some(self.volume.space())
    }
}
