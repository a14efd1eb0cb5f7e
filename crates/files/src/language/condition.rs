//! Conditions: the text after `until`, and the goals of tasks and experiments.
//!
//! A condition consists of claims joined by `and`, `or` and `not`. `and` binds more tightly than
//! `or`. All claims refer to the same moment, unless they end with `earlier`.
//! `homework::CONDITIONS` lists the claims.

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

use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_simulator::playground::ClusterView;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::fact::{Claim, EntryPlace, Fact};
pub use self::parse::ConditionError;
pub(crate) use self::parse::WrittenCondition;
use self::parse::to_index_predicate;
use self::predicate::ClusterPredicate;
pub use self::servers::format_condition_with_names;
pub use self::watch::Watch;
pub(crate) use self::watch::{find_latest_leader, has_command_in_log};

/// Facts joined by `and`, `or` and `not`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The condition is met if all claims of an alternative are true.
    alternatives: Vec<Vec<Claim>>,
    /// For each alternative, the additional claims that a [`Fact`] can't express.
    predicate_claims: Vec<Vec<PredicateClaim>>,
    timing: Option<ConditionTiming>,
}

/// How much an event can have changed, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeLevel {
    /// The event only moved a message, or counted a vote or a replicated entry.
    Message,
    /// A server that did not lead has entered a new term.
    Term,
    /// Any fact can have changed.
    Anything,
}

/// A [`ClusterPredicate`] with its tense and an optional `not`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct PredicateClaim {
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
    const fn suffix(self) -> &'static str {
        match self {
            Self::Now => "",
            Self::FirstTime => " for the first time",
            Self::Earlier => " earlier",
        }
    }
}

/// When the claims of a condition must be true. Written after a comma: `logs match, for 2 s`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConditionTiming {
    /// For this duration, without interruption.
    Lasting(Duration),
    /// At the moment when a leader steps down for a term in which only this server has campaigned.
    DeposedBy(NodeId),
}

impl Condition {
    /// Returns all facts in the alternatives.
    pub fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.alternatives
            .iter()
            .flatten()
            .map(|claim| claim.fact.without_tense())
    }

    /// True if the condition names a command or a value, as `entry x=7 committed` and `x is 7 at S2` do.
    pub fn names_value(&self) -> bool {
        self.facts().any(|fact| {
            matches!(fact, Fact::Entry(..) | Fact::Value { .. }) && to_index_predicate(fact).is_none()
        }) || self
            .predicates()
            .any(|predicate| matches!(predicate, ClusterPredicate::EntryEverywhere(_)))
    }

    /// Returns for each alternative the claims that must be true for it to be met. Of the
    /// predicates, only an entry on all servers implies such a claim.
    pub(crate) fn list_necessary_claims(&self) -> Vec<Vec<Claim>> {
        let mut alternatives = self.alternatives.clone();
        for (claims, predicate_claims) in alternatives.iter_mut().zip(&self.predicate_claims) {
            for claim in predicate_claims.iter().filter(|claim| !claim.is_negated) {
                if let ClusterPredicate::EntryEverywhere(command) = &claim.predicate {
                    claims.push(Claim {
                        fact: Fact::Entry(command.clone(), EntryPlace::Committed),
                        is_negated: false,
                    });
                }
            }
        }
        alternatives
    }

    fn predicates(&self) -> impl Iterator<Item = &ClusterPredicate> {
        self.predicate_claims
            .iter()
            .flatten()
            .map(|claim| &claim.predicate)
    }

    /// True if the condition has a claim that a [`Fact`] can't express.
    pub(crate) fn has_predicates(&self) -> bool {
        self.predicates().next().is_some()
    }

    /// Creates the condition that a message from `from` to `to` is in flight: `S1 sends to S2`.
    pub(crate) fn for_message_in_flight(from: NodeId, to: NodeId) -> Self {
        let claim = PredicateClaim {
            predicate: ClusterPredicate::MessageInFlight(from, to),
            tense: ClaimTense::Now,
            is_negated: false,
        };
        Self {
            alternatives: vec![Vec::new()],
            predicate_claims: vec![vec![claim]],
            timing: None,
        }
    }

    /// Returns the lowest level of change that can affect whether the condition is met. After an
    /// event of a lower level, callers can skip the check.
    pub(crate) fn min_relevant_change_level(&self) -> ChangeLevel {
        // `entry 3 committed` can be evaluated as a predicate, too.
        let uses_predicates =
            self.has_predicates() || self.facts().any(|fact| to_index_predicate(fact).is_some());
        // Messages also provide the moments at which a duration is checked.
        let is_timed = |fact: &Fact| matches!(fact, Fact::NoLeader { .. } | Fact::Time(_));
        if uses_predicates || self.timing.is_some() || self.facts().any(is_timed) {
            return ChangeLevel::Message;
        }

        let is_about_terms =
            |fact: &Fact| matches!(fact, Fact::Reached(_) | Fact::ReachedAt(..) | Fact::Candidates(_));
        if self.facts().any(is_about_terms) {
            return ChangeLevel::Term;
        }
        ChangeLevel::Anything
    }

    /// Explains why a part of the condition can't be true in a cluster of any of these sizes.
    ///
    /// Returns e.g. `there is no S4. The servers are S1 to S3`, or `None` if all parts fit.
    pub fn impossible_with(&self, cluster_sizes: &RangeInclusive<u64>) -> Option<String> {
        let max_size = *cluster_sizes.end();
        if let Some(id) = self.mentioned_servers().find(|id| id.number() > max_size) {
            return Some(match max_size {
                1 => format!("there is no {id}. The only server is S1"),
                _ => format!("there is no {id}. The servers are S1 to S{max_size}"),
            });
        }

        // `no leader while 3 of 5 are up` requires a cluster of exactly five servers.
        for fact in self.facts() {
            if let Fact::NoLeader {
                up: Some((_, required_size)),
                ..
            } = fact
                && !cluster_sizes.contains(&(*required_size as u64))
            {
                return Some(format!(
                    "`{fact}`, but the cluster has {} servers",
                    cluster_sizes.start()
                ));
            }
        }
        None
    }

    /// Returns each server that the timing or a claim names.
    fn mentioned_servers(&self) -> impl Iterator<Item = NodeId> {
        let deposer = match self.timing {
            Some(ConditionTiming::DeposedBy(id)) => Some(id),
            Some(ConditionTiming::Lasting(_)) | None => None,
        };
        let fact_servers = self.facts().flat_map(Fact::mentioned_servers);
        let predicate_servers = self.predicates().flat_map(ClusterPredicate::mentioned_servers);
        deposer.into_iter().chain(fact_servers).chain(predicate_servers)
    }

    /// Estimates the virtual time that the condition needs to become true. Only durations and
    /// terms count, so the estimate is zero for a condition without them.
    pub fn expected_time(&self, cluster: &ClusterView) -> Duration {
        let fact_times = self.facts().map(|fact| match fact {
            Fact::NoLeader { lasting, .. } => *lasting,
            Fact::Reached(term) => estimate_time_to_reach_term(*term, cluster),
            _ => Duration::ZERO,
        });
        let longest_fact_time = fact_times.max().unwrap_or_default();

        let required_duration = match self.timing {
            Some(ConditionTiming::Lasting(duration)) => duration,
            Some(ConditionTiming::DeposedBy(_)) | None => Duration::ZERO,
        };
        longest_fact_time.saturating_add(required_duration)
    }
}

