//! Selects the next leader when a leader steps down, and transfers the leadership at shutdown.
//! Without a transfer, the cluster would have no leader until an election timeout.

use std::cmp::Reverse;
use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex, NodeId};
use raft_consensus::{Progress, Role, State};

/// A voter that has not answered for this many heartbeat intervals counts as unreachable.
const MISSED_HEARTBEATS: u32 = 3;

/// The voter that should lead next.
pub(crate) struct LeaderSuccessor {
    pub(crate) id: NodeId,
    /// True if it has answered recently.
    is_reachable: bool,
}

impl LeaderSuccessor {
    /// Selects the most up-to-date voter, and prefers voters that answer. Returns `None` if there
    /// is no other voter, or if this server is not the leader.
    pub(crate) fn most_up_to_date(
        state: &State,
        now: LocalTime,
        heartbeat_interval: Duration,
    ) -> Option<Self> {
        // Among equal voters, the one that was heard last wins.
        Self::select(state, now, heartbeat_interval, |_, progress| progress.heard)
    }

    /// Like [`most_up_to_date`](Self::most_up_to_date), for a leader that can't serve.
    ///
    /// Among equal voters, it selects the next ID after `leader_id`, in a circle. Otherwise two full servers
    /// could pass the leadership back and forth, and never to a healthy one.
    pub(crate) fn next_in_rotation(
        leader_id: NodeId,
        state: &State,
        now: LocalTime,
        heartbeat_interval: Duration,
    ) -> Option<Self> {
        Self::select(state, now, heartbeat_interval, |id, _| {
            // IDs after the leader's come first. Within both groups, the lowest ID wins.
            let is_after_leader = id > leader_id;
            (is_after_leader, Reverse(id))
        })
    }

    /// Selects a voter by reachability, then by match index, then by the highest `tie_breaker`.
    fn select<R: Ord>(
        state: &State,
        now: LocalTime,
        heartbeat_interval: Duration,
        tie_breaker: impl Fn(NodeId, &Progress) -> R,
    ) -> Option<Self> {
        let Role::Leader(leader) = &state.role else {
            return None;
        };

        let silence_limit = heartbeat_interval * MISSED_HEARTBEATS;
        let voters = leader
            .peers
            .iter()
            .filter(|(id, _)| state.configuration().is_voter(**id));
        let (&id, best) = voters.max_by_key(|(id, progress)| {
            (
                has_answered_within(silence_limit, progress, now),
                progress.matched,
                tie_breaker(**id, progress),
            )
        })?;
        let is_reachable = has_answered_within(silence_limit, best, now);
        Some(Self { id, is_reachable })
    }
}

fn has_answered_within(limit: Duration, progress: &Progress, now: LocalTime) -> bool {
    // `heard` is also set when the leadership begins. Only a match proves that the voter has answered.
    progress.matched > LogIndex::GENESIS && now.since(progress.heard) <= limit
}

/// The leadership transfer of a leader that is shutting down.
pub(crate) struct ShutdownTransfer {
    pub(crate) target: NodeId,
    begun: LocalTime,
    /// The target must answer within this time.
    answer_timeout: Duration,
    /// The transfer must end within this time.
    election_timeout: Duration,
}

impl ShutdownTransfer {
    /// Selects the most up-to-date voter that answers. Returns `None` if there is none, or if this
    /// server is not the leader.
    pub(crate) fn begin(
        state: &State,
        now: LocalTime,
        heartbeat_interval: Duration,
        election_timeout: Duration,
    ) -> Option<Self> {
        let successor = LeaderSuccessor::most_up_to_date(state, now, heartbeat_interval)?;
        if !successor.is_reachable {
            return None;
        }

        let answer_timeout = heartbeat_interval * MISSED_HEARTBEATS;
        Some(Self {
            target: successor.id,
            begun: now,
            answer_timeout,
            election_timeout,
        })
    }

    /// True if the server can stop: it is no longer the leader, or the time is over.
    pub(crate) fn is_over(&self, state: &State, now: LocalTime) -> bool {
        let Role::Leader(leader) = &state.role else {
            return true;
        };

        let waited = now.since(self.begun);
        let target = leader.peers.get(&self.target);
        let is_silent = target.is_none_or(|target| target.heard <= self.begun);
        waited >= self.election_timeout || (is_silent && waited >= self.answer_timeout)
    }
}
