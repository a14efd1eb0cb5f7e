//! The public facts that a condition can claim, with their parser and formatter.
//!
//! Other programs match exhaustively on [`Fact`], so a new kind of claim must be a
//! [`ClusterPredicate`](super::predicate::ClusterPredicate).

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_play_syntax::spelling::is_same_name;
use raft_simulator::check::Property;
use raft_simulator::playground::Condition as NodeCondition;

use crate::language::command_kind::CommandKind;
use crate::language::{parse_node_id, parse_server_word};
use crate::notation::typed_time::{DefaultTimeUnit, parse_time, to_whole_millis};

/// A fact, or its negation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The fact.
    pub fact: Fact,
    /// True if the claim is that the fact is false.
    pub is_negated: bool,
}

/// A visible fact about a cluster or the user's actions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    /// This property was violated.
    Violation(Property),
    /// No property was violated.
    Sound,
    /// There is at least one leader.
    ALeader,
    /// There is exactly this number of leaders.
    Leaders(usize),
    /// There has been no leader for some time.
    NoLeader {
        /// Minimum duration.
        lasting: Duration,
        /// Minimum number of running nodes during this time, and the total number of nodes.
        up: Option<(usize, usize)>,
    },
    /// This node is a leader, in this term if one is given.
    Leads(NodeId, Option<Term>),
    /// Some node has reached this term.
    Reached(Term),
    /// Location of an entry with this command.
    Entry(String, EntryPlace),
    /// The node is running, and its commit index is at least this one.
    Commit(LogIndex, NodeId),
    /// Value in a state machine.
    Value {
        /// The key.
        key: String,
        /// The value.
        value: String,
        /// The node with the state machine.
        node: NodeId,
    },
    /// All nodes are running.
    AllUp,
    /// Whether this node is running.
    Is(NodeId, NodeCondition),
    /// Whether the leader of the highest term so far is running.
    LeaderIs(NodeCondition),
    /// The node has a snapshot.
    Snapshot(NodeId),
    /// The configuration has exactly these voters and is not joint.
    Voters(BTreeSet<NodeId>),
    /// The user has issued a command of this kind.
    You(CommandKind),
    /// At least this number of running nodes are candidates in one term.
    Candidates(usize),
    /// This node has reached this term.
    ReachedAt(Term, NodeId),
    /// A node leads a term before this one.
    LeaderBefore(Term),
    /// The fact is true now, and was never true before.
    FirstTime(Box<Fact>),
    /// The fact is true now, or was at some time.
    Earlier(Box<Fact>),
    /// The cluster's clock has reached this time.
    Time(Duration),
}

/// Location of an entry. Entries that only a snapshot covers are not found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryPlace {
    /// A running node knows that the entry is committed.
    Committed,
    /// In this node's log.
    At(NodeId),
    /// In no log.
    Nowhere,
}

impl Fact {
    /// Returns the fact without `earlier` and `for the first time`.
    pub(crate) fn without_tense(&self) -> &Self {
        match self {
            Self::FirstTime(fact) | Self::Earlier(fact) => fact,
            fact => fact,
        }
    }

    /// Returns the servers that the fact names.
    pub(super) fn mentioned_servers(&self) -> Vec<NodeId> {
        match self {
            Self::Leads(id, _)
            | Self::Entry(_, EntryPlace::At(id))
            | Self::Commit(_, id)
            | Self::Value { node: id, .. }
            | Self::Is(id, _)
            | Self::ReachedAt(_, id)
            | Self::Snapshot(id) => vec![*id],
            Self::Voters(voters) => voters.iter().copied().collect(),
            Self::FirstTime(fact) | Self::Earlier(fact) => fact.mentioned_servers(),
            Self::Violation(_)
            | Self::Sound
            | Self::ALeader
            | Self::Leaders(_)
            | Self::NoLeader { .. }
            | Self::Reached(_)
            | Self::Entry(_, EntryPlace::Committed | EntryPlace::Nowhere)
            | Self::AllUp
            | Self::LeaderIs(_)
            | Self::Candidates(_)
            | Self::LeaderBefore(_)
            | Self::Time(_)
            | Self::You(_) => Vec::new(),
        }
    }
}

