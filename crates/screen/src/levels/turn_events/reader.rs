//! Turns the trace of a turn into events: selects the effects worth reporting, and groups similar
//! ones.

use std::ops::RangeInclusive;

use raft_consensus::types::{Entries, Envelope, LogIndex, NodeId, Payload};
use raft_simulator::explain::{
    ClusterOutlook, ElectionAttempt, ServerEffect, ServerEffectExtractor, UnreachableReason,
};
use raft_simulator::playground::{BarEnd, MessageId, NodeView, Record, Stop, Whereabouts};

use super::super::wording::CourseLogEntry;
use super::{
    ClusterWithRequests, EntryArrivalKind, LevelEventJournal, MessageOrDiskPayload, TurnEvent,
    UnsavedDataOutcome,
};
use crate::describe::request;

struct TurnEventCollector<'a> {
    /// The journal of all turns before this one.
    earlier_journal: &'a LevelEventJournal,
    before: ClusterWithRequests<'a>,
    after: ClusterWithRequests<'a>,
    effect_extractor: ServerEffectExtractor,
    events: Vec<TurnEvent>,
    /// The leader that has accepted a write in this turn, and the entry of that write.
    new_write: Option<(NodeId, CourseLogEntry)>,
}

/// Returns the events of the turn that led from `before` to `after`, and the journal's extractor
/// after it has processed the turn's `records`.
pub(super) fn extract_turn_events(
    earlier_journal: &LevelEventJournal,
    records: &[Record],
    before: ClusterWithRequests<'_>,
    after: ClusterWithRequests<'_>,
) -> (Vec<TurnEvent>, ServerEffectExtractor) {
    let mut collector = TurnEventCollector {
        earlier_journal,
        before,
        after,
        effect_extractor: earlier_journal.effect_extractor.clone(),
        events: Vec::new(),
        new_write: None,
    };

    collector.record_rejoined_servers();
    for record in records {
        let server_effect = collector.effect_extractor.track_and_extract_effect(record);
        if let Some((server, effect)) = server_effect {
            collector.record_server_effect(server, effect);
        }
    }
    collector.record_write_missed_by_unreachable();
    collector.record_ended_requests();

    (collector.events, collector.effect_extractor)
}

