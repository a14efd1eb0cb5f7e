//! Texts for pre-votes, CheckQuorum and leadership transfers (thesis §3.10, §4.2.3, §6.2, §9.6).

use std::collections::BTreeSet;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term};
use raft_consensus::{Quiet, Rule, Tally, TransferRefusal, Verdict, VoteRefusal};

use super::line_draft::LineDraft;
use super::membership::format_required_majorities;
use super::{format_nanos, format_servers_or_count, format_voter_count};
use crate::explain::memory::NarratorMemory;
use crate::explain::phrases::choose_form;
use crate::explain::story::Mark;
use crate::playground::names::ServerName;

/// Returns e.g. the line `S2 asks for pre-votes, term 3`.
pub(crate) fn describe_pre_vote_start(
    candidate: ServerName<'_>,
    proposed_term: Term,
    last_entry: LogPosition,
    voters: &BTreeSet<NodeId>,
) -> LineDraft {
    let short = format!("{candidate} asks for pre-votes, term {proposed_term}");
    LineDraft::new_milestone(candidate, short)
        .with_long_form(format!(
            "{candidate} timed out, and asks {} if they would vote for it in term \
             {proposed_term} (pre-votes)",
            format_servers_or_count(candidate.names, voters)
        ))
        .with_timeline_mark(Mark::Election)
        .with_reason(
            "With PreVote, a server asks if it would win before it increases its term",
            "thesis §9.6",
        )
        .with_fact(format!(
            "the term of the election: {proposed_term}; its own term is still {}",
            proposed_term.previous()
        ))
        .with_fact(format!("{candidate}'s last entry: {last_entry}"))
        .with_counterfactual(
            "Without PreVote it would be a candidate now, and its term could depose a leader \
             that it can't hear.",
        )
}

/// Returns e.g. the line `S1 would vote for S2`, given the last entries of both logs.
pub(crate) fn describe_pre_vote_granted(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    proposed_term: Term,
    candidate_last: LogPosition,
    voter_last: LogPosition,
) -> LineDraft {
    LineDraft::new_step(voter, format!("{voter} would vote for {candidate}"))
        .with_long_form(format!(
            "{voter} would vote for {candidate} in term {proposed_term}"
        ))
        .with_reason_premises(&[Rule::UpToDateCheck])
        .with_reason(
            "A pre-vote follows the rules of a vote, but is not binding",
            "thesis §9.6",
        )
        .with_fact(format!("{candidate}'s last entry: {candidate_last}"))
        .with_fact(format!("{voter}'s last entry: {voter_last}"))
        .with_fact(format!("{voter} has not heard from a leader lately"))
        .with_counterfactual(
            "If it had heard from a leader recently, or had a newer log, it would have denied the pre-vote.",
        )
}

/// Returns e.g. the line `S1 denies: it hears a leader`.
pub(crate) fn describe_pre_vote_refused(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    reason: VoteRefusal,
) -> LineDraft {
    let (short, explanation) = match reason {
        VoteRefusal::StaleTerm {
            theirs: proposed_term,
            own: voter_term,
        } => (
            format!("{voter} denies a pre-vote: term {voter_term}"),
            format!(
                "{candidate} wants to start term {proposed_term}, but {voter} has already seen \
                term {voter_term} begin"
            ),
        ),
        VoteRefusal::AlreadyVoted { vote } => {
            let voted_for = voter.names.of(vote);
            (
                format!("{voter} denies: voted for {voted_for}"),
                format!("{voter} already voted for {voted_for} in that term"),
            )
        }
        VoteRefusal::Quiet(blocker) => (
            format!("{voter} denies: {}", summarize_election_blocker(blocker)),
            explain_election_blocker(voter, blocker),
        ),
        VoteRefusal::LogBehind {
            theirs: candidate_last,
            own: voter_last,
        } => (
            format!("{voter} denies {candidate}: old log"),
            format!("{candidate}'s last entry {candidate_last} is older than {voter}'s entry {voter_last}"),
        ),
    };

    LineDraft::new_step(voter, short)
        .with_long_form(format!("{voter} denies {candidate} its pre-vote: {explanation}"))
        .with_reason(
            "A pre-vote is denied for the same reasons as a vote, and also by servers that \
             hear from a leader",
            "thesis §9.6",
        )
        .with_fact(explanation)
        .with_counterfactual(format!(
            "After an election timeout without a leader, and with an up-to-date log at \
             {candidate}, it would have granted the pre-vote."
        ))
}

