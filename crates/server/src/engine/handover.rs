//! Holds client requests while the leadership is being transferred. Nobody can accept them for a few
//! milliseconds, and clients should not notice that.

use std::collections::VecDeque;
use std::time::Duration;

use raft_consensus::durable::Store;
use raft_consensus::types::{LocalTime, Term};
use raft_consensus::{Role, State};

use crate::node::NodeInput;

pub(crate) struct HandoverRequestBuffer<S: Store> {
    election_timeout: Duration,
    /// The last term in which this server knew a leader, and when it last heard of that leader.
    led: Option<(Term, LocalTime)>,
    /// Oldest first.
    held: VecDeque<NodeInput<S>>,
}

impl<S: Store> HandoverRequestBuffer<S> {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            election_timeout,
            led: None,
            held: VecDeque::new(),
        }
    }

    /// Call this after each step.
    pub(crate) fn note(&mut self, state: &State, now: LocalTime) {
        let heard = match &state.role {
            Role::Leader(_) => Some(now),
            role => role.leader().and(state.volatile.heard),
        };
        self.led = heard
            .map(|heard| (state.persistent.metadata.term, heard))
            .or(self.led);
    }

    /// Returns how long requests may still wait, or `None` if no transfer is under way.
    ///
    /// Only a transfer ends a term so soon after its leader was heard. After a crash of the leader,
    /// requests are refused at once, so that clients can ask another server.
    pub(crate) fn time_left(&self, state: &State, now: LocalTime) -> Option<Duration> {
        let since = match &state.role {
            Role::Leader(leader) => leader.transfer.as_ref()?.since,
            role if role.leader().is_some() => return None,
            _ => {
                self.led
                    .filter(|(term, _)| *term < state.persistent.metadata.term)?
                    .1
            }
        };
        let left = self.election_timeout.saturating_sub(now.since(since));
        (!left.is_zero()).then_some(left)
    }

    pub(crate) fn is_holding(&self) -> bool {
        !self.held.is_empty()
    }

    pub(crate) fn hold(&mut self, request: NodeInput<S>) {
        self.held.push_back(request);
    }

    pub(crate) fn release(&mut self) -> Option<NodeInput<S>> {
        self.held.pop_front()
    }
}
