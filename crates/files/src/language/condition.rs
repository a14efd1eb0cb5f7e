//! Conditions: the text after `until`, and the goals of tasks and experiments.
//!
//! A condition is a claim, or claims joined by `and`, `or` and `not`. `and` comes before `or`. All claims are
//! about the same moment, unless they end with `earlier`. `homework::CONDITIONS` lists them.

mod fact;
mod parse;
mod predicate;
mod servers;
#[cfg(test)]
mod tests;
mod watch;

use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::ClusterView;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::fact::{Claim, EntryPlace, Fact};
pub use self::parse::ConditionError;
pub(crate) use self::parse::WrittenCondition;
use self::parse::index_in;
use self::predicate::ClusterPredicate;
pub use self::servers::condition_with_names;
pub use self::watch::Watch;
pub(crate) use self::watch::{has_entry, latest_leader};

/// Facts joined by `and`, `or` and `not`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The condition is met if all claims of an alternative are true.
    alternatives: Vec<Vec<Claim>>,
    /// The further claims of each alternative, which a [`Fact`] can't express.
    signs: Vec<Vec<ConditionClaim>>,
    timing: Option<ConditionTiming>,
}

/// How much an event can have changed, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeLevel {
    /// It has only moved a message, or counted a vote or a copy.
    Message,
    /// A server that did not lead has entered a new term.
    Term,
    /// Any fact can have changed.
    Anything,
}

/// A sign, or its opposite.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ConditionClaim {
    predicate: ClusterPredicate,
    tense: ClaimTense,
    is_negated: bool,
}

/// The moments that a claim is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClaimTense {
    Now,
    /// Now, and never before.
    FirstTime,
    /// Now, or at some time before.
    Earlier,
}

impl ClaimTense {
    /// Returns the words that follow the claim.
    const fn ending(self) -> &'static str {
        match self {
            Self::Now => "",
            Self::FirstTime => " for the first time",
            Self::Earlier => " earlier",
        }
    }
}

/// When the claims of a condition must be true. It follows them after a comma.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConditionTiming {
    /// For this time, without a break.
    Lasting(Duration),
    /// At the moment when a leader steps down for a term in which only this server has campaigned.
    DeposedBy(NodeId),
}

impl Condition {
    /// Returns the alternatives. The condition is met if all claims of one of them are true.
    ///
    /// Claims that a [`Fact`] can't express, such as `logs match`, are left out. A [`Watch`] checks all.
    pub fn alternatives(&self) -> &[Vec<Claim>] {
        &self.alternatives
    }

