//! Replays a recorded run before the user can act.

use super::App;
use crate::app::activity_handlers::refresh;
use crate::app::handlers::travel;
use crate::cluster::session::{Playable, Recording};
use crate::state::view::Pace;
use crate::store::files::Repeat;

impl<W: Playable> App<W> {
    /// Replays a recorded run up to its last moment, and pauses there.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be replayed. Time is then paused where the
    /// run stopped.
    pub fn replay(&mut self, recording: Recording<'_>) -> Result<(), String> {
        let Recording {
            commands,
            until,
            events,
        } = recording;
        let replay_result = self.workspace.session.replay(commands, until, events);

        self.workspace.session.set_at_note(false);
        self.workspace.view.pace = Pace::Paused;
        self.workspace.view.violation = self.workspace.session.violation();
        replay_result
    }

    /// Schedules a recorded run to be replayed by [`catch_up`](Self::catch_up), which can show its
    /// progress. If a run is scheduled already, the new commands are appended to it.
    pub fn repeat_later(&mut self, run: Repeat) {
        let scheduled_run = self.workspace.pending_run_replay.run.take().unwrap_or_default();
        let mut commands = scheduled_run.commands;
        commands.extend(run.commands);
        self.workspace.pending_run_replay.run = Some(Repeat { commands, ..run });
    }

    /// Replays the run that was scheduled by [`repeat_later`](Self::repeat_later). If this fails,
    /// the screen shows why. Also continues to recover the past of an opened save.
    pub fn catch_up(&mut self) {
        let had_pending_work =
            self.workspace.recovery.is_some() || self.workspace.pending_run_replay.run.is_some();
        self.advance_recovery_and_replay();

        // A paused screen gets no tick, so the goals of a task would wait for the next key.
        if had_pending_work {
            refresh::update_activity_and_autosave(
                &mut self.workspace,
                &mut self.activity,
                Some(std::time::Duration::ZERO),
            );
        }
    }

    /// Advances the recovery by one frame. If a run is scheduled, finishes the recovery and then
    /// replays the run.
    fn advance_recovery_and_replay(&mut self) {
        self.advance_recovery_for_frame();

        // The recovered past replaces the session, so it must be complete before commands follow.
        while self.workspace.recovery.is_some() && self.workspace.pending_run_replay.run.is_some() {
            self.advance_recovery_for_frame();
        }

        let script = self.workspace.pending_run_replay.script.take();
        let Some(run) = self.workspace.pending_run_replay.run.take() else {
            return;
        };

        let replay_result = self.replay(Recording {
            commands: &run.commands,
            until: run.until,
            events: run.events,
        });
        if let Err(message) = replay_result {
            self.workspace.show_error(message);
        } else if let Some(time) = run.back_to {
            travel::go_to_time(&mut self.workspace, time);
        } else if let Some(script) = script {
            self.warn_if_replay_differs(&script);
        }
        refresh::refresh_view_and_notes(&mut self.workspace, &mut self.activity);
    }
}
