//! Derives the events of a program from its reported states, so that the Story can tell them.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::durable::Write;
use raft_consensus::types::{
    AppendEntries, ElectionOrigin, Envelope, LogIndex, Message, NodeId, Payload, ProposalId, RequestVote,
    RequestVoteResponse,
};
use raft_consensus::{Event, Log, RoleName, Tally, Verdict, VoteRefusal};

use super::{ProgramAnswer, ProgramServerState, Rpc, snapshots};
use crate::check::Ballot;

/// The reported state before an event.
pub(super) struct StateBeforeEvent {
    pub(super) role: RoleName,
    pub(super) ballot: Ballot,
    pub(super) log: Log,
    pub(super) commit: LogIndex,
    pub(super) leader: Option<NodeId>,
    pub(super) progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
}

/// Returns the protocol's name of a role.
pub(super) fn role_name(role: RoleName) -> &'static str {
    match role {
        RoleName::Follower => "follower",
        RoleName::PreCandidate | RoleName::Candidate => "candidate",
        RoleName::Leader => "leader",
    }
}

/// Returns the events that explain the difference between two reported states. `received` or `proposal`
/// caused the step.
pub(super) fn derive_events(
    before: &StateBeforeEvent,
    after: &ProgramServerState,
    received: Option<&Envelope>,
    proposal: Option<ProposalId>,
    answer: &ProgramAnswer,
    change: Option<&Write>,
) -> Vec<Event> {
    let mut events = Vec::new();
    if let Some(envelope) = received
        && after.ballot.term > before.ballot.term
        && envelope.term == after.ballot.term
    {
        events.push(Event::AdoptedTerm {
            before: before.ballot.term,
            role: before.role,
            from: envelope.from,
            kind: envelope.message.kind(),
        });
    }

    let is_new_election = after.ballot.term > before.ballot.term && after.role != RoleName::Follower;
    if is_new_election {
        events.push(Event::ElectionStarted {
            term: after.ballot.term,
            origin: ElectionOrigin::Timeout,
            last: before.log.last_position(),
            asked: after.peers().collect::<BTreeSet<_>>(),
        });
    }

    if let Some(envelope) = received {
        let is_campaigning_in_term =
            before.role == RoleName::Candidate && envelope.term == before.ballot.term;
        match &envelope.message {
            Message::RequestVote(request) => {
                events.extend(derive_vote_event(before, after, envelope, *request, answer));
            }
            Message::RequestVoteResponse(response) if is_campaigning_in_term => {
                let verdict = match response {
                    RequestVoteResponse::Granted => Verdict::Granted,
                    RequestVoteResponse::Refused => Verdict::Refused,
                };
                events.push(Event::VoteCounted {
                    from: envelope.from,
                    verdict,
                    tally: tally(after),
                });
            }
            Message::AppendEntries(request) => {
                push_follower_events(&mut events, before, after, envelope, request, answer);
            }
            _ => {}
        }
    }

    events.extend(snapshots::derive_snapshot_event(before, after, received, answer));
    if after.role == RoleName::Leader && before.role != RoleName::Leader {
        events.push(Event::BecameLeader {
            tally: tally(after),
            last: before.log.last_position(),
        });
    }
    if after.role == RoleName::Leader {
        push_leader_events(&mut events, before, after, proposal, change);
    }
    events
}

fn tally(state: &ProgramServerState) -> Tally {
    Tally {
        term: state.ballot.term,
        granted: state.granted.clone(),
        refused: state.refused.clone(),
        configuration: state.configuration().clone(),
    }
}

/// Returns how the program answered a vote request, if it did.
fn derive_vote_event(
    before: &StateBeforeEvent,
    after: &ProgramServerState,
    envelope: &Envelope,
    request: RequestVote,
    answer: &ProgramAnswer,
) -> Option<Event> {
    let candidate = envelope.from;
    let is_granted = answer.send.iter().find_map(|message| match message.rpc {
        Rpc::RequestVoteResponse { vote_granted, .. } if message.to == candidate => Some(vote_granted),
        _ => None,
    })?;

    let theirs = request.last;
    let own = before.log.last_position();
    if is_granted {
        return Some(Event::VoteGranted {
            candidate,
            theirs,
            own,
        });
    }

    // A program does not say why it refuses, so the reason is inferred from its state.
    let reason = if envelope.term < after.ballot.term {
        VoteRefusal::StaleTerm {
            theirs: envelope.term,
            own: after.ballot.term,
        }
    } else if envelope.term > after.ballot.term {
        // The program ignores the newer term, because it still has a leader (§6).
        return None;
    } else if let Some(vote) = after.ballot.vote
        && vote != candidate
    {
        VoteRefusal::AlreadyVoted { vote }
    } else if theirs < own {
        VoteRefusal::LogBehind { theirs, own }
    } else {
        // Nothing in its state explains the refusal.
        return None;
    };
    Some(Event::VoteRefused { candidate, reason })
}

