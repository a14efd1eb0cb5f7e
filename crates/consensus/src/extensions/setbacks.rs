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

/// The setbacks of a leader's followers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct SnapshotSendBackoffs {
    followers: BTreeMap<NodeId, SnapshotSendBackoff>,
    /// The followers that the host must still warn of.
    untold: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct SnapshotSendBackoff {
    /// The follower's match index. A higher one shows that the trouble has ended.
    matched: LogIndex,
    /// The length of the last pause, in election timeouts.
    pause: u32,
    until: LocalTime,
}

impl Raft {
    /// Notes that a chunk did not arrive. The follower has this number of `bytes`, and had those of `before`.
    pub(super) fn note_lost_chunk(
        &mut self,
        follower: NodeId,
        matched: LogIndex,
        before: Sending,
        bytes: u64,
    ) {
        let Some(safeguards) = &mut self.safeguards else {
            return;
        };
        let (now, timeout) = (self.batch.now, self.settings.election_timeout);
        let is_stuck = bytes == before.most && now.since(before.grew) >= timeout * PROGRESS_LIMIT;
        if bytes >= before.received && !is_stuck {
            return;
        }

        let SnapshotSendBackoffs { followers, untold } = &mut safeguards.setbacks;
        let last = followers.get(&follower).filter(|last| last.matched == matched);
        let pause = match last.map(|last| last.pause) {
            // One setback is usual after a restart of the follower.
            None => 0,
            Some(0) => {
                untold.push(follower);
                1
            }
            Some(pause) => (2 * pause).min(PAUSE_MAX),
        };
        let setback = SnapshotSendBackoff {
            matched,
            pause,
            until: now.after(timeout * pause),
        };
        followers.insert(follower, setback);
    }

    /// True if a follower gets only heartbeats for now. Its first response after the pause ends it.
    pub(super) fn is_snapshot_paused(&self, follower: NodeId) -> bool {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return false;
        };
        let setback = safeguards.setbacks.followers.get(&follower);
        setback
            .zip(leader.peers.get(&follower))
            .is_some_and(|(setback, progress)| progress.heard < setback.until)
    }
}

/// Returns a follower that repeatedly fails to store a snapshot, once.
pub fn take_failing_follower(raft: &mut Raft) -> Option<NodeId> {
    raft.safeguards.as_mut()?.setbacks.untold.pop()
}
