//! Looks into the future, as the rehearsal of a script does. The Story and the timeline never see it.
//!
//! Each lookahead restores the whole cluster, so its cost grows with the logs.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::__private::language::WaitCommand;
use raft_play_files::__private::player::{
    CommandPlayer, PlayableCluster, PlayerStopReason, end_of_effect, usual_effect,
};
use raft_simulator::__private::replay_world_past;
use raft_simulator::playground::{ClusterView, Command, CommandError};

use super::moment_preview::with_scratch_world;
use super::{Playable, Session, WaitOutcome};
use crate::cluster::details::details;

impl<W: Playable> Session<W> {
    /// Runs `work` on a scratch cluster in the current state. Returns `None` if the state can't be
    /// copied.
    fn look_ahead<T>(&mut self, work: impl FnOnce(&mut LookaheadCluster<'_, W>) -> T) -> Option<T> {
        let checkpoint = self.world.checkpoint()?;
        with_scratch_world(&mut self.world, |world| {
            let is_restored = world.return_to(&checkpoint);
            if !is_restored {
                return None;
            }
            Some(work(&mut LookaheadCluster(world)))
        })?
    }

    /// Tries a wait in a lookahead. Returns true if it reaches its limit without being met, and
    /// false if it is met or the result is unknown.
    pub(crate) fn is_hopeless(&mut self, wait: &WaitCommand) -> bool {
        let mut has_time = self.patience();
        let mut player = CommandPlayer::waiting(wait, None, 0, self.cluster.now);

        let stop_reason = self.look_ahead(|cluster| player.play_while(cluster, |_, _| has_time()));
        stop_reason == Some(PlayerStopReason::Limit)
    }

    /// Returns the time at which a wait would have ended, if it had begun after the first
    /// `line_count` lines of the run. Returns `None` if it would still go on. No command may have
    /// followed those lines.
    pub(crate) fn end_of_earlier_wait(
        &mut self,
        line_count: u64,
        wait: &WaitCommand,
        leader: Option<NodeId>,
    ) -> Option<VirtualTime> {
        with_scratch_world(&mut self.world, |world| {
            // Take the scratch world to the moment at which the wait would have begun.
            let last_line_number = line_count.checked_sub(1)?;
            let has_arrived = replay_world_past(&mut self.timeline, world, last_line_number, false);
            if !has_arrived {
                return None;
            }

            // Play the wait from there, but not beyond the present.
            let term_and_leader = leader.and_then(|id| {
                let term = world.snapshot().node(id)?.term;
                Some((term, id))
            });
            let mut player =
                CommandPlayer::waiting(wait, term_and_leader, 0, world.now()).up_to(self.cluster.now);
            let stop_reason = player.play(&mut LookaheadCluster(world));
            if stop_reason != PlayerStopReason::Goal {
                return None;
            }
            Some(world.now())
        })?
    }

    /// Lets time run up to the last change that the latest commands cause, exactly as a script
    /// does. See [`end_of_effect`].
    pub(crate) fn complete_commands(&mut self, awaits_elections: bool) -> WaitOutcome {
        let mut has_time = self.patience();
        let count_requests = |cluster: &mut LookaheadCluster<'_, W>| {
            details(cluster.0)
                .map(|details| details.request_counts())
                .unwrap_or_default()
        };
        let play_event = |cluster: &mut LookaheadCluster<'_, W>| {
            CommandPlayer::events(1).play(cluster);
            if has_time() {
                Ok(())
            } else {
                Err(WaitOutcome::Stopped)
            }
        };

        // Only the future shows which change is the last one, so look ahead.
        let lookahead =
            self.look_ahead(|cluster| end_of_effect(cluster, awaits_elections, count_requests, play_event));
        let (end_time, events) = match lookahead {
            Some(Ok(end)) => end,
            Some(Err(stopped)) => return stopped,
            // The state can't be copied, so wait for the default duration.
            None => (self.cluster.now.after(usual_effect(&self.cluster)), 0),
        };

        // Run the session itself to that moment, but not beyond the end of a task.
        let mut player = CommandPlayer::to(end_time, events).up_to(self.end.unwrap_or(end_time));
        let stop_reason = self.play_past_secondary_violations(&mut player, |_| true);
        self.refresh_derived_state();
        if stop_reason == PlayerStopReason::Interrupted {
            WaitOutcome::Stopped
        } else {
            WaitOutcome::Met
        }
    }
}

/// A cluster that runs outside of any timeline.
struct LookaheadCluster<'a, W>(&'a mut W);

impl<W: Playable> PlayableCluster for LookaheadCluster<'_, W> {
    fn now(&self) -> VirtualTime {
        self.0.now()
    }

    fn carried_out(&self) -> u32 {
        self.0.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.0.next_event_at()
    }

    fn step(&mut self) -> bool {
        self.0.step()
    }

    fn move_to(&mut self, time: VirtualTime) {
        self.0.run_into(time, 0);
    }

    fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.0.command(command)
    }

    fn is_halted(&self) -> bool {
        self.0.is_halted()
    }

    fn go_on(&mut self) {
        self.0.go_on();
    }

    fn snapshot(&mut self) -> ClusterView {
        self.0.snapshot()
    }

    fn view_without_contents(&mut self) -> ClusterView {
        crate::cluster::details::view_without_contents(self.0)
    }
}
