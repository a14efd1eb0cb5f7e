//! Texts for the events of the consensus algorithm.

use raft_consensus::Event;
use raft_consensus::types::NodeId;

use super::line_draft::LineDraft;
use super::{
    commit, election, forwarding, ignored, membership, protection, reads, refusals, replication, session,
    snapshots,
};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

/// Describes an event of the consensus algorithm. Returns `None` if there is nothing new to report.
///
/// Events that only concern a timestamp entry are routine, because the leader appends one every
/// second.
pub(crate) fn describe_consensus_event(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    event: &Event,
) -> Option<LineDraft> {
    let draft = draft_event_line(memory, wording, server, event)?;

    let Some(index) = draft.entry_index() else {
        return Some(draft);
    };
    let is_timestamp =
        memory.is_time_stamp_entry(server.id, index) || memory.has_just_received_time_stamp(server.id, index);
    if is_timestamp && !affects_several_entries(memory, server, event) {
        return Some(draft.demote_step_or_commit_to_routine());
    }

    Some(draft)
}

/// Returns true if the event stores, commits or flushes more than one entry.
fn affects_several_entries(memory: &NarratorMemory, server: ServerName<'_>, event: &Event) -> bool {
    // The memory still holds the server's state from before the event.
    let before = memory.node(server.id);
    match event {
        Event::Stored { first, last, .. } => first != last,
        Event::CommittedByCounting { through, .. } | Event::CommitLearned { through, .. } => {
            before.commit.next() != *through
        }
        Event::Flushed { through, .. } => before.durable.next() != *through,
        _ => false,
    }
}

