//! Finds why a server has not heard from its leader.

use std::time::Duration;

use super::{Context, Elections, Server};
use crate::explain::cause::Silence;
use crate::explain::faults::{Fault, FaultKind};
use crate::playground::Settings;
use crate::types::{NodeId, Term};

/// A reason with the line that caused it.
type Found = (Silence, Option<u64>);

impl Elections {
    pub(super) fn silence(&self, cx: Context<'_>, own: NodeId) -> Option<Found> {
        let server = self.servers.get(&own)?;
        let newest = self.newest_win().map(|win| win.leader);
        if newest.is_none() && cx.memory.node(own).term == Term::default() {
            return Some((Silence::NoLeaderYet, None));
        }

        // The server can have missed the election of the newest leader.
        let leaders = || {
            [server.leader, newest]
                .into_iter()
                .flatten()
                .filter(|id| *id != own)
        };
        let certain = leaders().find_map(|leader| self.certain_silence(cx, own, server, leader));
        let own_fall = server.fall.filter(|_| newest == Some(own));
        certain
            .or(own_fall.map(|(line, _)| (Silence::WasLeader, line)))
            .or_else(|| leaders().find_map(|leader| likely_silence(cx, own, server, leader)))
    }

    /// Returns a reason for which no heartbeat could arrive.
    fn certain_silence(
        &self,
        cx: Context<'_>,
        own: NodeId,
        server: &Server,
        leader: NodeId,
    ) -> Option<Found> {
        if self.is_removed(cx, own) {
            let silence = if cx.memory.node(own).has_no_vote {
                Silence::RemovedUnconfirmed
            } else {
                Silence::Removed
            };
            return Some((silence, server.removal));
        }

        // The first fault has stopped the heartbeats, even if it is over by now.
        let ended = cx.faults.ended_after(server.heard).map(|(fault, _)| fault);
        let ended = ended.filter(|fault| fault.kind.blocks(leader, own));
        let faults = cx.faults.blocking(leader, own).chain(ended);
        let of_faults = faults.filter_map(|fault| {
            let silence = match fault.kind {
                // A leader that stops has a fall. The timer of a stopped server does not run.
                FaultKind::Down(_) => return None,
                FaultKind::Frozen(id) if id == own => Silence::WasFrozen,
                FaultKind::Frozen(_) => Silence::Frozen(leader),
                _ => Silence::Cut(leader),
            };
            Some((silence, fault.origin))
        });

        let is_down = cx.faults.find(&FaultKind::Down(leader)).is_some();
        let fall = self.servers.get(&leader).and_then(|leader| leader.fall);
        let fall = fall.map(|(line, silence)| (silence, line));
        let fall = fall.or(is_down.then_some((Silence::Down(leader), None)));
        of_faults.chain(fall).min_by_key(|(_, line)| *line)
    }

    /// True if the newest leader does not count a server among the members.
    pub(super) fn is_removed(&self, cx: Context<'_>, id: NodeId) -> bool {
        let leader = self.newest_win().map(|win| cx.memory.node(win.leader));
        let members = leader.and_then(|leader| leader.members.as_ref());
        members.is_some_and(|members| !members.is_member(id))
    }
}

/// Returns a reason for which some heartbeats were lost or late.
fn likely_silence(cx: Context<'_>, own: NodeId, server: &Server, leader: NodeId) -> Option<Found> {
    let ended = || cx.faults.ended_after(server.heard).map(|(fault, _)| fault);
    let find = |is_it: fn(&FaultKind) -> bool| {
        let mut faults = cx.faults.on().rev().chain(ended());
        faults.find(|fault| is_it(&fault.kind) && fault.kind.slows(leader, own))
    };

    let waited = cx.memory.node(own).waited;
    let timer = short_timer(cx, own, waited);
    if let Some(&missed) = server.missed.get(&leader) {
        let loss = find(|kind| matches!(kind, FaultKind::Loss(..)));
        let line = loss.or(timer).and_then(|fault| fault.origin);
        return Some((Silence::Lost(leader, missed), line));
    }
    if let Some(fault) = find(|kind| matches!(kind, FaultKind::Intercepted(..))) {
        return Some((Silence::Intercepted(leader), fault.origin));
    }

    let fault = timer
        .or_else(|| cx.faults.find(&FaultKind::RareHeartbeats))
        .or_else(|| find(|kind| matches!(kind, FaultKind::Latency(..))))
        .or_else(|| cx.faults.slowing(leader, own).next())?;
    Some((Silence::Late(leader), fault.origin))
}

/// Returns the fault that has made a server's timer shorter than any usual one.
pub(super) fn short_timer(cx: Context<'_>, own: NodeId, waited: Option<Duration>) -> Option<&Fault> {
    let is_short = waited? < Settings::default().election_timeout.min();
    let timeouts = cx.faults.find(&FaultKind::Timeouts);
    let fault = timeouts.or_else(|| cx.faults.find(&FaultKind::FastClock(own)));
    fault.filter(|_| is_short)
}
