//! Decides what is on the screen: opens clusters, changes the activity, and returns to earlier
//! screens on undo.

mod answers;
mod course;
mod farewell;
mod look_up;
mod notices;
pub(crate) mod opening;
mod possible;
mod reseed;
mod undo;

use raft_play_files::save::SavedRun;

use self::answers::ReplacedAnswer;
use self::look_up::{SearchResultReturnPath, SearchResultVisitStage};
use crate::activity::UserActivity;
use crate::cluster::session::{DataFolderSyncTarget, Playable};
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
    /// The run that was open before, unless it was a lecture.
    pub left: Option<SavedRun>,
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
    /// The number of commands that a lecture had given before the user's first one.
    slide_command_count: usize,
    /// The edits that `u` has undone. The last one is the next to redo.
    redo_screens: Vec<SuspendedScreen>,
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
    pub(crate) fn position_as_url_params<W: Playable>(
        &self,
        cx: &Workspace<W>,
    ) -> Vec<(&'static str, String)> {
        if let Some(lecture) = self.activity.ongoing_lecture() {
            return lecture.url_fragment_params();
        }

        match self.activity.opening_at_current_position() {
            Some(position) => Opening::to_url_params(&position),
            None if self.activity.is_editing_logs(&cx.session) => self.address.clone(),
            None => Vec::new(),
        }
    }

    /// Returns the current run, or `None` if opening the current address would reproduce it.
    pub(crate) fn changed_run<W: Playable>(&self, cx: &mut Workspace<W>) -> Option<SavedRun> {
        let is_described_by_address = self.activity.opening_at_current_position().is_some()
            || self.activity.is_editing_logs(&cx.session);
        let is_changed = self.action_count > 0 || cx.has_work();
        if is_described_by_address || !is_changed {
            return None;
        }
        cx.capture_run_for_save()
    }

    /// Asks the web page to add the current address to the browser's history. Does nothing in a
    /// terminal.
    fn add_browser_history_entry<W: Playable>(&mut self, cx: &Workspace<W>, previous_run: Option<SavedRun>) {
        if cx.view.host == Host::Page {
            self.pending_navigation = Some(Navigation {
                address: self.address.clone(),
                left: previous_run,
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
    has_work: bool,
    /// The automatic save that holds this screen's work.
    saved_version: Option<SaveHash>,
    user_named_save: Option<UserNamedSave>,
    data_folder_sync_target: DataFolderSyncTarget,
    is_in_data_folder: bool,
    /// The screens before this one, if it is a search result that the user has changed.
    return_path: Option<SearchResultReturnPath>,
}
