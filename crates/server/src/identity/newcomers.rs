//! The messages that a settled server takes from a sender with another [number](super::founding).
//!
//! A newcomer is a member that does not have entry 1 yet, so it does not know the number. It can't be
//! told from a stranger: a founder of another cluster, with the same ID and a wrong address in its
//! options. So such a sender may only do what it needs to get entry 1. It can answer, and it can say
//! where it is.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, ClusterId, Envelope, Gossip, LocalTime, LogIndex, Message, NodeId, NodeMap,
};
use raft_consensus::{RoleName, State};

use crate::node::Routes;

/// False if no member can send this while it has another number.
pub(super) fn may_be_from_newcomer(theirs: ClusterId, message: &Message) -> bool {
    match message {
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            *through == LogIndex::GENESIS
        }
        Message::RequestPreVoteResponse(_)
        | Message::RequestVoteResponse(_)
        | Message::AppendEntriesResponse(_)
        | Message::InstallSnapshotResponse(_) => true,
        Message::RequestPreVote(request) => request.last.index == LogIndex::GENESIS,
        Message::RequestVote(request) => request.last.index == LogIndex::GENESIS,
        Message::Gossip(_) | Message::Forward(_) => theirs.number() == 0,
        Message::AppendEntries(_)
        | Message::InstallSnapshot(_)
        | Message::TimeoutNow(_)
        | Message::ForwardResponse(_) => false,
    }
}

pub(crate) struct ClusterIdMismatchFilter {
    /// When each member last sent the number of this cluster.
    settled: NodeMap<LocalTime>,
    /// For this long, another number under the same ID is that of a stranger. Later, it can be that of
    /// a learner, after it has lost its data.
    election_timeout: Duration,
}

impl ClusterIdMismatchFilter {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            settled: NodeMap::new(),
            election_timeout,
        }
    }

    /// Records a message with the number of this cluster.
    pub(crate) fn note_settled(&mut self, from: NodeId, now: LocalTime) {
        self.settled.insert(from, now);
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        self.settled.remove(&node);
    }

    /// Cuts a message with another number down to what a newcomer needs. Returns false if nothing is
    /// left.
    pub(crate) fn screen(
        &self,
        envelope: &mut Envelope,
        (state, routes): (&State, &Routes),
        now: LocalTime,
    ) -> bool {
        let (from, role) = (envelope.from, state.role.name());
        let settled = self.settled.get(&from);
        if settled.is_some_and(|&heard| now.since(heard) < self.election_timeout) {
            return false;
        }
        match &mut envelope.message {
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_) => {
                role == RoleName::Leader
            }
            Message::RequestPreVoteResponse(_) => role == RoleName::PreCandidate,
            Message::RequestVoteResponse(_) => role == RoleName::Candidate,
            Message::Gossip(Gossip::Push(news) | Gossip::Reply(news)) => {
                let configuration = state.configuration();
                let may_move = settled.is_none() && configuration.learners.contains(&from);
                let known = routes.address_of(from).filter(|_| !may_move);
                news.retain(|news| {
                    news.node == from && known.is_none_or(|known| *known == news.route.address)
                });
                configuration.is_member(from) && !news.is_empty()
            }
            // An empty log can't win an election, and a forwarded request is repeated.
            Message::RequestPreVote(_)
            | Message::RequestVote(_)
            | Message::Forward(_)
            | Message::AppendEntries(_)
            | Message::InstallSnapshot(_)
            | Message::TimeoutNow(_)
            | Message::ForwardResponse(_) => false,
        }
    }
}
