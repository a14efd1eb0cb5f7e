//! Describes an election for the picture: the votes of each candidate, and which messages get a
//! label.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use raft_consensus::types::{Message, NodeId};
use raft_simulator::explain::Wordings;
use raft_simulator::playground::{
    ClusterView, MessageId, MessageView, NodeView, Place, RoleView, ServerNames, Whereabouts,
};
use serde::Serialize;

use super::prediction::Count;

/// The most vote requests that a user can follow at once: two candidates among five servers.
const MAX_FOLLOWABLE_REQUESTS: usize = 8;
/// The most candidates whose request has a label in a crowded election. The cards show the others.
const MAX_LABELLED_CANDIDATES: usize = 3;

/// How many servers of a group ask for votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ElectionContention {
    /// At most one server asks.
    None,
    /// Several servers ask, and the user can follow each message.
    Small,
    /// There are too many messages to follow.
    Crowded,
}

impl ElectionContention {
    /// Classifies the election in a group by the number of its servers that ask for votes.
    pub(crate) fn from_group(group: &BTreeSet<NodeId>, cluster: &ClusterView) -> Self {
        let campaigning_nodes = cluster.nodes.iter().filter(|node| is_campaigning(node));
        let mut candidates: BTreeSet<NodeId> = campaigning_nodes.map(|node| node.id).collect();

        // A server that has won or given up counts until its last message has arrived.
        for message in cluster
            .messages
            .iter()
            .filter(|message| is_election_message(message))
        {
            let envelope = &message.envelope;
            let is_response = envelope.message.result().is_some();
            candidates.insert(if is_response { envelope.to } else { envelope.from });
        }

        let candidate_count = candidates.intersection(group).count();
        if candidate_count <= 1 {
            return Self::None;
        }

        let request_count = candidate_count * (group.len() - 1);
        if request_count <= MAX_FOLLOWABLE_REQUESTS {
            Self::Small
        } else {
            Self::Crowded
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
pub(crate) fn is_campaigning(node: &NodeView) -> bool {
    node.is_up()
        && matches!(
            node.role,
            RoleView::Candidate { .. } | RoleView::PreCandidate { .. }
        )
}

/// True if more servers campaign than the picture has labels for.
pub(crate) fn has_many_candidates(cluster: &ClusterView) -> bool {
    cluster.nodes.iter().filter(|node| is_campaigning(node)).count() > MAX_LABELLED_CANDIDATES
}

/// Returns the votes that running servers have given to other servers that still campaign. Votes in
/// flight are included.
pub(crate) fn collect_candidate_votes(cluster: &ClusterView) -> Vec<CandidateVote> {
    let mut votes = Vec::new();
    for candidate in cluster.nodes.iter().filter(|node| is_campaigning(node)) {
        for voter in &cluster.nodes {
            if voter.id != candidate.id && voter.is_up() && has_voted_for(voter, candidate) {
                votes.push(CandidateVote {
                    voter: voter.id,
                    candidate: candidate.id,
                });
            }
        }
    }
    votes
}

/// True if `voter` has given `candidate` its vote or pre-vote in the current campaign.
fn has_voted_for(voter: &NodeView, candidate: &NodeView) -> bool {
    match &candidate.role {
        // A voter keeps no record of a pre-vote, so only the pre-candidate knows of it.
        RoleView::PreCandidate { granted, .. } => granted.contains(&voter.id),
        _ => voter.term == candidate.term && voter.vote == Some(candidate.id),
    }
}

/// The votes that a candidate has received.
pub(crate) struct VoteTally {
    pub(crate) count: Count,
    voters: Vec<NodeId>,
    /// True if the candidate has voted for itself, but counts that vote only once it is on disk.
    is_saving_own_vote: bool,
}

impl VoteTally {
    /// Counts a candidate's votes. Returns `None` if the server is no candidate or pre-candidate.
    pub(crate) fn for_candidate(node: &NodeView, cluster: &ClusterView) -> Option<Self> {
        let (RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. }) = &node.role
        else {
            return None;
        };

        let is_voter = |id: &NodeId| cluster.place_in(*id, node) == Place::Voter;
        Some(Self {
            count: Count::of(granted, node, cluster),
            is_saving_own_vote: granted.is_empty() && is_voter(&node.id) && !cluster.is_observed,
            voters: granted.iter().copied().filter(is_voter).collect(),
        })
    }

    /// Lists the voters by name, e.g. `S1 S3`. Returns `None` if there are none yet.
    pub(crate) fn format_voter_names(&self, names: &ServerNames) -> Option<String> {
        if self.voters.is_empty() {
            return None;
        }

        let voter_names: Vec<String> = self.voters.iter().map(|id| names.of(*id).to_string()).collect();
        Some(voter_names.join(" "))
    }

    /// Lists the voters by number, e.g. `1,3`.
    fn format_voter_numbers(&self) -> String {
        let numbers: Vec<String> = self.voters.iter().map(|id| id.number().to_string()).collect();
        numbers.join(",")
    }

    /// Lists the voters for a label beside the card, in two lengths, e.g. `✓S1 S3` and `✓1,3`. A
    /// single vote is not worth a label.
    pub(crate) fn format_voter_list_variants(&self, names: &ServerNames) -> Wordings {
        match self.format_voter_names(names) {
            Some(voter_names) if self.voters.len() > 1 => Wordings::from([
                format!("✓{voter_names}"),
                format!("✓{}", self.format_voter_numbers()),
            ]),
            _ => Wordings::default(),
        }
    }

    /// Describes the votes, e.g. from `2 of 5 votes: S1 S3` to `2/5`. The count is shortened before
    /// the list of voters is.
    pub(crate) fn format_votes(&self, names: &ServerNames) -> Wordings {
        if self.is_saving_own_vote {
            return ["saves its own vote", "saving vote", "saving"]
                .map(str::to_owned)
                .into();
        }

        let short_count = self.count.format_compact();
        let medium_count = self.count.format_out_of_total();
        let long_count = if self.count.is_joint() {
            medium_count.clone()
        } else {
            format!("{medium_count} votes")
        };
        let Some(voter_names) = self.format_voter_names(names) else {
            return Wordings::from([
                long_count,
                self.count.format_with_noun("vote", "votes"),
                short_count,
            ]);
        };

        let mut forms = Wordings::from([
            format!("{long_count}: {voter_names}"),
            format!("{medium_count}: {voter_names}"),
            format!("{short_count}: {voter_names}"),
            format!("✓{voter_names}"),
        ]);

        // If the servers have custom names, a bare number would look like a count.
        let has_default_names = names.is_empty();
        if has_default_names {
            let voter_numbers = self.format_voter_numbers();
            forms.push(format!("{short_count}: S{voter_numbers}"));
            forms.push(format!("S{voter_numbers}"));
        }

        forms.push(short_count);
        forms
    }
}

/// The role of a message in an election. When messages compete for a label, earlier variants win.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ElectionMessageRole {
    Vote,
    /// The message is not part of an election.
    Other,
    Request,
    Refusal,
}

impl ElectionMessageRole {
    pub(crate) fn from_message(message: &MessageView) -> Self {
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
pub(crate) fn is_election_message(message: &MessageView) -> bool {
    ElectionMessageRole::from_message(message) != ElectionMessageRole::Other
}

/// Returns the two servers between which a message travels, with the lower ID first.
pub(crate) fn undirected_link_of(message: &MessageView) -> (NodeId, NodeId) {
    let from = message.envelope.from;
    let to = message.envelope.to;
    (from.min(to), from.max(to))
}

/// Returns the messages that are drawn without a label, so that an election stays readable.
///
/// A link with election messages has one label: for the selected message, or else for the most
/// informative one. In a crowded election, refusals get no label, and only a few candidates get
/// one, each for a single request.
pub(crate) fn choose_unlabelled_messages(
    messages: &[&MessageView],
    selected: Option<MessageId>,
    contention: ElectionContention,
) -> BTreeSet<MessageId> {
    let is_selected = |message: &MessageView| Some(message.id) == selected;
    let is_selected_or_held = |message: &MessageView| {
        is_selected(message) || matches!(message.whereabouts, Whereabouts::Held { .. })
    };

    // All messages on a link with election traffic compete for its label.
    let election_messages = messages.iter().filter(|message| is_election_message(message));
    let election_links: BTreeSet<_> = election_messages
        .map(|message| undirected_link_of(message))
        .collect();
    let mut competing_messages = messages.to_vec();
    competing_messages.retain(|message| election_links.contains(&undirected_link_of(message)));

    // Sort by priority. The message that arrives last keeps its label longest, so preferring it
    // stops the label from jumping.
    competing_messages.sort_by_key(|message| {
        (
            !is_selected(message),
            !is_selected_or_held(message),
            ElectionMessageRole::from_message(message),
            Reverse(message.due),
            message.id,
        )
    });

    let mut labelled_links = BTreeSet::new();
    let mut labelled_candidates = BTreeSet::new();
    let mut unlabelled_messages = BTreeSet::new();
    for message in competing_messages {
        let role = ElectionMessageRole::from_message(message);
        let is_dispensable = match role {
            ElectionMessageRole::Vote | ElectionMessageRole::Other => false,
            ElectionMessageRole::Request => {
                labelled_candidates.len() >= MAX_LABELLED_CANDIDATES
                    || labelled_candidates.contains(&message.envelope.from)
            }
            ElectionMessageRole::Refusal => true,
        };
        let is_crowded_out =
            contention == ElectionContention::Crowded && is_dispensable && !is_selected_or_held(message);
        if is_crowded_out || labelled_links.contains(&undirected_link_of(message)) {
            unlabelled_messages.insert(message.id);
            continue;
        }

        labelled_links.insert(undirected_link_of(message));
        if role == ElectionMessageRole::Request {
            labelled_candidates.insert(message.envelope.from);
        }
    }
    unlabelled_messages
}
