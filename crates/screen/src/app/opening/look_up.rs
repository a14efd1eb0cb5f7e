//! A look at a result of the search, and the way back to the user's own run.

use super::{NavigationHistory, SuspendedScreen};
use crate::activity::UserActivity;
use crate::activity::lecture::LectureActivity;
use crate::app::App;
use crate::app::keys::{KeyOutcome, on_latin_layout};
use crate::cluster::session::Playable;
use crate::input::key::{KeyCode, KeyPress};
use crate::state::action::Action;

/// The stage of a look at a result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SearchResultVisitStage {
    Opening,
    Shown,
}

/// The part of the [`NavigationHistory`] that leads back from a result.
pub(super) struct SearchResultReturnPath {
    left: Vec<SuspendedScreen>,
    commands_of_slide: usize,
}

impl SuspendedScreen {
    /// Returns the screen on which the first search began.
    pub(super) fn origin(&self) -> &Self {
        let earlier = self
            .return_path
            .as_ref()
            .and_then(|return_path| return_path.left.last());
        earlier.map_or(self, Self::origin)
    }
}

impl NavigationHistory {
    /// Makes the screen a result again, after the user has returned to it.
    pub(super) fn resume_look(&mut self, return_path: SearchResultReturnPath) {
        self.visit = Some(SearchResultVisitStage::Shown);
        self.left = return_path.left;
        self.commands_of_slide = return_path.commands_of_slide;
    }
}

impl<W: Playable> App<W> {
    /// Opens a result of the search. `u` returns to where the first search began. On its way, it stops at
    /// each result that the user has changed.
    pub(in crate::app) fn look_up(&mut self, line: String) {
        let mut was_unchanged = self.only_looks();
        if let (
            UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course),
            mut cx,
        ) = self.parts()
        {
            was_unchanged &= course.only_looks();
            course.finish_step(&mut cx);
        }

        let visit = self.openings.visit.replace(SearchResultVisitStage::Opening);
        let earlier = SearchResultReturnPath {
            left: std::mem::take(&mut self.openings.left),
            commands_of_slide: self.openings.commands_of_slide,
        };
        self.dispatch_if_supported(Action::Words(line));

        let Some(left) = self.openings.left.last_mut() else {
            // Nothing was opened.
            self.openings.visit = visit;
            self.openings.left = earlier.left;
            return;
        };

        self.openings.visit = Some(SearchResultVisitStage::Shown);
        if was_unchanged {
            self.openings.left = earlier.left;
            self.hold_own_lecture();
        } else if visit.is_some() {
            left.return_path = Some(earlier);
        }
        if !self.view.toast.as_ref().is_some_and(|toast| toast.is_error) {
            self.tell_of_way_back();
        }
    }

    /// Handles `u` in a step of the course or a counterexample that a search has opened. It returns from
    /// there, as from any other result.
    pub(in crate::app) fn handle_return_key(&mut self, key: KeyPress) -> KeyOutcome {
        let (UserActivity::Course(course) | UserActivity::Story(course)) = &self.activity else {
            return KeyOutcome::Ignored;
        };

        let key = on_latin_layout(key).unwrap_or(key);
        let is_undo = self.view.overlay.is_none() && key == KeyPress::plain(KeyCode::Char('u'));
        let is_unchanged_result = self.openings.visit.is_some() && course.only_looks();
        if !is_undo || !is_unchanged_result {
            return KeyOutcome::Ignored;
        }

        self.return_to_left();
        self.refresh_after_action();
        KeyOutcome::Consumed
    }

    fn tell_of_way_back(&mut self) {
        let goal = if self
            .openings
            .left
            .last()
            .is_some_and(|left| left.is_in_data_folder)
        {
            "your data folder"
        } else {
            "where you were"
        };
        self.tell_keys(
            format!("{} returns to {goal}", self.toast_state.way_to("undo")),
            "Your browser's Back returns to where you were.",
        );
    }

    /// Returns how a user who quits in a result reaches the earlier work. The result must be saved first,
    /// because that renames the other saves.
    pub(in crate::app) fn way_to_origin(&self) -> Option<String> {
        let origin = self.openings.visit.and(self.openings.left.last())?.origin();
        let way = if origin.is_in_data_folder {
            "start again with the same --data-dir".to_owned()
        } else if let Some(lecture) = origin.activity.lecture() {
            lecture.command_line()
        } else if let Some(position) = origin.activity.position() {
            position.command_line()?
        } else {
            let name = self.autosave.saver.slots.as_ref()?.find(origin.version?)?;
            format!("{} --load {name}", self.machine_vtable().program)
        };
        Some(way)
    }

    /// Ends the lecture of an earlier result. A lecture in which the first search began goes on.
    fn hold_own_lecture(&mut self) {
        let Some(origin) = self.openings.left.last() else {
            return;
        };

        if matches!(self.activity, UserActivity::Free(_)) {
            self.view.presents = origin.presents;
        }
        self.hold_lecture(origin.activity.lecture().map(LectureActivity::set_aside));
    }

    /// True if the user has changed nothing in what a search has opened.
    pub(super) fn only_looks(&self) -> bool {
        self.openings.visit.is_some() && self.session.work_done() == 0
    }

    /// True if the user has undone all own commands in a result. At the prompt, a result is a command to type,
    /// so any scene or lecture can be one.
    pub(super) fn has_undone_look(&self) -> bool {
        let is_typed = self.toast_state.is_at_prompt
            && matches!(self.activity, UserActivity::Free(_) | UserActivity::Lecture(_));
        let is_result = self.openings.visit.is_some() || is_typed && !self.openings.left.is_empty();

        let (_, shown, _) = self.session.extent();
        is_result && shown.commands <= self.openings.commands_of_slide
    }
}