/// Describes a response to a pre-vote request: `S2 has pre-votes from 3 of 5`.
///
/// The line is routine unless the pre-candidate has a majority.
pub(crate) fn describe_pre_vote_counted(
    candidate: ServerName<'_>,
    voter: ServerName<'_>,
    verdict: Verdict,
    tally: &Tally,
    threshold: Threshold,
) -> LineDraft {
    let vote_count = format_voter_count(&tally.configuration, &tally.granted);
    let draft = match verdict {
        Verdict::Granted if tally.is_won(threshold) => {
            LineDraft::new_step(candidate, format!("{candidate} has pre-votes from {vote_count}"))
        }
        Verdict::Granted => LineDraft::new_routine(
            candidate,
            format!("{candidate} has {voter}'s pre-vote: {vote_count}"),
        ),
        Verdict::Refused => LineDraft::new_routine(
            candidate,
            format!("{voter} denied {candidate}: it has {vote_count}"),
        ),
    };

    draft
        .with_vote_tally(candidate.names, tally, threshold)
        .with_reason(
            "A pre-candidate starts an election once a majority would vote for it",
            "thesis §9.6",
        )
}

/// Says in a few words why a server won't vote or campaign, e.g. `it hears a leader`.
pub(crate) fn summarize_election_blocker(blocker: Quiet) -> String {
    match blocker {
        Quiet::HeardLeader { .. } => "it hears a leader".to_owned(),
        Quiet::Leads => "it leads".to_owned(),
        Quiet::NoVoter => "it is not a voter".to_owned(),
        Quiet::NoTermLeft => "there is no higher term".to_owned(),
        Quiet::Installing => "its snapshot is not on disk".to_owned(),
        Quiet::Restarted { .. } => "it has just restarted".to_owned(),
    }
}

/// Says why a server won't vote or campaign.
///
/// Returns e.g. `S2 heard from a leader 40 ms ago, and ignores candidates for 150 ms`.
pub(crate) fn explain_election_blocker(server: ServerName<'_>, blocker: Quiet) -> String {
    match blocker {
        Quiet::HeardLeader {
            ago_nanos,
            promise_nanos,
        } => format!(
            "{server} heard from a leader {} ago, and ignores candidates for {}",
            format_nanos(ago_nanos),
            format_nanos(promise_nanos)
        ),
        Quiet::Leads => format!("{server} is the leader, and has recently heard from enough voters"),
        Quiet::NoVoter => format!("{server} is not a voter in its configuration"),
        Quiet::NoTermLeft => format!("{server} is in the highest possible term"),
        Quiet::Installing => format!("{server}'s snapshot is not on its disk yet"),
        Quiet::Restarted {
            ago_nanos,
            promise_nanos,
        } => format!(
            "{server} restarted {} ago, and ignores candidates for {}",
            format_nanos(ago_nanos),
            format_nanos(promise_nanos)
        ),
    }
}

/// Returns the rule that keeps a server from voting or campaigning in this situation.
pub(crate) fn find_rule_behind_blocker(blocker: Quiet) -> Rule {
    match blocker {
        Quiet::HeardLeader { .. } | Quiet::Leads => Rule::PromiseRunOut,
        Quiet::Restarted { .. } => Rule::RestartedVoterQuiet,
        Quiet::NoVoter => Rule::LearnersDoNotCount,
        Quiet::NoTermLeft => Rule::OneVotePerTerm,
        Quiet::Installing => Rule::SnapshotCarriesConfiguration,
    }
}

/// Describes the expired election timer of a non-voter: `S6 is not a voter: no election`.
///
/// Without messages, the timer expires again and again. The repetitions are routine, unless the
/// user fired the timer.
fn describe_non_voter_timeout(memory: &NarratorMemory, server: ServerName<'_>) -> LineDraft {
    let state = memory.node(server.id);
    let is_repetition = state.has_skipped_election && !state.is_timer_forced;

    let short = format!("{server} is not a voter: no election");
    let draft = if is_repetition {
        LineDraft::new_routine(server, short)
    } else {
        LineDraft::new_step(server, short)
    };

    draft
        .with_long_form(format!(
            "{server} timed out, but starts no election: it is not a voter"
        ))
        .with_breakable_rule(Rule::LearnersDoNotCount)
        .with_fact(format!(
            "{server} is not a voter in the latest configuration of its log"
        ))
        .with_counterfactual("A voter would start an election.")
}

