//! Saves the user's work when the program quits or is suspended, and tells hosts what is saved.

use std::path::PathBuf;
use std::time::Duration;

use raft_play_files::save::SavedRun;
use raft_play_files::save::shelf::{LAST, SPARE};

use super::saving::SaveOutcome;
use super::{App, AppRequest, Navigation};
use crate::activity::UserActivity;
use crate::cluster::clock::Clock;
use crate::cluster::session::Playable;
use crate::state::action::Exit;
use crate::state::opening::Opening;
use crate::state::view::OpenRow;
use crate::workspace::autosave::LeaveReason;

/// Number of automatic saves that are listed right after the user's named saves. Older automatic
/// saves are listed after the included scenes.
const RECENT_AUTOSAVE_COUNT: usize = 6;

impl<W: Playable> App<W> {
    /// Turns on automatic saves: the user's work is saved as `last` soon after each action.
    ///
    /// Actions before this call count as the host's, not the user's.
    pub fn save_automatically(&mut self, clock: Clock) {
        self.workspace.autosave.saver.clock = Some(clock);
        self.navigation_history.action_count = 0;
    }

    /// Saves the cluster as `last` and returns the path of the save.
    pub fn save_last(&mut self) -> Result<PathBuf, String> {
        self.workspace.autosave.saver.wait_for_pending_save();
        self.workspace.session.sync_files();

        let pose = self.workspace.prepare_plain_save();
        Ok(self
            .workspace
            .files
            .get_mut()
            .save_last(self.workspace.session.world_mut(), pose)?)
    }

    /// Asks the host to exit, unless the user must first be warned that work would be lost.
    pub(super) fn save_and_quit_or_warn(&mut self, exit: Exit) {
        let save_outcome = self.wait_for_background_save(Duration::MAX);

        let is_requested_by_user = matches!(exit, Exit::Quit | Exit::Interrupt);
        if !is_requested_by_user {
            return self.request_exit(exit);
        }

        // Stay open, because the screen shows the save's error or asks whether to overwrite a file.
        if save_outcome == Some(SaveOutcome::NotWritten) {
            return;
        }

        match self.workspace.save_before_closing(LeaveReason::Quitting) {
            Ok(()) => self.request_exit(exit),
            Err(warning) => self.workspace.show_lasting_error(warning),
        }
    }

    /// Asks the host to suspend the program. It may never resume, so the work is saved first.
    pub(super) fn save_and_suspend(&mut self) {
        if self.has_autosave_history() && self.workspace.has_work() {
            let save_result = self.workspace.flush_autosave();
            if let Err(reason) = save_result {
                self.workspace
                    .show_error(format!("Your work is not saved automatically: {reason}"));
            }
        }

        self.workspace.host_output.request = Some(AppRequest::Suspend);
    }

    /// True if the host keeps a history of automatic saves, and this cluster can be saved in it.
    fn has_autosave_history(&self) -> bool {
        self.workspace.autosave.saver.slots.is_some() && self.workspace.files.get().can_save_last()
    }

    /// Asks the host to exit, without checking for unsaved work.
    pub(crate) fn request_exit(&mut self, exit: Exit) {
        self.workspace.host_output.request = Some(AppRequest::Leave(exit));
    }

    /// Saves the cluster as `last` before the program exits, and returns the text to print then,
    /// e.g. `To continue: raft-play --load last`.
    ///
    /// A cluster that the user has only watched does not replace earlier work in `last`.
    pub fn leave(&mut self) -> Result<String, String> {
        self.workspace.session.sync_files();
        let mut lines = self.workspace.session.drain_complaints();
        let farewell = self.save_before_exit()?;

        if let Some(instruction) = self.describe_return_to_search_origin() {
            lines.push(format!("To continue from before the search: {instruction}"));
        }
        lines.push(farewell);
        Ok(lines.join("\n"))
    }

    /// Saves the cluster if it is worth saving. Returns the message that says how to continue.
    fn save_before_exit(&mut self) -> Result<String, String> {
        let has_work = self.workspace.has_work();

        // The cluster of a lecture or the course is not the user's until the user changes it.
        if self.activity.is_scripted() && !has_work {
            return Ok(self.farewell());
        }

        if self.has_autosave_history() {
            self.workspace.autosave.saver.wait_for_pending_save();
            // Forget the last saved state, so that the run is written even if it has not changed.
            self.workspace.autosave.saver.saved_fingerprint = None;
            self.workspace.flush_autosave()?;
            return Ok(self.format_farewell_after_autosave(has_work));
        }

        // Without a history, an untouched cluster must not overwrite the earlier work in `last`.
        let is_untouched = !has_work && self.navigation_history.action_count == 0;
        if is_untouched
            && self.workspace.files.get().can_save_last()
            && self.workspace.files.get().has_last_save()
        {
            return Ok(self.format_unchanged_farewell());
        }

        self.save_last()?;
        Ok(self.farewell())
    }

