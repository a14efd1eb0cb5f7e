//! The parts that an activity may use: the cluster, the view, the files, and messages to the user.

use std::time::Duration;

use raft_consensus::types::LogIndex;
use raft_simulator::playground::{ClusterView, Command};

use super::autosave::AutosaveState;
use super::notes::with_steps;
use crate::cluster::session::{Playable, Session, SessionHistoryRecovery};
use crate::input::keymap::key_for;
use crate::state::view::{Pace, Selection, Toast, View};
use crate::store::files::{OpenedCluster, ScreenFiles};
use crate::store::history::SaveHash;

/// How long a toast is visible.
pub(crate) const TOAST: Duration = Duration::from_secs(4);
/// How long a warning or an answer stays, unless the user acts.
const LONG_TOAST: Duration = Duration::from_secs(60);

/// The parts of the application besides its activity.
pub(crate) struct ActivityContext<'a, W: Playable> {
    pub(crate) session: &'a mut Session<W>,
    pub(crate) view: &'a mut View,
    pub(crate) files: &'a mut dyn ScreenFiles<W>,
    pub(crate) toast_state: &'a mut ToastState,
    pub(crate) autosave: &'a mut AutosaveState,
    pub(crate) recovery: &'a mut Option<Box<SessionHistoryRecovery<W>>>,
    /// The number in the user's last proposal of `x`.
    pub(crate) proposed: &'a mut u64,
}

/// The state of the toast, besides its text.
#[derive(Default)]
pub(crate) struct ToastState {
    pub(crate) time_left: Duration,
    /// Lines for the log file. `None` if logging is off.
    pub(crate) journal: Option<Vec<String>>,
    /// The parts of the toast, if it says what is possible.
    pub(crate) verdict: Option<CanThisHappenVerdict>,
    /// True if the toast says that there is no leader. It must not outlast an election.
    pub(crate) misses_leader: bool,
    /// True if the user can only type lines, and has no keys.
    pub(crate) is_at_prompt: bool,
    /// Warnings about the files of the last opening. The prompt prints them, and they never fail its line.
    pub(crate) file_warnings: Vec<String>,
    /// The number of clusters that have replaced the first one.
    pub(crate) openings: u64,
}

impl ToastState {
    /// Names the key for a command, or the command itself if the user has no key for it.
    pub(crate) fn way_to(&self, command: &str) -> String {
        match key_for(command) {
            Some(key) if !self.is_at_prompt => key,
            Some(_) | None => format!(":{command}"),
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
    pub(crate) fn tell(&mut self, text: impl Into<String>) {
        self.toast(text.into(), false);
    }

    /// Shows a message that names keys. Hosts with buttons show `for_buttons`.
    pub(crate) fn tell_keys(&mut self, text: impl Into<String>, for_buttons: impl Into<String>) {
        self.tell(text);
        self.reword_for_buttons(for_buttons.into());
    }

    pub(crate) fn reword_for_buttons(&mut self, text: String) {
        if let Some(toast) = &mut self.view.toast {
            toast.for_buttons = Some(text);
        }
    }

    pub(crate) fn complain(&mut self, text: impl Into<String>) {
        self.toast(text.into(), true);
    }

    /// Shows an error until the user acts.
    pub(crate) fn doubt(&mut self, sentence: String) {
        self.complain(sentence);
        self.prolong();
    }

    pub(crate) fn prolong(&mut self) {
        self.toast_state.time_left = LONG_TOAST;
    }

    fn toast(&mut self, text: String, is_error: bool) {
        self.note_story();
        if let Some(journal) = &mut self.toast_state.journal {
            let now = self.session.snapshot().now;
            let sign = if is_error { '!' } else { '-' };
            journal.push(format!("{now:>9}  {sign} {text}"));
        }
        self.view.toast = Some(Toast {
            text,
            for_buttons: None,
            is_error,
        });
        (self.toast_state.time_left, self.toast_state.verdict) = (TOAST, None);
        self.toast_state.misses_leader = false;
    }

    /// Moves the new lines of the story to the journal.
    pub(crate) fn note_story(&mut self) {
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

    /// Returns a value for `x` that is higher than all earlier ones.
    pub(crate) fn next_value(&self) -> u64 {
        // A lost write is in no log, and `proposed` is not saved. But a save has the commands.
        let example = self.session.story().machine_vtable().example;
        let mut highest = 0;
        for timed in self.session.commands() {
            if let Command::Propose { command, .. } = &timed.command {
                let next = highest + 1;
                let number = value_of_x(command).or_else(|| (*command == example(next)).then_some(next));
                highest = highest.max(number.unwrap_or(0));
            }
        }

        highest
            .max(*self.proposed)
            .max(highest_proposed(self.session.snapshot()))
            + 1
    }

    /// Replaces the cluster, and pauses. The caller has [kept](Self::keep_before_opening) the current
    /// one. `continues` is the saved work that the new one was opened from.
    pub(crate) fn show(&mut self, opened: OpenedCluster<W>, continues: Option<SaveHash>) {
        let OpenedCluster {
            world, title, notes, ..
        } = opened;
        self.note_story();
        let mut session = Session::new(world);
        if self.toast_state.journal.is_some() {
            session.keep_journal();
        }
        let before = std::mem::replace(self.session, session);
        self.session.take_over(before);
        self.session.sync_files();
        self.session.end_at(self.files.ends_at());
        (*self.proposed, *self.recovery) = (0, None);
        self.autosave.user_named_save = None;
        self.toast_state.openings += 1;
        let view = &mut *self.view;
        (view.title, view.notes, view.permitted) = (title, with_steps(notes), self.files.permitted());
        (view.selection, view.last_leader, view.welcomes) = (Selection::Leader, None, false);
        (view.overlay, view.toast, view.assignment, view.course) = (None, None, None, None);
        (view.log_scroll, view.story_scroll, view.disk_scroll) = (None, None, None);
        (view.pace, view.violation) = (Pace::Paused, self.session.violation());
        self.begin_keeping(continues);
    }
}

/// Returns the highest number in a proposal `x=…` of any log. New proposals continue from there.
pub(super) fn highest_proposed(cluster: &ClusterView) -> u64 {
    let numbers = cluster.nodes.iter().flat_map(|node| {
        let first = node.log.first_index();
        let last = node.log.last_index().number();
        (first.number()..=last).filter_map(|index| {
            let command = node.log.entry(LogIndex::new(index))?.payload.command()?;
            value_of_x(std::str::from_utf8(command).ok()?)
        })
    });
    numbers.max().unwrap_or(0)
}

/// Returns 7 for `x=7`.
fn value_of_x(command: &str) -> Option<u64> {
    let number = command.strip_prefix("x=")?.parse().ok()?;
    // The user can propose any number, but the next one must not overflow.
    (number < u64::from(u32::MAX)).then_some(number)
}
