//! Holds client requests while the leadership is being transferred. No server can accept them for a few
//! milliseconds, and clients should not notice that.

use std::collections::VecDeque;
use std::time::Duration;

use raft_consensus::durable::Store;
use raft_consensus::types::{LocalTime, Term};
use raft_consensus::{Role, State};

use crate::node::NodeInput;

/// The requests that wait for the end of a leadership transfer.
pub(crate) struct HandoverRequestBuffer<S: Store> {
    election_timeout: Duration,
    last_leader_contact: Option<LeaderContact>,
    /// Oldest first.
    held: VecDeque<NodeInput<S>>,
}

/// When a server last heard from a leader, or was the leader itself.
#[derive(Clone, Copy)]
struct LeaderContact {
    term: Term,
    time: LocalTime,
}

impl<S: Store> HandoverRequestBuffer<S> {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            election_timeout,
            last_leader_contact: None,
            held: VecDeque::new(),
        }
    }

    /// Records the latest contact with a leader. Call this after each step.
    pub(crate) fn record_leader_contact(&mut self, state: &State, now: LocalTime) {
        let contact_time = match &state.role {
            Role::Leader(_) => Some(now),
            role if role.leader().is_some() => state.volatile.heard,
            _ => None,
        };
        if let Some(time) = contact_time {
            let term = state.persistent.metadata.term;
            self.last_leader_contact = Some(LeaderContact { term, time });
        }
    }

    /// Returns how long requests may still wait, or `None` if no transfer is under way.
    ///
    /// Only a transfer ends a term so soon after its leader was heard. After a crash of the leader,
    /// requests are refused at once, so that clients can ask another server.
    pub(crate) fn time_left_to_wait_for_transfer(&self, state: &State, now: LocalTime) -> Option<Duration> {
        let transfer_started = match &state.role {
            Role::Leader(leader) => leader.transfer.as_ref()?.since,
            role if role.leader().is_some() => return None,
            // No leader is known. If the last one's term has ended, count from the last contact with it.
            _ => {
                let contact = self.last_leader_contact?;
                if contact.term >= state.persistent.metadata.term {
                    return None;
                }
                contact.time
            }
        };

        let left = self.election_timeout.saturating_sub(now.since(transfer_started));
        (!left.is_zero()).then_some(left)
    }

    pub(crate) fn is_holding(&self) -> bool {
        !self.held.is_empty()
    }

    pub(crate) fn hold(&mut self, request: NodeInput<S>) {
        self.held.push_back(request);
    }

    pub(crate) fn take_oldest(&mut self) -> Option<NodeInput<S>> {
        self.held.pop_front()
    }
}