    /// Returns the exit message after the final automatic save, e.g.
    /// `To continue: raft-play --load last`.
    fn format_farewell_after_autosave(&self, has_work: bool) -> String {
        let resume_hint = self.format_resume_hint();

        // There is no name if the run was not worth saving.
        let Some(save_name) = self.workspace.autosave.saver.last_save_name else {
            return resume_hint.unwrap_or_else(|| self.format_unchanged_farewell());
        };
        let program = self.workspace.machine_vtable().program;
        let load_command = format!("{program} --load {save_name}");

        match resume_hint {
            Some(hint) if has_work => format!("Your own actions: {load_command}\n{hint}"),
            Some(hint) => hint,
            None if matches!(self.activity, UserActivity::Task(_)) => {
                self.workspace.files.get().farewell_message()
            }
            None if save_name == SPARE => {
                format!("`{LAST}` can't be read, and stays as it is. To continue: {load_command}")
            }
            None => format!("To continue: {load_command}"),
        }
    }

    /// Returns the exit message for a cluster that was not saved, because the user changed nothing.
    fn format_unchanged_farewell(&self) -> String {
        let program = self.workspace.machine_vtable().program;
        format!("You changed nothing in this cluster. To continue your earlier work: {program} --load last")
    }

    /// Returns the message to print after the program exits, e.g. `To continue: raft-play learn`.
    pub fn farewell(&self) -> String {
        self.format_resume_hint()
            .unwrap_or_else(|| self.workspace.files.get().farewell_message())
    }

    /// Says how to resume the lecture, the course or the quiz, e.g. `To continue: raft-play learn`.
    ///
    /// Returns `None` for other activities, and for a lecture that is still at its first slide.
    fn format_resume_hint(&self) -> Option<String> {
        if let Some(lecture) = self.activity.ongoing_lecture() {
            let is_at_first_slide = lecture.slide_address().numbers == (1, 1);
            if is_at_first_slide {
                return None;
            }
            return Some(format!("To continue: {}", lecture.format_resume_command()));
        }

        let position = self.activity.opening_at_current_position()?;
        let command_line = position.command_line_to_resume()?;
        let goal = if matches!(position, Opening::Quiz(..)) {
            "repeat this quiz"
        } else {
            "continue"
        };
        Some(format!("To {goal}: {command_line}"))
    }

    /// Returns why the automatic save has failed, or `None` if no work is at risk.
    pub fn unsaved(&self) -> Option<&str> {
        let saver = &self.workspace.autosave.saver;
        let work_done = self.workspace.session.user_action_count();

        // Work is settled if the user has saved it by hand, or has agreed to drop it.
        let is_settled = saver.settled_work == Some(work_done);
        if work_done == 0 || is_settled {
            return None;
        }
        saver.failure.as_deref()
    }

    /// Returns the current run, or `None` if opening the current address would reproduce it.
    pub fn changed_run(&mut self) -> Option<SavedRun> {
        let is_described_by_address = self.activity.opening_at_current_position().is_some()
            || self.activity.is_editing_logs(&self.workspace.session);
        let is_changed = self.navigation_history.action_count > 0 || self.workspace.has_work();
        if is_described_by_address || !is_changed {
            return None;
        }
        self.workspace.capture_run_for_save()
    }

    /// Takes what the user has opened since the last call. Always `None` outside a web page.
    pub fn take_navigation(&mut self) -> Option<Navigation> {
        self.navigation_history.pending_navigation.take()
    }

    /// Lists the saves in display order: the user's named saves, recent automatic saves, the
    /// included scenes, and older automatic saves.
    pub(super) fn list_saves(&self) -> Vec<OpenRow> {
        let mut file_rows = self.workspace.files.get().list_saves();
        let mut autosaves = match &self.workspace.autosave.saver.slots {
            Some(slots) => slots.list_autosaves_as_open_dialog_rows(),
            None => Vec::new(),
        };

        // An automatic save can also be in the list of files. List it only once.
        for autosave in &mut autosaves {
            let Some(index) = file_rows.iter().position(|row| row.name == autosave.name) else {
                continue;
            };
            let file_row = file_rows.remove(index);

            // For a save without a label, the file's row has the title, or why it can't be read.
            if autosave.title.is_empty() {
                *autosave = file_row;
            }
        }

        let older_autosaves = autosaves.split_off(autosaves.len().min(RECENT_AUTOSAVE_COUNT));
        let (named_saves, included_scenes) = file_rows.into_iter().partition(OpenRow::is_user_save);
        [named_saves, autosaves, included_scenes, older_autosaves].concat()
    }
}
