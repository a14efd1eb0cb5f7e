//! Chooses the effects of a turn that are news, and groups those that are alike.

use raft_consensus::types::{Entries, Envelope, LogIndex, NodeId, Payload};
use raft_simulator::__private::explain::{
    ClusterOutlook, ServerEffect, ServerEffectExtractor, UnreachableReason,
};
use raft_simulator::playground::{BarEnd, MessageId, Record, Stop, Whereabouts};

use super::super::wording::CourseLogEntry;
use super::{
    ClusterWithRequests, EntryArrivalKind, LevelEventJournal, MessageOrDiskPayload, TurnEvent,
    UnsavedDataOutcome,
};
use crate::describe::request;

struct TurnEventCollector<'a> {
    earlier: &'a LevelEventJournal,
    before: ClusterWithRequests<'a>,
    now: ClusterWithRequests<'a>,
    finder: ServerEffectExtractor,
    news: Vec<TurnEvent>,
    /// The write that a leader has taken in this turn.
    written: Option<(NodeId, CourseLogEntry)>,
}

pub(super) fn read(
    earlier: &LevelEventJournal,
    records: &[Record],
    before: ClusterWithRequests<'_>,
    now: ClusterWithRequests<'_>,
) -> (Vec<TurnEvent>, ServerEffectExtractor) {
    let mut reader = TurnEventCollector {
        earlier,
        before,
        now,
        finder: earlier.finder.clone(),
        news: Vec::new(),
        written: None,
    };

    reader.note_partition();
    for record in records {
        if let Some((server, effect)) = reader.finder.note(record) {
            reader.note(server, effect);
        }
    }
    reader.note_missed();
    reader.note_requests();
    (reader.news, reader.finder)
}

