//! Converts the messages in flight.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Envelope, NodeId, Term};
use raft_simulator::playground::{CLUSTER, MessageId, MessageImage, WorldImage};

use super::{
    EventOrderCounter, LocatedSaveProblem, MemberCount, SaveProblem, SaveProblemLocation, ensure,
    ensure_not_in_past,
};
use crate::save::format::MessageFile;
use crate::save::scalar::{List, Seconds};

/// The parts of a world that messages refer to.
pub(super) struct MessageRestoreContext<'a> {
    pub(super) image: &'a WorldImage,
    pub(super) members: MemberCount,
    /// Current term of each node.
    pub(super) terms: BTreeMap<NodeId, Term>,
    /// Messages that wait for a frozen node. They are not scheduled.
    pub(super) backlogged_messages: BTreeSet<MessageId>,
}

/// Converts the messages in flight, sorted by ID. Messages without an ID are numbered after the
/// highest ID in the save.
pub(super) fn build_in_flight_messages<const LIMIT: usize>(
    files: List<MessageFile, LIMIT>,
    context: &MessageRestoreContext<'_>,
    order_counter: &mut EventOrderCounter,
) -> Result<Vec<MessageImage>, LocatedSaveProblem> {
    let saved_ids = files.iter().filter_map(|file| file.id);
    let mut next_id = saved_ids.max().map_or(0, |highest_id| highest_id + 1);

    let mut messages = Vec::new();
    for (index, file) in files.into_iter().enumerate() {
        let id = file.id.unwrap_or(next_id);
        next_id = next_id.max(id + 1);

        match context.build_message(MessageId(id), file, order_counter) {
            Ok(message) => messages.push(message),
            Err(SaveProblem(reason)) => {
                let problem = SaveProblem(format!("message {id}: {reason}"));
                return Err(problem.with_location(SaveProblemLocation::Element("messages", index)));
            }
        }
    }

    messages.sort_by_key(|message| message.id);
    Ok(messages)
}

impl MessageRestoreContext<'_> {
    /// Validates and converts one message, filling in defaults for its term and timing.
    fn build_message(
        &self,
        id: MessageId,
        file: MessageFile,
        order_counter: &mut EventOrderCounter,
    ) -> Result<MessageImage, SaveProblem> {
        let from = self.members.check_id(file.from)?;
        let to = self.members.check_id(file.to)?;
        ensure(from != to, format!("{from} sends nothing to itself"))?;
        let term = file.term.unwrap_or(self.terms[&from]);

        // By default, the message arrives as early as its link allows.
        let now = self.image.now;
        let link_override = self.image.links.get(&(from, to)).and_then(|link| link.settings);
        let link_settings = link_override.unwrap_or(self.image.settings.link);
        let earliest_arrival = now.after(link_settings.latency.min());
        let due = file.due.map_or(earliest_arrival, Seconds::to_virtual_time);

        // A message that is held, or that waits for a frozen node, has no delivery event. So it has
        // no order, and its arrival time may be in the past.
        let is_scheduled = file.held.is_none() && !self.backlogged_messages.contains(&id);
        let order = if is_scheduled {
            ensure_not_in_past("it arrives", due, now)?;
            Some(order_counter.assign(file.order))
        } else {
            None
        };

        // The program always writes when a message was sent.
        let is_hand_written = file.sent.is_none();
        Ok(MessageImage {
            id,
            envelope: Envelope {
                from,
                to,
                term,
                message: file.says.into_message(term, is_hand_written)?,
            },
            sent: file.sent.map_or(now, Seconds::to_virtual_time),
            cluster: file.cluster.unwrap_or(CLUSTER),
            due,
            order,
            held: file.held.map(Seconds::to_virtual_time),
        })
    }
}
