//! The toast: a short message to the user, such as a refusal.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::explain::UnobservedLeader;

use super::Workspace;
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::situation::describe_unobserved_leader;
use crate::input::keymap::key_for;
use crate::state::prompt::format_missing_server_error;
use crate::state::view::Toast;
use crate::store::error::FileError;

/// How long a toast is visible.
pub(crate) const TOAST_DURATION: Duration = Duration::from_secs(4);
/// How long a warning or an answer stays, unless the user acts.
const LONG_TOAST_DURATION: Duration = Duration::from_secs(60);

/// The state of the toast, besides its text.
#[derive(Default)]
pub(crate) struct ToastState {
    pub(crate) time_left: Duration,
    /// Lines for the log file. `None` if logging is off.
    pub(crate) journal: Option<Vec<String>>,
    /// The toast in structured form, if it answers "Can this happen?".
    pub(crate) verdict: Option<CanThisHappenVerdict>,
    /// True if the toast says that there is no leader. It must not outlast an election.
    pub(crate) reports_missing_leader: bool,
    /// True if the user can only type lines, and has no keys.
    pub(crate) is_at_prompt: bool,
    /// True while the lines come from a pipe or from `--do`, and not from a person.
    pub(crate) is_in_script: bool,
    /// Warnings about the files that were opened last. The prompt prints them, but they don't make
    /// the typed command fail.
    pub(crate) file_warnings: Vec<String>,
    /// The number of clusters that have replaced the first one.
    pub(crate) opening_count: u64,
}

impl ToastState {
    pub(crate) const fn command_prefix(&self) -> CommandPrefix {
        if self.is_at_prompt {
            CommandPrefix::Nothing
        } else {
            CommandPrefix::Colon
        }
    }

    /// Returns the name of the key for `command`. If it has no key, or the user is at the prompt,
    /// returns the command to type.
    pub(crate) fn key_or_command_for(&self, command: &str) -> String {
        match key_for(command) {
            Some(key) if !self.is_at_prompt => key,
            Some(_) | None => self.format_command(command),
        }
    }

    /// Sets a command off from the sentence around it: with `:` on the screen, and with backticks at
    /// the prompt.
    pub(crate) fn format_command(&self, command: &str) -> String {
        if self.is_at_prompt {
            format!("`{command}`")
        } else {
            format!(":{command}")
        }
    }
}

/// An answer to "Can this happen?".
#[derive(Clone, Debug, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CanThisHappenVerdict {
    pub(crate) headline: String,
    pub(crate) reason: String,
    pub(crate) is_bad: bool,
}

impl Workspace {
    pub(crate) fn show_notice(&mut self, text: impl Into<String>) {
        self.show_toast(text.into(), false);
    }

    /// Shows a notice that names keys. Hosts with buttons show `text_for_buttons` instead.
    pub(crate) fn show_notice_with_keys(
        &mut self,
        text: impl Into<String>,
        text_for_buttons: impl Into<String>,
    ) {
        self.show_notice(text);
        self.set_toast_text_for_buttons(text_for_buttons.into());
    }

    /// Sets the wording of the current toast for hosts that have buttons instead of keys.
    pub(crate) fn set_toast_text_for_buttons(&mut self, text: String) {
        if let Some(toast) = &mut self.view.toast {
            toast.for_buttons = Some(text);
        }
    }

    pub(crate) fn show_error(&mut self, text: impl Into<String>) {
        self.show_toast(text.into(), true);
    }

    /// Shows an error for a minute, or until the user acts.
    pub(crate) fn show_lasting_error(&mut self, text: String) {
        self.show_error(text);
        self.prolong_toast();
    }

    /// Keeps the current toast visible for a minute, or until the user acts.
    pub(crate) fn prolong_toast(&mut self) {
        self.toast_state.time_left = LONG_TOAST_DURATION;
    }

    /// Replaces the current toast, and logs the text in the journal.
    fn show_toast(&mut self, text: String, is_error: bool) {
        // Log the pending story lines first, so that the journal stays in order.
        self.flush_story_to_journal();
        if let Some(journal) = &mut self.toast_state.journal {
            let now = self.run.cluster().now;
            let marker = if is_error { '!' } else { '-' };
            journal.push(format!("{now:>9}  {marker} {text}"));
        }

        self.view.toast = Some(Toast {
            text,
            for_buttons: None,
            is_error,
        });
        self.toast_state.time_left = TOAST_DURATION;
        self.toast_state.verdict = None;
        self.toast_state.reports_missing_leader = false;
    }

    /// Moves the new lines of the story to the journal.
    pub(crate) fn flush_story_to_journal(&mut self) {
        let lines = self
            .run
            .story_mut()
            .unlogged_lines
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default();
        if let Some(journal) = &mut self.toast_state.journal {
            journal.extend(lines.iter().map(|line| format!("{:>9}  {}", line.at, line.long)));
        }
    }

    /// Shows why a file or a task has refused an action, and the command that helps.
    pub(crate) fn show_file_error(&mut self, error: &FileError) {
        self.show_error(error.describe_with_hint(self.toast_state.command_prefix()));
    }

    /// Shows the session's latest problem outside of the run, such as one with the servers' files.
    /// Discards earlier ones.
    pub(crate) fn show_session_error(&mut self) {
        let latest_error = self.run.drain_complaints().pop();
        if let Some(error) = latest_error {
            self.show_error(error);
            self.prolong_toast();
        }
    }

    /// Shows e.g. `There is no S7. The servers are S1 to S5`.
    pub(crate) fn show_missing_server_error(&mut self, id: NodeId) {
        let error = format_missing_server_error(self.run.cluster(), self.server_names(), id);
        self.show_error(error);
    }

    /// Shows that there is no leader. If no server can win an election, waiting won't help, so the
    /// error gives that reason instead of `advice_to_wait`.
    pub(crate) fn show_no_leader_error(&mut self, advice_to_wait: String) {
        let text = if let Some(unobserved) = UnobservedLeader::find(self.run.cluster()) {
            describe_unobserved_leader(unobserved, self.server_names())
        } else if let Some(reason) = self.current_frame().explain_why_no_leader() {
            format!("There is no leader. {reason}")
        } else {
            advice_to_wait
        };
        self.show_error(text);
        self.toast_state.reports_missing_leader = true;
    }

    /// Removes a "There is no leader" toast once a leader has been elected.
    pub(super) fn drop_outdated_toast(&mut self) {
        if self.toast_state.reports_missing_leader && !self.run.cluster().leaders().is_empty() {
            self.view.toast = None;
            self.toast_state.reports_missing_leader = false;
        }
    }
}

/// Joins two sentences with one period: `Opened.` and `Saved` give `Opened. Saved`. If `first` is
/// empty, returns only `second`.
pub(crate) fn join_sentences(first: &str, second: &str) -> String {
    match first.trim_end_matches('.') {
        "" => second.to_owned(),
        first => format!("{first}. {second}"),
    }
}
