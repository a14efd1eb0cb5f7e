//! Texts for elections (§5.1, §5.2, §5.4.1).

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{ElectionOrigin, Envelope, LogPosition, Message, MessageKind, NodeId, Term};
use raft_consensus::{RoleName, Rule, RuleSet, Tally, Verdict, VoteRefusal};

use super::line_draft::LineDraft;
use super::protection::{explain_election_blocker, find_rule_behind_blocker, summarize_election_blocker};
use super::{format_duration, format_servers_or_count, format_voter_count};
use crate::explain::memory::{NarratorMemory, NarratorNodeMemory, RoleDetails};
use crate::explain::phrases::choose_form;
use crate::explain::story::Mark;
use crate::playground::names::{ServerName, ServerNames};

/// Describes the start of an election: `S2 timed out: candidate, term 3`.
pub(crate) fn describe_election_start(
    memory: &NarratorMemory,
    candidate: ServerName<'_>,
    term: Term,
    origin: ElectionOrigin,
    last_entry: LogPosition,
) -> LineDraft {
    let was_pre_candidate = memory.node(candidate.id).role_name() == RoleName::PreCandidate;
    match origin {
        ElectionOrigin::Transfer => describe_election_after_transfer(candidate, term, last_entry),
        ElectionOrigin::Timeout if was_pre_candidate => {
            describe_election_after_pre_vote(memory, candidate, term, last_entry)
        }
        ElectionOrigin::Timeout => describe_election_after_timeout(memory, candidate, term, last_entry),
    }
}

/// Returns e.g. the line `S2 timed out: candidate, term 3`, or `S2 tries again in term 4`.
fn describe_election_after_timeout(
    memory: &NarratorMemory,
    candidate: ServerName<'_>,
    term: Term,
    last_entry: LogPosition,
) -> LineDraft {
    let state = memory.node(candidate.id);

    // The log file of another implementation can report one candidacy twice, which is no retry.
    let is_foreign_log = memory.are_disks_unknown;
    let is_retry = state.role_name() == RoleName::Candidate && !is_foreign_log;
    let short = if is_retry {
        format!("{candidate} tries again in term {term}")
    } else {
        format!("{candidate} timed out: candidate, term {term}")
    };

    let mut draft = LineDraft::new_milestone(candidate, short)
        .with_long_form(format_timeout_long_form(state, candidate, term, is_retry))
        .with_timeline_mark(Mark::Election)
        .with_reason(
            "If a server's timer runs out before it hears from a leader, it starts an \
             election in a new term",
            "§5.2",
        )
        .with_fact(format!("{candidate}'s term: {} before, {term} now", state.term))
        .with_fact(format!("{candidate}'s last entry: {last_entry}"));
    draft = add_self_vote_fact(draft, memory, candidate);

    // Explain why the timer expired.
    if state.is_timer_forced {
        return draft
            .with_fact("its timer was made to expire".to_owned())
            .with_counterfactual("Without that command, its timer would still be running.");
    }
    if let Some(timeout) = state.expired_timer_length {
        draft = draft.with_fact(format!("its election timeout was {}", format_duration(timeout)));
    }

    if is_retry {
        draft.with_counterfactual(
            "With the votes of a majority in that time, it would have become the leader.",
        )
    } else {
        draft.with_counterfactual("With a heartbeat in that time, it would have remained a follower.")
    }
}

/// Describes an election that a leadership transfer started: `S2 is asked to lead: term 3`.
fn describe_election_after_transfer(
    candidate: ServerName<'_>,
    term: Term,
    last_entry: LogPosition,
) -> LineDraft {
    LineDraft::new_milestone(candidate, format!("{candidate} is asked to lead: term {term}"))
        .with_long_form(format!(
            "{candidate} starts an election for term {term}, as the leader asked"
        ))
        .with_timeline_mark(Mark::Election)
        .with_reason(
            "The target of a transfer starts an election at once",
            "thesis §3.10",
        )
        .with_fact(format!("{candidate}'s last entry: {last_entry}"))
        .with_counterfactual("Without the leader's last entry, it would not have started an election.")
}

