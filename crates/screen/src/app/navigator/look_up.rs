//! Opens a search result, and returns from it to the screen on which the search began.

use super::{Navigator, SuspendedScreen};
use crate::activity::UserActivity;
use crate::activity::lecture::LectureActivity;
use crate::workspace::Workspace;

/// Whether a search result is still being opened, or is on the screen already.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SearchResultVisitStage {
    Opening,
    Shown,
}

/// The part of the [`Navigator`] that leads back from a search result.
pub(super) struct SearchResultReturnPath {
    undo_screens: Vec<SuspendedScreen>,
    slide_command_count: usize,
}

/// The state from before a search result was opened.
pub(crate) struct SearchVisit {
    /// True if the screen was an earlier result, in which the user had changed nothing.
    was_unchanged_result: bool,
    previous_visit: Option<SearchResultVisitStage>,
    return_path: SearchResultReturnPath,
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

impl Navigator {
    /// Marks the current screen as a search result again, after the user has returned to it.
    pub(super) fn resume_search_visit(&mut self, return_path: SearchResultReturnPath) {
        self.search_visit = Some(SearchResultVisitStage::Shown);
        self.undo_screens = return_path.undo_screens;
        self.slide_command_count = return_path.slide_command_count;
    }

    /// True if a search has opened this step of the course or this counterexample, and the user has
    /// made no move in it.
    pub(crate) fn is_unchanged_course_result(&self) -> bool {
        let (UserActivity::Course(course) | UserActivity::Story(course)) = &self.activity else {
            return false;
        };
        self.search_visit.is_some() && course.is_unchanged_search_result()
    }

    /// Prepares for a command that opens a search result. The caller executes that command, and
    /// then calls [`finish_search_visit`](Self::finish_search_visit).
    pub(crate) fn begin_search_visit(&mut self, cx: &mut Workspace) -> SearchVisit {
        let mut was_unchanged_result = self.is_unchanged_search_result(cx);
        if let UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course) =
            &mut self.activity
        {
            was_unchanged_result &= course.is_unchanged_search_result();
            course.skip_to_step_end(cx);
        }

        // Set the undo stack aside. If the command opens something, it pushes the current screen.
        let previous_visit = self.search_visit.replace(SearchResultVisitStage::Opening);
        let return_path = SearchResultReturnPath {
            undo_screens: std::mem::take(&mut self.undo_screens),
            slide_command_count: self.slide_command_count,
        };
        SearchVisit {
            was_unchanged_result,
            previous_visit,
            return_path,
        }
    }

    /// Makes `u` return from the opened result to where the first search began. On the way, it stops
    /// at each earlier result that the user has changed.
    pub(crate) fn finish_search_visit(&mut self, cx: &mut Workspace, visit: SearchVisit) {
        let Some(previous_screen) = self.undo_screens.last_mut() else {
            // Nothing was opened.
            self.search_visit = visit.previous_visit;
            self.undo_screens = visit.return_path.undo_screens;
            return;
        };

        self.search_visit = Some(SearchResultVisitStage::Shown);
        if visit.was_unchanged_result {
            // Undo skips the previous result.
            self.undo_screens = visit.return_path.undo_screens;
            self.keep_search_origin_lecture_on_hold(cx);
        } else if visit.previous_visit.is_some() {
            // Undo stops at the previous result, and can go further back from there.
            previous_screen.return_path = Some(visit.return_path);
        }

        let shows_error = cx.view.toast.as_ref().is_some_and(|toast| toast.is_error);
        if !shows_error {
            self.show_return_hint(cx);
        }
    }

    /// Says how to leave a search result, e.g. `u returns to where you were`.
    fn show_return_hint(&self, cx: &mut Workspace) {
        let destination = match self.undo_screens.last() {
            Some(previous_screen) if previous_screen.is_in_data_folder => "your data folder",
            Some(_) | None => "where you were",
        };
        let undo_key = cx.toast_state.key_or_command_for("undo");
        // A web page has a button for that.
        cx.show_notice_with_keys(format!("{undo_key} returns to {destination}"), "");
    }

    /// Tells a user who quits in a search result how to get back to the work before the search.
    /// Returns e.g. `raft-play --load previous`, or `None` outside a search result.
    ///
    /// The result must be saved before this call, because saving it renames the other saves.
    pub(super) fn describe_return_to_search_origin(&self, cx: &Workspace) -> Option<String> {
        let is_search_result = self.search_visit.is_some();
        if !is_search_result {
            return None;
        }

        let origin = self.undo_screens.last()?.search_origin();
        if origin.is_in_data_folder {
            return super::farewell::format_data_folder_command(self.data_folder.as_deref(), cx);
        }
        if let Some(lecture) = origin.activity.ongoing_lecture() {
            return Some(lecture.format_resume_command());
        }
        if let Some(position) = origin.activity.opening_at_current_position() {
            return position.command_line_to_resume();
        }

        let slots = cx.autosave.saver.slots.as_ref()?;
        let save_name = slots.find_version_in_history(origin.saved_version?)?;
        Some(format!("{} --load {save_name}", cx.machine_vtable().program))
    }

    /// Keeps the lecture in which the search began on hold. A lecture that was itself an earlier
    /// search result ends.
    fn keep_search_origin_lecture_on_hold(&mut self, cx: &mut Workspace) {
        let Some(origin) = self.undo_screens.last() else {
            return;
        };

        if matches!(self.activity, UserActivity::Free(_)) {
            cx.view.presents = origin.is_presenting;
        }
        let lecture = origin.activity.ongoing_lecture();
        self.hold_or_end_interrupted_lecture(cx, lecture.map(LectureActivity::clone_for_resuming));
    }

    /// True if the screen shows a search result, and the user has changed nothing in it.
    pub(super) fn is_unchanged_search_result(&self, cx: &Workspace) -> bool {
        self.search_visit.is_some() && cx.run.user_action_count() == 0
    }

    /// True if the screen shows a search result, and the user has undone all their commands in it.
    pub(super) fn has_undone_changes_to_search_result(&self, cx: &Workspace) -> bool {
        // At the prompt, the user opens a result by typing its command. So any scene or lecture
        // that has replaced another screen can be a result.
        let may_be_result_at_prompt = cx.toast_state.is_at_prompt
            && matches!(self.activity, UserActivity::Free(_) | UserActivity::Lecture(_))
            && !self.undo_screens.is_empty();
        let is_search_result = self.search_visit.is_some() || may_be_result_at_prompt;

        let (_, shown_moment, _) = cx.run.position_and_branch_end();
        is_search_result && shown_moment.commands <= self.slide_command_count
    }
}
