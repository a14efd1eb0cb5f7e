//! The small dialogs for a proposal, a partition, a link and the filter of the Story.

use raft_consensus::types::NodeId;
use raft_play_files::language::correct_typed_request;
use raft_simulator::playground::Command;

use super::{commands, links};
use crate::cluster::filter::Filter;
use crate::state::prompt;
use crate::state::view::Overlay;
use crate::workspace::Workspace;

/// Proposes the text of the dialog, and closes it. After an error, it stays open.
pub(crate) fn confirm_proposal(cx: &mut Workspace, text: String) {
    let mut proposal = Command::Propose {
        to: None,
        command: text,
    };
    if let Err(error) = correct_typed_request(&mut proposal, &cx.command_scope().parse_context()) {
        return cx.show_error(error);
    }
    let Command::Propose { to, command } = proposal else {
        unreachable!("a correction keeps the kind of a request");
    };

    let is_accepted = commands::propose(cx, to, &command);
    if is_accepted {
        cx.view.overlay = None;
    }
}

/// Partitions the network as drafted, and closes the dialog. After an error, it stays open.
pub(crate) fn confirm_partition(cx: &mut Workspace) {
    let Some(draft) = cx.view.draft() else {
        return;
    };
    let command = match prompt::partition(draft) {
        Ok(command) => command,
        Err(error) => return cx.show_error(error),
    };

    let is_accepted = commands::execute_cluster_command(cx, command);
    if is_accepted {
        cx.view.overlay = None;
    }
}

/// Filters the Story by the text in the filter prompt, if that prompt is open.
pub(crate) fn apply_typed_filter(cx: &mut Workspace) {
    if let Some(Overlay::Filter(typed_line)) = &cx.view.overlay {
        cx.run.story_mut().show_only(Filter::new(typed_line.value()));
        cx.view.story_scroll = None;
    }
}

/// Moves a server into the current group of the partition draft.
pub(crate) fn move_server_into_partition_group(cx: &mut Workspace, id: NodeId) {
    if cx.run.cluster().node(id).is_none() {
        return cx.show_missing_server_error(id);
    }

    if let Some(Overlay::Partition(draft)) = &mut cx.view.overlay {
        prompt::move_node(draft, id);
    }
}

pub(crate) fn add_partition_group(cx: &mut Workspace) {
    if let Some(Overlay::Partition(draft)) = &mut cx.view.overlay {
        prompt::new_group(draft);
    }
}

/// Closes the prompt for a link's other end, and cuts or restores the link to the server `to`.
pub(crate) fn confirm_link_prompt(cx: &mut Workspace, to: NodeId) {
    let Some(Overlay::Link { from, one_way }) = cx.view.overlay else {
        return;
    };

    cx.view.overlay = None;
    links::toggle_link(cx, from, to, one_way);
}
