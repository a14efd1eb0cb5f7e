//! The cluster in the words that a learner of the course knows. Both hosts draw these texts.

use std::collections::BTreeSet;

use raft_consensus::Rule;
use raft_consensus::types::{AppendEntriesResponse, Envelope, Message, NodeId, Payload};
use raft_simulator::__private::explain::list_of;
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::{ClusterView, Condition, MessageView, NodeView, Place, RoleView};
use serde::Serialize;

use super::{content, message, server};
use crate::cluster::speed::is_routine;

/// The course always runs the key-value store.
const PLAYED: &MachineVtable = MachineVtable::key_value();

/// The words of the glossary that the course has introduced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct IntroducedVocabulary {
    pub(crate) words: BTreeSet<String>,
    /// True in a quiz, whose logs have no commands.
    #[serde(skip)]
    pub(crate) has_only_terms: bool,
}

impl IntroducedVocabulary {
    /// True if the course has introduced this word.
    pub(crate) fn has(&self, word: &str) -> bool {
        self.words.contains(word)
    }

    /// Returns the role of a server, as it sees it itself. Empty if the word is not introduced.
    pub(crate) fn role(&self, node: &NodeView, cluster: &ClusterView) -> &'static str {
        let role = match (node.condition, &node.role, cluster.place_in(node.id, node)) {
            (Condition::Down | Condition::Frozen, ..) => return "down",
            (_, RoleView::Leader { .. }, _) => "leader",
            // The core explains this word as soon as it appears.
            (_, RoleView::Candidate { .. } | RoleView::PreCandidate { .. }, _) => return "candidate",
            (.., Place::Learner) if self.has("learner") => return "learner",
            (.., Place::Outsider) => return "removed",
            (.., Place::Voter | Place::Learner) => "follower",
        };
        if self.has(role) { role } else { "" }
    }

    /// Returns what a server is doing: `2 votes: S1 S3`, `voted for S1`, `saving…`.
    pub(crate) fn activity(&self, node: &NodeView, cluster: &ClusterView) -> String {
        let is_saving = self.has("disk") && node.is_up() && server::is_saving(node, cluster);
        // The first part of the course is about nothing but an election.
        let first_vote = node
            .vote
            .filter(|vote| *vote != node.id && !self.has("client") && self.has("term"));
        // A restarted server knows no leader, but its log shows that the election is over.
        let is_over = matches!(node.role, RoleView::Follower { leader: None })
            && node.log.last_position().term == node.term;
        let vote = server::deciding_vote(node, cluster)
            .filter(|_| !is_over)
            .or(first_vote)
            .filter(|_| self.has("vote"));
        let holds_back = cluster.settings.rules.keeps(Rule::PersistVoteBeforeAnswering);
        let refused = refused_by(node, cluster).map(|candidate| format!("refused {candidate}"));
        match (&node.role, vote) {
            (_, Some(vote)) if is_saving && holds_back => format!("saving, then votes for {vote}"),
            (_, Some(vote)) if is_saving => format!("voted for {vote}, saving…"),
            (_, Some(vote)) => format!("voted for {vote}"),
            (RoleView::Follower { .. }, _) if refused.is_some() => refused.unwrap_or_default(),
            _ if is_saving && !holds_back && node.vote.is_none() => "knows no vote".to_owned(),
            _ if is_saving => "disk is busy".to_owned(),
            // The candidate's own vote counts here while it is still being saved.
            (RoleView::Candidate { granted, .. }, _) if node.is_up() && self.has("vote") => {
                let voters = granted | &BTreeSet::from([node.id]);
                let names: Vec<String> = voters.iter().map(ToString::to_string).collect();
                match names.len() {
                    1 => "own vote".to_owned(),
                    count => format!("{count} votes: {}", names.join(" ")),
                }
            }
            _ => String::new(),
        }
    }

    /// Describes an entry without the numbers that only experts need.
    pub(crate) fn entry(&self, payload: &Payload) -> String {
        match payload {
            _ if self.has_only_terms => String::new(),
            // This changes nothing that the learner knows of.
            Payload::OpenSession { .. } if !self.has("session") => "no-op".to_owned(),
            Payload::OpenSession { .. } => "session".to_owned(),
            Payload::ClusterTime(_) => "time".to_owned(),
            Payload::SessionCommand(command) => {
                format!("{} {}", command.serial, (PLAYED.describe)(&command.command))
            }
            // The level without majorities has one voter. For its learner, that entry changes nothing.
            Payload::Configuration(_) if !self.has("voter") => "no-op".to_owned(),
            Payload::Configuration(own) if own.is_joint() => "old + new".to_owned(),
            Payload::Configuration(own) => list_of(ServerNames::usual(), &own.voters),
            _ => payload.brief(PLAYED.describe),
        }
    }

    /// Returns what a server has applied.
    pub(crate) fn values(&self, node: &NodeView) -> String {
        if self.has_only_terms {
            String::new()
        } else {
            content::values(node)
        }
    }

    /// Returns what a message carries, in a word.
    pub(crate) fn carried(&self, envelope: &Envelope, cluster: &ClusterView) -> String {
        let message = &envelope.message;
        match message {
            Message::AppendEntries(request) => {
                let payloads = request.entries.iter().map(|(_, entry)| &entry.payload);
                let values: Vec<String> = payloads
                    .filter(|payload| payload.command().is_some() || self.has("no-op"))
                    .map(|payload| self.entry(payload))
                    .filter(|value| !value.is_empty())
                    .collect();
                match &values[..] {
                    [] if !self.has("client") => "I lead".to_owned(),
                    [] => "copy".to_owned(),
                    [only] => only.clone(),
                    [first, second] if first.len() + second.len() <= message::LETTERS => {
                        format!("{first} {second}")
                    }
                    _ => format!("{} entries", values.len()),
                }
            }
            Message::InstallSnapshot(_) if !self.has("snapshot") => "copy".to_owned(),
            Message::InstallSnapshot(_) => {
                // Without a later write, the values of the sender are those in its snapshot.
                let has_no_write =
                    |node: &&NodeView| node.log.iter().all(|(_, entry)| entry.payload == Payload::Noop);
                match cluster.node(envelope.from).filter(has_no_write) {
                    Some(sender) => format!("snapshot {}", self.values(sender)),
                    None => message::carried(message, |_, entry| self.entry(&entry.payload)),
                }
            }
            Message::AppendEntriesResponse(response) => self.answer(response, envelope, cluster),
            _ => match message.result() {
                Some(true) => "yes".to_owned(),
                Some(false) => "no".to_owned(),
                None => message::carried(message, |_, entry| self.entry(&entry.payload)),
            },
        }
    }

    /// Returns what a follower answers to a leader.
    fn answer(&self, response: &AppendEntriesResponse, envelope: &Envelope, cluster: &ClusterView) -> String {
        let log = cluster.node(envelope.to).map(|leader| &leader.log);
        match *response {
            AppendEntriesResponse::StaleTerm => "newer term".to_owned(),
            AppendEntriesResponse::Diverged { hint, .. } => {
                // The follower's own log can't decide this, because it can change while its answer travels.
                let expected = log.and_then(|log| log.term_at(hint.index));
                let differs = expected.is_some_and(|term| term != hint.term);
                if differs { "logs differ" } else { "I'm behind" }.to_owned()
            }
            AppendEntriesResponse::Matched { through, .. } => {
                // "Got it" would seem to mean the leader's newest entry.
                let longer = log.filter(|log| log.last_index() > through && self.has("client"));
                let earlier = longer.and_then(|log| log.entry(through));
                match earlier.map(|entry| self.entry(&entry.payload)) {
                    Some(value) if !value.is_empty() => format!("I have {value}"),
                    _ => "got it".to_owned(),
                }
            }
        }
    }

    /// True if the picture shows this message.
    pub(crate) fn shows(&self, message: &MessageView, cluster: &ClusterView) -> bool {
        self.has("heartbeat") || !is_routine(message, cluster)
    }
}

/// Returns the candidate to which a running server has refused its vote.
pub(super) fn refused_by(voter: &NodeView, cluster: &ClusterView) -> Option<NodeId> {
    let is_refused = |node: &&NodeView| {
        node.is_up()
            && matches!(&node.role, RoleView::Candidate { refused, .. } if refused.contains(&voter.id))
    };
    let candidate = cluster.nodes.iter().find(is_refused)?;
    voter.is_up().then_some(candidate.id)
}
