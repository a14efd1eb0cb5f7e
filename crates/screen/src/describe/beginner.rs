//! Describes the cluster with only the words that the course has introduced so far. The terminal
//! and the web page both draw these texts.

use std::collections::BTreeSet;

use raft_consensus::Rule;
use raft_consensus::types::{AppendEntriesResponse, Envelope, Message, NodeId, Payload};
use raft_simulator::playground::{
    ClusterView, Condition, MachineVtable, NodeView, Place, RoleView, ServerNames,
};
use serde::Serialize;

use super::word::CourseWord;
use super::{content, message, server};

/// The course always runs the key-value store.
const COURSE_MACHINE: &MachineVtable = MachineVtable::key_value();

/// The glossary words that the course has introduced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct IntroducedVocabulary {
    pub(crate) words: BTreeSet<CourseWord>,
    /// True in a quiz, whose log entries have terms but no commands.
    #[serde(skip)]
    pub(crate) has_only_terms: bool,
}

/// What a server is doing, as far as the course shows it.
pub(crate) enum ServerActivity {
    /// There is nothing to show.
    Idle,
    /// The server will vote for this candidate once the vote is on its disk.
    SavingBeforeVote(NodeId),
    /// The server has voted for this candidate, and is still saving the vote.
    SavingAfterVote(NodeId),
    VotedFor(NodeId),
    /// The server has refused this candidate its vote.
    Refused(NodeId),
    /// The server has no vote on record and is writing to its disk, while the rule to save a vote
    /// before answering is off.
    KnowsNoVote,
    DiskBusy,
    /// The server is a candidate that only has its own vote.
    OnlyOwnVote,
    /// The server is a candidate with the votes of these servers, including itself.
    HasVotes(BTreeSet<NodeId>),
}

impl ServerActivity {
    /// Returns e.g. `voted for S1` or `2 votes: S1 S3`. The text is empty for an idle server.
    pub(crate) fn to_long_text(&self) -> String {
        match self {
            Self::Idle => String::new(),
            Self::SavingBeforeVote(candidate) => format!("saving, then votes for {candidate}"),
            Self::SavingAfterVote(candidate) => format!("voted for {candidate}, saving…"),
            Self::VotedFor(candidate) => format!("voted for {candidate}"),
            Self::Refused(candidate) => format!("refused {candidate}"),
            Self::KnowsNoVote => "knows no vote".to_owned(),
            Self::DiskBusy => "disk is busy".to_owned(),
            Self::OnlyOwnVote => "own vote".to_owned(),
            Self::HasVotes(voters) => {
                let names: Vec<String> = voters.iter().map(ToString::to_string).collect();
                format!("{} votes: {}", voters.len(), names.join(" "))
            }
        }
    }

    /// Returns e.g. `for S1` or `2 votes`, or the long text if the activity has no shorter one.
    pub(crate) fn to_short_text(&self) -> String {
        match self {
            Self::SavingAfterVote(candidate) => format!("for {candidate}, saving…"),
            Self::VotedFor(candidate) => format!("for {candidate}"),
            Self::HasVotes(voters) => format!("{} votes", voters.len()),
            _ => self.to_long_text(),
        }
    }
}

impl IntroducedVocabulary {
    /// True if the course has introduced this word.
    pub(crate) fn has(&self, word: CourseWord) -> bool {
        self.words.contains(&word)
    }

    /// Names the role that a server believes it has, e.g. `leader`. Returns an empty string for a
    /// leader or follower if the course has not introduced that word.
    pub(crate) fn role_name(&self, node: &NodeView, cluster: &ClusterView) -> &'static str {
        if matches!(node.condition, Condition::Down | Condition::Frozen) {
            return "down";
        }

