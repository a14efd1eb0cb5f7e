//! The decisions of Figure 2, with the entries that they rest on.
//!
//! Each comes from an event of the algorithm. So it is what the server did, also if a rule is off.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use raft_consensus::types::{Envelope, LogIndex, LogPosition, Message, MessageKind, NodeId, Term};
use raft_consensus::{Event, IgnoreReason, IgnoredInput, Rule, VoteRefusal};

use super::memory::NarratorMemory;
use crate::playground::TraceEvent;

/// A decision of the server of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerDecision {
    /// A follower has made the consistency check (§5.3).
    Check(ConsistencyCheck, ConsistencyCheckResult),
    /// A server has refused a request of an earlier term (§5.1).
    StaleTerm {
        /// The sender of the request.
        sender: NodeId,
        /// The term of the request.
        theirs: Term,
    },
    /// A leader has lowered `nextIndex` after a refusal.
    Retry {
        /// The server that has refused.
        follower: NodeId,
        /// The new `nextIndex`.
        next: LogIndex,
        /// The follower's last entry that can match, if the leader has skipped entries because of it.
        hint: Option<LogPosition>,
    },
    /// A voter has compared two last entries (§5.4.1).
    Vote {
        /// The server that asks for the vote.
        candidate: NodeId,
        /// The last entry of the candidate.
        theirs: LogPosition,
        /// The last entry of the voter.
        own: LogPosition,
        /// True if the candidate gets the vote.
        is_granted: bool,
    },
    /// A voter has refused, because its vote in this term is given (§5.2).
    VoteGiven {
        /// The server that asks for the vote.
        candidate: NodeId,
        /// The server that has it.
        vote: NodeId,
    },
    /// A leader has counted a majority of copies (§5.4.2).
    Count {
        /// The highest entry that a majority has.
        entry: LogPosition,
        /// The leader's term.
        term: Term,
        /// The servers whose copies the leader knows of.
        holders: BTreeSet<NodeId>,
        /// True if the leader commits the entry.
        is_committed: bool,
    },
}

/// The two entries that the consistency check compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConsistencyCheck {
    /// The sender of the request.
    pub leader: NodeId,
    /// The request's `prevLogIndex` and `prevLogTerm`.
    pub previous: LogPosition,
    /// The term of the follower's entry at that index. `None` if it has none.
    pub own: Option<Term>,
}

/// The result of a consistency check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConsistencyCheckResult {
    /// The follower refuses the request.
    Refused,
    /// It deletes these entries. The first one has this term.
    Deleted(RangeInclusive<LogIndex>, Term),
    /// It appends these entries.
    Appended(RangeInclusive<LogIndex>),
    /// It has appended these entries before, and they are on its disk now.
    Saved(RangeInclusive<LogIndex>),
    /// The request is late. The follower has its entries already, and keeps these after them.
    Kept(RangeInclusive<LogIndex>),
}

/// Returns the decision in a record. Like the texts, it reads the memory before that has noted the record.
pub(super) fn of(memory: &NarratorMemory, what: &TraceEvent) -> Option<ServerDecision> {
    let (id, event) = match what {
        TraceEvent::Node { node, event } => (node, event),
        TraceEvent::Delivered { envelope, .. } => return of_late_request(memory, envelope),
        _ => return None,
    };
    let node = memory.node(*id);

    let count = |entry: LogPosition, is_committed| {
        let mut holders = node.holders_of(*id, entry.index);
        holders.extend((!memory.keeps(Rule::LeaderCountsFlushedOnly)).then_some(*id));
        ServerDecision::Count {
            entry,
            term: node.term,
            holders,
            is_committed,
        }
    };

    Some(match *event {
        Event::CheckFailed {
            leader,
            previous,
            own,
            ..
        } => ServerDecision::Check(
            ConsistencyCheck {
                leader,
                previous,
                own,
            },
            ConsistencyCheckResult::Refused,
        ),
        Event::Truncated {
            from, through, own, ..
        } => ServerDecision::Check(
            node.passed_check()?,
            ConsistencyCheckResult::Deleted(from..=through, own),
        ),
        Event::Stored { first, last, .. } => ServerDecision::Check(
            node.passed_check()?,
            ConsistencyCheckResult::Appended(first..=last),
        ),
        Event::Flushed { through, .. } => ServerDecision::Check(
            node.untold_check?,
            ConsistencyCheckResult::Saved(node.durable.next()..=through),
        ),
        Event::Backed {
            follower,
            rejected,
            next,
        } => ServerDecision::Retry {
            follower,
            next,
            hint: node.hint().filter(|_| next < rejected),
        },

        Event::VoteGranted {
            candidate,
            theirs,
            own,
        }
        | Event::VoteRefused {
            candidate,
            reason: VoteRefusal::LogBehind { theirs, own },
        } => ServerDecision::Vote {
            candidate,
            theirs,
            own,
            is_granted: matches!(event, Event::VoteGranted { .. }),
        },
        Event::VoteRefused {
            candidate,
            reason: VoteRefusal::AlreadyVoted { vote },
        } => ServerDecision::VoteGiven { candidate, vote },

        Event::VoteRefused {
            candidate: sender,
            reason: VoteRefusal::StaleTerm { theirs, .. },
        }
        | Event::Ignored {
            from: Some(sender),
            what: IgnoredInput::Message(MessageKind::Append | MessageKind::Heartbeat),
            reason: IgnoreReason::StaleTerm { theirs, .. },
        } => ServerDecision::StaleTerm { sender, theirs },

        // The log of another implementation does not say which servers have an entry.
        Event::CommittedByCounting { through, copies, .. } if copies > 0 && !memory.are_disks_unknown => {
            let term = memory.entry(*id, through).map_or(node.term, |entry| entry.term);
            count(LogPosition::new(through, term), true)
        }
        Event::CommitWithheld { position } => count(position, false),
        _ => return None,
    })
}

/// Returns the decision about a request that ends before the follower's log. It changes nothing, so the
/// algorithm has no event for it.
pub(super) fn of_late_request(memory: &NarratorMemory, envelope: &Envelope) -> Option<ServerDecision> {
    let Message::AppendEntries(request) = &envelope.message else {
        return None;
    };
    let (node, last) = (memory.node(envelope.to), request.entries.last_position()?);
    let own = |index| memory.entry(envelope.to, index).map(|entry| entry.term);

    let is_late =
        envelope.term == node.term && own(last.index) == Some(last.term) && last.index < node.last_index();
    let check = ConsistencyCheck {
        leader: envelope.from,
        previous: request.previous,
        own: Some(request.previous.term),
    };
    (is_late && memory.keeps(Rule::TruncateOnlyOnConflict) && !memory.are_disks_unknown).then(|| {
        ServerDecision::Check(
            check,
            ConsistencyCheckResult::Kept(last.index.next()..=node.last_index()),
        )
    })
}
