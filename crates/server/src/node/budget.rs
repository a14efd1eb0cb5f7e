//! The memory limit of a real server, and the share of each thing that can grow.
//!
//! The log fills while the disk or the state machine is slow. Without a [cache](super::cache), only a
//! snapshot frees it, so slow or failing snapshots have the same effect. Then a leader lets writers wait, and
//! a follower lets its leader wait. They do the same if their [volume](super::volume) is nearly full.

use std::time::Duration;

use super::Node;
use super::cache::{Cache, bytes_in_memory};
use crate::consensus::__private::Room;
use crate::consensus::durable::Store;
use crate::consensus::{Limits, Role, State};
use crate::machine::StateMachine;
use crate::types::{LocalTime, LogIndex, ProposalRefusal};

/// The least limit that a server chooses by itself, in bytes.
const DEFAULT: u64 = 512 << 20;

/// The bytes that an entry or a request counts beyond its content.
pub(crate) const OVERHEAD: u64 = 64;

/// From this number of bytes on, a snapshot is replaced only after entries of a similar size.
const LARGE_SNAPSHOT: u64 = 1 << 20;

/// The weight of the entries that cause a snapshot, if only a limit asks for snapshots.
const SNAPSHOT_WEIGHT: u64 = 64 << 20;

/// Reason why a server can't take writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Shortage {
    /// The log has reached its share of the [memory limit](crate::ServerOptions::memory_limit). Writers
    /// wait, and are then refused.
    #[error("the log fills the memory, because the disk, the state machine or the snapshots fall behind")]
    Memory,
    /// The volume of the log is nearly full, or the last snapshot did not fit. The server still takes
    /// commands for a while, so that you can delete data. Stop sending those that add to the state.
    #[error("the disk is nearly full, or has no room for a snapshot")]
    Disk,
    /// The server leads, but too many voters do not store its entries. The health of each voter says why.
    #[error("too many voters store no entries, for example because their disks are full or hang")]
    Majority,
}

/// A part of the limit, in 32nds. A follower's log, two windows and the requests leave 4 for messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Share(u64);

impl Share {
    /// The entries on their way to one follower, or the requests on their way to the leader.
    pub(crate) const WINDOW: Self = Self(1);
    /// The uncommitted entries, or the cache. Without a cache, also those that cause a snapshot, or those
    /// that stay behind it.
    pub(super) const PART_OF_LOG: Self = Self(4);
    /// The log at which a snapshot no longer waits for a follower that fetches the last one.
    const OVERDUE_LOG: Self = Self(10);
    const LEADERS_LOG: Self = Self(12);
    /// It is larger than the leader's. So if all snapshots fail, writers get a refusal without effect.
    const FOLLOWERS_LOG: Self = Self(14);
    /// The same with the [reserve](Room::Reserve). It borrows from the waiting writes.
    const LOG_WITH_RESERVE: Self = Self(22);
    const WAITING_WRITES: Self = Self(8);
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
pub(crate) enum Budget {
    /// The playground shows what happens without a limit.
    Unlimited,
    /// The limit follows from the options and from the size of the state.
    Automatic,
    /// The same for a server whose log grows on purpose. Applied entries do not count.
    WithoutSnapshots,
    /// The application has set this number of bytes.
    Fixed(u64),
}

impl Budget {
    /// Lowers the limits of the algorithm to their shares.
    fn fit(self, mut limits: Limits, has_cache: bool) -> Limits {
        if let Self::Fixed(limit) = self {
            let part = Share::PART_OF_LOG.of(limit);
            let weight = limits.compaction.weight;
            limits.compaction.weight = Some(if has_cache {
                weight.unwrap_or(SNAPSHOT_WEIGHT)
            } else {
                weight.map_or(part, |own| own.min(part))
            });
            limits.uncommitted_weight = limits.uncommitted_weight.min(part);

            let window = Share::WINDOW.of(limit);
            limits.in_flight.weight = limits.in_flight.weight.min(window);
            limits.weight_per_request = limits.weight_per_request.min(window);
        }
        limits
    }