/// Describes an expired election timer that starts no election: `S2 waits: it hears a leader`.
pub(crate) fn describe_timeout_without_election(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    blocker: Quiet,
) -> LineDraft {
    let counterfactual = match blocker {
        Quiet::NoVoter => return describe_non_voter_timeout(memory, server),
        Quiet::NoTermLeft => "It can't start an election without a new term.",
        Quiet::Installing => "It starts an election once the snapshot is on its disk.",
        Quiet::HeardLeader { .. } | Quiet::Leads | Quiet::Restarted { .. } => {
            "It starts an election after that time."
        }
    };
    let explanation = explain_election_blocker(server, blocker);
    let summary = match blocker {
        // That leader may have stopped since.
        Quiet::HeardLeader { .. } => "it just heard a leader".to_owned(),
        _ => summarize_election_blocker(blocker),
    };

    LineDraft::new_step(server, format!("{server} waits: {summary}"))
        .with_long_form(format!("{server} does not start an election: {explanation}"))
        .with_breakable_rule(find_rule_behind_blocker(blocker))
        .with_fact(explanation)
        .with_counterfactual(counterfactual)
}

/// Describes a leader that fails CheckQuorum: `S1 steps down: it hears 2 of 5`.
///
/// `tally` lists the servers that the leader has heard from as granted votes.
pub(crate) fn describe_quorum_lost(leader: ServerName<'_>, tally: &Tally, threshold: Threshold) -> LineDraft {
    let responders = format_servers_or_count(leader.names, &tally.granted);
    let responder_count = format_voter_count(&tally.configuration, &tally.granted);

    LineDraft::new_milestone(leader, format!("{leader} steps down: it hears {responder_count}"))
        .with_long_form(format!(
            "{leader} steps down: it has not heard from a majority recently"
        ))
        .with_reason(
            "With CheckQuorum, a leader steps down if it does not hear from a majority, so that \
             clients look for another one",
            "thesis §6.2",
        )
        .with_fact(format!("heard from recently, including itself: {responders}"))
        .with_fact(format!("voters heard from recently: {responder_count}"))
        .with_fact(format!(
            "needed: {}",
            format_required_majorities(leader.names, &tally.configuration, threshold)
        ))
        .with_counterfactual("Without CheckQuorum, it would remain the leader until it sees a higher term.")
}

/// Describes the start of a leadership transfer: `S1 transfers to S2`.
pub(crate) fn describe_transfer_start(
    leader: ServerName<'_>,
    target: ServerName<'_>,
    target_match_index: LogIndex,
    leader_last_index: LogIndex,
) -> LineDraft {
    let missing_count = leader_last_index.since(target_match_index);
    let long = if missing_count == 0 {
        format!("{leader} starts to transfer its leadership to {target}, which has all of its entries")
    } else {
        let noun = choose_form(missing_count, "entry", "entries");
        format!(
            "{leader} prepares to make {target} the leader, but {target} might still lack \
            {missing_count} {noun}"
        )
    };

    LineDraft::new_milestone(leader, format!("{leader} transfers to {target}"))
        .with_long_form(long)
        .with_reason(
            "For a transfer, a leader stops accepting proposals, brings the target up to date, and \
             asks it to start an election",
            "thesis §3.10",
        )
        .with_fact(format!("{leader}'s last entry: {leader_last_index}"))
        .with_fact(format!("{target}'s match index: {target_match_index}"))
        .with_counterfactual(
            "If the target does not become leader within an election timeout, the old leader continues.",
        )
}

/// Describes the leader's last step in a transfer: `S1 asks S2 to start an election now`.
pub(crate) fn describe_timeout_now_sent(leader: ServerName<'_>, target: ServerName<'_>) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} asks {target} to start an election now"))
        .with_reason(
            "The target starts an election at once, so that the cluster is without a leader only briefly",
            "thesis §3.10",
        )
        .with_fact(format!("{target} has every entry of {leader}"))
        .with_counterfactual("Without a transfer, the cluster would have waited for an election timeout.")
}

/// Describes a leadership transfer that timed out: `S1 still leads, not S2`.
pub(crate) fn describe_transfer_aborted(leader: ServerName<'_>, target: ServerName<'_>) -> LineDraft {
    LineDraft::new_milestone(leader, format!("{leader} still leads, not {target}"))
        .with_long_form(format!(
            "{leader} is still the leader: {target} did not take over in time"
        ))
        .with_reason("A transfer fails after an election timeout", "thesis §3.10")
}

/// Returns e.g. the line `S1 refuses the transfer: `, followed by the reason.
pub(crate) fn describe_transfer_refused(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    reason: TransferRefusal,
) -> LineDraft {
    let reason = server.names.replace_usual_names(&reason.to_string());
    LineDraft::new_step(server, format!("{server} refuses the transfer: {reason}"))
        .with_reason(
            "Only a leader can transfer its leadership, to one voter at a time",
            "thesis §3.10",
        )
        .with_fact(format!("{server}'s term: {}", memory.node(server.id).term))
}
