//! Actions in the message list, and manual mode.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Choice, Command, Switch};

use super::commands;
use crate::state::action::MessageVerb;
use crate::state::message_list::MessageList;
use crate::state::view::Overlay;
use crate::workspace::Workspace;

/// Drops, holds, releases, duplicates or delivers the selected message. In manual mode, a row
/// can be another event, such as a timer, which only `Deliver` executes.
pub(crate) fn apply_message_verb(cx: &mut Workspace, verb: MessageVerb) {
    let cluster = cx.run.cluster();
    let Some(Overlay::Messages(list)) = &mut cx.view.overlay else {
        return;
    };

    // The selection stays in its row, even if the command removes the selected event.
    list.settle(cluster);
    let Some((_, event)) = list.chosen(&list.rows(cluster)) else {
        return cx.show_notice("There is nothing to select");
    };
    if verb == MessageVerb::Deliver {
        list.let_go();
    }

    if let Choice::Message(id) = event {
        commands::execute_cluster_command(cx, verb.command(id));
    } else if verb == MessageVerb::Deliver {
        commands::execute_cluster_command(cx, event.command());
    } else {
        cx.show_error("This is not a message. g executes it now");
    }
}

/// Limits the list to one server. If it is limited to that server already, removes the limit.
pub(crate) fn toggle_message_server_filter(cx: &mut Workspace, id: NodeId) {
    if cx.run.cluster().node(id).is_none() {
        return cx.show_missing_server_error(id);
    }

    if let Some(Overlay::Messages(list)) = &mut cx.view.overlay {
        list.only(id);
    }
}

/// Hides or shows routine messages, such as heartbeats.
pub(crate) fn toggle_routine_messages(cx: &mut Workspace) {
    if let Some(Overlay::Messages(list)) = &mut cx.view.overlay {
        list.fold();
    }
}

/// Selects a row at the first click, and executes its event at the second.
pub(crate) fn handle_message_click(cx: &mut Workspace, row: usize) {
    let Some(Overlay::Messages(list)) = &mut cx.view.overlay else {
        return;
    };

    let was_selected = list.choose(cx.run.cluster(), row);
    if was_selected {
        apply_message_verb(cx, MessageVerb::Deliver);
    }
}

/// Switches manual mode on or off. Manual mode opens the list of events.
pub(crate) fn toggle_manual_mode(cx: &mut Workspace) {
    let was_manual = cx.run.is_manual();
    let is_accepted = commands::execute_cluster_command(cx, Command::Manual(Switch::from(!was_manual)));
    if !is_accepted {
        return;
    }

    let toggle_key = cx.toast_state.key_or_command_for("manual");
    if was_manual {
        if matches!(cx.view.overlay, Some(Overlay::Messages(_))) {
            cx.view.overlay = None;
        }
        cx.show_notice(format!(
            "Events happen by themselves again. {toggle_key} returns to manual mode"
        ));
    } else {
        cx.view.overlay = Some(Overlay::Messages(MessageList::new(cx.run.cluster())));
        cx.show_notice(format!(
            "Manual mode: you choose the next event. {toggle_key} ends it"
        ));
    }
}
