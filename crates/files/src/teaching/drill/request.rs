//! The requests that a server sends after a case.

use raft_consensus::__private::peek_held_value;
use raft_consensus::types::NodeId;
use raft_consensus::{RuleSet, types};
use raft_simulator::playground::node_names;
use serde::Serialize;

use super::card::{DrillCard, body_card};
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
    /// Returns it with the names of Figure 2.
    pub fn card(&self) -> DrillCard {
        body_card(&self.body, self.term, &format!("to {}", node_names(&self.to)))
    }
}

impl DrillCase {
    /// Returns the requests that a correct server sends at once.
    pub fn requests(&self) -> Vec<DrillOutgoingRequest> {
        let (_, output) = self.handled_with(RuleSet::sound());

        let mut requests: Vec<DrillOutgoingRequest> = Vec::new();
        for envelope in output.messages.iter().map(peek_held_value) {
            let Some(body) = DrillMessageBody::of_request(&envelope.message) else {
                continue;
            };
            match requests.iter_mut().find(|known| known.body == body) {
                Some(known) => known.to.push(envelope.to),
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
    /// Returns `None` for anything but the two requests of Figure 2.
    pub(super) fn of_request(message: &types::Message) -> Option<Self> {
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
