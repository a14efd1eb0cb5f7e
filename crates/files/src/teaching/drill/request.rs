//! The requests that a server sends after a case.

use raft_consensus::durable::simulation::peek_held_value;
use raft_consensus::types::NodeId;
use raft_consensus::{RuleSet, types};
use raft_simulator::playground::node_names;
use serde::Serialize;

use super::card::{DrillCard, build_message_card};
use super::case::{DrillAppendEntries, DrillCase, DrillMessageBody};

/// A request, and all servers that get it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DrillOutgoingRequest {
    to: Vec<NodeId>,
    term: u64,
    #[serde(flatten)]
    body: DrillMessageBody,
}

impl DrillOutgoingRequest {
    /// Returns the request as a card, with a title such as `RequestVote to S2 S3`.
    pub fn to_card(&self) -> DrillCard {
        let direction = format!("to {}", node_names(&self.to));
        build_message_card(&self.body, self.term, &direction)
    }
}

impl DrillCase {
    /// Returns the requests that a correct server sends right after it has handled this case. Equal
    /// requests to several servers are merged.
    pub fn compute_outgoing_requests(&self) -> Vec<DrillOutgoingRequest> {
        let (_, output) = self.run_on_core(RuleSet::sound());

        let mut requests: Vec<DrillOutgoingRequest> = Vec::new();
        for envelope in output.messages.iter().map(peek_held_value) {
            let Some(body) = DrillMessageBody::from_core_request(&envelope.message) else {
                continue;
            };

            match requests.iter_mut().find(|request| request.body == body) {
                Some(equal_request) => equal_request.to.push(envelope.to),
                None => requests.push(DrillOutgoingRequest {
                    to: vec![envelope.to],
                    term: envelope.term.number(),
                    body,
                }),
            }
        }
        requests
    }
}

impl DrillMessageBody {
    /// Converts a RequestVote or AppendEntries request. Returns `None` for any other message.
    pub(super) fn from_core_request(message: &types::Message) -> Option<Self> {
        match message {
            types::Message::RequestVote(request) => Some(Self::RequestVote {
                last_index: request.last.index.number(),
                last_term: request.last.term.number(),
            }),
            types::Message::AppendEntries(request) => Some(Self::AppendEntries(DrillAppendEntries {
                previous: request.previous.index.number(),
                previous_term: request.previous.term.number(),
                entries: request
                    .entries
                    .iter()
                    .map(|(_, entry)| entry.term.number())
                    .collect(),
                commit: request.commit.number(),
            })),
            _ => None,
        }
    }
}
