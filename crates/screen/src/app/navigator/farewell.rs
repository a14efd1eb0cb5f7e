//! Saves the user's work when the program exits, and says how to continue.

use std::path::Path;

use raft_play_files::save::folders::{LAST, SPARE};
use raft_play_syntax::shell::quote_for_shell;

use super::Navigator;
use crate::activity::UserActivity;
use crate::app::handlers::quitting;
use crate::state::opening::Opening;
use crate::workspace::Workspace;

impl Navigator {
    /// Saves the work before the program exits, and returns the text to print then.
    pub(crate) fn save_and_format_farewell(&self, cx: &mut Workspace) -> Result<String, String> {
        cx.run.sync_files();
        let mut lines = cx.run.drain_complaints();
        let farewell = self.save_before_exit(cx)?;

        let search_origin = self.describe_return_to_search_origin(cx);
        if let Some(command) = format_data_folder_command(self.data_folder.as_deref(), cx)
            && !continues_in_data_folder(self.is_in_data_folder, &self.activity)
            && search_origin.as_ref() != Some(&command)
        {
            lines.push(format!("To open your data folder: {command}"));
        }
        if let Some(command) = search_origin {
            lines.push(format!("To continue from before the search: {command}"));
        }
        lines.push(farewell);
        Ok(lines.join("\n"))
    }

    /// Saves the cluster if it is worth saving. Returns the message that says how to continue.
    fn save_before_exit(&self, cx: &mut Workspace) -> Result<String, String> {
        let has_work = cx.has_work();

        // The cluster of a lecture or the course is not the user's until the user changes it.
        if self.activity.is_scripted() && !has_work {
            return Ok(self.format_farewell(cx));
        }

        if quitting::has_autosave_history(cx) {
            cx.autosave.saver.wait_for_pending_save();
            // Forget the last saved state, so that the run is written even if it has not changed.
            cx.autosave.saver.saved_fingerprint = None;
            cx.flush_autosave()?;
            return Ok(self.format_farewell_after_autosave(cx, has_work));
        }

        // Without a history, an untouched cluster must not overwrite the earlier work in `last`.
        let is_untouched = !has_work && self.action_count == 0;
        if is_untouched && cx.files.can_save_last() && cx.files.has_last_save() {
            return Ok(self
                .format_resume_hint(cx)
                .unwrap_or_else(|| format_unchanged_farewell(cx)));
        }

        quitting::save_last(cx)?;
        Ok(self.format_farewell(cx))
    }

    /// Returns the exit message after the final automatic save, e.g.
    /// `To continue: raft-play --load last`.
    fn format_farewell_after_autosave(&self, cx: &Workspace, has_work: bool) -> String {
        let resume_hint = self.format_resume_hint(cx);

        // There is no name if the run was not worth saving.
        let Some(save_name) = cx.autosave.saver.last_save_name else {
            return resume_hint.unwrap_or_else(|| format_unchanged_farewell(cx));
        };
        let program = cx.machine_vtable().program;
        let load_command = format!("{program} --load {save_name}");

        // The data folder lacks the shown moment if the user has gone back in time.
        let is_work_in_data_folder = continues_in_data_folder(self.is_in_data_folder, &self.activity)
            && cx.run.is_mirrored_to_data_folder();
        match resume_hint {
            Some(hint) if has_work && !is_work_in_data_folder => {
                format!("Your own actions: {load_command}\n{hint}")
            }
            Some(hint) => hint,
            None if matches!(self.activity, UserActivity::Task(_)) => cx.files.farewell_message(),
            None if save_name == SPARE => {
                format!("`{LAST}` can't be read, and stays as it is. To continue: {load_command}")
            }
            None => format!("To continue: {load_command}"),
        }
    }

    /// Returns the message to print after the program exits, e.g. `To continue: raft-play learn`.
    pub(crate) fn format_farewell(&self, cx: &Workspace) -> String {
        self.format_resume_hint(cx)
            .unwrap_or_else(|| cx.files.farewell_message())
    }

    /// Says how to resume the data folder, the lecture, the course or the quiz, e.g.
    /// `To continue: raft-play learn`.
    ///
    /// Returns `None` for other activities, and for a lecture that is still at its first slide.
    fn format_resume_hint(&self, cx: &Workspace) -> Option<String> {
        if continues_in_data_folder(self.is_in_data_folder, &self.activity) {
            return Some(format!(
                "To continue: {}",
                format_data_folder_command(self.data_folder.as_deref(), cx)?
            ));
        }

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
}

/// Returns the exit message for a cluster that was not saved, because the user changed nothing.
fn format_unchanged_farewell(cx: &Workspace) -> String {
    let program = cx.machine_vtable().program;
    format!("You changed nothing in this cluster. To continue your earlier work: {program} --load last")
}

/// Returns the command that opens the user's data folder, e.g. `raft-play --data-dir d`.
pub(super) fn format_data_folder_command(folder: Option<&Path>, cx: &Workspace) -> Option<String> {
    let path = folder?.to_string_lossy();
    // Otherwise the path would be taken for an option.
    let prefix = if path.starts_with('-') { "./" } else { "" };
    let argument = quote_for_shell(&format!("{prefix}{path}"));
    Some(format!("{} --data-dir {argument}", cx.machine_vtable().program))
}

/// True if the shown cluster continues from the data folder. The folder stores no task or lecture.
fn continues_in_data_folder(is_in_data_folder: bool, activity: &UserActivity) -> bool {
    is_in_data_folder && matches!(activity, UserActivity::Free(_))
}
