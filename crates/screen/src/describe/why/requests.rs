//! Explains why a client's request is pending, has succeeded, was refused or was lost.

use std::ops::Range;

use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_consensus::{ReadWay, Rule};
use raft_simulator::__private::explain::{
    ClusterOutlook, FaultKind, LabelledLogEntry, LifelineRole, LifelineServerState, ReplicationDelayReason,
    RequestAnswer, RequestContent, ServerDecision, StoryEvent, StoryLineId, WaitReason, WaitReasonKind,
    format_server_list,
};
use raft_simulator::__private::story::{ElectionWinner, RequestStatus, RowContent, StoryRow, TrackedRequest};
use raft_simulator::playground::Mark;

use super::USUAL_COMMIT_TIME;
use super::chain::{CauseChain, id_of_line};
use super::subject::election_wins_before;
use crate::cluster::story::Story;

/// The number of lines to search for a lost message or a failed election.
const SEARCH_LIMIT: usize = 200;
/// The most faults that are named for one moment at which a leader has lacked a majority.
const MAX_BLOCKING_FAULTS: usize = 2;

/// Adds the steps of a request as it is after `passed_lines` lines. Returns a verdict if the
/// request is pending or lost, e.g. `It is pending, because S2 is frozen.`
///
/// `outlook` is `None` if the screen shows another moment.
pub(super) fn add_request_steps_and_get_verdict(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    request: &TrackedRequest,
    passed_lines: usize,
    outlook: Option<&ClusterOutlook<'_>>,
) -> Option<String> {
    if let Some(request_line) = chain.find_line(Some(request.lines.sent)) {
        chain.add_step(request_line);
    }
    if let Some(append_line) = chain.find_line(request.lines.appended) {
        chain.add_step(append_line);
    }

    let deciding_line = row.deciding_line_index(passed_lines);
    let status = request.status();
    match (status, &request.entry) {
        (RequestStatus::Pending, _) => Some(add_pending_causes_and_get_verdict(
            chain,
            request,
            passed_lines,
            outlook,
        )),
        (RequestStatus::Committed | RequestStatus::Done, _) => {
            add_successful_request_steps(chain, row, request, deciding_line);
            None
        }
        (RequestStatus::Refused, _) => {
            add_refused_request_steps(chain, row, request, deciding_line);
            None
        }
        (RequestStatus::Doomed | RequestStatus::Lost, Some(entry)) => {
            add_lost_entry_steps(chain, request, entry, deciding_line);
            let is_doomed = status == RequestStatus::Doomed;
            is_doomed.then(|| "The log of the new leader lacks it, and will replace it.".to_owned())
        }
        (RequestStatus::Unanswered | RequestStatus::Doomed | RequestStatus::Lost, _) => {
            add_unanswered_request_steps(chain, request, deciding_line, passed_lines);
            let is_lost = status == RequestStatus::Lost;
            is_lost.then(|| "Its server stopped before it could store or send it.".to_owned())
        }
    }
}

/// Returns the term of a request's log entry, or `None` if it has no entry.
fn entry_term(request: &TrackedRequest) -> Option<Term> {
    request.entry.as_ref().map(|entry| entry.position.term)
}

/// True if `winner` has won a later term than that of the request's entry, or if there is no entry.
fn has_won_later_term(winner: &ElectionWinner, request: &TrackedRequest) -> bool {
    entry_term(request).is_none_or(|term| winner.term > term)
}

/// Adds the causes that keep a request pending. Returns the verdict, e.g.
/// `It is pending, because there is no leader to commit it.`
fn add_pending_causes_and_get_verdict(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    passed_lines: usize,
    outlook: Option<&ClusterOutlook<'_>>,
) -> String {
    let story = chain.story;
    let last_line = passed_lines - 1;
    let (wait_reason, now) = match outlook {
        Some(outlook) => (outlook.explain_waiting_request(request), outlook.cluster.now),
        None => (
            WaitReason::find_at_past_line(request, story.line_facts(last_line)),
            story[last_line].at,
        ),
    };

    // Add the causes of the current wait, and then check them against the older faults.
    let mut faults_in_verdict: &[StoryLineId] = &[];
    if let Some(wait_reason) = &wait_reason {
        add_wait_causes(chain, request, wait_reason, passed_lines);
        faults_in_verdict = &wait_reason.causes;
    }
    blame_only_necessary_faults(chain, request, now, faults_in_verdict);

    let wait_kind = wait_reason.as_ref().map(|wait_reason| &wait_reason.kind);
    if wait_kind == Some(&WaitReasonKind::NoLeader)
        && let Some(outlook) = outlook
    {
        add_faults_delaying_election(chain, request, outlook);
    }

    let verdict = format_pending_verdict(request, wait_kind, story);
    match explain_uncounted_copies(chain, request, passed_lines) {
        Some(remark) => format!("{verdict} {remark}"),
        None => verdict,
    }
}

