//! Decodes the bytes from other servers, and closes links that are invalid or obsolete.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use raft_consensus::durable::GroupSync;
use raft_consensus::types::{ClusterId, NodeId};

use super::{Engine, EngineError, RemovedPeerLinkState};
use crate::engine::mailbox::LinkId;
use crate::machine::StateMachine;
use crate::network::links::IncomingLink;
use crate::network::transport::Transport;
use crate::node::{NodeInput, ROUTES_MOST};

/// The number of removed servers whose routes are remembered.
const REMEMBERED_REMOVED_SERVERS: usize = ROUTES_MOST / 4;

impl<M: StateMachine, S: GroupSync + 'static, T: Transport> Engine<M, S, T> {
    /// Processes the messages in the next bytes of a link. Closes the link if the bytes are
    /// invalid.
    pub(super) fn on_link_bytes(&mut self, link: LinkId, chunks: Vec<Bytes>) -> Result<(), EngineError> {
        let length = chunks.iter().map(Bytes::len).sum();
        self.mailbox.unread.fetch_sub(length, Ordering::Relaxed);
        let Some(mut incoming) = self.links.take_link_and_feed_bytes(link, chunks) else {
            return Ok(());
        };

        loop {
            let decoded = incoming.decoder.next_message();
            let senders_cluster = incoming.decoder.sender_cluster();
            let refusal = match (decoded, senders_cluster) {
                (Ok(Some(message)), Some(cluster)) => {
                    self.screen_and_deliver_peer_message(cluster, message)?
                }
                (Err(error), _) => Some(error),
                // No complete message is left.
                (Ok(_), _) => {
                    self.keep_link_for_more_bytes(link, incoming, senders_cluster);
                    return Ok(());
                }
            };
            if let Some(error) = refusal {
                let error = self.links.refuse(link, &incoming, error);
                self.reporter.report_closed_link(error, self.observer);
                return Ok(());
            }
        }
    }

    /// Keeps a link open, unless its last frame has stalled. Tells the node if a long message from its own
    /// cluster is still arriving.
    fn keep_link_for_more_bytes(
        &mut self,
        link: LinkId,
        incoming: IncomingLink,
        senders_cluster: Option<ClusterId>,
    ) {
        let is_same_cluster = senders_cluster == Some(self.health.cluster);
        match self.links.put_back_and_check_progress(link, incoming, self.now) {
            Ok(Some(sender)) if is_same_cluster => self.node.on_message_arriving(self.now, sender),
            Ok(_) => {}
            Err(error) => self.reporter.report_closed_link(error, self.observer),
        }
    }

    pub(super) fn on_link_closed(&mut self, link: LinkId) -> Result<(), EngineError> {
        if let Some(from) = self.links.sender_if_only_link(link) {
            self.absorb(NodeInput::Disconnected(from))?;
        }
        if let Err(error) = self.links.remove_closed(link) {
            self.reporter.report_closed_link(error, self.observer);
        }
        Ok(())
    }

    /// Records that an outgoing link has failed or works again, and logs it if that is a change.
    pub(super) fn record_link_reachability(&mut self, to: NodeId, failure: Option<&str>) {
        // New servers hear of removed ones by gossip, but need not reach them.
        if self.node.has_removed(to) {
            return;
        }

        let has_changed = self.links.update_reachability(to, failure);
        if has_changed {
            self.observer.link_changed(to, failure);
        }
    }

    /// Closes the connections with servers that were removed before the last call.
    pub(super) fn disconnect_removed_servers(&mut self) {
        let previous_states = std::mem::take(&mut self.removed);
        let known_servers = self.node.routes().known().keys();
        for &node in known_servers.filter(|node| self.node.has_removed(**node)) {
            // A newly removed server keeps its connections until the next call.
            let link_state = match previous_states.get(&node) {
                None => RemovedPeerLinkState::Open,
                Some(RemovedPeerLinkState::Open) => {
                    self.transport.disconnect(node);
                    RemovedPeerLinkState::Closed
                }
                Some(RemovedPeerLinkState::Closed) => RemovedPeerLinkState::Closed,
            };
            if link_state == RemovedPeerLinkState::Closed {
                let had_incoming_links = self.links.close_links_of_removed_server(node);
                if had_incoming_links {
                    self.observer.removed_disconnected(node);
                }
            }
            self.removed.insert(node, link_state);
        }

        self.forget_oldest_removed();
    }

    /// Forgets all but the newest removed servers. Over the months, they would fill the table of routes and
    /// keep new ones out.
    fn forget_oldest_removed(&mut self) {
        for &oldest in self.removed.keys().rev().skip(REMEMBERED_REMOVED_SERVERS) {
            self.transport.disconnect(oldest);
            self.node.routes_mut().forget(oldest);
            self.peers.newcomers.forget(oldest);
        }
    }
}
