//! Majorities in simple and joint configurations.

use std::collections::BTreeSet;

use smallvec::SmallVec;

use crate::types::{Configuration, LogIndex, NodeId, majority_of};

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
    granted: &BTreeSet<NodeId>,
    refused: &BTreeSet<NodeId>,
) -> Election {
    // §6: a joint configuration needs both majorities. If one of them is lost, the election is lost.
    configuration
        .electorates()
        .map(|voters| election_result_for_voters(voters, granted, refused))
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
    granted: &BTreeSet<NodeId>,
    refused: &BTreeSet<NodeId>,
) -> Election {
    let count = |votes: &BTreeSet<NodeId>| voters.intersection(votes).count();
    let needed = majority_of(voters);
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
pub fn committed(configuration: &Configuration, matched: impl Fn(NodeId) -> LogIndex) -> LogIndex {
    agreed(configuration, matched)
}

/// Returns the highest value such that a majority of each voter set has at least this value.
pub fn agreed<T: Ord + Copy + Default>(configuration: &Configuration, value: impl Fn(NodeId) -> T) -> T {
    let voter_sets = configuration.electorates();
    let reached = voter_sets.map(|voters| highest_value_reached_by_majority(voters, &value));
    reached.min().unwrap_or_default()
}

/// Returns the highest value such that a majority of the voters has at least this value. Without
/// voters it is the default value.
fn highest_value_reached_by_majority<T: Ord + Copy + Default>(
    voters: &BTreeSet<NodeId>,
    value: &impl Fn(NodeId) -> T,
) -> T {
    // Sort in descending order, and take the last value of the first majority: 5 in `[7, 5, 2]`.
    let mut values: SmallVec<[T; 9]> = voters.iter().map(|&id| value(id)).collect();
    values.sort_unstable_by(|left, right| right.cmp(left));
    values.get(majority_of(voters) - 1).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Compares the result with the definition: the largest index that a majority has.
        #[test]
        fn committed_is_the_largest_index_on_a_majority(indices in prop::collection::vec(0_u64..8, 1..8)) {
            let configuration = Configuration::of_voters((1..=indices.len() as u64).map(NodeId::new));
            let matched = |id: NodeId| LogIndex::new(indices[usize::try_from(id.number()).unwrap() - 1]);
            let holders = |index: u64| indices.iter().filter(|&&other| other >= index).count();
            let expected = (0..8).rev().find(|&index| holders(index) * 2 > indices.len()).unwrap();
            prop_assert_eq!(committed(&configuration, matched), LogIndex::new(expected));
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
            prop_assert_eq!(election(&configuration, &granted, &refused), expected);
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
            let alone = [&old, &new].map(|one| election(one, &granted, &refused));
            let expected = if alone.contains(&Election::Lost) {
                Election::Lost
            } else if alone.contains(&Election::Open) {
                Election::Open
            } else {
                Election::Won
            };
            prop_assert_eq!(election(&joint, &granted, &refused), expected);
            let matched = |id: NodeId| LogIndex::new(indices[usize::try_from(id.number()).unwrap()]);
            let least = committed(&old, matched).min(committed(&new, matched));
            prop_assert_eq!(committed(&joint, matched), least);
        }
    }

    #[test]
    fn an_election_needs_voters_and_counts_only_them() {
        let outsider = BTreeSet::from([NodeId::new(9)]);
        assert_ne!(
            election(&Configuration::default(), &outsider, &BTreeSet::new()),
            Election::Won
        );
        let single = Configuration::of_voters([NodeId::new(1)]);
        assert_eq!(election(&single, &outsider, &BTreeSet::new()), Election::Open);
    }
}
