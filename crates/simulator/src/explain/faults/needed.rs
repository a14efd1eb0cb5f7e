//! Finds the faults that decide why a leader has no majority, without replaying the run.
//!
//! Each fault delays the confirmation of some voters, and a blocking fault does so forever. A set of faults is
//! *needed* if it delays too many voters for too long, and no longer does when one of them is left out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId};

use super::reach::is_majority;
use super::{FaultHistory, FaultKind, SLOW_MESSAGE, SLOW_SYNC};
use crate::explain::cause::StoryLineId;

/// A part of the way of an entry and its confirmation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum WayPart {
    LinkToVoter,
    Disk,
    LinkToLeader,
}

/// The effect of one fault on the confirmation of one voter.
#[derive(Clone, Copy, Debug)]
pub(crate) struct VoterObstacle {
    /// The line of the fault. `None` if it has none, such as a fault from before the Story.
    pub(crate) origin: Option<StoryLineId>,
    /// The part that it slows down, and the least time of that. `None` if it blocks the voter.
    delay: Option<(WayPart, Duration)>,
}

impl VoterObstacle {
    pub(crate) const fn blocking(origin: Option<StoryLineId>) -> Self {
        Self { origin, delay: None }
    }
}

/// True if the obstacles together take longer than `waited`.
pub(crate) fn outlast<'a>(obstacles: impl IntoIterator<Item = &'a VoterObstacle>, waited: Duration) -> bool {
    // A later setting of a part replaces an earlier one.
    let mut delays = BTreeMap::new();
    for obstacle in obstacles {
        let Some((part, delay)) = obstacle.delay else {
            return true;
        };
        delays.insert(part, delay);
    }
    delays.into_values().sum::<Duration>() > waited
}

/// Returns the needed faults, the latest first. If the obstacles leave a majority, all faults are returned.
///
/// If several sets would do, earlier faults are preferred, because the later ones have changed nothing.
pub(crate) fn needed_faults(
    members: &Configuration,
    obstacles: &BTreeMap<NodeId, Vec<VoterObstacle>>,
    waited: Duration,
) -> Vec<StoryLineId> {
    let all: BTreeSet<StoryLineId> = obstacles
        .values()
        .flatten()
        .filter_map(|obstacle| obstacle.origin)
        .collect();

    let mut needed = all.clone();
    for fault in all.into_iter().rev() {
        needed.remove(&fault);

        let is_on = |obstacle: &&VoterObstacle| obstacle.origin.is_none_or(|line| needed.contains(&line));
        let is_in_time = |voter| !outlast(obstacles.get(&voter).into_iter().flatten().filter(is_on), waited);
        if is_majority(members, is_in_time) {
            needed.insert(fault);
        }
    }
    needed.into_iter().rev().collect()
}

impl FaultHistory {
    /// Returns the needed faults, if those that are on keep a leader from a majority for the time `waited`.
    pub fn needed_to_stall(
        &self,
        leader: NodeId,
        members: &Configuration,
        waited: Duration,
    ) -> Option<Vec<StoryLineId>> {
        let mut obstacles = BTreeMap::new();
        for voter in members.all_voters() {
            let mut of_voter = self.blocking_obstacles(leader, voter);
            of_voter.extend(self.delaying_obstacles(leader, voter));
            obstacles.insert(voter, of_voter);
        }

        let is_stalled = !is_majority(members, |voter| !outlast(&obstacles[&voter], waited));
        is_stalled.then(|| needed_faults(members, &obstacles, waited))
    }

    /// Returns the faults that block either direction between a leader and a voter.
    pub(crate) fn blocking_obstacles(&self, leader: NodeId, voter: NodeId) -> Vec<VoterObstacle> {
        // With only a cut link, a stopped voter would still help to elect another leader. So its stop is
        // the stronger cause.
        let is_stopped = self.has_stopped(voter);
        let is_of_one_link =
            |kind: &FaultKind| matches!(kind, FaultKind::Cut(..) | FaultKind::Loss(Some(_), _));

        let faults = self.blocking(leader, voter).chain(self.blocking(voter, leader));
        faults
            .filter(|fault| !(is_stopped && is_of_one_link(&fault.kind)))
            .map(|fault| VoterObstacle::blocking(fault.origin))
            .collect()
    }

    fn has_stopped(&self, server: NodeId) -> bool {
        !self.carries(server, server)
    }

    /// Returns the settings that slow down the way to a voter and back. A replaced setting is included, because
    /// it would apply without the fault that has replaced it.
    pub(crate) fn delaying_obstacles(&self, leader: NodeId, voter: NodeId) -> Vec<VoterObstacle> {
        let blocking = self.blocking_obstacles(leader, voter);

        let mut obstacles: Vec<VoterObstacle> = Vec::new();
        for fault in self.on() {
            for (part, from, to) in [
                (WayPart::LinkToVoter, leader, voter),
                (WayPart::Disk, voter, voter),
                (WayPart::LinkToLeader, voter, leader),
            ] {
                let (span, usual_max) = match fault.kind {
                    _ if !fault.kind.sets(from, to) => continue,
                    FaultKind::Latency(_, span) if from != to => (span, SLOW_MESSAGE),
                    FaultKind::DiskLatency(_, span) if part == WayPart::Disk => (span, SLOW_SYNC),
                    _ => continue,
                };

                // A command that makes a link lose all messages also sets its latency.
                let is_fault =
                    span.max() > usual_max || blocking.iter().any(|obstacle| obstacle.origin == fault.origin);
                if is_fault {
                    obstacles.push(VoterObstacle {
                        origin: fault.origin,
                        delay: Some((part, span.min())),
                    });
                } else {
                    obstacles.retain(|obstacle| obstacle.delay.is_none_or(|(slowed, _)| slowed != part));
                }
            }
        }
        obstacles
    }
}
