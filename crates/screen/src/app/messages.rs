//! Actions in the message list, and manual mode.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Choice, Command, Switch};

use super::App;
use crate::app::handlers::commands;
use crate::cluster::session::Playable;
use crate::state::action::MessageVerb;
use crate::state::explanation::{self, AskedIn};
use crate::state::message_list::MessageList;
use crate::state::view::Overlay;

impl<W: Playable> App<W> {
    pub(super) fn new_message_list(&self) -> Overlay {
        Overlay::Messages(MessageList::new(self.workspace.session.snapshot()))
    }

    /// Drops, holds, releases, duplicates or delivers the selected message. In manual mode, a row
    /// can be another event, such as a timer, which only `Deliver` executes.
    pub(super) fn apply_message_verb(&mut self, verb: MessageVerb) {
        let cluster = self.workspace.session.snapshot();
        let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay else {
            return;
        };

        // The selection stays in its row, even if the command removes the selected event.
        list.settle(cluster);
        let Some((_, event)) = list.chosen(&list.rows(cluster)) else {
            return self.workspace.show_notice("There is nothing to select");
        };
        if verb == MessageVerb::Deliver {
            list.let_go();
        }

        if let Choice::Message(id) = event {
            commands::execute_cluster_command(&mut self.workspace, verb.command(id));
        } else if verb == MessageVerb::Deliver {
            commands::execute_cluster_command(&mut self.workspace, event.command());
        } else {
            self.workspace
                .show_error("This is not a message. g executes it now");
        }
    }

    /// Explains what is selected in the logs or in the message list. Closing the explanation
    /// returns there.
    pub(super) fn explain_selection(&mut self) {
        if let Some(Overlay::Point(cursor)) = self.workspace.view.overlay {
            return self.explain_at_log_cursor(cursor);
        }
        let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay else {
            return;
        };

        let cluster = self.workspace.session.snapshot();
        list.settle(cluster);
        let Some((_, event)) = list.chosen(&list.rows(cluster)) else {
            return self.workspace.show_notice("There is nothing to select");
        };

        let subject = explanation::thing_of(cluster, event);
        let asked_in = AskedIn::Messages(*list);
        self.explain_subject(subject, Some(asked_in));
    }

    /// Limits the list to one server. If it is limited to that server already, removes the limit.
    pub(super) fn toggle_message_server_filter(&mut self, id: NodeId) {
        if self.workspace.session.snapshot().node(id).is_none() {
            return self.workspace.show_missing_server_error(id);
        }

        if let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay {
            list.only(id);
        }
    }

    /// Hides or shows routine messages, such as heartbeats.
    pub(super) fn toggle_routine_messages(&mut self) {
        if let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay {
            list.fold();
        }
    }

    /// Selects a row at the first click, and executes its event at the second.
    pub(super) fn handle_message_click(&mut self, row: usize) {
        let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay else {
            return;
        };

        let was_selected = list.choose(self.workspace.session.snapshot(), row);
        if was_selected {
            self.apply_message_verb(MessageVerb::Deliver);
        }
    }

    /// Switches manual mode on or off. Manual mode opens the list of events.
    pub(super) fn toggle_manual_mode(&mut self) {
        let was_manual = self.workspace.session.is_manual();
        let is_accepted = commands::execute_cluster_command(
            &mut self.workspace,
            Command::Manual(Switch::from(!was_manual)),
        );
        if !is_accepted {
            return;
        }

        let toggle_key = self.workspace.toast_state.key_or_command_for("manual");
        if was_manual {
            if matches!(self.workspace.view.overlay, Some(Overlay::Messages(_))) {
                self.workspace.view.overlay = None;
            }
            self.workspace.show_notice(format!(
                "Events happen by themselves again. {toggle_key} returns to manual mode"
            ));
        } else {
            self.workspace.view.overlay = Some(self.new_message_list());
            self.workspace.show_notice(format!(
                "Manual mode: you choose the next event. {toggle_key} ends it"
            ));
        }
    }
}