/// Describes an election that follows a successful pre-vote: `S2 is a candidate, term 3`.
fn describe_election_after_pre_vote(
    memory: &NarratorMemory,
    candidate: ServerName<'_>,
    term: Term,
    last_entry: LogPosition,
) -> LineDraft {
    let amount = if memory.keeps_rule(Rule::Majority) {
        "a majority of"
    } else {
        "enough"
    };
    let draft = LineDraft::new_step(candidate, format!("{candidate} is a candidate, term {term}"))
        .with_long_form(format!(
            "{candidate} has {amount} pre-votes, and is now a candidate in term {term}"
        ))
        .with_reason(
            "After a majority of pre-votes, a server starts an election",
            "thesis §9.6",
        )
        .with_fact(format!("{candidate}'s last entry: {last_entry}"));
    add_self_vote_fact(draft, memory, candidate)
}

/// Adds the fact that a candidate must save its own vote first, unless that rule is off.
fn add_self_vote_fact(draft: LineDraft, memory: &NarratorMemory, candidate: ServerName<'_>) -> LineDraft {
    if memory.keeps_rule(Rule::PersistVoteBeforeAnswering) {
        draft.with_fact(format!("{candidate}'s own vote counts once it is saved to disk"))
    } else {
        draft
    }
}

/// Returns e.g. `S2 timed out after 187 ms of silence, and is now a candidate in term 3`.
fn format_timeout_long_form(
    state: &NarratorNodeMemory,
    candidate: ServerName<'_>,
    term: Term,
    is_retry: bool,
) -> String {
    if state.is_timer_forced {
        return format!("{candidate} was made to time out, and is now a candidate in term {term}");
    }

    // If an earlier timer has expired without an election, the silence was longer than this timer.
    let timer_length = if state.has_skipped_election {
        None
    } else {
        state.expired_timer_length
    };
    match (timer_length, is_retry) {
        (None, false) => format!("{candidate} timed out, and is now a candidate in term {term}"),
        (None, true) => format!("{candidate} did not win, so it tries again in term {term}"),
        (Some(timeout), false) => format!(
            "{candidate} timed out after {} of silence, and is now a candidate in term {term}",
            format_duration(round_to_millis(timeout))
        ),
        (Some(timeout), true) => format!(
            "{candidate} did not win within {}, so it tries again in term {term}",
            format_duration(round_to_millis(timeout))
        ),
    }
}

/// Rounds to the nearest millisecond, which is precise enough for the story.
fn round_to_millis(exact: Duration) -> Duration {
    let millis = (exact.as_micros() + 500) / 1000;
    Duration::from_millis(u64::try_from(millis).unwrap_or(u64::MAX))
}

/// Describes a candidate's vote requests: `S2 asks S1 S3 for votes`.
///
/// That line lists all voters, so only the first request of an election gets one. Returns `None`
/// for any other message.
pub(crate) fn describe_vote_requests(
    memory: &NarratorMemory,
    names: &ServerNames,
    envelope: &Envelope,
) -> Option<LineDraft> {
    let candidate = names.of(envelope.from);
    let Message::RequestVote(request) = &envelope.message else {
        return None;
    };
    // `asking` is `None` once the first request was reported.
    let RoleDetails::Candidate { asking: Some(voters) } = &memory.node(candidate.id).role else {
        return None;
    };

    let term = envelope.term;
    let (disk_status, counterfactual) = if memory.keeps_rule(Rule::PersistVoteBeforeAnswering) {
        (
            "on disk",
            format!(
                "If it had not saved its vote first, it could vote twice in term {term} \
                after a power failure."
            ),
        )
    } else {
        (
            "it did not wait for its disk",
            format!(
                "The rule is broken on purpose. After a power failure now, it can vote \
                twice in term {term}."
            ),
        )
    };

    let short = format!(
        "{candidate} asks {} for votes",
        format_servers_or_count(names, voters)
    );
    let mut draft = LineDraft::new_step(candidate, short.clone())
        .with_breakable_rule(Rule::PersistVoteBeforeAnswering)
        .with_fact(format!(
            "{candidate}'s term {term} and its vote for itself: {disk_status}"
        ))
        .with_fact(format!(
            "{candidate}'s last entry, which voters compare with theirs: {}",
            request.last
        ))
        .with_unconditional_counterfactual(counterfactual);

    let down = memory.filter_down_servers(voters);
    let cut_off = &memory.filter_cut_off_servers(candidate.id, voters) - &down;
    for (servers, status) in [(&cut_off, "cut off"), (&down, "down")] {
        if !servers.is_empty() {
            draft = draft.with_fact(format!("{status}: {}", format_servers_or_count(names, servers)));
        }
    }

    let unreachable_clause = format_unreachable_clause(names, voters.len(), &cut_off, &down);

    Some(draft.with_long_form(format!("{short}{unreachable_clause}")))
}

