//! Remembers the screen that the user leaves, and returns to it on undo.

use raft_play_files::save::SavedRun;

use super::look_up::SearchResultVisitStage;
use super::opening::NavigationKind;
use super::{Navigator, SuspendedScreen, excursion};
use crate::activity::UserActivity;
use crate::app::activity_handlers::slides;
use crate::app::handlers::travel;
use crate::state::action::Action;
use crate::state::opening::Opening;
use crate::state::overlay::{Mode, Overlay};
use crate::state::view::Pace;
use crate::store::files::ScreenFiles;
use crate::workspace::Workspace;
use crate::workspace::pending::PendingRunReplay;

/// Maximum number of consecutive log edits that `u` can undo.
const MAX_UNDOABLE_EDITS: usize = 200;

impl Navigator {
    /// Handles `u`. It returns to a run that the notes have left or to the previous screen, or takes
    /// back an answer or a command.
    pub(crate) fn undo_last_step(&mut self, cx: &mut Workspace) {
        if slides::can_return_to_left_run(cx, &self.activity) {
            slides::return_to_left_run(cx, &mut self.activity);
        } else if excursion::is_excursion_untouched(self, cx) {
            excursion::end_excursion(self, cx);
        } else if self.should_undo_return_to_previous_screen(cx) {
            self.return_to_previous_screen(cx);
        } else if self.can_undo_answer(cx) {
            self.undo_answer(cx);
        } else {
            travel::undo_command(cx);
        }
    }

    /// True if [`undo_last_step`](Self::undo_last_step) has something to return to or to take back.
    pub(crate) fn can_undo(&self, cx: &Workspace) -> bool {
        slides::can_return_to_left_run(cx, &self.activity)
            || excursion::is_excursion_untouched(self, cx)
            || self.should_undo_return_to_previous_screen(cx)
            || self.can_undo_answer(cx)
            || !cx.run.commands().is_empty()
    }

    /// Ends the activity, remembers the screen for undo, and resets the state that belongs to it.
    ///
    /// `run` is `None` if the cluster can't be saved. Undo can't return to it then.
    pub(super) fn leave_screen(
        &mut self,
        cx: &mut Workspace,
        run: Option<SavedRun>,
        kind: Option<NavigationKind>,
    ) {
        self.activity.stop_playback();
        self.redo_screens.clear();
        self.slide_command_count = 0;
        if self.search_visit == Some(SearchResultVisitStage::Shown) {
            self.search_visit = None;
        }

        // An unrelated cluster starts a new undo stack, and an edit adds to the current one.
        let answer_origin = self.answer_origin.take();
        let screen = run.map(|run| SuspendedScreen {
            answer_origin,
            ..self.capture_screen(cx, run)
        });
        let is_undoable = match kind {
            None => {
                self.undo_screens.clear();
                true
            }
            Some(NavigationKind::NextEdit) => self.undo_screens.len() < MAX_UNDOABLE_EDITS,
            Some(NavigationKind::Return) => false,
        };
        if is_undoable && let Some(screen) = screen {
            self.undo_screens.push(screen);
        }

        self.activity = UserActivity::default();
        cx.pending_run_replay = PendingRunReplay::default();
        self.action_count = 0;
        self.replaced_answers.clear();

        // A save that is still being written must not count as a save of the next cluster.
        if let Some(background_save) = &mut cx.background_save {
            background_save.work = None;
        }
    }

    /// Captures the current screen, so that undo can restore it.
    pub(super) fn capture_screen(&self, cx: &Workspace, run: SavedRun) -> SuspendedScreen {
        SuspendedScreen {
            run,
            has_work: cx.has_work(),
            activity: self.activity.clone(),
            address: self.address.clone(),
            title: cx.view.title.clone(),
            notes: cx.view.notes.clone(),
            note_to_save: cx.autosave.note_to_save,
            is_presenting: cx.view.presents,
            selection: cx.view.selection,
            log_cursor: cx.view.log_cursor().flatten(),
            saved_version: cx.autosave.saver.continued_version,
            user_named_save: cx.autosave.user_named_save.clone(),
            data_folder_sync_target: cx.run.sync_target_after_reopening(),
            is_in_data_folder: self.is_in_data_folder,
            answer_origin: None,
            return_path: None,
        }
    }

    /// Counts an action as user activity on this screen, and returns true if it was counted.
    pub(crate) fn count_action_unless_passive(&mut self, cx: &Workspace, action: &Action) -> bool {
        let is_passive = match action {
            Action::Confirm | Action::Choose(_) | Action::Complete => cx.view.mode() == Mode::Palette,
            _ => action.needs().is_passive,
        };
        if !is_passive {
            self.action_count += 1;
        }

        // Until the user changes the cluster of a lecture, all its commands are the lecture's.
        if matches!(self.activity, UserActivity::Lecture(_)) && cx.run.user_action_count() == 0 {
            let (_, shown_moment, _) = cx.run.position_and_branch_end();
            self.slide_command_count = shown_moment.commands;
        }

        !is_passive
    }

    /// True if undo should return to the previous screen, instead of undoing a command on this one.
    ///
    /// It should if the user has just left a screen with work, or if there is nothing to undo here.
    pub(crate) fn should_undo_return_to_previous_screen(&self, cx: &Workspace) -> bool {
        if self.is_unchanged_search_result(cx) || self.has_undone_changes_to_search_result(cx) {
            return true;
        }
        let Some(previous_screen) = self.undo_screens.last() else {
            return false;
        };

        // The undo itself has already been counted as an action.
        let is_first_action = self.action_count <= 1;
        if has_commands_in_history(cx) {
            is_first_action && previous_screen.has_work
        } else {
            is_first_action || cx.run.user_action_count() == 0 || self.activity.is_editing_logs(&cx.run)
        }
    }

