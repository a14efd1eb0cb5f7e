//! Tells the user that a cluster was opened, and what has become of the previous one.

use super::Navigator;
use crate::state::view::Pace;
use crate::workspace::Workspace;
use crate::workspace::toast::join_sentences;

/// Shows a warning about the file that was just opened, in front of any current message.
pub(super) fn show_file_warning(cx: &mut Workspace, warning: String) {
    if cx.toast_state.is_at_prompt {
        cx.toast_state.file_warnings.push(warning);
        return;
    }

    match &mut cx.view.toast {
        Some(toast) => toast.text = format!("{warning}. {}", toast.text),
        None => cx.show_notice(warning),
    }
    cx.prolong_toast();
}

/// Confirms that a cluster was opened, and says how to go on, e.g. `Opened. Space starts it`.
pub(super) fn show_opened_notice(cx: &mut Workspace) {
    let text = if cx.toast_state.is_at_prompt || cx.view.pace != Pace::Paused {
        "Opened"
    } else if cx.view.notes.steps.is_empty() {
        "Opened. Space starts it"
    } else {
        "Opened. Follow the notes"
    };
    cx.show_notice_with_keys(text, "");
}

impl Navigator {
    /// Tells the user what has become of the cluster that was just replaced.
    ///
    /// `previous_save_result` is `None` if the cluster had no work to save as `previous`.
    /// `loses_data_folder` is true if undo can't reach the cluster in the data folder any more.
    pub(super) fn report_closed_cluster(
        &self,
        cx: &mut Workspace,
        previous_save_result: Option<Result<(), String>>,
        loses_data_folder: bool,
    ) {
        if self.is_in_data_folder {
            cx.show_notice(format!(
                "This cluster runs without files, and your data folder stays as it is. {} returns to it",
                format_return_keys(cx)
            ));
        } else if loses_data_folder {
            cx.show_notice(
                "This cluster runs without files. To go on in your data folder, start the program again",
            );
        } else if previous_save_result == Some(Ok(())) {
            append_previous_save_notice(cx);
        }

        if let Some(Err(message)) = previous_save_result {
            cx.show_error(message);
        }
    }
}

/// Returns the keys that return to the previous screen, e.g. `u` or `x and then u`.
fn format_return_keys(cx: &Workspace) -> String {
    // In the course, `u` undoes a move, so the user must leave the course first.
    let prefix = if cx.view.course.is_some() {
        "x and then "
    } else {
        ""
    };
    format!("{prefix}{}", cx.toast_state.key_or_command_for("undo"))
}

/// Adds to the toast that the replaced cluster is saved as `previous`.
fn append_previous_save_notice(cx: &mut Workspace) {
    const NOTICE_FOR_BUTTONS: &str = "Your cluster is saved as “previous” in the list of scenes";

    // In the course, `u` undoes a move instead of returning.
    let undo_key = cx.toast_state.key_or_command_for("undo");
    let undo_hint = if cx.view.course.is_none() {
        format!(", and {undo_key} returns to it")
    } else {
        String::new()
    };
    let notice_for_keys = format!("Your cluster is saved as `previous`{undo_hint}");

    // Make sure that there is a toast to append to.
    if cx.view.toast.is_none() {
        cx.show_notice("");
    }
    if let Some(toast) = &mut cx.view.toast {
        let text_for_buttons = toast.for_buttons.as_ref().unwrap_or(&toast.text);
        toast.for_buttons = Some(join_sentences(text_for_buttons, NOTICE_FOR_BUTTONS));
        toast.text = join_sentences(&toast.text, &notice_for_keys);
    }
    if let Some(verdict) = &mut cx.toast_state.verdict {
        verdict.reason = join_sentences(&verdict.reason, NOTICE_FOR_BUTTONS);
    }
}
