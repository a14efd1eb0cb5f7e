//! Claims about roles, votes, RPC responses and log indices. Unlike [`Fact`](super::Fact), the enum
//! is private, so it can get new variants.

use std::fmt;

use raft_consensus::types::{LogIndex, Message, NodeId, Term};
use raft_simulator::playground::{ClusterView, Condition, MessageId, NodeView, RoleView, Whereabouts};

use super::fact::parse_fixed_server;
use super::has_command_in_log;
use crate::language::typed_request::compact_spaced_assignment;

/// Words that the parser ignores.
const FILLER_WORDS: [&str; 6] = ["a", "an", "the", "all", "its", "is"];

/// A statement about a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ClusterPredicate {
    /// A server leads a later term than any leader did when the wait began.
    NewLeader,
    /// This server is a candidate. `None` means any server.
    Campaigns(Option<NodeId>),
    Follows(NodeId),
    Leads(NodeId),
    /// The server has at least this number of votes.
    HasVotes(NodeId, usize),
    /// The server has sent this response since the wait began.
    Answers(NodeId, ExpectedRpcAnswer),
    /// All running servers have the same log on disk.
    LogsMatch,
    /// The first server has the same log as the second. `None` means the leader.
    LogMatches(NodeId, Option<NodeId>),
    /// The server has the leader's entry at this index on disk.
    StoresIndex(NodeId, LogIndex),
    IndexCommitted(LogIndex),
    /// The leader has committed its whole log.
    AllCommitted,
    /// All running servers have an entry with this command on disk.
    EntryEverywhere(String),
    /// A message from the first server to the second has not arrived yet.
    MessageInFlight(NodeId, NodeId),
}

/// The RPC response that a claim waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExpectedRpcAnswer {
    /// A vote for this candidate. `None` means any candidate.
    Vote(Option<NodeId>),
    /// A negative response to any request.
    Refusal,
    /// A successful response to AppendEntries.
    Acceptance,
}

/// The state of the cluster when a wait began. It tells new leaders and responses from old ones.
#[derive(Clone, Debug)]
pub(super) struct StateAtWaitStart {
    /// The highest term that had a leader.
    leader_term: Option<Term>,
    last_message: Option<MessageId>,
}

impl StateAtWaitStart {
    pub(super) fn from_cluster(cluster: &ClusterView) -> Self {
        Self {
            leader_term: cluster.leaders().first().map(|leader| leader.term),
            last_message: cluster.messages.iter().map(|message| message.id).max(),
        }
    }
}

impl ClusterPredicate {
    /// Parses a claim without `not` and without a tense, e.g. `a new leader` or `S2 votes for S1`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let words: Vec<&str> = text
            .split_whitespace()
            .filter(|word| !FILLER_WORDS.contains(word))
            .collect();
        let parse_index = |word: &str| word.parse().ok().map(LogIndex::new);

