//! Claims about roles, votes, answers, and entries by their index. Unlike a [`Fact`](super::Fact), they are
//! private, so their list can grow.

use std::fmt;

use raft_consensus::types::{LogIndex, Message, NodeId, Term};
use raft_simulator::playground::{ClusterView, Condition, MessageId, NodeView, RoleView, Whereabouts};

use super::fact::node;
use super::has_entry;

/// A fact about a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ClusterPredicate {
    NewLeader,
    /// This server campaigns, or any.
    Campaigns(Option<NodeId>),
    Follows(NodeId),
    Leads(NodeId),
    HasVotes(NodeId, usize),
    Answers(NodeId, ExpectedRpcAnswer),
    LogsMatch,
    /// Without a second server, the first one is compared with the leader.
    Matches(NodeId, Option<NodeId>),
    Stores(NodeId, LogIndex),
    Committed(LogIndex),
    /// The leader has committed its whole log.
    AllCommitted,
    Everywhere(String),
    Message(NodeId, NodeId),
}

/// An answer to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExpectedRpcAnswer {
    /// A vote for this candidate, or for any.
    Vote(Option<NodeId>),
    Refusal,
    Acceptance,
}

/// The cluster when the waiting began.
#[derive(Clone, Debug)]
pub(super) struct StateAtWaitStart {
    led: Option<Term>,
    last_message: Option<MessageId>,
}

impl StateAtWaitStart {
    pub(super) fn of(cluster: &ClusterView) -> Self {
        Self {
            led: cluster.leaders().first().map(|leader| leader.term),
            last_message: cluster.messages.iter().map(|message| message.id).max(),
        }
    }
}

impl ClusterPredicate {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let is_filler = |word: &&str| ["a", "an", "the", "all", "its", "is"].contains(word);
        let words: Vec<&str> = text.split_whitespace().filter(|word| !is_filler(word)).collect();
        let index = |word: &str| word.parse().ok().map(LogIndex::new);

        Some(match words[..] {
            ["new", "leader"] => Self::NewLeader,
            // `1 candidate` counts, and names no server.
            ["candidate"] | ["1", "candidate"] if !text.contains(" is ") => Self::Campaigns(None),
            ["committed" | "commit"] | ["everything" | "it", "committed"] => Self::AllCommitted,
            ["logs", "match" | "agree" | "converge"] => Self::LogsMatch,
            ["entry" | "index", number, "committed"] => Self::Committed(index(number)?),
            ["entry" | "index", number, "at", id] => Self::Stores(node(id)?, index(number)?),
            ["entry", _, .., "everywhere"] | [_, "everywhere"] => Self::Everywhere(command_in(text)?),
            [id, ref rest @ ..] => Self::of_server(node(id)?, rest)?,
            [] => return None,
        })
    }

    fn of_server(id: NodeId, words: &[&str]) -> Option<Self> {
        Some(match *words {
            ["follower"] | ["becomes", "follower"] | ["steps", "down"] => Self::Follows(id),
            ["candidate"] | ["becomes", "candidate"] | ["times", "out"] => Self::Campaigns(Some(id)),
            ["leader" | "wins" | "elected"] | ["becomes", "leader"] => Self::Leads(id),
            ["has", count, "vote" | "votes"] => Self::HasVotes(id, count.parse().ok()?),
            ["votes"] => Self::Answers(id, ExpectedRpcAnswer::Vote(None)),
            ["votes", "for", candidate] => Self::Answers(id, ExpectedRpcAnswer::Vote(Some(node(candidate)?))),
            ["refuses" | "rejects" | "denies"] | ["refuses" | "rejects" | "denies", "vote"] => {
                Self::Answers(id, ExpectedRpcAnswer::Refusal)
            }
            ["sends", "to", other] => Self::Message(id, node(other)?),
            ["accepts"] => Self::Answers(id, ExpectedRpcAnswer::Acceptance),
            ["matches", "leader"] | ["catches" | "caught", "up"] => Self::Matches(id, None),
            ["matches", other] => Self::Matches(id, Some(node(other)?)),
            _ => return None,
        })
    }

    pub(super) const fn decider(&self) -> Option<NodeId> {
        match self {
            Self::Answers(id, _) => Some(*id),
            _ => None,
        }
    }

    /// Returns the servers that it names.
    pub(super) fn servers(&self) -> Vec<NodeId> {
        match *self {
            Self::NewLeader
            | Self::LogsMatch
            | Self::Committed(_)
            | Self::AllCommitted
            | Self::Everywhere(_) => Vec::new(),
            Self::Campaigns(id) => Vec::from_iter(id),
            Self::Matches(id, Some(other))
            | Self::Answers(id, ExpectedRpcAnswer::Vote(Some(other)))
            | Self::Message(id, other) => {
                vec![id, other]
            }
            Self::Follows(id)
            | Self::Leads(id)
            | Self::HasVotes(id, _)
            | Self::Answers(id, _)
            | Self::Matches(id, None)
            | Self::Stores(id, _) => vec![id],
        }
    }

    pub(super) fn shows(&self, now: &ClusterView, before: &StateAtWaitStart) -> bool {
        let running = || now.nodes.iter().filter(|node| node.condition != Condition::Down);
        let is =
            |id: NodeId, test: &dyn Fn(&NodeView) -> bool| running().any(|node| node.id == id && test(node));
        // Logs that end with the same entry are equal (§5.3).
        let end = |node: &NodeView| node.log.last_position();
        // A slide that says "S3 has it" must not show an entry that is still on its way to the disk.
        let is_stored = |node: &NodeView| node.durable >= node.log.last_index();

        match *self {
            Self::NewLeader => now.leaders().iter().any(|leader| Some(leader.term) > before.led),
            // A candidate counts its own vote when that is on its disk. Its requests leave then.
            Self::Campaigns(id) => {
                running().any(|node| id.is_none_or(|id| id == node.id) && votes_of(node) > 0)
            }
            Self::Follows(id) => is(id, &|node| matches!(node.role, RoleView::Follower { .. })),
            Self::Leads(id) => now.leaders().iter().any(|leader| leader.id == id),
            Self::HasVotes(id, count) => is(id, &|node| match node.role {
                RoleView::Leader { .. } => count <= now.majority(),
                _ => votes_of(node) >= count,
            }),
            Self::Answers(id, answer) => answer.is_sent(id, now, before),
            Self::LogsMatch => {
                let mut pairs = running().zip(running().skip(1));
                running().all(is_stored) && pairs.all(|(one, other)| end(one) == end(other))
            }
            Self::Matches(id, other) => {
                let other = other.map_or_else(|| now.reference(), |other| now.node(other));
                is(id, &|node| {
                    is_stored(node) && other.is_some_and(|other| end(other) == end(node))
                })
            }
            Self::Stores(id, index) => now.node(id).is_some_and(|node| {
                let wanted = now.reference().and_then(|leader| leader.log.term_at(index));
                let is_there = index <= node.commit || wanted.is_some() && node.log.term_at(index) == wanted;
                is_there && index <= node.durable
            }),
            Self::Committed(index) => running().any(|node| node.commit >= index),
            Self::AllCommitted => {
                let leaders = now.leaders();
                leaders
                    .first()
                    .is_some_and(|leader| leader.commit == leader.log.last_index())
            }
            Self::Everywhere(ref command) => {
                running().all(|node| is_stored(node) && has_entry(node, command))
            }
            Self::Message(from, to) => now.messages.iter().any(|message| {
                (message.envelope.from, message.envelope.to) == (from, to)
                    && message.whereabouts != Whereabouts::Arrived
            }),
        }
    }
}

