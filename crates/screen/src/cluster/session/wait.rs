//! `until` and `wait`: time runs as in a lecture, without frames in between.

use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::{WaitCommand, find_awaited_responder};
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::rehearsal::{RehearsalError, explain_unmet_condition};
use raft_simulator::playground::Moment;

use super::{RewindableCluster, TimeRunner};

/// Maximum wall time of one wait.
const WALL_MAX: Duration = Duration::from_secs(10);

/// The end of a wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WaitOutcome {
    /// The wait's time has passed, or its condition is met.
    Met,
    /// A violation has stopped time.
    Violation,
    /// The user has stopped it, or the computer is too slow for the rest.
    Stopped,
    /// The wait has reached its limit. The session is back where it was.
    Unmet(RehearsalError),
    /// The task ends before the condition is met. The session is back where it was.
    UnmetInTask {
        /// The end of the task.
        end: VirtualTime,
        /// The state of the cluster at that end, in a few words.
        instead: String,
    },
}

/// An `until` or `wait` command that has not ended yet.
pub(crate) struct RunningWait<'a> {
    command: &'a WaitCommand,
    start: Moment,
    player: CommandPlayer,
    /// See [`RewindableCluster::start_wait_timer`].
    has_time: Box<dyn FnMut() -> bool + 'a>,
}

impl RewindableCluster {
    /// Starts the wall-time limit of a wait. Returns a function that returns false when the wait
    /// has taken too long, or when the user has stopped it.
    pub(crate) fn start_wait_timer(&self) -> impl FnMut() -> bool + use<> {
        let has_time = self.start_wall_time_limit(WALL_MAX);
        let mut work = self.start_progress_tracker("waiting");
        move || has_time() && work.goes_on(VirtualTime::default())
    }
}

impl TimeRunner<'_> {
    /// Begins an `until` or `wait` command. `leader` is the latest leader, which may be down by now.
    pub(crate) fn begin_wait<'a>(
        &mut self,
        wait: &'a WaitCommand,
        leader: Option<NodeId>,
    ) -> RunningWait<'a> {
        self.session.go_on();
        self.session.fork_if_undone();
        self.session.clear_cursor();
        let start = self.session.timeline.here(&self.session.world);

        let term_and_leader = leader.and_then(|id| Some((self.session.cluster.node(id)?.term, id)));
        let mut player =
            CommandPlayer::for_wait_command(wait, term_and_leader, 0, start.at).stopping_at_violations(true);
        let earliest_limit = [self.end, player.time_limit()].into_iter().flatten().min();
        if let Some(limit) = earliest_limit {
            player = player.with_time_limit(limit);
        }
        RunningWait {
            command: wait,
            start,
            player,
            has_time: Box::new(self.session.start_wait_timer()),
        }
    }

    /// Lets time run until the wait ends, or a violation stops it. Returns `None` if `should_pause`
    /// returns true before that. The next call then goes on from there.
    pub(crate) fn continue_wait(
        &mut self,
        wait: &mut RunningWait<'_>,
        should_pause: impl Fn() -> bool,
    ) -> Option<WaitOutcome> {
        let RunningWait { player, has_time, .. } = wait;
        let stop_reason = self.run_on_this_thread(|runner| {
            runner.play_past_secondary_violations(player, |_| has_time() && !should_pause())
        });

        // A wait for a time after the end of a task is met at that end.
        let mut has_reached_task_end = false;
        if let Some(task_end) = self.end
            && stop_reason == PlayerStopReason::Limit
            && player.earliest_goal_time().is_some_and(|time| time > task_end)
        {
            self.session.timeline.run_until(&mut self.session.world, task_end);
            has_reached_task_end = true;
        }
        self.session.collect_story_lines();
        self.session.refresh_derived_state();

        let condition = match wait.command {
            WaitCommand::Until(condition) => Some(condition),
            WaitCommand::For(_) | WaitCommand::Events(_) => None,
        };
        Some(match stop_reason {
            PlayerStopReason::Violation => WaitOutcome::Violation,
            PlayerStopReason::Interrupted if !player.is_done() && should_pause() && has_time() => {
                return None;
            }
            PlayerStopReason::Interrupted if !player.is_done() => WaitOutcome::Stopped,
            PlayerStopReason::Limit if !has_reached_task_end => {
                let error =
                    explain_unmet_condition(condition, &self.session.cluster, self.session.story.names());

                // Go back, because a minute of heartbeats is of no use to the user.
                self.session.go_to_moment(wait.start);
                match (error, self.end) {
                    (RehearsalError::Unmet { instead }, Some(end)) if player.time_limit() == Some(end) => {
                        WaitOutcome::UnmetInTask { end, instead }
                    }
                    (error, _) => WaitOutcome::Unmet(error),
                }
            }
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Refused(..) => {
                self.session
                    .move_cursor_to_decision_of(condition.and_then(find_awaited_responder));
                WaitOutcome::Met
            }
        })
    }

    /// Runs the player while `should_continue` returns true. If a rule is off, only the first
    /// violation that a client can notice stops it.
    pub(super) fn play_past_secondary_violations(
        &mut self,
        player: &mut CommandPlayer,
        mut should_continue: impl FnMut(&Self) -> bool,
    ) -> PlayerStopReason {
        loop {
            let stop_reason = self.play_while(player, |runner| {
                runner.session.collect_story_lines();
                should_continue(runner)
            });
            if stop_reason != PlayerStopReason::Violation {
                return stop_reason;
            }

            let has_resumed = self.session.resume_after_secondary_violation();
            if !has_resumed {
                return stop_reason;
            }
        }
    }
}
