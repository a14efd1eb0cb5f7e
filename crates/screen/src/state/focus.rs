//! Chooses the links and the messages of a busy picture.
//!
//! Among many servers, a leader's links pass behind other cards, and seem to join followers. So only the links
//! of one server are drawn. When time stands at an outcome, the messages that have nothing to do with it are
//! left out.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{MessageId, MessageView, NodeView, Whereabouts};

use super::view::{Host, Overlay, Pace, PaneInput};
use crate::describe::election::CandidateVote;
use crate::describe::server::ServerStatus;

/// The size of a group from which only the links of one server are drawn.
const CROWDED_FROM: usize = 7;

/// The size up to which the page has room for a ring.
const RING_MAX: usize = 12;

impl PaneInput<'_> {
    /// Returns the only server of a group whose links are drawn, or `None` if all are.
    pub(crate) fn focused_server(&self, group: &BTreeSet<NodeId>) -> Option<NodeId> {
        if group.len() < CROWDED_FROM {
            return None;
        }

        let is_active = |id: NodeId| {
            let node = self.snapshot.node(id);
            node.is_some_and(|node| ServerStatus::of(node, self.snapshot).is_active())
        };
        let is_up = |id: NodeId| self.snapshot.node(id).is_some_and(NodeView::is_up);

        // Servers are seated in the order of their IDs, so the link to the next one passes no other card.
        let sender = group
            .iter()
            .copied()
            .find(|id| is_active(*id))
            .or(group.first().copied())?;
        let neighbours = group.range(sender..).chain(group.range(..sender).rev()).copied();

        // The page seats them in a close ring, in which only a link across has room for a message.
        let has_ring = self.view.host == Host::Page && group.len() <= RING_MAX;
        let around = group.range(sender..).chain(group.range(..sender)).copied();
        let across: Vec<NodeId> = if has_ring {
            around.skip(group.len() / 2).collect()
        } else {
            Vec::new()
        };

        let mut candidates = self
            .servers_of_step()
            .into_iter()
            .chain(self.view.selected(self.snapshot))
            .chain(across)
            .chain(neighbours);
        let follower = candidates.find(|id| group.contains(id) && is_up(*id) && !is_active(*id));
        Some(follower.unwrap_or(sender))
    }

    /// Returns the [focused server](Self::focused_server) of each group that has one, unless no link is in use.
    pub(crate) fn focused_servers(&self) -> Vec<NodeId> {
        let cluster = self.snapshot;
        let is_active = |node| ServerStatus::of(node, cluster).is_active();
        if cluster.nodes.len() < CROWDED_FROM || !cluster.nodes.iter().any(is_active) {
            return Vec::new();
        }
        let groups = self.groups();
        groups
            .iter()
            .filter_map(|group| self.focused_server(&group.servers))
            .collect()
    }

    /// Returns the messages in flight that are not drawn.
    pub(crate) fn hidden_messages(&self) -> BTreeSet<MessageId> {
        let is_at_outcome = self.is_at_outcome();
        if !is_at_outcome && self.snapshot.nodes.len() < CROWDED_FROM {
            return BTreeSet::new();
        }

        let mut hidden = BTreeSet::new();
        let step_servers = self.servers_of_step();
        for group in self.groups() {
            let focus = self.focused_server(&group.servers);
            for message in &self.snapshot.messages {
                let ends = [message.envelope.from, message.envelope.to];
                if !group.servers.contains(&ends[0]) || self.is_marked(message) {
                    continue;
                }

                let is_out_of_focus = focus.is_some_and(|server| !ends.contains(&server));
                let is_of_step = ends.iter().any(|end| step_servers.contains(end)) && !self.is_dot(message);
                if is_out_of_focus || (is_at_outcome && !is_of_step) {
                    hidden.insert(message.id);
                }
            }
        }
        hidden
    }

    /// Returns the votes for the leaders of a term that has several, while time stands at that outcome.
    pub(crate) fn votes_for_rivals(&self) -> Vec<CandidateVote> {
        if !self.is_at_outcome() {
            return Vec::new();
        }

        let mut votes = Vec::new();
        for leader in self.snapshot.leaders() {
            let electors = self.votes_of_rival(leader).into_iter().flatten();
            votes.extend(
                electors
                    .filter(|voter| **voter != leader.id)
                    .map(|&voter| CandidateVote {
                        voter,
                        candidate: leader.id,
                    }),
            );
        }
        votes
    }

    /// True if the picture shows a step of an explanation, or a violation has stopped time.
    fn is_at_outcome(&self) -> bool {
        match self.view.overlay {
            _ if self.view.course.is_some() || self.snapshot.settings.manual => false,
            Some(Overlay::Why(_)) => true,
            Some(Overlay::Messages(_)) => false,
            _ => self.view.pace == Pace::Paused && self.violation().is_some(),
        }
    }

    /// True if the user has selected or held a message.
    fn is_marked(&self, message: &MessageView) -> bool {
        self.is_chosen(message) || matches!(message.whereabouts, Whereabouts::Held { .. })
    }

    /// Returns the server of the event at which time stands, and the other party of its decision.
    fn servers_of_step(&self) -> Vec<NodeId> {
        let mut servers: Vec<NodeId> = self
            .event()
            .and_then(|line| self.story[line].node)
            .into_iter()
            .collect();
        if let Some(decision) = self.decision_annotations()
            && decision.servers.len() == 2
        {
            servers.extend(decision.servers);
        }
        servers
    }
}
