//! Majorities in simple and joint configurations.

use std::collections::BTreeSet;

use smallvec::SmallVec;

use crate::rule::{Rule, RuleSet};
use crate::types::{Configuration, LogIndex, NodeId};

/// How many voters are enough for an election, a commit or a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Threshold {
    /// More than half of them.
    #[default]
    Majority,
    /// Half of them, rounded up. This is unsafe for an even number of voters.
    Half,
}

impl Threshold {
    /// Returns the threshold of a server that follows these rules.
    pub const fn from_rules(rules: RuleSet) -> Self {
        if rules.keeps(Rule::Majority) {
            Self::Majority
        } else {
            Self::Half
        }
    }

    /// Returns how many of `voter_count` voters are enough. That is at least one.
    pub fn count_needed(self, voter_count: usize) -> usize {
        match self {
            Self::Majority => voter_count / 2 + 1,
            Self::Half => voter_count.div_ceil(2).max(1),
        }
    }
}

/// Result of an election so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Election {
    /// A majority granted its vote.
    Won,
    /// Too many voters refused, so a majority is impossible.
    Lost,
    /// Not decided yet.
    Open,
}

/// Returns the result of an election for the servers that granted and refused their votes.
pub fn election(
    configuration: &Configuration,
    threshold: Threshold,
    granted: &BTreeSet<NodeId>,
    refused: &BTreeSet<NodeId>,
) -> Election {
    // §6: a joint configuration needs both majorities. If one of them is lost, the election is lost.
    configuration
        .electorates()
        .map(|voters| election_result_for_voters(voters, threshold, granted, refused))
        .fold(Election::Won, Election::and)
}

impl Election {
    /// Combines the results of two voter sets that must both agree.
    fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Lost, _) | (_, Self::Lost) => Self::Lost,
            (Self::Open, _) | (_, Self::Open) => Self::Open,
            (Self::Won, Self::Won) => Self::Won,
        }
    }
}

/// Returns the result for one voter set. Without voters the election is never won.
fn election_result_for_voters(
    voters: &BTreeSet<NodeId>,
    threshold: Threshold,
    granted: &BTreeSet<NodeId>,
    refused: &BTreeSet<NodeId>,
) -> Election {
    let count = |votes: &BTreeSet<NodeId>| voters.intersection(votes).count();
    let needed = threshold.count_needed(voters.len());
    if count(granted) >= needed {
        Election::Won
    } else if voters.len() - count(refused) < needed {
        Election::Lost
    } else {
        Election::Open
    }
}

/// Returns the highest index that is replicated to a majority of each voter set. `matched` returns the
/// match index of a voter.
pub fn committed(
    configuration: &Configuration,
    threshold: Threshold,
    matched: impl Fn(NodeId) -> LogIndex,
) -> LogIndex {
    agreed(configuration, threshold, matched)
}

/// Returns the highest value such that a majority of each voter set has at least this value.
pub fn agreed<T: Ord + Copy + Default>(
    configuration: &Configuration,
    threshold: Threshold,
    value: impl Fn(NodeId) -> T,
) -> T {
    let voter_sets = configuration.electorates();
    let reached = voter_sets.map(|voters| highest_value_reached_by_majority(voters, threshold, &value));
    reached.min().unwrap_or_default()
}

