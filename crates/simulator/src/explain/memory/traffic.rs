//! The messages that were lost, held or late. A fault is a reason only through one of these.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LogIndex, Message, NodeId, ProposalId, Term, VirtualTime,
};

use crate::explain::cause::StoryLineId;
use crate::explain::faults::{FaultHistory, SLOW_MESSAGE};
use crate::playground::{Handling, Loss, Record, TraceEvent};

/// Maximum number of remembered requests that were forwarded.
const FORWARDS_KEPT: usize = 64;

/// The way in which a message has failed to arrive in the usual time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DeliveryProblem {
    /// The network has lost it by chance.
    Lost,
    /// It is slow.
    Late,
    /// A command holds it.
    Held,
    /// A command has dropped it.
    Dropped,
    /// Its receiver was down.
    Down,
    /// Its link carried nothing.
    Cut,
}

/// A delivery problem of one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DeliveryIncident {
    pub(crate) problem: DeliveryProblem,
    /// The line of the fault that has done it.
    pub(crate) origin: Option<StoryLineId>,
    pub(crate) at: VirtualTime,
    /// The travel time of a late message.
    pub(crate) delay: Duration,
}

impl DeliveryIncident {
    /// Returns the delivery problem that a record tells of, with its message.
    pub(crate) fn of<'r>(record: &'r Record, faults: &FaultHistory) -> Option<(&'r Envelope, Self)> {
        let mut delay = Duration::ZERO;
        let (envelope, problem, origin) = match &record.what {
            TraceEvent::Sent {
                envelope,
                due: Some(due),
                ..
            } if due.since(record.at) > SLOW_MESSAGE => {
                delay = due.since(record.at);
                (
                    envelope,
                    DeliveryProblem::Late,
                    faults.origin_of_delay(envelope.from, envelope.to),
                )
            }
            TraceEvent::Handled {
                envelope,
                how: Handling::Held,
                ..
            } => (envelope, DeliveryProblem::Held, Some(StoryLineId(record.ordinal))),
            TraceEvent::Lost {
                envelope,
                reason: Loss::ByHand,
                ..
            } => (
                envelope,
                DeliveryProblem::Dropped,
                Some(StoryLineId(record.ordinal)),
            ),
            TraceEvent::Lost { envelope, reason, .. } => {
                let Envelope { from, to, .. } = *envelope;
                let fault = faults.behind_loss(from, to, *reason);
                let problem = match reason {
                    Loss::ReceiverDown => DeliveryProblem::Down,
                    Loss::Chance if fault.is_none_or(|fault| !fault.kind.blocks(from, to)) => {
                        DeliveryProblem::Lost
                    }
                    _ => DeliveryProblem::Cut,
                };
                (envelope, problem, fault.and_then(|fault| fault.origin))
            }
            _ => return None,
        };

        let at = record.at;
        Some((
            envelope,
            Self {
                problem,
                origin,
                at,
                delay,
            },
        ))
    }
}

/// Entries, or answers about them, that have not arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UndeliveredEntryRange {
    pub(crate) term: Term,
    pub(crate) first: LogIndex,
    pub(crate) last: LogIndex,
    /// The latest one.
    pub(crate) incident: DeliveryIncident,
}

/// The latest delivery problems, by sender and receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeliveryProblemMemory {
    latest: BTreeMap<(NodeId, NodeId), DeliveryIncident>,
    pub(crate) gaps: BTreeMap<(NodeId, NodeId), UndeliveredEntryRange>,
    /// The line of the latest command that has held a message.
    pub(crate) holds: BTreeMap<(NodeId, NodeId), StoryLineId>,
    /// The latest forwarded requests, each with its or its answer's delivery problem. `None` after an arrival.
    pub(crate) forwards: BTreeMap<ProposalId, Option<DeliveryIncident>>,
}

impl DeliveryProblemMemory {
    /// Returns the line of the fault that has last hit a message between two servers, from a time on.
    pub(crate) fn obstacle(&self, one: NodeId, other: NodeId, since: VirtualTime) -> Option<StoryLineId> {
        let both = [(one, other), (other, one)].map(|link| self.latest.get(&link));
        let recent = both.into_iter().flatten().filter(|own| own.at >= since);
        recent.max_by_key(|own| own.problem)?.origin
    }

    pub(super) fn note_forward(&mut self, id: ProposalId, incident: Option<DeliveryIncident>) {
        let known = self.forwards.entry(id).or_insert(incident);
        *known = known.and(incident);
        if self.forwards.len() > FORWARDS_KEPT {
            self.forwards.pop_first();
        }
    }

    /// `matched` is the last entry that the leader on this link knows its follower to have.
    pub(super) fn note(&mut self, envelope: &Envelope, incident: DeliveryIncident, matched: LogIndex) {
        let (link, term) = ((envelope.from, envelope.to), envelope.term);
        self.latest.insert(link, incident);
        if incident.problem == DeliveryProblem::Late {
            return;
        }

        match &envelope.message {
            Message::Forward(forward) => self.note_forward(forward.id, Some(incident)),
            Message::ForwardResponse(answer) => {
                self.forwards
                    .entry(answer.id)
                    .and_modify(|own| *own = Some(incident));
            }
            _ => {}
        }
        if incident.problem == DeliveryProblem::Held {
            return self.holds.extend(incident.origin.map(|line| (link, line)));
        }

        if let Some((mut first, mut last)) = concerned(&envelope.message).filter(|(_, last)| *last > matched)
        {
            if let Some(open) = self
                .gaps
                .get(&link)
                .filter(|gap| gap.term == term && gap.last > matched)
            {
                (first, last) = (first.min(open.first), last.max(open.last));
            }
            self.gaps.insert(
                link,
                UndeliveredEntryRange {
                    term,
                    first,
                    last,
                    incident,
                },
            );
        }
    }
}

/// Returns the first and the last entry that a message brings, confirms or asks for. `None` for a heartbeat.
pub(crate) fn concerned(message: &Message) -> Option<(LogIndex, LogIndex)> {
    match message {
        Message::AppendEntries(request) if !request.entries.is_empty() => {
            Some((request.entries.first_index(), request.entries.last_index()))
        }
        Message::InstallSnapshot(piece) if !piece.data.is_empty() => {
            Some((LogIndex::GENESIS, piece.last.index))
        }
        Message::AppendEntriesResponse(
            AppendEntriesResponse::Matched { through: last, .. }
            | AppendEntriesResponse::Diverged { rejected: last, .. },
        ) => Some((LogIndex::GENESIS, *last)),
        _ => None,
    }
}
