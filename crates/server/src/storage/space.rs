//! The free space of a volume, and the reserve that a server keeps of it.
//!
//! A write that does not fit stops the server, and then nothing can be deleted any more. So the server
//! degrades in steps as the reserve shrinks: first it warns, then it writes no large snapshots, and then it
//! refuses commands. The rest of the reserve is for votes, no-ops and membership changes.

use std::path::PathBuf;
use std::sync::Arc;

/// The reserve of a large volume, in bytes. A small one keeps an eighth.
const RESERVE_MAX: u64 = 128 << 20;

/// The least space for a snapshot and the next segment of the log, in bytes.
const SNAPSHOT_MIN: u64 = 512 << 10;

/// The size of a volume and its free part, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DiskSpace {
    pub(crate) size: u64,
    pub(crate) free: u64,
}

impl DiskSpace {
    /// A volume that can't be measured is never too full.
    pub(crate) const UNKNOWN: Self = Self {
        size: 0,
        free: u64::MAX,
    };

    /// Returns the size of the reserve in bytes.
    pub(crate) fn reserve(self) -> u64 {
        (self.size / 8).min(RESERVE_MAX)
    }

    /// True if `bytes` fit without using the reserve.
    pub(crate) fn has_room_for(self, bytes: u64) -> bool {
        self.free >= self.reserve().saturating_add(bytes)
    }

    /// True if a snapshot of `length` bytes may grow further.
    ///
    /// With less than half of the reserve left, only a small snapshot may grow, because it frees the log.
    pub(crate) fn allows_snapshot_to_grow(self, length: u64) -> bool {
        self.free >= self.reserve() / 2 || self.free / 4 >= length.max(SNAPSHOT_MIN)
    }

    /// Returns how many bytes new commands may still take. They leave a quarter of the reserve.
    pub(crate) fn room_for_commands(self) -> u64 {
        self.free.saturating_sub(self.reserve() / 4)
    }

    /// Returns how many bytes the entries from a leader may still take. They leave 1/32 of the reserve.
    pub(crate) fn room_for_entries(self) -> u64 {
        self.free.saturating_sub(self.reserve() / 32)
    }
}

/// Measures the volume of a log, on any thread.
#[derive(Clone)]
pub(crate) struct DiskSpaceProbe(Arc<dyn Fn() -> DiskSpace + Send + Sync>);

impl DiskSpaceProbe {
    pub(crate) fn new(measure: impl Fn() -> DiskSpace + Send + Sync + 'static) -> Self {
        Self(Arc::new(measure))
    }

    /// Creates a probe that always returns [`DiskSpace::UNKNOWN`].
    pub(crate) fn unknown() -> Self {
        Self::new(|| DiskSpace::UNKNOWN)
    }

    /// Creates a probe for the volume that holds `directory`.
    #[cfg(unix)]
    pub(crate) fn for_directory(directory: PathBuf) -> Self {
        Self::new(move || match rustix::fs::statvfs(&directory) {
            // Some user-space file systems report only zeros.
            Ok(stats) if stats.f_blocks > 0 => DiskSpace {
                size: stats.f_blocks.saturating_mul(stats.f_frsize),
                free: stats.f_bavail.saturating_mul(stats.f_frsize),
            },
            Ok(_) | Err(_) => DiskSpace::UNKNOWN,
        })
    }

    #[cfg(not(unix))]
    pub(crate) fn for_directory(_: PathBuf) -> Self {
        Self::unknown()
    }

    /// Measures the volume now.
    pub(crate) fn measure(&self) -> DiskSpace {
        self.0()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_of_the_reserve_admits_only_a_small_snapshot() {
        let space = |free: u64| DiskSpace {
            size: 256 << 20,
            free: free << 20,
        };
        assert!(space(16).allows_snapshot_to_grow(100 << 20));
        assert!(!space(15).allows_snapshot_to_grow(4 << 20));
        assert!(space(2).allows_snapshot_to_grow(80));
        assert!(!space(1).allows_snapshot_to_grow(80));
    }
}
