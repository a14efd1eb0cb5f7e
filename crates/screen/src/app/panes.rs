//! The selected server and the panes of the screen.

use raft_consensus::types::NodeId;

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw::layout::Layout;
use crate::state::prompt::missing_server;
use crate::state::view::{Pane, Selection, Tab};

impl<W: Playable> App<W> {
    pub(super) fn pick(&mut self, id: NodeId) {
        if self.session.snapshot().node(id).is_some() {
            self.view.selection = Selection::Node(id);
        } else {
            self.complain(missing_server(
                self.session.snapshot(),
                self.session.story().names(),
                id,
            ));
        }
    }

    pub(super) fn pick_neighbour(&mut self, step: Step) {
        // The order is that of the rows on the screen.
        let ids: Vec<NodeId> = self
            .scene()
            .groups()
            .into_iter()
            .flat_map(|group| group.servers)
            .collect();
        let selected = self.view.selected(self.session.snapshot());
        let Some(at) = ids.iter().position(|id| Some(*id) == selected) else {
            return;
        };
        let goal = match step {
            Step::Back => (at + ids.len() - 1) % ids.len(),
            Step::Forward => (at + 1) % ids.len(),
        };
        self.view.selection = Selection::Node(ids[goal]);
    }

    /// Selects the leader with the highest term, and follows it.
    pub(super) fn select_leader(&mut self) {
        (self.view.selection, self.view.last_leader) = (Selection::Leader, None);
    }

    pub(super) fn pick_leader(&mut self) {
        let cluster = self.session.snapshot();
        let leaders = cluster.leaders();
        let selected = self.view.selected(cluster);
        let at = leaders.iter().position(|leader| Some(leader.id) == selected);
        let next = at.map_or(0, |at| (at + 1) % leaders.len());
        match leaders.get(next).map(|leader| leader.id) {
            Some(id) => self.view.selection = Selection::Node(id),
            None => self.complain_of_no_leader("There is no leader now. Wait for an election.".to_owned()),
        }
    }

    /// Does the first of these that applies: closes the overlay, clears the story filter, ends the
    /// zoom, hides the notes, follows the leader again.
    pub(super) fn back(&mut self) {
        if self.leave_overlay() {
            return;
        }
        if self.session.story().filter().is_some() {
            return self.session.show_only(None);
        }
        if self.view.zoom.take().is_some() {
            return;
        }
        // A tab that the user has opened goes before the notes.
        if self.view.tab == Tab::Node && !self.view.notes.hidden && !self.view.notes.steps.is_empty() {
            self.view.notes.hidden = true;
        } else {
            self.select_leader();
            self.view.tab = Tab::Node;
            self.view.log_scroll = None;
            self.view.story_scroll = None;
            self.view.disk_scroll = None;
        }
    }

    pub(super) fn cycle_zoom(&mut self) {
        self.view.zoom = match self.view.zoom {
            None => Some(Pane::Cluster),
            Some(Pane::Cluster) => Some(Pane::Story),
            Some(Pane::Story) => Some(Pane::Logs),
            Some(Pane::Logs) => Some(Pane::Inspector),
            Some(Pane::Inspector) => None,
        };
    }

    /// Shows a tab of the inspector. If the screen has no room for the inspector, zooms it.
    pub(super) fn show_tab(&mut self, tab: Tab) {
        self.view.tab = tab;
        self.view.disk_scroll = None;
        // A server's pane is shown only for a server that the user has selected.
        let selection = self.view.selection;
        if let (Tab::Node, Some(id)) = (tab, self.view.selected(self.session.snapshot())) {
            self.view.selection = Selection::Node(id);
        }
        if !self.has_inspector() {
            self.view.selection = selection;
            self.view.zoom = Some(Pane::Inspector);
        }
    }

    /// Returns true if the inspector is visible.
    pub(super) fn has_inspector(&self) -> bool {
        let layout = Layout::of_frame(self.area(), &self.frame());
        layout.is_some_and(|layout| layout.inspector.is_some())
    }
}
