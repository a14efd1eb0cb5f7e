//! Tells the user that a cluster was opened, and what has become of the previous one.

use crate::app::App;
use crate::cluster::session::Playable;
use crate::state::view::Pace;

impl<W: Playable> App<W> {
    /// Shows a warning about the file that was just opened, in front of any current message.
    pub(super) fn show_file_warning(&mut self, warning: String) {
        if self.workspace.toast_state.is_at_prompt {
            self.workspace.toast_state.file_warnings.push(warning);
            return;
        }

        match &mut self.workspace.view.toast {
            Some(toast) => toast.text = format!("{warning}. {}", toast.text),
            None => self.workspace.show_notice(warning),
        }
        self.workspace.prolong_toast();
    }

    /// Confirms that a cluster was opened, and says how to go on, e.g. `Opened. Space starts it`.
    pub(super) fn show_opened_notice(&mut self) {
        let text = if self.workspace.toast_state.is_at_prompt || self.workspace.view.pace != Pace::Paused {
            "Opened"
        } else if self.workspace.view.notes.steps.is_empty() {
            "Opened. Space starts it"
        } else {
            "Opened. Follow the notes"
        };
        self.workspace.show_notice_with_keys(text, "");
    }

    /// Tells the user what has become of the cluster that was just replaced.
    ///
    /// `previous_save_result` is `None` if the cluster had no work to save as `previous`.
    /// `loses_data_folder` is true if undo can't reach the cluster in the data folder any more.
    pub(super) fn report_closed_cluster(
        &mut self,
        previous_save_result: Option<Result<(), String>>,
        loses_data_folder: bool,
    ) {
        if self.navigation_history.is_in_data_folder {
            self.workspace.show_notice(format!(
                "This cluster runs without files, and your data folder stays as it is. {} returns to it",
                self.format_return_keys()
            ));
        } else if loses_data_folder {
            self.workspace.show_notice(
                "This cluster runs without files. To go on in your data folder, start the program again",
            );
        } else if previous_save_result == Some(Ok(())) {
            self.append_previous_save_notice();
        }

        if let Some(Err(message)) = previous_save_result {
            self.workspace.show_error(message);
        }
    }

    /// Returns the keys that return to the previous screen, e.g. `u` or `x and then u`.
    fn format_return_keys(&self) -> String {
        // In the course, `u` undoes a move, so the user must leave the course first.
        let prefix = if self.workspace.view.course.is_some() {
            "x and then "
        } else {
            ""
        };
        format!(
            "{prefix}{}",
            self.workspace.toast_state.key_or_command_for("undo")
        )
    }

    /// Adds to the toast that the replaced cluster is saved as `previous`.
    fn append_previous_save_notice(&mut self) {
        const NOTICE_FOR_BUTTONS: &str = "Your cluster is saved as “previous” in the list of scenes";

        // In the course, `u` undoes a move instead of returning.
        let undo_hint = if self.workspace.view.course.is_none() {
            format!(
                ", and {} returns to it",
                self.workspace.toast_state.key_or_command_for("undo")
            )
        } else {
            String::new()
        };
        let notice_for_keys = format!("Your cluster is saved as `previous`{undo_hint}");

        // Make sure that there is a toast to append to.
        if self.workspace.view.toast.is_none() {
            self.workspace.show_notice("");
        }
        if let Some(toast) = &mut self.workspace.view.toast {
            let text_for_buttons = toast.for_buttons.as_ref().unwrap_or(&toast.text);
            toast.for_buttons = Some(join_sentences(text_for_buttons, NOTICE_FOR_BUTTONS));
            toast.text = join_sentences(&toast.text, &notice_for_keys);
        }
        if let Some(verdict) = &mut self.workspace.toast_state.verdict {
            verdict.reason = join_sentences(&verdict.reason, NOTICE_FOR_BUTTONS);
        }
    }
}

/// Joins two sentences with one period: `Opened.` and `Saved` give `Opened. Saved`. If `first` is
/// empty, returns only `second`.
fn join_sentences(first: &str, second: &str) -> String {
    match first.trim_end_matches('.') {
        "" => second.to_owned(),
        first => format!("{first}. {second}"),
    }
}