    /// Returns the size of the cache in bytes.
    pub(crate) fn cached(self, limits: &Limits) -> u64 {
        Share::PART_OF_LOG.of(self.limit(limits, 0))
    }

    /// Returns the limit in bytes, if the log must grow to the size of this snapshot.
    fn limit(self, limits: &Limits, snapshot: u64) -> u64 {
        match self {
            Self::Unlimited => u64::MAX,
            Self::Fixed(limit) => limit,
            Self::Automatic | Self::WithoutSnapshots => {
                let part = limits
                    .uncommitted_weight
                    .max(limits.compaction.weight.unwrap_or(0));
                DEFAULT
                    .max(Share::PART_OF_LOG.limit_for(part))
                    .max(Share::LEADERS_LOG.limit_for(snapshot))
            }
        }
    }
}

/// A correction of the policy for snapshots, which knows neither the size of the state nor the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timing {
    /// A snapshot would write much more than it frees.
    Early,
    /// The policy decides.
    Usual,
    /// The memory or the disk is nearly full.
    Overdue,
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// `cache` is `None` if the store can't read its entries.
    pub(crate) fn set_budget(&mut self, budget: Budget, cache: Option<Cache>) {
        let limits = budget.fit(self.settings.raft.limits, cache.is_some());
        self.settings.raft.limits = limits;
        self.raft.change_settings(|settings| settings.limits = limits);

        self.budget = budget;
        self.cache = cache;
        self.raft.__private_keep_for_followers(self.kept_for_followers());
    }

    /// Returns a share of the current limit, in bytes.
    pub(crate) fn share(&self, share: Share) -> u64 {
        let snapshot = if self.cache.is_some() {
            0
        } else {
            self.snapshot_bytes()
        };
        share.of(self.budget.limit(&self.settings.raft.limits, snapshot))
    }

    /// Returns the limit for the writes that wait, in bytes.
    pub(crate) fn room_for_waiting_writes(&self) -> u64 {
        let borrowed = self.log_bytes().saturating_sub(self.share(Share::FOLLOWERS_LOG));
        self.share(Share::WAITING_WRITES).saturating_sub(borrowed)
    }

    /// Returns the number of bytes that writers may still add to the log's memory.
    pub(crate) fn room_in_memory(&self) -> u64 {
        self.log_limit().saturating_sub(self.log_bytes())
    }

    /// True if this leader's disk has stored nothing for `time`, while that of a follower works.
    pub(crate) fn is_disk_stalled(&self, now: LocalTime, time: Duration) -> bool {
        self.raft.__private_is_disk_stalled(now, time)
    }

    pub(crate) fn shortage(&self, now: LocalTime) -> Option<Shortage> {
        if self.volume.is_short() {
            Some(Shortage::Disk)
        } else if self.raft.__private_lacks_storing_majority(now) {
            Some(Shortage::Majority)
        } else {
            (self.room_in_memory() == 0).then_some(Shortage::Memory)
        }
    }

    /// Returns the answer to a writer if the log fills its memory.
    pub(crate) fn refusal_of_log(&self) -> Option<ProposalRefusal> {
        let (weight, limit) = (self.log_bytes(), self.log_limit());
        (weight >= limit).then_some(ProposalRefusal::TooMuchUncommitted { weight, limit })
    }

    /// Lets the leader wait while the log is full.
    pub(super) fn throttle_leader(&mut self) {
        if self.budget == Budget::Unlimited {
            return;
        }

        // After a restart, no entry is known to be committed, and only an acknowledgement changes that.
        let volatile = &self.state().volatile;
        let freed = if self.needs_snapshots_for_memory() {
            self.snapshot_index()
        } else {
            volatile.applied
        };
        let is_memory_full = volatile.commit > freed && self.room_in_memory() == 0;

        let room = if is_memory_full && self.log_bytes() >= self.share(Share::LOG_WITH_RESERVE) {
            Room::Exhausted
        } else if is_memory_full || !self.has_disk_room(1) {
            Room::Reserve
        } else {
            Room::Enough
        };
        self.raft.__private_throttle(room);
    }