    /// Returns to the screen that the user has left most recently, or undoes the latest log edit.
    pub(crate) fn return_to_previous_screen(&mut self, cx: &mut Workspace) {
        let Some(previous_screen) = self.undo_screens.pop() else {
            return;
        };

        // Only a series of edits leaves more than one screen on the stack.
        let is_edit = !self.undo_screens.is_empty();
        match self.reopen_screen(cx, previous_screen, is_edit) {
            Ok(replaced_screen) => {
                if let Some(screen) = replaced_screen {
                    self.redo_screens.push(screen);
                }
                cx.show_notice(if is_edit {
                    "The edit is undone · U redoes it"
                } else {
                    "Back at what you left"
                });
            }
            Err(unopened_screen) => self.undo_screens.push(*unopened_screen),
        }
    }

    /// True if a log edit was undone, and the user has given no command since.
    pub(crate) fn can_redo_edit(&self, cx: &Workspace) -> bool {
        if self.redo_screens.is_empty() {
            return false;
        }

        let (_, _, branch_end) = cx.run.position_and_branch_end();
        branch_end.commands == 0
    }

    /// Redoes the log edit that was undone most recently.
    pub(crate) fn redo_edit(&mut self, cx: &mut Workspace) {
        let Some(edited_screen) = self.redo_screens.pop() else {
            return;
        };

        match self.reopen_screen(cx, edited_screen, true) {
            Ok(replaced_screen) => {
                if let Some(screen) = replaced_screen {
                    self.undo_screens.push(screen);
                }
                cx.show_notice("The edit is redone");
            }
            Err(unopened_screen) => self.redo_screens.push(*unopened_screen),
        }
    }

    /// Opens a suspended screen again. If `is_edit` is true, it continues the current work, and the
    /// screen that it replaces is returned.
    ///
    /// On failure, shows the error and gives `screen` back to the caller.
    pub(super) fn reopen_screen(
        &mut self,
        cx: &mut Workspace,
        screen: SuspendedScreen,
        is_edit: bool,
    ) -> Result<Option<SuspendedScreen>, Box<SuspendedScreen>> {
        let left = self.capture_screen_to_resume(cx);
        let is_in_log_editor = cx.view.log_cursor().is_some();
        let opening = Opening::Run(Box::new(screen.run.clone()));
        let kind = if is_edit {
            NavigationKind::NextEdit
        } else {
            NavigationKind::Return
        };

        // Opening clears the redo stack, and can push to the undo stack. So set both aside.
        let undo_screens = std::mem::take(&mut self.undo_screens);
        let redo_screens = std::mem::take(&mut self.redo_screens);
        let resolve = |files: &mut ScreenFiles| files.open_cluster_and_choose_activity(opening);
        let open_result = self.replace_cluster(cx, resolve, Some(kind));
        let replaced_screen = self.undo_screens.pop();

        // Put the stacks back. The redo stack is dropped once the user has left the edited logs.
        self.undo_screens = undo_screens;
        if is_edit || open_result.is_err() {
            self.redo_screens = redo_screens;
        }

        if let Err(message) = open_result {
            cx.show_error(message);
            return Err(Box::new(screen));
        }

        if is_in_log_editor {
            cx.view.overlay = Some(Overlay::Point(screen.log_cursor));
        }
        self.restore_screen_state(cx, screen, is_edit);
        if !is_edit {
            self.add_browser_history_entry(cx, left);
        }
        Ok(replaced_screen)
    }

    /// Restores everything of a suspended screen except its run, which must be open already.
    fn restore_screen_state(&mut self, cx: &mut Workspace, screen: SuspendedScreen, is_edit: bool) {
        // Restore the activity and the view.
        self.activity = match screen.activity {
            UserActivity::Task(_) => UserActivity::Task(Box::default()),
            activity => activity,
        };
        cx.view.title = screen.title;
        cx.view.notes = screen.notes;
        cx.view.presents = screen.is_presenting;
        cx.view.selection = screen.selection;
        if self.activity.is_scripted() {
            cx.view.pace = Pace::Paused;
        }
        if let UserActivity::Lecture(lecture) = &mut self.activity {
            lecture.send_speaker_notes(cx);
        }
        self.answer_origin = screen.answer_origin;

        // Reconnect the run to its data folder and its saves.
        self.is_in_data_folder = screen.is_in_data_folder;
        cx.run.set_data_folder_sync_target(screen.data_folder_sync_target);
        let saved_version = if is_edit {
            cx.autosave.saver.continued_version
        } else {
            screen.saved_version
        };
        cx.reset_autosave(saved_version);
        cx.autosave.note_to_save = screen.note_to_save;
        cx.autosave.user_named_save = screen.user_named_save;
        if screen.has_work {
            cx.run.count_user_action();
        }

        self.address = match self.activity.opening_at_current_position() {
            Some(position) => position.to_url_params(),
            None => screen.address,
        };

        // Unless more edits remain to be undone, count the return as an action. A further `u` then
        // undoes a command of this run.
        self.action_count = 0;
        if self.undo_screens.is_empty() {
            self.action_count += 1;
        }

        if let Some(return_path) = screen.return_path {
            self.resume_search_visit(return_path);
        }
    }
}

/// True if the current branch, or a past that is still being recovered, has a command.
fn has_commands_in_history(cx: &Workspace) -> bool {
    let (_, _, branch_end) = cx.run.position_and_branch_end();
    if branch_end.commands > 0 {
        return true;
    }

    let Some(recovery) = &cx.recovery else {
        return false;
    };
    recovery
        .past()
        .branches
        .iter()
        .any(|branch| !branch.commands.is_empty())
}
