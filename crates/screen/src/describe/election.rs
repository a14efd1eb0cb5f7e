//! An election in the picture: the votes of each candidate, and the messages that get a label.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use raft_consensus::types::{Message, NodeId};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{
    ClusterView, MessageId, MessageView, NodeView, Place, RoleView, Whereabouts,
};
use serde::Serialize;

use super::prediction::Count;

/// The most requests for votes that a reader can follow at once: those of two candidates among five servers.
const FEW_REQUESTS: usize = 8;
/// The most candidates whose request has a label in a crowded election. The cards show the others.
const LABELLED_CANDIDATES: usize = 3;

/// How many servers of a group ask for votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ElectionContention {
    /// At most one does.
    None,
    /// Several do, and each of their messages can be followed.
    Small,
    /// Their messages are too many for that.
    Crowded,
}

impl ElectionContention {
    pub(crate) fn of(servers: &BTreeSet<NodeId>, cluster: &ClusterView) -> Self {
        // A server that has won or given up counts until its last message has arrived.
        let of_election = cluster.messages.iter().filter(|message| is_about_votes(message));
        let asked = of_election.map(|message| match message.envelope.message.result() {
            Some(_) => message.envelope.to,
            None => message.envelope.from,
        });
        let candidates = cluster.nodes.iter().filter(|node| campaigns(node));
        let rivals: BTreeSet<NodeId> = candidates.map(|node| node.id).chain(asked).collect();

        match rivals.intersection(servers).count() {
            0 | 1 => Self::None,
            count if count * (servers.len() - 1) <= FEW_REQUESTS => Self::Small,
            _ => Self::Crowded,
        }
    }
}

/// A vote for a server that is still a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct CandidateVote {
    pub(crate) voter: NodeId,
    pub(crate) candidate: NodeId,
}

/// True for a running candidate or pre-candidate.
pub(crate) fn campaigns(node: &NodeView) -> bool {
    node.is_up()
        && matches!(
            node.role,
            RoleView::Candidate { .. } | RoleView::PreCandidate { .. }
        )
}

/// True if more servers campaign than the picture has labels for.
pub(crate) fn has_many_candidates(cluster: &ClusterView) -> bool {
    cluster.nodes.iter().filter(|node| campaigns(node)).count() > LABELLED_CANDIDATES
}

/// Returns the votes that running servers have given to other servers, also those still on their way.
pub(crate) fn votes(cluster: &ClusterView) -> Vec<CandidateVote> {
    let mut votes = Vec::new();
    for candidate in cluster.nodes.iter().filter(|node| campaigns(node)) {
        let has_voted = |voter: &&NodeView| match &candidate.role {
            // A voter keeps no record of a pre-vote.
            RoleView::PreCandidate { granted, .. } => granted.contains(&voter.id),
            _ => voter.term == candidate.term && voter.vote == Some(candidate.id),
        };
        let others = cluster.nodes.iter();
        let running = others.filter(|voter| voter.id != candidate.id && voter.is_up());
        votes.extend(running.filter(has_voted).map(|voter| CandidateVote {
            voter: voter.id,
            candidate: candidate.id,
        }));
    }
    votes
}

/// The votes that a candidate has received.
pub(crate) struct VoteTally {
    pub(crate) count: Count,
    voters: Vec<NodeId>,
    saves_own_vote: bool,
}

