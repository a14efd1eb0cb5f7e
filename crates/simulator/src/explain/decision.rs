//! The decisions of Figure 2, with the entries that they rest on.
//!
//! Each decision comes from an event of the algorithm. So it is what the server really did, even if
//! a rule is off.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use raft_consensus::types::{Envelope, LogIndex, LogPosition, Message, MessageKind, NodeId, Term};
use raft_consensus::{Event, IgnoreReason, IgnoredInput, Rule, VoteRefusal};

use super::memory::NarratorMemory;
use crate::playground::TraceEvent;

/// A decision of the server that a line is about.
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
        /// The follower's last entry that can match, if the leader has skipped entries because of
        /// it.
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
    /// A voter has refused, because it has already voted in this term (§5.2).
    VoteGiven {
        /// The server that asks for the vote.
        candidate: NodeId,
        /// The server that has the vote.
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

/// Returns the decision that a trace event shows, or `None` if it shows none.
///
/// `memory` must not have been updated with this event yet.
pub(super) fn extract_decision(memory: &NarratorMemory, trace_event: &TraceEvent) -> Option<ServerDecision> {
    match trace_event {
        TraceEvent::Node { node, event } => extract_replication_decision(memory, *node, event)
            .or_else(|| extract_vote_or_term_decision(event)),
        TraceEvent::Delivered { envelope, .. } => extract_late_append_decision(memory, envelope),
        _ => None,
    }
}

/// Returns a follower's consistency check, or a leader's retry or count of copies.
fn extract_replication_decision(
    memory: &NarratorMemory,
    server: NodeId,
    event: &Event,
) -> Option<ServerDecision> {
    let node = memory.node(server);

    let decision = match *event {
        Event::CheckFailed {
            leader,
            previous,
            own: follower_term,
            ..
        } => {
            let check = ConsistencyCheck {
                leader,
                previous,
                own: follower_term,
            };
            ServerDecision::Check(check, ConsistencyCheckResult::Refused)
        }
        Event::Truncated {
            from,
            through,
            own: deleted_term,
            ..
        } => {
            let result = ConsistencyCheckResult::Deleted(from..=through, deleted_term);
            ServerDecision::Check(node.reconstruct_passed_check()?, result)
        }
        Event::Stored { first, last, .. } => {
            let result = ConsistencyCheckResult::Appended(first..=last);
            ServerDecision::Check(node.reconstruct_passed_check()?, result)
        }
        Event::Flushed { through, .. } => {
            let check = node.unreported_check?;
            ServerDecision::Check(
                check,
                ConsistencyCheckResult::Saved(node.durable.next()..=through),
            )
        }
        Event::Backed {
            follower,
            rejected,
            next,
        } => {
            let has_skipped_entries = next < rejected;
            let hint = if has_skipped_entries {
                node.received_conflict_hint()
            } else {
                None
            };
            ServerDecision::Retry { follower, next, hint }
        }

        // The log of another implementation does not say which servers have an entry.
        Event::CommittedByCounting { through, copies, .. } if copies > 0 && !memory.are_disks_unknown => {
            let entry_term = memory
                .entry(server, through)
                .map_or(node.term, |entry| entry.term);
            ServerDecision::Count {
                entry: LogPosition::new(through, entry_term),
                term: node.term,
                holders: find_counted_holders(memory, server, through),
                is_committed: true,
            }
        }
        Event::CommitWithheld { position } => ServerDecision::Count {
            entry: position,
            term: node.term,
            holders: find_counted_holders(memory, server, position.index),
            is_committed: false,
        },
        _ => return None,
    };
    Some(decision)
}

/// Returns the servers whose copies of an entry a leader counts.
fn find_counted_holders(memory: &NarratorMemory, leader: NodeId, index: LogIndex) -> BTreeSet<NodeId> {
    let mut holders = memory.node(leader).find_acknowledged_holders(leader, index);

    // Without this rule, the leader counts its copy even before that is on disk.
    if !memory.keeps_rule(Rule::LeaderCountsFlushedOnly) {
        holders.insert(leader);
    }
    holders
}

/// Returns a voter's decision, or the refusal of a request from an earlier term.
fn extract_vote_or_term_decision(event: &Event) -> Option<ServerDecision> {
    match *event {
        Event::VoteGranted {
            candidate,
            theirs: candidate_last,
            own: voter_last,
        }
        | Event::VoteRefused {
            candidate,
            reason:
                VoteRefusal::LogBehind {
                    theirs: candidate_last,
                    own: voter_last,
                },
        } => Some(ServerDecision::Vote {
            candidate,
            theirs: candidate_last,
            own: voter_last,
            is_granted: matches!(event, Event::VoteGranted { .. }),
        }),

        Event::VoteRefused {
            candidate,
            reason: VoteRefusal::AlreadyVoted { vote },
        } => Some(ServerDecision::VoteGiven { candidate, vote }),

        Event::VoteRefused {
            candidate: sender,
            reason: VoteRefusal::StaleTerm { theirs, .. },
        }
        | Event::Ignored {
            from: Some(sender),
            what: IgnoredInput::Message(MessageKind::Append | MessageKind::Heartbeat),
            reason: IgnoreReason::StaleTerm { theirs, .. },
        } => Some(ServerDecision::StaleTerm { sender, theirs }),

        _ => None,
    }
}

/// Returns the decision about an AppendEntries that ends before the end of the follower's log.
///
/// Such a request changes nothing, so the algorithm has no event for it.
pub(super) fn extract_late_append_decision(
    memory: &NarratorMemory,
    envelope: &Envelope,
) -> Option<ServerDecision> {
    let Message::AppendEntries(request) = &envelope.message else {
        return None;
    };
    let request_last = request.entries.last_position()?;
    let follower = memory.node(envelope.to);

    let stored_entry = memory.entry(envelope.to, request_last.index);
    let has_entries_already = stored_entry.is_some_and(|entry| entry.term == request_last.term);
    let has_later_entries = request_last.index < follower.last_index();
    let is_late = envelope.term == follower.term && has_entries_already && has_later_entries;
    if !is_late || !memory.keeps_rule(Rule::TruncateOnlyOnConflict) || memory.are_disks_unknown {
        return None;
    }

    let check = ConsistencyCheck {
        leader: envelope.from,
        previous: request.previous,
        own: Some(request.previous.term),
    };
    let later_entries = request_last.index.next()..=follower.last_index();
    Some(ServerDecision::Check(
        check,
        ConsistencyCheckResult::Kept(later_entries),
    ))
}
