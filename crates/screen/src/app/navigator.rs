//! Decides what is on the screen: opens clusters, changes the activity, and returns to earlier
//! screens on undo.

mod answers;
mod course;
pub(crate) mod excursion;
mod farewell;
mod look_up;
mod notices;
pub(crate) mod opening;
mod possible;
mod reseed;
mod undo;

use std::path::PathBuf;

use raft_consensus::types::LogIndex;
use raft_play_files::save::{SavedRun, shipped_names};
use raft_play_files::teaching::lecture::note_link_number;

use self::answers::ReplacedAnswer;
use self::excursion::AnswerOrigin;
use self::look_up::{SearchResultReturnPath, SearchResultVisitStage};
use crate::activity::UserActivity;
use crate::activity::place::ActivityPlace;
use crate::cluster::session::DataFolderSyncTarget;
use crate::state::opening::{Opening, UrlFragmentParams};
use crate::state::view::{Host, Notes, Selection};
use crate::store::files::UserNamedSave;
use crate::store::history::SaveHash;
use crate::workspace::Workspace;

/// Reports that the user has opened something else. A web page adds it to the browser's history.
#[derive(Debug)]
pub struct Navigation {
    /// The open scene, as parameters of the page's address.
    pub address: Vec<(&'static str, String)>,
    /// The screen that was open before.
    pub left: ScreenToResume,
}

/// The state of a screen that its address lacks. The web page needs both to continue that screen.
#[derive(Debug, Default)]
pub struct ScreenToResume {
    /// The run, if the user has changed it.
    pub run: Option<SavedRun>,
    /// The place in a lecture, the course or a quiz.
    pub place: Option<ActivityPlace>,
}

/// The activity and the other state of the current screen, and the screens for undo and redo.
#[derive(Default)]
pub(crate) struct Navigator {
    pub(super) activity: UserActivity,
    /// The URL parameters of the current screen.
    address: UrlFragmentParams,
    /// The screens that `u` returns to, newest last. Only a series of edits leaves more than one.
    undo_screens: Vec<SuspendedScreen>,
    /// `None` unless the current screen is a search result.
    search_visit: Option<SearchResultVisitStage>,
    /// The screen from before the first of the answers to "Can this happen?" that are branches of the run.
    answer_origin: Option<Box<AnswerOrigin>>,
    /// The number of commands that a lecture had given before the user's first one.
    slide_command_count: usize,
    /// The edits that `u` has undone. The last one is the next to redo.
    redo_screens: Vec<SuspendedScreen>,
    /// The user's data folder, as the command line names it.
    pub(super) data_folder: Option<PathBuf>,
    /// True while the first cluster, whose files are in the user's data folder, is on the screen.
    pub(super) is_in_data_folder: bool,
    /// The number of actions since the screen was opened, not counting typing and closing dialogs.
    pub(super) action_count: u64,
    /// The answers that `u` restores, newest last.
    replaced_answers: Vec<ReplacedAnswer>,
    /// The latest navigation, until the web page takes it.
    pub(super) pending_navigation: Option<Navigation>,
}

impl Navigator {
    /// True if undo leads back to the cluster whose files are in the user's data folder.
    fn can_return_to_data_folder(&self) -> bool {
        self.undo_screens
            .iter()
            .any(|screen| screen.search_origin().is_in_data_folder)
    }

    /// Returns the URL parameters of the position in a lecture, the course, a quiz or edited logs.
    pub(crate) fn position_as_url_params(&self, cx: &Workspace) -> Vec<(&'static str, String)> {
        if let Some(lecture) = self.activity.ongoing_lecture() {
            return lecture.url_fragment_params();
        }

        match self.activity.opening_at_current_position() {
            Some(position) => Opening::to_url_params(&position),
            None if self.activity.is_editing_logs(&cx.run) => self.address.clone(),
            None => Vec::new(),
        }
    }

    /// False if opening the current address would reproduce the run.
    fn has_changed_run(&self, cx: &Workspace) -> bool {
        let is_described_by_address =
            self.activity.opening_at_current_position().is_some() || self.activity.is_editing_logs(&cx.run);
        !is_described_by_address && (self.action_count > 0 || cx.has_work())
    }

    /// Returns what the current screen has beyond its address. An answer that the user has only watched
    /// is left out.
    pub(crate) fn capture_screen_to_resume(&self, cx: &mut Workspace) -> ScreenToResume {
        let run = match excursion::find_origin_of_shown_answer(self) {
            Some(origin) if origin.is_answer_untouched(cx) => origin.clone_changed_run(),
            _ if self.has_changed_run(cx) => cx.capture_run_for_save(),
            _ => None,
        };
        ScreenToResume {
            run,
            place: self.activity.capture_place(),
        }
    }

    /// Returns the URL parameters of an included lecture or scene, if they open exactly what is shown.
    pub(crate) fn find_address_of_included(&self, cx: &Workspace) -> Option<UrlFragmentParams> {
        if cx.has_work() {
            return None;
        }
        if let UserActivity::Lecture(lecture) = &self.activity {
            return lecture.is_included(cx).then(|| lecture.url_fragment_params());
        }

        let [("scene", name)] = &self.address[..] else {
            return None;
        };
        let notes = &cx.view.notes;
        let is_at_start_of_note = cx.run.story().is_at_note && !notes.is_answered && !notes.hidden;
        if !is_at_start_of_note || !shipped_names().any(|included| included == name) {
            return None;
        }

        let mut params = self.address.clone();
        if notes.current > 0 {
            params.push(("note", note_link_number(name, notes.current + 1).to_string()));
        }
        Some(params)
    }

    /// Asks the web page to add the current address to the browser's history. Does nothing in a
    /// terminal.
    fn add_browser_history_entry(&mut self, cx: &Workspace, left: ScreenToResume) {
        if cx.view.host == Host::Page {
            self.pending_navigation = Some(Navigation {
                address: self.address.clone(),
                left,
            });
        }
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
    /// The entry at the cursor in the logs.
    log_cursor: Option<LogIndex>,
    has_work: bool,
    /// The automatic save that holds this screen's work.
    saved_version: Option<SaveHash>,
    user_named_save: Option<UserNamedSave>,
    data_folder_sync_target: DataFolderSyncTarget,
    is_in_data_folder: bool,
    answer_origin: Option<Box<AnswerOrigin>>,
    /// The screens before this one, if it is a search result that the user has changed.
    return_path: Option<SearchResultReturnPath>,
}