    /// Returns all facts in the [alternatives](Self::alternatives).
    pub fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.alternatives.iter().flatten().map(|claim| claim.fact.plain())
    }

    fn predicates(&self) -> impl Iterator<Item = &ClusterPredicate> {
        self.signs.iter().flatten().map(|claim| &claim.predicate)
    }

    /// True if it has a claim that a [`Fact`] can't express.
    pub(crate) fn has_signs(&self) -> bool {
        self.predicates().next().is_some()
    }

    /// Returns the condition that a message is on its way on this link.
    pub(crate) fn message(from: NodeId, to: NodeId) -> Self {
        let claim = ConditionClaim {
            predicate: ClusterPredicate::Message(from, to),
            tense: ClaimTense::Now,
            is_negated: false,
        };
        Self {
            alternatives: vec![Vec::new()],
            signs: vec![vec![claim]],
            timing: None,
        }
    }

    /// Returns the smallest news that can make it true or false.
    pub(crate) fn least_news(&self) -> ChangeLevel {
        // Messages also mark the moments at which a duration is checked.
        let is_timed = |fact: &Fact| matches!(fact, Fact::NoLeader { .. } | Fact::Time(_));
        let has_sign = self.has_signs() || self.facts().any(|fact| index_in(fact).is_some());
        let is_about_terms =
            |fact: &Fact| matches!(fact, Fact::Reached(_) | Fact::ReachedAt(..) | Fact::Candidates(_));

        if has_sign || self.timing.is_some() || self.facts().any(is_timed) {
            ChangeLevel::Message
        } else if self.facts().any(is_about_terms) {
            ChangeLevel::Term
        } else {
            ChangeLevel::Anything
        }
    }

    /// Describes a part that can't be true, because a server does not exist. `nodes` are the possible
    /// sizes of the cluster.
    pub fn impossible_with(&self, nodes: &RangeInclusive<u64>) -> Option<String> {
        let deposer = match self.timing {
            Some(ConditionTiming::DeposedBy(id)) => Some(id),
            Some(ConditionTiming::Lasting(_)) | None => None,
        };
        let mut named = deposer
            .into_iter()
            .chain(self.facts().flat_map(Fact::servers))
            .chain(self.predicates().flat_map(ClusterPredicate::servers));
        if let Some(id) = named.find(|id| id.number() > *nodes.end()) {
            return Some(match nodes.end() {
                1 => format!("there is no {id}. The only server is S1"),
                last => format!("there is no {id}. The servers are S1 to S{last}"),
            });
        }

        let has_other_size = |fact: &&Fact| match fact {
            Fact::NoLeader {
                up: Some((_, of)), ..
            } => !nodes.contains(&(*of as u64)),
            _ => false,
        };
        let fact = self.facts().find(has_other_size)?;
        Some(format!("`{fact}`, but the cluster has {} servers", nodes.start()))
    }

    /// Returns the virtual time that the condition needs to become true, if it contains a duration
    /// or a term. Only an estimate.
    pub fn expected_time(&self, cluster: &ClusterView) -> Duration {
        let time_of = |fact: &Fact| match fact {
            Fact::NoLeader { lasting, .. } => *lasting,
            Fact::Reached(term) => {
                let terms = cluster.nodes.iter().map(|node| node.term.number());
                let missing = term.number().saturating_sub(terms.max().unwrap_or_default());
                let timeout = cluster.settings.election_timeout.max();
                timeout.saturating_mul(u32::try_from(missing).unwrap_or(u32::MAX))
            }
            _ => Duration::ZERO,
        };
        let lasting = match self.timing {
            Some(ConditionTiming::Lasting(time)) => time,
            Some(ConditionTiming::DeposedBy(_)) | None => Duration::ZERO,
        };
        self.facts()
            .map(time_of)
            .max()
            .unwrap_or_default()
            .saturating_add(lasting)
    }
}

/// Returns the time of a condition that only waits for it. No event need happen at that time.
pub fn time_of(condition: &Condition) -> Option<VirtualTime> {
    match condition.facts().collect::<Vec<_>>()[..] {
        [Fact::Time(time)] if !condition.has_signs() => Some(VirtualTime::default().after(*time)),
        _ => None,
    }
}

/// Returns a remark for the author on each claim that has two meanings.
pub fn ambiguities_in(condition: &Condition) -> impl Iterator<Item = String> {
    condition.facts().filter_map(|fact| {
        let by_index = index_in(fact)?;
        Some(format!(
            "The number in `{fact}` can be an index or a command. Write `{by_index}`, or use a command such as x=1"
        ))
    })
}

/// Returns the server for whose answer to a request a condition waits.
pub fn decider_of(condition: &Condition) -> Option<NodeId> {
    condition.predicates().find_map(ClusterPredicate::decider)
}

impl fmt::Display for Condition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let not = |is_negated| if is_negated { "not " } else { "" };
        let alternatives = self.alternatives.iter().zip(&self.signs).map(|(facts, signs)| {
            let facts = facts
                .iter()
                .map(|claim| format!("{}{}", not(claim.is_negated), claim.fact));
            let signs = signs.iter().map(|claim| {
                format!(
                    "{}{}{}",
                    not(claim.is_negated),
                    claim.predicate,
                    claim.tense.ending()
                )
            });
            facts.chain(signs).collect::<Vec<_>>().join(" and ")
        });
        formatter.write_str(&alternatives.collect::<Vec<_>>().join(" or "))?;

        match self.timing {
            None => Ok(()),
            Some(ConditionTiming::Lasting(time)) if time.subsec_nanos() == 0 => {
                write!(formatter, ", for {} s", time.as_secs())
            }
            Some(ConditionTiming::Lasting(time)) => write!(formatter, ", for {} ms", time.as_millis()),
            Some(ConditionTiming::DeposedBy(id)) => write!(formatter, ", when {id} deposes the leader"),
        }
    }
}

impl Serialize for Condition {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Condition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}
