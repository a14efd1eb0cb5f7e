//! The memory limit of a real server, and the share of each thing that can grow.
//!
//! [`log_room`](super::log_room) keeps the log within its share, and
//! [`snapshot_timing`](super::snapshot_timing) decides when a snapshot frees it.

use raft_consensus::Limits;
use raft_consensus::durable::Store;

use super::Node;
use super::cache::EntryCache;
use crate::machine::StateMachine;

/// The lowest memory limit that a server chooses by itself, in bytes.
const MIN_AUTOMATIC_LIMIT: u64 = 512 << 20;

/// The bytes that an entry or a request counts beyond its content.
pub(crate) const OVERHEAD: u64 = 64;

/// The weight of the entries that trigger a snapshot, if the options set only a memory limit.
const SNAPSHOT_WEIGHT: u64 = 64 << 20;

/// The denominator of a [`MemoryBudgetShare`].
const PARTS_PER_LIMIT: u64 = 32;

/// A part of the memory limit, in 32nds.
///
/// A follower's log, two windows and the waiting requests leave 4 for messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryBudgetShare(u64);

impl MemoryBudgetShare {
    /// The entries on their way to one follower, or the requests on their way to the leader.
    pub(crate) const WINDOW: Self = Self(1);
    /// The uncommitted entries, or the cache. Without a cache, this also limits the entries that trigger
    /// a snapshot, and the entries that are kept after it.
    pub(super) const PART_OF_LOG: Self = Self(4);
    /// The log size at which a new snapshot stops waiting for a follower that fetches the previous one.
    pub(super) const OVERDUE_LOG: Self = Self(10);
    pub(super) const LEADERS_LOG: Self = Self(12);
    /// Larger than the leader's share. So if all snapshots fail, the leader refuses writes before they
    /// have any effect.
    pub(super) const FOLLOWERS_LOG: Self = Self(14);
    /// A follower's log with the [reserve](raft_consensus::LogRoom::Reserve). It borrows from
    /// the waiting writes.
    pub(super) const LOG_WITH_RESERVE: Self = Self(22);
    pub(super) const WAITING_WRITES: Self = Self(8);
    pub(crate) const WAITING_READS: Self = Self(4);

    /// Returns the size of this share, for a memory limit of `limit` bytes.
    fn bytes_within(self, limit: u64) -> u64 {
        limit / PARTS_PER_LIMIT * self.0
    }

    /// Returns the memory limit at which this share is `bytes` large.
    fn limit_for(self, bytes: u64) -> u64 {
        (bytes / self.0).saturating_mul(PARTS_PER_LIMIT)
    }
}

/// How a server chooses its memory limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemoryBudget {
    /// The playground shows what happens without a limit.
    Unlimited,
    /// The limit follows from the options and from the size of the state.
    Automatic,
    /// Like `Automatic`, for a server whose log grows on purpose. Applied entries do not count.
    WithoutSnapshots,
    /// The application has set this number of bytes.
    Fixed(u64),
}

impl MemoryBudget {
    /// Lowers the limits of the algorithm to their shares of a fixed budget. Other budgets change nothing.
    fn cap_limits(self, mut limits: Limits, has_cache: bool) -> Limits {
        let Self::Fixed(limit) = self else {
            return limits;
        };

        // With a cache, applied entries leave memory without a snapshot. Without one, a snapshot must
        // come before they fill their share.
        let log_share = MemoryBudgetShare::PART_OF_LOG.bytes_within(limit);
        let configured_weight = limits.compaction.weight;
        limits.compaction.weight = Some(if has_cache {
            configured_weight.unwrap_or(SNAPSHOT_WEIGHT)
        } else {
            configured_weight.map_or(log_share, |weight| weight.min(log_share))
        });
        limits.uncommitted_weight = limits.uncommitted_weight.min(log_share);

        let window_share = MemoryBudgetShare::WINDOW.bytes_within(limit);
        limits.in_flight.weight = limits.in_flight.weight.min(window_share);
        limits.weight_per_request = limits.weight_per_request.min(window_share);
        limits
    }

    /// Returns the size of the cache in bytes.
    pub(crate) fn cache_bytes(self, limits: &Limits) -> u64 {
        MemoryBudgetShare::PART_OF_LOG.bytes_within(self.limit_bytes(limits, 0))
    }

    /// Returns the memory limit in bytes. An automatic limit lets the log grow to `snapshot_bytes`.
    fn limit_bytes(self, limits: &Limits, snapshot_bytes: u64) -> u64 {
        match self {
            Self::Unlimited => u64::MAX,
            Self::Fixed(limit) => limit,
            Self::Automatic | Self::WithoutSnapshots => {
                // The limit grows until its shares hold what the options ask for.
                let requested_bytes = limits
                    .uncommitted_weight
                    .max(limits.compaction.weight.unwrap_or(0));
                MIN_AUTOMATIC_LIMIT
                    .max(MemoryBudgetShare::PART_OF_LOG.limit_for(requested_bytes))
                    .max(MemoryBudgetShare::LEADERS_LOG.limit_for(snapshot_bytes))
            }
        }
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Sets the memory limit. `cache` is `None` if the store can't read its entries back.
    pub(crate) fn set_budget(&mut self, budget: MemoryBudget, cache: Option<EntryCache>) {
        let limits = budget.cap_limits(self.settings.raft.limits, cache.is_some());
        self.settings.raft.limits = limits;
        self.raft.change_settings(|settings| settings.limits = limits);

        self.budget = budget;
        self.cache = cache;
        self.raft
            .keep_entries_for_followers(self.max_bytes_kept_for_followers());
    }

    /// Returns a share of the current limit, in bytes.
    pub(crate) fn share_bytes(&self, share: MemoryBudgetShare) -> u64 {
        // Only a log without a cache must hold entries of the size of a snapshot in memory.
        let snapshot_bytes = if self.cache.is_some() {
            0
        } else {
            self.snapshot_bytes()
        };
        share.bytes_within(
            self.budget
                .limit_bytes(&self.settings.raft.limits, snapshot_bytes),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_automatic_limit_grows_with_the_options_and_the_state() {
        for (weight, snapshot, expected) in [(1, 0, 512), (64, 192, 512), (65, 0, 520), (64, 600, 1_600)] {
            let mut limits = Limits::default();
            limits.compaction.weight = Some(weight << 20);
            assert_eq!(
                MemoryBudget::Automatic.limit_bytes(&limits, snapshot << 20),
                expected << 20
            );
        }
    }
}
