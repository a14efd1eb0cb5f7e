//! Explains why a client's request has succeeded or was refused. Pending and lost requests have
//! modules of their own.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_consensus::{ReadWay, Rule};
use raft_simulator::explain::story::{ElectionWinner, RequestStatus, RowContent, StoryRow, TrackedRequest};
use raft_simulator::explain::{
    ClusterOutlook, EventReason, FaultKind, LabelledLogEntry, RequestContent, StoryEvent, StoryLineId,
};

use super::chain::CauseChain;
use super::stale::ReadRisk;
use super::subject::election_wins_before;
use super::{USUAL_COMMIT_TIME, lost, pending};
use crate::cluster::story::Story;

/// The number of lines after a request that are searched for one of its steps.
pub(super) const SEARCH_LIMIT: usize = 200;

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
    add_forwarding_step(chain, request, passed_lines);

    let deciding_line = row.deciding_line_index(passed_lines);
    let status = request.status();
    match (status, &request.entry) {
        (RequestStatus::Pending, _) => Some(pending::add_pending_causes_and_get_verdict(
            chain,
            row,
            request,
            passed_lines,
            outlook,
        )),
        (RequestStatus::Committed | RequestStatus::Done, _) => {
            add_successful_request_steps(chain, row, request, deciding_line);
            add_execution_steps(chain, request);
            None
        }
        (RequestStatus::Refused, _) => {
            add_refused_request_steps(chain, row, request, deciding_line);
            add_execution_steps(chain, request);
            None
        }
        (RequestStatus::Doomed | RequestStatus::Lost, Some(entry)) => {
            lost::add_lost_entry_steps_and_get_verdict(chain, request, entry, deciding_line)
        }
        (RequestStatus::Unanswered | RequestStatus::Doomed | RequestStatus::Lost, _) => {
            lost::add_unanswered_request_steps(chain, request, deciding_line, passed_lines);
            let is_lost = status == RequestStatus::Lost;
            is_lost.then(|| "Its server stopped before it could store or send it.".to_owned())
        }
    }
}

/// Adds the step in which a follower forwards a request. Without it, the follower would seem to
/// accept the request itself.
fn add_forwarding_step(chain: &mut CauseChain<'_>, request: &TrackedRequest, passed_lines: usize) {
    let story = chain.story;
    let Some(request_line) = chain.find_line(Some(request.lines.sent)) else {
        return;
    };

    let forwards_request = |line: &usize| {
        let facts = story.line_facts(*line);
        facts.event == StoryEvent::RequestStep(Some(request.id))
            && facts.cause.reason.as_deref() == Some(&EventReason::Forwarding)
    };
    if let Some(line) = (request_line..passed_lines)
        .take(SEARCH_LIMIT)
        .find(forwards_request)
    {
        chain.mark_step_essential(line);
    }
}

/// Returns the term of a request's log entry, or `None` if it has no entry.
pub(super) fn entry_term(request: &TrackedRequest) -> Option<Term> {
    request.entry.as_ref().map(|entry| entry.position.term)
}

/// True if `winner` has won a later term than that of the request's entry, or if there is no entry.
pub(super) fn has_won_later_term(winner: &ElectionWinner, request: &TrackedRequest) -> bool {
    entry_term(request).is_none_or(|term| winner.term > term)
}

/// Among the faults that were active when a request was appended, returns those that keep its
/// leader from a majority up to the time `until`. Returns `None` if the faults don't stall it that
/// long.
pub(super) fn find_stalling_faults(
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
    if request.entry.is_none()
        && let Some(check_line) = find_request_steps(story, row, deciding_line).next_back()
    {
        chain.add_step(check_line);
        if matches!(request.content, RequestContent::Read(..)) {
            chain.set_deciding_step(check_line);
        }
    }

    chain.add_step(deciding_line);

    // The rule of the answer would promise what a local read does not.
    if matches!(request.content, RequestContent::Read(_, ReadWay::Local)) {
        chain.set_deciding_step(deciding_line);
        chain.cite_rule(ReadRisk::Local.sentence(), "§8");
    }
}

/// Returns the lines of a row before `end_line` in which a server works on a request that has no
/// entry, such as a read.
pub(super) fn find_request_steps(
    story: &Story,
    row: &StoryRow,
    end_line: usize,
) -> impl DoubleEndedIterator<Item = usize> {
    let lines = row.line_indices.iter().copied();
    lines
        .filter(move |&line| line < end_line && story.line_facts(line).event == StoryEvent::RequestStep(None))
}

