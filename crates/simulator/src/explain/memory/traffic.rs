//! The messages that were lost, held or late. A fault is a reason only through one of these.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LogIndex, Message, NodeId, ProposalId, Term, VirtualTime,
};

use crate::explain::cause::LineId;
use crate::explain::faults::{Faults, SLOW_MESSAGE};
use crate::playground::{Handling, Loss, Record, TraceEvent};

/// Maximum number of remembered requests that were forwarded.
const FORWARDS_KEPT: usize = 64;

/// The way in which a message has failed to arrive in the usual time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mishap {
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

/// A mishap of one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Setback {
    pub(crate) mishap: Mishap,
    /// The line of the fault that has done it.
    pub(crate) origin: Option<LineId>,
    pub(crate) at: VirtualTime,
    /// The travel time of a late message.
    pub(crate) delay: Duration,
}

impl Setback {
    /// Returns the mishap that a record tells of, with its message.
    pub(crate) fn of<'r>(record: &'r Record, faults: &Faults) -> Option<(&'r Envelope, Self)> {
        let mut delay = Duration::ZERO;
        let (envelope, mishap, origin) = match &record.what {
            TraceEvent::Sent {
                envelope,
                due: Some(due),
                ..
            } if due.since(record.at) > SLOW_MESSAGE => {
                delay = due.since(record.at);
                (
                    envelope,
                    Mishap::Late,
                    faults.origin_of_delay(envelope.from, envelope.to),
                )
            }
            TraceEvent::Handled {
                envelope,
                how: Handling::Held,
                ..
            } => (envelope, Mishap::Held, Some(LineId(record.ordinal))),
            TraceEvent::Lost {
                envelope,
                reason: Loss::ByHand,
                ..
            } => (envelope, Mishap::Dropped, Some(LineId(record.ordinal))),
            TraceEvent::Lost { envelope, reason, .. } => {
                let Envelope { from, to, .. } = *envelope;
                let fault = faults.behind_loss(from, to, *reason);
                let mishap = match reason {
                    Loss::ReceiverDown => Mishap::Down,
                    Loss::Chance if fault.is_none_or(|fault| !fault.kind.blocks(from, to)) => Mishap::Lost,
                    _ => Mishap::Cut,
                };
                (envelope, mishap, fault.and_then(|fault| fault.origin))
            }
            _ => return None,
        };

        let at = record.at;
        Some((
            envelope,
            Self {
                mishap,
                origin,
                at,
                delay,
            },
        ))
    }
}

/// Entries, or answers about them, that have not arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Gap {
    pub(crate) term: Term,
    pub(crate) first: LogIndex,
    pub(crate) last: LogIndex,
    /// The latest one.
    pub(crate) setback: Setback,
}

/// The latest mishaps, by sender and receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    latest: BTreeMap<(NodeId, NodeId), Setback>,
    pub(crate) gaps: BTreeMap<(NodeId, NodeId), Gap>,
    /// The line of the latest command that has held a message.
    pub(crate) holds: BTreeMap<(NodeId, NodeId), LineId>,
    /// The latest forwarded requests, each with its or its answer's mishap. `None` after an arrival.
    pub(crate) forwards: BTreeMap<ProposalId, Option<Setback>>,
}

impl Traffic {
    /// Returns the line of the fault that has last hit a message between two servers, from a time on.
    pub(crate) fn obstacle(&self, one: NodeId, other: NodeId, since: VirtualTime) -> Option<LineId> {
        let both = [(one, other), (other, one)].map(|link| self.latest.get(&link));
        let recent = both.into_iter().flatten().filter(|own| own.at >= since);
        recent.max_by_key(|own| own.mishap)?.origin
    }

    pub(super) fn note_forward(&mut self, id: ProposalId, setback: Option<Setback>) {
        let known = self.forwards.entry(id).or_insert(setback);
        *known = known.and(setback);
        if self.forwards.len() > FORWARDS_KEPT {
            self.forwards.pop_first();
        }
    }

    /// `matched` is the last entry that the leader on this link knows its follower to have.
    pub(super) fn note(&mut self, envelope: &Envelope, setback: Setback, matched: LogIndex) {
        let (link, term) = ((envelope.from, envelope.to), envelope.term);
        self.latest.insert(link, setback);
        if setback.mishap == Mishap::Late {
            return;
        }

        match &envelope.message {
            Message::Forward(forward) => self.note_forward(forward.id, Some(setback)),
            Message::ForwardResponse(answer) => {
                self.forwards
                    .entry(answer.id)
                    .and_modify(|own| *own = Some(setback));
            }
            _ => {}
        }
        if setback.mishap == Mishap::Held {
            return self.holds.extend(setback.origin.map(|line| (link, line)));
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
                Gap {
                    term,
                    first,
                    last,
                    setback,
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
