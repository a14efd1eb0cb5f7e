//! Filters the messages that a server with a settled [cluster ID](super::founding) gets under another ID.
//!
//! A newcomer is a member that does not have entry 1 yet, so it does not know the cluster ID. It looks
//! exactly like a stranger: a founder of another cluster, with the same server ID and a wrong address in
//! its options. So such a sender may only do what it needs to get entry 1. It can respond to requests,
//! and it can announce its address.

use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, ClusterId, Envelope, Gossip, LocalTime, LogIndex, Message, NodeId, NodeMap,
};
use raft_consensus::{RoleName, State};

use crate::node::Routes;

/// False if no member can send this message while it still has another cluster ID.
pub(super) fn may_be_from_newcomer(sender_cluster: ClusterId, message: &Message) -> bool {
    // A newcomer lacks entry 1, so any log position that it reports is that of an empty log.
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
        Message::Gossip(_) | Message::Forward(_) => sender_cluster == ClusterId::default(),
        Message::AppendEntries(_)
        | Message::InstallSnapshot(_)
        | Message::TimeoutNow(_)
        | Message::ForwardResponse(_) => false,
    }
}

pub(crate) struct ClusterIdMismatchFilter {
    /// When each member last sent a message with the ID of this cluster.
    last_matching_message: NodeMap<LocalTime>,
    /// For this long after such a message, another cluster ID from the same server ID means a stranger.
    /// Later, it can be a learner that has lost its data.
    election_timeout: Duration,
}

impl ClusterIdMismatchFilter {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            last_matching_message: NodeMap::new(),
            election_timeout,
        }
    }

    /// Records that `from` has sent a message with the ID of this cluster.
    pub(crate) fn record_matching_message(&mut self, from: NodeId, now: LocalTime) {
        self.last_matching_message.insert(from, now);
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        self.last_matching_message.remove(&node);
    }

    /// Reduces a message with another cluster ID to what a newcomer needs. Returns false if the message
    /// must be dropped.
    pub(crate) fn sanitize_or_reject_message(
        &self,
        envelope: &mut Envelope,
        (state, routes): (&State, &Routes),
        now: LocalTime,
    ) -> bool {
        let from = envelope.from;
        let role = state.role.name();

        // The member with this server ID has just used the right cluster ID, so this sender is a stranger.
        let last_match = self.last_matching_message.get(&from);
        if last_match.is_some_and(|&heard_at| now.since(heard_at) < self.election_timeout) {
            return false;
        }

        // A response passes only if this server, in its role, can have sent the request.
        match &mut envelope.message {
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_) => {
                role == RoleName::Leader
            }
            Message::RequestPreVoteResponse(_) => role == RoleName::PreCandidate,
            Message::RequestVoteResponse(_) => role == RoleName::Candidate,
            Message::Gossip(Gossip::Push(news) | Gossip::Reply(news)) => {
                let configuration = state.configuration();
                // Keep only the sender's own route. Only a new learner may change a known address.
                let may_change_address = last_match.is_none() && configuration.learners.contains(&from);
                let required_address = if may_change_address {
                    None
                } else {
                    routes.address_of(from)
                };
                news.retain(|news| {
                    news.node == from && required_address.is_none_or(|address| *address == news.route.address)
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