/// Returns e.g. `It is pending, because S1 can reach only S2.`
fn format_pending_verdict(
    request: &TrackedRequest,
    wait_kind: Option<&WaitReasonKind>,
    story: &Story,
) -> String {
    let Some(wait_kind) = wait_kind else {
        return "It is pending.".to_owned();
    };

    let mut verdict = format!(
        "It is pending, because {}.",
        wait_kind.format_reason(story.names())
    );
    let is_joint_consensus = request.members.as_ref().is_some_and(|members| members.is_joint());
    if is_joint_consensus && matches!(wait_kind, WaitReasonKind::OutOfReach(..)) {
        verdict.push_str(" It needs a majority of the old voters and of the new ones.");
    }
    verdict
}

/// Adds the recorded causes of a wait, and the earlier event that explains this kind of wait.
fn add_wait_causes(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    wait_reason: &WaitReason,
    passed_lines: usize,
) {
    let story = chain.story;
    chain.add_causes(wait_reason.causes.iter().copied());

    match wait_reason.kind {
        // The membership decides which servers are a majority.
        WaitReasonKind::OutOfReach(..) => chain.add_last_membership_change(passed_lines),
        WaitReasonKind::NoLeader => add_causes_of_missing_leader(chain, request, passed_lines),
        WaitReasonKind::NotInLog(_)
        | WaitReasonKind::EarlierTerm(_)
        | WaitReasonKind::HeldUp(_, ReplicationDelayReason::LaterTerm) => {
            if let Some((latest_winner, win_line)) = election_wins_before(story, passed_lines).next()
                && has_won_later_term(latest_winner, request)
            {
                chain.add_cause(Some(id_of_line(story, win_line)));
            }
        }
        _ => {}
    }
}

/// Returns e.g. `Only voters count, so a copy at S4 doesn't help.` if non-voters have a request's
/// entry. If one of them was removed, also adds that membership change.
fn explain_uncounted_copies(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    passed_lines: usize,
) -> Option<String> {
    let uncounted_holders = &request.holders - &request.voters_with_copy().collect();
    if uncounted_holders.is_empty() {
        return None;
    }

    // A learner has never counted, but a removed server has.
    if let Some(members) = &request.members
        && uncounted_holders.iter().any(|holder| !members.is_member(*holder))
    {
        chain.add_last_membership_change(passed_lines);
    }

    Some(format!(
        "Only voters count, so a copy at {} doesn't help.",
        format_server_list(chain.story.names(), &uncounted_holders)
    ))
}

/// Among the faults that were active when a request was appended, returns those that keep its
/// leader from a majority up to the time `until`. Returns `None` if the faults don't stall it that
/// long.
fn find_stalling_faults(
    chain: &CauseChain<'_>,
    request: &TrackedRequest,
    until: VirtualTime,
) -> Option<Vec<StoryLineId>> {
    let append_line = chain.find_line(request.lines.appended)?;
    let leader = request.server()?;

    let append_facts = chain.story.line_facts(append_line);
    let voters = request.effective_configuration(&append_facts.lifelines);
    let wait_time = until.since(chain.story[append_line].at);
    append_facts
        .faults
        .find_faults_stalling_leader(leader, &voters, wait_time)
}

/// If the faults from before a request explain its whole wait, adds the necessary ones among them,
/// and removes the others. `faults_in_verdict` always stay.
fn blame_only_necessary_faults(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    until: VirtualTime,
    faults_in_verdict: &[StoryLineId],
) {
    let Some(necessary_faults) = find_stalling_faults(chain, request, until) else {
        return;
    };

    // Two sets of faults can each be enough. Then only the set that the verdict names is shown.
    let precedes_request = |fault: &StoryLineId| *fault < request.lines.sent;
    if !faults_in_verdict.is_empty() && faults_in_verdict.iter().all(precedes_request) {
        return;
    }

    chain.remove_user_actions(|fault| {
        precedes_request(&fault) && !necessary_faults.contains(&fault) && !faults_in_verdict.contains(&fault)
    });
    chain.add_causes(necessary_faults);
}