/// Parses a fact without `not` and without a tense, e.g. `S3 leads term 4` or `x is 4 at S3`.
pub(super) fn parse_fact(text: &str) -> Option<Fact> {
    if let Some(rest) = text.strip_prefix("entry ") {
        return parse_entry_fact(rest);
    }

    // A `=` already indicates a command, so users omit the word `entry`: `x=1 committed`.
    let has_command = text.contains('=') && !is_value_fact(text);
    if has_command && let Some(fact) = parse_entry_fact(text) {
        return Some(fact);
    }

    let parse_term = |number: &str| number.parse().ok().map(Term::new);
    Some(match split_words(text)[..] {
        ["violation", name] => {
            let property = Property::ALL
                .iter()
                .find(|property| is_same_name(property.name(), name))?;
            Fact::Violation(*property)
        }
        ["no", "violation"] => Fact::Sound,
        ["a", "leader"] | ["leader"] | ["leader", "elected"] | ["a", "leader", "is", "elected"] => {
            Fact::ALeader
        }
        [count, "leaders"] | [count @ "1", "leader"] => Fact::Leaders(count.parse().ok()?),
        ["no", "leader", ref qualifiers @ ..] => parse_no_leader_fact(qualifiers)?,
        [id, "leads"] => Fact::Leads(parse_fixed_server(id)?, None),
        [id, "leads", "term", term] => Fact::Leads(parse_fixed_server(id)?, Some(parse_term(term)?)),
        ["term", term] => Fact::Reached(parse_term(term)?),
        ["term", term, "at", id] => Fact::ReachedAt(parse_term(term)?, parse_fixed_server(id)?),
        ["a", "leader", "before", "term", term] => Fact::LeaderBefore(parse_term(term)?),
        [count, "candidates"] => Fact::Candidates(count.parse().ok()?),
        ["time", ref time @ ..] if time.len() <= 2 => Fact::Time(parse_duration(time)?),
        ["all", "are", "up"] => Fact::AllUp,
        ["the", "leader", "is", condition] | ["leader", "is", condition] => {
            Fact::LeaderIs(parse_node_condition(condition)?)
        }
        [id, "is", condition] => Fact::Is(parse_fixed_server(id)?, parse_node_condition(condition)?),
        ["commit", index, "at", id] => {
            Fact::Commit(LogIndex::new(index.parse().ok()?), parse_fixed_server(id)?)
        }
        [key, "is", value, "at", id] => Fact::Value {
            key: key.to_owned(),
            value: value.to_owned(),
            node: parse_fixed_server(id)?,
        },
        ["snapshot", "at", id] => Fact::Snapshot(parse_fixed_server(id)?),
        ["voters", ids] => {
            let ids = ids.split(',').map(parse_node_id);
            Fact::Voters(ids.collect::<Option<_>>()?)
        }
        ["you", command_kind] => Fact::You(command_kind.parse().ok()?),
        _ => return None,
    })
}

pub(super) fn split_words(text: &str) -> Vec<&str> {
    text.split_whitespace().collect()
}

/// Parses `up`, `down` or `frozen`.
fn parse_node_condition(word: &str) -> Option<NodeCondition> {
    [NodeCondition::Up, NodeCondition::Down, NodeCondition::Frozen]
        .into_iter()
        .find(|condition| node_condition_name(*condition) == word)
}

fn node_condition_name(condition: NodeCondition) -> &'static str {
    match condition {
        NodeCondition::Up => "up",
        NodeCondition::Down => "down",
        NodeCondition::Frozen => "frozen",
    }
}

/// Parses the words after `no leader`, e.g. `for 2 s while 3 of 5 are up`. Both the `for` clause
/// and the `while` clause are optional.
fn parse_no_leader_fact(words: &[&str]) -> Option<Fact> {
    let while_position = words.iter().position(|word| *word == "while");
    let (for_clause, while_clause) = words.split_at(while_position.unwrap_or(words.len()));

    let lasting = match for_clause {
        [] => Duration::ZERO,
        ["for", time @ ..] => parse_duration(time)?,
        _ => return None,
    };
    let up = match while_clause {
        [] => None,
        ["while", running, "of", total, "are", "up"] => Some((running.parse().ok()?, total.parse().ok()?)),
        _ => return None,
    };
    Some(Fact::NoLeader { lasting, up })
}

