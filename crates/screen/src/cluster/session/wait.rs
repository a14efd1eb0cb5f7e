//! `until` and `wait`: time runs as in a lesson, without frames in between.

use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::__private::language::{RehearsalError, WaitCommand, decider_of};
use raft_play_files::__private::player::{CommandPlayer, PlayerStopReason, why_unmet};

use super::{Playable, Session};

/// Maximum wall time of one wait.
const WALL_MAX: Duration = Duration::from_secs(10);

/// The end of a wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WaitOutcome {
    Met,
    Violation,
    /// The user has stopped it, or the computer is too slow for the rest.
    Stopped,
    /// The session is back where it was.
    Unmet(RehearsalError),
}

impl<W: Playable> Session<W> {
    /// Lets time run. Stops early at a violation. `leader` is the latest one, which may be down by now.
    pub(crate) fn wait(&mut self, wait: &WaitCommand, leader: Option<NodeId>) -> WaitOutcome {
        self.go_on();
        self.leave_undone();
        self.leave_cursor();
        let here = self.timeline.here(&self.world);

        let leader = leader.and_then(|id| Some((self.cluster.node(id)?.term, id)));
        let mut player = CommandPlayer::waiting(wait, leader, 0, here.at).stopping_at_violations(true);
        if let Some(limit) = self.end.into_iter().chain(player.limit()).min() {
            player = player.up_to(limit);
        }

        let stop = self.at_once(|session| session.play_past_side_effects(&mut player, |_| true));
        // A time after the end of a task means its end.
        let end = self
            .end
            .filter(|end| stop == PlayerStopReason::Limit && player.time() > Some(*end));
        if let Some(end) = end {
            self.timeline.run_until(&mut self.world, end);
        }
        self.collect_story_lines();
        self.refresh_derived_state();

        let condition = match wait {
            WaitCommand::Until(condition) => Some(condition),
            WaitCommand::For(_) | WaitCommand::Events(_) => None,
        };
        match stop {
            PlayerStopReason::Violation => WaitOutcome::Violation,
            PlayerStopReason::Interrupted if !player.is_done() => WaitOutcome::Stopped,
            PlayerStopReason::Limit if end.is_none() => {
                let error = why_unmet(condition, &self.cluster, self.story.names());

                // A minute of heartbeats is of no use to the user.
                self.go_to(here);
                WaitOutcome::Unmet(error)
            }
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Refused(..) => {
                self.point_at_answer(condition.and_then(decider_of));
                WaitOutcome::Met
            }
        }
    }

    /// Returns a function that returns false when a wait has taken too long, or when the user has stopped it.
    pub(crate) fn patience(&self) -> impl FnMut() -> bool + use<W> {
        let has_time = self.time_limit(WALL_MAX);
        let mut work = self.begin_work("waiting");
        move || has_time() && work.goes_on(VirtualTime::default())
    }

    /// If a rule is off, goes on after each violation that is not its first harm.
    pub(super) fn play_past_side_effects(
        &mut self,
        player: &mut CommandPlayer,
        mut goes_on: impl FnMut(&Self) -> bool,
    ) -> PlayerStopReason {
        let mut has_time = self.patience();
        loop {
            let stop = self.play(player, |session| {
                session.collect_story_lines();
                has_time() && goes_on(session)
            });
            if stop != PlayerStopReason::Violation || !self.resume_after_secondary_violation() {
                return stop;
            }
        }
    }
}
