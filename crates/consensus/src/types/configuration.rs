//! Cluster configurations and changes to them (§6).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::NodeId;

/// A cluster configuration: voters and learners.
///
/// The genesis configuration is part of the initial state at index 0. Every later configuration is
/// a log entry with the complete member list. It is in force as soon as the entry is appended (§6).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Configuration {
    /// Servers whose votes and copies count towards a majority.
    pub voters: BTreeSet<NodeId>,
    /// Voters of the old configuration, in a joint configuration. Decisions then need a majority of
    /// these voters, too (§6). A voter that becomes a learner is both here and in `learners`.
    pub outgoing: Option<BTreeSet<NodeId>>,
    /// Servers that receive the log but do not count towards a majority (thesis §4.2.1).
    pub learners: BTreeSet<NodeId>,
    /// The highest ID ever assigned. The next server that joins gets the ID after it.
    pub last_id: NodeId,
    /// IDs of the servers that joined, by their tokens. A server that repeats its request gets the
    /// same ID.
    ///
    /// A token is removed when its server is removed or demoted. A leader promotes learners on its
    /// own only if they have a token. So a demoted server stays a learner.
    pub joined: BTreeMap<JoinToken, NodeId>,
}

/// Unique token of a server that asks to join and has no ID yet. The server sends the same token
/// when it retries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize), serde(transparent))]
pub struct JoinToken(u64);

impl JoinToken {
    /// Creates a token from its number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// Returns the number.
    pub const fn number(self) -> u64 {
        self.0
    }
}

/// A requested change of the cluster configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum MembershipChange {
    /// Adds a new server as a learner and assigns an ID to it.
    Join(JoinToken),
    /// Makes a learner a voter. Refused if the learner is down or far behind.
    Promote(NodeId),
    /// Makes a learner a voter, even if it is down or far behind. The cluster can then become
    /// unable to commit.
    ForcePromote(NodeId),
    /// Makes a voter a learner.
    Demote(NodeId),
    /// Removes a voter or learner.
    Remove(NodeId),
    /// Replaces all voters and learners. Refused if a new voter is down or far behind.
    Replace {
        /// Voters of the new configuration.
        voters: BTreeSet<NodeId>,
        /// Learners of the new configuration.
        learners: BTreeSet<NodeId>,
    },
    /// Replaces all voters and learners, even if a new voter is down or far behind. The cluster can
    /// then become unable to commit.
    ForceReplace {
        /// Voters of the new configuration.
        voters: BTreeSet<NodeId>,
        /// Learners of the new configuration.
        learners: BTreeSet<NodeId>,
    },
}

impl MembershipChange {
    /// True if the change is allowed to add voters that are down or far behind.
    pub fn is_forced(&self) -> bool {
        match self {
            Self::ForcePromote(_) | Self::ForceReplace { .. } => true,
            Self::Join(_) | Self::Promote(_) | Self::Demote(_) | Self::Remove(_) | Self::Replace { .. } => {
                false
            }
        }
    }
}

impl fmt::Display for JoinToken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "j{}", self.0)
    }
}

impl Configuration {
    /// Creates a configuration with these voters and no learners.
    pub fn of_voters(voters: impl IntoIterator<Item = NodeId>) -> Self {
        let voters: BTreeSet<NodeId> = voters.into_iter().collect();
        let last_id = voters.last().copied().unwrap_or_default();
        Self {
            voters,
            last_id,
            ..Self::default()
        }
    }

    /// Returns the size of a majority of `voters`. A joint configuration also needs a majority of
    /// `outgoing`.
    pub fn majority(&self) -> usize {
        majority_of(&self.voters)
    }

    /// Returns the voter sets that must each agree to a decision. There is one, or two in a joint
    /// configuration.
    pub fn electorates(&self) -> impl Iterator<Item = &BTreeSet<NodeId>> {
        std::iter::once(&self.voters).chain(&self.outgoing)
    }

    /// True if this is a joint configuration (§6).
    pub fn is_joint(&self) -> bool {
        self.outgoing.is_some()
    }

    /// True if a server is in at least one voter set.
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.electorates().any(|voters| voters.contains(&id))
    }

    /// True if a server is a voter or a learner.
    pub fn is_member(&self, id: NodeId) -> bool {
        self.is_voter(id) || self.learners.contains(&id)
    }

    /// Returns all servers that are in at least one voter set.
    pub fn all_voters(&self) -> BTreeSet<NodeId> {
        self.electorates().flatten().copied().collect()
    }

    /// Returns all voters and learners.
    pub fn members(&self) -> BTreeSet<NodeId> {
        self.electorates()
            .flatten()
            .chain(&self.learners)
            .copied()
            .collect()
    }

    /// Returns all members except `own_id`. A leader replicates its log to them.
    pub fn peers_of(&self, own_id: NodeId) -> impl Iterator<Item = NodeId> + use<> {
        self.members().into_iter().filter(move |&id| id != own_id)
    }

    /// Returns all voters except `own_id`. A candidate asks them for their votes.
    pub fn voters_beside(&self, own_id: NodeId) -> impl Iterator<Item = NodeId> + use<> {
        self.all_voters().into_iter().filter(move |&id| id != own_id)
    }
}

/// Formats voters as `{1 2 3}`, a joint configuration as `{1 2 3}>{2 3 4}`, and learners after a
/// plus sign as `{1 2 3}+4`.
impl fmt::Display for Configuration {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(outgoing) = &self.outgoing {
            write!(formatter, "{{{}}}>", format_ids(outgoing))?;
        }
        write!(formatter, "{{{}}}", format_ids(&self.voters))?;
        if !self.learners.is_empty() {
            write!(formatter, "+{}", format_ids(&self.learners))?;
        }
        Ok(())
    }
}

/// Formats IDs as `1 2 3`.
fn format_ids(ids: &BTreeSet<NodeId>) -> String {
    let numbers: Vec<String> = ids.iter().map(|id| id.number().to_string()).collect();
    numbers.join(" ")
}

/// Returns the size of a majority of a voter set.
pub fn majority_of(voters: &BTreeSet<NodeId>) -> usize {
    voters.len() / 2 + 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_is_more_than_half() {
        let majority = |count| Configuration::of_voters((1..=count).map(NodeId::new)).majority();
        assert_eq!([1, 2, 3, 4, 5].map(majority), [1, 2, 2, 3, 3]);
    }

    #[test]
    fn old_voters_count_in_a_joint_configuration() {
        let ids = |ids: &[u64]| ids.iter().copied().map(NodeId::new).collect::<BTreeSet<_>>();
        let joint = Configuration {
            outgoing: Some(ids(&[1, 2, 3])),
            learners: ids(&[1, 9]),
            ..Configuration::of_voters([3, 4].map(NodeId::new))
        };
        assert_eq!(joint.all_voters(), ids(&[1, 2, 3, 4]));
        assert_eq!(joint.members(), ids(&[1, 2, 3, 4, 9]));
        assert!(
            joint.is_voter(NodeId::new(1)),
            "it keeps its vote until the joint configuration ends"
        );
        assert!(!joint.is_voter(NodeId::new(9)));
        assert_eq!(joint.to_string(), "{1 2 3}>{3 4}+1 9");
    }
}
