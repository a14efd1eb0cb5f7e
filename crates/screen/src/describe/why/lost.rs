//! Explains why a client's request was lost, or has got no answer.

use std::ops::Range;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_simulator::explain::story::{ElectionWinner, RequestStatus, TrackedRequest};
use raft_simulator::explain::{
    ConsistencyCheckResult, EventReason, FaultKind, LabelledLogEntry, RequestAnswer, ServerDecision,
    StoryEvent,
};
use raft_simulator::playground::Mark;

use super::chain::CauseChain;
use super::entries::find_commit_of_entry;
use super::join_sentences;
use super::pending::find_end_of_leadership;
use super::premises::{BrokenPremises, voids_guarantees};
use super::requests::{SEARCH_LIMIT, is_retried};
use super::subject::election_wins_before;

/// The most faults that are named for one moment at which a leader has lacked a majority.
const MAX_BLOCKING_FAULTS: usize = 2;

/// Adds the steps of a request whose entry was appended, but is lost or will be. Returns a
/// verdict if the steps leave something unsaid.
pub(super) fn add_lost_entry_steps_and_get_verdict(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    entry: &LabelledLogEntry,
    deciding_line: usize,
) -> Option<String> {
    let story = chain.story;
    let facts = story.line_facts(deciding_line);

    // Only a broken rule or a lost disk can lose a confirmed write.
    let is_confirmed = matches!(request.answer, Some(RequestAnswer::Done(_)));
    let premises = BrokenPremises::find(chain, deciding_line, |_| is_confirmed);
    premises.add_steps(chain, Some(entry.position), None);

    let fate = if facts.vanished_entries.contains(&entry.position) {
        add_vanished_entry_steps(chain, request, entry, deciding_line);
        Some("No log has it any more, and no message carries it.")
    } else {
        add_overruled_entry_steps(chain, request, entry, deciding_line);

        // A second cluster has its own log, and replaces nothing in that of the voters.
        let is_overruled_by_voter = premises.find_second_cluster(story, deciding_line).is_none();
        let is_raft_intact = !facts.faults.active_faults().any(voids_guarantees);
        match request.status() {
            RequestStatus::Doomed if is_raft_intact => {
                Some("The log of the new leader lacks it, and will replace it.")
            }
            RequestStatus::Doomed if is_overruled_by_voter => Some("The log of the new leader lacks it."),
            _ => None,
        }
    };

    // Raft promises nothing for a write without a confirmation, so no assumption has failed.
    let lost_disks = if is_confirmed {
        premises.describe_lost_disks(story, deciding_line)
    } else {
        None
    };
    join_sentences([fate.map(str::to_owned), lost_disks])
}

/// Adds the steps of an entry whose last copy has gone at `last_line`, before any commit has
/// decided its fate.
fn add_vanished_entry_steps(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    entry: &LabelledLogEntry,
    last_line: usize,
) {
    let story = chain.story;
    let Some(append_line) = chain.find_line(request.lines.appended) else {
        return chain.add_step(last_line);
    };
    let lines = append_line..last_line + 1;

    if let Some(erasure_line) = add_power_cuts_erasing_entry(chain, entry, lines.clone()) {
        chain.set_deciding_step(erasure_line);
    } else {
        chain.add_step(last_line);
    }

    // A new leader can have overwritten the copies that the power cuts have left.
    let deletes_entry = |line: &usize| {
        let event = &story.line_facts(*line).event;
        matches!(event, StoryEvent::Deleted(_)) && event.concerns_entry(entry.position)
    };
    if let Some(deletion_line) = lines.clone().rfind(deletes_entry)
        && let Some((winner, win_line)) = election_wins_before(story, deletion_line).next()
    {
        add_win_without_entry(chain, winner, win_line, entry, Some(append_line));
        add_deletion(chain, entry, deletion_line);
        chain.set_deciding_step(deletion_line);
    }

    chain.add_cause(find_end_of_leadership(story, request, lines));
    add_faults_blocking_majority(chain, request, append_line);
    add_cause_of_lost_message(chain, request, last_line + 1);
}

/// Adds each power cut within `lines` that has erased a copy of an entry, and the slow disk that
/// had not saved it. Returns the line of the last such command.
pub(super) fn add_power_cuts_erasing_entry(
    chain: &mut CauseChain<'_>,
    entry: &LabelledLogEntry,
    lines: Range<usize>,
) -> Option<usize> {
    let story = chain.story;

    let mut last_command_line = None;
    for line in lines {
        let facts = story.line_facts(line);
        let Some(EventReason::PowerLoss(erased)) = facts.cause.reason.as_deref() else {
            continue;
        };

        if erased.contains(&entry.position)
            && let Some(server) = story[line].node
            && let Some(command_line) = chain.find_line(facts.cause.after.first().copied())
        {
            let effect = format!("erases an unsaved copy of {}", entry.name);
            last_command_line = Some(chain.add_command_with_effect(command_line, &effect));
            chain.add_cause(facts.faults.origin_of_slow_disk(server));
        }
    }
    last_command_line
}

