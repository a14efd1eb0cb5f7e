//! Finds why a server has not heard from its leader, from what has happened to the heartbeats.

use raft_consensus::RoleName;
use raft_consensus::types::{NodeId, Term};

use super::{CauseContext, ElectionTriggers, ServerElectionTriggers, Silence};
use crate::explain::cause::MissedHeartbeatReason;
use crate::explain::faults::FaultKind;
use crate::explain::memory::traffic::DeliveryProblem;
use crate::playground::{Clock, Command, Settings};

impl ElectionTriggers {
    /// Returns why a server has not heard from any leader, or `None` if the trace shows no reason.
    pub(super) fn explain_missing_heartbeats(
        &self,
        context: CauseContext<'_>,
        id: NodeId,
    ) -> Option<Silence> {
        let server = self.servers.get(&id)?;
        let node = context.memory.node(id);
        let newest_leader = context.memory.elections.newest_win().map(|win| win.candidate);
        let is_newest_leader = newest_leader == Some(id);

        // First, the cases in which no leader sends heartbeats to this server.
        if newest_leader.is_none() && node.term == Term::default() {
            return Some(Silence::new(MissedHeartbeatReason::NoLeaderYet, None));
        }
        if context.memory.is_removed(id) && !is_newest_leader {
            let reason = if node.is_non_voter {
                MissedHeartbeatReason::RemovedUnconfirmed
            } else {
                MissedHeartbeatReason::Removed
            };
            return Some(Silence::new(reason, server.removal));
        }
        if is_newest_leader && let Some(leadership_end) = server.leadership_end {
            let reason = match leadership_end.reason {
                MissedHeartbeatReason::LostDisk(_) => leadership_end.reason,
                _ => MissedHeartbeatReason::WasLeader,
            };
            return Some(Silence::new(reason, leadership_end.line));
        }

        // A follower can have missed the election of the newest leader, so the leader that it
        // follows comes first. A candidate has given up on its old leader.
        let followed_leader = if node.role_name() == RoleName::Follower {
            server.leader
        } else {
            None
        };
        for leader in [followed_leader, newest_leader].into_iter().flatten() {
            if leader != id
                && let Some(silence) = self.explain_silence_of_leader(context, id, server, leader)
            {
                return Some(silence);
            }
        }

        // The last possibility: the server was just thawed, and its timer ran out while frozen.
        let is_thaw = |command: &Command| *command == Command::Thaw(id);
        context.commands.find_command_given_at(context.now, is_thaw)?;
        let freeze = context
            .faults
            .find_active_since(server.last_contact, &FaultKind::Frozen(id))?;
        Some(Silence::new(MissedHeartbeatReason::WasFrozen, freeze.origin))
    }

    /// Returns why server `id`, whose triggers are `server`, has not heard from one specific
    /// leader.
    fn explain_silence_of_leader(
        &self,
        context: CauseContext<'_>,
        id: NodeId,
        server: &ServerElectionTriggers,
        leader: NodeId,
    ) -> Option<Silence> {
        let faults = context.faults;
        let missed_messages = server.find_most_common_delivery_problem(leader);

        // A leader that sends nothing is a reason by itself. Only an earlier cut or delay that
        // still holds up its heartbeats takes precedence.
        if let Some(outage) = self.find_leader_outage(context, leader) {
            if let Some((silence, _)) = missed_messages
                && matches!(
                    silence.reason,
                    MissedHeartbeatReason::Cut(_) | MissedHeartbeatReason::Late(_)
                )
                && silence.line < outage.line
                && faults.active_faults().any(|fault| fault.origin == silence.line)
            {
                return Some(silence);
            }
            return Some(outage);
        }

        // A timer that is shorter than the default heartbeat interval needs no other reason.
        let default_heartbeat = Settings::default().heartbeat;
        let timer_length = context.memory.node(id).expired_timer_length;
        let short_timer = Silence::new(
            MissedHeartbeatReason::Hasty(leader),
            faults.origin_of_short_timer(id),
        );
        if timer_length.is_some_and(|length| length < default_heartbeat) {
            return Some(short_timer);
        }

        // A default timer outlasts two heartbeats. So a single missed message is the reason only
        // if the leader has not been frozen.
        if let Some((silence, count)) = missed_messages
            && count > 1
        {
            return Some(silence);
        }
        if let Some(freeze) = faults.find_active_since(server.last_contact, &FaultKind::Frozen(leader)) {
            return Some(Silence::new(MissedHeartbeatReason::Frozen(leader), freeze.origin));
        }
        let missed_count = missed_messages.map_or(0, |(_, count)| count);
        if let Some(silence) = server.find_drifting_clock(context, id, leader, missed_count) {
            return Some(silence);
        }
        if let Some((silence, _)) = missed_messages {
            return Some(silence);
        }

        // No message was missed, so the timer is too short for the heartbeat interval.
        if timer_length? < 2 * default_heartbeat {
            return Some(short_timer);
        }
        let rare_heartbeats = faults.find_active_since(server.last_contact, &FaultKind::RareHeartbeats)?;
        Some(Silence::new(
            MissedHeartbeatReason::Hasty(leader),
            rare_heartbeats.origin,
        ))
    }

