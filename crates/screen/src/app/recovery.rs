//! Recovers the past of an opened save in small steps, while the screen already shows its state.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::Step as Note;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Past, Save, shipped};

use super::{App, Repeat};
use crate::activity::UserActivity;
use crate::app::activity_handlers::refresh;
use crate::cluster::details::label;
use crate::cluster::progress::WORK_TIMEOUT;
use crate::cluster::session::{Playable, SessionHistoryRecovery};
use crate::state::action::Action;
use crate::state::view::{Pace, Toast};

/// Wall time for the recovery between two frames.
const TIME_LIMIT_PER_FRAME: Duration = Duration::from_millis(80);
/// Wall time for which an action waits for the recovery.
const TIME_LIMIT_PER_ACTION: Duration = Duration::from_secs(1);
/// The reason why a run has no past if the user has stopped the recovery.
const SKIPPED_BY_USER: &str = "you skipped it";

/// True if `past` begins with the scene that has these notes. Otherwise they were written for the saved
/// state, as when a teacher adds notes to a save.
fn starts_at_first_note(past: &Past, notes: &[Note]) -> bool {
    let has_same_notes = |save: &Save| {
        let texts = save.notes.iter().map(|note| &note.text);
        texts.eq(notes.iter().map(|note| &note.text))
    };

    match &past.start {
        Some(Begun::Save(save)) => has_same_notes(save),
        Some(Begun::Shipped(name)) => {
            shipped(name).is_some_and(|save| save.as_ref().is_ok_and(has_same_notes))
        }
        Some(Begun::Fresh { .. }) | None => false,
    }
}

impl<W: Playable> App<W> {
    /// Starts to recover the past of the cluster, if its save has one.
    pub(super) fn begin_recovering_past(&mut self, pose: Pose) {
        self.workspace.recovery = None;
        let Some(past) = self.workspace.session.world_mut().replace_past(None) else {
            return;
        };

        // Return to the note that was shown when the run was saved.
        if past.note < self.workspace.view.notes.steps.len() {
            self.workspace.view.notes.current = past.note;
            self.workspace.view.notes.is_answered = past.is_answered;
        }

        if let UserActivity::Free(free_play) = &mut self.activity
            && !starts_at_first_note(&past, &self.workspace.view.notes.steps)
        {
            free_play.playback.start_within_run();
        }

        match self.workspace.files.get().create_cluster_at_start_of_past(&past) {
            Ok(mut initial_world) => {
                label(
                    &mut initial_world,
                    self.workspace.session.story().labels().cloned(),
                );
                self.workspace.recovery =
                    Some(Box::new(SessionHistoryRecovery::new(initial_world, past, pose)));
            }
            Err(error) => self.apply_recovery_result(Err(error.to_string())),
        }
    }

    /// Advances any running recovery for the time that is available between two frames.
    pub(super) fn advance_recovery_for_frame(&mut self) {
        self.advance_recovery(TIME_LIMIT_PER_FRAME);
    }

    /// Blocks until the whole past is recovered. If the user cancels or time runs out, continues
    /// without the past.
    pub(super) fn block_until_past_recovered(&mut self) {
        let mut work = self
            .workspace
            .session
            .start_progress_tracker("recovering the past");
        while self.workspace.recovery.is_some() {
            let is_cancelled = !work.goes_on(VirtualTime::default());
            if is_cancelled && work.has_timed_out() {
                return self.cancel_recovery(format!(
                    "repeating it took longer than the limit of {} s. Without --repl and --do, there is no limit",
                    WORK_TIMEOUT.as_secs()
                ));
            }
            if is_cancelled {
                return self.cancel_recovery(SKIPPED_BY_USER.to_owned());
            }

            self.advance_recovery_for_frame();
            self.clear_recovery_progress_toast();
        }
    }

    /// Stops the running recovery, and continues with the stored state alone.
    fn cancel_recovery(&mut self, reason: String) {
        self.workspace.recovery = None;
        self.apply_recovery_result(Err(reason));
    }

    /// Removes the toast with the progress of the recovery, as the next frame would.
    pub(super) fn clear_recovery_progress_toast(&mut self) {
        // The progress toast is created with no time left.
        if self.workspace.toast_state.time_left.is_zero() {
            self.workspace.view.toast = None;
        }
    }

    /// Waits briefly for the recovery if `action` needs the past. Returns true if the action can be
    /// executed now. `Esc` cancels the recovery instead.
    pub(super) fn wait_for_recovery_before_action(&mut self, action: &Action) -> bool {
        if self.workspace.recovery.is_none() {
            return true;
        }

        match action {
            // These actions don't need the past.
            Action::Resize(_)
            | Action::Leave(_)
            | Action::Suspend
            | Action::Repaint
            | Action::Pause
            | Action::Words(_)
            | Action::ShowNotes(_)
            | Action::Pick(_)
            | Action::NextTab => true,
            Action::TurnNotes(_) if matches!(self.activity, UserActivity::Task(_)) => true,
            Action::Undo if self.should_undo_return_to_previous_screen() => true,

            Action::Back => {
                self.cancel_recovery(SKIPPED_BY_USER.to_owned());
                false
            }
            _ => self.try_finish_recovery(),
        }
    }

