//! Lets the player run a session, along its timeline.

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::Guide;
use raft_play_files::player::{CommandPlayer, PlayableCluster, PlayerStopReason};
use raft_simulator::playground::{
    ClusterView, Command, CommandError, HostKind, Rewind as _, StepTime, TimedCommand,
};

use super::RewindableCluster;

/// A session as the player sees it. A command that the timeline knows already counts as an event.
pub(super) struct SessionPlayerAdapter<'a>(pub(super) &'a mut RewindableCluster);

impl RewindableCluster {
    /// Runs the player on this session until it stops, or until `should_continue` returns false.
    /// `should_continue` is called after each step. Refused commands are skipped.
    pub(super) fn play_while(
        &mut self,
        player: &mut CommandPlayer,
        mut should_continue: impl FnMut(&mut Self) -> bool,
    ) -> PlayerStopReason {
        loop {
            let stop_reason = player.play_while(
                &mut SessionPlayerAdapter(self),
                |SessionPlayerAdapter(session), _| should_continue(session),
            );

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
        let previous_host = self.world.host();
        self.world.run_on(HostKind::Inline);
        let result = work(self);
        self.world.run_on(previous_host);
        result
    }

    /// Runs `work`, and lets the guide of the notes check its condition after each event. Otherwise
    /// the guide would miss a condition that holds only between two frames.
    pub(crate) fn run_with_guide<T>(&mut self, guide: &mut Guide, work: impl FnOnce(&mut Self) -> T) -> T {
        self.guide = Some(std::mem::take(guide));
        let result = work(self);

        *guide = self.guide.take().unwrap_or_default();
        self.is_note_over = false;
        result
    }

    /// Updates `is_note_over`, if the guide's current note waits for a condition.
    fn check_note_condition(&mut self) {
        if let Some(guide) = &mut self.guide
            && guide.awaited_condition().is_some()
        {
            self.is_note_over = guide.check_step_finished(&self.world.snapshot(), self.timeline.commands());
        }
    }
}

impl StepTime for SessionPlayerAdapter<'_> {
    fn now(&self) -> VirtualTime {
        self.0.world.now()
    }

    fn carried_out(&self) -> u32 {
        self.0.world.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.0.next_step_at()
    }

    fn step(&mut self) -> bool {
        let has_stepped = self.0.timeline.step(&mut self.0.world);
        self.0.check_note_condition();
        has_stepped
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.0.timeline.run_into(&mut self.0.world, time, 0);
    }

    fn is_halted(&self) -> bool {
        self.0.world.is_halted()
    }

    fn go_on(&mut self) {
        self.0.world.go_on();
    }
}

impl PlayableCluster for SessionPlayerAdapter<'_> {
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        // The lines so far must not be credited to the script.
        self.0.collect_story_lines();
        self.0.execute_scripted_command(command)
    }

    fn snapshot(&mut self) -> ClusterView {
        self.0.world.snapshot()
    }

    fn executed_commands(&self) -> &[TimedCommand] {
        self.0.commands()
    }
}