/// Returns e.g. `, but can't reach S3` or `, but S3 is down`. Empty if all voters are reachable.
///
/// `cut_off` and `down` must be disjoint.
fn format_unreachable_clause(
    names: &ServerNames,
    voter_count: usize,
    cut_off: &BTreeSet<NodeId>,
    down: &BTreeSet<NodeId>,
) -> String {
    let unreachable = cut_off | down;
    if unreachable.is_empty() {
        String::new()
    } else if cut_off.is_empty() {
        format!(
            ", but {} {} down",
            format_servers_or_count(names, down),
            choose_form(down.len(), "is", "are")
        )
    } else if voter_count > 1 && unreachable.len() == voter_count {
        ", but can't reach any of them".to_owned()
    } else {
        format!(
            ", but can't reach {}",
            format_servers_or_count(names, &unreachable)
        )
    }
}

/// Describes that a candidate's vote for itself now counts: `S2 has its own vote on disk`.
pub(crate) fn describe_self_vote_saved(
    candidate: ServerName<'_>,
    tally: &Tally,
    threshold: Threshold,
) -> LineDraft {
    LineDraft::new_routine(candidate, format!("{candidate} has its own vote on disk"))
        .with_vote_tally(candidate.names, tally, threshold)
        .with_breakable_rule(Rule::PersistVoteBeforeAnswering)
}

/// Returns e.g. the line `S1 votes for S2: equal logs`, given the last entries of both logs.
pub(crate) fn describe_vote_granted(
    memory: &NarratorMemory,
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    candidate_last: LogPosition,
    voter_last: LogPosition,
) -> LineDraft {
    // Positions compare by term, then by index (§5.4.1).
    let (short_reason, long_reason) = match candidate_last.cmp(&voter_last) {
        Ordering::Equal if voter_last == LogPosition::GENESIS => {
            ("empty logs", "both logs are empty".to_owned())
        }
        Ordering::Equal => ("equal logs", format!("both logs end with entry {voter_last}")),
        Ordering::Greater if voter_last == LogPosition::GENESIS => {
            ("newer log", "its own log is empty".to_owned())
        }
        Ordering::Greater => (
            "newer log",
            format!("{candidate}'s last entry {candidate_last} is newer than {voter}'s entry {voter_last}"),
        ),
        Ordering::Less => (
            "despite old log",
            format!("{candidate}'s log is older than {voter}'s, but the rule that checks this is off"),
        ),
    };

    let voter_state = memory.node(voter.id);
    let earlier_vote = match voter_state.vote {
        Some(vote) if vote != candidate.id && !memory.keeps_rule(Rule::OneVotePerTerm) => {
            format!(
                "{voter} had already voted for {} in term {}",
                voter.names.of(vote),
                voter_state.term
            )
        }
        // The voter can have cast a vote, and lost it.
        _ if !memory.prevents_second_votes() => {
            format!("{voter} remembers no other vote in term {}", voter_state.term)
        }
        _ => format!(
            "{voter} had not voted for another server in term {}",
            voter_state.term
        ),
    };

    let draft = LineDraft::new_step(voter, format!("{voter} votes for {candidate}: {short_reason}"))
        .with_long_form(format!("{voter} votes for {candidate}: {long_reason}"))
        .with_breakable_rule(Rule::UpToDateCheck)
        .with_fact(format!("{candidate}'s last entry: {candidate_last}"))
        .with_fact(format!("{voter}'s last entry: {voter_last}"))
        .with_fact(earlier_vote)
        .with_entry_index(voter_last.index);

    if candidate_last < voter_last {
        return draft.with_unconditional_counterfactual(
            "The rule is broken on purpose. Otherwise it would have denied the vote.",
        );
    }

    draft.with_counterfactual(
        "If the voter's last entry had a later term, or the same term and a higher index, it would \
         have denied the vote.",
    )
}

