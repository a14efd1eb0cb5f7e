//! Looks into the future, as the rehearsal of a script does. The Story and the timeline never see it.
//!
//! Each lookahead restores the whole cluster, so its cost grows with the logs.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::WaitCommand;
use raft_play_files::player::{CommandPlayer, PlayableCluster, PlayerStopReason};
use raft_play_files::rehearsal::{default_effect_duration, run_ahead_to_find_last_change};
use raft_simulator::playground::{ClusterView, Command, CommandError, Rewind as _, StepTime, TimedCommand};

use super::moment_preview::with_scratch_world;
use super::{RewindableCluster, TimeRunner, WaitOutcome};
use crate::cluster::backend::ClusterBackend;

impl RewindableCluster {
    /// Runs `work` on a scratch cluster in the current state. Returns `None` if the state can't be
    /// copied.
    fn with_lookahead_cluster<T>(&mut self, work: impl FnOnce(&mut LookaheadCluster<'_>) -> T) -> Option<T> {
        let checkpoint = self.world.checkpoint()?;
        let commands = self.timeline.commands();
        with_scratch_world(&mut self.world, |world| {
            let is_restored = world.return_to(&checkpoint);
            if !is_restored {
                return None;
            }

            // Nothing reads the events of a lookahead, and those of a few hours would fill the memory.
            world.discard_new_events();
            Some(work(&mut LookaheadCluster { world, commands }))
        })?
    }

    /// Tries a wait in a lookahead. Returns true if it reaches its limit without being met, and
    /// false if it is met or the result is unknown.
    pub(crate) fn would_wait_time_out(&mut self, wait: &WaitCommand) -> bool {
        let mut has_time = self.start_wait_timer();
        let mut player = CommandPlayer::for_wait_command(wait, None, self.commands().len(), self.cluster.now);

        let stop_reason =
            self.with_lookahead_cluster(|cluster| player.play_while(cluster, |_, _| has_time()));
        stop_reason == Some(PlayerStopReason::Limit)
    }

    /// Tries the goal in a lookahead. Returns true if it is not met by its deadline, and false if it is
    /// met or the result is unknown.
    pub(crate) fn would_goal_time_out(&mut self) -> bool {
        // A lookahead does not repeat the commands of the timeline.
        if self.has_recorded_command_ahead() {
            return false;
        }
        let Some(goal) = self.goal.clone() else {
            return false;
        };

        let mut has_time = self.start_wait_timer();
        let mut player = goal
            .with_time_limit(self.goal_deadline())
            .stopping_at_violations(false);
        let stop_reason =
            self.with_lookahead_cluster(|cluster| player.play_while(cluster, |_, _| has_time()));
        stop_reason == Some(PlayerStopReason::Limit)
    }

    /// Returns the time at which a wait would have ended, if it had begun after the first
    /// `line_count` lines of the run. Returns `None` if it would still go on. No command may have
    /// followed those lines.
    pub(crate) fn find_end_of_earlier_wait(
        &mut self,
        line_count: u64,
        wait: &WaitCommand,
        leader: Option<NodeId>,
    ) -> Option<VirtualTime> {
        with_scratch_world(&mut self.world, |world| {
            // Take the scratch world to the moment at which the wait would have begun.
            let last_line_number = line_count.checked_sub(1)?;
            let has_arrived = self
                .timeline
                .replay_world_to_record(world, last_line_number, false);
            if !has_arrived {
                return None;
            }

            // Play the wait from there, but not beyond the present.
            let term_and_leader = leader.and_then(|id| {
                let term = world.snapshot().node(id)?.term;
                Some((term, id))
            });
            let mut player = CommandPlayer::for_wait_command(wait, term_and_leader, 0, world.now())
                .with_time_limit(self.cluster.now);
            let stop_reason = player.play(&mut LookaheadCluster { world, commands: &[] });
            if stop_reason != PlayerStopReason::Goal {
                return None;
            }
            Some(world.now())
        })?
    }
}

impl TimeRunner<'_> {
    /// Lets time run up to the last change that the latest commands cause, exactly as a script
    /// does. See [`run_ahead_to_find_last_change`].
    pub(crate) fn run_until_commands_take_effect(&mut self, awaits_elections: bool) -> WaitOutcome {
        let mut has_time = self.session.start_wait_timer();
        let count_requests = |cluster: &mut LookaheadCluster<'_>| cluster.world.request_counts();
        let play_event = |cluster: &mut LookaheadCluster<'_>| {
            CommandPlayer::for_event_count(1).play(cluster);
            if has_time() {
                Ok(())
            } else {
                Err(WaitOutcome::Stopped)
            }
        };

        // Only the future shows which change is the last one, so look ahead.
        let lookahead = self.session.with_lookahead_cluster(|cluster| {
            run_ahead_to_find_last_change(cluster, awaits_elections, count_requests, play_event)
        });
        let (end_time, events) = match lookahead {
            Some(Ok(end)) => end,
            Some(Err(stopped)) => return stopped,
            // The state can't be copied, so wait for the default duration.
            None => (
                self.session
                    .cluster
                    .now
                    .after(default_effect_duration(&self.session.cluster)),
                0,
            ),
        };

        // Run the session itself to that moment, but not beyond the end of a task.
        let mut player =
            CommandPlayer::until_moment(end_time, events).with_time_limit(self.end.unwrap_or(end_time));
        let mut has_time = self.session.start_wait_timer();
        let stop_reason = self.play_past_secondary_violations(&mut player, |_| has_time());
        self.session.refresh_derived_state();
        if stop_reason == PlayerStopReason::Interrupted {
            WaitOutcome::Stopped
        } else {
            WaitOutcome::Met
        }
    }
}

/// A cluster that runs outside of any timeline.
struct LookaheadCluster<'a> {
    world: &'a mut ClusterBackend,
    /// The commands that have led to its start. A condition such as `you crash` refers to them.
    commands: &'a [TimedCommand],
}

impl StepTime for LookaheadCluster<'_> {
    fn now(&self) -> VirtualTime {
        self.world.now()
    }

    fn carried_out(&self) -> u32 {
        self.world.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.world.next_event_at()
    }

    fn step(&mut self) -> bool {
        self.world.step()
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.world.run_into(time, 0);
    }

    fn is_halted(&self) -> bool {
        self.world.is_halted()
    }

    fn go_on(&mut self) {
        self.world.go_on();
    }
}

impl PlayableCluster for LookaheadCluster<'_> {
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.world.command(command)
    }

    fn snapshot(&mut self) -> ClusterView {
        self.world.snapshot()
    }

    fn executed_commands(&self) -> &[TimedCommand] {
        self.commands
    }

    fn view_without_contents(&mut self) -> ClusterView {
        self.world.view_without_contents()
    }
}
