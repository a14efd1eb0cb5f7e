//! The messages that were lost, held or late. A fault counts as a reason only if it has hit one.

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
    /// The line of the fault or command that has caused the problem.
    pub(crate) origin: Option<StoryLineId>,
    pub(crate) time: VirtualTime,
    /// The travel time of a late message. Zero for other problems.
    pub(crate) delay: Duration,
}

impl DeliveryIncident {
    /// Returns the message and its incident, if a record shows that a message is late, held or
    /// lost.
    pub(crate) fn from_record<'r>(record: &'r Record, faults: &FaultHistory) -> Option<(&'r Envelope, Self)> {
        let record_line = Some(StoryLineId(record.ordinal));
        let new_incident = |problem, origin| Self {
            problem,
            origin,
            time: record.at,
            delay: Duration::ZERO,
        };

        match &record.what {
            TraceEvent::Sent {
                envelope,
                due: Some(due),
                ..
            } if due.since(record.at) > SLOW_MESSAGE => {
                let origin = faults.origin_of_slow_message(envelope.from, envelope.to);
                let incident = Self {
                    delay: due.since(record.at),
                    ..new_incident(DeliveryProblem::Late, origin)
                };
                Some((envelope, incident))
            }
            TraceEvent::Handled {
                envelope,
                how: Handling::Held,
                ..
            } => Some((envelope, new_incident(DeliveryProblem::Held, record_line))),
            TraceEvent::Lost {
                envelope,
                reason: Loss::ByHand,
                ..
            } => Some((envelope, new_incident(DeliveryProblem::Dropped, record_line))),
            TraceEvent::Lost { envelope, reason, .. } => {
                let Envelope { from, to, .. } = *envelope;
                let fault = faults.find_fault_behind_loss(from, to, *reason);

                // A link that loses all messages by chance counts as cut.
                let is_link_dead = fault.is_some_and(|fault| fault.kind.blocks_messages(from, to));
                let problem = match reason {
                    Loss::ReceiverDown => DeliveryProblem::Down,
                    Loss::Chance if !is_link_dead => DeliveryProblem::Lost,
                    _ => DeliveryProblem::Cut,
                };
                let origin = fault.and_then(|fault| fault.origin);
                Some((envelope, new_incident(problem, origin)))
            }
            _ => None,
        }
    }
}

/// Entries, or answers about them, that have not arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UndeliveredEntryRange {
    pub(crate) term: Term,
    pub(crate) first: LogIndex,
    pub(crate) last: LogIndex,
    /// The latest incident that has hit this range.
    pub(crate) incident: DeliveryIncident,
}

/// The latest delivery problems, by sender and receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeliveryProblemMemory {
    latest_incidents: BTreeMap<(NodeId, NodeId), DeliveryIncident>,
    pub(crate) gaps: BTreeMap<(NodeId, NodeId), UndeliveredEntryRange>,
    /// The line of the latest command that has held a message.
    pub(crate) hold_lines: BTreeMap<(NodeId, NodeId), StoryLineId>,
    /// The latest forwarded requests, each with the incident of the request or of its answer.
    /// `None` after an arrival.
    forwards: BTreeMap<ProposalId, Option<DeliveryIncident>>,
}

impl DeliveryProblemMemory {
    /// Returns the line of the fault that has last hit a message between two servers, at `since` or
    /// later. If both directions were hit, the more severe problem wins.
    pub(crate) fn find_recent_link_fault_line(
        &self,
        server: NodeId,
        peer: NodeId,
        since: VirtualTime,
    ) -> Option<StoryLineId> {
        let worst_incident = [(server, peer), (peer, server)]
            .iter()
            .filter_map(|link| self.latest_incidents.get(link))
            .filter(|incident| incident.time >= since)
            .max_by_key(|incident| incident.problem)?;
        worst_incident.origin
    }

    /// Returns the incident that has kept a forwarded request or its answer from arriving.
    pub(crate) fn forward_incident(&self, id: ProposalId) -> Option<DeliveryIncident> {
        self.forwards.get(&id).copied().flatten()
    }

    /// Records the incident of a forwarded request. `None` means that it or its answer has arrived.
    pub(super) fn record_forward_outcome(&mut self, id: ProposalId, incident: Option<DeliveryIncident>) {
        // After one copy of a request has arrived, an incident of another copy doesn't matter.
        let has_arrived = matches!(self.forwards.get(&id), Some(None));
        if !has_arrived {
            self.forwards.insert(id, incident);
        }

        if self.forwards.len() > FORWARDS_KEPT {
            self.forwards.pop_first();
        }
    }

    /// Records that a message is late, held or lost.
    ///
    /// `match_index` is the last entry that the leader on this link knows its follower to have.
    pub(super) fn record_incident(
        &mut self,
        envelope: &Envelope,
        incident: DeliveryIncident,
        match_index: LogIndex,
    ) {
        let link = (envelope.from, envelope.to);
        self.latest_incidents.insert(link, incident);

        // A late message still arrives.
        if incident.problem == DeliveryProblem::Late {
            return;
        }

        match &envelope.message {
            Message::Forward(forward) => self.record_forward_outcome(forward.id, Some(incident)),
            Message::ForwardResponse(answer) => {
                if let Some(outcome) = self.forwards.get_mut(&answer.id) {
                    *outcome = Some(incident);
                }
            }
            _ => {}
        }

        if incident.problem != DeliveryProblem::Held {
            self.record_undelivered_entries(envelope, incident, match_index);
        } else if let Some(line) = incident.origin {
            self.hold_lines.insert(link, line);
        }
    }

    /// Records the entries that a lost message was about, unless they are acknowledged already.
    fn record_undelivered_entries(
        &mut self,
        envelope: &Envelope,
        incident: DeliveryIncident,
        match_index: LogIndex,
    ) {
        let Some((first, last)) = entry_range_of_message(&envelope.message) else {
            return;
        };
        if last <= match_index {
            return;
        }

        let link = (envelope.from, envelope.to);
        let mut gap = UndeliveredEntryRange {
            term: envelope.term,
            first,
            last,
            incident,
        };

        // Merge it with an earlier gap of the same term that is still open.
        if let Some(earlier_gap) = self.gaps.get(&link)
            && earlier_gap.term == gap.term
            && earlier_gap.last > match_index
        {
            gap.first = gap.first.min(earlier_gap.first);
            gap.last = gap.last.max(earlier_gap.last);
        }
        self.gaps.insert(link, gap);
    }
}

/// Returns the first and the last entry that a message carries, acknowledges or rejects.
///
/// The range of a snapshot or an answer begins at `GENESIS`. Returns `None` for a heartbeat, and
/// for a message that is not about entries.
pub(crate) fn entry_range_of_message(message: &Message) -> Option<(LogIndex, LogIndex)> {
    match message {
        Message::AppendEntries(request) if !request.entries.is_empty() => {
            Some((request.entries.first_index(), request.entries.last_index()))
        }
        Message::InstallSnapshot(chunk) if !chunk.data.is_empty() => {
            Some((LogIndex::GENESIS, chunk.last.index))
        }
        Message::AppendEntriesResponse(
            AppendEntriesResponse::Matched { through: last, .. }
            | AppendEntriesResponse::Diverged { rejected: last, .. },
        ) => Some((LogIndex::GENESIS, *last)),
        _ => None,
    }
}
