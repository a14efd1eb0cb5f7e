//! The cursor in the logs. The arrow keys select an entry or a server, which can then be explained.

use raft_consensus::types::LogIndex;

use super::App;
use crate::app::handlers::panes;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw;
use crate::draw::layout::Layout;
use crate::state::action::{Direction, Reach};
use crate::state::explanation::{AskedIn, Explainable};
use crate::state::view::{Overlay, Pane};

impl<W: Playable> App<W> {
    /// Creates the cursor at the last entry of the selected server, or at the server itself if its
    /// log is empty. If the logs are not visible, zooms them.
    pub(super) fn open_log_cursor(&mut self) -> Option<Overlay> {
        let has_server = self
            .workspace
            .view
            .selected(self.workspace.session.snapshot())
            .is_some();
        if !has_server {
            return None;
        }

        let layout = Layout::from_frame(self.workspace.screen_area(), &self.frame_input());
        let are_logs_hidden = layout.is_some_and(|layout| layout.logs.is_none());
        if are_logs_hidden {
            self.workspace.view.zoom = Some(Pane::Logs);
        }

        let cursor = self.last_index_of_selected_server();
        self.scroll_entry_into_view(cursor);
        Some(Overlay::Point(cursor))
    }

    /// Returns `None` if the selected server's log has no entries.
    fn last_index_of_selected_server(&self) -> Option<LogIndex> {
        let cluster = self.workspace.session.snapshot();
        let selected = self.workspace.view.selected(cluster)?;
        let log = &cluster.node(selected)?.log;

        let has_entries = log.last_index() >= log.first_index();
        has_entries.then_some(log.last_index())
    }

    /// Moves the cursor along the logs, or to another server. A cursor of `None` is on the server
    /// itself, to the left of the first entry.
    pub(super) fn move_log_cursor(&mut self, movement: Reach) {
        let Some(Overlay::Point(cursor)) = self.workspace.view.overlay else {
            return;
        };

        // The cursor can reach the indices of all logs, not only those of the selected server.
        let nodes = &self.workspace.session.snapshot().nodes;
        let first_index = nodes.iter().map(|node| node.log.first_index()).min();
        let last_index = nodes.iter().map(|node| node.log.last_index()).max();
        let has_entries = first_index <= last_index;

        let new_cursor = match movement {
            Reach::Node => None,
            Reach::Last => self.last_index_of_selected_server(),
            Reach::Cell(Direction::Left) => match cursor {
                Some(index) if cursor > first_index => Some(index.previous()),
                Some(_) | None => None,
            },
            Reach::Cell(Direction::Right) => match cursor {
                Some(index) if cursor < last_index => Some(index.next()),
                None if has_entries => first_index,
                Some(_) | None => cursor,
            },
            Reach::Cell(Direction::Up) => {
                panes::select_adjacent_server(&mut self.workspace, Step::Back);
                cursor
            }
            Reach::Cell(Direction::Down) => {
                panes::select_adjacent_server(&mut self.workspace, Step::Forward);
                cursor
            }
        };

        self.workspace.view.overlay = Some(Overlay::Point(new_cursor));
        self.scroll_entry_into_view(new_cursor);
    }

    /// Scrolls the logs until the entry is visible. This can take several attempts, because the
    /// width of the cells depends on the visible entries.
    fn scroll_entry_into_view(&mut self, entry: Option<LogIndex>) {
        const MAX_ATTEMPTS: usize = 8;
        let Some(index) = entry.map(LogIndex::number) else {
            return;
        };

        for _ in 0..MAX_ATTEMPTS {
            let Some(visible) = draw::visible_log_indices(&self.frame_input(), self.workspace.screen_area())
            else {
                return;
            };
            if visible.contains(&index) {
                return;
            }

            let first_visible = if index < *visible.start() {
                index
            } else {
                let overshoot = index - visible.end();
                visible.start() + overshoot
            };
            self.workspace.view.log_scroll = Some(first_visible);
        }
    }

    /// Explains the selected server's entry at the cursor, or the server itself for `None`.
    pub(super) fn explain_at_log_cursor(&mut self, cursor: Option<LogIndex>) {
        let Some(node) = self.workspace.view.selected(self.workspace.session.snapshot()) else {
            return;
        };

        let subject = match cursor {
            Some(index) => Explainable::Entry { node, index },
            None => Explainable::Node(node),
        };
        self.explain_subject(subject, Some(AskedIn::Logs(cursor)));
    }
}