/// Returns e.g. the line `S1 denies S2: old log`.
pub(crate) fn describe_vote_refused(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    reason: VoteRefusal,
) -> LineDraft {
    match reason {
        VoteRefusal::StaleTerm {
            theirs: candidate_term,
            own: voter_term,
        } => describe_stale_term_denial(voter, candidate, candidate_term, voter_term),
        VoteRefusal::AlreadyVoted { vote } => {
            describe_already_voted_denial(voter, candidate, voter.names.of(vote))
        }
        VoteRefusal::Quiet(blocker) => {
            let explanation = explain_election_blocker(voter, blocker);
            LineDraft::new_step(
                voter,
                format!(
                    "{voter} denies {candidate}: {}",
                    summarize_election_blocker(blocker)
                ),
            )
            .with_long_form(format!("{voter} denies {candidate} its vote: {explanation}"))
            .with_breakable_rule(find_rule_behind_blocker(blocker))
            .with_fact(explanation)
        }
        VoteRefusal::LogBehind {
            theirs: candidate_last,
            own: voter_last,
        } => describe_outdated_log_denial(voter, candidate, candidate_last, voter_last),
    }
}

/// Returns e.g. the line `S1 denies S2: old term 3`.
fn describe_stale_term_denial(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    candidate_term: Term,
    voter_term: Term,
) -> LineDraft {
    let short = format!("{voter} denies {candidate}: old term {candidate_term}");
    LineDraft::new_step(voter, short)
        .with_long_form(format!(
            "{voter} denies {candidate} its vote: term {candidate_term} is over, the current \
             term is {voter_term}"
        ))
        .with_reason("A server rejects requests of earlier terms", "§5.1")
        .with_fact(format!("{candidate}'s term: {candidate_term}"))
        .with_fact(format!("{voter}'s term: {voter_term}"))
        .with_counterfactual(format!(
            "With term {voter_term} or later, it would have considered the request."
        ))
}

/// Returns e.g. the line `S1 denies S2: voted for S3`.
fn describe_already_voted_denial(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    voted_for: ServerName<'_>,
) -> LineDraft {
    let earlier_choice = if voted_for.id == voter.id {
        "itself".to_owned()
    } else {
        voted_for.to_string()
    };

    let short = format!("{voter} denies {candidate}: voted for {voted_for}");
    LineDraft::new_step(voter, short)
        .with_long_form(format!(
            "{voter} denies {candidate} its vote: it already voted for {earlier_choice} in this term"
        ))
        .with_breakable_rule(Rule::OneVotePerTerm)
        .with_fact(format!("{voter}'s vote in this term: {voted_for}"))
        .with_fact(format!("{candidate} now asks for that vote"))
        .with_counterfactual(format!(
            "If {candidate} had asked before {voter} voted, it could have won that vote."
        ))
}

/// Returns e.g. the line `S1 denies S2: old log`, given the last entries of both logs.
fn describe_outdated_log_denial(
    voter: ServerName<'_>,
    candidate: ServerName<'_>,
    candidate_last: LogPosition,
    voter_last: LogPosition,
) -> LineDraft {
    LineDraft::new_step(voter, format!("{voter} denies {candidate}: old log"))
        .with_long_form(format!(
            "{voter} denies {candidate} its vote: {candidate}'s last entry {candidate_last} is \
             older than {voter}'s entry {voter_last}"
        ))
        .with_breakable_rule(Rule::UpToDateCheck)
        .with_fact(format!("{candidate}'s last entry: {candidate_last}"))
        .with_fact(format!("{voter}'s last entry: {voter_last}"))
        .with_counterfactual(format!(
            "With {voter_last} or a later last entry, {candidate} would have got the vote."
        ))
        .with_entry_index(voter_last.index)
}

