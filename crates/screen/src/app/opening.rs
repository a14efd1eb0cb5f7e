//! Replaces the cluster on the screen, and returns to the previous one on undo.
//!
//! The command line, a link and the palette only build an `Opening`. `ScreenFiles::find` resolves
//! it to a cluster. `App::open` then saves the user's work, changes the `UserActivity`, and reports
//! the new address to the web page. An activity sees only an `ActivityContext`, never the `App`.
//! A new kind of exercise needs one variant in each of the two enums.

mod look_up;

use raft_play_files::__private::plan_with_latest_generator;
use raft_play_files::quiz::Plan;
use raft_play_files::save::past::Pose;
use raft_play_files::save::{BYTES_MAX, SavedRun};

use self::look_up::{SearchResultReturnPath, SearchResultVisitStage};
use super::App;
use super::homework::ReplacedAnswer;
use super::replay::PendingRunReplay;
use crate::activity::UserActivity;
use crate::activity::course::{CourseActivity, CourseActivityKind, restore_default_rules_and_timers};
use crate::activity::free::FreePlay;
use crate::activity::lecture::LectureActivity;
use crate::cluster::session::{DataFolderSyncTarget, Playable};
use crate::describe::word::CourseWord;
use crate::state::action::Action;
use crate::state::opening::{Opening, UrlFragmentParams};
use crate::state::overlay::Mode;
use crate::state::view::{Host, Notes, Pace, Selection};
use crate::store::error::FileError;
use crate::store::files::{ScreenFiles, UserNamedSave};
use crate::store::history::{SaveHash, Slots};
use crate::store::open::{ActivityAfterOpen, ResolvedOpenRequest};

/// Maximum number of consecutive log edits that `u` can undo.
const MAX_UNDOABLE_EDITS: usize = 200;

/// Size of the new cluster that opens if the playground can't continue with the course's cluster.
const SERVERS_AFTER_COURSE: u64 = 3;

/// Reports that the user has opened something else. A web page adds it to the browser's history.
#[derive(Debug)]
#[non_exhaustive]
pub struct Navigation {
    /// The open scene, as parameters of the page's address.
    pub address: Vec<(&'static str, String)>,
    /// The run that was open before, unless it was a lecture.
    pub left: Option<SavedRun>,
}

/// The state of the current screen since it was opened, and the screens for undo and redo.
#[derive(Default)]
pub(super) struct NavigationHistory {
    /// The URL parameters of the current screen.
    pub(super) address: UrlFragmentParams,
    /// The screens that `u` returns to, newest last. Only a series of edits leaves more than one.
    undo_screens: Vec<SuspendedScreen>,
    /// `None` unless the current screen is a search result.
    search_visit: Option<SearchResultVisitStage>,
    /// The number of commands that a lecture had given before the user's first one.
    slide_command_count: usize,
    /// The edits that `u` has undone. The last one is the next to redo.
    redo_screens: Vec<SuspendedScreen>,
    /// True while the first cluster, whose files are in the user's data folder, is on the screen.
    pub(super) is_in_data_folder: bool,
    /// The number of actions since the screen was opened, not counting typing and closing dialogs.
    pub(super) action_count: u64,
    /// The answers that `u` restores, newest last.
    pub(super) replaced_answers: Vec<ReplacedAnswer>,
    /// True while the user types an answer after selecting its question in the task panel.
    pub(super) is_answering_from_panel: bool,
    /// The latest navigation, until the web page takes it.
    pub(super) pending_navigation: Option<Navigation>,
}

impl NavigationHistory {
    /// True if undo leads back to the cluster whose files are in the user's data folder.
    fn can_return_to_data_folder(&self) -> bool {
        self.undo_screens
            .iter()
            .any(|screen| screen.search_origin().is_in_data_folder)
    }
}

/// Everything that is needed to restore a screen that the user has left.
struct SuspendedScreen {
    run: SavedRun,
    activity: UserActivity,
    address: UrlFragmentParams,
    title: Option<String>,
    notes: Notes,
    /// The index of the note to save, and whether it is answered, if `notes` are from another run.
    note_to_save: Option<(usize, bool)>,
    is_presenting: bool,
    selection: Selection,
    has_work: bool,
    /// The automatic save that holds this screen's work.
    saved_version: Option<SaveHash>,
    user_named_save: Option<UserNamedSave>,
    data_folder_sync_target: DataFolderSyncTarget,
    is_in_data_folder: bool,
    /// The screens before this one, if it is a search result that the user has changed.
    return_path: Option<SearchResultReturnPath>,
}

/// How an opened cluster relates to the current one. Unrelated clusters have no `NavigationKind`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NavigationKind {
    /// The cluster is the next one in a series of edits.
    NextEdit,
    /// The user returns to a cluster that was open before.
    Return,
}