/// Adds what has become of a committed command that a client has repeated, or that its session has
/// kept from being executed. That step decides the answer, and not the commit.
pub(super) fn add_execution_steps(chain: &mut CauseChain<'_>, request: &TrackedRequest) {
    let story = chain.story;
    let (Some(entry), Some(commit_line)) = (&request.entry, chain.find_line(request.lines.decided)) else {
        return;
    };

    let earlier_tries = find_earlier_tries(story, request, commit_line);
    let committed_try = earlier_tries.iter().rfind(|earlier| earlier.is_committed());
    if let Some(earlier) = committed_try.or(earlier_tries.last()) {
        chain.add_cause(Some(earlier.lines.sent));
    }

    if let Some(session_line) = find_session_decision(story, entry, commit_line) {
        chain.set_deciding_step(session_line);
    } else if committed_try.is_some() {
        add_second_execution(chain, &earlier_tries, entry, commit_line);
    }
}

/// For a retry, returns the earlier tries of its command as they are at `line`, the latest first.
pub(super) fn find_earlier_tries<'a>(
    story: &'a Story,
    retry: &TrackedRequest,
    line: usize,
) -> Vec<&'a TrackedRequest> {
    if !matches!(retry.content, RequestContent::Retry(_)) {
        return Vec::new();
    }

    // A request can have several rows. The first that is found has its latest state.
    let mut writes = BTreeMap::new();
    for request in story.history().recent_requests(line + 1) {
        if request.is_any_write() && request.lines.sent < retry.lines.sent {
            writes.entry(request.lines.sent).or_insert(request);
        }
    }

    let mut tries = Vec::new();
    for write in writes.into_values().rev() {
        tries.push(write);
        if !matches!(write.content, RequestContent::Retry(_)) {
            break;
        }
    }
    tries
}

/// True if the client repeats a request anywhere in the Story. Its command can then be committed,
/// although its entry is lost.
pub(crate) fn is_retried(story: &Story, request: &TrackedRequest) -> bool {
    let requests = story.history().recent_requests(story.len());
    let mut repeated_requests = requests.flat_map(|retry| find_earlier_tries(story, retry, story.len() - 1));
    repeated_requests.any(|repeated| repeated.id == request.id)
}

/// Returns the line at which a session keeps a server from executing an entry. A server applies an
/// entry in the instant of its commit.
fn find_session_decision(story: &Story, entry: &LabelledLogEntry, commit_line: usize) -> Option<usize> {
    let mut simultaneous_lines =
        (commit_line..story.len()).take_while(|line| story[*line].at == story[commit_line].at);
    simultaneous_lines.find(|line| {
        let facts = story.line_facts(*line);
        facts.event.concerns_entry(entry.position)
            && facts.cause.reason.as_deref() == Some(&EventReason::Session)
    })
}

/// Adds the commit of a retry whose command has been executed before.
fn add_second_execution(
    chain: &mut CauseChain<'_>,
    earlier_tries: &[&TrackedRequest],
    entry: &LabelledLogEntry,
    commit_line: usize,
) {
    let story = chain.story;
    let Some(leader) = story[commit_line].node else {
        return;
    };
    let execution = format!(
        "{} commits the retry, and executes {} again",
        story.names().of(leader),
        entry.name
    );

    let faults = &story.line_facts(commit_line).faults;
    if let Some(rule_off) = faults.find_active(&FaultKind::RuleOff(Rule::SessionSerialCheck)) {
        chain.add_cause(rule_off.origin);
        chain.add_deciding_step(commit_line, execution);
        chain.cite_disabled_rule(Rule::SessionSerialCheck);
    } else if earlier_tries
        .iter()
        .any(|earlier| matches!(earlier.content, RequestContent::Write(_)))
    {
        chain.add_deciding_step(commit_line, format!("{execution}: it has no session"));
        chain.cite_rule(
            "Only a session lets the servers recognise a repeated command.",
            "§8",
        );
    }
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
        // The old leader can have made way by stepping down.
        if let Some(append_line) = chain.find_line(request.lines.appended)
            && append_line < win_line
        {
            chain.add_cause(pending::find_end_of_leadership(
                story,
                request,
                append_line..win_line,
            ));
        }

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
