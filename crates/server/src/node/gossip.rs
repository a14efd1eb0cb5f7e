//! Gossip of a node: sends and receives the addresses of servers.

use raft_consensus::durable::Store;
use raft_consensus::types::{ClusterId, Envelope, Gossip, LocalTime, Message, NodeId};

use super::{Effects, Node, RouteEvent, RouteRefusal};
use crate::machine::StateMachine;

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Sends the known addresses to a peer. `draw` selects the peer.
    pub(super) fn gossip_with_random_peer(&mut self, now: LocalTime, draw: u64) {
        if let Some(peer) = self.routes.choose_peer(draw) {
            self.push_routes_to(now, peer);
        }
    }

    /// Sends the known addresses to this peer, which replies.
    pub(crate) fn push_routes_to(&mut self, now: LocalTime, peer: NodeId) {
        self.send_gossip(now, peer, self.routes.push_message(now));
    }

    pub(crate) fn send_gossip(&mut self, now: LocalTime, to: NodeId, gossip: Gossip) {
        self.raft.carry(now, to, gossip);
    }

    /// Merges the routes of a gossip message into the table, and replies to a push.
    pub(super) fn on_gossip(&mut self, now: LocalTime, envelope: Envelope, effects: &mut Effects<S>) {
        let Envelope {
            from, to, message, ..
        } = envelope;
        let Message::Gossip(gossip) = message else {
            unreachable!("the caller checked the kind of the message")
        };

        let own_id = self.settings.raft.id;
        let merge_result = if to == own_id && from != own_id {
            self.routes.merge(now, from, gossip.news())
        } else {
            Err(RouteRefusal::NotForUs)
        };

        match (merge_result, gossip) {
            (Ok(events), Gossip::Push(news)) => {
                effects.routes.extend(events);
                self.raft.carry(now, from, self.routes.reply_message(&news, now));
            }
            (Ok(events), Gossip::Reply(_)) => effects.routes.extend(events),
            (Err(reason), Gossip::Push(_) | Gossip::Reply(_)) => {
                effects.routes.push(RouteEvent::Refused { from, reason });
            }
        }
    }
}

/// Returns the event for a message of another cluster. The sender can have the same ID as a server
/// of this cluster.
pub(super) fn foreign_message_event(cluster: ClusterId, envelope: &Envelope) -> RouteEvent {
    RouteEvent::Foreign {
        from: envelope.from,
        cluster,
        kind: envelope.message.kind(),
    }
}