impl VoteTally {
    /// Returns `None` if the server is no candidate or pre-candidate.
    pub(crate) fn of(node: &NodeView, cluster: &ClusterView) -> Option<Self> {
        let (RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. }) = &node.role
        else {
            return None;
        };
        let counts = |id: &NodeId| cluster.place_in(*id, node) == Place::Voter;
        Some(Self {
            count: Count::of(granted, node, cluster),
            saves_own_vote: granted.is_empty() && counts(&node.id) && !cluster.is_observed,
            voters: granted.iter().copied().filter(counts).collect(),
        })
    }

    /// Names the voters: `S1 S3`. Returns `None` if there are none yet.
    pub(crate) fn names(&self, names: &ServerNames) -> Option<String> {
        let each: Vec<String> = self.voters.iter().map(|id| names.of(*id).to_string()).collect();
        (!each.is_empty()).then(|| each.join(" "))
    }

    fn numbers(&self) -> String {
        let each: Vec<String> = self.voters.iter().map(|id| id.number().to_string()).collect();
        each.join(",")
    }

    /// Names the voters for a place beside the card, in two lengths. A single vote is not worth that.
    pub(crate) fn lists(&self, names: &ServerNames) -> Vec<String> {
        let voters = self.names(names).filter(|_| self.voters.len() > 1);
        voters.map_or_else(Vec::new, |voters| {
            vec![format!("✓{voters}"), format!("✓{}", self.numbers())]
        })
    }

    /// Describes the votes in several lengths, longest first. The count gives way before the voters do.
    pub(crate) fn forms(&self, names: &ServerNames) -> Vec<String> {
        let (shares, short) = (self.count.of_all(), self.count.brief());
        let long = if self.count.is_joint() {
            shares.clone()
        } else {
            format!("{shares} votes")
        };
        let Some(voters) = self.names(names) else {
            // It has voted for itself, but counts that vote only when its disk has it.
            if self.saves_own_vote {
                return ["saves its own vote", "saving vote", "saving"]
                    .map(str::to_owned)
                    .to_vec();
            }
            return vec![long, self.count.with_noun("vote", "votes"), short];
        };

        let mut forms = vec![
            format!("{long}: {voters}"),
            format!("{shares}: {voters}"),
            format!("{short}: {voters}"),
            format!("✓{voters}"),
        ];
        // If the servers have names of their own, a bare number would look like a count.
        if names.is_empty() {
            let numbers = self.numbers();
            forms.extend([format!("{short}: S{numbers}"), format!("S{numbers}")]);
        }
        forms.push(short);
        forms
    }
}

/// The part that a message has in an election. An earlier one says more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ElectionMessageRole {
    Vote,
    /// It is no message of an election.
    Other,
    Request,
    Refusal,
}

impl ElectionMessageRole {
    pub(crate) fn of(message: &MessageView) -> Self {
        match &message.envelope.message {
            Message::RequestVote(_) | Message::RequestPreVote(_) => Self::Request,
            response @ (Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_)) => {
                if response.result() == Some(true) {
                    Self::Vote
                } else {
                    Self::Refusal
                }
            }
            _ => Self::Other,
        }
    }
}

/// True for a request for a vote or a pre-vote, and for its response.
pub(crate) fn is_about_votes(message: &MessageView) -> bool {
    ElectionMessageRole::of(message) != ElectionMessageRole::Other
}

/// Returns the link of a message, with the lower ID first.
pub(crate) fn link_of(message: &MessageView) -> (NodeId, NodeId) {
    let (from, to) = (message.envelope.from, message.envelope.to);
    (from.min(to), from.max(to))
}

/// Returns the messages that get no label. A link of an election has one: for the chosen message, or else
/// for the one that says most. In a crowded election, only the votes and one request of a few candidates
/// have one.
pub(crate) fn yielding(
    messages: &[&MessageView],
    chosen: Option<MessageId>,
    contest: ElectionContention,
) -> BTreeSet<MessageId> {
    let of_election = messages.iter().filter(|message| is_about_votes(message));
    let links: BTreeSet<_> = of_election.map(|message| link_of(message)).collect();
    let is_marked = |message: &MessageView| {
        Some(message.id) == chosen || matches!(message.whereabouts, Whereabouts::Held { .. })
    };

    // The request that arrives last keeps its label for the longest time, so the label does not jump.
    let mut rivals = messages.to_vec();
    rivals.retain(|message| links.contains(&link_of(message)));
    rivals.sort_by_key(|message| {
        let is_chosen = Some(message.id) == chosen;
        (
            !is_chosen,
            !is_marked(message),
            ElectionMessageRole::of(message),
            Reverse(message.due),
            message.id,
        )
    });

    let mut labelled_links = BTreeSet::new();
    let mut labelled_candidates = BTreeSet::new();
    let mut yielding = BTreeSet::new();
    for message in rivals {
        let role = ElectionMessageRole::of(message);
        let is_spare = match role {
            _ if contest != ElectionContention::Crowded || is_marked(message) => false,
            ElectionMessageRole::Vote | ElectionMessageRole::Other => false,
            ElectionMessageRole::Request => {
                labelled_candidates.len() >= LABELLED_CANDIDATES
                    || labelled_candidates.contains(&message.envelope.from)
            }
            ElectionMessageRole::Refusal => true,
        };
        if is_spare || labelled_links.contains(&link_of(message)) {
            yielding.insert(message.id);
            continue;
        }

        labelled_links.insert(link_of(message));
        if role == ElectionMessageRole::Request {
            labelled_candidates.insert(message.envelope.from);
        }
    }
    yielding
}
