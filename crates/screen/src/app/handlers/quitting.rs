//! Saves the user's work when the program quits or is suspended.

use std::path::PathBuf;
use std::time::Duration;

use super::saving::{self, SaveOutcome};
use crate::state::action::Exit;
use crate::workspace::Workspace;
use crate::workspace::autosave::LeaveReason;
use crate::workspace::pending::AppRequest;

/// Saves the cluster as `last` and returns the path of the save.
pub(crate) fn save_last(cx: &mut Workspace) -> Result<PathBuf, String> {
    cx.autosave.saver.wait_for_pending_save();
    cx.run.sync_files();

    let pose = cx.prepare_plain_save();
    Ok(cx.files.save_last(cx.run.world_mut(), pose)?)
}

/// Asks the host to exit, unless the user must first be warned that work would be lost.
pub(crate) fn save_and_quit_or_warn(cx: &mut Workspace, exit: Exit) {
    let save_outcome = saving::wait_for_background_save(cx, Duration::MAX);

    let is_requested_by_user = matches!(exit, Exit::Quit | Exit::Interrupt);
    if !is_requested_by_user {
        return cx.request_exit(exit);
    }

    // Stay open, because the screen shows the save's error or asks whether to overwrite a file.
    if save_outcome == Some(SaveOutcome::NotWritten) {
        return;
    }

    match cx.save_before_closing(LeaveReason::Quitting) {
        Ok(()) => cx.request_exit(exit),
        Err(warning) => cx.show_lasting_error(warning),
    }
}

/// Asks the host to suspend the program. It may never resume, so the work is saved first.
pub(crate) fn save_and_suspend(cx: &mut Workspace) {
    if has_autosave_history(cx) && cx.has_work() {
        let save_result = cx.flush_autosave();
        if let Err(reason) = save_result {
            cx.show_error(format!("Your work is not saved automatically: {reason}"));
        }
    }

    cx.host_output.request = Some(AppRequest::Suspend);
}

/// True if the host keeps a history of automatic saves, and this cluster can be saved in it.
pub(crate) fn has_autosave_history(cx: &Workspace) -> bool {
    cx.autosave.saver.slots.is_some() && cx.files.can_save_last()
}
