//! What the web page needs for its address and for the history of the browser.

use raft_play_files::save::SavedRun;

use super::{Navigation, Navigator};
use crate::cluster::session::Playable;
use crate::state::opening::Opening;
use crate::state::view::Host;
use crate::workspace::Workspace;

impl Navigator {
    /// Returns the URL parameters that change without a [`Navigation`](Navigation): the
    /// position in a lecture or the course, the seed of a quiz, and edited logs.
    pub(crate) fn position<W: Playable>(&self, cx: &Workspace<W>) -> Vec<(&'static str, String)> {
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
    pub(crate) fn add_browser_history_entry<W: Playable>(
        &mut self,
        cx: &Workspace<W>,
        previous_run: Option<SavedRun>,
    ) {
        if cx.view.host == Host::Page {
            self.pending_navigation = Some(Navigation {
                address: self.address.clone(),
                left: previous_run,
            });
        }
    }
}