/// Returns the highest value such that a majority of the voters has at least this value. Without
/// voters it is the default value.
fn highest_value_reached_by_majority<T: Ord + Copy + Default>(
    voters: &BTreeSet<NodeId>,
    threshold: Threshold,
    value: &impl Fn(NodeId) -> T,
) -> T {
    // Sort in descending order, and take the last value of the first majority: 5 in `[7, 5, 2]`.
    let mut values: SmallVec<[T; 9]> = voters.iter().map(|&id| value(id)).collect();
    values.sort_unstable_by(|left, right| right.cmp(left));
    let needed = threshold.count_needed(voters.len());
    values.get(needed - 1).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn half_differs_from_a_majority_only_for_an_even_number_of_voters() {
        let needed = |threshold: Threshold| [0, 1, 2, 3, 4, 5].map(|count| threshold.count_needed(count));
        assert_eq!(needed(Threshold::Majority), [1, 1, 2, 2, 3, 3]);
        assert_eq!(needed(Threshold::Half), [1, 1, 1, 2, 2, 3]);
    }

    proptest! {
        /// Compares the result with the definition: the largest index that a majority has.
        #[test]
        fn committed_is_the_largest_index_on_a_majority(indices in prop::collection::vec(0_u64..8, 1..8)) {
            let configuration = Configuration::of_voters((1..=indices.len() as u64).map(NodeId::new));
            let matched = |id: NodeId| LogIndex::new(indices[usize::try_from(id.number()).unwrap() - 1]);
            let holders = |index: u64| indices.iter().filter(|&&other| other >= index).count();
            let expected = (0..8).rev().find(|&index| holders(index) * 2 > indices.len()).unwrap();
            prop_assert_eq!(committed(&configuration, Threshold::Majority, matched), LogIndex::new(expected));
        }

        /// The remaining votes can't change the result of a decided election.
        #[test]
        fn a_decided_election_stays_decided(votes in prop::collection::vec(any::<Option<bool>>(), 1..8)) {
            let ids = || (1_u64..).map(NodeId::new);
            let configuration = Configuration::of_voters(ids().take(votes.len()));
            let servers_with = |wanted| ids().zip(&votes).filter(|(_, vote)| **vote == Some(wanted)).map(|(id, _)| id).collect();
            let (granted, refused): (BTreeSet<_>, BTreeSet<_>) = (servers_with(true), servers_with(false));
            let open = votes.len() - granted.len() - refused.len();
            let expected = if granted.len() * 2 > votes.len() {
                Election::Won
            } else if (granted.len() + open) * 2 <= votes.len() {
                Election::Lost
            } else {
                Election::Open
            };
            prop_assert_eq!(election(&configuration, Threshold::Majority, &granted, &refused), expected);
        }
    }

    proptest! {
        /// The result in a joint configuration is the worse one of the results for the two voter
        /// sets.
        #[test]
        fn joint_decisions_need_both_majorities(
            old in prop::collection::btree_set(1_u64..8, 1..6),
            new in prop::collection::btree_set(1_u64..8, 1..6),
            granted in prop::collection::btree_set(1_u64..8, 0..8),
            refused in prop::collection::btree_set(1_u64..8, 0..8),
            indices in prop::collection::vec(0_u64..8, 8),
        ) {
            let ids = |ids: &BTreeSet<u64>| ids.iter().copied().map(NodeId::new).collect::<BTreeSet<_>>();
            let refused: BTreeSet<u64> = refused.difference(&granted).copied().collect();
            let (granted, refused) = (ids(&granted), ids(&refused));
            let [old, new] = [old, new].map(|voters| Configuration::of_voters(ids(&voters)));
            let joint = Configuration { outgoing: Some(old.voters.clone()), ..new.clone() };
            let alone = [&old, &new].map(|one| election(one, Threshold::Majority, &granted, &refused));
            let expected = if alone.contains(&Election::Lost) {
                Election::Lost
            } else if alone.contains(&Election::Open) {
                Election::Open
            } else {
                Election::Won
            };
            prop_assert_eq!(election(&joint, Threshold::Majority, &granted, &refused), expected);
            let matched = |id: NodeId| LogIndex::new(indices[usize::try_from(id.number()).unwrap()]);
            let least = committed(&old, Threshold::Majority, matched).min(committed(&new, Threshold::Majority, matched));
            prop_assert_eq!(committed(&joint, Threshold::Majority, matched), least);
        }
    }

    #[test]
    fn an_election_needs_voters_and_counts_only_them() {
        let outsider = BTreeSet::from([NodeId::new(9)]);
        assert_ne!(
            election(
                &Configuration::default(),
                Threshold::Majority,
                &outsider,
                &BTreeSet::new()
            ),
            Election::Won
        );
        let single = Configuration::of_voters([NodeId::new(1)]);
        assert_eq!(
            election(&single, Threshold::Majority, &outsider, &BTreeSet::new()),
            Election::Open
        );
    }
}