/// Returns the hash of the automatic save that `opening` refers to, if there is one.
pub(super) fn find_autosave_hash(opening: &Opening, slots: &(dyn Slots + 'static)) -> Option<SaveHash> {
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

impl<W: Playable> App<W> {
    /// Saves the user's work, and then replaces what is on the screen with `opening`.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if `opening` can't be opened, or if the work can't be saved.
    /// The screen is then unchanged. Calling this again drops the work that can't be saved.
    pub fn open(&mut self, opening: Opening) -> Result<(), String> {
        // A quiz without a plan uses the seed of the current cluster.
        let opening = match opening {
            Opening::Quiz(None, count) => Opening::Quiz(
                Some(plan_with_latest_generator(self.session.snapshot().seed)),
                count,
            ),
            opening => opening,
        };
        let warning = match &opening {
            Opening::Name(name) => self.files.get().warning_about_name(name),
            _ => None,
        };

        self.replace_cluster(|files| files.open_cluster_and_choose_activity(opening), None)?;
        if let Some(warning) = warning {
            self.show_file_warning(warning);
        }
        Ok(())
    }

    /// Shows a warning about the file that was just opened, in front of any current message.
    fn show_file_warning(&mut self, warning: String) {
        if self.toast_state.is_at_prompt {
            self.toast_state.file_warnings.push(warning);
            return;
        }

        match &mut self.view.toast {
            Some(toast) => toast.text = format!("{warning}. {}", toast.text),
            None => self.show_notice(warning),
        }
        self.activity_context().prolong_toast();
    }

    /// Like [`open`](Self::open), but shows an error to the user instead of returning it.
    pub(super) fn open_or_show_error(&mut self, opening: Opening) {
        let open_result = self.open(opening);
        if let Err(message) = open_result {
            self.show_error(message);
        }
    }

    /// Replaces the cluster with the one that `resolve` opens, and begins its activity.
    ///
    /// `kind` is `None` if the new cluster is unrelated to the current one. On an error, the screen
    /// is unchanged.
    pub(crate) fn replace_cluster(
        &mut self,
        resolve: impl FnOnce(&mut dyn ScreenFiles<W>) -> Result<ResolvedOpenRequest<W>, FileError>,
        kind: Option<NavigationKind>,
    ) -> Result<(), String> {
        // Capture the current run first, because `resolve` switches the files to the new cluster.
        // An edit continues the same work, so it leaves no work behind.
        let mut cx = self.activity_context();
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
        } = resolve(cx.files)?;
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
        let run_for_browser_history = if self.activity.is_scripted() || old_lecture.is_some() {
            None
        } else {
            old_run.clone()
        };
        let loses_data_folder = kind.is_none() && self.navigation_history.can_return_to_data_folder();
        self.leave_screen(old_run, kind);

        // Show the new cluster, and begin its activity.
        opened.title = opened.title.or_else(|| default_title(&opening));
        self.activity_context().replace_cluster(opened, saved_version);
        if pose.as_ref().is_some_and(|pose| pose.is_running) {
            self.view.pace = Pace::Running;
        }
        if matches!(purpose, ActivityAfterOpen::Play | ActivityAfterOpen::Repeat(_)) {
            self.show_opened_notice();
        }
        self.begin_activity(opening, pose, purpose);
        self.catch_up();
        self.hold_or_end_interrupted_lecture(old_lecture);
        self.report_closed_cluster(previous_save_result, loses_data_folder);
        self.navigation_history.is_in_data_folder = false;

        // The web page keeps the address of a lecture while the user looks at another cluster.
        let is_lecture_on_hold =
            self.activity.ongoing_lecture().is_some() && !matches!(self.activity, UserActivity::Lecture(_));
        if is_new_history_entry && !is_lecture_on_hold {
            self.add_browser_history_entry(run_for_browser_history);
        }
        Ok(())
    }

    /// Tells the user what has become of the cluster that was just replaced.
    ///
    /// `previous_save_result` is `None` if the cluster had no work to save as `previous`.
    /// `loses_data_folder` is true if undo can't reach the cluster in the data folder any more.
    fn report_closed_cluster(
        &mut self,
        previous_save_result: Option<Result<(), String>>,
        loses_data_folder: bool,
    ) {
        if self.navigation_history.is_in_data_folder {
            self.show_notice(format!(
                "This cluster runs without files, and your data folder stays as it is. {} returns to it",
                self.format_return_keys()
            ));
        } else if loses_data_folder {
            self.show_notice(
                "This cluster runs without files. To go on in your data folder, start the program again",
            );
        } else if previous_save_result == Some(Ok(())) {
            self.append_previous_save_notice();
        }

        if let Some(Err(message)) = previous_save_result {
            self.show_error(message);
        }
    }

    /// Asks the web page to add the current address to the browser's history. Does nothing in a
    /// terminal.
    fn add_browser_history_entry(&mut self, previous_run: Option<SavedRun>) {
        if self.view.host == Host::Page {
            self.navigation_history.pending_navigation = Some(Navigation {
                address: self.navigation_history.address.clone(),
                left: previous_run,
            });
        }
    }

    /// Returns the keys that return to the previous screen, e.g. `u` or `x and then u`.
    fn format_return_keys(&self) -> String {
        // In the course, `u` undoes a move, so the user must leave the course first.
        let prefix = if self.view.course.is_some() {
            "x and then "
        } else {
            ""
        };
        format!("{prefix}{}", self.toast_state.key_or_command_for("undo"))
    }

    /// True if `opening` only moves from the course or a quiz to another step or quiz. A search
    /// result never counts as such a move.
    fn continues_course_or_quiz(&self, opening: &Opening) -> bool {
        if self.navigation_history.search_visit == Some(SearchResultVisitStage::Opening) {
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

    /// Ends the activity, remembers the screen for undo, and resets the state that belongs to it.
    ///
    /// `run` is `None` if the cluster can't be saved. Undo can't return to it then.
    fn leave_screen(&mut self, run: Option<SavedRun>, kind: Option<NavigationKind>) {
        self.activity.stop_playback();
        self.navigation_history.redo_screens.clear();
        self.navigation_history.slide_command_count = 0;
        if self.navigation_history.search_visit == Some(SearchResultVisitStage::Shown) {
            self.navigation_history.search_visit = None;
        }

        // An unrelated cluster starts a new undo stack, and an edit adds to the current one.
        let screen = run.map(|run| self.suspend_screen(run));
        let is_undoable = match kind {
            None => {
                self.navigation_history.undo_screens.clear();
                true
            }
            Some(NavigationKind::NextEdit) => self.navigation_history.undo_screens.len() < MAX_UNDOABLE_EDITS,
            Some(NavigationKind::Return) => false,
        };
        if is_undoable && let Some(screen) = screen {
            self.navigation_history.undo_screens.push(screen);
        }

        self.activity = UserActivity::default();
        self.pending_run_replay = PendingRunReplay::default();
        self.navigation_history.action_count = 0;
        self.navigation_history.replaced_answers.clear();

        // A save that is still being written must not count as a save of the next cluster.
        if let Some(background_save) = &mut self.background_save {
            background_save.work = None;
        }
    }

    /// Captures the current screen, so that undo can restore it. Takes the activity out of `self`.
    fn suspend_screen(&mut self, run: SavedRun) -> SuspendedScreen {
        SuspendedScreen {
            run,
            has_work: self.activity_context().has_work(),
            activity: std::mem::take(&mut self.activity),
            address: self.navigation_history.address.clone(),
            title: self.view.title.clone(),
            notes: self.view.notes.clone(),
            note_to_save: self.autosave.note_to_save,
            is_presenting: self.view.presents,
            selection: self.view.selection,
            saved_version: self.autosave.saver.continued_version,
            user_named_save: self.autosave.user_named_save.clone(),
            data_folder_sync_target: self.session.sync_target_after_reopening(),
            is_in_data_folder: self.navigation_history.is_in_data_folder,
            return_path: None,
        }
    }

    /// Begins the activity for a cluster that has just been opened.
    pub(super) fn begin_activity(
        &mut self,
        opening: Opening,
        pose: Option<Pose>,
        purpose: ActivityAfterOpen,
    ) {
        // A student's variant keeps the address of its task.
        if !matches!(opening, Opening::Student(_)) {
            self.navigation_history.address = opening.to_url_params();
        }

        // Offer to save under the same name only if the file has a past. A file without one can be
        // a handwritten scene, and saving would drop its comments.
        let has_past = pose.is_some();
        if has_past
            && matches!(purpose, ActivityAfterOpen::Play)
            && let Opening::Name(name) = &opening
        {
            self.autosave.user_named_save = self.files.get().find_user_save(name);
        }

        match purpose {
            ActivityAfterOpen::Play => self.begin_free_play_or_task(pose),
            ActivityAfterOpen::Repeat(script) => {
                self.begin_free_play_or_task(pose);
                self.repeat_script(*script);
            }
            ActivityAfterOpen::Lecture(prepared) => {
                let lecture = LectureActivity::begin(&mut self.activity_context(), *prepared);
                self.activity = UserActivity::Lecture(Box::new(lecture));
            }
            ActivityAfterOpen::Course(course, (chapter, step), progress) => {
                let kind = choose_course_kind(&opening);
                let mut course_activity = Box::new(CourseActivity::start_at(
                    &mut self.activity_context(),
                    kind,
                    *course,
                    (chapter, step),
                    progress,
                ));
                if self.navigation_history.search_visit.is_some() {
                    course_activity.searched_chapter = Some(chapter);
                }
                self.activity = match kind {
                    CourseActivityKind::Course => UserActivity::Course(course_activity),
                    CourseActivityKind::Quiz(_) => UserActivity::Quiz(course_activity),
                    CourseActivityKind::Story(_) => UserActivity::Story(course_activity),
                };
            }
        }

        // For typed logs, say at once whether Raft can produce them.
        if let Opening::Logs(state, question) = opening {
            let mut free_play = Box::<FreePlay>::default();
            free_play.has_typed_logs = true;
            self.activity = UserActivity::Free(free_play);
            self.check_and_show_reachability(&state);
            if let Some(question) = question {
                self.answer_possibility_question(question);
            }
        }

        self.refresh_view();
        self.update_activity_and_autosave(Some(std::time::Duration::ZERO));
    }

    /// Begins the homework task if the opened file has one, and free play otherwise.
    pub(super) fn begin_free_play_or_task(&mut self, pose: Option<Pose>) {
        let files = self.files.get_mut();
        let is_task = files.task_end_time().is_some()
            || files.grade_for_task_panel(self.session.run_so_far()).is_some();
        if is_task {
            self.activity = UserActivity::Task(Box::default());
        }

        self.pending_run_replay.run = files.take_run_to_repeat();
        self.warn_if_start_is_unreachable();
        self.begin_recovering_past(pose.unwrap_or_default());
        self.refresh_view();
    }

    /// Keeps an interrupted lecture on hold during free play or a story, so that it can be resumed.
    /// Any other activity ends the lecture.
    fn hold_or_end_interrupted_lecture(&mut self, lecture: Option<Box<LectureActivity>>) {
        match (&mut self.activity, lecture) {
            (UserActivity::Free(free_play), lecture) => free_play.lecture = lecture,
            (UserActivity::Story(story), lecture) => story.lecture = lecture,
            (UserActivity::Task(_), Some(lecture)) => {
                let command = lecture.format_resume_command();
                self.view.presents = false;
                self.show_notice_with_keys(
                    format!(
                        "The task ends the lecture. {} returns to it now. Later: {command}",
                        self.toast_state.key_or_command_for("undo")
                    ),
                    "The task ends the lecture. Your browser's Back returns to it.",
                );
                self.activity_context().prolong_toast();
            }
            _ => {}
        }
    }

    /// Confirms that a cluster was opened, and says how to go on, e.g. `Opened. Space starts it`.
    fn show_opened_notice(&mut self) {
        let text = if self.toast_state.is_at_prompt || self.view.pace != Pace::Paused {
            "Opened"
        } else if self.view.notes.steps.is_empty() {
            "Opened. Space starts it"
        } else {
            "Opened. Follow the notes"
        };
        self.show_notice_with_keys(text, "");
    }

    /// Adds to the toast that the replaced cluster is saved as `previous`.
    fn append_previous_save_notice(&mut self) {
        const NOTICE_FOR_BUTTONS: &str = "Your cluster is saved as “previous” in the list of scenes";

        // In the course, `u` undoes a move instead of returning.
        let undo_hint = if self.view.course.is_none() {
            format!(
                ", and {} returns to it",
                self.toast_state.key_or_command_for("undo")
            )
        } else {
            String::new()
        };
        let notice_for_keys = format!("Your cluster is saved as `previous`{undo_hint}");

        // Create an empty toast if there is none to append to.
        if self.view.toast.is_none() {
            self.show_notice("");
        }
        if let Some(toast) = &mut self.view.toast {
            let text_for_buttons = toast.for_buttons.as_ref().unwrap_or(&toast.text);
            toast.for_buttons = Some(join_sentences(text_for_buttons, NOTICE_FOR_BUTTONS));
            toast.text = join_sentences(&toast.text, &notice_for_keys);
        }
        if let Some(verdict) = &mut self.toast_state.verdict {
            verdict.reason = join_sentences(&verdict.reason, NOTICE_FOR_BUTTONS);
        }
    }

    /// Counts an action as user activity on this screen, and returns true if it was counted.
    ///
    /// Actions that only type, close a dialog or lead to another action are not counted.
    pub(super) fn count_action_unless_passive(&mut self, action: &Action) -> bool {
        let is_passive = match action {
            Action::Confirm | Action::Choose(_) | Action::Complete => self.mode() == Mode::Palette,
            Action::Resize(_)
            | Action::Leave(_)
            | Action::Suspend
            | Action::Repaint
            | Action::Help
            | Action::Back
            | Action::Unbound(_)
            | Action::Ask(_)
            | Action::Edit(_)
            | Action::Paste(_)
            | Action::Words(_) => true,
            _ => false,
        };
        if !is_passive {
            self.navigation_history.action_count += 1;
        }

        // Until the user changes the cluster of a lecture, all its commands are the lecture's.
        if matches!(self.activity, UserActivity::Lecture(_)) && self.session.user_action_count() == 0 {
            let (_, shown_moment, _) = self.session.position_and_branch_end();
            self.navigation_history.slide_command_count = shown_moment.commands;
        }

        !is_passive
    }

    /// True if undo should return to the previous screen, instead of undoing a command on this one.
    ///
    /// It should if the user has just left a screen with work, or if there is nothing to undo here.
    pub(super) fn should_undo_return_to_previous_screen(&self) -> bool {
        if self.is_unchanged_search_result() || self.has_undone_changes_to_search_result() {
            return true;
        }
        let Some(previous_screen) = self.navigation_history.undo_screens.last() else {
            return false;
        };

        // The undo itself has already been counted as an action.
        let is_first_action = self.navigation_history.action_count <= 1;
        if self.has_commands_in_history() {
            is_first_action && previous_screen.has_work
        } else {
            is_first_action || self.session.user_action_count() == 0 || self.is_editing_logs()
        }
    }

    /// True if the current branch, or a past that is still being recovered, has a command.
    fn has_commands_in_history(&self) -> bool {
        let (_, _, branch_end) = self.session.position_and_branch_end();
        if branch_end.commands > 0 {
            return true;
        }

        let Some(recovery) = &self.recovery else {
            return false;
        };
        recovery
            .past()
            .branches
            .iter()
            .any(|branch| !branch.commands.is_empty())
    }

    /// Returns to the screen that the user has left most recently, or undoes the latest log edit.
    pub(super) fn return_to_previous_screen(&mut self) {
        let Some(previous_screen) = self.navigation_history.undo_screens.pop() else {
            return;
        };

        // Only a series of edits leaves more than one screen on the stack.
        let is_edit = !self.navigation_history.undo_screens.is_empty();
        match self.reopen_screen(previous_screen, is_edit) {
            Ok(replaced_screen) => {
                if let Some(screen) = replaced_screen {
                    self.navigation_history.redo_screens.push(screen);
                }
                self.show_notice(if is_edit {
                    "The edit is undone · U redoes it"
                } else {
                    "Back at what you left"
                });
            }
            Err(unopened_screen) => self.navigation_history.undo_screens.push(*unopened_screen),
        }
    }

    /// True if a log edit was undone, and the user has given no command since.
    pub(super) fn can_redo_edit(&self) -> bool {
        if self.navigation_history.redo_screens.is_empty() {
            return false;
        }

        let (_, _, branch_end) = self.session.position_and_branch_end();
        branch_end.commands == 0
    }

    /// Redoes the log edit that was undone most recently.
    pub(super) fn redo_edit(&mut self) {
        let Some(edited_screen) = self.navigation_history.redo_screens.pop() else {
            return;
        };

        match self.reopen_screen(edited_screen, true) {
            Ok(replaced_screen) => {
                if let Some(screen) = replaced_screen {
                    self.navigation_history.undo_screens.push(screen);
                }
                self.show_notice("The edit is redone");
            }
            Err(unopened_screen) => self.navigation_history.redo_screens.push(*unopened_screen),
        }
    }

    /// Opens a suspended screen again. If `is_edit` is true, returns the screen that it replaces.
    ///
    /// On failure, shows the error and gives `screen` back to the caller.
    fn reopen_screen(
        &mut self,
        screen: SuspendedScreen,
        is_edit: bool,
    ) -> Result<Option<SuspendedScreen>, Box<SuspendedScreen>> {
        let run_for_browser_history = self.changed_run();
        let opening = Opening::Run(Box::new(screen.run.clone()));
        let kind = if is_edit {
            NavigationKind::NextEdit
        } else {
            NavigationKind::Return
        };

        // Opening clears the redo stack, and can push to the undo stack. So set both aside.
        let undo_screens = std::mem::take(&mut self.navigation_history.undo_screens);
        let redo_screens = std::mem::take(&mut self.navigation_history.redo_screens);
        let open_result = self.replace_cluster(
            |files| files.open_cluster_and_choose_activity(opening),
            Some(kind),
        );
        let replaced_screen = self.navigation_history.undo_screens.pop();

        // Put the stacks back. The redo stack is dropped once the user has left the edited logs.
        self.navigation_history.undo_screens = undo_screens;
        if is_edit || open_result.is_err() {
            self.navigation_history.redo_screens = redo_screens;
        }

        if let Err(message) = open_result {
            self.show_error(message);
            return Err(Box::new(screen));
        }

        self.restore_screen_state(screen, is_edit);
        if !is_edit {
            self.add_browser_history_entry(run_for_browser_history);
        }
        Ok(replaced_screen)
    }

    /// Restores everything of a suspended screen except its run, which must be open already.
    fn restore_screen_state(&mut self, screen: SuspendedScreen, is_edit: bool) {
        // Restore the activity and the view.
        self.activity = match screen.activity {
            UserActivity::Task(_) => UserActivity::Task(Box::default()),
            activity => activity,
        };
        self.view.title = screen.title;
        self.view.notes = screen.notes;
        self.view.presents = screen.is_presenting;
        self.view.selection = screen.selection;
        if self.activity.is_scripted() {
            self.view.pace = Pace::Paused;
        }

        // Reconnect the run to its data folder and its saves.
        self.navigation_history.is_in_data_folder = screen.is_in_data_folder;
        self.session
            .set_data_folder_sync_target(screen.data_folder_sync_target);
        let saved_version = if is_edit {
            self.autosave.saver.continued_version
        } else {
            screen.saved_version
        };
        self.activity_context().reset_autosave(saved_version);
        self.autosave.note_to_save = screen.note_to_save;
        self.autosave.user_named_save = screen.user_named_save;
        if screen.has_work {
            self.session.count_user_action();
        }

        self.navigation_history.address = match self.activity.opening_at_current_position() {
            Some(position) => position.to_url_params(),
            None => screen.address,
        };

        // Unless more edits remain to be undone, count the return as an action. A further `u` then
        // undoes a command of this run.
        self.navigation_history.action_count = 0;
        if self.navigation_history.undo_screens.is_empty() {
            self.navigation_history.action_count += 1;
        }

        if let Some(return_path) = screen.return_path {
            self.navigation_history.resume_search_visit(return_path);
        }
    }

    /// Leaves the course, a quiz or a story, and continues with its cluster in the playground.
    ///
    /// A story that has interrupted a lecture returns to that lecture instead.
    pub(super) fn leave_course_quiz_or_story(&mut self) {
        self.session.forget_goal();

        let interrupted_lecture = match &mut self.activity {
            UserActivity::Story(story) => story.lecture.take(),
            _ => None,
        };
        if let Some(mut lecture) = interrupted_lecture {
            lecture.resume(&mut self.activity_context());
            self.activity = UserActivity::Lecture(lecture);
            return;
        }

        let was_story = matches!(self.activity, UserActivity::Story(_));
        // The playground would contradict the course by showing these servers as learners.
        let needs_new_cluster = self.shows_learners_as_followers();

        if matches!(self.activity, UserActivity::Course(_)) {
            restore_default_rules_and_timers(&mut self.activity_context());
        }
        self.activity_context().pause();
        self.activity = UserActivity::default();
        self.view.course = None;
        self.view.notes = Notes::default();
        self.view.violation = self.session.violation();

        if self.is_unchanged_search_result() && self.view.host == Host::Terminal && !needs_new_cluster {
            let undo_key = self.toast_state.key_or_command_for("undo");
            return self.show_notice(format!(
                "This is the playground. {undo_key} returns to where you were"
            ));
        }
        if was_story {
            return self.show_notice("This is the playground, with the cluster of the counterexample.");
        }

        if needs_new_cluster {
            self.open_or_show_error(Opening::New(Some(SERVERS_AFTER_COURSE), None));
        }
        self.show_notice_with_keys(
            "The playground, with ordinary timers. ? lists its keys. H returns to the course",
            "This is the playground, with ordinary timers. “Learn” returns to the course.",
        );
    }

    /// True if the cluster has learners that the course shows as followers. The level without
    /// majorities does so, because it has not introduced voters yet.
    fn shows_learners_as_followers(&self) -> bool {
        let nodes = &self.session.snapshot().nodes;
        let has_learners = nodes
            .iter()
            .any(|node| !node.log.configuration().learners.is_empty());
        has_learners
            && self
                .view
                .course_vocabulary()
                .is_some_and(|vocabulary| !vocabulary.has(CourseWord::Voter))
    }
}

/// Returns whether `opening` is a quiz, the story of a broken rule, or the course itself.
fn choose_course_kind(opening: &Opening) -> CourseActivityKind {
    if let Opening::Quiz(plan, _) = opening {
        return CourseActivityKind::Quiz(plan.unwrap_or(Plan::new(0)));
    }

    match opening.disabled_rule() {
        Some(rule) => CourseActivityKind::Story(rule),
        None => CourseActivityKind::Course,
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

/// Returns the title for an opened cluster whose save has none.
fn default_title(opening: &Opening) -> Option<String> {
    match opening {
        Opening::Name(name) => Some(name.clone()),
        Opening::New(..) => Some("new cluster".to_owned()),
        _ => None,
    }
}
