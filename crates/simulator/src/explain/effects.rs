//! The effects of events on logs, disks, messages and votes, without any text.
//!
//! The search for a hint plays thousands of turns. It needs the narrator's memory, but not its
//! sentences.

use raft_consensus::types::{Entries, Entry, LogIndex, Message, NodeId, Term, VirtualTime};
use raft_consensus::{Event, RoleName};
use raft_server::node::ClientAnswer;

use super::election::{ElectionAttempt, VoterDecision};
use super::memory::NarratorMemory;
use super::memory::traffic::{DeliveryIncident, DeliveryProblem};
use crate::playground::{ClusterView, MessageId, Record, Stop, TraceEvent};

/// A change at one server.
#[derive(Clone, Debug)]
pub enum ServerEffect {
    /// As the leader, it appends the write of a client at this index.
    Written(LogIndex),
    /// It appends these entries of this leader.
    Stored(NodeId, Entries),
    /// It deletes entries.
    Deleted {
        /// The sender of the request.
        leader: NodeId,
        /// The deleted entries.
        entries: Vec<(LogIndex, Entry)>,
        /// The entry that takes the place of the first one.
        replacement: Option<(LogIndex, Entry)>,
    },
    /// It installs the snapshot of this leader.
    Installed(NodeId),
    /// Its log is on disk up to this index. The same sync can have saved its vote for this
    /// candidate.
    Saved(LogIndex, Option<NodeId>),
    /// A message to it has arrived, or has had this delivery problem.
    Message(MessageId, Option<DeliveryProblem>),
    /// It stops, possibly while it saves its vote for this candidate.
    Stopped(Stop, Option<NodeId>),
    /// It confirms this entry to its client, after these followers have. `None` if it no longer
    /// leads.
    Confirmed(LogIndex, Entry, Option<Vec<NodeId>>),
    /// Its election has begun, has a new answer or a lost request, or is won.
    Election(ElectionAttempt),
    /// It steps down, because this server has sent it a message of this higher term.
    SteppedDown(NodeId, Term),
}

/// Finds the effects of the records of a run.
#[derive(Clone, Debug, Default)]
pub struct ServerEffectExtractor {
    memory: NarratorMemory,
}

impl ServerEffectExtractor {
    /// Creates an extractor that starts from the state of a running cluster.
    pub fn from_cluster(cluster: &ClusterView) -> Self {
        Self {
            memory: NarratorMemory::from_cluster(cluster),
        }
    }

    /// True if a server has stopped.
    pub fn is_down(&self, id: NodeId) -> bool {
        self.memory.node(id).is_down
    }

    /// Returns the other server that `voter` has voted for, if that vote is not on disk yet at
    /// `now`.
    pub fn unsaved_vote(&self, voter: NodeId, now: VirtualTime) -> Option<NodeId> {
        let node = self.memory.node(voter);
        let candidate = node.vote?;
        let saved_at = node.vote_saved_at?;
        (candidate != voter && saved_at > now).then_some(candidate)
    }

    /// Updates the extractor with a record. Returns the affected server and the effect on it.
    ///
    /// Must be called for every record in order.
    pub fn track_and_extract_effect(&mut self, record: &Record) -> Option<(NodeId, ServerEffect)> {
        // These two need the memory as it was before the record.
        let effect = self.find_non_election_effect(record);
        let changed_election = self.find_changed_election(&record.what);
        self.memory.update_from_record(record);

        let Some((candidate, term)) = changed_election else {
            return effect;
        };

        // An election is reported as it is after the record, unless the candidate has started a new
        // one.
        let attempt = self.memory.elections.latest_attempt(candidate)?;
        if attempt.term != term {
            return None;
        }
        Some((candidate, ServerEffect::Election(attempt.clone())))
    }

