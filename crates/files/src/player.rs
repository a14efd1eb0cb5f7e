//! The one loop that gives commands at their moments and lets time run up to a goal.
//!
//! The screen, lessons, `run`, grading, experiments, counterexamples, levels and the lab all use it. So a
//! condition stops at the same event everywhere. Callers differ only in named options, and in what they do
//! about a [`PlayerStopReason`].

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

/// Commands that are still to be given, and the goal after them. It can be interrupted after each step.
#[derive(Clone, Debug)]
pub struct CommandPlayer {
    commands: VecDeque<TimedCommand>,
    goal: PlaybackGoal,
    /// Nothing happens after this time.
    limit: Option<VirtualTime>,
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

/// The reason why [`CommandPlayer::play`] has returned. A further call goes on from there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlayerStopReason {
    /// All commands are given, and the goal is reached.
    Goal,
    /// Nothing more happens up to the limit. Time stays at the last step.
    Limit,
    /// The caller has asked for it.
    Interrupted,
    /// A guarantee is violated. See [`CommandPlayer::stopping_at_violations`].
    Violation,
    /// The cluster has refused this command, which has no effect.
    Refused(TimedCommand, CommandError),
}

/// The next thing to do.
enum NextPlayerStep {
    Event,
    Command,
    /// No event comes before this time.
    Time(VirtualTime),
}

impl CommandPlayer {
    const fn new(goal: PlaybackGoal) -> Self {
        Self {
            commands: VecDeque::new(),
            goal,
            limit: None,
            stops_at_violations: false,
        }
    }

    /// Plays all events before `time` and the first `events` at `time`, and moves time there.
    pub const fn to(time: VirtualTime, events: u32) -> Self {
        Self::new(PlaybackGoal::Moment(time, events))
    }

    /// Plays all events up to and including `time`, and moves time there.
    pub const fn through(time: VirtualTime) -> Self {
        Self::to(time, u32::MAX)
    }

    /// Plays a number of events.
    pub const fn events(count: u64) -> Self {
        Self::new(PlaybackGoal::Events(count))
    }

    /// Plays until the caller or the limit stops it.
    pub const fn endless() -> Self {
        Self::events(u64::MAX)
    }

    /// Plays up to the event that meets a condition, for up to [`WAIT_MAX`].
    ///
    /// `leader` is the latest one, which may be down by now. A claim such as `you crash` is about all commands
    /// but the first `skipped`.
    pub fn until(
        condition: Condition,
        leader: Option<(Term, NodeId)>,
        skipped: usize,
        now: VirtualTime,
    ) -> Self {
        Self::watching(Some(Watch::new(condition).led_by(leader)), now, skipped, now)
    }

    /// Does what a line with `until` or `wait` says. See [`until`](Self::until) for the other arguments.
    pub fn waiting(
        wait: &WaitCommand,
        leader: Option<(Term, NodeId)>,
        skipped: usize,
        now: VirtualTime,
    ) -> Self {
        match wait {
            WaitCommand::Until(condition) => Self::until(condition.clone(), leader, skipped, now),
            WaitCommand::For(time) => Self::to(now.after(*time), 0),
            WaitCommand::Events(count) => Self::events((*count).into()),
        }
    }

    /// Plays a note of a scene: for at least `time`, and until its condition is met. It must be created before
    /// the note's commands are given, because the condition can be about what they change.
    pub fn for_note(until: Option<Condition>, time: Duration, cluster: &mut impl PlayableCluster) -> Self {
        let mut watch = until.map(Watch::new);
        if let Some(watch) = &mut watch {
            watch.is_met(&cluster.snapshot(), &[]);
        }

        let now = cluster.now();
        Self::watching(watch, now.after(time), cluster.commands().len(), now)
    }

    fn watching(watch: Option<Watch>, earliest: VirtualTime, skipped: usize, now: VirtualTime) -> Self {
        let goal = PlaybackGoal::condition(watch, earliest, skipped);
        let limit = now.after(WAIT_MAX).max(goal.time().unwrap_or_default());
        Self::new(goal).up_to(limit)
    }

    /// Gives these commands first, each at its moment. They must be in order of time.
    #[must_use]
    pub fn after(self, commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        let commands = commands.into_iter().collect();
        Self { commands, ..self }
    }

    /// Only gives these commands.
    pub fn giving(commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        Self::events(0).after(commands)
    }