    /// Returns the earliest reason why a leader sends nothing: it has stepped down, stopped or
    /// frozen.
    fn find_leader_outage(&self, context: CauseContext<'_>, leader: NodeId) -> Option<Silence> {
        let crash = context.faults.find_active(&FaultKind::Down(leader));
        let freeze = context.faults.find_active(&FaultKind::Frozen(leader));

        let outages = [
            self.leadership_end(leader),
            crash.map(|fault| Silence::new(MissedHeartbeatReason::Down(leader), fault.origin)),
            freeze.map(|fault| Silence::new(MissedHeartbeatReason::Frozen(leader), fault.origin)),
        ];
        let mut outage = outages.into_iter().flatten().min_by_key(|outage| outage.line)?;

        // The crash is still the cause, but the picture shows a server that runs.
        if outage.reason == MissedHeartbeatReason::Down(leader) && crash.is_none() {
            outage.reason = MissedHeartbeatReason::Restarted(leader);
        }
        Some(outage)
    }
}

impl ServerElectionTriggers {
    /// Returns the drifting clock without which server `id` would have heard its leader in time.
    fn find_drifting_clock(
        &self,
        context: CauseContext<'_>,
        id: NodeId,
        leader: NodeId,
        missed_count: u32,
    ) -> Option<Silence> {
        let defaults = Settings::default();
        let heartbeat = context.memory.heartbeat.unwrap_or(defaults.heartbeat);
        let longest_gap = heartbeat * (missed_count + 1) + defaults.link.latency.max();
        let timer_length = context.memory.node(id).expired_timer_length?;
        let own_clock = Clock {
            drift_ppm: context.memory.clock_drifts.get(&id).copied().unwrap_or(0),
            ..Clock::default()
        };

        // With true clocks, a timer that outlasts the gap between two heartbeats never expires.
        let (reason, clock) = if timer_length > longest_gap {
            (
                MissedHeartbeatReason::SlowClock(leader),
                FaultKind::SlowClock(leader),
            )
        } else if timer_length > own_clock.lasting(longest_gap) {
            (MissedHeartbeatReason::FastClock, FaultKind::FastClock(id))
        } else {
            return None;
        };
        let drift = context.faults.find_active_since(self.last_contact, &clock)?;
        Some(Silence::new(reason, drift.origin))
    }

    /// Returns the problem that has hit the most messages from a leader, and the number of them.
    fn find_most_common_delivery_problem(&self, leader: NodeId) -> Option<(Silence, u32)> {
        let from_leader = self.missed.iter().filter(|((sender, _), _)| *sender == leader);
        let ((_, problem), missed) = from_leader.max_by_key(|(_, missed)| missed.count)?;

        let reason = match problem {
            DeliveryProblem::Cut | DeliveryProblem::Down => MissedHeartbeatReason::Cut(leader),
            DeliveryProblem::Lost => MissedHeartbeatReason::Lost(leader, missed.count),
            DeliveryProblem::Held | DeliveryProblem::Dropped => MissedHeartbeatReason::Intercepted(leader),
            DeliveryProblem::Late => MissedHeartbeatReason::Late(leader),
        };
        Some((Silence::new(reason, missed.origin), missed.count))
    }
}
