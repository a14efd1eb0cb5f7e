//! Commands that drop, hold, release, deliver or duplicate a message in flight.
//!
//! A held message is on no link. So cuts and new link settings do not affect it, and later messages
//! overtake it. Its remaining travel time is kept until it is released. If its link is blocked
//! then, it is lost. None of these commands changes the arrival time of another message.

use crate::playground::cluster_view::{MessageId, Whereabouts};
use crate::playground::network::MessageInFlight;
use crate::playground::record::{Handling, Loss, TraceEvent};
use crate::playground::world::{EventQueueSlot, FrozenNodeEvent, Simulation};

impl Simulation {
    pub(super) fn drop_message(&mut self, id: MessageId) {
        self.cancel_delivery(id);
        self.lose_message(id, Loss::ByHand);
    }

    pub(super) fn hold(&mut self, id: MessageId) {
        self.cancel_delivery(id);
        let now = self.now;
        self.in_flight(id).held = Some(now);
        self.record_handling(id, Handling::Held);
    }

    pub(super) fn release_held_message(&mut self, id: MessageId) {
        let now = self.now;
        let message = self.in_flight(id);
        let held_since = message.held.take().expect("`check` requires a held message");
        let remaining_travel_time = message.due.since(held_since);
        let due = now.after(remaining_travel_time);
        self.record_handling(id, Handling::Released { due });

        if self.is_on_blocked_link(id) {
            self.lose_message(id, Loss::Cut);
        } else {
            self.schedule_delivery(id, due);
        }
    }

    pub(super) fn deliver_now(&mut self, id: MessageId) {
        self.cancel_delivery(id);
        let now = self.now;
        let message = self.in_flight(id);
        message.due = now;
        message.held = None;
        self.record_handling(id, Handling::Delivered);

        if self.is_on_blocked_link(id) {
            self.lose_message(id, Loss::Cut);
        } else {
            self.deliver_message(id);
        }
    }

    pub(super) fn duplicate_message(&mut self, id: MessageId) {
        let original = self.in_flight(id).clone();
        let copy = self.network.duplicate(&original);
        self.record_handling(id, Handling::Duplicated { copy });
        self.record(TraceEvent::Sent {
            message: copy,
            envelope: original.envelope.clone(),
            due: Some(original.due),
        });

        // The copy is in the same state as the original: held, scheduled, or in a frozen node's backlog.
        match original.whereabouts() {
            Whereabouts::Held { .. } => {}
            Whereabouts::OnTheWire => self.schedule_delivery(copy, original.due),
            Whereabouts::Arrived => {
                let backlog = &mut self.server(original.envelope.to).backlog;
                backlog.push_back(FrozenNodeEvent::Delivery(copy));
            }
        }
    }

    /// Cancels the delivery of a message, which stays in flight.
    fn cancel_delivery(&mut self, id: MessageId) {
        let message = self.in_flight(id).clone();
        self.unschedule_delivery(id, &message);
        self.in_flight(id).order = None;
    }

    /// Removes the delivery of a message from the event queue, or from the backlog of its frozen
    /// receiver.
    pub(in crate::playground::world) fn unschedule_delivery(
        &mut self,
        id: MessageId,
        message: &MessageInFlight,
    ) {
        if let Some(order) = message.order {
            self.queue.remove(&EventQueueSlot {
                at: message.due,
                order,
            });
        } else if matches!(message.whereabouts(), Whereabouts::Arrived) {
            let backlog = &mut self.server(message.envelope.to).backlog;
            backlog.retain(|event| *event != FrozenNodeEvent::Delivery(id));
        }
    }

    fn is_on_blocked_link(&mut self, id: MessageId) -> bool {
        let link = self.in_flight(id).link();
        self.network.is_blocked(link)
    }

    fn in_flight(&mut self, id: MessageId) -> &mut MessageInFlight {
        let message = self.network.in_flight.get_mut(id);
        message.expect("callers check that the message is in flight")
    }

    fn record_handling(&mut self, message: MessageId, how: Handling) {
        let envelope = self.in_flight(message).envelope.clone();
        self.record(TraceEvent::Handled {
            message,
            envelope,
            how,
        });
    }
}