        let if_introduced = |word, name| if self.has(word) { name } else { "" };
        match node.role {
            RoleView::Leader { .. } => if_introduced(CourseWord::Leader, "leader"),
            // The core of the course explains this word as soon as it appears.
            RoleView::Candidate { .. } | RoleView::PreCandidate { .. } => "candidate",
            RoleView::Follower { .. } => match cluster.place_in(node.id, node) {
                Place::Learner if self.has(CourseWord::Learner) => "learner",
                Place::Voter | Place::Learner => if_introduced(CourseWord::Follower, "follower"),
                Place::Outsider => "removed",
            },
        }
    }

    /// Picks the most important thing that a server is doing, among those the course has
    /// introduced.
    pub(crate) fn classify_activity(&self, node: &NodeView, cluster: &ClusterView) -> ServerActivity {
        let is_saving =
            self.has(CourseWord::Disk) && node.is_up() && server::is_waiting_for_slow_write(node, cluster);
        let saves_before_voting = cluster.settings.rules.keeps(Rule::PersistVoteBeforeAnswering);

        if let Some(candidate) = self.find_vote_to_show(node, cluster) {
            return if !is_saving {
                ServerActivity::VotedFor(candidate)
            } else if saves_before_voting {
                ServerActivity::SavingBeforeVote(candidate)
            } else {
                ServerActivity::SavingAfterVote(candidate)
            };
        }

        if matches!(node.role, RoleView::Follower { .. })
            && let Some(candidate) = find_refused_candidate(node, cluster)
        {
            return ServerActivity::Refused(candidate);
        }

        if is_saving && !saves_before_voting && node.vote.is_none() {
            return ServerActivity::KnowsNoVote;
        }
        if is_saving {
            return ServerActivity::DiskBusy;
        }

        if let RoleView::Candidate { granted, .. } = &node.role
            && node.is_up()
            && self.has(CourseWord::Vote)
        {
            // The course counts the candidate's own vote even while it is still being saved.
            let mut voters = granted.clone();
            voters.insert(node.id);
            return if voters.len() == 1 {
                ServerActivity::OnlyOwnVote
            } else {
                ServerActivity::HasVotes(voters)
            };
        }

        ServerActivity::Idle
    }

    /// Returns the other server that `node` has voted for, if that vote is worth showing.
    fn find_vote_to_show(&self, node: &NodeView, cluster: &ClusterView) -> Option<NodeId> {
        if !self.has(CourseWord::Vote) {
            return None;
        }

        // A restarted server knows no leader, but its log shows that the election is over.
        let knows_no_leader = matches!(node.role, RoleView::Follower { leader: None });
        let is_election_over = knows_no_leader && node.log.last_position().term == node.term;
        if !is_election_over && let Some(candidate) = server::find_vote_in_open_election(node, cluster) {
            return Some(candidate);
        }

        // The first part of the course is only about an election, so it shows every vote.
        let is_first_part = self.has(CourseWord::Term) && !self.has(CourseWord::Client);
        let has_voted_for_itself = node.vote == Some(node.id);
        if is_first_part && !has_voted_for_itself {
            node.vote
        } else {
            None
        }
    }

    /// Describes a log entry without the numbers that only experts need, e.g. `x=1` or `no-op`.
    pub(crate) fn describe_entry(&self, payload: &Payload) -> String {
        if self.has_only_terms {
            return String::new();
        }

        match payload {
            // Opening a session changes nothing that the student knows of yet.
            Payload::OpenSession { .. } if !self.has(CourseWord::Session) => "no-op".to_owned(),
            Payload::OpenSession { .. } => "session".to_owned(),
            Payload::ClusterTime(_) => "time".to_owned(),
            Payload::SessionCommand(command) => {
                let description = (COURSE_MACHINE.describe)(&command.command);
                format!("{} {description}", command.serial)
            }
            // The level without majorities has one voter. To the student, that entry changes
            // nothing.
            Payload::Configuration(_) if !self.has(CourseWord::Voter) => "no-op".to_owned(),
            Payload::Configuration(configuration) if configuration.is_joint() => "old + new".to_owned(),
            Payload::Configuration(configuration) => ServerNames::usual().format_list(&configuration.voters),
            _ => payload.brief(COURSE_MACHINE.describe),
        }
    }

    /// Formats the values that a server has applied, e.g. `x=1 y=2`. A quiz shows none.
    pub(crate) fn format_applied_values(&self, node: &NodeView) -> String {
        if self.has_only_terms {
            String::new()
        } else {
            content::format_applied_values(node)
        }
    }

    /// Returns the short label of a message in flight, e.g. `x=1`, `I lead` or `yes`.
    pub(crate) fn format_message_label(&self, envelope: &Envelope, cluster: &ClusterView) -> String {
        let message = &envelope.message;
        let standard_label =
            || message::format_short_label(message, |_, entry| self.describe_entry(&entry.payload));

        match message {
            Message::AppendEntries(request) => {
                self.label_append_request(request.entries.iter().map(|(_, entry)| &entry.payload))
            }
            Message::AppendEntriesResponse(response) => {
                self.label_append_response(response, cluster.node(envelope.to))
            }
            Message::InstallSnapshot(_) if !self.has(CourseWord::Snapshot) => "copy".to_owned(),
            Message::InstallSnapshot(_) => match cluster.node(envelope.from) {
                // Without a later write, the sender's values are the values in its snapshot.
                Some(sender) if has_only_noop_entries(sender) => {
                    format!("snapshot {}", self.format_applied_values(sender))
                }
                _ => standard_label(),
            },
            _ => match message.result() {
                Some(true) => "yes".to_owned(),
                Some(false) => "no".to_owned(),
                None => standard_label(),
            },
        }
    }

    /// Labels an AppendEntries request by its entries, e.g. `x=1`, `3 entries` or `I lead`.
    fn label_append_request<'a>(&self, payloads: impl Iterator<Item = &'a Payload>) -> String {
        let entry_texts: Vec<String> = payloads
            .filter(|payload| payload.command().is_some() || self.has(CourseWord::NoOp))
            .map(|payload| self.describe_entry(payload))
            .filter(|text| !text.is_empty())
            .collect();

        match &entry_texts[..] {
            [] if !self.has(CourseWord::Client) => "I lead".to_owned(),
            [] => "copy".to_owned(),
            [text] => text.clone(),
            [first, second] if first.len() + second.len() <= message::MAX_LABEL_LENGTH => {
                format!("{first} {second}")
            }
            _ => format!("{} entries", entry_texts.len()),
        }
    }

    /// Labels a follower's response to `leader`, e.g. `got it`, `I have x=1` or `I'm behind`.
    fn label_append_response(&self, response: &AppendEntriesResponse, leader: Option<&NodeView>) -> String {
        match *response {
            AppendEntriesResponse::StaleTerm => "newer term".to_owned(),
            AppendEntriesResponse::Diverged { hint, .. } => {
                // The follower's log can't decide this, as it can change while the response
                // travels.
                let term_at_leader = leader.and_then(|leader| leader.log.term_at(hint.index));
                if term_at_leader.is_some_and(|term| term != hint.term) {
                    "logs differ".to_owned()
                } else {
                    "I'm behind".to_owned()
                }
            }
            AppendEntriesResponse::Matched { through, .. } => {
                // "Got it" would seem to mean the leader's newest entry, so name an older one.
                if self.has(CourseWord::Client)
                    && let Some(leader) = leader
                    && through < leader.log.last_index()
                    && let Some(matched_entry) = leader.log.entry(through)
                {
                    let entry_text = self.describe_entry(&matched_entry.payload);
                    if !entry_text.is_empty() {
                        return format!("I have {entry_text}");
                    }
                }
                "got it".to_owned()
            }
        }
    }
}

fn has_only_noop_entries(node: &NodeView) -> bool {
    node.log.iter().all(|(_, entry)| entry.payload == Payload::Noop)
}

/// Returns a running candidate to which `voter` has refused its vote. Returns `None` if the voter
/// is not running.
pub(super) fn find_refused_candidate(voter: &NodeView, cluster: &ClusterView) -> Option<NodeId> {
    if !voter.is_up() {
        return None;
    }

    let was_refused = |node: &NodeView| match &node.role {
        RoleView::Candidate { refused, .. } => refused.contains(&voter.id),
        _ => false,
    };
    let candidate = cluster
        .nodes
        .iter()
        .find(|node| node.is_up() && was_refused(node))?;
    Some(candidate.id)
}