    /// Advances any running recovery for as long as an action may wait. Returns true if no recovery
    /// is running afterwards.
    pub(super) fn try_finish_recovery(&mut self) -> bool {
        self.advance_recovery(TIME_LIMIT_PER_ACTION);
        self.workspace.recovery.is_none()
    }

    /// Advances any running recovery until it ends, or until `time_limit` of wall time has passed.
    fn advance_recovery(&mut self, time_limit: Duration) {
        let Some(mut recovery) = self.workspace.recovery.take() else {
            return;
        };

        let is_complete =
            match recovery.continue_replay(self.workspace.session.start_wall_time_limit(time_limit)) {
                Ok(is_complete) => is_complete,
                Err(reason) => return self.apply_recovery_result(Err(reason)),
            };

        if is_complete {
            let recovery_result = recovery.replace_stored_session(&mut self.workspace.session);
            self.apply_recovery_result(recovery_result);
        } else {
            self.show_recovery_progress(&recovery);
            self.workspace.recovery = Some(recovery);
        }
    }

    /// Shows the progress in a toast that lasts until the next frame. The toast is set directly, so
    /// that it is not written to the journal.
    fn show_recovery_progress(&mut self, recovery: &SessionHistoryRecovery<W>) {
        let (now, end) = recovery.progress();
        self.workspace.view.toast = Some(Toast {
            text: format!("Recovering the past: {now} of {end} s. Esc continues without it"),
            for_buttons: None,
            is_error: false,
        });
        self.workspace.toast_state.time_left = Duration::ZERO;
    }

    /// Adopts the recovered past. After a failure, pauses at the stored state and says why.
    fn apply_recovery_result(&mut self, recovery_result: Result<Past, String>) {
        // Check for a task first, because a task is dropped together with its past.
        let had_task = self.workspace.files.get().task_end_time().is_some();
        let has_failed = recovery_result.is_err();

        self.workspace
            .files
            .get_mut()
            .adopt_past(recovery_result.as_ref().ok());
        if has_failed {
            self.detach_from_save_and_task();
        }

        // Refresh everything that depends on the task or on the past.
        self.workspace.view.permitted = self.workspace.files.get().permitted_command_kinds();
        self.workspace
            .session
            .end_at(self.workspace.files.get().task_end_time());
        self.workspace.view.violation = self.workspace.session.violation();
        refresh::refresh_view_and_notes(&mut self.workspace, &mut self.activity);
        if has_failed {
            self.workspace.view.pace = Pace::Paused;
        }

        // The recovery itself must not count as a change that needs an automatic save.
        if self.workspace.session.user_action_count() == 0 {
            let saved_version = self.workspace.autosave.saver.continued_version;
            self.workspace.reset_autosave(saved_version);
        }

        if let Err(reason) = recovery_result {
            let task_suffix = if had_task { " or task" } else { "" };
            self.workspace.show_lasting_error(format!(
                "This is the stored state without its past{task_suffix}, because {reason}"
            ));
        }
    }

    /// Turns a run whose past could not be recovered into free play that belongs to no save.
    fn detach_from_save_and_task(&mut self) {
        // The save still has the past that this run lacks, so the run must not replace the save.
        self.workspace.autosave.saver.continued_version = None;
        if let Some(named_save) = &mut self.workspace.autosave.user_named_save {
            named_save.stamp = None;
        }

        if matches!(self.activity, UserActivity::Task(_)) {
            self.activity = UserActivity::default();
            self.workspace.view.assignment = None;
        }
    }

    /// Schedules a script to be replayed by [`catch_up`](Self::catch_up). After the replay, the
    /// screen warns if the run can differ from the recorded one.
    pub fn repeat_script(&mut self, script: Script) {
        let last_command_time = script.commands.last().map(|command| command.at);
        let Some(until) = script.until.or(last_command_time) else {
            // A share code that contains only a state has nothing to replay.
            return;
        };

        self.repeat_later(Repeat {
            commands: script.commands.clone(),
            until,
            events: script.after.unwrap_or(u32::MAX),
            back_to: None,
        });
        self.workspace.pending_run_replay.script = Some(Box::new(script));
    }

    /// Warns if the replay of a script has not reached the recorded state. If the script has no
    /// such state, warns if another version of the simulator recorded it.
    pub(super) fn warn_if_replay_differs(&mut self, script: &Script) {
        match script.expected() {
            Some(expected_state) if expected_state != Fingerprint::of(self.workspace.session.snapshot()) => {
                self.workspace.show_lasting_error(
                    "This is not the recorded run: here its commands lead to another state".to_owned(),
                );
            }
            None if script.is_of_other_simulator() => {
                self.workspace.show_lasting_error(
                    "Another version recorded these commands, so this run can differ from that one"
                        .to_owned(),
                );
            }
            Some(_) | None => {}
        }
    }
}