/// Adds what a follower did with the leader's entries.
fn push_follower_events(
    events: &mut Vec<Event>,
    before: &StateBeforeEvent,
    after: &ProgramServerState,
    envelope: &Envelope,
    request: &AppendEntries,
    answer: &ProgramAnswer,
) {
    let leader = envelope.from;
    if envelope.term < after.ballot.term || after.role == RoleName::Leader {
        return;
    }
    if before.leader != Some(leader) || before.ballot.term != after.ballot.term {
        events.push(Event::RecognisedLeader {
            leader,
            role: before.role,
        });
    }

    let is_refused = answer.send.iter().any(|message| {
        matches!(message.rpc, Rpc::AppendEntriesResponse { success: false, .. }) && message.to == leader
    });
    if is_refused {
        let previous = request.previous;
        events.push(Event::CheckFailed {
            leader,
            previous,
            own: before.log.term_at(previous.index),
            hint: before
                .log
                .last_not_after(previous.index.previous(), previous.term),
        });
    }

    push_log_change_events(events, &before.log, &after.log, leader, request);
    if after.commit > before.commit {
        events.push(Event::CommitLearned {
            leader,
            through: after.commit,
            leaders: request.commit,
        });
    }
}

/// Adds which entries a follower deleted and stored when it handled the leader's `request`.
fn push_log_change_events(
    events: &mut Vec<Event>,
    old_log: &Log,
    new_log: &Log,
    leader: NodeId,
    request: &AppendEntries,
) {
    // Find the first index of the request at which the old and the new log differ.
    let old_last = old_log.last_index();
    let new_last = new_log.last_index();
    let last_in_both = old_last.min(new_last);
    let mut first_changed = request.entries.first_index();
    while first_changed <= last_in_both && old_log.entry(first_changed) == new_log.entry(first_changed) {
        first_changed = first_changed.next();
    }

    let has_stored_entries = first_changed <= new_last;
    let is_shorter = new_last < old_last;
    let has_lost_entries = first_changed <= old_last && (is_shorter || has_stored_entries);
    if has_lost_entries {
        let old_term = old_log.term_at(first_changed).unwrap_or_default();
        if let Some(leader_entry) = request.entries.entry(first_changed)
            && leader_entry.term != old_term
        {
            events.push(Event::Truncated {
                leader,
                from: first_changed,
                through: old_last,
                own: old_term,
                theirs: leader_entry.term,
            });
        }
    }
    if has_stored_entries {
        events.push(Event::Stored {
            leader,
            first: first_changed,
            last: new_last,
        });
    }
}

/// Adds what a leader did: new entries, the progress of its followers, and a new commit index.
fn push_leader_events(
    events: &mut Vec<Event>,
    before: &StateBeforeEvent,
    after: &ProgramServerState,
    proposal: Option<ProposalId>,
    change: Option<&Write>,
) {
    for (index, entry) in change.iter().flat_map(|change| change.append.iter()) {
        // `Proposed` without an ID means a no-op. So a command whose proposer is unknown, as in a recording,
        // gets a placeholder.
        let placeholder_id = (entry.payload != Payload::Noop).then(|| ProposalId::new(0));
        let proposal = proposal.or(placeholder_id);
        events.push(Event::Proposed { index, proposal });
    }

    for (&follower, &(next, matched)) in &after.progress {
        let (next_before, matched_before) = before.progress.get(&follower).copied().unwrap_or_default();
        if matched > matched_before {
            events.push(Event::MatchAdvanced { follower, matched });
        } else if next < next_before {
            events.push(Event::Backed {
                follower,
                rejected: next_before.previous(),
                next,
            });
        }
    }

    if after.commit > before.commit {
        // A program does not have to report matchIndex, so the acknowledgements that it received count, too.
        // The leader itself has one more copy.
        let has_entry = |id: &NodeId| {
            let reported = after.progress.get(id).map(|(_, matched)| *matched);
            reported.max(after.facts.matched.get(id).copied()) >= Some(after.commit)
        };
        events.push(Event::CommittedByCounting {
            through: after.commit,
            copies: 1 + after.configuration().peers_of(after.id).filter(has_entry).count(),
            voters: after.configuration().voters.len(),
            outgoing: None,
        });
    }
}