/// Adds the step at `line`. If it deletes an entry, it reads e.g.
/// `S5 deletes x=1: it conflicts with the log of S4`.
fn add_deletion(chain: &mut CauseChain<'_>, entry: &LabelledLogEntry, line: usize) {
    let story = chain.story;
    let (
        Some(ServerDecision::Check(check, ConsistencyCheckResult::Deleted(deleted_indices, _))),
        Some(follower),
    ) = (&story.line_facts(line).decision, story[line].node)
    else {
        return chain.add_step(line);
    };

    // Without this rule, a follower also deletes entries that don't conflict.
    let rule_off = FaultKind::RuleOff(Rule::TruncateOnlyOnConflict);
    if story.line_facts(line).faults.find_active(&rule_off).is_some() {
        return chain.add_step(line);
    }

    let [follower, leader] = [follower, check.leader].map(|id| story.names().of(id));
    let conflict_index = *deleted_indices.start();
    let subject = if entry.position.index > conflict_index {
        format!("it follows entry {conflict_index}, which")
    } else {
        "it".to_owned()
    };
    let text = format!(
        "{follower} deletes {}: {subject} conflicts with the log of {leader}",
        entry.name
    );
    chain.add_step_with_text(line, text);
}

/// Adds the steps of an entry in whose place a later leader has committed another one.
fn add_overruled_entry_steps(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    entry: &LabelledLogEntry,
    deciding_line: usize,
) {
    // The entry is doomed at `doom_line`. If `deciding_line_index` is another line, it deletes the last
    // copy.
    let story = chain.story;
    let doom_line = chain.find_line(request.lines.decided).unwrap_or(deciding_line);
    let append_line = chain.find_line(request.lines.appended);
    let faults = &story.line_facts(deciding_line).faults;

    let later_wins: Vec<_> = election_wins_before(story, doom_line + 1)
        .take_while(|(winner, _)| winner.term > entry.position.term)
        .collect();
    let latest_win = later_wins.first().copied();
    let earliest_win_line = later_wins.last().map(|&(_, win_line)| win_line);

    // A new leader wins, and commits another entry.
    if let Some((winner, win_line)) = latest_win {
        add_win_without_entry(chain, winner, win_line, entry, append_line);
    }
    let commit_line = find_commit_of_entry(story, entry.position, append_line.unwrap_or(0)..doom_line);
    if let Some(line) = commit_line {
        chain.mark_step_essential(line);
    }
    if let (Some(Mark::Commit), Some(leader)) = (story[doom_line].mark, story[doom_line].node)
        && !is_retried(story, request)
    {
        let leader = story.names().of(leader);
        // A committed entry is not lost at this step, because a voter can still have it.
        let consequence = match commit_line {
            Some(_) => format!("which conflicts with the committed {}", entry.name),
            None => format!("so {} can never be committed", entry.name),
        };
        let text = format!("{leader} commits an entry of its own, {consequence}");
        chain.add_step_with_text(doom_line, text);
    }
    add_deletion(chain, entry, deciding_line);
    add_power_cuts_erasing_entry(chain, entry, append_line.unwrap_or(doom_line)..doom_line);

    add_causes_of_missed_majority(chain, request, append_line, earliest_win_line);
    add_cause_of_lost_message(chain, request, doom_line);

    // The last copy is deleted when the new leader reaches its server again.
    if deciding_line != doom_line {
        if let Some(last_holder) = story[deciding_line].node
            && let Some((winner, _)) = latest_win
            && let Some((_, fault_end)) =
                faults.find_repaired_fault(winner.id, last_holder, request.lines.sent)
        {
            chain.add_cause(Some(fault_end));
        }
        chain.add_causes_of_line(deciding_line);
    }
}

/// Adds the win of a server that lacks `entry`, e.g. `S3 wins term 2 without x=1`.
fn add_win_without_entry(
    chain: &mut CauseChain<'_>,
    winner: &ElectionWinner,
    win_line: usize,
    entry: &LabelledLogEntry,
    append_line: Option<usize>,
) {
    let win = format!("{} wins term {}", chain.story.names().of(winner.id), winner.term);

    let was_appended_before_win = append_line.is_none_or(|append_line| append_line < win_line);
    if was_appended_before_win {
        chain.add_step_with_text(win_line, format!("{win} without {}", entry.name));
        blame_disabled_up_to_date_check(chain, winner.id, append_line.unwrap_or(0)..win_line);
    } else {
        chain.add_step_with_text(win_line, format!("{win}, but the old leader doesn't learn of it"));
    }
    chain.mark_step_essential(win_line);
}

