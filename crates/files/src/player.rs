//! The loop that executes timed commands and advances a cluster until it reaches a goal.
//!
//! The screen, lectures, `run`, grading, experiments, counterexamples, levels and the lab all use
//! this loop, so a condition stops at the same event everywhere. Callers differ only in their
//! options, and in how they handle a [`PlayerStopReason`].
//!
//! Several events can happen at the same virtual time. A *moment* is therefore a time together with
//! the number of events that were already executed at that time.

mod goal;
mod schedule;
mod simulation;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::Duration;

use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_simulator::playground::{CommandError, TimedCommand};

use self::goal::PlaybackGoal;
pub use self::schedule::CommandSchedule;
pub use self::simulation::PlayableCluster;
use crate::language::condition::{Condition, Watch};
use crate::language::{WAIT_MAX, WaitCommand};

/// The event count of the moment that follows all events at its time.
const ALL_EVENTS: u32 = u32::MAX;

/// Executes a queue of timed commands, and then runs the cluster until it reaches a goal. Playback
/// can be interrupted after each step.
#[derive(Clone, Debug)]
pub struct CommandPlayer {
    pending_commands: VecDeque<TimedCommand>,
    goal: PlaybackGoal,
    /// No event or command is executed after this time.
    time_limit: Option<VirtualTime>,
    stops_at_violations: bool,
}

/// A step that the player has just taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlayerStep<'a> {
    /// The cluster has executed an event.
    Event,
    /// The cluster has accepted this command.
    Command(&'a TimedCommand),
}

/// Why [`CommandPlayer::play`] returned. The next call resumes from there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlayerStopReason {
    /// All commands were executed, and the goal is reached.
    Goal,
    /// Nothing more can happen within the time limit. The clock stays at the last step.
    Limit,
    /// The caller's callback returned false.
    Interrupted,
    /// A guarantee is violated. See [`CommandPlayer::stopping_at_violations`].
    Violation,
    /// The cluster has refused this command, which has no effect.
    Refused(TimedCommand, CommandError),
}

/// The player's next action.
enum NextPlayerStep {
    ExecuteEvent,
    ExecuteCommand,
    /// Advance the clock to this time. No event comes before it.
    AdvanceTime(VirtualTime),
}

impl CommandPlayer {
    const fn new(goal: PlaybackGoal) -> Self {
        Self {
            pending_commands: VecDeque::new(),
            goal,
            time_limit: None,
            stops_at_violations: false,
        }
    }

    /// Creates a player that executes all events before `time` and the first `event_count` events
    /// at `time`, and leaves the clock at `time`.
    pub const fn until_moment(time: VirtualTime, event_count: u32) -> Self {
        Self::new(PlaybackGoal::Moment { time, event_count })
    }

    /// Creates a player that executes all events up to and including `time`, and leaves the clock
    /// at `time`.
    pub const fn through_time(time: VirtualTime) -> Self {
        Self::until_moment(time, ALL_EVENTS)
    }

    /// Creates a player that executes `count` events.
    pub const fn for_event_count(count: u64) -> Self {
        Self::new(PlaybackGoal::Events { remaining: count })
    }

    /// Creates a player that runs until the caller or the time limit stops it.
    pub const fn endless() -> Self {
        Self::for_event_count(u64::MAX)
    }

    /// Creates a player that stops at the first event that meets `condition`. It gives up after
    /// [`WAIT_MAX`].
    ///
    /// `latest_leader` is the most recent leader, which may be down. A claim about the user, such
    /// as `you crash`, ignores the cluster's first `ignored_commands` commands.
    pub fn until_condition(
        condition: Condition,
        latest_leader: Option<(Term, NodeId)>,
        ignored_commands: usize,
        now: VirtualTime,
    ) -> Self {
        let watch = Watch::new(condition).with_latest_leader(latest_leader);
        Self::for_watch(watch, ignored_commands, now)
    }

