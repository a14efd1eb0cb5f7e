//! Opens a search result, and returns from it to the screen on which the search began.

use super::{NavigationHistory, SuspendedScreen};
use crate::activity::UserActivity;
use crate::activity::lecture::LectureActivity;
use crate::app::App;
use crate::app::activity_handlers::refresh;
use crate::app::keys::{KeyOutcome, russian_key_to_latin};
use crate::cluster::session::Playable;
use crate::input::key::{KeyCode, KeyPress};
use crate::state::action::Action;

/// Whether a search result is still being opened, or is on the screen already.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SearchResultVisitStage {
    Opening,
    Shown,
}

/// The part of the [`NavigationHistory`] that leads back from a search result.
pub(super) struct SearchResultReturnPath {
    undo_screens: Vec<SuspendedScreen>,
    slide_command_count: usize,
}

impl SuspendedScreen {
    /// Follows the return path back to the screen on which the first search began.
    pub(super) fn search_origin(&self) -> &Self {
        if let Some(return_path) = &self.return_path
            && let Some(previous_screen) = return_path.undo_screens.last()
        {
            previous_screen.search_origin()
        } else {
            self
        }
    }
}

impl NavigationHistory {
    /// Marks the current screen as a search result again, after the user has returned to it.
    pub(super) fn resume_search_visit(&mut self, return_path: SearchResultReturnPath) {
        self.search_visit = Some(SearchResultVisitStage::Shown);
        self.undo_screens = return_path.undo_screens;
        self.slide_command_count = return_path.slide_command_count;
    }
}

impl<W: Playable> App<W> {
    /// Opens a search result by executing its command line.
    ///
    /// Afterwards, `u` returns to where the first search began. On the way, it stops at each
    /// earlier result that the user has changed.
    pub(in crate::app) fn visit_search_result(&mut self, command_line: String) {
        let mut was_unchanged_result = self.is_unchanged_search_result();
        let cx = &mut self.workspace;
        let activity = &mut self.activity;
        if let UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course) =
            activity
        {
            was_unchanged_result &= course.is_unchanged_search_result();
            course.skip_to_step_end(cx);
        }

        // Set the undo stack aside. If the command opens something, it pushes the current screen.
        let previous_visit = self
            .navigation_history
            .search_visit
            .replace(SearchResultVisitStage::Opening);
        let return_path = SearchResultReturnPath {
            undo_screens: std::mem::take(&mut self.navigation_history.undo_screens),
            slide_command_count: self.navigation_history.slide_command_count,
        };
        self.dispatch_if_supported(Action::Words(command_line));

        let Some(previous_screen) = self.navigation_history.undo_screens.last_mut() else {
            // Nothing was opened.
            self.navigation_history.search_visit = previous_visit;
            self.navigation_history.undo_screens = return_path.undo_screens;
            return;
        };

        self.navigation_history.search_visit = Some(SearchResultVisitStage::Shown);
        if was_unchanged_result {
            // Undo skips the previous result.
            self.navigation_history.undo_screens = return_path.undo_screens;
            self.keep_search_origin_lecture_on_hold();
        } else if previous_visit.is_some() {
            // Undo stops at the previous result, and can go further back from there.
            previous_screen.return_path = Some(return_path);
        }

        let shows_error = self
            .workspace
            .view
            .toast
            .as_ref()
            .is_some_and(|toast| toast.is_error);
        if !shows_error {
            self.show_return_hint();
        }
    }

    /// Handles `u` in a course step or a counterexample that a search has opened. The key returns
    /// to the previous screen, as it does in any other result.
    pub(in crate::app) fn handle_undo_key_in_search_result(&mut self, key: KeyPress) -> KeyOutcome {
        let (UserActivity::Course(course) | UserActivity::Story(course)) = &self.activity else {
            return KeyOutcome::Ignored;
        };

        let key = russian_key_to_latin(key).unwrap_or(key);
        let is_undo = self.workspace.view.overlay.is_none() && key == KeyPress::plain(KeyCode::Char('u'));
        let is_unchanged_result =
            self.navigation_history.search_visit.is_some() && course.is_unchanged_search_result();
        if !is_undo || !is_unchanged_result {
            return KeyOutcome::Ignored;
        }

        self.return_to_previous_screen();
        refresh::refresh_after_action(&mut self.workspace, &mut self.activity);
        KeyOutcome::Consumed
    }

    /// Says how to leave a search result, e.g. `u returns to where you were`.
    fn show_return_hint(&mut self) {
        let destination = match self.navigation_history.undo_screens.last() {
            Some(previous_screen) if previous_screen.is_in_data_folder => "your data folder",
            Some(_) | None => "where you were",
        };
        self.workspace.show_notice_with_keys(
            format!(
                "{} returns to {destination}",
                self.workspace.toast_state.key_or_command_for("undo")
            ),
            "Your browser's Back returns to where you were.",
        );
    }

    /// Tells a user who quits in a search result how to get back to the work before the search.
    /// Returns e.g. `raft-play --load previous`, or `None` outside a search result.
    ///
    /// The result must be saved before this call, because saving it renames the other saves.
    pub(in crate::app) fn describe_return_to_search_origin(&self) -> Option<String> {
        let is_search_result = self.navigation_history.search_visit.is_some();
        if !is_search_result {
            return None;
        }

        let origin = self.navigation_history.undo_screens.last()?.search_origin();
        if origin.is_in_data_folder {
            return Some("start again with the same --data-dir".to_owned());
        }
        if let Some(lecture) = origin.activity.ongoing_lecture() {
            return Some(lecture.format_resume_command());
        }
        if let Some(position) = origin.activity.opening_at_current_position() {
            return position.command_line_to_resume();
        }

        let slots = self.workspace.autosave.saver.slots.as_ref()?;
        let save_name = slots.find_version_in_history(origin.saved_version?)?;
        Some(format!(
            "{} --load {save_name}",
            self.workspace.machine_vtable().program
        ))
    }

    /// Keeps the lecture in which the search began on hold. A lecture that was itself an earlier
    /// search result ends.
    fn keep_search_origin_lecture_on_hold(&mut self) {
        let Some(origin) = self.navigation_history.undo_screens.last() else {
            return;
        };

        if matches!(self.activity, UserActivity::Free(_)) {
            self.workspace.view.presents = origin.is_presenting;
        }
        self.hold_or_end_interrupted_lecture(
            origin
                .activity
                .ongoing_lecture()
                .map(LectureActivity::clone_for_resuming),
        );
    }

    /// True if the screen shows a search result, and the user has changed nothing in it.
    pub(in crate::app) fn is_unchanged_search_result(&self) -> bool {
        self.navigation_history.search_visit.is_some() && self.workspace.session.user_action_count() == 0
    }

    /// True if the screen shows a search result, and the user has undone all their commands in it.
    pub(super) fn has_undone_changes_to_search_result(&self) -> bool {
        // At the prompt, the user opens a result by typing its command. So any scene or lecture
        // that has replaced another screen can be a result.
        let may_be_result_at_prompt = self.workspace.toast_state.is_at_prompt
            && matches!(self.activity, UserActivity::Free(_) | UserActivity::Lecture(_))
            && !self.navigation_history.undo_screens.is_empty();
        let is_search_result = self.navigation_history.search_visit.is_some() || may_be_result_at_prompt;

        let (_, shown_moment, _) = self.workspace.session.position_and_branch_end();
        is_search_result && shown_moment.commands <= self.navigation_history.slide_command_count
    }
}
