//! The one answer to whether a server can exchange messages with others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId, majority_of};

use super::FaultHistory;
use super::needed::{VoterObstacle, needed_faults};
use crate::explain::cause::StoryLineId;

/// The voters with which a server can exchange messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReachableVoters {
    /// These voters. A voter that runs reaches itself.
    pub reached: BTreeSet<NodeId>,
    /// The direction that keeps the others away.
    pub direction: LostContactDirection,
    /// True if they are every majority that the server needs.
    pub is_enough: bool,
    /// The lines of the faults that block the other voters. The decisive one is first. If the server lacks a
    /// majority, these are only the faults that are needed for that.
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

/// True if the voters that count are every majority that a configuration needs.
pub(crate) fn is_majority(members: &Configuration, counts: impl Fn(NodeId) -> bool) -> bool {
    let mut electorates = members.electorates();
    electorates.all(|voters| voters.iter().filter(|id| counts(**id)).count() >= majority_of(voters))
}

/// Returns the kind of obstacle that costs a majority, if the voters with earlier kinds are left out first.
pub(crate) fn decisive<K: Copy + Ord>(members: &Configuration, obstacles: &BTreeMap<NodeId, K>) -> Option<K> {
    let kinds: BTreeSet<K> = obstacles.values().copied().collect();
    let is_decisive = |kind: &K| !is_majority(members, |id| obstacles.get(&id).is_none_or(|own| own > kind));
    kinds.into_iter().find(is_decisive)
}

impl FaultHistory {
    /// True if a message of one server can have an effect on another.
    pub fn carries(&self, from: NodeId, to: NodeId) -> bool {
        self.blocking(from, to).next().is_none()
    }

    /// True if two servers can exchange messages.
    pub fn connects(&self, one: NodeId, other: NodeId) -> bool {
        self.carries(one, other) && self.carries(other, one)
    }

    /// Returns the voters that a server reaches and hears, and the causes for the others.
    pub fn reach(&self, server: NodeId, members: &Configuration) -> ReachableVoters {
        let voters = members.all_voters().into_iter();
        let (reached, others): (BTreeSet<_>, BTreeSet<_>) = voters.partition(|id| self.connects(server, *id));
        let direction = if !others.iter().any(|id| self.carries(server, *id)) {
            LostContactDirection::Out
        } else if !others.iter().any(|id| self.carries(*id, server)) {
            LostContactDirection::In
        } else {
            LostContactDirection::Mixed
        };

        let obstacles: BTreeMap<NodeId, Vec<VoterObstacle>> = others
            .iter()
            .map(|voter| (*voter, self.blocking_obstacles(server, *voter)))
            .collect();
        let mut origins = needed_faults(members, &obstacles, Duration::ZERO);

        // The decisive fault is the latest one without which the server would have its majority.
        origins.sort_by_cached_key(|origin| {
            let is_freed = |voter| {
                let mut blockers = obstacles.get(&voter).into_iter().flatten();
                blockers.all(|blocker| blocker.origin == Some(*origin))
            };
            !is_majority(members, is_freed)
        });

        ReachableVoters {
            is_enough: is_majority(members, |id| reached.contains(&id)),
            reached,
            direction,
            origins,
        }
    }
}
