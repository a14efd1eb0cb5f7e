//! The cursor in the logs. The arrow keys select an entry or a server, which can then be explained.

use raft_consensus::types::LogIndex;

use super::panes;
use crate::cluster::story::TimeDirection;
use crate::state::action::{Direction, Reach};
use crate::state::view::Overlay;
use crate::workspace::Workspace;

/// Returns `None` if the selected server's log has no entries.
pub(crate) fn last_index_of_selected_server(cx: &Workspace) -> Option<LogIndex> {
    let cluster = cx.run.cluster();
    let selected = cx.view.selected(cluster)?;
    let log = &cluster.node(selected)?.log;

    let has_entries = log.last_index() >= log.first_index();
    has_entries.then_some(log.last_index())
}

/// Moves the cursor along the logs, or to another server. A cursor of `None` is on the server
/// itself, to the left of the first entry.
pub(crate) fn move_log_cursor(cx: &mut Workspace, movement: Reach) {
    let Some(Overlay::Point(cursor)) = cx.view.overlay else {
        return;
    };

    // The cursor can reach the indices of all logs, not only those of the selected server.
    let nodes = &cx.run.cluster().nodes;
    let first_index = nodes.iter().map(|node| node.log.first_index()).min();
    let last_index = nodes.iter().map(|node| node.log.last_index()).max();
    let has_entries = first_index <= last_index;

    let new_cursor = match movement {
        Reach::Node => None,
        Reach::Last => last_index_of_selected_server(cx),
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
            panes::select_adjacent_server(cx, TimeDirection::Back);
            cursor
        }
        Reach::Cell(Direction::Down) => {
            panes::select_adjacent_server(cx, TimeDirection::Forward);
            cursor
        }
    };

    cx.view.overlay = Some(Overlay::Point(new_cursor));
}
