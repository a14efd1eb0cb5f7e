//! Repeats a recorded run before the user can act.

use raft_play_files::save::script::Script;

use super::App;
use crate::cluster::session::{Playable, Recording};
use crate::state::view::Pace;
use crate::store::files::Repeat;

/// A recorded run that must be repeated before the user can act.
#[derive(Default)]
pub(super) struct PendingRunReplay {
    pub(super) run: Option<Repeat>,
    /// The script of the run, if it has one. It knows the state that the run must reach.
    pub(super) script: Option<Box<Script>>,
}

impl<W: Playable> App<W> {
    /// Repeats a recorded run up to its last moment, and pauses there.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be repeated. Time is then paused where the
    /// run stopped.
    pub fn replay(&mut self, recording: Recording<'_>) -> Result<(), String> {
        let Recording {
            commands,
            until,
            events,
        } = recording;
        let replayed = self.session.replay(commands, until, events);
        self.view.pace = Pace::Paused;
        self.view.violation = self.session.violation();
        replayed
    }

    /// Schedules a recorded run for [`catch_up`](Self::catch_up), which can show its progress. It
    /// continues a run that is scheduled already.
    pub fn repeat_later(&mut self, run: Repeat) {
        let mut commands = self.pending_run_replay.run.take().unwrap_or_default().commands;
        commands.extend(run.commands);
        self.pending_run_replay.run = Some(Repeat { commands, ..run });
    }

    /// Repeats the run that was scheduled by [`repeat_later`](Self::repeat_later). If this fails,
    /// the screen shows why. Also continues to recover the past of an opened save.
    pub fn catch_up(&mut self) {
        let is_behind = self.recovery.is_some() || self.pending_run_replay.run.is_some();
        self.recover_and_repeat();

        // A paused screen gets no tick, so the goals of a task would wait for the next key.
        if is_behind {
            self.advance_activity(Some(std::time::Duration::ZERO));
        }
    }

    fn recover_and_repeat(&mut self) {
        self.recover_for_a_frame();
        // The recovered past replaces the session, so it must be complete before commands follow.
        while self.recovery.is_some() && self.pending_run_replay.run.is_some() {
            self.recover_for_a_frame();
        }

        let script = self.pending_run_replay.script.take();
        let Some(Repeat {
            commands,
            until,
            events,
            back_to,
        }) = self.pending_run_replay.run.take()
        else {
            return;
        };
        let recording = Recording {
            commands: &commands,
            until,
            events,
        };
        if let Err(sentence) = self.replay(recording) {
            self.complain(sentence);
        } else if let Some(at) = back_to {
            self.go_to_time(at);
        } else if let Some(script) = script {
            self.check_repeated(&script);
        }
        self.refresh_view();
    }
}
