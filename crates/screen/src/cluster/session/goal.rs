//! The point at which time stops: the end of a note, of a slide or of a level's turn.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::language::{WAIT_MAX, awaited_clock_time};
use raft_play_files::lesson::Condition;
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::rehearsal::RunSegment;
use raft_simulator::playground::StepTime as _;

use super::{RewindableCluster, Ticked, TimeRunner};

/// Maximum wall time of [`RewindableCluster::finish_goal`].
const GOAL_LIMIT: Duration = Duration::from_secs(10);

impl RewindableCluster {
    /// Sets a goal: [`tick`](TimeRunner::tick) stops after the first event at which `condition` is met
    /// and `min_duration` has passed. Must be called before the commands that lead to the goal, so
    /// that the current leader is known.
    pub fn aim_at(&mut self, condition: Option<Condition>, min_duration: Duration) {
        let player = CommandPlayer::for_lecture_note(condition, min_duration, &mut self.runner());
        self.goal = Some(player);
    }

    /// Makes [`tick`](TimeRunner::tick) stop when `player` is done.
    pub(crate) fn set_goal(&mut self, player: CommandPlayer) {
        self.goal = Some(player);
    }

    /// Sets the end of a rehearsed run as the goal, and schedules the run's commands.
    pub(crate) fn set_goal_from_run_segment(&mut self, run: &RunSegment) {
        let player =
            CommandPlayer::until_moment(run.until, run.events).with_commands(run.commands.iter().cloned());
        self.goal = Some(player);

        // Execute the commands that are due now.
        let now = self.world.now();
        self.runner().advance_to(now, &|| true);
        self.collect_story_lines();
        self.refresh_derived_state();
    }

    /// Returns the time at which a goal that was just set is given up.
    pub(crate) fn goal_deadline(&self) -> VirtualTime {
        let limit = self.world.now().after(WAIT_MAX);
        limit.max(self.goal_time().unwrap_or_default())
    }

    /// Removes the goal.
    pub fn forget_goal(&mut self) {
        self.goal = None;
    }

    /// Checks the goal. Returns true if it is met, or if no goal is set.
    pub fn is_at_goal(&mut self) -> bool {
        let Some(mut player) = self.goal.take() else {
            return true;
        };
        let is_met = player.recheck_goal(&mut self.runner());
        self.goal = Some(player);
        is_met
    }

    /// Returns true if there is a goal, and an event has met it. Does not check it again.
    pub(super) fn has_reached_goal(&self) -> bool {
        self.goal.as_ref().is_some_and(CommandPlayer::is_done)
    }

    /// Returns the time of the goal while it is in the future. Time stops there, even without an event.
    pub(super) fn goal_time(&self) -> Option<VirtualTime> {
        let goal_time = self.goal.as_ref()?.earliest_goal_time();
        goal_time.filter(|time| *time > self.world.now())
    }

    /// Runs to the goal without drawing frames in between, up to the time `until`. Continues after
    /// violations. Returns false if the goal was not met. If the way there takes too long, the
    /// session [complains](Self::drain_complaints).
    pub fn finish_goal(&mut self, until: VirtualTime) -> bool {
        self.fork_if_undone();
        self.clear_cursor();

        if let Some(player) = self.goal.take() {
            let mut player = player.with_time_limit(until).stopping_at_violations(false);
            let has_time = self.start_wall_time_limit(GOAL_LIMIT);
            let stop_reason = self.runner().run_on_this_thread(|runner| {
                runner.play_while(&mut player, |runner| {
                    runner.session.collect_story_lines();
                    has_time()
                })
            });

            if stop_reason == PlayerStopReason::Interrupted && !player.is_done() {
                self.playback_error = Some(format!(
                    "This step was not played to its end, because that takes longer than the limit of {} s. \
                     Let less time pass in it",
                    GOAL_LIMIT.as_secs()
                ));
            }
            self.goal = Some(player);
        }

        self.collect_story_lines();
        self.refresh_derived_state();
        self.goal.as_ref().is_none_or(CommandPlayer::is_done)
    }
}

impl TimeRunner<'_> {
    /// Runs `tick`. If the current note waits for a time, the tick ends at exactly that time, even
    /// if no event happens then.
    pub(crate) fn run_tick_capped_at_note_time(
        &mut self,
        note_condition: Option<&Condition>,
        tick: impl FnOnce(&mut Self) -> Ticked,
    ) -> Ticked {
        let Some(note_time) = note_condition.and_then(awaited_clock_time) else {
            return tick(self);
        };
        if self.session.goal.is_some() || note_time <= self.session.world.now() {
            return tick(self);
        }

        // A temporary goal stops the tick at the note's time.
        self.session
            .aim_at(None, note_time.since(self.session.world.now()));
        let ticked = tick(self);
        self.session.goal = None;

        // The caller has set no goal, so don't report that one was reached.
        match ticked {
            Ticked::Goal if self.session.world.violation().is_some() => Ticked::Violation,
            Ticked::Goal => Ticked::RunsOn,
            other => other,
        }
    }
}
