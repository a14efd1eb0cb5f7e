//! Explains what a client's request waits for.

use std::ops::Range;

use raft_consensus::Rule;
use raft_consensus::quorum::Threshold;
use raft_consensus::types::VirtualTime;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::explain::story::{StoryRow, TrackedRequest};
use raft_simulator::explain::{
    ClusterOutlook, FaultKind, LifelineRole, LifelineServerState, ReplicationDelayReason, StoryEvent,
    StoryLineId, WaitReason, WaitReasonKind,
};

use super::chain::{CauseChain, id_of_line};
use super::entries::find_holders_and_last_change;
use super::requests::{entry_term, find_request_steps, find_stalling_faults, has_won_later_term};
use super::subject::election_wins_before;
use crate::cluster::story::Story;
use crate::describe::prediction::Count;

/// The number of lines to search for a failed election.
const SEARCH_LIMIT: usize = 200;

/// Adds the causes that keep a request pending. Returns the verdict, e.g.
/// `It is pending, because there is no leader to commit it.`
pub(super) fn add_pending_causes_and_get_verdict(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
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

    add_missing_majority(chain, row, request, wait_kind, passed_lines);

    let verdict = format_pending_verdict(request, wait_kind, story);
    let remark = explain_uncounted_copies(chain, request, passed_lines)
        .or_else(|| explain_counted_learners(chain, request, outlook?));
    match remark {
        Some(remark) => format!("{verdict} {remark}"),
        None => verdict,
    }
}

/// Adds the step that shows what a request lacks, e.g. `x=1 has 2 copies, and needs 3`.
fn add_missing_majority(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    request: &TrackedRequest,
    wait_kind: Option<&WaitReasonKind>,
    passed_lines: usize,
) {
    let story = chain.story;
    let (Some(entry), Some(append_line)) = (&request.entry, chain.find_line(request.lines.appended)) else {
        // A read lacks the answers that its leader has asked for. Later steps in its row can
        // concern other requests.
        if let Some(check_line) = find_request_steps(story, row, passed_lines).next() {
            chain.set_deciding_step(check_line);
        }
        return;
    };

    // The row stops counting when it is closed, so count from the lines.
    let (holders, last_change_line) = find_holders_and_last_change(story, entry, append_line..passed_lines);
    let members = request.effective_configuration(&story.line_facts(last_change_line).lifelines);
    let count = Count::in_configuration(&members, request.threshold, &holders);
    let copies = format_count(count.voters.has, "copy", "copies");

    let text = match count.outgoing {
        Some(old_voters) if !count.voters.is_enough() || !old_voters.is_enough() => format!(
            "{} is on {} of {} old and {} of {} new voters",
            entry.name, old_voters.has, old_voters.of, count.voters.has, count.voters.of
        ),
        None if holders.is_empty() => format!(
            "{} is on no disk yet, and needs {} copies",
            entry.name,
            count.needs()
        ),
        None if !count.voters.is_enough() => {
            format!("{} has {copies}, and needs {}", entry.name, count.needs())
        }
        // It has enough copies, so something else decides.
        _ => {
            let is_withholding = |line: &usize| {
                let event = &story.line_facts(*line).event;
                matches!(event, StoryEvent::Withheld(_)) && event.concerns_entry(entry.position)
            };
            if let Some(line) = (append_line..passed_lines).rfind(is_withholding) {
                return chain.set_deciding_step(line);
            }
            let needed_copies = match request.threshold {
                Threshold::Majority => "a majority",
                Threshold::Half => "enough of them",
            };
            format!(
                "{} has {copies}, but no leader has counted {needed_copies}",
                entry.name
            )
        }
    };

    // If its leader is gone, that has decided. The count only shows how far the entry has got.
    let is_leader_gone = matches!(
        wait_kind,
        Some(
            WaitReasonKind::NoLeader
                | WaitReasonKind::NotInLog(_)
                | WaitReasonKind::HeldUp(_, ReplicationDelayReason::LaterTerm)
        )
    );
    if is_leader_gone && chain.has_step_after(last_change_line) {
        return;
    }

    chain.add_deciding_step(last_change_line, text);
    let rule = match request.threshold {
        Threshold::Majority => {
            "A leader commits an entry only when a majority of the voters has acknowledged it."
        }
        Threshold::Half => "The rule majority is off, so half of the voters are enough to commit an entry.",
    };
    chain.cite_rule(rule, "§5.3");
}

/// Returns e.g. `A rule is off, so learners count as voters: S6.`, and adds the command that
/// has switched it off. Returns `None` if no learner counts.
fn explain_counted_learners(
    chain: &mut CauseChain<'_>,
    request: &TrackedRequest,
    outlook: &ClusterOutlook<'_>,
) -> Option<String> {
    let rule_off = outlook
        .faults()
        .find_active(&FaultKind::RuleOff(Rule::LearnersDoNotCount))?;
    let leader = outlook.cluster.node(request.server()?)?;
    let learners = &outlook.cluster.configuration_of(leader)?.learners;
    if learners.is_empty() {
        return None;
    }

    chain.add_cause(rule_off.origin);
    let learners = chain.story.names().format_list(learners);
    Some(format!("A rule is off, so learners count as voters: {learners}."))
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
        verdict.push_str(match request.threshold {
            Threshold::Majority => " It needs a majority of the old voters and of the new ones.",
            Threshold::Half => " It needs half of the old voters and half of the new ones.",
        });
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
        | WaitReasonKind::HeldUp(
            _,
            ReplicationDelayReason::LaterTerm | ReplicationDelayReason::IgnoredLaterTerm,
        ) => {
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
        chain.story.names().format_list(&uncounted_holders)
    ))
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
pub(super) fn find_end_of_leadership(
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
    let longest_timeout = outlook.cluster.longest_election_timeout();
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
