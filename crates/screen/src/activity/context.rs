//! The parts that an activity may use: the cluster, the view, the files, and messages to the user.

use std::time::Duration;

use raft_simulator::playground::Command;

use super::autosave::AutosaveState;
use super::notes::notes_from_steps;
use crate::cluster::session::{Playable, Session, SessionHistoryRecovery};
use crate::cluster::values::{highest_x_value_in_logs, parse_x_value};
use crate::describe::command_prefix::CommandPrefix;
use crate::input::keymap::key_for;
use crate::state::view::{Pace, Selection, Toast, View};
use crate::store::files::{OpenedCluster, ScreenFiles};
use crate::store::history::SaveHash;

/// How long a toast is visible.
pub(crate) const TOAST_DURATION: Duration = Duration::from_secs(4);
/// How long a warning or an answer stays, unless the user acts.
const LONG_TOAST_DURATION: Duration = Duration::from_secs(60);

/// Borrows the parts of the application that an activity can read and change.
pub(crate) struct ActivityContext<'a, W: Playable> {
    pub(crate) session: &'a mut Session<W>,
    pub(crate) view: &'a mut View,
    pub(crate) files: &'a mut dyn ScreenFiles<W>,
    pub(crate) toast_state: &'a mut ToastState,
    pub(crate) autosave: &'a mut AutosaveState,
    pub(crate) recovery: &'a mut Option<Box<SessionHistoryRecovery<W>>>,
    /// The number in the user's last proposal of `x`.
    pub(crate) last_proposed_value: &'a mut u64,
}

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

impl<W: Playable> ActivityContext<'_, W> {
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
            let now = self.session.snapshot().now;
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
        let lines = self.session.drain_journal();
        if let Some(journal) = &mut self.toast_state.journal {
            journal.extend(lines.iter().map(|line| format!("{:>9}  {}", line.at, line.long)));
        }
    }

    /// Pauses time and syncs the nodes' files, because the user may switch the computer off while
    /// time is paused.
    pub(crate) fn pause(&mut self) {
        self.view.pace = Pace::Paused;
        self.session.stay();
        self.session.sync_files();
    }

    /// Returns the number for the next proposal `x=…`. It is higher than all earlier ones.
    pub(crate) fn next_proposal_value(&self) -> u64 {
        // The logs are not enough: a lost write is in no log. The counter of proposals is not enough
        // either, because it is not saved. But a save has the commands.
        let highest_in_commands = self.highest_value_in_commands();
        let highest_in_logs = highest_x_value_in_logs(self.session.snapshot());
        highest_in_commands
            .max(*self.last_proposed_value)
            .max(highest_in_logs)
            + 1
    }

    /// Returns the highest number that the run's commands have proposed, or 0.
    fn highest_value_in_commands(&self) -> u64 {
        let example_command = self.session.story().machine_vtable().example;

        let mut highest = 0;
        for timed in self.session.commands() {
            let Command::Propose { command, .. } = &timed.command else {
                continue;
            };
            if let Some(value) = parse_x_value(command) {
                highest = highest.max(value);
            } else if *command == example_command(highest + 1) {
                // A custom state machine has numbered example commands instead of `x=…`.
                highest += 1;
            }
        }
        highest
    }

    /// Replaces the current cluster with `opened`, and pauses. The caller must have saved the user's
    /// work. `continued_version` is the automatic save that the new cluster was opened from.
    pub(crate) fn replace_cluster(&mut self, opened: OpenedCluster<W>, continued_version: Option<SaveHash>) {
        let OpenedCluster {
            world, title, notes, ..
        } = opened;
        self.replace_session(world);

        *self.last_proposed_value = 0;
        *self.recovery = None;
        self.autosave.user_named_save = None;
        self.toast_state.opening_count += 1;

        self.view.title = title;
        self.view.notes = notes_from_steps(notes);
        self.view.permitted = self.files.permitted_command_kinds();
        self.reset_view();

        self.reset_autosave(continued_version);
    }

    /// Starts a session for `world`. It inherits the settings and the files of the current session.
    fn replace_session(&mut self, world: W) {
        // The last story lines of the old session would be lost otherwise.
        self.flush_story_to_journal();

        let mut session = Session::new(world);
        if self.toast_state.journal.is_some() {
            session.keep_journal();
        }

        let previous_session = std::mem::replace(self.session, session);
        self.session.take_over(previous_session);
        self.session.sync_files();
        self.session.end_at(self.files.task_end_time());
    }

    /// Clears the parts of the view that refer to the previous cluster, and pauses.
    fn reset_view(&mut self) {
        let view = &mut *self.view;
        view.selection = Selection::Leader;
        view.last_leader = None;
        view.welcomes = false;

        view.overlay = None;
        view.toast = None;
        view.assignment = None;
        view.course = None;

        view.log_scroll = None;
        view.story_scroll = None;
        view.disk_scroll = None;

        view.pace = Pace::Paused;
        view.violation = self.session.violation();
    }
}
