//! The free space of a volume, and the reserve that a server keeps of it.
//!
//! A write that does not fit stops the server, and then nothing can be deleted any more. So the server gives
//! up in steps: first it warns, then it writes no snapshots, and then it takes no commands. The rest is for
//! votes, no-ops and changes of the members.

use std::path::PathBuf;
use std::sync::Arc;

/// The reserve of a large volume, in bytes. A small one keeps an eighth.
const RESERVE_MAX: u64 = 128 << 20;

/// The size of a volume and its free part, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Space {
    pub(crate) size: u64,
    pub(crate) free: u64,
}

impl Space {
    /// A volume that can't be measured is never too full.
    pub(crate) const UNKNOWN: Self = Self {
        size: 0,
        free: u64::MAX,
    };

    pub(crate) fn reserve(self) -> u64 {
        (self.size / 8).min(RESERVE_MAX)
    }

    /// True if this number of bytes fits without the reserve.
    pub(crate) fn has_room_for(self, bytes: u64) -> bool {
        self.free >= self.reserve().saturating_add(bytes)
    }

    /// True if a snapshot may grow by this number of bytes.
    pub(crate) fn has_room_in_snapshot(self, bytes: u64) -> bool {
        self.free >= self.reserve() / 2 + bytes
    }

    /// Returns the number of bytes that commands may still take.
    pub(crate) fn room_for_commands(self) -> u64 {
        self.free.saturating_sub(self.reserve() / 4)
    }
}

/// Measures the volume of a log, on any thread.
#[derive(Clone)]
pub(crate) struct Volume(Arc<dyn Fn() -> Space + Send + Sync>);

impl Volume {
    pub(crate) fn new(measure: impl Fn() -> Space + Send + Sync + 'static) -> Self {
        Self(Arc::new(measure))
    }

    pub(crate) fn unknown() -> Self {
        Self::new(|| Space::UNKNOWN)
    }

    #[cfg(unix)]
    pub(crate) fn of(directory: PathBuf) -> Self {
        Self::new(move || match rustix::fs::statvfs(&directory) {
            // Some file systems of user programs report only zeros.
            Ok(found) if found.f_blocks > 0 => Space {
                size: found.f_blocks.saturating_mul(found.f_frsize),
                free: found.f_bavail.saturating_mul(found.f_frsize),
            },
            Ok(_) | Err(_) => Space::UNKNOWN,
        })
    }

    #[cfg(not(unix))]
    pub(crate) fn of(_: PathBuf) -> Self {
        Self::unknown()
    }

    pub(crate) fn space(&self) -> Space {
        self.0()
    }
}
