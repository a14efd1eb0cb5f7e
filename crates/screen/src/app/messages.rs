//! Actions in the message list, and manual mode.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Choice, Command, Switch};

use super::App;
use crate::cluster::session::Playable;
use crate::state::action::MessageVerb;
use crate::state::explanation::{self, AskedIn};
use crate::state::message_list::MessageList;
use crate::state::view::Overlay;

impl<W: Playable> App<W> {
    /// Opens the message list.
    pub(super) fn message_list(&self) -> Overlay {
        Overlay::Messages(MessageList::new(self.session.snapshot()))
    }

    /// Acts on the selected row. The selection stays in its row.
    pub(super) fn on_message(&mut self, verb: MessageVerb) {
        let cluster = self.session.snapshot();
        let Some(Overlay::Messages(hand)) = &mut self.view.overlay else {
            return;
        };
        hand.settle(cluster);
        let Some((_, choice)) = hand.chosen(&hand.rows(cluster)) else {
            return self.tell("There is nothing to select");
        };
        if verb == MessageVerb::Deliver {
            hand.let_go();
        }
        match (choice, verb) {
            (Choice::Message(id), verb) => {
                self.give_command(verb.command(id));
            }
            (_, MessageVerb::Deliver) => {
                self.give_command(choice.command());
            }
            (_, MessageVerb::Drop | MessageVerb::Hold | MessageVerb::Release | MessageVerb::Duplicate) => {
                self.complain("This is not a message. g executes it now");
            }
        }
    }

    /// Explains the selected row. The list is open again after the explanation is closed.
    pub(super) fn why_chosen(&mut self) {
        let cluster = self.session.snapshot();
        if let Some(Overlay::Point(entry)) = self.view.overlay {
            return self.why_pointed_at(entry);
        }
        let Some(Overlay::Messages(hand)) = &mut self.view.overlay else {
            return;
        };
        hand.settle(cluster);
        match hand.chosen(&hand.rows(cluster)) {
            Some((_, choice)) => {
                let (thing, list) = (explanation::thing_of(cluster, choice), *hand);
                self.why_of(thing, Some(AskedIn::Messages(list)));
            }
            None => self.tell("There is nothing to select"),
        }
    }

    /// Limits the list to one server. If it is limited to that server already, removes the limit.
    pub(super) fn list_only(&mut self, id: NodeId) {
        if self.session.snapshot().node(id).is_none() {
            self.complain(crate::state::prompt::missing_server(
                self.session.snapshot(),
                self.session.story().names(),
                id,
            ));
        } else if let Some(Overlay::Messages(hand)) = &mut self.view.overlay {
            hand.only(id);
        }
    }

    /// Hides or shows routine messages.
    pub(super) fn fold_messages(&mut self) {
        if let Some(Overlay::Messages(hand)) = &mut self.view.overlay {
            hand.fold();
        }
    }

    /// Selects a row at the first click, and executes its event at the second.
    pub(super) fn press_message(&mut self, place: usize) {
        let cluster = self.session.snapshot();
        if let Some(Overlay::Messages(hand)) = &mut self.view.overlay
            && hand.choose(cluster, place)
        {
            self.on_message(MessageVerb::Deliver);
        }
    }

    /// Switches manual mode on or off. Manual mode opens the list of events.
    pub(super) fn toggle_manual(&mut self) {
        let was_manual = self.session.is_manual();
        if !self.give_command(Command::Manual(Switch::from(!was_manual))) {
            return;
        }

        if was_manual {
            if matches!(self.view.overlay, Some(Overlay::Messages(_))) {
                self.view.overlay = None;
            }
            self.tell(format!(
                "Events happen by themselves again. {} returns to manual mode",
                self.toast_state.way_to("manual")
            ));
        } else {
            self.view.overlay = Some(self.message_list());
            self.tell(format!(
                "Manual mode: you choose the next event. {} ends it",
                self.toast_state.way_to("manual")
            ));
        }
    }
}
