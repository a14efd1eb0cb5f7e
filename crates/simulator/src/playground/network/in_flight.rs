//! The messages in flight, ordered by number.

use std::collections::{BTreeMap, VecDeque};

use super::MessageInFlight;
use crate::playground::cluster_view::MessageId;

/// Maximum length of the queue while at most a quarter of its slots is in use.
const SPARSE_MOST: usize = 1_024;

/// Messages in flight, ordered by number.
///
/// Numbers are assigned in order, and most messages are in flight for about the same time. So they
/// are in a queue of slots, and the number gives the position. Messages that are in flight for much
/// longer move to a map, so that the queue stays short.
#[derive(Clone, Debug, Default)]
pub(in crate::playground) struct InFlightMessages {
    /// Messages that were moved out of the queue. Their numbers are lower than all in the queue.
    older: BTreeMap<MessageId, MessageInFlight>,
    /// Message number of the first slot.
    first_number: u64,
    queue: VecDeque<Option<MessageInFlight>>,
    /// Number of slots in use.
    used_slots: usize,
}

impl InFlightMessages {
    /// Adds a message. Its number must be greater than all before it.
    pub(super) fn push(&mut self, id: MessageId, message: MessageInFlight) {
        // The numbers in a save can have gaps of any size. Empty the queue instead of filling a large gap.
        while !self.queue.is_empty() && id.0.saturating_sub(self.end()) > SPARSE_MOST as u64 {
            self.move_first_to_older();
        }
        if self.queue.is_empty() {
            self.first_number = id.0;
        }

        // Add empty slots for messages that were lost at once: they have a number, but are not in flight.
        while self.end() < id.0 {
            self.queue.push_back(None);
        }
        debug_assert_eq!(self.end(), id.0, "message numbers increase");
        self.queue.push_back(Some(message));
        self.used_slots += 1;

        while self.is_queue_sparse() {
            self.move_first_to_older();
        }
    }

    /// True if the queue is long, and less than a quarter of its slots is in use.
    fn is_queue_sparse(&self) -> bool {
        self.queue.len() > SPARSE_MOST && self.queue.len() / 4 > self.used_slots
    }

    pub(in crate::playground) fn len(&self) -> usize {
        self.older.len() + self.used_slots
    }

    pub(in crate::playground) fn get(&self, id: MessageId) -> Option<&MessageInFlight> {
        match self.position_in_queue(id) {
            Some(position) => self.queue.get(position)?.as_ref(),
            None => self.older.get(&id),
        }
    }

    pub(in crate::playground) fn get_mut(&mut self, id: MessageId) -> Option<&mut MessageInFlight> {
        match self.position_in_queue(id) {
            Some(position) => self.queue.get_mut(position)?.as_mut(),
            None => self.older.get_mut(&id),
        }
    }

    pub(super) fn remove(&mut self, id: MessageId) -> Option<MessageInFlight> {
        let Some(position) = self.position_in_queue(id) else {
            return self.older.remove(&id);
        };
        let message = self.queue.get_mut(position)?.take()?;
        self.used_slots -= 1;

        // Drop the empty slots at the front.
        while self.queue.front().is_some_and(Option::is_none) {
            self.queue.pop_front();
            self.first_number += 1;
        }
        Some(message)
    }

    /// Returns all messages, ordered by number.
    pub(in crate::playground) fn iter(&self) -> impl Iterator<Item = (MessageId, &MessageInFlight)> {
        let slots = self.queue.iter().enumerate();
        let queue = slots.filter_map(|(position, message)| {
            Some((MessageId(self.first_number + position as u64), message.as_ref()?))
        });
        self.older.iter().map(|(&id, message)| (id, message)).chain(queue)
    }

    /// Returns the position in the queue, or `None` if the message can only be in the map.
    fn position_in_queue(&self, id: MessageId) -> Option<usize> {
        let position = id.0.checked_sub(self.first_number)?;
        Some(usize::try_from(position).unwrap_or(usize::MAX))
    }

    /// Returns the message number after the last slot.
    fn end(&self) -> u64 {
        self.first_number + self.queue.len() as u64
    }

    fn move_first_to_older(&mut self) {
        let id = MessageId(self.first_number);
        self.first_number += 1;
        if let Some(message) = self.queue.pop_front().flatten() {
            self.used_slots -= 1;
            self.older.insert(id, message);
        }
    }
}

/// Equal if the messages are equal, wherever they are stored.
impl PartialEq for InFlightMessages {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for InFlightMessages {}

impl FromIterator<(MessageId, MessageInFlight)> for InFlightMessages {
    fn from_iter<I: IntoIterator<Item = (MessageId, MessageInFlight)>>(messages: I) -> Self {
        let mut in_flight = Self::default();
        for (id, message) in messages.into_iter().collect::<BTreeMap<_, _>>() {
            in_flight.push(id, message);
        }
        in_flight
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{Envelope, Message, NodeId, RequestVoteResponse, Term, VirtualTime};

    use super::*;
    use crate::playground::network::CLUSTER;

    fn message(number: u64) -> MessageInFlight {
        MessageInFlight {
            envelope: Envelope {
                from: NodeId::new(1),
                to: NodeId::new(2),
                term: Term::new(number),
                message: Message::RequestVoteResponse(RequestVoteResponse::Granted),
            },
            sent: VirtualTime::default(),
            due: VirtualTime::default(),
            order: None,
            held: None,
            cluster: CLUSTER,
            original: None,
        }
    }

    /// Compares the queue with an ordered map. Every seventh number is never used, and every
    /// five-hundredth message stays in flight.
    #[test]
    fn messages_are_found_by_number_and_old_ones_leave_the_queue() {
        let (mut messages, mut oracle) = (InFlightMessages::default(), BTreeMap::new());
        for number in 0..20_000 {
            if number % 7 != 3 {
                messages.push(MessageId(number), message(number));
                oracle.insert(MessageId(number), message(number));
            }
            if let Some(old) = number.checked_sub(number % 90).filter(|old| old % 500 != 0) {
                let id = MessageId(old);
                assert_eq!(messages.get(id), oracle.get(&id));
                assert_eq!(messages.get_mut(id), oracle.get_mut(&id));
                assert_eq!(messages.remove(id), oracle.remove(&id));
                assert_eq!(messages.remove(id), None);
            }
            if number % 100 == 99 {
                oracle.retain(|id, _| id.0 % 500 == 0 || id.0 + 50 > number);
                let gone: Vec<_> = messages.iter().map(|(id, _)| id).collect();
                for id in gone.into_iter().filter(|id| !oracle.contains_key(id)) {
                    messages.remove(id);
                }
                assert!(
                    messages
                        .iter()
                        .eq(oracle.iter().map(|(&id, message)| (id, message)))
                );
                let again: InFlightMessages = oracle.clone().into_iter().collect();
                assert_eq!(messages, again);
            }
            assert!(messages.queue.len() <= SPARSE_MOST + 1);
        }
        assert!(messages.older.len() > 10);
        for number in [1 << 40, u64::MAX - 1] {
            messages.push(MessageId(number), message(number));
            oracle.insert(MessageId(number), message(number));
        }
        assert!(
            messages
                .iter()
                .eq(oracle.iter().map(|(&id, message)| (id, message)))
        );
    }
}
