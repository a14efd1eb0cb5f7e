//! The selected server and the panes of the screen.

use raft_consensus::types::NodeId;

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw::layout::Layout;
use crate::state::view::{Pane, Selection, Tab};

impl<W: Playable> App<W> {
    /// Selects a server, or shows an error if it doesn't exist.
    pub(super) fn select_server(&mut self, id: NodeId) {
        if self.workspace.session.snapshot().node(id).is_some() {
            self.workspace.view.selection = Selection::Node(id);
        } else {
            self.workspace.show_missing_server_error(id);
        }
    }

    /// Selects the previous or the next server in the order of the rows on the screen. Wraps around
    /// at both ends.
    pub(super) fn select_adjacent_server(&mut self, step: Step) {
        let groups = self.scene().visible_or_drafted_partition_groups();
        let ids: Vec<NodeId> = groups.into_iter().flat_map(|group| group.servers).collect();
        let selected = self.workspace.view.selected(self.workspace.session.snapshot());
        let Some(index) = ids.iter().position(|id| Some(*id) == selected) else {
            return;
        };

        let new_index = match step {
            Step::Back => (index + ids.len() - 1) % ids.len(),
            Step::Forward => (index + 1) % ids.len(),
        };
        self.workspace.view.selection = Selection::Node(ids[new_index]);
    }

    /// Makes the selection follow the leader, starting with the one that has the highest term.
    pub(super) fn follow_leader(&mut self) {
        self.workspace.view.selection = Selection::Leader;
        self.workspace.view.last_leader = None;
    }

    /// Selects the leader with the highest term. If a leader is selected already, selects the next
    /// one, because stale leaders can exist beside it.
    pub(super) fn select_next_leader(&mut self) {
        let cluster = self.workspace.session.snapshot();
        let leaders = cluster.leaders();
        if leaders.is_empty() {
            return self
                .workspace
                .show_no_leader_error("There is no leader now. Wait for an election.".to_owned());
        }

        let selected = self.workspace.view.selected(cluster);
        let selected_index = leaders.iter().position(|leader| Some(leader.id) == selected);
        let next_index = selected_index.map_or(0, |index| (index + 1) % leaders.len());
        self.workspace.view.selection = Selection::Node(leaders[next_index].id);
    }

    /// Handles `Esc`. Does the first of these that applies: closes the overlay, clears the story
    /// filter, ends the zoom, hides the notes, resets the selection, the tab and the scrolling.
    pub(super) fn handle_escape(&mut self) {
        if self.workspace.view.overlay.is_some() {
            return self.close_overlay();
        }
        if self.workspace.session.story().filter().is_some() {
            return self.workspace.session.show_only(None);
        }
        if self.workspace.view.zoom.is_some() {
            self.workspace.view.zoom = None;
            return;
        }

        // A tab that the user has opened closes before the notes do.
        let shows_notes = !self.workspace.view.notes.hidden && !self.workspace.view.notes.steps.is_empty();
        if shows_notes && self.workspace.view.tab == Tab::Node {
            self.workspace.view.notes.hidden = true;
            return;
        }

        self.follow_leader();
        self.workspace.view.tab = Tab::Node;
        self.workspace.view.log_scroll = None;
        self.workspace.view.story_scroll = None;
        self.workspace.view.disk_scroll = None;
    }

    pub(super) fn cycle_zoom(&mut self) {
        self.workspace.view.zoom = match self.workspace.view.zoom {
            None => Some(Pane::Cluster),
            Some(Pane::Cluster) => Some(Pane::Story),
            Some(Pane::Story) => Some(Pane::Logs),
            Some(Pane::Logs) => Some(Pane::Inspector),
            Some(Pane::Inspector) => None,
        };
    }

    /// Shows a tab of the inspector. If the screen has no room for the inspector, zooms it.
    pub(super) fn show_tab(&mut self, tab: Tab) {
        self.workspace.view.tab = tab;
        self.workspace.view.disk_scroll = None;

        // The node tab is shown only for an explicitly selected server, not for a followed leader.
        let previous_selection = self.workspace.view.selection;
        if tab == Tab::Node
            && let Some(id) = self.workspace.view.selected(self.workspace.session.snapshot())
        {
            self.workspace.view.selection = Selection::Node(id);
        }

        // A zoomed inspector needs no explicit selection.
        if !self.is_inspector_visible() {
            self.workspace.view.selection = previous_selection;
            self.workspace.view.zoom = Some(Pane::Inspector);
        }
    }

    /// Returns true if the inspector is visible.
    pub(super) fn is_inspector_visible(&self) -> bool {
        let layout = Layout::from_frame(self.workspace.screen_area(), &self.frame_input());
        layout.is_some_and(|layout| layout.inspector.is_some())
    }
}
