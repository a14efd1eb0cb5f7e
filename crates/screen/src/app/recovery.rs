//! Recovery of the past of an opened save, while the screen already shows its state.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::Script;
use raft_play_files::save::{Fingerprint, Past};

use super::{App, Repeat};
use crate::activity::UserActivity;
use crate::cluster::details::label;
use crate::cluster::session::{Playable, SessionHistoryRecovery};
use crate::state::action::Action;
use crate::state::view::{Pace, Toast};

/// Wall time for the recovery between two frames.
const PER_FRAME: Duration = Duration::from_millis(80);
/// Wall time for which an action waits for the recovery.
const PER_ACTION: Duration = Duration::from_secs(1);

impl<W: Playable> App<W> {
    /// Begins to recover any past that the files have attached to the cluster.
    pub(super) fn begin_recovery(&mut self, pose: Pose) {
        self.recovery = None;
        let Some(past) = self.session.world_mut().replace_past(None) else {
            return;
        };
        if past.note < self.view.notes.steps.len() {
            (self.view.notes.current, self.view.notes.is_answered) = (past.note, past.is_answered);
        }
        match self.files.get().begin_past(&past) {
            Ok(mut start) => {
                label(&mut start, self.session.story().labels().cloned());
                self.recovery = Some(Box::new(SessionHistoryRecovery::new(start, past, pose)));
            }
            Err(error) => self.end_recovery(Err(error.to_string())),
        }
    }

    pub(super) fn recover_for_a_frame(&mut self) {
        self.recover(PER_FRAME);
    }

    /// Recovers the whole past at once. Gives it up if the user stops that.
    pub(super) fn finish_recovery(&mut self) {
        let mut work = self.session.begin_work("recovering the past");
        while self.recovery.is_some() && work.goes_on(VirtualTime::default()) {
            self.recover_for_a_frame();
            self.drop_progress();
        }
        self.recover_before(&Action::Back);
    }

    /// Removes the message about the progress of the recovery, as the next frame would.
    pub(super) fn drop_progress(&mut self) {
        if self.toast_state.time_left.is_zero() {
            self.view.toast = None;
        }
    }

    /// Returns true if the action can be executed now. `Esc` gives the recovery up.
    pub(super) fn recover_before(&mut self, action: &Action) -> bool {
        match action {
            _ if self.recovery.is_none() => true,
            Action::Resize(_)
            | Action::Leave(_)
            | Action::Suspend
            | Action::Repaint
            | Action::Pause
            | Action::Words(_)
            | Action::ShowNotes(_)
            | Action::Pick(_)
            | Action::NextTab => true,
            Action::TurnNotes(_) if !self.activity.is_scripted() => true,
            Action::Undo if self.can_return() => true,
            Action::Back => {
                self.recovery = None;
                self.end_recovery(Err("you skipped it".to_owned()));
                false
            }
            _ => self.recover_past(),
        }
    }

    /// Continues any recovery for as long as an action may wait. Returns true if the past is complete.
    pub(super) fn recover_past(&mut self) -> bool {
        self.recover(PER_ACTION);
        self.recovery.is_none()
    }

    fn recover(&mut self, longest: Duration) {
        let Some(mut recovery) = self.recovery.take() else {
            return;
        };
        match recovery.advance(self.session.time_limit(longest)) {
            Ok(true) => {
                let past = recovery.finish(&mut self.session);
                self.end_recovery(past);
            }
            Ok(false) => {
                let (now, end) = recovery.progress();
                let text = format!("Recovering the past: {now} of {end} s. Esc continues without it");
                // It lasts until the next frame, and is not written to the journal.
                (self.view.toast, self.toast_state.time_left) = (
                    Some(Toast {
                        for_buttons: None,
                        text,
                        is_error: false,
                    }),
                    Duration::ZERO,
                );
                self.recovery = Some(recovery);
            }
            Err(reason) => self.end_recovery(Err(reason)),
        }
    }

    fn end_recovery(&mut self, past: Result<Past, String>) {
        let task = self.files.get().ends_at().map_or("", |_| " or task");
        self.files.get_mut().adopt_past(past.as_ref().ok());
        if past.is_err() {
            // This run lacks what its save has, so it must not replace that.
            self.autosave.saver.continues = None;
            if let Some(own) = &mut self.autosave.user_named_save {
                own.stamp = None;
            }
            if matches!(self.activity, UserActivity::Task(_)) {
                (self.activity, self.view.assignment) = (UserActivity::default(), None);
            }
        }
        self.view.permitted = self.files.get().permitted();
        self.session.end_at(self.files.get().ends_at());
        self.view.violation = self.session.violation();
        self.refresh_view();
        if past.is_err() {
            self.view.pace = Pace::Paused;
        }
        if self.session.work_done() == 0 {
            let continues = self.autosave.saver.continues;
            self.cx().begin_keeping(continues);
        }
        if let Err(reason) = past {
            self.cx().doubt(format!(
                "This is the stored state without its past{task}, because {reason}"
            ));
        }
    }

    /// Schedules a script for [`catch_up`](Self::catch_up). Afterwards the screen says if the run can
    /// differ from the recorded one.
    pub fn repeat_script(&mut self, script: Script) {
        // A share code can contain only a state.
        if let Some(until) = script.until.or(script.commands.last().map(|last| last.at)) {
            self.repeat_later(Repeat {
                commands: script.commands.clone(),
                until,
                events: script.after.unwrap_or(u32::MAX),
                back_to: None,
            });
            self.pending_run_replay.script = Some(Box::new(script));
        }
    }

    pub(super) fn check_repeated(&mut self, script: &Script) {
        match script.expected() {
            Some(state) if state != Fingerprint::of(self.session.snapshot()) => {
                self.cx().doubt(
                    "This is not the recorded run: here its commands lead to another state".to_owned(),
                );
            }
            None if script.is_of_other_simulator() => {
                self.cx().doubt(
                    "Another version recorded these commands, so this run can differ from that one"
                        .to_owned(),
                );
            }
            Some(_) | None => {}
        }
    }
}
