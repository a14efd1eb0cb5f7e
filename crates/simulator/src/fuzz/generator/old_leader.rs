//! Old leaders: disconnects a leader, lets another one commit entries, and sends requests to the
//! old one.
//!
//! An old leader gives wrong answers only for a moment, after the new leader has committed and
//! before the old one learns of it. So these actions follow events instead of the clock.

use std::time::Duration;

use raft_consensus::types::{MessageKind, NodeId, VirtualTime};
use raft_consensus::{Quiet, ReadWay};

use super::{FuzzCommandGenerator, PlannedFuzzStep};
use crate::fuzz::Workload;
use crate::fuzz::profile::FuzzActionKind;
use crate::playground::{Command, Condition, Switch};

/// Minimum time before a timer is made to expire again.
const SOON: Duration = Duration::from_micros(100);
/// Duration for which a disconnected leader is observed.
const WATCHED: Duration = Duration::from_millis(1_500);
/// Duration for which responses to a leader are held. At least one heartbeat is answered in this
/// time.
const COLLECTED: Duration = Duration::from_millis(110);
/// Minimum time between two reads at an old leader.
const BETWEEN_READS: Duration = Duration::from_millis(3);

/// Messages to one server that are held as soon as they are sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageHoldRule {
    /// Sender of the messages. `None` means all senders.
    from: Option<NodeId>,
    to: NodeId,
    until: VirtualTime,
    /// Server that campaigns against the receiver as soon as the first message is held.
    rival: Option<NodeId>,
}

