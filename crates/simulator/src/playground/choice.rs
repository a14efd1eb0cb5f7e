//! The events that can happen next, as a model checker sees them.

use raft_consensus::types::{NodeId, VirtualTime};

use super::cluster_view::{ClusterView, Condition, MessageId, NodeView, Whereabouts};
use super::command::Command;

/// An event that can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Choice {
    /// The message is delivered.
    Message(MessageId),
    /// The node's timer expires: a leader's heartbeat timer, any other node's election timer.
    Timer(NodeId),
    /// The node's disk completes the first pending write.
    Write(NodeId),
    /// The node completes its current snapshot.
    Snapshot(NodeId),
    /// The node starts a round of gossip.
    Gossip(NodeId),
}

impl Choice {
    /// Returns the command that makes the event happen now.
    pub fn command(self) -> Command {
        match self {
            Self::Message(id) => Command::Deliver(id),
            Self::Timer(id) => Command::FireTimer(id),
            Self::Write(id) => Command::FinishWrite(id),
            Self::Snapshot(id) => Command::FinishSnapshot(id),
            Self::Gossip(id) => Command::GossipNow(id),
        }
    }
}

impl ClusterView {
    /// Returns all events that can happen next, ordered by the time at which they are scheduled.
    /// Frozen nodes and held messages have none.
    pub fn choices(&self) -> Vec<(VirtualTime, Choice)> {
        let is_on_the_wire = |message: &&super::MessageView| message.whereabouts == Whereabouts::OnTheWire;
        let messages = self.messages.iter().filter(is_on_the_wire);
        let mut choices: Vec<(VirtualTime, Choice)> = messages
            .map(|message| (message.due, Choice::Message(message.id)))
            .collect();

        let running_nodes = self.nodes.iter().filter(|node| node.condition == Condition::Up);
        for node in running_nodes {
            choices.extend(self.node_choices(node));
        }
        choices.sort_unstable();
        choices
    }

    fn node_choices(&self, node: &NodeView) -> impl Iterator<Item = (VirtualTime, Choice)> {
        let id = node.id;
        let timer = node.timer.map(|timer| (timer.deadline, Choice::Timer(id)));
        let write = node.writes.first().map(|(_, due)| (*due, Choice::Write(id)));
        let snapshot = node
            .taking
            .and_then(|(_, due)| Some((due?, Choice::Snapshot(id))));
        let gossip = self.gossip.get(&id).map(|due| (*due, Choice::Gossip(id)));
        [timer, write, snapshot, gossip].into_iter().flatten()
    }
}