    /// Like [`until_condition`](Self::until_condition), for a condition that is watched already.
    pub(crate) fn for_watch(watch: Watch, ignored_commands: usize, now: VirtualTime) -> Self {
        let goal = PlaybackGoal::from_watch(Some(watch), now, ignored_commands);
        Self::with_wait_timeout(goal, now)
    }

    /// Creates a player for an `until` or `wait` line. See
    /// [`until_condition`](Self::until_condition) for the other arguments.
    pub fn for_wait_command(
        wait: &WaitCommand,
        latest_leader: Option<(Term, NodeId)>,
        ignored_commands: usize,
        now: VirtualTime,
    ) -> Self {
        match wait {
            WaitCommand::Until(condition) => {
                Self::until_condition(condition.clone(), latest_leader, ignored_commands, now)
            }
            WaitCommand::For(duration) => Self::until_moment(now.after(*duration), 0),
            WaitCommand::Events(count) => Self::for_event_count(u64::from(*count)),
        }
    }

    /// Creates a player for a lecture note. It runs for at least `min_duration`, and until
    /// `condition` is met.
    ///
    /// Call this before executing the note's commands, because the condition can refer to what
    /// they change.
    pub fn for_lecture_note(
        condition: Option<Condition>,
        min_duration: Duration,
        cluster: &mut impl PlayableCluster,
    ) -> Self {
        let mut watch = condition.map(Watch::new);
        if let Some(watch) = &mut watch {
            // The result is irrelevant: this call shows the watch the state before the commands.
            watch.is_met(&cluster.snapshot(), &[]);
        }

        let now = cluster.now();
        let earliest_time = now.after(min_duration);
        let ignored_commands = cluster.executed_commands().len();
        let goal = PlaybackGoal::from_watch(watch, earliest_time, ignored_commands);
        Self::with_wait_timeout(goal, now)
    }

    /// Creates a player that gives up after [`WAIT_MAX`], but not before the goal's earliest time.
    fn with_wait_timeout(goal: PlaybackGoal, now: VirtualTime) -> Self {
        let earliest_time = goal.earliest_time().unwrap_or_default();
        let time_limit = now.after(WAIT_MAX).max(earliest_time);
        Self::new(goal).with_time_limit(time_limit)
    }

    /// Sets the commands to execute before the goal, each at its moment. They must be ordered by
    /// time.
    #[must_use]
    pub fn with_commands(self, commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        let pending_commands = commands.into_iter().collect();
        Self {
            pending_commands,
            ..self
        }
    }

    /// Creates a player that executes these commands, and stops right after the last one.
    pub fn for_commands(commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        Self::for_event_count(0).with_commands(commands)
    }

    /// Sets the time after which no event or command is executed.
    #[must_use]
    pub fn with_time_limit(self, time_limit: VirtualTime) -> Self {
        Self {
            time_limit: Some(time_limit),
            ..self
        }
    }

    /// Sets whether a violation stops playback until the caller resumes the cluster. By default,
    /// the player resumes it.
    #[must_use]
    pub fn stopping_at_violations(self, stops_at_violations: bool) -> Self {
        Self {
            stops_at_violations,
            ..self
        }
    }

    /// Returns the time after which no event or command is executed.
    pub const fn time_limit(&self) -> Option<VirtualTime> {
        self.time_limit
    }

    /// Returns the earliest time at which the goal can be reached. There may be no event then.
    pub fn earliest_goal_time(&self) -> Option<VirtualTime> {
        self.goal.earliest_time()
    }

    /// Returns the number of commands that have not been executed yet.
    pub fn pending_command_count(&self) -> usize {
        self.pending_commands.len()
    }

    /// True if the goal is reached.
    pub const fn is_done(&self) -> bool {
        matches!(self.goal, PlaybackGoal::Reached)
    }

    /// Checks the goal again after something else may have changed the cluster. Returns true if it
    /// is reached.
    pub fn recheck_goal(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        self.goal.request_recheck();
        self.check_goal(cluster)
    }

