//! Finds the entries that cease to exist: no log has them, and no message carries them.
//!
//! Most lost writes are found by their rows, when another entry is committed in their place. That
//! needs a leader, so it misses an entry that power cuts or wipes have erased everywhere.
//!
//! In doubt, an entry still exists. For example, a crashed server may have any entry that it had in
//! memory, until its restart shows otherwise.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::Event;
use raft_consensus::types::{Entries, Envelope, LogIndex, LogPosition, Message, NodeId, Term, VirtualTime};

use super::memory::NarratorMemory;
use crate::playground::{ClusterView, Command, MessageId, Record, TraceEvent};

/// Maximum number of watched entries. Beyond that, the oldest is no longer watched.
const WATCHED_MAX: usize = 256;

/// Watches the latest entries of clients. Even a committed one can vanish, if disks are lost.
#[derive(Clone, Debug, Default)]
pub(super) struct VanishingEntries {
    watched: BTreeSet<(LogIndex, Term)>,
    /// The last index that a server has both committed and saved.
    last_decided: LogIndex,
    /// The watched entries that no log had at the last check.
    only_in_flight: Vec<LogPosition>,
    /// The entries that have vanished since the last line of the Story.
    unreported: Vec<LogPosition>,

    entries_by_message: BTreeMap<MessageId, Entries>,
    /// The messages that have just arrived. Later records show what their receivers store.
    arrivals: Vec<MessageId>,
    arrival_time: VirtualTime,
    /// The first deleted index of each server that has not synced its deletion. A power cut could
    /// bring those entries back.
    unsynced_deletions: BTreeMap<NodeId, LogIndex>,
}

impl VanishingEntries {
    pub(super) fn from_cluster(cluster: &ClusterView) -> Self {
        let mut tracker = Self::default();
        for message in &cluster.messages {
            tracker.remember_sent_message(message.id, &message.envelope);
        }
        tracker
    }

    /// True if a message carries an undecided entry that no log has, and no other message carries.
    pub(super) fn carries_last_copy(&self, message: MessageId) -> bool {
        let mut positions = self.only_in_flight.iter();
        positions
            .any(|position| position.index > self.last_decided && self.find_carriers(*position).eq([message]))
    }

    /// Returns the entries that have vanished since the last call.
    pub(super) fn take_vanished_entries(&mut self) -> Vec<LogPosition> {
        std::mem::take(&mut self.unreported)
    }

    /// Updates the tracker with a record. `memory` must already have been updated with it.
    pub(super) fn track_record(&mut self, record: &Record, memory: &NarratorMemory) {
        // Real servers and foreign logs don't report all their messages and disks.
        if memory.are_disks_unknown || memory.is_observed {
            return;
        }

        let mut may_have_lost_copy = false;
        if record.at > self.arrival_time {
            for message in std::mem::take(&mut self.arrivals) {
                may_have_lost_copy |= self.forget_message(message);
            }
        }

        match &record.what {
            TraceEvent::Sent {
                message, envelope, ..
            } => self.remember_sent_message(*message, envelope),
            TraceEvent::Delivered { message, .. } if self.entries_by_message.contains_key(message) => {
                self.arrivals.push(*message);
                self.arrival_time = record.at;
            }
            TraceEvent::Lost { message, .. } => may_have_lost_copy |= self.forget_message(*message),

            TraceEvent::Stopped { .. } | TraceEvent::Commanded(Command::ReplaceDisk { .. }) => {
                may_have_lost_copy = true;
            }
            TraceEvent::Started { node, .. } => {
                // The memory can't tell if a deletion was undone, so stop watching.
                if self.unsynced_deletions.remove(node).is_some() {
                    self.watched.clear();
                }
                may_have_lost_copy = true;
            }
            TraceEvent::Node { node, event } => may_have_lost_copy |= self.track_event(*node, event, memory),
            _ => {}
        }

        if may_have_lost_copy {
            self.collect_vanished_entries(memory);
        }
    }

    /// Returns true if the event has made a deletion final.
    fn track_event(&mut self, server: NodeId, event: &Event, memory: &NarratorMemory) -> bool {
        let node = memory.node(server);
        match event {
            Event::Proposed {
                index,
                proposal: Some(_),
            } => {
                self.watched.insert((*index, node.term));
                if self.watched.len() > WATCHED_MAX {
                    self.watched.pop_first();
                }
            }
            Event::Truncated { from, .. } => drop(self.unsynced_deletions.insert(server, *from)),
            Event::SnapshotInstalled { last, .. } => drop(self.unsynced_deletions.insert(server, last.index)),
            _ => {}
        }

        self.last_decided = self.last_decided.max(node.commit.min(node.durable));

        let first_deleted = self.unsynced_deletions.get(&server);
        let is_deletion_synced = first_deleted.is_some_and(|index| *index <= node.durable);
        if is_deletion_synced {
            self.unsynced_deletions.remove(&server);
        }
        is_deletion_synced
    }

    fn remember_sent_message(&mut self, id: MessageId, envelope: &Envelope) {
        if let Message::AppendEntries(request) = &envelope.message
            && !request.entries.is_empty()
        {
            self.entries_by_message.insert(id, request.entries.clone());
        }
    }

    /// Forgets a message that is no longer in flight. Returns true if an entry may have gone with
    /// it.
    fn forget_message(&mut self, id: MessageId) -> bool {
        let has_carried_entries = self.entries_by_message.remove(&id).is_some();
        has_carried_entries && !self.only_in_flight.is_empty()
    }

    /// Returns the messages in flight that carry an entry.
    fn find_carriers(&self, position: LogPosition) -> impl Iterator<Item = MessageId> {
        let has_entry = move |entries: &Entries| {
            let entry = entries.entry(position.index);
            entry.is_some_and(|entry| entry.term == position.term)
        };
        let messages = self.entries_by_message.iter();
        messages
            .filter(move |(_, entries)| has_entry(entries))
            .map(|(id, _)| *id)
    }

    fn collect_vanished_entries(&mut self, memory: &NarratorMemory) {
        self.only_in_flight.clear();
        if !self.unsynced_deletions.is_empty() {
            return;
        }

        for (index, term) in self.watched.clone() {
            let position = LogPosition::new(index, term);
            if memory.may_any_log_have(position) {
                continue;
            }

            if self.find_carriers(position).next().is_some() {
                self.only_in_flight.push(position);
            } else {
                self.watched.remove(&(index, term));
                self.unreported.push(position);
            }
        }
    }
}