        Some(match words[..] {
            ["new", "leader"] => Self::NewLeader,
            // The 1 is a count in `1 candidate`, but a server in `1 is a candidate`.
            ["candidate"] | ["1", "candidate"] if !text.contains(" is ") => Self::Campaigns(None),
            ["committed" | "commit"] | ["everything" | "it", "committed"] => Self::AllCommitted,
            ["logs", "match" | "agree" | "converge"] => Self::LogsMatch,
            ["entry" | "index", index, "committed"] => Self::IndexCommitted(parse_index(index)?),
            ["entry" | "index", index, "at", id] => {
                Self::StoresIndex(parse_fixed_server(id)?, parse_index(index)?)
            }
            ["entry", _, .., "everywhere"] | [_, "everywhere"] => {
                Self::EntryEverywhere(parse_command_before_everywhere(text)?)
            }
            [.., "everywhere"] => {
                let command = parse_command_before_everywhere(text)?;
                // Without the word `entry`, only an assignment such as `x = 1` may have spaces.
                compact_spaced_assignment(&command)?;
                Self::EntryEverywhere(command)
            }
            [id, ref rest @ ..] => Self::parse_server_claim(parse_fixed_server(id)?, rest)?,
            [] => return None,
        })
    }

    /// Parses the words that follow the server `id`, e.g. `steps down` or `has 2 votes`.
    fn parse_server_claim(id: NodeId, words: &[&str]) -> Option<Self> {
        Some(match *words {
            ["follower"] | ["becomes", "follower"] | ["steps", "down"] => Self::Follows(id),
            ["candidate"] | ["becomes", "candidate"] | ["times", "out"] => Self::Campaigns(Some(id)),
            ["leader" | "wins" | "elected"] | ["becomes", "leader"] => Self::Leads(id),
            ["has", count, "vote" | "votes"] => Self::HasVotes(id, count.parse().ok()?),
            ["votes"] => Self::Answers(id, ExpectedRpcAnswer::Vote(None)),
            ["votes", "for", candidate] => {
                Self::Answers(id, ExpectedRpcAnswer::Vote(Some(parse_fixed_server(candidate)?)))
            }
            ["refuses" | "rejects" | "denies"] | ["refuses" | "rejects" | "denies", "vote"] => {
                Self::Answers(id, ExpectedRpcAnswer::Refusal)
            }
            ["sends", "to", recipient] => Self::MessageInFlight(id, parse_fixed_server(recipient)?),
            ["accepts"] => Self::Answers(id, ExpectedRpcAnswer::Acceptance),
            ["matches", "leader"] | ["catches" | "caught", "up"] => Self::LogMatches(id, None),
            ["matches", other] => Self::LogMatches(id, Some(parse_fixed_server(other)?)),
            _ => return None,
        })
    }

    /// Returns the server whose RPC response the predicate waits for.
    pub(super) const fn responder(&self) -> Option<NodeId> {
        match self {
            Self::Answers(id, _) => Some(*id),
            _ => None,
        }
    }

    /// Returns the servers that the predicate names.
    pub(super) fn mentioned_servers(&self) -> Vec<NodeId> {
        match *self {
            Self::NewLeader
            | Self::Campaigns(None)
            | Self::LogsMatch
            | Self::IndexCommitted(_)
            | Self::AllCommitted
            | Self::EntryEverywhere(_) => Vec::new(),
            Self::LogMatches(id, Some(other))
            | Self::Answers(id, ExpectedRpcAnswer::Vote(Some(other)))
            | Self::MessageInFlight(id, other) => {
                vec![id, other]
            }
            Self::Campaigns(Some(id))
            | Self::Follows(id)
            | Self::Leads(id)
            | Self::HasVotes(id, _)
            | Self::Answers(id, _)
            | Self::LogMatches(id, None)
            | Self::StoresIndex(id, _) => vec![id],
        }
    }

    /// True if the predicate holds in the cluster's current state.
    pub(super) fn is_true_in(&self, cluster: &ClusterView, wait_start: &StateAtWaitStart) -> bool {
        let find_running = |id: NodeId| running_nodes(cluster).find(|node| node.id == id);

        match *self {
            Self::NewLeader => cluster
                .leaders()
                .iter()
                .any(|leader| Some(leader.term) > wait_start.leader_term),
            // A candidate counts its own vote once that vote is on disk, which is also when it
            // sends its requests.
            Self::Campaigns(None) => running_nodes(cluster).any(|node| count_candidate_votes(node) > 0),
            Self::Campaigns(Some(id)) => find_running(id).is_some_and(|node| count_candidate_votes(node) > 0),
            Self::Follows(id) => {
                find_running(id).is_some_and(|node| matches!(node.role, RoleView::Follower { .. }))
            }
            Self::Leads(id) => cluster.leaders().iter().any(|leader| leader.id == id),
            Self::HasVotes(id, count) => find_running(id).is_some_and(|node| match node.role {
                // A leader has won the votes of a majority.
                RoleView::Leader { .. } => cluster.majority() >= count,
                _ => count_candidate_votes(node) >= count,
            }),
            Self::Answers(id, answer) => answer.was_sent_by(id, cluster, wait_start),
            Self::LogsMatch => do_all_logs_match(cluster),
            Self::LogMatches(id, other_id) => {
                let other_node = match other_id {
                    Some(other_id) => cluster.node(other_id),
                    None => cluster.reference(),
                };
                match (find_running(id), other_node) {
                    (Some(node), Some(other_node)) => is_log_durable(node) && have_same_log(node, other_node),
                    _ => false,
                }
            }
            Self::StoresIndex(id, index) => cluster
                .node(id)
                .is_some_and(|node| has_leader_entry_on_disk(node, index, cluster)),
            Self::IndexCommitted(index) => running_nodes(cluster).any(|node| node.commit >= index),
            Self::AllCommitted => {
                let leaders = cluster.leaders();
                leaders
                    .first()
                    .is_some_and(|leader| leader.commit == leader.log.last_index())
            }
            Self::EntryEverywhere(ref command) => {
                running_nodes(cluster).all(|node| is_log_durable(node) && has_command_in_log(node, command))
            }
            Self::MessageInFlight(from, to) => cluster.messages.iter().any(|message| {
                let is_on_link = message.envelope.from == from && message.envelope.to == to;
                is_on_link && message.whereabouts != Whereabouts::Arrived
            }),
        }
    }
}

/// Returns the nodes that are not down, including frozen ones.
fn running_nodes(cluster: &ClusterView) -> impl Iterator<Item = &NodeView> {
    cluster
        .nodes
        .iter()
        .filter(|node| node.condition != Condition::Down)
}

/// True if the node's whole log is on disk.
///
/// A slide that says "S3 has it" must not show an entry that is still being written.
fn is_log_durable(node: &NodeView) -> bool {
    node.durable >= node.log.last_index()
}

