//! Lets the player run a session, along its timeline.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::player::{
    CommandPlayer, PlayableCluster, PlayerStopReason, is_step_over, watches,
};
use raft_play_files::lesson::Guide;
use raft_simulator::playground::{ClusterView, Command, CommandError, HostKind, TimedCommand};

use super::{Playable, Session};

/// A session as the player sees it. A command that the timeline knows already counts as an event.
pub(super) struct SessionPlayerAdapter<'a, W: Playable>(pub(super) &'a mut Session<W>);

impl<W: Playable> Session<W> {
    /// Plays as long as `goes_on` returns true. It is called after each step.
    pub(super) fn play(
        &mut self,
        player: &mut CommandPlayer,
        mut goes_on: impl FnMut(&mut Self) -> bool,
    ) -> PlayerStopReason {
        loop {
            match player.play_while(
                &mut SessionPlayerAdapter(self),
                |SessionPlayerAdapter(session), _| goes_on(session),
            ) {
                // A lecture's command fails only if the lecturer has acted. The next `PgDn` restores the plan.
                PlayerStopReason::Refused(..) => {}
                stop => return stop,
            }
        }
    }

    /// Does work that draws no frames. Servers on their own threads would spend most of it waiting for each
    /// other, so they run on this one meanwhile.
    pub(super) fn at_once<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let host = self.world.host();
        self.world.run_on(HostKind::Inline);
        let done = work(self);
        self.world.run_on(host);
        done
    }

    /// Shows each event of some work to the guide of the notes, so that it misses none between two frames.
    pub(crate) fn guided<T>(&mut self, guide: &mut Guide, work: impl FnOnce(&mut Self) -> T) -> T {
        self.guide = Some(std::mem::take(guide));
        let done = work(self);
        *guide = self.guide.take().unwrap_or_default();
        self.is_note_over = false;
        done
    }

    fn show_to_guide(&mut self) {
        if let Some(guide) = self.guide.as_mut().filter(|guide| watches(guide).is_some()) {
            self.is_note_over = is_step_over(guide, &self.world.snapshot(), self.timeline.commands());
        }
    }
}

impl<W: Playable> PlayableCluster for SessionPlayerAdapter<'_, W> {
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
        self.0.show_to_guide();
        has_stepped
    }

    fn move_to(&mut self, time: VirtualTime) {
        self.0.timeline.run_into(&mut self.0.world, time, 0);
    }

    fn command(&mut self, command: Command) -> Result<(), CommandError> {
        // The lines so far must not be credited to the script.
        self.0.collect_story_lines();
        self.0.scripted_command(command)
    }

    fn is_halted(&self) -> bool {
        self.0.world.is_halted()
    }

    fn go_on(&mut self) {
        self.0.world.go_on();
    }

    fn snapshot(&mut self) -> ClusterView {
        self.0.world.snapshot()
    }

    fn commands(&self) -> &[TimedCommand] {
        self.0.commands()
    }
}