/// Adds the line at which the leader that appended a request stopped leading, and the fault that
/// has blocked the elections since then.
fn add_causes_of_missing_leader(chain: &mut CauseChain<'_>, request: &TrackedRequest, passed_lines: usize) {
    let story = chain.story;
    let append_line = chain.find_line(request.lines.appended).unwrap_or(0);
    let lines = append_line.min(passed_lines - 1)..passed_lines;

    let leadership_end = find_end_of_leadership(story, request, lines.clone());
    chain.add_cause(leadership_end);

    let mut recent_lines = lines.rev().take(SEARCH_LIMIT);
    let election_obstacle =
        recent_lines.find_map(|line| story.line_facts(line).cause.timeout_reasons()?.obstacle);
    chain.add_cause(election_obstacle);

    // Without these faults, the leader would have committed the entry in time.
    if let Some(end_line) = chain.find_line(leadership_end)
        && let Some(faults) = find_stalling_faults(chain, request, story[end_line].at)
    {
        chain.add_causes(faults);
    }
}

/// Returns the first of `lines` at which the leader that appended a request does not lead that
/// term. Returns `None` if it leads throughout `lines`, or not even at their start.
fn find_end_of_leadership(
    story: &Story,
    request: &TrackedRequest,
    lines: Range<usize>,
) -> Option<StoryLineId> {
    let leader = request.server()?;
    let term = entry_term(request)?;
    let is_that_leader = |server: &LifelineServerState| {
        server.id == leader && server.term == term && server.role == LifelineRole::Leader
    };

    // A server leads a term without a break, so a binary search finds the end.
    let line_facts = &story.history().line_facts()[lines.clone()];
    let lines_as_leader = line_facts.partition_point(|facts| facts.lifelines.iter().any(is_that_leader));
    if lines_as_leader == 0 || lines_as_leader == line_facts.len() {
        return None;
    }
    Some(id_of_line(story, lines.start + lines_as_leader))
}

/// Adds the faults that slow down the election of a server that has a request's entry, and would
/// commit it.
fn add_faults_delaying_election(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    outlook: &ClusterOutlook<'_>,
) {
    let longest_timeout = outlook.cluster.settings.election_timeout.max();
    for holder in request
        .voters_with_copy()
        .filter_map(|id| outlook.cluster.node(id))
    {
        if !outlook.find_reachable_voters(holder).is_enough {
            continue;
        }

        let voters = outlook.effective_configuration(holder);
        if let Some(faults) =
            outlook
                .faults()
                .find_faults_stalling_leader(holder.id, &voters, longest_timeout)
        {
            chain.add_causes(faults);
        }
    }
}

