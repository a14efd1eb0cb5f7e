//! The memory limit of a real server, and the share of each thing that can grow.
//!
//! [`log_room`](super::log_room) keeps the log within its share, and
//! [`snapshot_timing`](super::snapshot_timing) decides when a snapshot frees it.

use raft_consensus::Limits;
use raft_consensus::durable::Store;

use super::Node;
use super::cache::EntryCache;
use crate::machine::StateMachine;

/// The least limit that a server chooses by itself, in bytes.
const DEFAULT: u64 = 512 << 20;

/// The bytes that an entry or a request counts beyond its content.
pub(crate) const OVERHEAD: u64 = 64;

/// The weight of the entries that cause a snapshot, if only a limit asks for snapshots.
const SNAPSHOT_WEIGHT: u64 = 64 << 20;

/// A part of the limit, in 32nds. A follower's log, two windows and the requests leave 4 for messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryBudgetShare(u64);

impl MemoryBudgetShare {
    /// The entries on their way to one follower, or the requests on their way to the leader.
    pub(crate) const WINDOW: Self = Self(1);
    /// The uncommitted entries, or the cache. Without a cache, also those that cause a snapshot, or those
    /// that stay behind it.
    pub(super) const PART_OF_LOG: Self = Self(4);
    /// The log at which a snapshot no longer waits for a follower that fetches the last one.
    pub(super) const OVERDUE_LOG: Self = Self(10);
    pub(super) const LEADERS_LOG: Self = Self(12);
    /// It is larger than the leader's. So if all snapshots fail, writers get a refusal without effect.
    pub(super) const FOLLOWERS_LOG: Self = Self(14);
    /// The same with the [reserve](raft_consensus::__private::LogRoom::Reserve). It borrows from the waiting
    /// writes.
    pub(super) const LOG_WITH_RESERVE: Self = Self(22);
    pub(super) const WAITING_WRITES: Self = Self(8);
    pub(crate) const WAITING_READS: Self = Self(4);

    fn of(self, limit: u64) -> u64 {
        limit / 32 * self.0
    }

    /// Returns the limit whose share has this number of bytes.
    fn limit_for(self, bytes: u64) -> u64 {
        (bytes / self.0).saturating_mul(32)
    }
}

/// The choice of the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemoryBudget {
    /// The playground shows what happens without a limit.
    Unlimited,
    /// The limit follows from the options and from the size of the state.
    Automatic,
    /// The same for a server whose log grows on purpose. Applied entries do not count.
    WithoutSnapshots,
    /// The application has set this number of bytes.
    Fixed(u64),
}

impl MemoryBudget {
    /// Lowers the limits of the algorithm to their shares.
    fn fit(self, mut limits: Limits, has_cache: bool) -> Limits {
        if let Self::Fixed(limit) = self {
            let part = MemoryBudgetShare::PART_OF_LOG.of(limit);
            // With a cache, applied entries leave memory without a snapshot. Without one, a snapshot must
            // come before they fill their share.
            let weight = limits.compaction.weight;
            limits.compaction.weight = Some(if has_cache {
                weight.unwrap_or(SNAPSHOT_WEIGHT)
            } else {
                weight.map_or(part, |own| own.min(part))
            });
            limits.uncommitted_weight = limits.uncommitted_weight.min(part);

            let window = MemoryBudgetShare::WINDOW.of(limit);
            limits.in_flight.weight = limits.in_flight.weight.min(window);
            limits.weight_per_request = limits.weight_per_request.min(window);
        }
        limits
    }

    /// Returns the size of the cache in bytes.
    pub(crate) fn cached(self, limits: &Limits) -> u64 {
        MemoryBudgetShare::PART_OF_LOG.of(self.limit(limits, 0))
    }

    /// Returns the limit in bytes, if the log must grow to the size of this snapshot.
    fn limit(self, limits: &Limits, snapshot: u64) -> u64 {
        match self {
            Self::Unlimited => u64::MAX,
            Self::Fixed(limit) => limit,
            Self::Automatic | Self::WithoutSnapshots => {
                // The limit grows until its shares hold what the options ask for.
                let part = limits
                    .uncommitted_weight
                    .max(limits.compaction.weight.unwrap_or(0));
                DEFAULT
                    .max(MemoryBudgetShare::PART_OF_LOG.limit_for(part))
                    .max(MemoryBudgetShare::LEADERS_LOG.limit_for(snapshot))
            }
        }
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// `cache` is `None` if the store can't read its entries.
    pub(crate) fn set_budget(&mut self, budget: MemoryBudget, cache: Option<EntryCache>) {
        let limits = budget.fit(self.settings.raft.limits, cache.is_some());
        self.settings.raft.limits = limits;
        self.raft.change_settings(|settings| settings.limits = limits);

        self.budget = budget;
        self.cache = cache;
        self.raft.__private_keep_for_followers(self.kept_for_followers());
    }

    /// Returns a share of the current limit, in bytes.
    pub(crate) fn share(&self, share: MemoryBudgetShare) -> u64 {
        // Only a log without a cache must hold entries of the size of a snapshot in memory.
        let snapshot = if self.cache.is_some() {
            0
        } else {
            self.snapshot_bytes()
        };
        share.of(self.budget.limit(&self.settings.raft.limits, snapshot))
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
                MemoryBudget::Automatic.limit(&limits, snapshot << 20),
                expected << 20
            );
        }
    }
}