/// Describes a response to a vote request: `S2 has S1's vote: 2 of 5`.
///
/// Granted votes are routine, because the line about the new leader lists them. A refusal is
/// routine too, unless it is the one that loses the election.
pub(crate) fn describe_vote_counted(
    candidate: ServerName<'_>,
    voter: ServerName<'_>,
    verdict: Verdict,
    tally: &Tally,
    threshold: Threshold,
) -> LineDraft {
    let vote_count = format_voter_count(&tally.configuration, &tally.granted);
    let draft = match verdict {
        Verdict::Granted => {
            LineDraft::new_routine(candidate, format!("{candidate} has {voter}'s vote: {vote_count}"))
        }
        Verdict::Refused if tally.is_lost_by(voter.id, threshold) => LineDraft::new_step(
            candidate,
            format!("{candidate} can't win term {} any more", tally.term),
        )
        .with_long_form(format!(
            "{candidate} can't win term {}: {} voters have refused it",
            tally.term,
            format_voter_count(&tally.configuration, &tally.refused)
        )),
        Verdict::Refused => LineDraft::new_routine(
            candidate,
            format!("{voter} denied {candidate} its vote: {candidate} has {vote_count}"),
        ),
    };

    draft
        .with_vote_tally(candidate.names, tally, threshold)
        .with_reason("A candidate needs the votes of a majority", "§5.2")
}

/// Describes a candidate's victory: `S2 leads term 3, elected by S1 S2`.
pub(crate) fn describe_election_won(
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    tally: &Tally,
    last_entry: LogPosition,
) -> LineDraft {
    let term = tally.term;
    if tally.granted.is_empty() {
        return describe_win_with_unknown_votes(leader, term);
    }

    // Only list votes that count. A removed candidate votes for itself without effect.
    let all_voters = tally.configuration.all_voters();
    let supporters = format_servers_or_count(leader.names, all_voters.intersection(&tally.granted));
    let vote_count = format_voter_count(&tally.configuration, &tally.granted);
    let short = format!("{leader} leads term {term}, elected by {supporters}");
    let draft = LineDraft::new_milestone(leader, short)
        .with_timeline_mark(Mark::Leader)
        .with_vote_tally(leader.names, tally, memory.threshold())
        .with_fact(format!("{leader}'s last entry: {last_entry}"))
        .with_entry_index(last_entry.index.next());

    if tally.configuration.is_joint() {
        return draft
            .with_long_form(format!(
                "{leader} leads term {term}, elected by {supporters} ({vote_count}, §6)"
            ))
            .with_reason_premises(&[Rule::JointNeedsBothMajorities])
            .with_reason(
                "While the configuration is joint, a candidate needs the majority of the new \
                 voters and of the old",
                "§6",
            )
            .with_counterfactual("With only one of the two majorities, it would still be waiting.");
    }

    let note_on_rivals = if memory.is_any_disk_lost() {
        format!(" A disk was lost, so its server may vote twice, and another one may win term {term}, too.")
    } else if memory.rules() == RuleSet::sound() {
        format!(
            " No other server can win term {term}: any two majorities share a server, and \
            it votes only once."
        )
    } else if memory.prevents_second_votes() {
        String::new()
    } else {
        format!(" A rule is off, so a server may vote twice, and another one may win term {term}, too.")
    };

    let draft = if tally.is_won(Threshold::Majority) || memory.keeps_rule(Rule::Majority) {
        draft.with_reason(
            "A candidate with the votes of a majority becomes the leader of its term",
            "§5.2",
        )
    } else {
        draft.with_breakable_rule(Rule::Majority)
    };

    draft
        .with_long_form(format!(
            "{leader} leads term {term}, elected by {supporters} ({vote_count})"
        ))
        .with_counterfactual(format!(
            "With fewer than {} votes, it would still be waiting.{note_on_rivals}",
            memory.threshold().count_needed(tally.configuration.voters.len())
        ))
}