    pub(super) fn snapshot_timing(&self) -> Timing {
        if !self.can_compact() {
            return Timing::Usual;
        }

        // The followers can commit without the leader's disk. Its waiting writes must not escape the limit.
        let volatile = &self.state().volatile;
        let last = self.snapshot_index();
        if volatile.applied == last || volatile.durability.through < last {
            return Timing::Early;
        }

        // A snapshot after entries of its own size at most doubles what a steady state writes. Without a
        // cache, these entries are in memory, so half of that must do.
        let size = self.snapshot_bytes();
        let worthwhile = if self.cache.is_some() { size } else { size / 2 };
        if self.is_snapshot_overdue() {
            Timing::Overdue
        } else if size >= LARGE_SNAPSHOT && self.weight_of_applied() < worthwhile {
            Timing::Early
        } else {
            Timing::Usual
        }
    }

    fn is_snapshot_overdue(&self) -> bool {
        let State {
            persistent, volatile, ..
        } = self.state();
        if self.cache.is_none() {
            // A slow state machine must not take a snapshot after each entry.
            let freed =
                || self.weight_of_applied() + OVERHEAD * volatile.applied.since(self.snapshot_index());
            let is_worth_it =
                || volatile.applied == volatile.commit || freed() >= self.share(Share::PART_OF_LOG);
            return self.log_bytes() >= self.share(Share::OVERDUE_LOG) && is_worth_it();
        }

        let most = if self.is_disk_tight() {
            self.volume.space.reserve() / 2
        } else {
            self.kept_for_followers()
        };
        persistent.log.weight() >= most && self.weight_of_applied() >= most
    }

    /// Returns the weight of the entries that a snapshot would replace now, in bytes.
    pub(super) fn weight_of_applied(&self) -> u64 {
        let State {
            persistent, volatile, ..
        } = self.state();
        persistent
            .log
            .weight_between(self.snapshot_index(), volatile.applied)
    }

    /// A state machine can refuse all snapshots. Such a server must go on as long as it has memory.
    pub(super) fn note_refused_snapshot(&mut self) {
        self.refuses_snapshots = self.budget == Budget::Automatic;
    }

    /// True if snapshots keep the log within its share.
    fn needs_snapshots_for_memory(&self) -> bool {
        self.cache.is_none() && self.can_compact()
    }

    pub(super) fn can_compact(&self) -> bool {
        let state = self.state();
        if matches!(self.budget, Budget::Unlimited | Budget::WithoutSnapshots) {
            return false;
        }

        // A snapshot contains the configuration, which a new server does not know at first.
        let knows_voters = || {
            !state
                .persistent
                .log
                .configuration_at(state.volatile.applied)
                .voters
                .is_empty()
        };
        state.persistent.snapshot.is_some() || (!self.refuses_snapshots && knows_voters())
    }

    fn log_limit(&self) -> u64 {
        let leads = matches!(self.state().role, Role::Leader(_));
        self.share(if leads {
            Share::LEADERS_LOG
        } else {
            Share::FOLLOWERS_LOG
        })
    }

    /// Returns what the log counts towards the limit.
    fn log_bytes(&self) -> u64 {
        let log = &self.state().persistent.log;
        if self.cache.is_some() {
            return bytes_in_memory(log);
        }
        if self.can_compact() {
            return log.weight() + OVERHEAD * log.last_index().since(self.snapshot_index());
        }

        let applied = self.state().volatile.applied;
        log.weight() - log.weight_between(log.base().index, applied)
            + OVERHEAD * log.last_index().since(applied)
    }

    pub(super) fn snapshot_index(&self) -> LogIndex {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index)
    }

    pub(super) fn snapshot_bytes(&self) -> u64 {
        let snapshot = self.state().persistent.snapshot.as_ref();
        snapshot.map_or(0, |snapshot| snapshot.data.len())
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
            assert_eq!(Budget::Automatic.limit(&limits, snapshot << 20), expected << 20);
        }
    }
}