impl TurnEventCollector<'_> {
    fn record_server_effect(&mut self, server: NodeId, effect: ServerEffect) {
        let to_course_entry = |(index, entry)| CourseLogEntry::new(index, &entry);
        match effect {
            ServerEffect::Written(index) => {
                let node = self.after.cluster.node(server);
                let entry = node.and_then(|node| CourseLogEntry::from_log_at(node, index));
                self.new_write = entry.map(|entry| (server, entry));
            }
            ServerEffect::Stored(leader, entries) => self.record_copied_entries(leader, server, &entries),
            ServerEffect::Deleted {
                leader,
                entries,
                replacement,
            } => self.events.push(TurnEvent::Deleted {
                leader,
                follower: server,
                entries: entries.into_iter().map(to_course_entry).collect(),
                replacement: replacement.map(to_course_entry),
            }),
            ServerEffect::Installed(leader) => self.events.push(TurnEvent::SnapshotInstalled {
                leader,
                follower: server,
            }),
            ServerEffect::Saved(synced_through, vote) => self.record_disk_sync(server, synced_through, vote),
            ServerEffect::Message(message, problem) => {
                self.record_message_release_or_loss(message, problem.map(UnreachableReason::from));
            }
            ServerEffect::Stopped(stop, unsaved_vote) => self.record_server_stop(server, &stop, unsaved_vote),
            // A retry also gets the answer of its first attempt, so this effect can repeat.
            ServerEffect::Confirmed(index, entry, acknowledged_by) => {
                self.push_unique_event(TurnEvent::Confirmed {
                    leader: server,
                    entry: CourseLogEntry::new(index, &entry),
                    acknowledged_by,
                });
            }
            ServerEffect::Election(election) => self.record_election_progress(server, election),
            ServerEffect::SteppedDown(from, term) => self.events.push(TurnEvent::SteppedDown {
                leader: server,
                from,
                term,
            }),
        }
    }

    fn push_unique_event(&mut self, event: TurnEvent) {
        if !self.events.contains(&event) {
            self.events.push(event);
        }
    }

    /// Replaces the earlier state of an election and moves it to the end, so that the election is
    /// reported after the events that decided it.
    fn record_election_progress(&mut self, candidate: NodeId, election: ElectionAttempt) {
        let is_same_election =
            |other: &ElectionAttempt| other.candidate == candidate && other.term == election.term;
        self.events
            .retain(|event| !event.as_election().is_some_and(is_same_election));
        self.events.push(TurnEvent::Election(election));
    }

    /// Records each isolated server that a new partition has connected again.
    fn record_rejoined_servers(&mut self) {
        // Healing also reconnects servers, but that is the move itself and not a side effect.
        let new_partition = &self.after.cluster.partition;
        if new_partition.is_empty() {
            return;
        }

        for group in &self.before.cluster.partition {
            let was_isolated = group.len() == 1;
            if was_isolated && !new_partition.contains(group) {
                self.events
                    .extend(group.iter().map(|&server| TurnEvent::Rejoined { server }));
            }
        }
    }

    /// Records that entries have reached a follower. Extends an earlier event if possible.
    fn record_copied_entries(&mut self, leader: NodeId, follower: NodeId, entries: &Entries) {
        // A "time" entry always follows a no-op, and is not worth mentioning separately.
        let new_entries: Vec<CourseLogEntry> = entries
            .iter()
            .filter(|(_, entry)| !matches!(entry.payload, Payload::ClusterTime(_)))
            .map(|(index, entry)| CourseLogEntry::new(index, entry))
            .collect();
        let Some(first_entry) = new_entries.first() else {
            return;
        };

        let arrival = if self.effect_extractor.is_down(leader) {
            EntryArrivalKind::AfterLeaderStopped
        } else if self
            .earlier_journal
            .find_last_arrival(follower, first_entry)
            .is_some()
        {
            EntryArrivalKind::Resent
        } else {
            EntryArrivalKind::Ordinary
        };

        // One sentence can report several messages to one follower, or one message to several.
        for event in self.events.iter_mut().rev() {
            if let TurnEvent::Copied {
                leader: event_leader,
                followers: event_followers,
                entries: event_entries,
                arrival: event_arrival,
            } = event
                && *event_leader == leader
                && *event_arrival == arrival
            {
                if *event_followers == [follower] {
                    event_entries.extend(new_entries);
                    return;
                }
                if *event_entries == new_entries {
                    event_followers.push(follower);
                    event_followers.sort();
                    return;
                }
            }
        }

        self.events.push(TurnEvent::Copied {
            leader,
            followers: vec![follower],
            entries: new_entries,
            arrival,
        });
    }

    /// Records the vote and the entries that a sync has saved, if they were unsaved before this
    /// turn. Only a disk write that the last pause has interrupted is worth reporting.
    fn record_disk_sync(&mut self, server: NodeId, synced_through: LogIndex, saved_vote: Option<NodeId>) {
        let turn_start = self.before.cluster.now;
        let unsaved_vote = self
            .earlier_journal
            .effect_extractor
            .unsaved_vote(server, turn_start);
        if let Some(candidate) = saved_vote
            && saved_vote == unsaved_vote
        {
            self.push_unique_event(TurnEvent::Saved {
                server,
                data: MessageOrDiskPayload::Vote(candidate),
            });
        }

        let Some(node) = self.before.cluster.node(server).filter(|node| node.is_up()) else {
            return;
        };
        let saved_entries: Vec<CourseLogEntry> = CourseLogEntry::iter_log(node)
            .filter(|entry| entry.position.index > node.durable && entry.position.index <= synced_through)
            .collect();

        if !saved_entries.is_empty() && !self.has_recorded_saved_entries(server) {
            let data = MessageOrDiskPayload::Entries(saved_entries);
            self.events.push(TurnEvent::Saved { server, data });
        }
    }

    fn has_recorded_saved_entries(&self, node_id: NodeId) -> bool {
        self.events.iter().any(|event| match event {
            TurnEvent::Saved {
                server,
                data: MessageOrDiskPayload::Entries(_),
            } => *server == node_id,
            _ => false,
        })
    }

    /// Records the release of a stuck message, or the loss of a message that was in flight before
    /// the move. `loss` is `None` if the message has arrived.
    fn record_message_release_or_loss(&mut self, id: MessageId, loss: Option<UnreachableReason>) {
        let cluster_before = self.before.cluster;
        let Some(message) = cluster_before.messages.iter().find(|message| message.id == id) else {
            return;
        };
        let Envelope { from, to, .. } = message.envelope;

        if matches!(message.whereabouts, Whereabouts::Held { .. }) {
            self.events.push(TurnEvent::Unstuck { to, loss });
            return;
        }

        // A leader keeps repeating its messages to an unreachable server. A loss is worth reporting
        // only if the receiver was still reachable before the move.
        if let Some(reason) = loss
            && let Some(data) = MessageOrDiskPayload::from_message(&message.envelope, cluster_before)
            && ClusterOutlook::from_cluster(cluster_before)
                .unreachable_reason(to, from)
                .is_none()
        {
            self.push_unique_event(TurnEvent::MessageLost {
                from,
                to,
                data,
                reason,
            });
        }
    }

    /// Records that a server has stopped, and what became of its vote and its newest entries.
    fn record_server_stop(&mut self, server: NodeId, stop: &Stop, unsaved_vote: Option<NodeId>) {
        let Some(node) = self.before.cluster.node(server) else {
            return;
        };

        match *stop {
            Stop::Failed { .. } => self.events.push(TurnEvent::DiskFull { server }),
            Stop::Crash { unsynced_from } => {
                self.record_data_saved_after_crash(node, unsynced_from, unsaved_vote);
            }
            Stop::PowerCut { lost } => self.record_power_failure(node, lost),
        }
    }

    /// Records that the disk has still saved the unsaved data of a crashed server. `node` is the
    /// server before the turn.
    fn record_data_saved_after_crash(
        &mut self,
        node: &NodeView,
        unsynced_from: Option<LogIndex>,
        unsaved_vote: Option<NodeId>,
    ) {
        let outcome = UnsavedDataOutcome::SavedAfterCrash;
        if let Some(candidate) = unsaved_vote {
            self.push_vote_outcome(node.id, candidate, outcome);
        }
        if let Some(first_index) = unsynced_from {
            self.push_entries_outcome(node, first_index..=node.log.last_index(), outcome);
        }
    }

    /// Records whether a power failure has erased a server's vote for another server, and its
    /// newest entries. `node` is the server before the turn.
    fn record_power_failure(&mut self, node: &NodeView, lost_indices: Option<(LogIndex, LogIndex)>) {
        if let Some(candidate) = node.vote
            && candidate != node.id
        {
            let node_after = self.after.cluster.node(node.id);
            let has_kept_vote =
                node_after.is_some_and(|after| after.term == node.term && after.vote == node.vote);
            let outcome = if has_kept_vote {
                UnsavedDataOutcome::SavedInTime
            } else {
                UnsavedDataOutcome::Erased
            };
            self.push_vote_outcome(node.id, candidate, outcome);
        }

        if let Some((first_lost, last_lost)) = lost_indices {
            self.push_entries_outcome(node, first_lost..=last_lost, UnsavedDataOutcome::Erased);
        } else {
            let last_index = node.log.last_index();
            self.push_entries_outcome(node, last_index..=last_index, UnsavedDataOutcome::SavedInTime);
        }
    }

    /// Adds an event that says what became of a stopped server's vote.
    fn push_vote_outcome(&mut self, server: NodeId, candidate: NodeId, outcome: UnsavedDataOutcome) {
        let data = MessageOrDiskPayload::Vote(candidate);
        self.events.push(TurnEvent::Stopped {
            server,
            data,
            outcome,
        });
    }

    /// Adds an event that says what became of a stopped server's entries at `indices`.
    fn push_entries_outcome(
        &mut self,
        node: &NodeView,
        indices: RangeInclusive<LogIndex>,
        outcome: UnsavedDataOutcome,
    ) {
        let entries = CourseLogEntry::iter_log(node).filter(|entry| indices.contains(&entry.position.index));
        self.events.push(TurnEvent::Stopped {
            server: node.id,
            data: MessageOrDiskPayload::Entries(entries.collect()),
            outcome,
        });
    }

    /// Records the unreachable servers that lack this turn's write.
    ///
    /// A leader sends no entries to a follower that has long been silent, so no lost message would
    /// show this.
    fn record_write_missed_by_unreachable(&mut self) {
        let Some((leader, entry)) = self.new_write.take() else {
            return;
        };

        let cluster = self.after.cluster;
        let outlook = ClusterOutlook::from_cluster(cluster);
        let mut servers = Vec::new();
        for node in &cluster.nodes {
            if !entry.is_in_log_of(node)
                && let Some(reason) = outlook.unreachable_reason(node.id, leader)
            {
                servers.push((node.id, reason));
            }
        }

        if !servers.is_empty() {
            self.events.push(TurnEvent::Missed { entry, servers });
        }
    }

    /// Records the requests that have ended in this turn, except for confirmed writes, which have a
    /// separate event.
    fn record_ended_requests(&mut self) {
        for (index, client_request) in self.after.requests.iter().enumerate() {
            let has_changed = self.before.requests.get(index) != Some(client_request);
            let has_just_ended = has_changed && client_request.end != BarEnd::Waiting;
            let is_write = client_request.way.is_none();
            let is_confirmed_write = is_write && matches!(client_request.end, BarEnd::Answered { .. });

            if has_just_ended
                && !is_confirmed_write
                && let Some(server) = request::last_receiver(client_request)
            {
                let request = client_request.clone();
                self.events.push(TurnEvent::RequestEnded { server, request });
            }
        }
    }
}
