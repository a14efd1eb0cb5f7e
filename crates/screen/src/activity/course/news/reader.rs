//! Chooses the effects of a turn that are news, and groups those that are alike.

use raft_consensus::types::{Entries, Envelope, LogIndex, NodeId, Payload};
use raft_simulator::__private::explain::{Absence, Effect, Effects, Outlook};
use raft_simulator::playground::{BarEnd, MessageId, Record, Stop, Whereabouts};

use super::super::wording::Named;
use super::{Arrival, Cargo, Fate, Journal, Moment, News};
use crate::describe::request;

struct Reader<'a> {
    earlier: &'a Journal,
    before: Moment<'a>,
    now: Moment<'a>,
    effects: Effects,
    news: Vec<News>,
    /// The write that a leader has taken in this turn.
    written: Option<(NodeId, Named)>,
}

pub(super) fn read(
    earlier: &Journal,
    records: &[Record],
    before: Moment<'_>,
    now: Moment<'_>,
) -> (Vec<News>, Effects) {
    let mut reader = Reader {
        earlier,
        before,
        now,
        effects: earlier.effects.clone(),
        news: Vec::new(),
        written: None,
    };

    reader.note_partition();
    for record in records {
        if let Some((server, effect)) = reader.effects.note(record) {
            reader.note(server, effect);
        }
    }
    reader.note_missed();
    reader.note_requests();
    (reader.news, reader.effects)
}

