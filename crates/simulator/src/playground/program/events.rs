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
        match &envelope.message {
            Message::RequestVote(request) => {
                events.extend(vote_event(before, after, envelope, *request, answer));
            }
            Message::RequestVoteResponse(response)
                if before.role == RoleName::Candidate && envelope.term == before.ballot.term =>
            {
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

    events.extend(snapshots::snapshot_event(before, after, received, answer));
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
fn vote_event(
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
    let reason = match after.ballot.vote {
        _ if envelope.term < after.ballot.term => VoteRefusal::StaleTerm {
            theirs: envelope.term,
            own: after.ballot.term,
        },
        // The program ignores the newer term, because it still has a leader (§6).
        _ if envelope.term > after.ballot.term => return None,
        Some(vote) if vote != candidate => VoteRefusal::AlreadyVoted { vote },
        _ if theirs < own => VoteRefusal::LogBehind { theirs, own },
        _ => return None,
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

    // Find the first index of the request at which the old and the new log differ.
    let old_last = before.log.last_index();
    let new_last = after.log.last_index();
    let is_same = |index: LogIndex| before.log.entry(index) == after.log.entry(index);
    let mut first_changed = request.entries.first_index();
    while first_changed <= new_last && first_changed <= old_last && is_same(first_changed) {
        first_changed = first_changed.next();
    }

    let has_lost_entries = first_changed <= old_last && (new_last < old_last || first_changed <= new_last);
    if has_lost_entries {
        let own = before.log.term_at(first_changed).unwrap_or_default();
        let theirs = request.entries.entry(first_changed).map(|entry| entry.term);
        if let Some(theirs) = theirs
            && theirs != own
        {
            events.push(Event::Truncated {
                leader,
                from: first_changed,
                through: old_last,
                own,
                theirs,
            });
        }
    }
    if first_changed <= new_last {
        events.push(Event::Stored {
            leader,
            first: first_changed,
            last: new_last,
        });
    }
    if after.commit > before.commit {
        events.push(Event::CommitLearned {
            leader,
            through: after.commit,
            leaders: request.commit,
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
        // Without a proposal, the event means a no-op. A log does not say who proposed a command.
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
        // A program does not have to report matchIndex.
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