/// Describes a victory in the log file of another implementation: `S2 leads term 3`.
///
/// Such a log does not contain the votes. If it also lacks the term, `term` is 0.
fn describe_win_with_unknown_votes(leader: ServerName<'_>, term: Term) -> LineDraft {
    let text = if term == Term::default() {
        format!("{leader} leads")
    } else {
        format!("{leader} leads term {term}")
    };

    LineDraft::new_milestone(leader, text)
        .with_timeline_mark(Mark::Leader)
        .with_reason(
            "A candidate with the votes of a majority becomes the leader of its term",
            "§5.2",
        )
}

/// Describes that a message made a server adopt a higher term: `S1 sees term 3, and steps down`.
pub(crate) fn describe_higher_term_adopted(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    old_term: Term,
    old_role: RoleName,
    sender: ServerName<'_>,
    message_kind: MessageKind,
) -> LineDraft {
    // The event lacks the new term. Take it from the message, or else use the lowest possible one.
    let state = memory.node(server.id);
    let new_term = match &state.last_received {
        Some(envelope) => envelope.term,
        None => old_term.next().max(state.term),
    };

    // "S2's vote" would sound as if S2 had granted it.
    let message_name = match message_kind {
        MessageKind::RequestVoteResponse | MessageKind::RequestPreVoteResponse => "reply",
        other => other.name(),
    };

    let draft = match old_role {
        RoleName::Follower => {
            LineDraft::new_routine(server, format!("{server} adopts term {new_term} from {sender}"))
        }
        RoleName::PreCandidate | RoleName::Candidate => LineDraft::new_step(
            server,
            format!("{server} gives up: {sender} is in term {new_term}"),
        )
        .with_long_form(format!(
            "{server} is no longer a candidate: {sender}'s {message_name} has a higher term ({new_term})"
        )),
        RoleName::Leader => {
            LineDraft::new_milestone(server, format!("{server} sees term {new_term}, and steps down"))
                .with_long_form(format!(
                    "{server} steps down: {sender}'s {message_name} has term {new_term}, and \
                     {server} was still in term {old_term}"
                ))
        }
    };

    draft
        .with_breakable_rule(Rule::StepDownOnHigherTerm)
        .with_fact(format!(
            "{server}'s term: {old_term}, as {}",
            format_role(old_role)
        ))
        .with_fact(format!("{sender}'s term: {new_term}, in its {message_name}"))
        .with_counterfactual(format!(
            "With term {old_term} or lower from {sender}, nothing would have changed."
        ))
}

/// Describes the first message that a server gets from its term's leader: `S1 follows S2, term 3`.
pub(crate) fn describe_leader_recognised(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    leader: ServerName<'_>,
    old_role: RoleName,
) -> LineDraft {
    let term = memory.node(server.id).term;
    let draft = match old_role {
        RoleName::Follower | RoleName::Leader => {
            LineDraft::new_routine(server, format!("{server} follows {leader}, term {term}"))
        }
        RoleName::PreCandidate | RoleName::Candidate => {
            LineDraft::new_step(server, format!("{server} gives up: {leader} leads term {term}"))
                .with_long_form(format!(
                    "{server} is no longer a candidate: {leader} leads term {term}"
                ))
        }
    };

    draft
        .with_reason("A server follows the leader of its term", "§5.2")
        .with_fact(format!("{server} was {}, term {term}", format_role(old_role)))
        .with_fact(format!("{leader} sends as the leader of term {term}"))
        .with_counterfactual("It would have rejected a message from the leader of an earlier term.")
        .with_counterfactual_premise(Rule::IgnoreOldResponses)
}

pub(crate) fn format_role(role: RoleName) -> &'static str {
    match role {
        RoleName::Follower => "follower",
        RoleName::PreCandidate => "pre-candidate",
        RoleName::Candidate => "candidate",
        RoleName::Leader => "leader",
    }
}
