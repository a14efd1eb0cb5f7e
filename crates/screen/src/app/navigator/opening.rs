//! Replaces the cluster on the screen, and begins its activity.
//!
//! The command line, a link and the palette only build an `Opening`. `ScreenFiles` resolves
//! it to a cluster. `Navigator::open` then saves the user's work, changes the `UserActivity`, and
//! reports the new address to the web page. A new kind of exercise needs a variant in both enums.

use std::time::Duration;

use raft_play_files::save::BYTES_MAX;
use raft_play_files::save::past::Pose;
use raft_play_files::teaching::quiz::Plan;

use super::look_up::SearchResultVisitStage;
use super::{Navigator, ScreenToResume, notices};
use crate::activity::UserActivity;
use crate::activity::course::{CourseActivity, CourseActivityKind};
use crate::activity::free::FreePlay;
use crate::activity::lecture::LectureActivity;
use crate::activity::place::ActivityPlace;
use crate::app::activity_handlers::{recovery, refresh};
use crate::app::handlers::reachability;
use crate::state::opening::Opening;
use crate::state::view::Pace;
use crate::store::error::FileError;
use crate::store::files::ScreenFiles;
use crate::store::history::{SaveHash, Slots};
use crate::store::open::{ActivityAfterOpen, ResolvedOpenRequest};
use crate::workspace::Workspace;

/// How an opened cluster relates to the current one. Unrelated clusters have no `NavigationKind`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NavigationKind {
    /// The cluster is the next one in a series of edits.
    NextEdit,
    /// The user returns to a cluster that was open before.
    Return,
}