impl TurnEventCollector<'_> {
    fn note(&mut self, server: NodeId, effect: ServerEffect) {
        let named = |(index, entry)| CourseLogEntry::new(index, &entry);
        match effect {
            ServerEffect::Written(index) => {
                self.written = self
                    .now
                    .seen
                    .node(server)
                    .and_then(|node| Some((server, CourseLogEntry::at(node, index)?)));
            }
            ServerEffect::Stored(leader, entries) => self.note_copy(leader, server, &entries),
            ServerEffect::Deleted {
                leader,
                entries,
                replacement,
            } => self.news.push(TurnEvent::Deleted {
                leader,
                follower: server,
                entries: entries.into_iter().map(named).collect(),
                replacement: replacement.map(named),
            }),
            ServerEffect::Installed(leader) => self.news.push(TurnEvent::Installed {
                leader,
                follower: server,
            }),
            ServerEffect::Saved(through, vote) => self.note_flush(server, through, vote),
            ServerEffect::Message(message, problem) => {
                self.note_message(message, problem.map(UnreachableReason::from));
            }
            ServerEffect::Stopped(how, unsaved_vote) => self.note_stop(server, &how, unsaved_vote),
            // A retry gets the answer of its first attempt, too.
            ServerEffect::Confirmed(index, entry, by) => self.tell_once(TurnEvent::Confirmed {
                leader: server,
                entry: named((index, entry)),
                by,
            }),
            ServerEffect::Election(election) => {
                // It is told after the events that have decided it.
                self.news.retain(|event| match event {
                    TurnEvent::Election(own) => (own.candidate, own.term) != (server, election.term),
                    _ => true,
                });
                self.news.push(TurnEvent::Election(election));
            }
            ServerEffect::SteppedDown(from, term) => self.news.push(TurnEvent::GaveWay {
                leader: server,
                from,
                term,
            }),
        }
    }

    fn tell_once(&mut self, event: TurnEvent) {
        if !self.news.contains(&event) {
            self.news.push(event);
        }
    }

    fn note_partition(&mut self) {
        let (before, now) = (&self.before.seen.partition, &self.now.seen.partition);
        let rejoined = before
            .iter()
            .filter(|group| group.len() == 1 && !now.is_empty() && !now.contains(group));
        self.news
            .extend(rejoined.flatten().map(|&server| TurnEvent::Rejoined { server }));
    }

    fn note_copy(&mut self, leader: NodeId, follower: NodeId, entries: &Entries) {
        // A "time" entry always follows a no-op, and adds nothing to it.
        let told = entries
            .iter()
            .filter(|(_, entry)| !matches!(entry.payload, Payload::ClusterTime(_)));
        let new: Vec<CourseLogEntry> = told
            .map(|(index, entry)| CourseLogEntry::new(index, entry))
            .collect();
        let Some(first) = new.first() else { return };

        let how = if self.finder.is_down(leader) {
            EntryArrivalKind::AfterStop
        } else if self.earlier.arrival(follower, first).is_some() {
            EntryArrivalKind::Again
        } else {
            EntryArrivalKind::Ordinary
        };

        // One sentence tells several messages to one follower, or the same message to several.
        for event in self.news.iter_mut().rev() {
            match event {
                TurnEvent::Copied {
                    leader: sender,
                    followers,
                    entries,
                    how: way,
                } if (*sender, *way) == (leader, how) => {
                    if *followers == [follower] {
                        return entries.extend(new);
                    } else if *entries == new {
                        followers.push(follower);
                        return followers.sort();
                    }
                }
                _ => {}
            }
        }
        self.news.push(TurnEvent::Copied {
            leader,
            followers: vec![follower],
            entries: new,
            how,
        });
    }

    /// Only a write that the last pause has interrupted is news.
    fn note_flush(&mut self, server: NodeId, through: LogIndex, vote: Option<NodeId>) {
        let unsaved = self.earlier.finder.unsaved_vote(server, self.before.seen.now);
        if let Some(candidate) = vote
            && vote == unsaved
        {
            self.tell_once(TurnEvent::Saved {
                server,
                data: MessageOrDiskPayload::Vote(candidate),
            });
        }

        let Some(node) = self.before.seen.node(server).filter(|node| node.is_up()) else {
            return;
        };
        let is_told = |event: &TurnEvent| matches!(event, TurnEvent::Saved { server: own, data: MessageOrDiskPayload::Entries(_) } if *own == server);
        let mut saved: Vec<CourseLogEntry> = CourseLogEntry::all_of(node).collect();
        saved.retain(|entry| entry.position.index > node.durable && entry.position.index <= through);

        if !saved.is_empty() && !self.news.iter().any(is_told) {
            let data = MessageOrDiskPayload::Entries(saved);
            self.news.push(TurnEvent::Saved { server, data });
        }
    }

    /// A leader repeats its messages to an absent server all the time. Only the move's own effect is news.
    fn note_message(&mut self, id: MessageId, loss: Option<UnreachableReason>) {
        let seen = self.before.seen;
        let Some(message) = seen.messages.iter().find(|own| own.id == id) else {
            return;
        };

        let Envelope { from, to, .. } = message.envelope;
        if matches!(message.whereabouts, Whereabouts::Held { .. }) {
            self.news.push(TurnEvent::Unstuck { to, loss });
        } else if let Some(why) = loss
            && let Some(data) = MessageOrDiskPayload::of(&message.envelope, seen)
            && ClusterOutlook::of(seen).absence(to, from).is_none()
        {
            self.tell_once(TurnEvent::Lost { from, to, data, why });
        }
    }

    fn note_stop(&mut self, server: NodeId, how: &Stop, unsaved_vote: Option<NodeId>) {
        let Some(node) = self.before.seen.node(server) else {
            return;
        };
        let last = node.log.last_index();

        let (entries, vote) = match *how {
            Stop::Failed { .. } => return self.news.push(TurnEvent::DiskFull { server }),
            Stop::Crash { unsynced_from } => (
                unsynced_from.map(|first| (first, last, UnsavedDataOutcome::SavedAfterCrash)),
                unsaved_vote.map(|vote| (vote, UnsavedDataOutcome::SavedAfterCrash)),
            ),
            Stop::PowerCut { lost } => {
                let is_kept = self
                    .now
                    .seen
                    .node(server)
                    .is_some_and(|own| (own.term, own.vote) == (node.term, node.vote));
                let effect = if is_kept {
                    UnsavedDataOutcome::SavedInTime
                } else {
                    UnsavedDataOutcome::Erased
                };
                let erased = lost.map(|(first, last)| (first, last, UnsavedDataOutcome::Erased));
                (
                    erased.or(Some((last, last, UnsavedDataOutcome::SavedInTime))),
                    node.vote
                        .filter(|vote| *vote != server)
                        .map(|vote| (vote, effect)),
                )
            }
        };

        let entries = entries.map(|(first, last, effect)| {
            let within =
                CourseLogEntry::all_of(node).filter(|own| (first..=last).contains(&own.position.index));
            (MessageOrDiskPayload::Entries(within.collect()), effect)
        });
        let vote = vote.map(|(candidate, effect)| (MessageOrDiskPayload::Vote(candidate), effect));
        for (data, effect) in vote.into_iter().chain(entries) {
            self.news.push(TurnEvent::Stopped { server, data, effect });
        }
    }

    /// A leader sends no entries to a follower that has long been silent, so no message tells of this.
    fn note_missed(&mut self) {
        let Some((leader, entry)) = self.written.take() else {
            return;
        };
        let seen = self.now.seen;
        let lacking = seen.nodes.iter().filter(|node| !entry.is_in(node));
        let absent =
            lacking.filter_map(|node| Some((node.id, ClusterOutlook::of(seen).absence(node.id, leader)?)));

        let servers: Vec<_> = absent.collect();
        if !servers.is_empty() {
            self.news.push(TurnEvent::Missed { entry, servers });
        }
    }

    fn note_requests(&mut self) {
        for (place, bar) in self.now.requests.iter().enumerate() {
            let is_confirmed = bar.way.is_none() && matches!(bar.end, BarEnd::Answered { .. });
            let has_ended = bar.end != BarEnd::Waiting && self.before.requests.get(place) != Some(bar);
            if let Some(server) = request::receiver(bar).filter(|_| has_ended && !is_confirmed) {
                let request = bar.clone();
                self.news.push(TurnEvent::Ended { server, request });
            }
        }
    }
}
