//! The facts of the first release. Programs match on them, so a new one is a
//! [`ClusterPredicate`](super::predicate::ClusterPredicate).

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_play_syntax::__private::is_same_name;
use raft_simulator::check::Property;
use raft_simulator::playground::Condition as NodeCondition;

use crate::language::command_kind::CommandKind;
use crate::language::{number_of_node, server_number};

/// A fact, or its opposite.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The fact.
    pub fact: Fact,
    /// True if the claim is that the fact is wrong.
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
    /// The user did this.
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
    pub(super) fn plain(&self) -> &Self {
        match self {
            Self::FirstTime(fact) | Self::Earlier(fact) => fact,
            fact => fact,
        }
    }

    /// Returns the servers that it names.
    pub(super) fn servers(&self) -> Vec<NodeId> {
        match self {
            Self::Leads(id, _)
            | Self::Entry(_, EntryPlace::At(id))
            | Self::Commit(_, id)
            | Self::Value { node: id, .. }
            | Self::Is(id, _)
            | Self::ReachedAt(_, id)
            | Self::Snapshot(id) => vec![*id],
            Self::Voters(voters) => voters.iter().copied().collect(),
            Self::FirstTime(fact) | Self::Earlier(fact) => fact.servers(),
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

/// Parses a fact about the present.
pub(super) fn fact(text: &str) -> Option<Fact> {
    if let Some(rest) = text.strip_prefix("entry ") {
        return entry(rest);
    }
    // Only a command has this sign, so people leave out the word `entry`.
    if let Some(entry) = entry(text).filter(|_| text.contains('=') && !is_value(text)) {
        return Some(entry);
    }

    Some(match words_of(text)[..] {
        ["violation", name] => {
            let is_called = |property: &&Property| is_same_name(property.name(), name);
            Fact::Violation(*Property::ALL.iter().find(is_called)?)
        }
        ["no", "violation"] => Fact::Sound,
        ["a", "leader"] | ["leader"] | ["leader", "elected"] | ["a", "leader", "is", "elected"] => {
            Fact::ALeader
        }
        [count, "leaders"] | [count @ "1", "leader"] => Fact::Leaders(count.parse().ok()?),
        ["no", "leader"] => no_leader(Duration::ZERO, None),
        ["no", "leader", "while", up, "of", all, "are", "up"] => {
            no_leader(Duration::ZERO, Some((up.parse().ok()?, all.parse().ok()?)))
        }
        ["no", "leader", "for", count, unit] => no_leader(duration(count, unit)?, None),
        [
            "no",
            "leader",
            "for",
            count,
            unit,
            "while",
            up,
            "of",
            nodes,
            "are",
            "up",
        ] => no_leader(
            duration(count, unit)?,
            Some((up.parse().ok()?, nodes.parse().ok()?)),
        ),
        [id, "leads"] => Fact::Leads(node(id)?, None),
        [id, "leads", "term", term] => Fact::Leads(node(id)?, Some(Term::new(term.parse().ok()?))),
        ["term", term] => Fact::Reached(Term::new(term.parse().ok()?)),
        ["term", term, "at", id] => Fact::ReachedAt(Term::new(term.parse().ok()?), node(id)?),
        ["a", "leader", "before", "term", term] => Fact::LeaderBefore(Term::new(term.parse().ok()?)),
        [count, "candidates"] => Fact::Candidates(count.parse().ok()?),
        ["time", count, unit] => Fact::Time(duration(count, unit)?),
        ["all", "are", "up"] => Fact::AllUp,
        ["the", "leader", "is", condition] | ["leader", "is", condition] => {
            Fact::LeaderIs(node_condition(condition)?)
        }
        [id, "is", condition] => Fact::Is(node(id)?, node_condition(condition)?),
        ["commit", index, "at", id] => Fact::Commit(LogIndex::new(index.parse().ok()?), node(id)?),
        [key, "is", value, "at", id] => Fact::Value {
            key: key.to_owned(),
            value: value.to_owned(),
            node: node(id)?,
        },
        ["snapshot", "at", id] => Fact::Snapshot(node(id)?),
        ["voters", ids] => {
            let ids = ids.split(',').map(number_of_node);
            Fact::Voters(ids.collect::<Option<_>>()?)
        }
        ["you", word] => Fact::You(word.parse().ok()?),
        [] | [..] => return None,
    })
}

/// Splits a text into words. A time after `for` or `time` is two words, also without a space: `2s`.
pub(super) fn words_of(text: &str) -> Vec<&str> {
    let mut words: Vec<&str> = Vec::new();
    for word in text.split_whitespace() {
        let is_time = matches!(words.last(), Some(&("for" | "time")));
        match word.find(char::is_alphabetic) {
            Some(unit @ 1..) if is_time => words.extend([&word[..unit], &word[unit..]]),
            Some(_) | None => words.push(word),
        }
    }
    words
}

fn node_condition(word: &str) -> Option<NodeCondition> {
    [NodeCondition::Up, NodeCondition::Down, NodeCondition::Frozen]
        .into_iter()
        .find(|condition| word_of(*condition) == word)
}

fn word_of(condition: NodeCondition) -> &'static str {
    match condition {
        NodeCondition::Up => "up",
        NodeCondition::Down => "down",
        NodeCondition::Frozen => "frozen",
    }
}

fn no_leader(lasting: Duration, up: Option<(usize, usize)>) -> Fact {
    Fact::NoLeader { lasting, up }
}

/// Parses the text after `entry`. The command can consist of several words.
fn entry(text: &str) -> Option<Fact> {
    let (command, place) = if let Some(command) = text.strip_suffix(" committed") {
        (command, EntryPlace::Committed)
    } else if let Some(command) = text.strip_suffix(" nowhere") {
        (command, EntryPlace::Nowhere)
    } else {
        let (command, id) = text.rsplit_once(" at ")?;
        (command, EntryPlace::At(node(id)?))
    };

    // People say `x=1 is committed`.
    let command = command.trim();
    let command = command.strip_suffix(" is").unwrap_or(command);
    Some(Fact::Entry(command.trim_end().to_owned(), place))
}

/// True for a text such as `x is a=b at S2`, in which the value has a `=`.
fn is_value(text: &str) -> bool {
    matches!(words_of(text)[..], [_, "is", _, "at", _])
}

/// Parses a server. In commands, the number 0 means the leader, so a condition refuses it.
pub(super) fn node(text: &str) -> Option<NodeId> {
    server_number(text).filter(|id| *id != NodeId::LEADER)
}

/// Parses a duration of up to a day.
pub(super) fn duration(count: &str, unit: &str) -> Option<Duration> {
    const DAY_MS: u64 = 86_400_000;
    let count: u64 = count.parse().ok()?;
    let millis = match unit {
        "ms" => count,
        "s" => count.checked_mul(1_000)?,
        _ => return None,
    };
    (millis <= DAY_MS).then_some(Duration::from_millis(millis))
}

impl fmt::Display for Fact {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violation(property) => write!(formatter, "violation {}", property.name()),
            Self::Sound => formatter.write_str("no violation"),
            Self::ALeader => formatter.write_str("a leader"),
            Self::Leaders(count) => write!(formatter, "{count} leaders"),
            Self::NoLeader { lasting, up } => {
                formatter.write_str("no leader")?;
                if !lasting.is_zero() {
                    let millis = lasting.as_millis();
                    let (count, unit) = match millis % 1_000 {
                        0 => (millis / 1_000, "s"),
                        _ => (millis, "ms"),
                    };
                    write!(formatter, " for {count} {unit}")?;
                }
                match up {
                    Some((up, nodes)) => write!(formatter, " while {up} of {nodes} are up"),
                    None => Ok(()),
                }
            }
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
            Self::Is(node, condition) => write!(formatter, "{node} is {}", word_of(*condition)),
            Self::LeaderIs(condition) => write!(formatter, "the leader is {}", word_of(*condition)),
            Self::Snapshot(node) => write!(formatter, "snapshot at {node}"),
            Self::Voters(voters) => {
                let numbers: Vec<String> = voters.iter().map(|id| id.number().to_string()).collect();
                write!(formatter, "voters {}", numbers.join(","))
            }
            Self::You(deed) => write!(formatter, "you {deed}"),
            Self::Candidates(count) => write!(formatter, "{count} candidates"),
            Self::ReachedAt(term, node) => write!(formatter, "term {term} at {node}"),
            Self::LeaderBefore(term) => write!(formatter, "a leader before term {term}"),
            Self::FirstTime(fact) => write!(formatter, "{fact} for the first time"),
            Self::Earlier(fact) => write!(formatter, "{fact} earlier"),
        }
    }
}