/// Adds why a lost entry has not reached a majority. `next_win_line` is the first win of a later
/// term.
///
/// The order matters, because the first command that is found gets the blame.
fn add_causes_of_missed_majority(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    append_line: Option<usize>,
    next_win_line: Option<usize>,
) {
    // A leader that was replaced before it appended the entry can't commit anything.
    if let Some(append_line) = append_line
        && let Some(win_line) = next_win_line
        && win_line < append_line
    {
        add_faults_blocking_majority(chain, request, win_line);
        chain.add_root_cause(win_line);
    }

    // A fault that was already active can have blocked the entry, or its leader lost its role too
    // soon.
    if let Some(append_line) = append_line {
        add_faults_blocking_majority(chain, request, append_line);
    }
    if let Some(win_line) = next_win_line {
        chain.add_root_cause(win_line);
    }
}

/// Adds the faults that have kept the leader of a request from a majority at `line`.
fn add_faults_blocking_majority(chain: &mut CauseChain<'_>, request: &TrackedRequest, line: usize) {
    let Some(leader) = request.server() else {
        return;
    };

    let facts = chain.story.line_facts(line);
    let reach = facts
        .faults
        .find_reachable_voters(leader, &request.effective_configuration(&facts.lifelines));
    if !reach.is_enough {
        chain.add_causes(reach.origins.into_iter().take(MAX_BLOCKING_FAULTS));
    }
}

/// If a server with a newer log has voted for `winner` within `lines`, adds the command that has
/// switched off the up-to-date check (§5.4.1).
fn blame_disabled_up_to_date_check(chain: &mut CauseChain<'_>, winner: NodeId, lines: Range<usize>) {
    let story = chain.story;
    let is_vote_for_older_log = |line: &usize| match story.line_facts(*line).decision {
        Some(ServerDecision::Vote {
            candidate,
            theirs: candidate_last,
            own: voter_last,
            is_granted,
        }) => is_granted && candidate == winner && voter_last > candidate_last,
        _ => false,
    };

    if let Some(vote_line) = lines.rev().find(is_vote_for_older_log) {
        let faults = &story.line_facts(vote_line).faults;
        chain.add_cause(faults.origin_of(&FaultKind::RuleOff(Rule::UpToDateCheck)));
    }
}

/// Adds the steps of a request whose server has neither appended it nor got an answer from the
/// leader.
pub(super) fn add_unanswered_request_steps(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    deciding_line: usize,
    passed_lines: usize,
) {
    let story = chain.story;
    let (Some(server), Some(request_line)) = (request.server(), chain.find_line(Some(request.lines.sent)))
    else {
        return;
    };

    // A stopping server answers its clients before the line that reports the stop. So look at the
    // faults after the last line of that instant.
    let instant = story[deciding_line].at;
    let simultaneous_lines = (deciding_line..passed_lines).take_while(|line| story[*line].at == instant);
    let faults_after = &story
        .line_facts(simultaneous_lines.last().unwrap_or(deciding_line))
        .faults;

    if let Some(stop) = faults_after.find_active(&FaultKind::Down(server)) {
        let faults_at_request = &story.line_facts(request_line).faults;
        chain.add_cause(stop.origin);
        chain.add_cause(faults_at_request.origin_of(&FaultKind::Frozen(server)));
    } else {
        if let Some(loss_line) = add_cause_of_lost_message(chain, request, deciding_line) {
            chain.set_deciding_step(loss_line);
        }
        chain.add_step(deciding_line);
    }
}

/// Adds the fault that has lost the first message with a request or its entry before `before_line`.
/// Returns the line of that loss.
fn add_cause_of_lost_message(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    before_line: usize,
) -> Option<usize> {
    let story = chain.story;
    let request_line = chain.find_line(Some(request.lines.sent))?;

    let entry_position = request.entry.as_ref().map(|entry| entry.position);
    let concerns_request = |event: &StoryEvent| match event {
        StoryEvent::ReplicationStep(entries) => {
            entry_position.is_some_and(|position| entries.contains(position))
        }
        _ => *event == StoryEvent::RequestStep(Some(request.id)),
    };

    for line in (request_line..before_line).take(SEARCH_LIMIT) {
        let facts = story.line_facts(line);
        if concerns_request(&facts.event)
            && let Some(&main_cause) = facts.cause.after.first()
        {
            chain.add_cause(Some(main_cause));
            return Some(line);
        }
    }
    None
}
