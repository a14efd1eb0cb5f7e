//! The one way in which something replaces the cluster on the screen, and the way back.
//!
//! The command line, a link and the palette only build an `Opening`. `ScreenFiles::find` turns it into a cluster,
//! and `App::open` keeps the work that is left, changes the `UserActivity`, and tells the page its address. An
//! activity sees only a `Context`, never the `App`. A new kind of exercise is one variant of each enum.

mod look_up;

use raft_play_files::__private::latest_plan;
use raft_play_files::quiz::Plan;
use raft_play_files::save::past::Pose;
use raft_play_files::save::{BYTES_MAX, SavedRun};

use self::look_up::{SearchResultReturnPath, SearchResultVisitStage};
use super::App;
use super::homework::ReplacedAnswer;
use super::replay::PendingRunReplay;
use crate::activity::UserActivity;
use crate::activity::course::{CourseActivity, CourseActivityKind, make_ordinary};
use crate::activity::free::FreePlay;
use crate::activity::lecture::LectureActivity;
use crate::cluster::session::{DataFolderSyncTarget, Playable};
use crate::state::action::Action;
use crate::state::opening::{Opening, UrlFragmentParams};
use crate::state::overlay::Mode;
use crate::state::view::{Host, Notes, Pace, Selection};
use crate::store::error::FileError;
use crate::store::files::{ScreenFiles, UserNamedSave};
use crate::store::history::{SaveHash, Slots};
use crate::store::open::{ActivityAfterOpen, ResolvedOpenRequest};

/// Maximum number of edits in a series that `u` takes back.
const EDITS_UNDONE: usize = 200;

/// The user has opened something else. A page makes an entry in the browser's history for it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Navigation {
    /// The open scene, as parameters of the page's address.
    pub address: Vec<(&'static str, String)>,
    /// The run that was open before, unless it was a lecture.
    pub left: Option<SavedRun>,
}

/// The current opening, and those that were left for it.
#[derive(Default)]
pub(super) struct NavigationHistory {
    /// The address of what is open.
    pub(super) address: UrlFragmentParams,
    /// The states that `u` returns to, newest last. Only a series of edits leaves more than one.
    left: Vec<SuspendedScreen>,
    /// `None` unless the user has come here from a search.
    visit: Option<SearchResultVisitStage>,
    /// The number of commands that a lecture had given before the user's first one.
    commands_of_slide: usize,
    /// The edits that `u` has taken back, the next one last.
    undone: Vec<SuspendedScreen>,
    /// True while the first cluster, whose files are in the user's data folder, is on the screen.
    pub(super) is_in_data_folder: bool,
    /// The number of actions since the opening, besides typing and closing.
    pub(super) actions: u64,
    /// The answers that `u` takes back, the newest last.
    pub(super) answers: Vec<ReplacedAnswer>,
    /// True while the user types an answer that began in the panel of the task.
    pub(super) is_answering: bool,
    pub(super) navigation: Option<Navigation>,
}

impl NavigationHistory {
    fn leads_to_data_folder(&self) -> bool {
        self.left.iter().any(|left| left.origin().is_in_data_folder)
    }
}

/// A screen that the user has left.
struct SuspendedScreen {
    run: SavedRun,
    activity: UserActivity,
    address: UrlFragmentParams,
    title: Option<String>,
    notes: (Notes, Option<(usize, bool)>),
    presents: bool,
    selection: Selection,
    has_work: bool,
    version: Option<SaveHash>,
    user_named_save: Option<UserNamedSave>,
    data_folder_sync_target: DataFolderSyncTarget,
    is_in_data_folder: bool,
    /// Its own way back, if it is a result of the search that the user has changed.
    return_path: Option<SearchResultReturnPath>,
}

/// How an opening relates to the current cluster, if it is not simply another one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NavigationKind {
    /// It continues a series of edits.
    NextEdit,
    /// It is what the user has left before.
    Return,
}

