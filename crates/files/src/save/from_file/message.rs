//! Converts the messages in flight.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Envelope, NodeId, Term};
use raft_simulator::playground::{CLUSTER, MessageId, MessageImage, WorldImage};

use super::{
    EventOrderCounter, LocatedSaveProblem, MemberCount, SaveProblem, SaveProblemLocation, ensure,
    ensure_to_come,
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
    pub(super) waiting: BTreeSet<MessageId>,
}

/// Converts the messages in flight.
pub(super) fn in_flight<const MOST: usize>(
    files: List<MessageFile, MOST>,
    context: &MessageRestoreContext<'_>,
    orders: &mut EventOrderCounter,
) -> Result<Vec<MessageImage>, LocatedSaveProblem> {
    let named = files.iter().filter_map(|file| file.id);
    let mut next = named.map(|id| id + 1).max().unwrap_or_default();
    let mut messages = Vec::new();
    for (place, file) in files.into_iter().enumerate() {
        let id = file.id.unwrap_or(next);
        next = next.max(id + 1);
        let message = context.message(MessageId(id), file, orders);
        let at = |SaveProblem(what)| {
            SaveProblem(format!("message {id}: {what}")).at(SaveProblemLocation::Element("messages", place))
        };
        messages.push(message.map_err(at)?);
    }
    messages.sort_by_key(|message| message.id);
    Ok(messages)
}

impl MessageRestoreContext<'_> {
    fn message(
        &self,
        id: MessageId,
        file: MessageFile,
        orders: &mut EventOrderCounter,
    ) -> Result<MessageImage, SaveProblem> {
        let (from, to) = (self.members.node(file.from)?, self.members.node(file.to)?);
        ensure(from != to, format!("{from} sends nothing to itself"))?;
        let term = file.term.unwrap_or(self.terms[&from]);
        let own = self.image.links.get(&(from, to)).and_then(|link| link.settings);
        let latency = own.unwrap_or(self.image.settings.link).latency.min();
        let now = self.image.now;
        let at = |time: Option<Seconds>, default| time.map_or(default, Seconds::instant);
        let due = at(file.due, now.after(latency));
        let held = file.held.map(Seconds::instant);
        let is_due = held.is_none() && !self.waiting.contains(&id);
        if is_due {
            ensure_to_come("it arrives", due, now)?;
        }
        Ok(MessageImage {
            id,
            envelope: Envelope {
                from,
                to,
                term,
                message: file.says.message(term)?,
            },
            sent: at(file.sent, now),
            cluster: file.cluster.unwrap_or(CLUSTER),
            due,
            order: is_due.then(|| orders.place(file.order)),
            held,
        })
    }
}
