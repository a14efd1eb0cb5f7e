//! A leader pauses a snapshot that its follower does not store.
//!
//! The follower can't say that its disk is full or hangs. It only reports that it has fewer bytes than
//! before, or no more. Without a pause, the leader would send the same data as fast as it can.

use std::collections::BTreeMap;

use super::snapshots::PROGRESS_LIMIT;
use crate::progress::Sending;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{LocalTime, LogIndex, NodeId};

/// The longest pause, in election timeouts.
const PAUSE_MAX: u32 = 30;

/// A leader's backoff state for each follower that has failed to store snapshot chunks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct SnapshotSendBackoffs {
    followers: BTreeMap<NodeId, SnapshotSendBackoff>,
    /// Failing followers that the host has not fetched yet with `take_failing_follower`.
    unreported: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct SnapshotSendBackoff {
    /// The follower's match index at the failure. If it changes, the backoff starts over.
    matched: LogIndex,
    /// The length of the last pause, in election timeouts.
    pause: u32,
    /// The end of that pause.
    until: LocalTime,
}

impl Raft {
    /// Backs off after a lost chunk, if the follower has lost data or is stuck. The pause doubles each time.
    ///
    /// `received_bytes` is what the follower reports now. `before` is the transfer's state before that.
    pub(super) fn back_off_after_lost_chunk(
        &mut self,
        follower: NodeId,
        matched: LogIndex,
        before: Sending,
        received_bytes: u64,
    ) {
        let Some(safeguards) = &mut self.safeguards else {
            return;
        };
        let now = self.batch.now;
        let timeout = self.settings.election_timeout;
        let has_lost_data = received_bytes < before.received;
        // `most` is the highest number of bytes that the follower ever had, and `grew` is when it got there.
        let is_stuck = received_bytes == before.most && now.since(before.grew) >= timeout * PROGRESS_LIMIT;
        if !has_lost_data && !is_stuck {
            return;
        }

        let SnapshotSendBackoffs {
            followers,
            unreported,
        } = &mut safeguards.snapshot_backoffs;

        // Earlier failures count only if the match index has not changed since.
        let previous = followers
            .get(&follower)
            .filter(|backoff| backoff.matched == matched);
        let pause_timeouts = match previous.map(|backoff| backoff.pause) {
            // One failure is usual after a restart of the follower.
            None => 0,
            // The second failure begins the pauses, and is reported to the host.
            Some(0) => {
                unreported.push(follower);
                1
            }
            Some(pause) => (2 * pause).min(PAUSE_MAX),
        };
        let backoff = SnapshotSendBackoff {
            matched,
            pause: pause_timeouts,
            until: now.after(timeout * pause_timeouts),
        };
        followers.insert(follower, backoff);
    }

    /// True if a follower gets only heartbeats for now. Its first response after the pause ends it.
    pub(super) fn is_snapshot_paused(&self, follower: NodeId) -> bool {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return false;
        };
        let backoff = safeguards.snapshot_backoffs.followers.get(&follower);
        match (backoff, leader.peers.get(&follower)) {
            (Some(backoff), Some(progress)) => progress.heard < backoff.until,
            _ => false,
        }
    }

    /// Returns a follower that repeatedly fails to store a snapshot. Each series of failures is reported once.
    #[doc(hidden)]
    pub fn take_failing_follower(&mut self) -> Option<NodeId> {
        self.safeguards.as_mut()?.snapshot_backoffs.unreported.pop()
    }
}
