//! The point at which time stops: the end of a note, of a slide or of a level's turn.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{RunSegment, WAIT_MAX, time_of};
use raft_play_files::__private::player::CommandPlayer;
use raft_play_files::lesson::Condition;

use super::play::SessionPlayerAdapter;
use super::{Playable, Session, Ticked};

/// Maximum wall time of [`Session::finish_goal`].
const GOAL_LIMIT: Duration = Duration::from_secs(10);

impl<W: Playable> Session<W> {
    /// Lets a tick end at the time that a note waits for, even if no event happens then.
    pub(crate) fn tick_for_note(
        &mut self,
        until: Option<&Condition>,
        tick: impl FnOnce(&mut Self) -> Ticked,
    ) -> Ticked {
        let at = until
            .and_then(time_of)
            .filter(|at| self.goal.is_none() && *at > self.world.now());
        let Some(at) = at else { return tick(self) };

        self.aim_at(None, at.since(self.world.now()));
        let ticked = tick(self);
        self.goal = None;

        match ticked {
            Ticked::Goal if self.world.violation().is_some() => Ticked::Violation,
            Ticked::Goal => Ticked::RunsOn,
            other => other,
        }
    }

    /// Makes [`tick`](Self::tick) stop after the first event at which this condition is met and
    /// this time has passed. Must be called before the commands that lead to it, so that the current
    /// leader is known.
    pub fn aim_at(&mut self, condition: Option<Condition>, after: Duration) {
        self.goal = Some(CommandPlayer::for_note(
            condition,
            after,
            &mut SessionPlayerAdapter(self),
        ));
    }

    /// Makes time follow a rehearsed run, and stop at its end. Gives the commands that are due now.
    pub(crate) fn aim_along(&mut self, run: &RunSegment) {
        self.goal = Some(CommandPlayer::to(run.until, run.events).after(run.commands.iter().cloned()));
        self.run_while(self.world.now(), &|| true);
        self.collect_story_lines();
        self.refresh_derived_state();
    }

    /// Returns the time at which a goal that was just set is given up.
    pub(crate) fn goal_limit(&self) -> VirtualTime {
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
        let is_met = player.check(&mut SessionPlayerAdapter(self));
        self.goal = Some(player);
        is_met
    }

    /// Returns true if there is a goal, and an event has met it. Does not check it again.
    pub(super) fn has_reached_goal(&self) -> bool {
        self.goal.as_ref().is_some_and(CommandPlayer::is_done)
    }

    /// Returns the time of the goal while it is in the future. Time stops there, even without an event.
    pub(super) fn goal_time(&self) -> Option<VirtualTime> {
        self.goal.as_ref()?.time().filter(|at| *at > self.world.now())
    }

    /// Runs to the goal without drawing frames in between, up to the time `until`. Continues after
    /// violations. Returns false if the goal was not met.
    pub fn finish_goal(&mut self, until: VirtualTime) -> bool {
        self.leave_undone();
        self.leave_cursor();

        if let Some(player) = self.goal.take() {
            let mut player = player.up_to(until).stopping_at_violations(false);
            let has_time = self.time_limit(GOAL_LIMIT);
            self.at_once(|session| {
                session.play(&mut player, |session| {
                    session.collect_story_lines();
                    has_time()
                })
            });
            self.goal = Some(player);
        }

        self.collect_story_lines();
        self.refresh_derived_state();
        self.goal.as_ref().is_none_or(CommandPlayer::is_done)
    }
}
