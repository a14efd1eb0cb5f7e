//! Chooses which links and messages to draw when the picture is crowded.
//!
//! With many servers, a leader's links pass behind other cards, and seem to connect followers. One
//! link alone would look as if the leader had one follower. So no idle link is drawn, except those
//! of a follower that the user looks at. When time is stopped at an outcome, unrelated messages are
//! hidden.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{MessageId, MessageView, NodeView, Whereabouts};

use super::view::{Overlay, Pace, Selection};
use crate::describe::election::CandidateVote;
use crate::describe::server::ServerStatus;
use crate::state::frame::FrameInput;

/// In a group of at least this many servers, only the links of a focused server are drawn.
const CROWDED_GROUP_SIZE: usize = 7;

/// True if a group has too many servers to draw all links that are in use.
pub(crate) fn is_crowded(group: &BTreeSet<NodeId>) -> bool {
    group.len() >= CROWDED_GROUP_SIZE
}

impl FrameInput<'_> {
    /// Returns the one server of a crowded group whose links are drawn: that of the current step,
    /// or else the selected one. Returns `None` if neither is a follower, or the group is small.
    pub(crate) fn focused_server_if_group_is_crowded(&self, group: &BTreeSet<NodeId>) -> Option<NodeId> {
        if !is_crowded(group) {
            return None;
        }

        // Leaders and candidates send requests to all others. Only a receiver has few links.
        let is_running_receiver = |node: &NodeView| {
            node.is_up() && !ServerStatus::from_node(node, self.cluster).is_leader_or_candidate()
        };
        let selected_server = match self.view.selection {
            Selection::Node(id) => Some(id),
            Selection::Leader => None,
        };
        self.current_event_servers()
            .into_iter()
            .chain(selected_server)
            .find(|id| group.contains(id) && self.cluster.node(*id).is_some_and(is_running_receiver))
    }

    /// Returns the [focused server](Self::focused_server_if_group_is_crowded) of each crowded
    /// group. Empty if no server sends requests, because then no link is in use.
    pub(crate) fn focused_servers(&self) -> Vec<NodeId> {
        let cluster = self.cluster;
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
        if !is_at_outcome && self.cluster.nodes.len() < CROWDED_GROUP_SIZE {
            return BTreeSet::new();
        }

        let mut hidden = BTreeSet::new();
        let event_servers = self.current_event_servers();
        for group in self.visible_or_drafted_partition_groups() {
            let focused_server = self.focused_server_if_group_is_crowded(&group.servers);
            for message in &self.cluster.messages {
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
        for leader in self.cluster.leaders() {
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
    /// false in manual mode, and if events are not shown.
    fn is_stopped_at_outcome(&self) -> bool {
        if !self.view.shown().events || self.cluster.settings.manual {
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