/// Returns the saved work that an opening continues.
pub(super) fn version_of(opening: &Opening, slots: &(dyn Slots + 'static)) -> Option<SaveHash> {
    match opening {
        Opening::Name(name) => slots.version(name),
        Opening::Run(run) => {
            Some(SaveHash::of(&run.text(BYTES_MAX).ok()?)).filter(|version| slots.has(*version))
        }
        _ => None,
    }
}

impl<W: Playable> App<W> {
    /// Replaces what is on the screen. The user's work is kept first.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if it can't be opened, or if the work can't be kept. The screen is
    /// then unchanged. If it is asked again, it drops that work.
    pub fn open(&mut self, opening: Opening) -> Result<(), String> {
        let opening = match opening {
            Opening::Quiz(None, count) => {
                Opening::Quiz(Some(latest_plan(self.session.snapshot().seed)), count)
            }
            opening => opening,
        };
        let warning = match &opening {
            Opening::Name(name) => self.files.get().warning_about_name(name),
            _ => None,
        };

        self.replace(|files| files.find(opening), None)?;
        if let Some(warning) = warning {
            self.show_file_warning(warning);
        }
        Ok(())
    }

    /// Shows a warning about the file that was just opened, and keeps the message about the opening.
    fn show_file_warning(&mut self, warning: String) {
        if self.toast_state.is_at_prompt {
            self.toast_state.file_warnings.push(warning);
            return;
        }

        match &mut self.view.toast {
            Some(toast) => toast.text = format!("{warning}. {}", toast.text),
            None => self.tell(warning),
        }
        self.cx().prolong();
    }

    /// Like [`open`](Self::open), and shows an error.
    pub(super) fn try_open(&mut self, opening: Opening) {
        if let Err(sentence) = self.open(opening) {
            self.complain(sentence);
        }
    }

    pub(crate) fn replace(
        &mut self,
        find: impl FnOnce(&mut dyn ScreenFiles<W>) -> Result<ResolvedOpenRequest<W>, FileError>,
        relation: Option<NavigationKind>,
    ) -> Result<(), String> {
        let is_next_edit = relation == Some(NavigationKind::NextEdit);
        let mut cx = self.cx();
        let work = if is_next_edit {
            cx.autosave.saver.wait();
            None
        } else {
            cx.keep_before_opening()?;
            cx.work_to_leave()
        };
        let run = cx.current_run();
        let ResolvedOpenRequest {
            mut opened,
            opening,
            purpose,
        } = find(cx.files)?;
        let pose = opened.pose.take();
        let continues = match (relation, &cx.autosave.saver.slots, &opening) {
            (Some(NavigationKind::NextEdit), ..) => cx.autosave.saver.continues,
            (None, Some(slots), Opening::Name(name)) => slots.version(name),
            _ => None,
        };
        let kept = work.map(|work| cx.leave_work(&work));
        let lecture = self.activity.lecture().map(LectureActivity::set_aside);
        let is_new_entry =
            relation.is_none() && !matches!(opening, Opening::Student(_)) && !self.goes_on_with(&opening);
        let resumed = run
            .clone()
            .filter(|_| !self.activity.is_scripted() && lecture.is_none());
        let forgets_folder = relation.is_none() && self.openings.leads_to_data_folder();
        self.leave_screen(run, relation);

        opened.title = opened.title.or_else(|| title_of(&opening));
        self.cx().show(opened, continues);
        if pose.as_ref().is_some_and(|pose| pose.is_running) {
            self.view.pace = Pace::Running;
        }
        if matches!(purpose, ActivityAfterOpen::Play | ActivityAfterOpen::Repeat(_)) {
            self.tell_of_opening();
        }
        self.begin(opening, pose, purpose);
        self.catch_up();
        self.hold_lecture(lecture);
        if std::mem::take(&mut self.openings.is_in_data_folder) {
            self.tell(format!(
                "This cluster runs without files, and your data folder stays as it is. {} returns to it",
                self.way_back()
            ));
        } else if forgets_folder {
            self.tell(
                "This cluster runs without files. To go on in your data folder, start the program again",
            );
        } else if kept == Some(Ok(())) {
            self.tell_of_previous();
        }
        if let Some(Err(sentence)) = kept {
            self.complain(sentence);
        }
        // The address of a lecture stays during a look at another cluster.
        let is_aside =
            self.activity.lecture().is_some() && !matches!(self.activity, UserActivity::Lecture(_));
        if self.view.host == Host::Page && is_new_entry && !is_aside {
            let address = self.openings.address.clone();
            self.openings.navigation = Some(Navigation {
                address,
                left: resumed,
            });
        }
        Ok(())
    }

    /// Returns the keys that lead to the screen that was left. In the course, `u` undoes a move.
    fn way_back(&self) -> String {
        let first = if self.view.course.is_some() {
            "x and then "
        } else {
            ""
        };
        format!("{first}{}", self.toast_state.way_to("undo"))
    }

    /// True if the opening is only another place in the course or another quiz.
    fn goes_on_with(&self, opening: &Opening) -> bool {
        if self.openings.visit == Some(SearchResultVisitStage::Opening) {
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

    /// Ends the activity, and remembers the screen for `u`.
    fn leave_screen(&mut self, run: Option<SavedRun>, relation: Option<NavigationKind>) {
        self.activity.interrupt();
        self.openings.undone.clear();
        self.openings
            .visit
            .take_if(|visit| *visit == SearchResultVisitStage::Shown);
        self.openings.commands_of_slide = 0;
        let left = run.map(|run| SuspendedScreen {
            run,
            has_work: self.cx().has_work(),
            activity: std::mem::take(&mut self.activity),
            address: self.openings.address.clone(),
            title: self.view.title.clone(),
            notes: (self.view.notes.clone(), self.autosave.own_note),
            presents: self.view.presents,
            selection: self.view.selection,
            version: self.autosave.saver.continues,
            user_named_save: self.autosave.user_named_save.clone(),
            data_folder_sync_target: self.session.mirrored_again(),
            is_in_data_folder: self.openings.is_in_data_folder,
            return_path: None,
        });
        match relation {
            None => self.openings.left = left.into_iter().collect(),
            Some(NavigationKind::NextEdit) if self.openings.left.len() < EDITS_UNDONE => {
                self.openings.left.extend(left);
            }
            Some(NavigationKind::NextEdit | NavigationKind::Return) => {}
        }
        (self.activity, self.openings.actions) = (UserActivity::default(), 0);
        self.pending_run_replay = PendingRunReplay::default();
        self.openings.answers.clear();
        if let Some(background_save) = &mut self.background_save {
            background_save.work = None;
        }
    }

    /// Begins the activity for a cluster that has just been shown.
    pub(super) fn begin(&mut self, opening: Opening, pose: Option<Pose>, purpose: ActivityAfterOpen) {
        if !matches!(opening, Opening::Student(_)) {
            self.openings.address = opening.address();
        }
        // A file without a past can be a scene that a person wrote, and saving would drop its comments.
        if let (Opening::Name(name), ActivityAfterOpen::Play, Some(_)) = (&opening, &purpose, &pose) {
            self.autosave.user_named_save = self.files.get().own_save(name);
        }
        match purpose {
            ActivityAfterOpen::Play => self.begin_play(pose),
            ActivityAfterOpen::Repeat(script) => {
                self.begin_play(pose);
                self.repeat_script(*script);
            }
            ActivityAfterOpen::Lecture(prepared) => {
                self.activity =
                    UserActivity::Lecture(Box::new(LectureActivity::begin(&mut self.cx(), *prepared)));
            }
            ActivityAfterOpen::Course(course, at, progress) => {
                let subject = match opening {
                    Opening::Quiz(plan, _) => CourseActivityKind::Quiz(plan.unwrap_or(Plan::new(0))),
                    _ => opening
                        .rule()
                        .map_or(CourseActivityKind::Course, CourseActivityKind::Story),
                };
                let mut course_activity = Box::new(CourseActivity::begin(
                    &mut self.cx(),
                    subject,
                    *course,
                    at,
                    progress,
                ));
                course_activity.looked_up = self.openings.visit.is_some().then_some(at.0);
                self.activity = match subject {
                    CourseActivityKind::Course => UserActivity::Course(course_activity),
                    CourseActivityKind::Quiz(_) => UserActivity::Quiz(course_activity),
                    CourseActivityKind::Story(_) => UserActivity::Story(course_activity),
                };
            }
        }
        if let Opening::Logs(state, question) = opening {
            let mut free = Box::<FreePlay>::default();
            free.has_typed_logs = true;
            self.activity = UserActivity::Free(free);
            self.judge(&state);
            if let Some(question) = question {
                self.ask_possible(question);
            }
        }
        self.refresh_view();
        self.advance_activity(Some(std::time::Duration::ZERO));
    }

    /// Begins free play, or the task that was opened.
    pub(super) fn begin_play(&mut self, pose: Option<Pose>) {
        let files = self.files.get_mut();
        if files.ends_at().is_some() || files.assignment(self.session.run_so_far()).is_some() {
            self.activity = UserActivity::Task(Box::default());
        }
        self.pending_run_replay.run = files.take_run();
        self.warn_of_start();
        self.begin_recovery(pose.unwrap_or_default());
        self.refresh_view();
    }

    /// Lets a lecture go on after a look at another cluster, or after a story. Any other activity ends it.
    fn hold_lecture(&mut self, lecture: Option<Box<LectureActivity>>) {
        match (&mut self.activity, lecture) {
            (UserActivity::Free(free), lecture) => free.lecture = lecture,
            (UserActivity::Story(story), lecture) => story.lecture = lecture,
            (UserActivity::Task(_), Some(lecture)) => {
                let command = lecture.command_line();
                self.view.presents = false;
                self.tell_keys(
                    format!(
                        "The task ends the lecture. {} returns to it now. Later: {command}",
                        self.toast_state.way_to("undo")
                    ),
                    "The task ends the lecture. Your browser's Back returns to it.",
                );
                self.cx().prolong();
            }
            _ => {}
        }
    }

    fn tell_of_opening(&mut self) {
        let text = match (self.view.pace, self.view.notes.steps.is_empty()) {
            _ if self.toast_state.is_at_prompt => "Opened",
            (Pace::Paused, true) => "Opened. Space starts it",
            (Pace::Paused, false) => "Opened. Follow the notes",
            _ => "Opened",
        };
        self.tell_keys(text, "");
    }

    /// Adds to the message where the work is that the user has left.
    fn tell_of_previous(&mut self) {
        const FOR_BUTTONS: &str = "Your cluster is saved as “previous” in the list of scenes";
        let joined = |text: &str, more: &str| match text.trim_end_matches('.') {
            "" => more.to_owned(),
            text => format!("{text}. {more}"),
        };
        let back = if self.view.course.is_none() {
            format!(", and {} returns to it", self.toast_state.way_to("undo"))
        } else {
            String::new()
        };
        if self.view.toast.is_none() {
            self.tell("");
        }
        if let Some(toast) = &mut self.view.toast {
            toast.for_buttons = Some(joined(
                toast.for_buttons.as_ref().unwrap_or(&toast.text),
                FOR_BUTTONS,
            ));
            toast.text = joined(&toast.text, &format!("Your cluster is saved as `previous`{back}"));
        }
        if let Some(verdict) = &mut self.toast_state.verdict {
            verdict.reason = joined(&verdict.reason, FOR_BUTTONS);
        }
    }

    /// Counts an action, unless it only types, closes or leads to another action. Returns true if it counts.
    pub(super) fn count_action(&mut self, action: &Action) -> bool {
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
        self.openings.actions += u64::from(!is_passive);

        if matches!(self.activity, UserActivity::Lecture(_)) && self.session.work_done() == 0 {
            let (_, shown, _) = self.session.extent();
            self.openings.commands_of_slide = shown.commands;
        }
        !is_passive
    }

    /// True if undo means the last opening. It does if the user has left work just before, or if the new
    /// cluster has nothing to undo.
    pub(super) fn can_return(&self) -> bool {
        if self.only_looks() || self.has_undone_look() {
            return true;
        }

        let recovered = self
            .recovery
            .iter()
            .flat_map(|recovery| &recovery.past().branches);
        let has_commands =
            self.session.extent().2.commands > 0 || { recovered }.any(|branch| !branch.commands.is_empty());
        let is_direct = self.openings.actions <= 1;
        self.openings.left.last().is_some_and(|left| {
            if has_commands {
                is_direct && left.has_work
            } else {
                is_direct || self.session.work_done() == 0 || self.is_editing_logs()
            }
        })
    }

    /// Opens the screen again that the user has left.
    pub(super) fn return_to_left(&mut self) {
        let Some(left) = self.openings.left.pop() else {
            return;
        };
        let is_edit = !self.openings.left.is_empty();
        match self.show_again(left, is_edit) {
            Ok(current) => {
                self.openings.undone.extend(current);
                self.tell(if is_edit {
                    "The edit is undone · U redoes it"
                } else {
                    "Back at what you left"
                });
            }
            Err(left) => self.openings.left.push(*left),
        }
    }

    pub(super) fn can_redo_edit(&self) -> bool {
        !self.openings.undone.is_empty() && self.session.extent().2.commands == 0
    }

    pub(super) fn redo_edit(&mut self) {
        match self.openings.undone.pop().map(|edit| self.show_again(edit, true)) {
            Some(Ok(current)) => {
                self.openings.left.extend(current);
                self.tell("The edit is redone");
            }
            Some(Err(edit)) => self.openings.undone.push(*edit),
            None => {}
        }
    }

    /// Returns the screen that it replaces, within a series of edits. If it fails, it shows why.
    fn show_again(
        &mut self,
        left: SuspendedScreen,
        is_edit: bool,
    ) -> Result<Option<SuspendedScreen>, Box<SuspendedScreen>> {
        let resumed = self.changed_run();
        let opening = Opening::Run(Box::new(left.run.clone()));
        let relation = if is_edit {
            NavigationKind::NextEdit
        } else {
            NavigationKind::Return
        };
        let (earlier, undone) = (
            std::mem::take(&mut self.openings.left),
            std::mem::take(&mut self.openings.undone),
        );
        let returned = self.replace(|files| files.find(opening), Some(relation));
        let current = std::mem::replace(&mut self.openings.left, earlier).pop();
        if is_edit || returned.is_err() {
            self.openings.undone = undone;
        }
        if let Err(sentence) = returned {
            self.complain(sentence);
            return Err(Box::new(left));
        }
        self.openings.is_in_data_folder = left.is_in_data_folder;
        self.activity = match left.activity {
            UserActivity::Task(_) => UserActivity::Task(Box::default()),
            activity => activity,
        };
        (self.view.title, self.view.notes, self.view.presents) = (left.title, left.notes.0, left.presents);
        self.view.selection = left.selection;
        if self.activity.is_scripted() {
            self.view.pace = Pace::Paused;
        }
        self.session.mirror(left.data_folder_sync_target);
        let version = if is_edit {
            self.autosave.saver.continues
        } else {
            left.version
        };
        self.cx().begin_keeping(version);
        self.autosave.own_note = left.notes.1;
        self.autosave.user_named_save = left.user_named_save;
        if left.has_work {
            self.session.note_work();
        }
        self.openings.address = self
            .activity
            .position()
            .map_or(left.address, |position| position.address());
        // A further `u` undoes a command of this run.
        self.openings.actions = u64::from(self.openings.left.is_empty());
        if let Some(return_path) = left.return_path {
            self.openings.resume_look(return_path);
        }
        if self.view.host == Host::Page && !is_edit {
            let address = self.openings.address.clone();
            self.openings.navigation = Some(Navigation {
                address,
                left: resumed,
            });
        }
        Ok(current)
    }

    /// Shows the main screen, with the cluster of the course.
    pub(super) fn leave_course(&mut self) {
        self.session.forget_goal();
        if let UserActivity::Story(story) = &mut self.activity
            && let Some(mut lecture) = story.lecture.take()
        {
            lecture.resume(&mut self.cx());
            self.activity = UserActivity::Lecture(lecture);
            return;
        }

        let is_story = matches!(self.activity, UserActivity::Story(_));
        // The level without majorities shows learners as followers. The playground would contradict it.
        let has_learners = self
            .session
            .snapshot()
            .nodes
            .iter()
            .any(|node| !node.log.configuration().learners.is_empty());
        let is_disguised = has_learners && self.view.vocabulary().is_some_and(|knows| !knows.has("voter"));
        if matches!(self.activity, UserActivity::Course(_)) {
            make_ordinary(&mut self.cx());
        }
        self.cx().pause();
        (self.activity, self.view.course, self.view.notes) =
            (UserActivity::default(), None, Notes::default());
        self.view.violation = self.session.violation();
        if self.only_looks() && self.view.host == Host::Terminal && !is_disguised {
            let way = self.toast_state.way_to("undo");
            return self.tell(format!("This is the playground. {way} returns to where you were"));
        }
        if is_story {
            return self.tell("This is the playground, with the cluster of the counterexample.");
        }
        if is_disguised {
            self.try_open(Opening::New(Some(3), None));
        }
        self.tell_keys(
            "The playground, with ordinary timers. ? lists its keys. H returns to the course",
            "This is the playground, with ordinary timers. “Learn” returns to the course.",
        );
    }
}

/// Returns the title of a cluster that has none.
fn title_of(opening: &Opening) -> Option<String> {
    match opening {
        Opening::Name(name) => Some(name.clone()),
        Opening::New(..) => Some("new cluster".to_owned()),
        _ => None,
    }
}