/// Adds the fault that has lost the first message with a request or its entry before `before_line`.
fn add_cause_of_lost_message(chain: &mut CauseChain<'_>, request: &TrackedRequest, before_line: usize) {
    let story = chain.story;
    let Some(request_line) = chain.find_line(Some(request.lines.sent)) else {
        return;
    };

    let entry_position = request.entry.as_ref().map(|entry| entry.position);
    let concerns_request = |event: &StoryEvent| match event {
        StoryEvent::ReplicationStep(entries) => {
            entry_position.is_some_and(|position| entries.term_at(position.index) == Some(position.term))
        }
        _ => *event == StoryEvent::RequestStep(Some(request.id)),
    };

    for line in (request_line..before_line).take(SEARCH_LIMIT) {
        let facts = story.line_facts(line);
        if concerns_request(&facts.event)
            && let Some(&main_cause) = facts.cause.after.first()
        {
            chain.add_cause(Some(main_cause));
            return;
        }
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

/// Adds the steps of a committed write or an answered read, and whatever has delayed it.
fn add_successful_request_steps(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    request: &TrackedRequest,
    deciding_line: usize,
) {
    let story = chain.story;

    // After an unusually long wait, add the faults that explain at least half of it.
    let wait_time = story[deciding_line].at.since(request.at);
    if wait_time > USUAL_COMMIT_TIME
        && let Some(faults) = find_stalling_faults(chain, request, request.at.after(wait_time / 2))
    {
        chain.add_causes(faults);
    }

    if let Some(committer) = request.committer {
        add_events_awaited_by_commit(chain, request, committer, deciding_line);
    }

    if matches!(request.content, RequestContent::Read(_, ReadWay::Index)) {
        let faults = &story.line_facts(deciding_line).faults;
        chain.add_cause(faults.origin_of(&FaultKind::RuleOff(Rule::ReadIndexQuorum)));
    }

    // For a read, the step before the answer tells how the leader has made sure that it still
    // leads.
    let is_read_step = |line: usize| story.line_facts(line).event == StoryEvent::RequestStep(None);
    if request.entry.is_none()
        && let Some(&check_line) = row
            .line_indices
            .iter()
            .rfind(|&&line| line < deciding_line && is_read_step(line))
    {
        chain.add_step(check_line);
    }

    chain.add_step(deciding_line);
}

/// Adds what a committed request had to wait for: the end of a fault, or the election of
/// `committer`.
fn add_events_awaited_by_commit(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    committer: NodeId,
    deciding_line: usize,
) {
    let story = chain.story;
    let faults = &story.line_facts(deciding_line).faults;

    let last_fault_end = request
        .voters_with_copy()
        .filter_map(|voter| faults.find_repaired_fault(committer, voter, request.lines.sent))
        .map(|(_, end_id)| end_id)
        .max();
    if let Some(end_line) = chain.find_line(last_fault_end) {
        chain.add_step(end_line);
    }

    let committer_win = election_wins_before(story, deciding_line).find(|(winner, _)| winner.id == committer);
    if let Some((winner, win_line)) = committer_win
        && has_won_later_term(winner, request)
    {
        chain.add_step_with_root_cause(win_line);
        add_indirect_commit(chain, request, committer);
    }
}

/// Adds the step in which the leader of a later term commits a request by committing an entry of
/// its own term (§5.4.2). Adds nothing if that rule is off.
fn add_indirect_commit(chain: &mut CauseChain<'_>, request: &TrackedRequest, leader: NodeId) {
    let story = chain.story;
    let (Some(entry), Some(commit_line)) = (&request.entry, chain.find_line(request.lines.decided)) else {
        return;
    };

    let faults = &story.line_facts(commit_line).faults;
    let is_rule_off = faults
        .find_active(&FaultKind::RuleOff(Rule::CommitOwnTermOnly))
        .is_some();
    if is_rule_off {
        return;
    }

    let leader = story.names().of(leader);
    let text = format!(
        "{leader} commits an entry of its own term, and with it {}",
        entry.name
    );
    chain.add_step_with_text(commit_line, text);
}

/// Adds the step in which a server refuses a request, and the causes of that refusal.
fn add_refused_request_steps(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    request: &TrackedRequest,
    deciding_line: usize,
) {
    let story = chain.story;
    let Some(answer_line) = chain.find_line(request.lines.answered) else {
        return;
    };

    // The line of the server's decision has the rule, and the line of its answer has the cause.
    let has_decision_line = matches!(row.latest_content(), RowContent::Request(_))
        && deciding_line != row.first_line_index
        && story[deciding_line].at == story[answer_line].at;
    if has_decision_line {
        // A refused membership change keeps its line's text, which also says how to force the
        // change.
        let is_membership_change = matches!(request.content, RequestContent::Members(_));
        match &request.refusal {
            Some(reason) if !is_membership_change => {
                chain.add_step_with_text(deciding_line, format!("It is refused, because {reason}"));
            }
            _ => chain.add_step(deciding_line),
        }
        chain.add_causes_of_line(answer_line);
    } else {
        chain.add_step_with_causes(answer_line);
    }

    // The previous membership change, or the leader's first entry, may be stuck without a majority.
    let answer_facts = story.line_facts(answer_line);
    let has_causes = !answer_facts.cause.after.is_empty();
    if has_causes && let Some(server) = story[answer_line].node {
        let reach = answer_facts
            .faults
            .find_reachable_voters(server, &request.effective_configuration(&answer_facts.lifelines));
        if !reach.is_enough {
            chain.add_causes(reach.origins);
        }
    }
}

/// Adds the steps of a request whose entry was appended, but can never be committed.
fn add_lost_entry_steps(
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
    if let (Some(Mark::Commit), Some(leader)) = (story[doom_line].mark, story[doom_line].node) {
        let leader = story.names().of(leader);
        let text = format!(
            "{leader} commits an entry of its own, so {} can never be committed",
            entry.name
        );
        chain.add_step_with_text(doom_line, text);
    }
    chain.add_step(deciding_line);

    // Only a broken rule can lose a confirmed write.
    if matches!(request.answer, Some(RequestAnswer::Done(_))) {
        let broken_rules = faults
            .active_faults()
            .filter(|fault| matches!(fault.kind, FaultKind::RuleOff(_)));
        chain.add_causes(broken_rules.filter_map(|fault| fault.origin));
    }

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
fn add_unanswered_request_steps(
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
        add_cause_of_lost_message(chain, request, deciding_line);
        chain.add_step(deciding_line);
    }
}
