//! The entries that stay in the log behind a snapshot (§7).
//!
//! With them, a follower that lags catches up without a snapshot. They cost memory or disk space, so their
//! weight is limited.

use std::sync::Arc;

use crate::progress::ReplicationState;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{LocalTime, LogIndex, Round};

/// Maximum weight of the entries that stay in the log behind a snapshot, in bytes.
const RETAINED_WEIGHT_MAX: u64 = 32 << 20;

impl Raft {
    /// Keeps up to `weight` bytes of entries behind a snapshot, for followers that answer.
    #[doc(hidden)]
    pub fn keep_entries_for_followers(&mut self, weight: u64) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.kept_weight = weight;
        }
    }

    /// Sets whether disk space is short.
    ///
    /// If it is, entries stay behind a snapshot only for a follower that needs them. A single entry can keep a
    /// whole log file from being deleted.
    #[doc(hidden)]
    pub fn set_disk_short(&mut self, is_short: bool) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.is_disk_short = is_short;
        }
    }

    /// Removes the entries behind the snapshot that no follower needs any more, if they weigh at least
    /// `min_weight` bytes. Returns the weight of the removed entries.
    #[doc(hidden)]
    pub fn drop_unneeded_entries(&mut self, now: LocalTime, min_weight: u64) -> u64 {
        self.batch.now = now;
        let Some(snapshot) = &self.state.persistent.snapshot else {
            return 0;
        };
        let last = snapshot.last.index;
        let needed_base = self.base_needed_by_followers(last);
        let base = needed_base.map_or(last, |base| base.min(last));

        let log = &self.state.persistent.log;
        let weight = log.weight_between(log.base().index, base);
        if weight == 0 || weight < min_weight {
            return 0;
        }

        let base = log
            .position_at(base)
            .expect("the log reaches the snapshot's last entry");
        self.compact_log(base, Arc::clone(&snapshot.configuration));
        weight
    }

    fn is_disk_short(&self) -> bool {
        self.safeguards
            .as_ref()
            .is_some_and(|safeguards| safeguards.is_disk_short)
    }

    /// Returns the weight that may stay behind a snapshot for followers, in bytes.
    pub(crate) fn kept_weight(&self) -> u64 {
        self.safeguards
            .as_ref()
            .map_or(0, |safeguards| safeguards.kept_weight)
    }

    /// Returns the log's new base after a snapshot through `last`: the last entry that is removed.
    ///
    /// An entry stays if the compaction policy retains it, or if a follower still needs it.
    pub(crate) fn base_after_snapshot(&self, last: LogIndex) -> LogIndex {
        let policy_base = self.compaction_base_by_policy(last);
        match self.base_needed_by_followers(last) {
            Some(followers_base) => policy_base.min(followers_base),
            None => policy_base,
        }
    }

    /// Returns the base that leaves as many entries up to `last` in the log as the compaction policy asks
    /// for. With safeguards, their weight is limited, too.
    fn compaction_base_by_policy(&self, last: LogIndex) -> LogIndex {
        let log = &self.state.persistent.log;
        let policy = self.settings.limits.compaction;
        let retained_count = if self.is_disk_short() { 0 } else { policy.retain };
        let mut base = LogIndex::new(last.number().saturating_sub(retained_count)).max(log.base().index);
        if self.safeguards.is_none() {
            return base;
        }

        // The policy counts entries, which can be of any size. Drop the oldest eighth until the rest fits.
        let weight_limit = policy.weight.unwrap_or(u64::MAX).min(RETAINED_WEIGHT_MAX);
        while log.weight_between(base, last) > weight_limit {
            let eighth_of_retained = last.since(base).div_ceil(8);
            base = LogIndex::new(base.number() + eighth_of_retained);
        }
        base
    }

    /// Returns the highest base that still lets the followers continue from the log. Returns `None` if the
    /// leader keeps entries for no follower.
    ///
    /// Without these entries, a follower would need the next snapshot as soon as it has this one.
    fn base_needed_by_followers(&self, last: LogIndex) -> Option<LogIndex> {
        let weight_limit = self.kept_weight();
        if weight_limit == 0 {
            return None;
        }
        let Role::Leader(leader) = &self.state.role else {
            return None;
        };
        let log = &self.state.persistent.log;
        let now = self.batch.now;

        // `heard` is also set when the leadership begins, so only a round proves an answer.
        let peers = leader.peers.values().filter(|peer| peer.round > Round::default());
        // A follower that is down must not keep the log from shrinking.
        let answering = peers.filter(|peer| now.since(peer.heard) < self.settings.election_timeout);

        // Entries in flight can be lost, so only the match index counts while they flow. In the other states
        // it can be unknown, and the next request begins at the next index.
        let needed_bases = answering.map(|peer| match peer.flow {
            ReplicationState::Replicate { .. } => peer.matched,
            ReplicationState::Probe(_) | ReplicationState::Snapshot(_) => peer.next.previous(),
        });

        // A follower whose entries are gone or too heavy needs a snapshot anyway.
        needed_bases
            .filter(|&base| base >= log.base().index && log.weight_between(base, last) <= weight_limit)
            .min()
    }

    /// Removes all entries that the snapshot covers, even if a follower needs them.
    #[doc(hidden)]
    pub fn compact_through_snapshot(&mut self) {
        if let Some(snapshot) = &self.state.persistent.snapshot {
            self.compact_log(snapshot.last, Arc::clone(&snapshot.configuration));
        }
    }
}
