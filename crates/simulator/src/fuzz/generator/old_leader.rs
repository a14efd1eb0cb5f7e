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
const MIN_TIMER_DELAY: Duration = Duration::from_micros(100);
/// Duration for which a disconnected leader is observed.
const PROBE_DURATION: Duration = Duration::from_millis(1_500);
/// Duration for which responses to a leader are held. At least one heartbeat is answered in this
/// time.
const HOLD_DURATION: Duration = Duration::from_millis(110);
/// Minimum time between two reads at an old leader.
const BETWEEN_READS: Duration = Duration::from_millis(3);

/// Selects `AppendEntries` responses to one server, which are held as soon as they are sent.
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
    /// End of the attempt.
    until: VirtualTime,
    /// Earliest time of the next read at an old leader.
    next_read: VirtualTime,
    /// Earliest time at which a server that ignored its timeout is made to campaign again.
    next_try: VirtualTime,
}

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Returns true if a message must be held, because it matches `answer_to_hold` or `hold_rule`. The
    /// first message that matches the rule also starts the campaign of the rule's rival.
    pub(super) fn apply_hold_rules(&mut self, from: NodeId, to: NodeId, kind: MessageKind) -> bool {
        if kind == MessageKind::ForwardResponse && self.answer_to_hold == Some((from, to)) {
            self.answer_to_hold = None;
            return true;
        }

        let now = self.world.now();
        let Some(rule) = &mut self.hold_rule else {
            return false;
        };
        let must_hold = kind == MessageKind::AppendEntriesResponse
            && rule.to == to
            && rule.from.is_none_or(|sender| sender == from)
            && now <= rule.until;
        if must_hold && let Some(rival) = rule.rival.take() {
            let at = self.random.within(now, (0, 5));
            // The held response was on its way to the leader.
            let leader = to;
            self.plan_leader_replacement(at, leader, rival);
        }
        must_hold
    }

    pub(super) fn is_watching_old_leader(&self) -> bool {
        self.world.now() < self.probe.until
    }

    /// Disconnects the leader, and lets another server win an election as soon as leader stickiness
    /// allows it.
    pub(super) fn start_rival_leader_scenario(&mut self) {
        let Some(leader) = self.world.leader() else {
            return;
        };
        let up = self.nodes_in(Condition::Up);
        let others = self.nodes_except(leader);
        let running_others: Vec<NodeId> = others.iter().copied().filter(|id| up.contains(id)).collect();
        let Some(rival) = self.random.any_of(&running_others) else {
            return;
        };

        self.probe.until = self.world.now().after(PROBE_DURATION);
        if self.profile.reads_by_lease() {
            self.maybe_drift_clocks_to_lease_limit(leader, &others);
        }

        match self.random.below(6) {
            0 if running_others.len() > 2 => self.depose_and_reinstate(leader),
            // `maybe_isolate_leader_on_transfer` disconnects the leader when the rival campaigns.
            1 | 2 => self.plan_after((0, 20), Command::Transfer(rival)),
            0 | 3.. => {
                if self.random.one_in(2) {
                    // `apply_hold_rules` replaces the leader when the first response is held.
                    self.start_holding_responses(None, leader, Some(rival));
                } else {
                    self.plan_leader_replacement(self.world.now(), leader, rival);
                }
            }
        }
    }

    /// Plans to disconnect a leader, and to let another server campaign.
    fn plan_leader_replacement(&mut self, at: VirtualTime, leader: NodeId, rival: NodeId) {
        let others = self.nodes_except(leader);
        self.plan(
            at,
            PlannedFuzzStep::Give(Command::Partition(vec![vec![leader], others.clone()])),
        );
        if self.random.one_in(4) {
            // Also restart the followers, which then no longer know when they last heard from the leader.
            for id in others {
                self.plan(at, PlannedFuzzStep::Give(Command::Crash(id)));
                self.plan(at, PlannedFuzzStep::Give(Command::Restart(id)));
            }
        }
        self.plan(at, PlannedFuzzStep::Give(Command::FireTimer(rival)));

        let timeout_ms = self.profile.election_ms;
        if self.random.one_in(2) {
            // The leader receives the last responses only now.
            let at = self.random.within(at, (timeout_ms / 4, timeout_ms));
            self.plan(at, PlannedFuzzStep::DeliverHeld(leader));
        }
        let at = self.random.within(at, (2 * timeout_ms, 4 * timeout_ms));
        self.plan(at, PlannedFuzzStep::Give(Command::Heal));
    }

    /// Holds the `AppendEntries` responses to a leader for [`HOLD_DURATION`].
    fn start_holding_responses(&mut self, from: Option<NodeId>, to: NodeId, rival: Option<NodeId>) {
        let until = self.world.now().after(HOLD_DURATION);
        self.hold_rule = Some(MessageHoldRule {
            from,
            to,
            until,
            rival,
        });
    }

    /// Lets the clocks drift apart as far as leases allow for. Can turn leader stickiness off.
    fn maybe_drift_clocks_to_lease_limit(&mut self, leader: NodeId, others: &[NodeId]) {
        if self.random.one_in(2) {
            // The worst case: the leader's lease runs slowly, and the followers' promises run fast.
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
    fn maybe_extend_leader_stickiness(&mut self) {
        let timeout_ms = self.profile.election_ms;
        match self.random.below(6) {
            0 | 1 => self.plan_now(Command::CheckQuorum(Switch::On)),
            2 => self.plan_now(Command::Lease(Switch::On)),
            3 => {
                let extended = Command::ElectionTimeout {
                    min_ms: 4 * timeout_ms,
                    max_ms: 8 * timeout_ms,
                };
                self.plan_now(extended);
                let usual = Command::ElectionTimeout {
                    min_ms: timeout_ms,
                    max_ms: 2 * timeout_ms,
                };
                self.plan_after((10, 100), usual);
            }
            4.. => {}
        }
    }

    /// Lets a leader replicate entries to a single follower, and lose them to another leader. Then
    /// the first one leads again, while that follower knows nothing of the second.
    fn depose_and_reinstate(&mut self, leader: NodeId) {
        let others = self.nodes_except(leader);
        let mut others = self.random.shuffled(others);
        let Some(partner) = others.pop() else {
            return;
        };
        let Some(&rival) = others.last() else {
            return;
        };
        let all = self.all_nodes();
        let all_except = |excluded: &[NodeId]| -> Vec<NodeId> {
            all.iter().copied().filter(|id| !excluded.contains(id)).collect()
        };

        // The leader replicates two entries to its partner only, while the rival campaigns.
        let minority = [leader, partner];
        self.start_holding_responses(Some(partner), leader, None);
        self.give(Command::Partition(vec![minority.to_vec(), all_except(&minority)]));
        for _ in 0..2 {
            let command = M::command(&mut self.random);
            self.give(Command::Propose {
                to: Some(leader),
                command,
            });
        }
        self.plan_after((1, 20), Command::FireTimer(rival));

        // Then the partner is alone, and the leadership goes back to the first leader.
        let alone = [partner];
        let at = self.random.within(self.world.now(), (100, 500));
        self.plan(
            at,
            PlannedFuzzStep::Give(Command::Partition(vec![alone.to_vec(), all_except(&alone)])),
        );
        for delay_ms in [(30, 100), (100, 200), (200, 400)] {
            let at = self.random.within(at, delay_ms);
            self.plan(at, PlannedFuzzStep::Give(Command::Transfer(leader)));
        }
        let at = self.random.within(at, (400, 1_500));
        self.plan(at, PlannedFuzzStep::Give(Command::Heal));
    }

    /// Makes a server campaign again when leader stickiness no longer prevents it.
    pub(super) fn react_to_prevented_election(&mut self, node: NodeId, reason: Quiet) {
        let remaining_nanos = match reason {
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
        let is_old_leader_cut_off = self.is_watching_old_leader() && self.partition.is_some();
        if !is_old_leader_cut_off || now < self.probe.next_try {
            return;
        }

        // If the server's clock runs fast, the stickiness ends earlier. So try 5% early. If that is too
        // early, the next reaction waits for the remaining time. A second try comes just after the end.
        let early_delay = Duration::from_nanos(remaining_nanos - remaining_nanos / 20).max(MIN_TIMER_DELAY);
        let late_try = self
            .random
            .within(now.after(Duration::from_nanos(remaining_nanos)), (5, 15));
        self.probe.next_try = now.after(early_delay);
        for at in [self.probe.next_try, late_try] {
            self.plan(at, PlannedFuzzStep::Give(Command::FireTimer(node)));
        }
    }

    /// Disconnects the old leader when the target of its transfer campaigns.
    pub(super) fn maybe_isolate_leader_on_transfer(&mut self, candidate: NodeId) {
        let Some(old_leader) = self.world.leader().filter(|leader| *leader != candidate) else {
            return;
        };
        if self.is_watching_old_leader() || self.random.one_in(4) {
            self.probe.until = self.world.now().after(PROBE_DURATION);
            let others = self.nodes_except(old_leader);
            self.plan_now(Command::Partition(vec![vec![old_leader], others]));
            self.plan_after((100, 600), Command::Heal);
        }
    }

    /// Sends commands to a new leader if an old one still leads. Sometimes deposes and reinstates the new
    /// leader instead.
    pub(super) fn propose_at_or_depose_new_leader(&mut self, leader: NodeId) {
        if self.profile.has(FuzzActionKind::Rival) && self.nodes.len() > 3 && self.random.one_in(8) {
            // If the leader is reinstated, it can confuse responses of this term with those of its next one.
            return self.depose_and_reinstate(leader);
        }

        let has_old_leader = self.world.leaders().any(|id| id != leader);
        if has_old_leader {
            for delay_ms in [(0, 0), (1, 6), (6, 30)] {
                let command = M::command(&mut self.random);
                self.plan_after(
                    delay_ms,
                    Command::Propose {
                        to: Some(leader),
                        command,
                    },
                );
            }
        }
    }

    /// Reads at an old leader, if there is one. Call it after a command was acknowledged: the read must
    /// see that command.
    pub(super) fn read_at_old_leader(&mut self, answered_by: NodeId) {
        let now = self.world.now();
        if now < self.probe.next_read {
            return;
        }

        let newest_leader = self.world.leader();
        let Some(old_leader) = self
            .world
            .leaders()
            .find(|id| Some(*id) != newest_leader && *id != answered_by)
        else {
            return;
        };

        self.probe.next_read = now.after(BETWEEN_READS);
        if self.profile.reads_by_lease() {
            self.maybe_extend_leader_stickiness();
        }
        for way in [ReadWay::Lease, ReadWay::Index] {
            if self.profile.read_ways.contains(&way) {
                let query = M::question(&mut self.random);
                self.plan_now(Command::Read {
                    at: Some(old_leader),
                    query,
                    way,
                });
            }
        }
        self.plan(now, PlannedFuzzStep::DeliverHeld(old_leader));
    }
}