/// Allows one maximum election timeout for each term that the cluster has yet to reach.
fn estimate_time_to_reach_term(term: Term, cluster: &ClusterView) -> Duration {
    let highest_term = cluster.nodes.iter().map(|node| node.term.number()).max();
    let missing_terms = term.number().saturating_sub(highest_term.unwrap_or_default());
    let timeout = cluster.longest_election_timeout();
    timeout.saturating_mul(u32::try_from(missing_terms).unwrap_or(u32::MAX))
}

/// Returns the clock time that a condition such as `time 2 s` waits for, or `None` if it has any
/// other claim. There may be no event at that time.
pub fn awaited_clock_time(condition: &Condition) -> Option<VirtualTime> {
    let facts: Vec<&Fact> = condition.facts().collect();
    match facts[..] {
        [Fact::Time(time)] if !condition.has_predicates() => Some(VirtualTime::default().after(*time)),
        _ => None,
    }
}

/// Returns a warning for the author about each claim such as `entry 3 committed`, whose number can
/// be an index or a command.
pub fn describe_ambiguous_claims(condition: &Condition) -> impl Iterator<Item = String> {
    condition.facts().filter_map(|fact| {
        let by_index = to_index_predicate(fact)?;
        Some(format!(
            "The number in `{fact}` can be an index or a command. Write `{by_index}`, or use a command such as x=1"
        ))
    })
}

/// Returns the server whose RPC response a condition waits for, e.g. S2 for `S2 votes for S1`.
pub fn find_awaited_responder(condition: &Condition) -> Option<NodeId> {
    condition.predicates().find_map(ClusterPredicate::responder)
}

/// Formats the claims of one alternative, e.g. `S1 is up and not S2 votes for S1 earlier`.
fn format_alternative(fact_claims: &[Claim], predicate_claims: &[PredicateClaim]) -> String {
    let negation_prefix = |is_negated| if is_negated { "not " } else { "" };

    let mut claim_texts = Vec::new();
    for claim in fact_claims {
        claim_texts.push(format!("{}{}", negation_prefix(claim.is_negated), claim.fact));
    }
    for claim in predicate_claims {
        let prefix = negation_prefix(claim.is_negated);
        let suffix = claim.tense.suffix();
        claim_texts.push(format!("{prefix}{}{suffix}", claim.predicate));
    }
    claim_texts.join(" and ")
}

/// Writes e.g. `S1 is up and S2 leads or logs match, for 2 s`.
impl fmt::Display for Condition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut alternatives = Vec::new();
        for (fact_claims, predicate_claims) in self.alternatives.iter().zip(&self.predicate_claims) {
            alternatives.push(format_alternative(fact_claims, predicate_claims));
        }
        formatter.write_str(&alternatives.join(" or "))?;

        match self.timing {
            None => Ok(()),
            Some(ConditionTiming::Lasting(duration)) if duration.subsec_nanos() == 0 => {
                write!(formatter, ", for {} s", duration.as_secs())
            }
            Some(ConditionTiming::Lasting(duration)) => {
                write!(formatter, ", for {} ms", duration.as_millis())
            }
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