/// Dispatches an event to the function that describes it.
#[expect(clippy::too_many_lines, reason = "one arm for each event, and nothing else")]
fn draft_event_line(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    event: &Event,
) -> Option<LineDraft> {
    let name = |id: &NodeId| wording.names.of(*id);

    let draft = match event {
        Event::ElectionStarted {
            term, origin, last, ..
        } => election::describe_election_start(memory, server, *term, *origin, *last),
        Event::PreVoteStarted { asked, last, voters } => {
            protection::describe_pre_vote_start(server, *asked, *last, voters)
        }
        Event::PreVoteGranted {
            candidate,
            asked,
            theirs: candidate_last,
            own: voter_last,
        } => protection::describe_pre_vote_granted(
            server,
            name(candidate),
            *asked,
            *candidate_last,
            *voter_last,
        ),
        Event::PreVoteRefused { candidate, reason } => {
            protection::describe_pre_vote_refused(server, name(candidate), *reason)
        }
        Event::PreVoteCounted { from, verdict, tally } => {
            protection::describe_pre_vote_counted(server, name(from), *verdict, tally, memory.threshold())
        }
        Event::Stayed { reason } => protection::describe_timeout_without_election(memory, server, *reason),
        Event::LostQuorum { heard } => protection::describe_quorum_lost(server, heard, memory.threshold()),
        Event::TransferStarted {
            target,
            matched,
            last,
        } => protection::describe_transfer_start(server, name(target), *matched, *last),
        Event::TransferAsked { target } => protection::describe_timeout_now_sent(server, name(target)),
        Event::TransferAborted { target } => protection::describe_transfer_aborted(server, name(target)),
        Event::TransferRefused { reason } => protection::describe_transfer_refused(memory, server, *reason),
        Event::OwnVoteCounted { tally } => {
            election::describe_self_vote_saved(server, tally, memory.threshold())
        }
        Event::VoteGranted {
            candidate,
            theirs: candidate_last,
            own: voter_last,
        } => election::describe_vote_granted(memory, server, name(candidate), *candidate_last, *voter_last),
        Event::VoteRefused { candidate, reason } => {
            election::describe_vote_refused(server, name(candidate), *reason)
        }
        Event::VoteCounted { from, verdict, tally } => {
            election::describe_vote_counted(server, name(from), *verdict, tally, memory.threshold())
        }
        Event::BecameLeader { tally, last } => election::describe_election_won(memory, server, tally, *last),
        Event::AdoptedTerm {
            before,
            role,
            from,
            kind,
        } => election::describe_higher_term_adopted(memory, server, *before, *role, name(from), *kind),
        Event::RecognisedLeader { leader, role } => {
            election::describe_leader_recognised(memory, server, name(leader), *role)
        }
        Event::Proposed { index, proposal } => {
            replication::describe_leader_append(memory, wording, server, *index, *proposal)
        }
        Event::ProposalRefused { reason, .. } => {
            refusals::describe_proposal_refused(memory, wording, server, *reason)
        }
        Event::Stored { leader, first, last } => {
            replication::describe_follower_append(memory, wording, server, name(leader), *first, *last)
        }
        Event::Truncated {
            leader,
            from,
            through,
            own: follower_term,
            theirs: leader_term,
        } => {
            let deleted_range = (*from, *through);
            let terms = (*follower_term, *leader_term);
            replication::describe_log_truncation(memory, wording, server, name(leader), deleted_range, terms)
        }
        Event::CheckFailed {
            leader,
            previous,
            own: follower_term,
            hint,
        } => replication::describe_failed_consistency_check(
            server,
            name(leader),
            *previous,
            *follower_term,
            *hint,
        ),
        Event::MatchAdvanced { follower, matched } => {
            replication::describe_match_index_advanced(memory, server, name(follower), *matched)
        }
        Event::Backed {
            follower,
            rejected,
            next,
        } => replication::describe_next_index_decreased(server, name(follower), *rejected, *next),
        Event::DataLost {
            follower,
            acknowledged,
            rejected,
        } => {
            replication::describe_follower_data_loss(memory, server, name(follower), *acknowledged, *rejected)
        }
        Event::CommittedByCounting {
            through,
            copies,
            voters,
            outgoing,
        } => commit::describe_leader_commit(memory, wording, server, *through, (*copies, *voters), *outgoing),
        Event::ConfigurationAppended {
            index,
            before,
            after,
            cause,
        } => membership::describe_configuration_appended(
            wording,
            server,
            *index,
            before,
            after,
            *cause,
            memory.threshold(),
        ),
        Event::PassedOn { leader, request, .. } => {
            forwarding::describe_forwarded_request(wording, server, name(leader), request)
        }
        Event::AnswerCame { leader, outcome, .. } => {
            forwarding::describe_forwarded_request_outcome(server, name(leader), *outcome)
        }
        Event::AnswerLost { leader, .. } => {
            forwarding::describe_forwarded_request_timeout(server, name(leader))
        }
        Event::WaitsEnded {
            requests,
            commit,
            is_removed,
        } => forwarding::describe_abandoned_requests(server, *requests, *commit, *is_removed),
        Event::Stamped { index, time } => session::describe_timestamp_appended(server, *index, *time),
        Event::ReadAppended { index } => reads::describe_read_entry_appended(server, *index),
        Event::ReadWaits { index, .. } => reads::describe_waiting_read(memory, server, *index),
        Event::RoundConfirmed { by, .. } => reads::describe_leadership_confirmed(server, by),
        Event::ReadConfirmed { index } => reads::describe_read_index_confirmed(server, *index),
        Event::ReadByLease { index, left_nanos } => reads::describe_lease_read(server, *index, *left_nanos),
        Event::NoLease => reads::describe_missing_lease(server),
        Event::ReadRefused { reason } => reads::describe_read_refused(server, *reason),
        Event::WaitingReadsRefused { count } => reads::describe_waiting_reads_refused(server, *count),
        Event::ChangeRefused { reason } => membership::describe_change_refused(server, *reason),
        Event::ConfigurationChanged { before, after } => {
            membership::describe_configuration_changed(server, before, after, memory.threshold())
        }
        Event::RemovedItself { index } => membership::describe_step_down_as_non_voter(server, *index),
        Event::CaughtUp {
            learner,
            round,
            took_nanos,
            verdict,
        } => {
            let draft =
                membership::describe_catch_up_round(server, name(learner), *round, *took_nanos, *verdict);
            // Without automatic promotion, the duration of later rounds has no effect.
            let is_routine = *round > 1 && !memory.is_auto_promote_on();
            if is_routine {
                draft.demote_step_or_commit_to_routine()
            } else {
                draft
            }
        }
        Event::SnapshotTaken { last, bytes, dropped } => {
            snapshots::describe_snapshot_taken(server, *last, *bytes, *dropped)
        }
        Event::SnapshotOutdated { index } => snapshots::describe_outdated_snapshot(server, *index),
        Event::SnapshotNeeded {
            follower,
            next,
            base,
            last,
            bytes,
        } => snapshots::describe_snapshot_needed(server, name(follower), *next, *base, *last, *bytes),
        Event::SnapshotProgressed {
            follower,
            bytes,
            total,
            ..
        } => snapshots::describe_chunk_acknowledged(server, name(follower), *bytes, *total),
        Event::SnapshotResumed {
            follower,
            bytes,
            total,
            ..
        } => snapshots::describe_snapshot_transfer_resumed(server, name(follower), *bytes, *total),
        Event::PieceReceived {
            leader,
            last,
            bytes,
            total,
        } => snapshots::describe_chunk_received(server, name(leader), *last, *bytes, *total),
        Event::SnapshotInstalled {
            leader,
            last,
            bytes,
            kept,
            discarded,
        } => snapshots::describe_snapshot_installed(server, name(leader), *last, *bytes, *kept, *discarded),
        Event::SnapshotNotNeeded { leader, last, commit } => {
            snapshots::describe_snapshot_not_needed(server, name(leader), *last, *commit)
        }
        Event::CommitWithheld { position } => {
            return commit::describe_withheld_commit(memory, wording, server, *position);
        }
        Event::CommitLearned {
            leader,
            through,
            leaders: leader_commit,
        } => {
            commit::describe_follower_commit(memory, wording, server, name(leader), *through, *leader_commit)
        }
        Event::Flushed { through, .. } => {
            return replication::describe_flush(memory, wording, server, *through);
        }
        Event::Ignored { from, what, reason } => {
            let received = memory.node(server.id).last_received.as_ref();
            ignored::describe_ignored_input(server, from.as_ref().map(name), *what, received, *reason)
        }
    };

    Some(draft)
}
