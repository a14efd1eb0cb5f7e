//! The votes, entries and requests in an image that no log shows yet. The checks must expect their effects.

use std::collections::BTreeSet;

use bytes::Bytes;
use raft_consensus::types::{ClientRequest, Envelope, Message, NodeId, ProposalId, SessionCommand};

use super::{BacklogImage, ProcessImage, WorldImage};
use crate::check::UnobservedHistoryBounds;

#[derive(Default)]
pub(in crate::playground::world) struct ImagePendingEffects {
    pub bounds: UnobservedHistoryBounds,
    /// Pending commands: the server that the client has asked, the request ID, and the command. A request
    /// counts once, even if several messages contain it.
    pub requests: BTreeSet<(NodeId, ProposalId, Bytes)>,
}

impl ImagePendingEffects {
    pub(super) fn from_image(image: &WorldImage) -> Self {
        let mut pending = Self::default();
        for message in &image.messages {
            pending.add_message(&message.envelope);
        }
        for node in &image.nodes {
            if let Some(process) = &node.process {
                pending.add_process(node.id, process);
            }
        }
        pending
    }

    fn add_process(&mut self, id: NodeId, process: &ProcessImage) {
        for (_, envelope) in &process.memory.held {
            self.add_message(envelope);
        }
        for forwarded in &process.memory.state.volatile.passed_on {
            self.add_request(id, forwarded.id, &forwarded.request);
        }
        for event in process.frozen.iter().flatten() {
            if let BacklogImage::Proposal(request, command) = event {
                self.requests.insert((id, *request, command.clone()));
            }
        }
    }

    fn add_message(&mut self, envelope: &Envelope) {
        match &envelope.message {
            Message::RequestVoteResponse(_) => self.bounds.record_campaign(envelope.to, envelope.term),
            Message::InstallSnapshot(piece) => self.bounds.record_entry(piece.last.index),
            Message::Forward(forward) => self.add_request(envelope.from, forward.id, &forward.request),
            _ => {}
        }
    }

    fn add_request(&mut self, receiver: NodeId, id: ProposalId, request: &ClientRequest) {
        if let ClientRequest::Propose(command) | ClientRequest::ProposeIn(SessionCommand { command, .. }) =
            request
        {
            self.requests.insert((receiver, id, command.clone()));
        }
    }
}
