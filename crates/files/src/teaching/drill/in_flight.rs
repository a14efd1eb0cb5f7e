//! Turns a message in flight into a case, so that "Why?" in the playground can explain it.

use raft_consensus::types;
use raft_consensus::types::{AppendEntriesResponse, Envelope, RequestVoteResponse};
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::case::{
    DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillRole, DrillServerState,
};
use super::figure::Figure2Step;

/// Maximum index in a log for which the steps are given. A case has a term for each index.
const INDEX_MAX: u64 = 1 << 20;

impl DrillCase {
    /// Returns the steps of Figure 2 that the receiver would take if the message arrived now.
    ///
    /// Returns `None` if the receiver is down or only partly known, or if Figure 2 alone doesn't
    /// decide, as with snapshots and membership changes.
    pub fn predict_steps_on_arrival(envelope: &Envelope, cluster: &ClusterView) -> Option<Vec<Figure2Step>> {
        let receiver = cluster.node(envelope.to)?;
        let is_fully_known = receiver.unknown.names().is_empty();
        if !receiver.is_up() || !is_fully_known || receiver.log.last_index().number() > INDEX_MAX {
            return None;
        }

        let message = DrillMessage {
            from: envelope.from,
            term: envelope.term.number(),
            body: to_drill_message_body(envelope, receiver)?,
        };
        let case = Self {
            id: receiver.id,
            servers: receiver.log.configuration().voters.len() as u64,
            state: to_drill_server_state(receiver),
            message: Some(message),
        };
        Some(case.explain_figure_2_steps())
    }
}

/// Converts a message in flight. Returns `None` if Figure 2 doesn't say how `receiver` handles it.
fn to_drill_message_body(envelope: &Envelope, receiver: &NodeView) -> Option<DrillMessageBody> {
    // Figure 2 counts replies only among the voters of a single configuration.
    let configuration = receiver.log.configuration();
    let is_between_plain_voters = !configuration.is_joint()
        && configuration.is_voter(receiver.id)
        && configuration.is_voter(envelope.from);

    match &envelope.message {
        // A snapshot has replaced the entry that the request refers to.
        types::Message::AppendEntries(request) if request.previous.index < receiver.log.base().index => None,
        types::Message::RequestVoteResponse(reply) if is_between_plain_voters => {
            Some(DrillMessageBody::VoteReply {
                is_granted: *reply == RequestVoteResponse::Granted,
            })
        }
        types::Message::AppendEntriesResponse(reply) if is_between_plain_voters => {
            // The steps only use `previous + count` of a success, so it counts as a heartbeat.
            let (is_success, previous) = match reply {
                AppendEntriesResponse::Matched { through, .. } => (true, through.number()),
                AppendEntriesResponse::Diverged { rejected, .. } => (false, rejected.number()),
                AppendEntriesResponse::StaleTerm => (false, 0),
            };
            Some(DrillMessageBody::AppendReply {
                is_success,
                previous,
                count: 0,
            })
        }
        message => DrillMessageBody::from_core_request(message),
    }
}

/// Reduces a server of the playground to the fields of Figure 2.
fn to_drill_server_state(node: &NodeView) -> DrillServerState {
    // A case needs a term for each index. All compacted entries get the snapshot's last term,
    // because no step reads the entries before the snapshot's last one.
    let snapshot_end = node.log.base();
    let compacted_terms = (0..snapshot_end.index.number()).map(|_| snapshot_end.term.number());
    let stored_terms = node.log.iter().map(|(_, entry)| entry.term.number());

    let mut state = DrillServerState {
        term: node.term.number(),
        vote: node.vote,
        log: compacted_terms.chain(stored_terms).collect(),
        commit: node.commit.number(),
        ..DrillServerState::default()
    };

    match &node.role {
        RoleView::Follower { .. } | RoleView::PreCandidate { .. } => {}
        RoleView::Candidate { granted, .. } => {
            state.role = DrillRole::Candidate;
            state.votes = granted.iter().copied().chain([node.id]).collect();
        }
        RoleView::Leader { peers, .. } => {
            state.role = DrillRole::Leader;
            for (id, peer) in peers {
                if node.log.configuration().is_voter(*id) {
                    let progress = DrillFollowerProgress {
                        next: peer.next.number(),
                        matched: peer.matched.number(),
                    };
                    state.followers.insert(*id, progress);
                }
            }
        }
    }
    state
}