impl Reader<'_> {
    fn note(&mut self, server: NodeId, effect: Effect) {
        let named = |(index, entry)| Named::new(index, &entry);
        match effect {
            Effect::Written(index) => {
                self.written = self
                    .now
                    .seen
                    .node(server)
                    .and_then(|node| Some((server, Named::at(node, index)?)));
            }
            Effect::Stored(leader, entries) => self.note_copy(leader, server, &entries),
            Effect::Deleted {
                leader,
                entries,
                replacement,
            } => self.news.push(News::Deleted {
                leader,
                follower: server,
                entries: entries.into_iter().map(named).collect(),
                replacement: replacement.map(named),
            }),
            Effect::Installed(leader) => self.news.push(News::Installed {
                leader,
                follower: server,
            }),
            Effect::Saved(through, vote) => self.note_flush(server, through, vote),
            Effect::Message(message, mishap) => self.note_message(message, mishap.map(Absence::from)),
            Effect::Stopped(how, unsaved_vote) => self.note_stop(server, &how, unsaved_vote),
            // A retry gets the answer of its first attempt, too.
            Effect::Confirmed(index, entry, by) => self.tell_once(News::Confirmed {
                leader: server,
                entry: named((index, entry)),
                by,
            }),
            Effect::Election(election) => {
                // It is told after the events that have decided it.
                self.news.retain(|news| match news {
                    News::Election(own) => (own.candidate, own.term) != (server, election.term),
                    _ => true,
                });
                self.news.push(News::Election(election));
            }
            Effect::SteppedDown(from, term) => self.news.push(News::GaveWay {
                leader: server,
                from,
                term,
            }),
        }
    }

    fn tell_once(&mut self, news: News) {
        if !self.news.contains(&news) {
            self.news.push(news);
        }
    }

    fn note_partition(&mut self) {
        let (before, now) = (&self.before.seen.partition, &self.now.seen.partition);
        let rejoined = before
            .iter()
            .filter(|group| group.len() == 1 && !now.is_empty() && !now.contains(group));
        self.news
            .extend(rejoined.flatten().map(|&server| News::Rejoined { server }));
    }

    fn note_copy(&mut self, leader: NodeId, follower: NodeId, entries: &Entries) {
        // A "time" entry always follows a no-op, and adds nothing to it.
        let told = entries
            .iter()
            .filter(|(_, entry)| !matches!(entry.payload, Payload::ClusterTime(_)));
        let new: Vec<Named> = told.map(|(index, entry)| Named::new(index, entry)).collect();
        let Some(first) = new.first() else { return };

        let how = if self.effects.is_down(leader) {
            Arrival::AfterStop
        } else if self.earlier.arrival(follower, first).is_some() {
            Arrival::Again
        } else {
            Arrival::Ordinary
        };

        // One sentence tells several messages to one follower, or the same message to several.
        for news in self.news.iter_mut().rev() {
            match news {
                News::Copied {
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
        self.news.push(News::Copied {
            leader,
            followers: vec![follower],
            entries: new,
            how,
        });
    }

    /// Only a write that the last pause has interrupted is news.
    fn note_flush(&mut self, server: NodeId, through: LogIndex, vote: Option<NodeId>) {
        let unsaved = self.earlier.effects.unsaved_vote(server, self.before.seen.now);
        if let Some(candidate) = vote
            && vote == unsaved
        {
            self.tell_once(News::Saved {
                server,
                cargo: Cargo::Vote(candidate),
            });
        }

        let Some(node) = self.before.seen.node(server).filter(|node| node.is_up()) else {
            return;
        };
        let is_told = |news: &News| matches!(news, News::Saved { server: own, cargo: Cargo::Entries(_) } if *own == server);
        let mut saved: Vec<Named> = Named::all_of(node).collect();
        saved.retain(|entry| entry.position.index > node.durable && entry.position.index <= through);

        if !saved.is_empty() && !self.news.iter().any(is_told) {
            let cargo = Cargo::Entries(saved);
            self.news.push(News::Saved { server, cargo });
        }
    }

    /// A leader repeats its messages to an absent server all the time. Only the move's own effect is news.
    fn note_message(&mut self, id: MessageId, loss: Option<Absence>) {
        let seen = self.before.seen;
        let Some(message) = seen.messages.iter().find(|own| own.id == id) else {
            return;
        };

        let Envelope { from, to, .. } = message.envelope;
        if matches!(message.whereabouts, Whereabouts::Held { .. }) {
            self.news.push(News::Unstuck { to, loss });
        } else if let Some(why) = loss
            && let Some(cargo) = Cargo::of(&message.envelope, seen)
            && Outlook::of(seen).absence(to, from).is_none()
        {
            self.tell_once(News::Lost { from, to, cargo, why });
        }
    }

    fn note_stop(&mut self, server: NodeId, how: &Stop, unsaved_vote: Option<NodeId>) {
        let Some(node) = self.before.seen.node(server) else {
            return;
        };
        let last = node.log.last_index();

        let (entries, vote) = match *how {
            Stop::Failed { .. } => return self.news.push(News::DiskFull { server }),
            Stop::Crash { unsynced_from } => (
                unsynced_from.map(|first| (first, last, Fate::SavedAfterCrash)),
                unsaved_vote.map(|vote| (vote, Fate::SavedAfterCrash)),
            ),
            Stop::PowerCut { lost } => {
                let is_kept = self
                    .now
                    .seen
                    .node(server)
                    .is_some_and(|own| (own.term, own.vote) == (node.term, node.vote));
                let fate = if is_kept { Fate::SavedInTime } else { Fate::Erased };
                let erased = lost.map(|(first, last)| (first, last, Fate::Erased));
                (
                    erased.or(Some((last, last, Fate::SavedInTime))),
                    node.vote.filter(|vote| *vote != server).map(|vote| (vote, fate)),
                )
            }
        };

        let entries = entries.map(|(first, last, fate)| {
            let within = Named::all_of(node).filter(|own| (first..=last).contains(&own.position.index));
            (Cargo::Entries(within.collect()), fate)
        });
        let vote = vote.map(|(candidate, fate)| (Cargo::Vote(candidate), fate));
        for (cargo, fate) in vote.into_iter().chain(entries) {
            self.news.push(News::Stopped { server, cargo, fate });
        }
    }

    /// A leader sends no entries to a follower that has long been silent, so no message tells of this.
    fn note_missed(&mut self) {
        let Some((leader, entry)) = self.written.take() else {
            return;
        };
        let seen = self.now.seen;
        let lacking = seen.nodes.iter().filter(|node| !entry.is_in(node));
        let absent = lacking.filter_map(|node| Some((node.id, Outlook::of(seen).absence(node.id, leader)?)));

        let servers: Vec<_> = absent.collect();
        if !servers.is_empty() {
            self.news.push(News::Missed { entry, servers });
        }
    }

    fn note_requests(&mut self) {
        for (place, bar) in self.now.requests.iter().enumerate() {
            let is_confirmed = bar.way.is_none() && matches!(bar.end, BarEnd::Answered { .. });
            let has_ended = bar.end != BarEnd::Waiting && self.before.requests.get(place) != Some(bar);
            if let Some(server) = request::receiver(bar).filter(|_| has_ended && !is_confirmed) {
                let request = bar.clone();
                self.news.push(News::Ended { server, request });
            }
        }
    }
}
