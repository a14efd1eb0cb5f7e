//! Finds why a server has not heard from its leader, from what has become of the heartbeats.

use raft_consensus::RoleName;
use raft_consensus::types::{NodeId, Term};

use super::{CauseContext, ElectionTriggers, ServerElectionTriggers};
use crate::explain::cause::{MissedHeartbeatReason, StoryLineId};
use crate::explain::faults::{FaultKind, InjectedFault};
use crate::explain::memory::traffic::DeliveryProblem;
use crate::playground::{Command, Settings};

/// A reason with the line that caused it.
type MissedHeartbeatCause = (MissedHeartbeatReason, Option<StoryLineId>);

impl ElectionTriggers {
    pub(super) fn silence(&self, cx: CauseContext<'_>, own: NodeId) -> Option<MissedHeartbeatCause> {
        let (server, node) = (self.servers.get(&own)?, cx.memory.node(own));
        let newest = cx.memory.elections.newest_win().map(|win| win.candidate);
        if newest.is_none() && node.term == Term::default() {
            return Some((MissedHeartbeatReason::NoLeaderYet, None));
        }
        if cx.memory.is_removed(own) && newest != Some(own) {
            let silence = if node.has_no_vote {
                MissedHeartbeatReason::RemovedUnconfirmed
            } else {
                MissedHeartbeatReason::Removed
            };
            return Some((silence, server.removal));
        }
        if newest == Some(own)
            && let Some((line, _)) = server.fall
        {
            return Some((MissedHeartbeatReason::WasLeader, line));
        }

        // A follower can have missed the election of the newest leader. A candidate has given its own one up.
        let followed = if node.role() == RoleName::Follower {
            server.leader
        } else {
            None
        };
        let mut leaders = [followed, newest].into_iter().flatten().filter(|id| *id != own);
        let found = leaders.find_map(|leader| self.silence_of(cx, own, server, leader));
        found.or_else(|| {
            cx.commands
                .just_given(cx.at, |command| *command == Command::Thaw(own))?;
            Some((
                MissedHeartbeatReason::WasFrozen,
                cx.faults.since(server.heard, &FaultKind::Frozen(own))?.origin,
            ))
        })
    }

    fn silence_of(
        &self,
        cx: CauseContext<'_>,
        own: NodeId,
        server: &ServerElectionTriggers,
        leader: NodeId,
    ) -> Option<MissedHeartbeatCause> {
        let of_leader = server.missed.iter().filter(|((id, _), _)| *id == leader);
        let most = of_leader.max_by_key(|(_, (count, _))| *count);
        let missed = most.map(|(&(_, problem), &(count, origin))| {
            let silence = match problem {
                DeliveryProblem::Cut | DeliveryProblem::Down => MissedHeartbeatReason::Cut(leader),
                DeliveryProblem::Lost => MissedHeartbeatReason::Lost(leader, count),
                DeliveryProblem::Held | DeliveryProblem::Dropped => {
                    MissedHeartbeatReason::Intercepted(leader)
                }
                DeliveryProblem::Late => MissedHeartbeatReason::Late(leader),
            };
            (silence, origin)
        });

        // A leader that sends nothing is a reason by itself. Only a cut can have come before that.
        let frozen = |fault: &InjectedFault| (MissedHeartbeatReason::Frozen(leader), fault.origin);
        let fall = self.servers.get(&leader).and_then(|leader| leader.fall);
        let down = cx.faults.find(&FaultKind::Down(leader));
        let ends = [
            fall.map(|(line, silence)| (silence, line)),
            down.map(|fault| (MissedHeartbeatReason::Down(leader), fault.origin)),
            cx.faults.find(&FaultKind::Frozen(leader)).map(frozen),
        ];
        if let Some(end) = ends.into_iter().flatten().min_by_key(|(_, line)| *line) {
            let cut = missed
                .filter(|(silence, line)| *silence == MissedHeartbeatReason::Cut(leader) && *line < end.1);
            return cut.or(Some(end));
        }

        // A usual timer outlasts two heartbeats, so a single delivery problem is the reason only if there is no other.
        let usual = Settings::default();
        let waited = cx.memory.node(own).waited;
        let hasty = (
            MissedHeartbeatReason::Hasty(leader),
            cx.faults.origin_of_short_timer(own),
        );
        if waited.is_some_and(|waited| waited < usual.heartbeat) {
            return Some(hasty);
        }
        if most.is_some_and(|(_, (count, _))| *count > 1) {
            return missed;
        }

        let thawed = cx
            .faults
            .since(server.heard, &FaultKind::Frozen(leader))
            .map(frozen);
        thawed.or(missed).or_else(|| {
            if waited? < 2 * usual.heartbeat {
                return Some(hasty);
            }
            let rare = cx.faults.since(server.heard, &FaultKind::RareHeartbeats)?;
            Some((MissedHeartbeatReason::Hasty(leader), rare.origin))
        })
    }
}
