//! Lets a session's time run along its timeline, within the limits that its caller sets.
//!
//! The end of a task and the guide of the notes belong to the activity. A runner only borrows them.

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::Guide;
use raft_play_files::player::{CommandPlayer, PlayableCluster, PlayerStopReason};
use raft_simulator::playground::{
    ClusterView, Command, CommandError, HostKind, Rewind as _, StepTime, TimedCommand,
};

use super::RewindableCluster;

/// A session whose time runs. A command that the timeline knows already counts as an event.
pub struct TimeRunner<'a> {
    pub(super) session: &'a mut RewindableCluster,
    /// See [`ending_at`](Self::ending_at).
    pub(super) end: Option<VirtualTime>,
    /// See [`with_guide`](Self::with_guide).
    guide: Option<&'a mut Guide>,
    /// True if an event has met the condition of that guide's note.
    pub(super) is_note_over: bool,
}

impl RewindableCluster {
    /// Returns a runner without an end or a guide.
    pub const fn runner(&mut self) -> TimeRunner<'_> {
        TimeRunner {
            session: self,
            end: None,
            guide: None,
            is_note_over: false,
        }
    }
}

impl<'a> TimeRunner<'a> {
    /// Makes time stop at `end`, for example because a task ends then.
    pub(crate) const fn ending_at(self, end: Option<VirtualTime>) -> Self {
        Self { end, ..self }
    }

    /// Lets the guide of the notes check its condition after each event. Otherwise the guide would miss a
    /// condition that holds only between two frames.
    pub(crate) const fn with_guide(self, guide: &'a mut Guide) -> Self {
        Self {
            guide: Some(guide),
            ..self
        }
    }

    /// True if time has reached the end.
    pub(super) fn is_over(&self) -> bool {
        self.session.has_reached(self.end)
    }

    /// True if time can continue.
    pub(super) fn is_alive(&self) -> bool {
        self.session.is_alive() && !self.is_over()
    }

    /// Runs the player until it stops, or until `should_continue` returns false. `should_continue` is
    /// called after each step. Refused commands are skipped.
    pub(super) fn play_while(
        &mut self,
        player: &mut CommandPlayer,
        mut should_continue: impl FnMut(&mut Self) -> bool,
    ) -> PlayerStopReason {
        loop {
            let stop_reason = player.play_while(self, |runner, _| should_continue(runner));

            // A lecture's command fails only if the lecturer has acted. The next `PgDn` restores
            // the plan.
            let was_refused = matches!(stop_reason, PlayerStopReason::Refused(..));
            if !was_refused {
                return stop_reason;
            }
        }
    }

    /// Runs `work` with all servers on this thread. Meant for work that draws no frames, in which
    /// servers on separate threads would spend most of the time waiting for each other.
    pub(super) fn run_on_this_thread<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let previous_host = self.session.world.host();
        self.session.world.run_on(HostKind::Inline);
        let result = work(self);
        self.session.world.run_on(previous_host);
        result
    }

    /// Updates `is_note_over`, if the guide's current note waits for a condition.
    fn check_note_condition(&mut self) {
        if let Some(guide) = &mut self.guide
            && guide.awaited_condition().is_some()
        {
            self.is_note_over =
                guide.check_step_finished(&self.session.world.snapshot(), self.session.timeline.commands());
        }
    }
}

impl StepTime for TimeRunner<'_> {
    fn now(&self) -> VirtualTime {
        self.session.world.now()
    }

    fn carried_out(&self) -> u32 {
        self.session.world.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.session.next_step_at()
    }

    fn step(&mut self) -> bool {
        let has_stepped = self.session.timeline.step(&mut self.session.world);
        self.check_note_condition();
        has_stepped
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.session.timeline.run_into(&mut self.session.world, time, 0);
    }

    fn is_halted(&self) -> bool {
        self.session.world.is_halted()
    }

    fn go_on(&mut self) {
        self.session.world.go_on();
    }
}

impl PlayableCluster for TimeRunner<'_> {
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        // The lines so far must not be credited to the script.
        self.session.collect_story_lines();
        self.session.execute_scripted_command(command)
    }

    fn snapshot(&mut self) -> ClusterView {
        self.session.world.snapshot()
    }

    fn executed_commands(&self) -> &[TimedCommand] {
        self.session.commands()
    }
}
