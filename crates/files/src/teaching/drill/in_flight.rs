//! The case of a message in flight, for "Why?" in the playground.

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
    /// Returns the steps that a message would take if it arrived now. Returns `None` if more than Figure 2
    /// decides, such as a snapshot or a change of the members.
    pub fn steps_on_arrival(envelope: &Envelope, cluster: &ClusterView) -> Option<Vec<Figure2Step>> {
        let node = cluster
            .node(envelope.to)
            .filter(|node| node.is_up() && node.unknown.names().is_empty())?;
        let configuration = node.log.configuration();
        let is_plain = !configuration.is_joint()
            && configuration.is_voter(node.id)
            && configuration.is_voter(envelope.from);

        let body = match &envelope.message {
            types::Message::AppendEntries(request) if request.previous.index < node.log.base().index => {
                return None;
            }
            types::Message::RequestVoteResponse(reply) if is_plain => DrillMessageBody::VoteReply {
                is_granted: *reply == RequestVoteResponse::Granted,
            },
            types::Message::AppendEntriesResponse(reply) if is_plain => {
                let (is_success, previous) = match reply {
                    AppendEntriesResponse::Matched { through, .. } => (true, through.number()),
                    AppendEntriesResponse::Diverged { rejected, .. } => (false, rejected.number()),
                    AppendEntriesResponse::StaleTerm => (false, 0),
                };
                DrillMessageBody::AppendReply {
                    is_success,
                    previous,
                    count: 0,
                }
            }
            other => DrillMessageBody::of_request(other)?,
        };

        let case = Self {
            id: node.id,
            servers: configuration.voters.len() as u64,
            state: (node.log.last_index().number() <= INDEX_MAX).then(|| state_of(node))?,
            message: Some(DrillMessage {
                from: envelope.from,
                term: envelope.term.number(),
                body,
            }),
        };
        Some(case.steps())
    }
}

fn state_of(node: &NodeView) -> DrillServerState {
    // No step looks at the entries before the last one of a snapshot.
    let base = node.log.base();
    let covered = (0..base.index.number()).map(|_| base.term);
    let mut state = DrillServerState {
        term: node.term.number(),
        vote: node.vote,
        log: covered
            .chain(node.log.iter().map(|(_, entry)| entry.term))
            .map(types::Term::number)
            .collect(),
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
            for (id, peer) in peers
                .iter()
                .filter(|(id, _)| node.log.configuration().is_voter(**id))
            {
                state.followers.insert(
                    *id,
                    DrillFollowerProgress {
                        next: peer.next.number(),
                        matched: peer.matched.number(),
                    },
                );
            }
        }
    }
    state
}
