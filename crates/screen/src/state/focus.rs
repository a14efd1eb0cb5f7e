//! Chooses which links and messages to draw when the picture is crowded.
//!
//! With many servers, a leader's links pass behind other cards, and seem to connect followers. So
//! only the links of one server are drawn. When time is stopped at an outcome, unrelated messages
//! are hidden.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{MessageId, MessageView, NodeView, Whereabouts};

use super::view::{Host, Overlay, Pace, PaneInput};
use crate::describe::election::CandidateVote;
use crate::describe::server::ServerStatus;

/// In a group of at least this many servers, only the links of one server are drawn.
const CROWDED_GROUP_SIZE: usize = 7;

/// The size up to which the page has room for a ring.
const RING_MAX: usize = 12;

impl PaneInput<'_> {
    /// Chooses the one server of a crowded group whose links are drawn. Returns `None` if the group
    /// is small enough to draw all links.
    pub(crate) fn focused_server_if_group_is_crowded(&self, group: &BTreeSet<NodeId>) -> Option<NodeId> {
        if group.len() < CROWDED_GROUP_SIZE {
            return None;
        }

        // Leaders and candidates send requests. Focus on a receiver, which has only a few links.
        let sends_requests = |id: NodeId| {
            let node = self.snapshot.node(id);
            node.is_some_and(|node| ServerStatus::from_node(node, self.snapshot).is_leader_or_candidate())
        };
        let is_up = |id: NodeId| self.snapshot.node(id).is_some_and(NodeView::is_up);
        let first_sender = group.iter().find(|id| sends_requests(**id));
        let sender = *first_sender.or(group.first())?;

        // Cards are placed in order of ID, so a link to a neighbour passes no other card.
        let later_servers = group.range(sender..);
        let earlier_servers = group.range(..sender).rev();
        let neighbours = later_servers.chain(earlier_servers).copied();

        // Take the first running receiver, in this order of preference.
        let receiver = self
            .current_event_servers()
            .into_iter()
            .chain(self.view.selected(self.snapshot))
            .chain(self.servers_across_ring(group, sender))
            .chain(neighbours)
            .find(|id| group.contains(id) && is_up(*id) && !sends_requests(*id));
        Some(receiver.unwrap_or(sender))
    }

    /// Returns half of the ring of servers, starting opposite `sender`. Empty if there is no ring.
    ///
    /// The web page draws a tight ring, in which only a link across it has room for a message.
    fn servers_across_ring(&self, group: &BTreeSet<NodeId>, sender: NodeId) -> Vec<NodeId> {
        let has_ring = self.view.host == Host::Page && group.len() <= RING_MAX;
        if !has_ring {
            return Vec::new();
        }

        let ring_from_sender = group.range(sender..).chain(group.range(..sender));
        ring_from_sender.skip(group.len() / 2).copied().collect()
    }

    /// Returns the [focused server](Self::focused_server_if_group_is_crowded) of each crowded
    /// group. Empty if no server sends requests, because then no link is in use.
    pub(crate) fn focused_servers(&self) -> Vec<NodeId> {
        let cluster = self.snapshot;
        let sends_requests = |node| ServerStatus::from_node(node, cluster).is_leader_or_candidate();
        if cluster.nodes.len() < CROWDED_GROUP_SIZE || !cluster.nodes.iter().any(sends_requests) {
            return Vec::new();
        }

        self.visible_or_drafted_partition_groups()
            .iter()
            .filter_map(|group| self.focused_server_if_group_is_crowded(&group.servers))
            .collect()
    }

    /// Returns the messages in flight that are not drawn, because they don't involve the focused
    /// server, or are unrelated to the outcome at which time is stopped.
    pub(crate) fn hidden_messages(&self) -> BTreeSet<MessageId> {
        let is_at_outcome = self.is_stopped_at_outcome();
        if !is_at_outcome && self.snapshot.nodes.len() < CROWDED_GROUP_SIZE {
            return BTreeSet::new();
        }

        let mut hidden = BTreeSet::new();
        let event_servers = self.current_event_servers();
        for group in self.visible_or_drafted_partition_groups() {
            let focused_server = self.focused_server_if_group_is_crowded(&group.servers);
            for message in &self.snapshot.messages {
                let sender = message.envelope.from;
                let receiver = message.envelope.to;
                if !group.servers.contains(&sender) || self.is_selected_or_held(message) {
                    continue;
                }

                let involves = |server: &NodeId| *server == sender || *server == receiver;
                let is_out_of_focus = focused_server.is_some_and(|server| !involves(&server));
                let is_related_to_event =
                    event_servers.iter().any(involves) && !self.is_drawn_as_dot(message);
                if is_out_of_focus || (is_at_outcome && !is_related_to_event) {
                    hidden.insert(message.id);
                }
            }
        }
        hidden
    }

    /// If a term has several leaders, returns the votes that each got from other servers. Empty
    /// unless time is stopped at an outcome.
    pub(crate) fn votes_for_rival_leaders(&self) -> Vec<CandidateVote> {
        if !self.is_stopped_at_outcome() {
            return Vec::new();
        }

        let mut rival_votes = Vec::new();
        for leader in self.snapshot.leaders() {
            let Some(voters) = self.voters_of_rival_leader(leader) else {
                continue;
            };
            for &voter in voters {
                if voter != leader.id {
                    rival_votes.push(CandidateVote {
                        voter,
                        candidate: leader.id,
                    });
                }
            }
        }
        rival_votes
    }

    /// True if the picture shows a step of an explanation, or a violation has stopped time. Always
    /// false in the course and in manual mode.
    fn is_stopped_at_outcome(&self) -> bool {
        if self.view.course.is_some() || self.snapshot.settings.manual {
            return false;
        }

        match self.view.overlay {
            Some(Overlay::Why(_)) => true,
            Some(Overlay::Messages(_)) => false,
            _ => self.view.pace == Pace::Paused && self.visible_violation().is_some(),
        }
    }

    fn is_selected_or_held(&self, message: &MessageView) -> bool {
        self.is_message_selected(message) || matches!(message.whereabouts, Whereabouts::Held { .. })
    }

    /// Returns the server of the event at which time is stopped. If the event is a decision between
    /// two servers, both follow.
    fn current_event_servers(&self) -> Vec<NodeId> {
        let mut servers = Vec::new();
        if let Some(line) = self.visible_event_line_while_stopped()
            && let Some(server) = self.story[line].node
        {
            servers.push(server);
        }
        if let Some(decision) = self.decision_annotations()
            && decision.servers.len() == 2
        {
            servers.extend(decision.servers);
        }
        servers
    }
}