    /// Returns true if all commands were executed and the goal is reached.
    fn check_goal(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        if !self.pending_commands.is_empty() {
            return false;
        }
        self.goal.update_and_check_reached(cluster)
    }

    /// Plays without interruption.
    pub fn play(&mut self, cluster: &mut impl PlayableCluster) -> PlayerStopReason {
        self.play_while(cluster, |_, _| true)
    }

    /// Plays while `should_continue` returns true. It is called after each event and each command.
    pub fn play_while<S: PlayableCluster>(
        &mut self,
        cluster: &mut S,
        mut should_continue: impl FnMut(&mut S, PlayerStep<'_>) -> bool,
    ) -> PlayerStopReason {
        let mut is_interrupted = false;
        loop {
            // Check the goal even after an interruption, so that `is_done` is always up to date.
            let is_at_goal = self.check_goal(cluster);
            if is_interrupted {
                return PlayerStopReason::Interrupted;
            }
            if is_at_goal {
                return PlayerStopReason::Goal;
            }

            if self.stops_at_violations && cluster.is_halted() {
                return PlayerStopReason::Violation;
            }
            let Some(next_step) = self.choose_next_step(cluster) else {
                return PlayerStopReason::Limit;
            };

            // Resume only if another step follows, so a violation in the final step still shows.
            if cluster.is_halted() {
                cluster.go_on();
            }

            match next_step {
                NextPlayerStep::ExecuteEvent => {
                    let has_stepped = cluster.step();
                    if !has_stepped {
                        return PlayerStopReason::Limit;
                    }

                    let is_after_last_command = self.pending_commands.is_empty();
                    self.goal
                        .record_event(is_after_last_command, cluster.last_event_change_level());
                    is_interrupted = !should_continue(cluster, PlayerStep::Event);
                }
                NextPlayerStep::ExecuteCommand => {
                    let timed_command = self.pending_commands.pop_front().expect("a command is next");
                    cluster.advance_clock_to(timed_command.at);
                    if let Err(error) = cluster.execute_command(timed_command.command.clone()) {
                        return PlayerStopReason::Refused(timed_command, error);
                    }

                    is_interrupted = !should_continue(cluster, PlayerStep::Command(&timed_command));
                }
                NextPlayerStep::AdvanceTime(time) => {
                    cluster.advance_clock_to(time);
                    let is_goal_reachable = self.goal.record_time_advance(cluster.now());
                    if !is_goal_reachable {
                        return PlayerStopReason::Limit;
                    }
                }
            }
        }
    }

    /// Decides whether an event, a command or a jump in time comes next. Returns `None` if nothing
    /// more can happen within the time limit.
    fn choose_next_step(&self, cluster: &impl PlayableCluster) -> Option<NextPlayerStep> {
        let is_past_limit = |time: VirtualTime| self.time_limit.is_some_and(|limit| time > limit);

        // The player heads for the moment of the next command, and afterwards for that of the goal.
        let target_moment = match self.pending_commands.front() {
            Some(command) => Some((command.at, command.after)),
            None => self.goal.target_moment(cluster.now()),
        };

        // If no event is left before that moment, go there directly.
        if let Some((target_time, event_count)) = target_moment
            && !cluster.is_due_before(target_time, event_count)
        {
            if is_past_limit(target_time) {
                return None;
            }
            if self.pending_commands.is_empty() {
                return Some(NextPlayerStep::AdvanceTime(target_time));
            }
            return Some(NextPlayerStep::ExecuteCommand);
        }

        // Fast path for long runs: an event is known to be due, so skip the second queue lookup.
        if target_moment.is_some() && self.time_limit.is_none() {
            return Some(NextPlayerStep::ExecuteEvent);
        }

        let next_event_time = cluster.next_event_at()?;
        if is_past_limit(next_event_time) {
            return None;
        }
        Some(NextPlayerStep::ExecuteEvent)
    }
}