/// Returns the hash of the automatic save that `opening` refers to, if there is one.
pub(crate) fn find_autosave_hash(opening: &Opening, slots: &(dyn Slots + 'static)) -> Option<SaveHash> {
    match opening {
        Opening::Name(name) => slots.read_work_version(name),
        Opening::Run(run) => {
            let save_text = run.text(BYTES_MAX).ok()?;
            let version = SaveHash::from_text(&save_text);
            slots.has_version(version).then_some(version)
        }
        _ => None,
    }
}

/// Returns whether `opening` is a quiz, the story of a broken rule, or the course itself.
fn choose_course_kind(opening: &Opening) -> CourseActivityKind {
    match opening {
        Opening::Quiz(plan, _) => CourseActivityKind::Quiz(plan.unwrap_or(Plan::new(0))),
        Opening::Without(rule) => CourseActivityKind::Story(*rule),
        _ => CourseActivityKind::Course,
    }
}

/// Returns the title for an opened cluster whose save has none.
fn default_title(opening: &Opening) -> Option<String> {
    match opening {
        Opening::Name(name) => Some(name.clone()),
        Opening::New(..) => Some("new cluster".to_owned()),
        _ => None,
    }
}

impl Navigator {
    /// Saves the user's work, and then replaces what is on the screen with `opening`. On an error,
    /// the screen is unchanged.
    pub(crate) fn open(&mut self, cx: &mut Workspace, opening: Opening) -> Result<(), String> {
        // A quiz without a plan uses the seed of the current cluster.
        let opening = match opening {
            Opening::Quiz(None, count) => {
                Opening::Quiz(Some(Plan::with_latest_generator(cx.run.cluster().seed)), count)
            }
            opening => opening,
        };
        let warning = match &opening {
            Opening::Name(name) => cx.files.warning_about_name(name),
            _ => None,
        };

        self.replace_cluster(cx, |files| files.open_cluster_and_choose_activity(opening), None)?;
        if let Some(warning) = warning {
            notices::show_file_warning(cx, warning);
        }
        Ok(())
    }

    /// Like [`open`](Self::open), but shows an error to the user instead of returning it.
    pub(crate) fn open_or_show_error(&mut self, cx: &mut Workspace, opening: Opening) {
        let open_result = self.open(cx, opening);
        if let Err(message) = open_result {
            cx.show_error(message);
        }
    }

    /// Replaces the cluster with the one that `resolve` opens, and begins its activity.
    ///
    /// `kind` is `None` if the new cluster is unrelated to the current one. On an error, the screen
    /// is unchanged.
    pub(crate) fn replace_cluster(
        &mut self,
        cx: &mut Workspace,
        resolve: impl FnOnce(&mut ScreenFiles) -> Result<ResolvedOpenRequest, FileError>,
        kind: Option<NavigationKind>,
    ) -> Result<(), String> {
        // Capture the current run first, because `resolve` switches the files to the new cluster.
        // An edit continues the same work, so it leaves no work behind.
        let old_work = if kind == Some(NavigationKind::NextEdit) {
            cx.autosave.saver.wait_for_pending_save();
            None
        } else {
            cx.save_before_opening()?;
            cx.capture_work_being_closed()
        };
        let old_run = cx.capture_run_for_save();

        let ResolvedOpenRequest {
            mut opened,
            opening,
            activity: purpose,
        } = resolve(&mut cx.files)?;
        let pose = opened.pose.take();
        let saved_version = match (kind, &cx.autosave.saver.slots, &opening) {
            (Some(NavigationKind::NextEdit), ..) => cx.autosave.saver.continued_version,
            (None, Some(slots), Opening::Name(name)) => slots.read_work_version(name),
            _ => None,
        };

        // Save the old work as `previous` last, because the user may be opening `previous` itself.
        let previous_save_result = old_work.map(|work| cx.save_as_previous(&work));

        // Read what is still needed from the old screen, and leave it.
        let old_lecture = self
            .activity
            .ongoing_lecture()
            .map(LectureActivity::clone_for_resuming);
        let is_new_history_entry = kind.is_none()
            && !matches!(opening, Opening::Student(_))
            && !self.continues_course_or_quiz(&opening);
        let has_own_run = !self.activity.is_scripted() && old_lecture.is_none();
        let left = ScreenToResume {
            run: old_run.as_ref().filter(|_| has_own_run).cloned(),
            place: self.activity.capture_place(),
        };
        let loses_data_folder = kind.is_none() && self.can_return_to_data_folder();
        self.leave_screen(cx, old_run, kind);

        // Show the new cluster, and begin its activity.
        opened.title = opened.title.or_else(|| default_title(&opening));
        cx.replace_cluster(opened, saved_version);
        if pose.as_ref().is_some_and(|pose| pose.is_running) {
            cx.view.pace = Pace::Running;
        }
        if matches!(purpose, ActivityAfterOpen::Play | ActivityAfterOpen::Repeat(_)) {
            notices::show_opened_notice(cx);
        }
        self.begin_activity(cx, opening, pose, purpose, None);
        recovery::catch_up(cx, &mut self.activity);
        self.hold_or_end_interrupted_lecture(cx, old_lecture);
        self.report_closed_cluster(cx, previous_save_result, loses_data_folder);
        self.is_in_data_folder = false;

        // The web page keeps the address of a lecture while the user looks at another cluster.
        let is_lecture_on_hold =
            self.activity.ongoing_lecture().is_some() && !matches!(self.activity, UserActivity::Lecture(_));
        if is_new_history_entry && !is_lecture_on_hold {
            self.add_browser_history_entry(cx, left);
        }
        Ok(())
    }

    /// True if `opening` only moves from the course or a quiz to another step or quiz. A search
    /// result never counts as such a move.
    fn continues_course_or_quiz(&self, opening: &Opening) -> bool {
        if self.search_visit == Some(SearchResultVisitStage::Opening) {
            return false;
        }

        matches!(
            (&self.activity, opening),
            (
                UserActivity::Course(_) | UserActivity::Quiz(_),
                Opening::Course(_) | Opening::Quiz(..)
            )
        )
    }

    /// Begins the activity for a cluster that has just been opened, or continues it at `place`.
    pub(crate) fn begin_activity(
        &mut self,
        cx: &mut Workspace,
        opening: Opening,
        pose: Option<Pose>,
        purpose: ActivityAfterOpen,
        place: Option<ActivityPlace>,
    ) {
        // A student's variant keeps the address of its task.
        if !matches!(opening, Opening::Student(_)) {
            self.address = opening.to_url_params();
        }

        // Offer to save under the same name only if the file has a past. A file without one can be
        // a handwritten scene, and saving would drop its comments.
        let has_past = pose.is_some();
        if has_past
            && matches!(purpose, ActivityAfterOpen::Play)
            && let Opening::Name(name) = &opening
        {
            cx.autosave.user_named_save = cx.files.find_user_save(name);
        }

        match purpose {
            ActivityAfterOpen::Play => self.begin_free_play_or_task(cx, pose),
            ActivityAfterOpen::Repeat(script) => {
                self.begin_free_play_or_task(cx, pose);
                recovery::repeat_script(cx, *script);
            }
            ActivityAfterOpen::Lecture(prepared) => {
                let lecture = LectureActivity::begin(cx, *prepared);
                self.activity = UserActivity::Lecture(Box::new(lecture));
            }
            ActivityAfterOpen::Course(course, (chapter, step), progress) => {
                let kind = choose_course_kind(&opening);
                let mut course_activity =
                    CourseActivity::start_at(cx, kind, *course, (chapter, step), progress);
                if self.search_visit.is_some() {
                    course_activity.searched_chapter = Some(chapter);
                }
                self.activity = match kind {
                    CourseActivityKind::Course => UserActivity::Course(Box::new(course_activity)),
                    CourseActivityKind::Quiz(_) => UserActivity::Quiz(Box::new(course_activity)),
                    CourseActivityKind::Story(_) => UserActivity::Story(Box::new(course_activity)),
                };
            }
        }

        if let Some(place) = place {
            self.activity.restore_place(cx, place);
        }

        // For typed logs, say at once whether Raft can produce them.
        if let Opening::Logs(state, question) = opening {
            let mut free_play = Box::<FreePlay>::default();
            free_play.typed_logs = Some(state.clone());
            self.activity = UserActivity::Free(free_play);
            reachability::check_and_show_reachability(cx, &state);
            if let Some(question) = question {
                self.search_and_show_answer(cx, question, None);
            }
        }

        refresh::refresh_view_and_notes(cx, &mut self.activity);
        refresh::update_activity_and_autosave(cx, &mut self.activity, Some(Duration::ZERO));
    }

    /// Begins the homework task if the opened file has one, and free play otherwise.
    pub(crate) fn begin_free_play_or_task(&mut self, cx: &mut Workspace, pose: Option<Pose>) {
        let is_task = cx.files.task_end_time().is_some()
            || cx.files.grade_for_task_panel(cx.run.run_so_far()).is_some();
        if is_task {
            self.activity = UserActivity::Task(Box::default());
        }

        cx.pending_run_replay.run = cx.files.take_run_to_repeat();
        reachability::warn_if_start_is_unreachable(cx);
        recovery::begin_recovering_past(cx, &mut self.activity, pose.unwrap_or_default());
        refresh::refresh_view_and_notes(cx, &mut self.activity);
    }

    /// Keeps an interrupted lecture on hold during free play or a story, so that it can be resumed.
    /// Any other activity ends the lecture.
    pub(super) fn hold_or_end_interrupted_lecture(
        &mut self,
        cx: &mut Workspace,
        lecture: Option<Box<LectureActivity>>,
    ) {
        match (&mut self.activity, lecture) {
            (UserActivity::Free(free_play), lecture) => free_play.lecture = lecture,
            (UserActivity::Story(story), lecture) => story.lecture = lecture,
            (UserActivity::Task(_), Some(lecture)) => {
                let command = lecture.format_resume_command();
                let undo_key = cx.toast_state.key_or_command_for("undo");
                cx.view.presents = false;
                cx.show_notice_with_keys(
                    format!("The task ends the lecture. {undo_key} returns to it now. Later: {command}"),
                    "",
                );
                cx.prolong_toast();
            }
            _ => {}
        }
    }
}
