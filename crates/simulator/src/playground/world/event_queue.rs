//! The event queue of a world.

use std::collections::VecDeque;

use super::{EventQueueSlot, ScheduledEvent};

/// Scheduled events in order.
///
/// It rarely contains more than a few hundred events, and new ones are later than most others. So a
/// sorted queue is fast, because few events have to move.
#[derive(Default)]
pub(super) struct EventQueue {
    /// In ascending order.
    events: VecDeque<(EventQueueSlot, ScheduledEvent)>,
}

impl EventQueue {
    /// Returns the position of the next event.
    pub(super) fn first(&self) -> Option<EventQueueSlot> {
        self.events.front().map(|(slot, _)| *slot)
    }

    /// Removes and returns the next event.
    pub(super) fn pop_first(&mut self) -> Option<(EventQueueSlot, ScheduledEvent)> {
        self.events.pop_front()
    }

    /// Adds an event. It replaces an event at the same position.
    pub(super) fn insert(&mut self, slot: EventQueueSlot, event: ScheduledEvent) {
        let position = self
            .events
            .partition_point(|(queued_slot, _)| *queued_slot < slot);
        match self.events.get_mut(position) {
            Some((queued_slot, queued_event)) if *queued_slot == slot => *queued_event = event,
            Some(_) | None => self.events.insert(position, (slot, event)),
        }
    }

    /// Removes the event at a position. Does nothing if the position is free.
    pub(super) fn remove(&mut self, slot: &EventQueueSlot) {
        if let Ok(position) = self
            .events
            .binary_search_by_key(slot, |(queued_slot, _)| *queued_slot)
        {
            self.events.remove(position);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;
    use raft_consensus::types::{NodeId, VirtualTime};

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Compares the queue with an ordered map.
        #[test]
        fn events_are_in_order(
            steps in prop::collection::vec((0_u8..4, 0_u64..4, 0_u64..4, 0_u64..9), 0..60),
        ) {
            let (mut event_queue, mut oracle) = (EventQueue::default(), BTreeMap::new());
            for (step, at, order, node) in steps {
                let slot = EventQueueSlot { at: VirtualTime::from_nanos(at), order };
                match step {
                    0 => prop_assert_eq!(event_queue.pop_first(), oracle.pop_first()),
                    1 => {
                        event_queue.remove(&slot);
                        oracle.remove(&slot);
                    }
                    _ => {
                        event_queue.insert(slot, ScheduledEvent::Gossip(NodeId::new(node)));
                        oracle.insert(slot, ScheduledEvent::Gossip(NodeId::new(node)));
                    }
                }
                prop_assert_eq!(event_queue.first(), oracle.keys().next().copied());
            }
            prop_assert!(event_queue.events.into_iter().eq(oracle));
        }
    }
}