/// Returns the command of `entry x=1 is everywhere`. It can consist of several words.
fn command_in(text: &str) -> Option<String> {
    let text = text.strip_suffix(" everywhere")?.trim_end();
    let text = text.strip_suffix(" is").unwrap_or(text);
    let command = text.split_once("entry ").map_or(text, |(_, command)| command);
    Some(command.trim().to_owned())
}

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
            Self::Matches(id, None) => write!(formatter, "{id} catches up"),
            Self::Matches(id, Some(other)) => write!(formatter, "{id} matches {other}"),
            Self::Stores(id, index) => write!(formatter, "index {index} at {id}"),
            Self::Committed(index) => write!(formatter, "index {index} committed"),
            Self::AllCommitted => formatter.write_str("all is committed"),
            Self::Everywhere(command) => write!(formatter, "entry {command} everywhere"),
            Self::Message(from, to) => write!(formatter, "{from} sends to {to}"),
        }
    }
}

impl ExpectedRpcAnswer {
    /// True if a server has sent this answer since the waiting began.
    fn is_sent(self, id: NodeId, now: &ClusterView, before: &StateAtWaitStart) -> bool {
        let new = now
            .messages
            .iter()
            .filter(|message| Some(message.id) > before.last_message);
        let mut sent = new
            .map(|message| &message.envelope)
            .filter(|envelope| envelope.from == id);
        sent.any(
            |envelope| match (self, &envelope.message, envelope.message.result()) {
                (Self::Vote(candidate), Message::RequestVoteResponse(_), Some(true)) => {
                    candidate.is_none_or(|candidate| candidate == envelope.to)
                }
                (Self::Refusal, _, Some(false))
                | (Self::Acceptance, Message::AppendEntriesResponse(_), Some(true)) => true,
                _ => false,
            },
        )
    }
}

fn votes_of(node: &NodeView) -> usize {
    match &node.role {
        RoleView::Candidate { granted, .. } => granted.len(),
        RoleView::Follower { .. } | RoleView::PreCandidate { .. } | RoleView::Leader { .. } => 0,
    }
}
