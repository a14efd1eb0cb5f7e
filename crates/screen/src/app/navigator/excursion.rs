//! An excursion shows something else for a while: a search result, the run that answers "Can this
//! happen?", or a cluster during a lecture. It ends where it began, and leaves nothing behind.

use raft_play_files::save::SavedRun;

use super::{Navigator, SuspendedScreen};
use crate::activity::UserActivity;
use crate::workspace::Workspace;

/// The screen as it was before the run of an answer became one of its branches.
pub(super) struct AnswerOrigin {
    screen: SuspendedScreen,
    /// False if the address of the screen reproduces its run.
    is_changed: bool,
    /// The session's work counter when the question was asked.
    user_action_count: u64,
}

/// The place at which the current excursion has begun.
#[derive(Clone, Copy)]
enum ExcursionOrigin<'a> {
    Question(&'a AnswerOrigin),
    /// The newest screen that undo can return to.
    PreviousScreen(&'a SuspendedScreen),
    InterruptedLecture,
}

impl AnswerOrigin {
    /// Captures the screen, or returns `None` if its cluster can't be saved.
    pub(super) fn capture(navigator: &Navigator, cx: &mut Workspace) -> Option<Self> {
        let run = cx.capture_run_for_save()?;
        Some(Self {
            screen: navigator.capture_screen(cx, run),
            is_changed: navigator.has_changed_run(cx),
            user_action_count: cx.run.user_action_count(),
        })
    }

    /// True if the user has only watched the answer.
    pub(super) fn is_answer_untouched(&self, cx: &Workspace) -> bool {
        cx.run.user_action_count() == self.user_action_count
    }

    /// Returns the run from before the question, unless its address reproduces it.
    pub(super) fn clone_changed_run(&self) -> Option<SavedRun> {
        self.is_changed.then(|| self.screen.run.clone())
    }
}

/// Returns the screen from before the question, while the branch of its answer is shown.
pub(super) fn find_origin_of_shown_answer(navigator: &Navigator) -> Option<&AnswerOrigin> {
    let shows_answer = matches!(&navigator.activity, UserActivity::Free(free) if free.shows_answer_branch());
    navigator.answer_origin.as_deref().filter(|_| shows_answer)
}

/// Names the place at which the current excursion has begun, e.g. `slide 3.2`. Returns `None`
/// outside of an excursion.
pub(crate) fn describe_excursion_origin(navigator: &Navigator) -> Option<String> {
    Some(match find_excursion_origin(navigator)? {
        ExcursionOrigin::Question(origin) => origin.screen.activity.describe_place(),
        ExcursionOrigin::PreviousScreen(screen) => screen.activity.describe_place(),
        ExcursionOrigin::InterruptedLecture => navigator.activity.ongoing_lecture()?.describe_place(),
    })
}

/// True during an excursion in which the user has changed nothing. Undo then ends it.
pub(super) fn is_excursion_untouched(navigator: &Navigator, cx: &Workspace) -> bool {
    match find_excursion_origin(navigator) {
        Some(ExcursionOrigin::Question(origin)) => origin.is_answer_untouched(cx),
        // Among several clusters during a lecture, undo goes back one at a time.
        Some(ExcursionOrigin::InterruptedLecture) if navigator.should_undo_return_to_previous_screen(cx) => {
            false
        }
        Some(_) => cx.run.user_action_count() == 0,
        None => false,
    }
}

/// Returns to the place at which the current excursion has begun.
pub(crate) fn end_excursion(navigator: &mut Navigator, cx: &mut Workspace) {
    match find_excursion_origin(navigator) {
        Some(ExcursionOrigin::Question(_)) => return_from_answer(navigator, cx),
        Some(ExcursionOrigin::PreviousScreen(_)) => navigator.return_to_previous_screen(cx),
        Some(ExcursionOrigin::InterruptedLecture) => resume_interrupted_lecture(navigator, cx),
        None => {}
    }
}

/// Returns to the slide at which a lecture was interrupted. That ends all excursions from it.
pub(crate) fn resume_interrupted_lecture(navigator: &mut Navigator, cx: &mut Workspace) {
    // The lecture replaces the user's cluster, so that cluster must be saved first.
    if let Err(error) = cx.save_before_opening() {
        return cx.show_error(error);
    }

    if let Some(lecture) = navigator.activity.ongoing_lecture() {
        let mut lecture = lecture.clone_for_resuming();
        lecture.resume(cx);
        navigator.activity = UserActivity::Lecture(lecture);
        navigator.search_visit = None;
        navigator.answer_origin = None;
    }
}

/// Returns the origin of the innermost excursion.
fn find_excursion_origin(navigator: &Navigator) -> Option<ExcursionOrigin<'_>> {
    if let Some(origin) = find_origin_of_shown_answer(navigator) {
        return Some(ExcursionOrigin::Question(origin));
    }

    let activity = &navigator.activity;
    if let Some(screen) = navigator.undo_screens.last() {
        let has_replaced_origin = match (activity, &screen.activity) {
            (UserActivity::Free(free), _) if free.is_answer => true,
            (UserActivity::Task(_), UserActivity::Lecture(_)) => true,
            // That screen also has what the lecturer has done to the slide's cluster.
            (UserActivity::Free(_) | UserActivity::Story(_), UserActivity::Lecture(origin)) => activity
                .ongoing_lecture()
                .is_some_and(|lecture| lecture.slide_address() == origin.slide_address()),
            _ => false,
        };
        if has_replaced_origin || navigator.search_visit.is_some() {
            return Some(ExcursionOrigin::PreviousScreen(screen));
        }
    }

    let is_lecture_interrupted =
        activity.ongoing_lecture().is_some() && !matches!(activity, UserActivity::Lecture(_));
    is_lecture_interrupted.then_some(ExcursionOrigin::InterruptedLecture)
}

/// Opens the run from before the question again, which lacks the branch of the answer.
fn return_from_answer(navigator: &mut Navigator, cx: &mut Workspace) {
    let Some(mut origin) = navigator.answer_origin.take() else {
        return;
    };

    // An answer that the user has only watched is no work of its own, so it is not saved.
    let continues_work = origin.is_answer_untouched(cx);
    let search_visit = navigator.search_visit;
    match navigator.reopen_screen(cx, origin.screen, continues_work) {
        Ok(_) => {
            navigator.search_visit = search_visit;
            cx.show_notice("Back at what you left");
        }
        Err(unopened_screen) => {
            origin.screen = *unopened_screen;
            navigator.answer_origin = Some(origin);
        }
    }
}