    /// Lets nothing happen after this time.
    #[must_use]
    pub fn up_to(self, limit: VirtualTime) -> Self {
        let limit = Some(limit);
        Self { limit, ..self }
    }

    /// Stops at a violation until the cluster is told to go on. Without this, time just continues.
    #[must_use]
    pub fn stopping_at_violations(self, stops_at_violations: bool) -> Self {
        Self {
            stops_at_violations,
            ..self
        }
    }

    /// Returns the limit.
    pub const fn limit(&self) -> Option<VirtualTime> {
        self.limit
    }

    /// Returns the time that must come before the goal is reached. No event need happen at that time.
    pub fn time(&self) -> Option<VirtualTime> {
        self.goal.time()
    }

    /// Returns the number of commands that are still to be given.
    pub fn commands_left(&self) -> usize {
        self.commands.len()
    }

    /// True if the goal is reached.
    pub const fn is_done(&self) -> bool {
        matches!(self.goal, PlaybackGoal::Reached)
    }

    /// Checks the goal again, because the cluster may have been changed from outside.
    pub fn check(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        self.goal.forget_check();
        self.is_at_goal(cluster)
    }

    fn is_at_goal(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        self.commands.is_empty() && self.goal.is_reached(cluster)
    }

    /// Plays without interruption.
    pub fn play(&mut self, cluster: &mut impl PlayableCluster) -> PlayerStopReason {
        self.play_while(cluster, |_, _| true)
    }

    /// Plays as long as `goes_on` returns true. It is called after each step.
    pub fn play_while<S: PlayableCluster>(
        &mut self,
        cluster: &mut S,
        mut goes_on: impl FnMut(&mut S, PlayerStep<'_>) -> bool,
    ) -> PlayerStopReason {
        let mut may_go_on = true;
        loop {
            // The goal is checked even after an interruption, so that `is_done` is never behind.
            let is_at_goal = self.is_at_goal(cluster);
            if !may_go_on {
                return PlayerStopReason::Interrupted;
            }
            if is_at_goal {
                return PlayerStopReason::Goal;
            }

            if self.stops_at_violations && cluster.is_halted() {
                return PlayerStopReason::Violation;
            }
            let Some(next) = self.next(cluster) else {
                return PlayerStopReason::Limit;
            };

            // This comes last, so that a violation by the final step still shows.
            if cluster.is_halted() {
                cluster.go_on();
            }
            match next {
                NextPlayerStep::Event => {
                    if !cluster.step() {
                        return PlayerStopReason::Limit;
                    }
                    self.goal.note_event(self.commands.is_empty(), cluster.news());
                    may_go_on = goes_on(cluster, PlayerStep::Event);
                }
                NextPlayerStep::Command => {
                    let timed = self.commands.pop_front().expect("a command is next");
                    cluster.move_to(timed.at);
                    if let Err(error) = cluster.command(timed.command.clone()) {
                        return PlayerStopReason::Refused(timed, error);
                    }
                    may_go_on = goes_on(cluster, PlayerStep::Command(&timed));
                }
                NextPlayerStep::Time(time) => {
                    cluster.move_to(time);
                    if !self.goal.note_time(cluster.now()) {
                        return PlayerStopReason::Limit;
                    }
                }
            }
        }
    }

    /// Returns `None` if nothing more happens up to the limit.
    fn next(&self, cluster: &impl PlayableCluster) -> Option<NextPlayerStep> {
        let moment = self.commands.front().map(|next| (next.at, next.after));
        let moment = moment.or_else(|| self.goal.moment(cluster.now()));
        let is_in_time = |at: VirtualTime| self.limit.is_none_or(|limit| at <= limit);

        let has_event = moment.is_none_or(|(at, after)| cluster.is_due_before(at, after));
        match moment {
            Some((at, _)) if !has_event && self.commands.is_empty() => {
                is_in_time(at).then_some(NextPlayerStep::Time(at))
            }
            Some((at, _)) if !has_event => is_in_time(at).then_some(NextPlayerStep::Command),
            // This is the usual case of a long run, so it does not look at the queue a second time.
            Some(_) if self.limit.is_none() => Some(NextPlayerStep::Event),
            Some(_) | None => is_in_time(cluster.next_event_at()?).then_some(NextPlayerStep::Event),
        }
    }
}
