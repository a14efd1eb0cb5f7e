//! The only place that decides whether a server can exchange messages with others.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, NodeId};
use raft_consensus::{Rule, RuleSet};

use super::needed::VoterObstacle;
use super::{FaultHistory, FaultKind};
use crate::explain::cause::StoryLineId;

/// The rules that decide which copies and votes count, and how many are enough.
const COUNTING_RULES: [Rule; 6] = [
    Rule::Majority,
    Rule::JointNeedsBothMajorities,
    Rule::LearnersDoNotCount,
    Rule::ConfigurationAtAppend,
    Rule::CommitOwnTermOnly,
    Rule::LeaderCountsFlushedOnly,
];

/// The voters with which a server can exchange messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReachableVoters {
    /// The reachable voters. A running voter reaches itself.
    pub reached: BTreeSet<NodeId>,
    /// The direction in which messages to or from the other voters fail.
    pub direction: LostContactDirection,
    /// True if the reachable voters are a majority of each of the server's voter sets.
    pub is_enough: bool,
    /// The lines of the faults that block the other voters. The decisive one is first. If the
    /// server lacks a majority, these are only the faults that are needed for that.
    pub origins: Vec<StoryLineId>,
}

/// The direction in which a server has lost its contact with some voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LostContactDirection {
    /// Its messages reach none of them.
    Out,
    /// It reaches some of them, but hears none.
    In,
    /// It only reaches some of them, and only hears others.
    Mixed,
}

/// Returns the configuration by which a server with these `members` counts majorities. It differs
/// only if a rule about majorities is off.
pub(crate) fn apply_rules_to_members(
    mut members: Cow<'_, Configuration>,
    rules: RuleSet,
) -> Cow<'_, Configuration> {
    if !rules.keeps(Rule::JointNeedsBothMajorities) {
        members.to_mut().outgoing = None;
    }
    if !rules.keeps(Rule::LearnersDoNotCount) {
        let members = members.to_mut();
        members.voters.append(&mut members.learners);
    }
    members
}

impl FaultHistory {
    /// Returns how many voters are enough, given the rules that are off.
    pub fn threshold(&self) -> Threshold {
        match self.find_active(&FaultKind::RuleOff(Rule::Majority)) {
            Some(_) => Threshold::Half,
            None => Threshold::Majority,
        }
    }

    /// Returns the lines that have broken or restored a rule for counting copies and votes. A rule that
    /// is off from the start has no line.
    pub(crate) fn list_counting_rule_changes(&self) -> impl Iterator<Item = Option<StoryLineId>> {
        let breaks = self.active.iter().map(|fault| (&fault.kind, fault.origin));
        let repairs = self.ended.iter().map(|(fault, line)| (&fault.kind, Some(*line)));
        breaks
            .chain(repairs)
            .filter(|(kind, _)| matches!(kind, FaultKind::RuleOff(rule) if COUNTING_RULES.contains(rule)))
            .map(|(_, line)| line)
    }

    /// True if the voters that satisfy `is_counted` reach the [threshold](Self::threshold) in each voter
    /// set of `members`.
    pub(crate) fn has_majority(&self, members: &Configuration, is_counted: impl Fn(NodeId) -> bool) -> bool {
        members.electorates().all(|voters| {
            let count = voters.iter().filter(|voter| is_counted(**voter)).count();
            count >= self.threshold().count_needed(voters.len())
        })
    }

    /// Returns the kind of obstacle that costs the majority, or `None` if a majority remains.
    ///
    /// Voters are left out in the order of their obstacles' kinds, until no majority is left.
    pub(crate) fn find_decisive_obstacle<K: Copy + Ord>(
        &self,
        members: &Configuration,
        obstacles: &BTreeMap<NodeId, K>,
    ) -> Option<K> {
        let sorted_kinds: BTreeSet<K> = obstacles.values().copied().collect();
        for kind in sorted_kinds {
            let is_remaining = |voter| obstacles.get(&voter).is_none_or(|obstacle| *obstacle > kind);
            if !self.has_majority(members, is_remaining) {
                return Some(kind);
            }
        }
        None
    }

    /// True if a message of `from` can have an effect on `to`: both run, and no fault blocks the
    /// link.
    pub fn can_deliver(&self, from: NodeId, to: NodeId) -> bool {
        self.blocking_faults(from, to).next().is_none()
    }

    /// True if two servers can exchange messages in both directions.
    pub fn are_connected(&self, server: NodeId, peer: NodeId) -> bool {
        self.can_deliver(server, peer) && self.can_deliver(peer, server)
    }

    /// Returns the voters that a server can exchange messages with, and the faults that block the
    /// rest.
    pub fn find_reachable_voters(&self, server: NodeId, members: &Configuration) -> ReachableVoters {
        let voters = members.all_voters().into_iter();
        let (reached, unreached): (BTreeSet<_>, BTreeSet<_>) =
            voters.partition(|voter| self.are_connected(server, *voter));

        let direction = if !unreached.iter().any(|voter| self.can_deliver(server, *voter)) {
            LostContactDirection::Out
        } else if !unreached.iter().any(|voter| self.can_deliver(*voter, server)) {
            LostContactDirection::In
        } else {
            LostContactDirection::Mixed
        };

        let obstacles: BTreeMap<NodeId, Vec<VoterObstacle>> = unreached
            .iter()
            .map(|voter| (*voter, self.find_blocking_obstacles(server, *voter)))
            .collect();
        let mut origins = self.find_faults_needed_to_stall_quorum(members, &obstacles, Duration::ZERO);

        // Put the decisive fault first: the latest one without which the server would have its
        // majority. The faults are latest first, the sort is stable, and `false` sorts first.
        origins.sort_by_cached_key(|origin| {
            let is_reachable_without_fault = |voter| {
                let mut blockers = obstacles.get(&voter).into_iter().flatten();
                blockers.all(|blocker| blocker.origin == Some(*origin))
            };
            !self.has_majority(members, is_reachable_without_fault)
        });

        ReachableVoters {
            is_enough: self.has_majority(members, |voter| reached.contains(&voter)),
            reached,
            direction,
            origins,
        }
    }
}
