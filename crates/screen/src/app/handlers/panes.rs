//! The selected server and the panes of the screen.

use raft_consensus::types::NodeId;

use crate::cluster::story::TimeDirection;
use crate::state::explanation::AskedIn;
use crate::state::overlay::Mode;
use crate::state::view::{Overlay, Pane, Selection, Tab};
use crate::workspace::Workspace;

/// Selects a server, or shows an error if it doesn't exist.
pub(crate) fn select_server(cx: &mut Workspace, id: NodeId) {
    if cx.run.cluster().node(id).is_some() {
        cx.view.selection = Selection::Node(id);
    } else {
        cx.show_missing_server_error(id);
    }
}

/// Selects the previous or the next server in the order of the rows on the screen. Wraps around
/// at both ends.
pub(crate) fn select_adjacent_server(cx: &mut Workspace, direction: TimeDirection) {
    let groups = cx.current_frame().visible_or_drafted_partition_groups();
    let ids: Vec<NodeId> = groups.into_iter().flat_map(|group| group.servers).collect();
    let selected = cx.view.selected(cx.run.cluster());
    let Some(index) = ids.iter().position(|id| Some(*id) == selected) else {
        return;
    };

    let new_index = match direction {
        TimeDirection::Back => (index + ids.len() - 1) % ids.len(),
        TimeDirection::Forward => (index + 1) % ids.len(),
    };
    cx.view.selection = Selection::Node(ids[new_index]);
}

/// Makes the selection follow the leader, starting with the one that has the highest term.
pub(crate) fn follow_leader(cx: &mut Workspace) {
    cx.view.selection = Selection::Leader;
    cx.view.last_leader = None;
}

/// Selects the leader with the highest term. If a leader is selected already, selects the next
/// one, because stale leaders can exist beside it.
pub(crate) fn select_next_leader(cx: &mut Workspace) {
    let cluster = cx.run.cluster();
    let leaders = cluster.leaders();
    if leaders.is_empty() {
        return cx.show_no_leader_error("There is no leader now. Wait for an election.".to_owned());
    }

    let selected = cx.view.selected(cluster);
    let selected_index = leaders.iter().position(|leader| Some(leader.id) == selected);
    let next_index = selected_index.map_or(0, |index| (index + 1) % leaders.len());
    cx.view.selection = Selection::Node(leaders[next_index].id);
}

/// Handles `Esc`. Does the first of these that applies: closes the overlay, clears the story
/// filter, ends the zoom, hides the notes, resets the selection, the tab and the scrolling.
pub(crate) fn handle_escape(cx: &mut Workspace) {
    if cx.view.overlay.is_some() {
        return close_overlay(cx);
    }
    if cx.run.story().filter().is_some() {
        return cx.run.story_mut().show_only(None);
    }
    if cx.view.zoom.is_some() {
        cx.view.zoom = None;
        return;
    }

    // A tab that the user has opened closes before the notes do.
    let shows_notes = !cx.view.notes.hidden && !cx.view.notes.steps.is_empty();
    if shows_notes && cx.view.tab == Tab::Node {
        cx.view.notes.hidden = true;
        return;
    }

    follow_leader(cx);
    cx.view.tab = Tab::Node;
    cx.view.log_scroll = None;
    cx.view.story_scroll = None;
    cx.view.disk_scroll = None;
}

pub(crate) fn cycle_zoom(cx: &mut Workspace) {
    cx.view.zoom = match cx.view.zoom {
        None => Some(Pane::Cluster),
        Some(Pane::Cluster) => Some(Pane::Story),
        Some(Pane::Story) => Some(Pane::Logs),
        Some(Pane::Logs) => Some(Pane::Inspector),
        Some(Pane::Inspector) => None,
    };
}

/// Closes the overlay. Closing the filter prompt also clears the filter, and closing an
/// explanation returns to the view in which the user asked for it.
pub(crate) fn close_overlay(cx: &mut Workspace) {
    match cx.view.overlay.take() {
        Some(Overlay::Filter(_)) => cx.run.story_mut().show_only(None),
        Some(Overlay::Because(explanation)) => {
            cx.view.overlay = explanation.asked_in.map(|asked_in| match asked_in {
                AskedIn::Messages(list) => Overlay::Messages(list),
                AskedIn::Logs(cursor) => Overlay::Point(cursor),
            });
        }
        Some(_) | None => {}
    }
}

/// Tells the user that a key has no function, and which key helps.
pub(crate) fn explain_unbound_key(cx: &mut Workspace, key: &str) {
    if cx.view.mode() == Mode::Course {
        cx.show_notice(format!("{key} has no function here. ? gives a hint."));
    } else if cx.view.overlay.is_some() {
        cx.show_error(format!("{key} has no function here. Esc closes this."));
    } else {
        cx.show_error(format!(
            "{key} has no function. ? lists all keys, : all commands."
        ));
    }
}
