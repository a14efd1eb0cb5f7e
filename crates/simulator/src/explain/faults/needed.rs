//! Finds the faults that decide why a leader has no majority, without replaying the run.
//!
//! Each fault delays the acknowledgements of some voters, and a blocking fault does so forever. A
//! set of faults is *needed* if it delays too many voters for too long, and stops doing so when any
//! one fault is left out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId};

use super::{FaultHistory, FaultKind, SLOW_MESSAGE, SLOW_SYNC};
use crate::explain::cause::StoryLineId;

/// A part of the round trip of an entry and its acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RoundTripLeg {
    LinkToVoter,
    Disk,
    LinkToLeader,
}

/// The effect of one fault on the acknowledgement of one voter.
#[derive(Clone, Copy, Debug)]
pub(crate) struct VoterObstacle {
    /// The line of the fault. `None` if it has none, such as a fault from before the Story.
    pub(crate) origin: Option<StoryLineId>,
    /// The leg that the fault slows down, and that leg's minimum time. `None` if it blocks the
    /// voter.
    delay: Option<(RoundTripLeg, Duration)>,
}

impl VoterObstacle {
    /// Creates an obstacle that blocks the voter forever.
    pub(crate) const fn new_blocking(origin: Option<StoryLineId>) -> Self {
        Self { origin, delay: None }
    }
}

/// True if the obstacles together delay a voter for longer than `limit`, or block it.
pub(crate) fn is_delayed_beyond<'a>(
    obstacles: impl IntoIterator<Item = &'a VoterObstacle>,
    limit: Duration,
) -> bool {
    // A later setting of a leg replaces an earlier one.
    let mut delay_by_leg = BTreeMap::new();
    for obstacle in obstacles {
        let Some((leg, delay)) = obstacle.delay else {
            return true;
        };
        delay_by_leg.insert(leg, delay);
    }

    let total_delay: Duration = delay_by_leg.into_values().sum();
    total_delay > limit
}

impl FaultHistory {
    /// Returns the lines of the faults that are needed to delay a majority beyond `waited`, latest
    /// first.
    ///
    /// If the obstacles leave a majority, all faults are returned. If several sets would do, earlier
    /// faults are preferred, because the later ones have changed nothing.
    pub(crate) fn find_faults_needed_to_stall_quorum(
        &self,
        members: &Configuration,
        obstacles: &BTreeMap<NodeId, Vec<VoterObstacle>>,
        waited: Duration,
    ) -> Vec<StoryLineId> {
        let all_faults: BTreeSet<StoryLineId> = obstacles
            .values()
            .flatten()
            .filter_map(|obstacle| obstacle.origin)
            .collect();

        // Leave out each fault in turn, latest first. Put it back if a majority is in time without it.
        let mut needed_faults = all_faults.clone();
        for fault in all_faults.into_iter().rev() {
            needed_faults.remove(&fault);

            let is_remaining =
                |obstacle: &&VoterObstacle| obstacle.origin.is_none_or(|line| needed_faults.contains(&line));
            let is_in_time = |voter| {
                let voter_obstacles = obstacles.get(&voter).into_iter().flatten();
                !is_delayed_beyond(voter_obstacles.filter(is_remaining), waited)
            };
            if self.has_majority(members, is_in_time) {
                needed_faults.insert(fault);
            }
        }
        needed_faults.into_iter().rev().collect()
    }

    /// Returns the lines of the needed faults that keep a leader from a majority for the time
    /// `waited`.
    ///
    /// Returns `None` if the active faults let a majority answer within that time.
    pub fn find_faults_stalling_leader(
        &self,
        leader: NodeId,
        members: &Configuration,
        waited: Duration,
    ) -> Option<Vec<StoryLineId>> {
        let mut obstacles = BTreeMap::new();
        for voter in members.all_voters() {
            let mut voter_obstacles = self.find_blocking_obstacles(leader, voter);
            voter_obstacles.extend(self.find_delaying_obstacles(leader, voter));
            obstacles.insert(voter, voter_obstacles);
        }

        let is_in_time = |voter| !is_delayed_beyond(&obstacles[&voter], waited);
        if self.has_majority(members, is_in_time) {
            return None;
        }
        Some(self.find_faults_needed_to_stall_quorum(members, &obstacles, waited))
    }

    /// Returns the faults that block either direction between a leader and a voter.
    pub(crate) fn find_blocking_obstacles(&self, leader: NodeId, voter: NodeId) -> Vec<VoterObstacle> {
        let is_voter_stopped = self.is_down_or_frozen(voter);
        let outbound_faults = self.blocking_faults(leader, voter);
        let inbound_faults = self.blocking_faults(voter, leader);

        let mut obstacles = Vec::new();
        for fault in outbound_faults.chain(inbound_faults) {
            // Behind a cut link alone, the voter would still help to elect another leader. So its
            // stop is the stronger cause.
            let is_single_link_fault = matches!(fault.kind, FaultKind::Cut(..) | FaultKind::Loss(Some(_), _));
            if is_voter_stopped && is_single_link_fault {
                continue;
            }
            obstacles.push(VoterObstacle::new_blocking(fault.origin));
        }
        obstacles
    }

    fn is_down_or_frozen(&self, server: NodeId) -> bool {
        // No other fault blocks a server from itself.
        !self.can_deliver(server, server)
    }

    /// Returns the settings that slow down the round trip to a voter, oldest first.
    ///
    /// A setting that a later fault overrides is included, because it would apply without that
    /// fault.
    pub(crate) fn find_delaying_obstacles(&self, leader: NodeId, voter: NodeId) -> Vec<VoterObstacle> {
        let blockers = self.find_blocking_obstacles(leader, voter);
        let legs = [
            (RoundTripLeg::LinkToVoter, leader, voter),
            (RoundTripLeg::Disk, voter, voter),
            (RoundTripLeg::LinkToLeader, voter, leader),
        ];

        let mut obstacles: Vec<VoterObstacle> = Vec::new();
        for fault in self.active_faults() {
            for (leg, from, to) in legs {
                if !fault.kind.is_setting_for(from, to) {
                    continue;
                }
                let (latency, slow_threshold) = match fault.kind {
                    FaultKind::Latency(_, latency) if from != to => (latency, SLOW_MESSAGE),
                    FaultKind::DiskLatency(_, latency) if leg == RoundTripLeg::Disk => (latency, SLOW_SYNC),
                    _ => continue,
                };

                // A command that makes a link lose all messages also sets its latency.
                let is_slow = latency.max() > slow_threshold;
                let is_set_by_blocker = blockers.iter().any(|blocker| blocker.origin == fault.origin);
                if is_slow || is_set_by_blocker {
                    obstacles.push(VoterObstacle {
                        origin: fault.origin,
                        delay: Some((leg, latency.min())),
                    });
                } else {
                    // A normal latency is a repair, which cancels the earlier delays of this leg.
                    obstacles.retain(|obstacle| obstacle.delay.is_none_or(|(slow_leg, _)| slow_leg != leg));
                }
            }
        }
        obstacles
    }
}