/// Compares only the last entries, because logs that end with the same entry are equal (§5.3).
fn have_same_log(first: &NodeView, second: &NodeView) -> bool {
    first.log.last_position() == second.log.last_position()
}

/// True if all running nodes have the same log, and have it on disk.
fn do_all_logs_match(cluster: &ClusterView) -> bool {
    let mut neighbours = running_nodes(cluster).zip(running_nodes(cluster).skip(1));
    running_nodes(cluster).all(is_log_durable) && neighbours.all(|(node, next)| have_same_log(node, next))
}

/// True if the node's entry at `index` is on disk, and is committed or matches the leader's entry.
/// Without a leader, the most up-to-date log takes the leader's place.
fn has_leader_entry_on_disk(node: &NodeView, index: LogIndex, cluster: &ClusterView) -> bool {
    let expected_term = cluster.reference().and_then(|leader| leader.log.term_at(index));
    let matches_leader = expected_term.is_some() && node.log.term_at(index) == expected_term;
    let is_committed = index <= node.commit;
    (is_committed || matches_leader) && index <= node.durable
}

/// Returns the number of votes granted to a candidate, or 0 for any other role.
fn count_candidate_votes(node: &NodeView) -> usize {
    match &node.role {
        RoleView::Candidate { granted, .. } => granted.len(),
        RoleView::Follower { .. } | RoleView::PreCandidate { .. } | RoleView::Leader { .. } => 0,
    }
}

/// Returns `x=1` for `entry x=1 is everywhere`. The command can consist of several words.
fn parse_command_before_everywhere(text: &str) -> Option<String> {
    let text = text.strip_suffix(" everywhere")?.trim_end();
    let text = text.strip_suffix(" is").unwrap_or(text);
    let command = text.split_once("entry ").map_or(text, |(_, command)| command);
    Some(command.trim().to_owned())
}

/// Writes the predicate in the syntax of conditions, e.g. `S2 votes for S1`.
impl fmt::Display for ClusterPredicate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NewLeader => formatter.write_str("a new leader"),
            Self::Campaigns(None) => formatter.write_str("a candidate"),
            Self::Campaigns(Some(id)) => write!(formatter, "{id} is a candidate"),
            Self::Follows(id) => write!(formatter, "{id} is a follower"),
            Self::Leads(id) => write!(formatter, "{id} is the leader"),
            Self::HasVotes(id, 1) => write!(formatter, "{id} has 1 vote"),
            Self::HasVotes(id, count) => write!(formatter, "{id} has {count} votes"),
            Self::Answers(id, ExpectedRpcAnswer::Vote(None)) => write!(formatter, "{id} votes"),
            Self::Answers(id, ExpectedRpcAnswer::Vote(Some(candidate))) => {
                write!(formatter, "{id} votes for {candidate}")
            }
            Self::Answers(id, ExpectedRpcAnswer::Refusal) => write!(formatter, "{id} refuses"),
            Self::Answers(id, ExpectedRpcAnswer::Acceptance) => write!(formatter, "{id} accepts"),
            Self::LogsMatch => formatter.write_str("logs match"),
            Self::LogMatches(id, None) => write!(formatter, "{id} catches up"),
            Self::LogMatches(id, Some(other)) => write!(formatter, "{id} matches {other}"),
            Self::StoresIndex(id, index) => write!(formatter, "index {index} at {id}"),
            Self::IndexCommitted(index) => write!(formatter, "index {index} committed"),
            Self::AllCommitted => formatter.write_str("all is committed"),
            Self::EntryEverywhere(command) => write!(formatter, "entry {command} everywhere"),
            Self::MessageInFlight(from, to) => write!(formatter, "{from} sends to {to}"),
        }
    }
}

impl ExpectedRpcAnswer {
    /// True if `sender` has sent this response since the wait began.
    fn was_sent_by(self, sender: NodeId, cluster: &ClusterView, wait_start: &StateAtWaitStart) -> bool {
        cluster.messages.iter().any(|message| {
            let is_new = Some(message.id) > wait_start.last_message;
            let envelope = &message.envelope;
            is_new && envelope.from == sender && self.matches_message(&envelope.message, envelope.to)
        })
    }

    /// True if `message`, addressed to `recipient`, is this response.
    fn matches_message(self, message: &Message, recipient: NodeId) -> bool {
        // A message that is not a response has no result.
        let Some(is_success) = message.result() else {
            return false;
        };

        match self {
            Self::Vote(candidate) => {
                let is_for_candidate = candidate.is_none_or(|candidate| candidate == recipient);
                is_success && matches!(message, Message::RequestVoteResponse(_)) && is_for_candidate
            }
            Self::Refusal => !is_success,
            Self::Acceptance => is_success && matches!(message, Message::AppendEntriesResponse(_)),
        }
    }
}
