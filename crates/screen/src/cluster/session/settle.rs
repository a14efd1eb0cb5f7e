//! Lets time run until nothing but heartbeats is going on.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::rehearsal::default_effect_duration;
use raft_simulator::playground::{ClusterView, NodeView, Place, Rewind as _, RoleView, Whereabouts};

use super::{TimeRunner, WaitOutcome};
use crate::cluster::speed::is_routine;

/// Maximum virtual time. A workload never settles, and neither does a minority without a leader.
const SETTLING_MAX: Duration = Duration::from_secs(2);

impl TimeRunner<'_> {
    /// Lets time run until something has happened, and a round of heartbeats has then passed without any
    /// news. Stops early at a violation, and when the current note is over.
    pub(crate) fn run_until_settled(&mut self, follows_command: bool) -> WaitOutcome {
        self.session.go_on();
        self.session.fork_if_undone();
        self.session.clear_cursor();

        let outcome = self.run_heartbeat_rounds_until_idle(follows_command);
        self.session.refresh_derived_state();
        outcome
    }

    /// Runs one heartbeat round at a time, until a round without story lines leaves the cluster
    /// idle. Something must have happened before that round. If `follows_command`, the command
    /// counts.
    fn run_heartbeat_rounds_until_idle(&mut self, follows_command: bool) -> WaitOutcome {
        let start = self.session.cluster.now;
        let deadline = self.clamp_to_end(start.after(SETTLING_MAX));
        let settings = &self.session.cluster.settings;
        let round_duration = settings.heartbeat + 2 * settings.link.latency.max();

        // The first round still gets messages from before the command. With CheckQuorum, a leader can need
        // two timeouts to notice a fault.
        let earliest_idle_round = if settings.protections.check_quorum {
            start.after(2 * default_effect_duration(&self.session.cluster))
        } else {
            start.after(round_duration)
        };

        let mut has_time = self.session.start_wait_timer();
        let mut has_anything_happened = follows_command;
        // Count the rounds independently of the cluster's time. A scene can switch to manual mode,
        // in which time does not reach the end of a round.
        let mut round_start = start;
        while round_start < deadline {
            let round_end = round_start.after(round_duration);
            let previous_line_count = self.session.world.told();

            let mut player =
                CommandPlayer::until_moment(round_end.min(deadline), 0).stopping_at_violations(true);
            match self
                .play_past_secondary_violations(&mut player, |runner| !runner.is_note_over && has_time())
            {
                PlayerStopReason::Violation => return WaitOutcome::Violation,
                PlayerStopReason::Interrupted if self.is_note_over => break,
                PlayerStopReason::Interrupted => return WaitOutcome::Stopped,
                PlayerStopReason::Goal | PlayerStopReason::Limit | PlayerStopReason::Refused(..) => {}
            }

            let has_new_lines = self.session.world.told() > previous_line_count;
            let may_stop = has_anything_happened && round_start >= earliest_idle_round;
            if has_new_lines {
                has_anything_happened = true;
            } else if may_stop && self.is_cluster_idle(round_start, deadline) {
                break;
            }
            round_start = round_end;
        }
        WaitOutcome::Met
    }

    /// True if only routine messages are under way after the round that began at `round_start`, and
    /// no election will begin before `deadline`.
    fn is_cluster_idle(&mut self, round_start: VirtualTime, deadline: VirtualTime) -> bool {
        let has_pending_request = self.session.world.request_counts().waiting() > 0;
        if has_pending_request || self.session.timeline.next_command().is_some() {
            return false;
        }

        let cluster = self.session.world.view_without_contents();
        let has_workload = cluster.settings.load.is_some();
        let has_important_message = cluster
            .messages
            .iter()
            .any(|message| message.whereabouts == Whereabouts::OnTheWire && !is_routine(message, &cluster));
        if has_workload || has_important_message {
            return false;
        }

        let is_busy = |node: &NodeView| {
            let is_saving = !node.writes.is_empty() || node.taking.is_some();
            is_saving || may_start_election_before(node, &cluster, round_start, deadline)
        };
        !cluster.nodes.iter().filter(|node| node.is_up()).any(is_busy)
    }
}

/// True if a voter has heard no leader since `round_start`, and its election timer ends before
/// `deadline`.
fn may_start_election_before(
    node: &NodeView,
    cluster: &ClusterView,
    round_start: VirtualTime,
    deadline: VirtualTime,
) -> bool {
    let is_leader = matches!(node.role, RoleView::Leader { .. });
    if is_leader || cluster.place_in(node.id, node) != Place::Voter {
        return false;
    }
    let Some(timer) = node.timer else {
        return false;
    };

    // A message from the leader restarts the timer, which would then end later than this.
    let was_set_before_round = timer.deadline < round_start.after(timer.duration);
    was_set_before_round && timer.deadline < deadline
}