/// Parses the text after `entry`, e.g. `x=1 committed` or `append x a at S2`.
fn parse_entry_fact(text: &str) -> Option<Fact> {
    let (command, place) = if let Some(command) = text.strip_suffix(" committed") {
        (command, EntryPlace::Committed)
    } else if let Some(command) = text.strip_suffix(" nowhere") {
        (command, EntryPlace::Nowhere)
    } else {
        let (command, id) = text.rsplit_once(" at ")?;
        (command, EntryPlace::At(parse_fixed_server(id)?))
    };

    // In `x=1 is committed`, the `is` is not part of the command.
    let command = command.trim();
    let command = command.strip_suffix(" is").unwrap_or(command);
    Some(Fact::Entry(command.trim_end().to_owned(), place))
}

/// True if the text has the form `KEY is VALUE at SERVER`, e.g. `x is a=b at S2`.
fn is_value_fact(text: &str) -> bool {
    matches!(split_words(text)[..], [_, "is", _, "at", _])
}

/// Parses a server, e.g. `S2`, `2` or `node2`. Rejects the number 0, which commands use to mean the
/// leader.
pub(super) fn parse_fixed_server(text: &str) -> Option<NodeId> {
    parse_server_word(text).filter(|id| *id != NodeId::LEADER)
}

/// Parses the words of a duration of up to one day, e.g. `2`, `1.5s` or `500 ms`. Conditions are
/// stored as text, in whole milliseconds.
pub(super) fn parse_duration(words: &[&str]) -> Option<Duration> {
    const DAY_MS: u64 = 86_400_000;

    let duration = parse_time(&words.join(" "), DefaultTimeUnit::Seconds)?;
    (to_whole_millis(duration)? <= DAY_MS).then_some(duration)
}

/// Writes e.g. `no leader for 1500 ms while 3 of 5 are up`.
fn write_no_leader_fact(
    formatter: &mut fmt::Formatter<'_>,
    lasting: Duration,
    running_of_total: Option<(usize, usize)>,
) -> fmt::Result {
    formatter.write_str("no leader")?;

    if !lasting.is_zero() {
        let millis = lasting.as_millis();
        let (count, unit) = match millis % 1_000 {
            0 => (millis / 1_000, "s"),
            _ => (millis, "ms"),
        };
        write!(formatter, " for {count} {unit}")?;
    }
    if let Some((running, total)) = running_of_total {
        write!(formatter, " while {running} of {total} are up")?;
    }
    Ok(())
}

/// Writes the fact in the syntax of conditions, e.g. `S3 leads term 4`.
impl fmt::Display for Fact {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violation(property) => write!(formatter, "violation {}", property.name()),
            Self::Sound => formatter.write_str("no violation"),
            Self::ALeader => formatter.write_str("a leader"),
            Self::Leaders(count) => write!(formatter, "{count} leaders"),
            Self::NoLeader { lasting, up } => write_no_leader_fact(formatter, *lasting, *up),
            Self::Leads(node, None) => write!(formatter, "{node} leads"),
            Self::Leads(node, Some(term)) => write!(formatter, "{node} leads term {term}"),
            Self::Reached(term) => write!(formatter, "term {term}"),
            Self::Entry(command, EntryPlace::Committed) => write!(formatter, "entry {command} committed"),
            Self::Entry(command, EntryPlace::At(node)) => write!(formatter, "entry {command} at {node}"),
            Self::Entry(command, EntryPlace::Nowhere) => write!(formatter, "entry {command} nowhere"),
            Self::Commit(index, node) => write!(formatter, "commit {index} at {node}"),
            Self::Value { key, value, node } => write!(formatter, "{key} is {value} at {node}"),
            Self::Time(time) => write!(formatter, "time {} ms", time.as_millis()),
            Self::AllUp => formatter.write_str("all are up"),
            Self::Is(node, condition) => write!(formatter, "{node} is {}", node_condition_name(*condition)),
            Self::LeaderIs(condition) => {
                write!(formatter, "the leader is {}", node_condition_name(*condition))
            }
            Self::Snapshot(node) => write!(formatter, "snapshot at {node}"),
            Self::Voters(voters) => {
                let numbers: Vec<String> = voters.iter().map(|id| id.number().to_string()).collect();
                write!(formatter, "voters {}", numbers.join(","))
            }
            Self::You(command_kind) => write!(formatter, "you {command_kind}"),
            Self::Candidates(count) => write!(formatter, "{count} candidates"),
            Self::ReachedAt(term, node) => write!(formatter, "term {term} at {node}"),
            Self::LeaderBefore(term) => write!(formatter, "a leader before term {term}"),
            Self::FirstTime(fact) => write!(formatter, "{fact} for the first time"),
            Self::Earlier(fact) => write!(formatter, "{fact} earlier"),
        }
    }
}