/// State of the attempt to get wrong answers from an old leader.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct StaleLeaderProbe {
    until: VirtualTime,
    next_read: VirtualTime,
    /// Earliest time at which a server that ignored its timeout is made to campaign again.
    next_try: VirtualTime,
}

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// True if a message must be held: a collected response, or the answer to a forwarded request.
    pub(super) fn is_collected(&mut self, from: NodeId, to: NodeId, kind: MessageKind) -> bool {
        if kind == MessageKind::ForwardResponse && self.answer_to_hold == Some((from, to)) {
            self.answer_to_hold = None;
            return true;
        }
        let now = self.world.now();
        let Some(collecting) = &mut self.collecting else {
            return false;
        };
        let is_one = kind == MessageKind::AppendEntriesResponse
            && collecting.to == to
            && collecting.from.is_none_or(|one| one == from)
            && now <= collecting.until;
        if let Some(rival) = collecting.rival.take_if(|_| is_one) {
            let at = self.random.within(now, (0, 5));
            self.replace_leader(at, to, rival);
        }
        is_one
    }

    pub(super) fn is_watching_old_leader(&self) -> bool {
        self.world.now() < self.attempt.until
    }

    /// Disconnects the leader, and lets another server win an election as soon as leader stickiness
    /// allows it.
    pub(super) fn set_up_rival(&mut self) {
        let Some(leader) = self.world.leader() else {
            return;
        };
        let up = self.nodes_in(Condition::Up);
        let others = self.others(leader);
        let able: Vec<NodeId> = others.iter().copied().filter(|id| up.contains(id)).collect();
        let Some(rival) = self.random.any_of(&able) else {
            return;
        };
        self.attempt.until = self.world.now().after(WATCHED);
        if self.profile.reads_by_lease() {
            self.stretch_leases(leader, &others);
        }
        match self.random.below(6) {
            0 if able.len() > 2 => return self.bring_back(leader),
            1 | 2 => {
                let transfer = Command::Transfer(rival);
                return self.later((0, 20), transfer);
            }
            0 | 3.. => {}
        }
        if self.random.one_in(2) {
            self.collect(None, leader, Some(rival));
        } else {
            self.replace_leader(self.world.now(), leader, rival);
        }
    }

    /// Plans to disconnect a leader, and to let another server campaign.
    fn replace_leader(&mut self, at: VirtualTime, leader: NodeId, rival: NodeId) {
        let others = self.others(leader);
        self.plan(
            at,
            PlannedFuzzStep::Do(Command::Partition(vec![vec![leader], others.clone()])),
        );
        if self.random.one_in(4) {
            for id in others {
                self.plan(at, PlannedFuzzStep::Do(Command::Crash(id)));
                self.plan(at, PlannedFuzzStep::Do(Command::Restart(id)));
            }
        }
        self.plan(at, PlannedFuzzStep::Do(Command::FireTimer(rival)));
        let timeout = self.profile.election_ms;
        if self.random.one_in(2) {
            // The leader receives the last responses only now.
            let at = self.random.within(at, (timeout / 4, timeout));
            self.plan(at, PlannedFuzzStep::Deliver(leader));
        }
        let at = self.random.within(at, (2 * timeout, 4 * timeout));
        self.plan(at, PlannedFuzzStep::Do(Command::Heal));
    }

    fn collect(&mut self, from: Option<NodeId>, to: NodeId, rival: Option<NodeId>) {
        let until = self.world.now().after(COLLECTED);
        self.collecting = Some(MessageHoldRule {
            from,
            to,
            until,
            rival,
        });
    }

    /// Lets the clocks drift apart as far as leases allow for. Can turn leader stickiness off.
    fn stretch_leases(&mut self, leader: NodeId, others: &[NodeId]) {
        if self.random.one_in(2) {
            let bound = i32::try_from(self.profile.drift_ppm).expect("a drift is below a million ppm");
            self.give(Command::Drift {
                node: leader,
                ppm: -bound,
            });
            for &node in others {
                self.give(Command::Drift { node, ppm: bound });
            }
        }
        if self.random.one_in(3) {
            self.give(Command::CheckQuorum(Switch::Off));
        }
    }

    /// Turns leader stickiness on, or extends it. This must not renew an expired lease.
    fn change_stickiness(&mut self) {
        let timeout = self.profile.election_ms;
        match self.random.below(6) {
            0 | 1 => self.now(Command::CheckQuorum(Switch::On)),
            2 => self.now(Command::Lease(Switch::On)),
            3 => {
                let (min_ms, max_ms) = (4 * timeout, 8 * timeout);
                self.now(Command::ElectionTimeout { min_ms, max_ms });
                let (min_ms, max_ms) = (timeout, 2 * timeout);
                self.later((10, 100), Command::ElectionTimeout { min_ms, max_ms });
            }
            4.. => {}
        }
    }

    /// Lets a leader replicate entries to a single follower, and lose them to another leader. Then
    /// the first one leads again, while that follower knows nothing of the second.
    fn bring_back(&mut self, leader: NodeId) {
        let others = self.others(leader);
        let mut others = self.random.shuffled(others);
        let (Some(partner), Some(rival)) = (others.pop(), others.last().copied()) else {
            return;
        };
        let all = self.all_nodes();
        let rest = |apart: &[NodeId]| -> Vec<NodeId> {
            all.iter().copied().filter(|id| !apart.contains(id)).collect()
        };
        let (minority, alone) = ([leader, partner], [partner]);
        self.collect(Some(partner), leader, None);
        self.give(Command::Partition(vec![minority.to_vec(), rest(&minority)]));
        for _ in 0..2 {
            let (to, command) = (Some(leader), M::command(&mut self.random));
            self.give(Command::Propose { to, command });
        }
        self.later((1, 20), Command::FireTimer(rival));
        let at = self.random.within(self.world.now(), (100, 500));
        self.plan(
            at,
            PlannedFuzzStep::Do(Command::Partition(vec![alone.to_vec(), rest(&alone)])),
        );
        for span in [(30, 100), (100, 200), (200, 400)] {
            let at = self.random.within(at, span);
            self.plan(at, PlannedFuzzStep::Do(Command::Transfer(leader)));
        }
        let at = self.random.within(at, (400, 1_500));
        self.plan(at, PlannedFuzzStep::Do(Command::Heal));
    }

    /// Makes a server campaign again when leader stickiness no longer prevents it.
    pub(super) fn react_to_quiet(&mut self, node: NodeId, reason: Quiet) {
        let left = match reason {
            Quiet::HeardLeader {
                ago_nanos,
                promise_nanos,
            }
            | Quiet::Restarted {
                ago_nanos,
                promise_nanos,
            } => promise_nanos.saturating_sub(ago_nanos),
            Quiet::Leads | Quiet::NoVoter | Quiet::NoTermLeft | Quiet::Installing => return,
        };
        let now = self.world.now();
        if !self.is_watching_old_leader() || self.partition.is_none() || now < self.attempt.next_try {
            return;
        }
        // If the server's clock runs fast, the time ends earlier. The next reaction waits for the
        // rest.
        let early = Duration::from_nanos(left - left / 20).max(SOON);
        let late = self.random.within(now.after(Duration::from_nanos(left)), (5, 15));
        self.attempt.next_try = now.after(early);
        for at in [self.attempt.next_try, late] {
            self.plan(at, PlannedFuzzStep::Do(Command::FireTimer(node)));
        }
    }

    /// Disconnects the old leader when the target of its transfer campaigns.
    pub(super) fn react_to_handover(&mut self, candidate: NodeId) {
        let old = self.world.leader().filter(|leader| *leader != candidate);
        if let Some(old) = old.filter(|_| self.is_watching_old_leader() || self.random.one_in(4)) {
            self.attempt.until = self.world.now().after(WATCHED);
            let others = self.others(old);
            self.now(Command::Partition(vec![vec![old], others]));
            self.later((100, 600), Command::Heal);
        }
    }

    /// Gives the new leader commands if there is still an old one.
    pub(super) fn challenge_old_leader(&mut self, leader: NodeId) {
        if self.profile.has(FuzzActionKind::Rival) && self.nodes.len() > 3 && self.random.one_in(8) {
            // In a new term, responses can be confused with those of the next term.
            return self.bring_back(leader);
        }
        if self.old_leader(leader).is_some() {
            for span in [(0, 0), (1, 6), (6, 30)] {
                let (to, command) = (Some(leader), M::command(&mut self.random));
                self.later(span, Command::Propose { to, command });
            }
        }
    }

    fn old_leader(&self, new: NodeId) -> Option<NodeId> {
        self.world.leaders().find(|id| *id != new)
    }

    /// A command was acknowledged, so a read at an old leader must see it.
    pub(super) fn read_at_old_leader(&mut self, answered_by: NodeId) {
        let now = self.world.now();
        if now < self.attempt.next_read {
            return;
        }
        let newest = self.world.leader();
        let Some(old) = self
            .world
            .leaders()
            .find(|id| Some(*id) != newest && *id != answered_by)
        else {
            return;
        };
        self.attempt.next_read = now.after(BETWEEN_READS);
        if self.profile.reads_by_lease() {
            self.change_stickiness();
        }
        for way in [ReadWay::Lease, ReadWay::Index] {
            if self.profile.ways.contains(&way) {
                let (at, query) = (Some(old), M::question(&mut self.random));
                self.now(Command::Read { at, query, way });
            }
        }
        self.plan(now, PlannedFuzzStep::Deliver(old));
    }
}