    /// Returns the candidate and the term of the election that an event changes.
    fn find_changed_election(&self, trace_event: &TraceEvent) -> Option<(NodeId, Term)> {
        // Apart from its start and its win, an election changes when a request is answered or lost.
        let request = match trace_event {
            TraceEvent::Node { node, event } => match event {
                Event::ElectionStarted { term, .. } => return Some((*node, *term)),
                Event::BecameLeader { tally, .. } => return Some((*node, tally.term)),
                _ if VoterDecision::from_event(event).is_some() => {
                    self.memory.node(*node).last_received.as_ref()?
                }
                _ => return None,
            },
            TraceEvent::Lost { envelope, .. } => envelope,
            _ => return None,
        };

        let is_vote_request = matches!(request.message, Message::RequestVote(_));
        is_vote_request.then_some((request.from, request.term))
    }

    /// Returns the affected server and the effect of a record, apart from changes to elections.
    fn find_non_election_effect(&self, record: &Record) -> Option<(NodeId, ServerEffect)> {
        match record.what {
            TraceEvent::Node { node, ref event } => {
                let effect = self.find_raft_event_effect(node, event, record.at)?;
                Some((node, effect))
            }
            TraceEvent::Delivered {
                message,
                ref envelope,
            } => Some((envelope.to, ServerEffect::Message(message, None))),
            TraceEvent::Lost { message, .. } => {
                let (envelope, incident) = DeliveryIncident::from_record(record, &self.memory.faults)?;
                Some((
                    envelope.to,
                    ServerEffect::Message(message, Some(incident.problem)),
                ))
            }
            TraceEvent::Stopped { node, ref how } => {
                let unsaved_vote = self.unsaved_vote(node, record.at);
                Some((node, ServerEffect::Stopped(how.clone(), unsaved_vote)))
            }
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { index, .. },
                ..
            } => {
                let entry = self.memory.entry(node, index)?.clone();
                let followers = self.find_acknowledging_followers(node, index);
                Some((node, ServerEffect::Confirmed(index, entry, followers)))
            }
            _ => None,
        }
    }

    /// Returns the followers that have acknowledged an entry, or `None` if `leader` has stepped
    /// down.
    fn find_acknowledging_followers(&self, leader: NodeId, index: LogIndex) -> Option<Vec<NodeId>> {
        let node = self.memory.node(leader);
        if node.role_name() != RoleName::Leader {
            return None;
        }

        let holders = node.find_acknowledged_holders(leader, index);
        Some(holders.into_iter().filter(|holder| *holder != leader).collect())
    }

    /// Returns the effect of an event of the algorithm on a server's log, disk or leadership.
    fn find_raft_event_effect(
        &self,
        server: NodeId,
        event: &Event,
        now: VirtualTime,
    ) -> Option<ServerEffect> {
        let node = self.memory.node(server);

        match *event {
            Event::Proposed {
                index,
                proposal: Some(_),
            } => Some(ServerEffect::Written(index)),
            Event::Stored { leader, first, .. } => {
                let (_, request) = node.received_append_entries()?;
                Some(ServerEffect::Stored(leader, request.entries.starting_at(first)))
            }
            Event::Truncated {
                leader,
                from,
                through,
                ..
            } => {
                let (_, request) = node.received_append_entries()?;
                let deleted_entries = self.memory.entries_in_range(server, from, through);
                Some(ServerEffect::Deleted {
                    leader,
                    entries: deleted_entries
                        .map(|(index, entry)| (index, entry.clone()))
                        .collect(),
                    replacement: request.entries.entry(from).map(|entry| (from, entry.clone())),
                })
            }
            Event::SnapshotInstalled { leader, .. } => Some(ServerEffect::Installed(leader)),
            Event::Flushed { through, .. } => {
                let is_vote_in_same_sync = node.vote_saved_at == Some(now);
                let saved_vote = if is_vote_in_same_sync { node.vote } else { None };
                Some(ServerEffect::Saved(through, saved_vote))
            }
            Event::AdoptedTerm {
                role: RoleName::Leader,
                from,
                ..
            } => {
                let new_term = node.last_received.as_ref()?.term;
                Some(ServerEffect::SteppedDown(from, new_term))
            }
            _ => None,
        }
    }
}
