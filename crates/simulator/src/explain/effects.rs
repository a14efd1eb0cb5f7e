//! The effects of events on logs, disks, messages and votes, without any words.
//!
//! The search for a hint plays thousands of turns. It needs the narrator's memory, but not its sentences.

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
    /// Its log is on disk up to this index. The same sync can have saved its vote for this candidate.
    Saved(LogIndex, Option<NodeId>),
    /// A message to it has arrived, or has had this delivery problem.
    Message(MessageId, Option<DeliveryProblem>),
    /// It stops, possibly while it saves its vote for this candidate.
    Stopped(Stop, Option<NodeId>),
    /// It confirms this entry to its client, after these followers have. `None` if it no longer leads.
    Confirmed(LogIndex, Entry, Option<Vec<NodeId>>),
    /// Its election has begun, has a new ballot, or is won.
    Election(ElectionAttempt),
    /// It stops to lead, because it has heard from this server of this term.
    SteppedDown(NodeId, Term),
}

/// Finds the effects of the records of a run.
#[derive(Clone, Debug, Default)]
pub struct ServerEffectExtractor {
    memory: NarratorMemory,
}

impl ServerEffectExtractor {
    /// Begins with a running cluster.
    pub fn of(cluster: &ClusterView) -> Self {
        Self {
            memory: NarratorMemory::of(cluster),
        }
    }

    /// True if a server has stopped.
    pub fn is_down(&self, id: NodeId) -> bool {
        self.memory.node(id).is_down
    }

    /// Returns the other server for which this one has voted, if that is not on its disk at this time.
    pub fn unsaved_vote(&self, id: NodeId, now: VirtualTime) -> Option<NodeId> {
        let node = self.memory.node(id);
        node.vote
            .filter(|vote| *vote != id && node.vote_saved_at > Some(now))
    }

    /// Returns the effect of a record, with its server. Must be called for every record in order.
    pub fn note(&mut self, record: &Record) -> Option<(NodeId, ServerEffect)> {
        let (effect, attempt) = (self.effect_of(record), self.attempt_of(&record.what));
        self.memory.note(record);

        let Some((candidate, term)) = attempt else {
            return effect;
        };
        let election = self
            .memory
            .elections
            .latest(candidate)
            .filter(|own| own.term == term)?;
        Some((candidate, ServerEffect::Election(election.clone())))
    }

    /// Returns the candidate and the term of the election that an event changes.
    fn attempt_of(&self, what: &TraceEvent) -> Option<(NodeId, Term)> {
        let request = match what {
            TraceEvent::Node { node, event } => match event {
                Event::ElectionStarted { term, .. } => return Some((*node, *term)),
                Event::BecameLeader { tally, .. } => return Some((*node, tally.term)),
                _ => VoterDecision::of(event).and(self.memory.node(*node).received.as_ref())?,
            },
            TraceEvent::Lost { envelope, .. } => envelope,
            _ => return None,
        };
        matches!(request.message, Message::RequestVote(_)).then_some((request.from, request.term))
    }

    fn effect_of(&self, record: &Record) -> Option<(NodeId, ServerEffect)> {
        let memory = &self.memory;
        Some(match record.what {
            TraceEvent::Node { node, ref event } => (node, self.of_event(node, event, record.at)?),
            TraceEvent::Delivered {
                message,
                ref envelope,
            } => (envelope.to, ServerEffect::Message(message, None)),
            TraceEvent::Lost { message, .. } => {
                let (envelope, incident) = DeliveryIncident::of(record, &memory.faults)?;
                (
                    envelope.to,
                    ServerEffect::Message(message, Some(incident.problem)),
                )
            }
            TraceEvent::Stopped { node, ref how } => (
                node,
                ServerEffect::Stopped(how.clone(), self.unsaved_vote(node, record.at)),
            ),
            TraceEvent::Answered {
                node,
                answer: ClientAnswer::Done { index, .. },
                ..
            } => {
                let followers = memory
                    .node(node)
                    .holders_of(node, index)
                    .into_iter()
                    .filter(|id| *id != node);
                (
                    node,
                    ServerEffect::Confirmed(
                        index,
                        memory.entry(node, index)?.clone(),
                        (memory.node(node).role() == RoleName::Leader).then(|| followers.collect()),
                    ),
                )
            }
            _ => return None,
        })
    }

    fn of_event(&self, own: NodeId, event: &Event, now: VirtualTime) -> Option<ServerEffect> {
        let node = self.memory.node(own);
        let carried = || Some(&node.request()?.1.entries);
        Some(match *event {
            Event::Proposed {
                index,
                proposal: Some(_),
            } => ServerEffect::Written(index),
            Event::Stored { leader, first, .. } => {
                ServerEffect::Stored(leader, carried()?.starting_at(first))
            }
            Event::Truncated {
                leader,
                from,
                through,
                ..
            } => ServerEffect::Deleted {
                leader,
                entries: self
                    .memory
                    .entries(own, from, through)
                    .map(|(index, entry)| (index, entry.clone()))
                    .collect(),
                replacement: carried()?.entry(from).map(|entry| (from, entry.clone())),
            },
            Event::SnapshotInstalled { leader, .. } => ServerEffect::Installed(leader),
            Event::Flushed { through, .. } if node.vote_saved_at == Some(now) => {
                ServerEffect::Saved(through, node.vote)
            }
            Event::Flushed { through, .. } => ServerEffect::Saved(through, None),
            Event::AdoptedTerm {
                role: RoleName::Leader,
                from,
                ..
            } => ServerEffect::SteppedDown(from, node.received.as_ref()?.term),
            _ => return None,
        })
    }
}
