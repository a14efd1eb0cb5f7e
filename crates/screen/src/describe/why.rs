//! Explains a row of the Story with a few steps that lead from a command to the outcome.
//!
//! Each step is a line of the Story, so the user can go to its moment. The steps come from the
//! recorded causes of the lines, and never from their text.

mod chain;
mod requests;
mod stale;
pub(crate) mod subject;

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::{
    ClusterOutlook, ElectionFailure, ElectionFailureKind, ExplainedViolation, FaultKind, StoryEvent,
    UnsafeStep, WaitReason, WaitReasonKind,
};
use raft_simulator::__private::story::{
    ElectionSummary, LogRepairSummary, RequestStatus, RowContent, RowEventKind, StoryRow, TrackedRequest,
    unstyled_sentence_text,
};
use raft_simulator::check::Property;
use raft_simulator::playground::{Made, RoleView};

use self::chain::CauseChain;
use crate::cluster::story::Story;

/// A healthy cluster commits a write within this time.
pub(super) const USUAL_COMMIT_TIME: Duration = Duration::from_millis(40);

/// The causes of a row of the Story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RowExplanation {
    /// The index of the row.
    pub(crate) row: usize,
    /// The row is explained as it is after this number of lines.
    pub(crate) passed_lines: usize,
    /// The text of the row in several lengths, longest first.
    pub(crate) titles: Vec<String>,
    /// True if the row is a command without an outcome, such as a crash. It has no cause to ask
    /// for.
    pub(crate) is_command: bool,
    /// The steps in chronological order. There is at least one.
    pub(crate) steps: Vec<CauseStep>,
    /// The line of the command without which the outcome would not have happened.
    pub(crate) blamed_line: Option<usize>,
    /// A sentence after the steps, which explains why something does not happen.
    pub(crate) verdict: Option<String>,
}

/// A step towards an outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CauseStep {
    /// The index of the step's line in the Story.
    pub(crate) line: usize,
    /// A sentence without a full stop.
    pub(crate) text: String,
    /// For a command, its texts for a narrow pane, longest first.
    pub(crate) short_texts: Vec<String>,
    /// The first source of the rule behind the step, such as `§5.2`. Empty for a command.
    pub(crate) section: String,
}

impl RowExplanation {
    /// Explains a row as it is after `passed_lines` lines, the moment that `outlook` describes. A
    /// row that begins later is explained as it will end.
    pub(crate) fn for_row(
        story: &Story,
        row_index: usize,
        passed_lines: usize,
        outlook: &ClusterOutlook<'_>,
    ) -> Self {
        let is_future_row = story.rows().all()[row_index].first_line_index >= passed_lines;
        let passed_lines = if is_future_row {
            subject::cursor_line_of_row(story, row_index) + 1
        } else {
            passed_lines
        };
        let row_index = subject::find_last_row_of_same_request(story, row_index, passed_lines);
        let row = &story.rows().all()[row_index];
        let content = row.content_after(passed_lines);
        let deciding_line = row.deciding_line_index(passed_lines);

        // Collect the steps. Only elections and requests can have a verdict.
        let mut chain = CauseChain::new(story);
        let mut verdict = None;
        match content {
            RowContent::Election(election) => {
                verdict =
                    add_election_steps_and_get_verdict(&mut chain, row, election, passed_lines, outlook);
            }
            RowContent::Violation(violation) => add_violation_steps(&mut chain, violation, deciding_line),
            RowContent::Repair(repair) => add_log_repair_steps(&mut chain, row, repair, passed_lines),
            RowContent::Event(RowEventKind::NewServer(_), _) => explain_new_server(&mut chain, deciding_line),
            _ => match content.requests().last() {
                Some(request) => {
                    let outlook = if is_future_row { None } else { Some(outlook) };
                    verdict = requests::add_request_steps_and_get_verdict(
                        &mut chain,
                        row,
                        request,
                        passed_lines,
                        outlook,
                    );
                }
                None => chain.add_step_with_causes(deciding_line),
            },
        }

        let blamed = chain.blamed_line();
        let mut steps = chain.into_steps(deciding_line);
        if let RowContent::Violation(violation) = content {
            cite_vote_rule_at_second_vote(&mut steps, violation, story);
        }

        Self {
            row: row_index,
            passed_lines,
            titles: format_row_titles_longest_first(row, passed_lines),
            is_command: matches!(row.latest_content(), RowContent::Actions(_)),
            steps,
            blamed_line: blamed,
            verdict,
        }
    }

    /// Returns the index of the step for a line of the Story, if there is one.
    pub(crate) fn step_index_of_line(&self, line: usize) -> Option<usize> {
        self.steps.iter().position(|step| step.line == line)
    }

    /// Returns the line of the last step.
    pub(crate) fn last_line(&self) -> usize {
        self.steps[self.steps.len() - 1].line
    }

    /// Names the blamed command, e.g. `cause: you crash S1`, unless it is in the explained row
    /// itself.
    pub(crate) fn format_blamed_command(&self, story: &Story) -> Option<String> {
        let blamed_row = story.history().row_of_line(self.blamed_line?)?;
        if blamed_row == self.row {
            return None;
        }
        Some(format!(
            "cause: {}",
            story.rows().all()[blamed_row].describe_command()
        ))
    }
}

/// If a server has voted twice, makes that step cite the rule of one vote per term. The line of a
/// vote cites the rule about up-to-date logs, which a second vote does not break.
fn cite_vote_rule_at_second_vote(steps: &mut [CauseStep], violation: &ExplainedViolation, story: &Story) {
    if matches!(violation.unsafe_step, Some(UnsafeStep::TwoVotes { .. }))
        && let Some(line_id) = violation.line
        && let Some(vote_line) = story.history().find_line_index(line_id)
        && let Some(step) = steps.iter_mut().find(|step| step.line == vote_line)
    {
        Rule::OneVotePerTerm.section().clone_into(&mut step.section);
    }
}

/// Strips a reference to the paper, such as ` (§5.2)`, from the end of a text. An explanation shows
/// the section separately.
pub(crate) fn strip_section_reference(text: &str) -> &str {
    if let Some(unclosed_text) = text.strip_suffix(')')
        && let Some((sentence, _section)) = unclosed_text.rsplit_once(" (§")
    {
        sentence
    } else {
        text
    }
}

/// Says why a row is stuck or has gone wrong after `passed_lines` lines, e.g. `S2 is frozen`.
pub(crate) fn describe_row_problem(
    story: &Story,
    row_index: usize,
    passed_lines: usize,
    outlook: &ClusterOutlook<'_>,
) -> Option<String> {
    let row = &story.rows().all()[row_index];
    if row.first_line_index >= passed_lines {
        return None;
    }

    let request = match row.content_after(passed_lines).requests().last() {
        Some(request) if request.status() == RequestStatus::Pending => request,
        _ => return row.explain_problem(passed_lines),
    };
    if row.is_open_after(passed_lines) {
        return describe_why_stuck(request, outlook, story.names());
    }

    // A closed row describes its own moment, if a later row continues its request.
    let past_wait = WaitReason::find_at_past_line(request, story.line_facts(row.first_line_index));
    let past_reason = past_wait.map(|wait| wait.kind.format_reason(story.names()));
    if subject::find_last_row_of_same_request(story, row_index, passed_lines) != row_index {
        return past_reason;
    }

    // Otherwise the request still waits, and an old reason would mislead.
    let current_reason = describe_why_stuck(request, outlook, story.names())?;
    if past_reason.as_ref() == Some(&current_reason) {
        Some(current_reason)
    } else {
        Some(format!("now: {current_reason}"))
    }
}

/// Says what a pending request waits for, e.g. `there is no leader to commit it`. Returns `None` if
/// the wait is normal so far.
fn describe_why_stuck(
    request: &TrackedRequest,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<String> {
    let wait = outlook.explain_waiting_request(request)?;
    let is_stuck = match wait.kind {
        WaitReasonKind::OnTheWay => false,
        WaitReasonKind::HeldUp(..) | WaitReasonKind::Unconfirmed(_) => {
            outlook.cluster.now.since(request.at) > USUAL_COMMIT_TIME
        }
        _ => true,
    };
    is_stuck.then(|| wait.kind.format_reason(names))
}

/// Returns the title of a row's explanation in several lengths, longest first.
fn format_row_titles_longest_first(row: &StoryRow, passed_lines: usize) -> Vec<String> {
    // A closed row names the copies at its own moment, but the explanation is about the present.
    if let RowContent::Request(request) = row.content_after(passed_lines)
        && request.status() == RequestStatus::Pending
        && !row.is_open_after(passed_lines)
    {
        return vec![format!("{}: pending", row.describe_command())];
    }

    // Skip the longest form of a failure, which begins with a file name.
    let sentences = row.sentence_variants(passed_lines);
    let titles = sentences.iter().map(|sentence| unstyled_sentence_text(sentence));
    if matches!(row.latest_content(), RowContent::Event(RowEventKind::Failure, _)) {
        titles.skip(1).collect()
    } else {
        titles.collect()
    }
}

/// Adds the steps that have led to an election, and returns the verdict on it, if there is one.
fn add_election_steps_and_get_verdict(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    election: &ElectionSummary,
    passed_lines: usize,
    outlook: &ClusterOutlook<'_>,
) -> Option<String> {
    let story = chain.story;
    if election.winner.is_some() {
        let win_line = row.deciding_line_index(passed_lines);
        chain.add_step_with_causes(win_line);
        chain.add_ends_of_faults(win_line);
        return describe_removed_candidate(election, story.names());
    }

    // The fault that keeps the candidate from winning matters more than the one that began the
    // elections, so it is added first.
    let campaign_line = find_campaign_to_explain(story, row, election, passed_lines);
    if let Some(timeout) = story.line_facts(campaign_line).cause.timeout_reasons()
        && !timeout.failure.is_some_and(was_decided_by_voters)
    {
        chain.add_cause(timeout.obstacle);
    }
    chain.add_step_with_causes(campaign_line);

    match election.failure {
        Some(failure) => {
            add_election_faults_and_get_verdict(chain, election, failure, campaign_line, outlook)
        }
        None => predict_defeat_by_old_log(election, outlook, story.names()),
    }
}

/// Returns the line of the campaign that best explains an election without a winner.
fn find_campaign_to_explain(
    story: &Story,
    row: &StoryRow,
    election: &ElectionSummary,
    passed_lines: usize,
) -> usize {
    let is_campaign = |line: usize| matches!(story.line_facts(line).event, StoryEvent::Campaign { .. });
    let campaigns_latest_first = || {
        let lines = row.line_indices.iter().rev().copied();
        lines.filter(|&line| line < passed_lines && is_campaign(line))
    };

    // The campaign after a failed one records why that one has failed.
    let records_failure = |line: &usize| {
        let timeout = story.line_facts(*line).cause.timeout_reasons();
        timeout.is_some_and(|timeout| timeout.failure == election.failure)
    };
    campaigns_latest_first()
        .find(records_failure)
        .or_else(|| campaigns_latest_first().next())
        .unwrap_or(row.first_line_index)
}

/// True if the candidate has lost to other candidates or to newer logs, and not to a fault.
fn was_decided_by_voters(failure: ElectionFailure) -> bool {
    matches!(
        failure.kind,
        ElectionFailureKind::Split | ElectionFailureKind::Taken | ElectionFailureKind::OldLog
    )
}

/// Adds the faults behind a failed election. Returns a verdict if the steps leave something unsaid,
/// e.g. `A timeout must be much longer than a round trip (§5.6).`
fn add_election_faults_and_get_verdict(
    chain: &mut CauseChain<'_>,
    election: &ElectionSummary,
    failure: ElectionFailure,
    campaign_line: usize,
    outlook: &ClusterOutlook<'_>,
) -> Option<String> {
    let names = chain.story.names();
    let campaign = chain.story.line_facts(campaign_line);

    if let ElectionFailureKind::TooFew { .. } = failure.kind
        && let Some(candidate) = outlook.cluster.node(failure.candidate)
    {
        let reach = campaign
            .faults
            .find_reachable_voters(candidate.id, &outlook.effective_configuration(candidate));
        if !reach.is_enough {
            chain.add_causes(reach.origins);
        }
    }

    // The campaign's step names the failure only if it has no missed heartbeats to name.
    let step_names_failure = campaign
        .cause
        .timeout_reasons()
        .is_some_and(|timeout| timeout.silence.is_none());
    match failure.kind {
        ElectionFailureKind::Removed => describe_removed_candidate(election, names),
        _ if !step_names_failure => Some(format!(
            "There is no winner, because {}.",
            failure.format_reason(names)
        )),
        ElectionFailureKind::Split => {
            let mut objection = "";
            if let Some(equal_timeouts) = campaign.faults.find_active(&FaultKind::EqualTimeouts) {
                chain.add_cause(equal_timeouts.origin);
                objection = ", but here all are equal";
            }
            Some(format!(
                "Raft relies on random timeouts to break such a tie (§5.2){objection}."
            ))
        }
        ElectionFailureKind::ShortTimeout(_) | ElectionFailureKind::SlowNetwork => {
            Some("A timeout must be much longer than a round trip (§5.6).".to_owned())
        }
        _ => None,
    }
}

/// Returns e.g. `S4 was removed and doesn't know it, so …` if a removed server forced the election.
fn describe_removed_candidate(election: &ElectionSummary, names: &ServerNames) -> Option<String> {
    let name = names.of(election.outsider?);
    Some(format!(
        "{name} was removed and doesn't know it, so it keeps forcing elections. CheckQuorum would stop that."
    ))
}

/// Returns e.g. `S2 can't win, because …` if the only candidate of a running election has a log
/// that is too old.
fn predict_defeat_by_old_log(
    election: &ElectionSummary,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<String> {
    if election.candidates.len() != 1 {
        return None;
    }
    let (&id, &term) = election.candidates.first_key_value()?;
    let candidate = outlook.cluster.node(id)?;

    let still_campaigns = candidate.term == term && matches!(candidate.role, RoleView::Candidate { .. });
    if !still_campaigns || !outlook.is_log_too_old_to_win(candidate) {
        return None;
    }
    Some(format!(
        "{} can't win, because too many voters have a more up-to-date log (§5.4.1).",
        names.of(id)
    ))
}

/// Adds the violation of a guarantee, the unsafe step behind it, and its causes.
fn add_violation_steps(chain: &mut CauseChain<'_>, violation: &ExplainedViolation, violation_line: usize) {
    // The title already names the guarantee, so the step only gives the detail.
    if violation.detail.is_empty() {
        chain.add_step(violation_line);
    } else {
        chain.add_step_with_text(violation_line, violation.detail.clone());
    }

    add_unsafe_step(chain, violation);
    chain.add_causes_of_line(violation_line);

    if violation.property == Some(Property::ReadsSeeAcknowledged) {
        stale::add_stale_read_steps(chain, violation_line);
    }
    if let Some(UnsafeStep::OldLog { candidate, .. }) = violation.unsafe_step {
        add_missed_write(chain, candidate, violation_line);
    }
}

/// Adds the step that has made a violation possible, e.g. a second vote.
fn add_unsafe_step(chain: &mut CauseChain<'_>, violation: &ExplainedViolation) {
    let story = chain.story;
    let Some(line_id) = violation.line else {
        return;
    };

    // Several lines can share an ID: a violation has the ID of the next event.
    let line = match violation.unsafe_step {
        Some(UnsafeStep::Other(_)) => story.history().line_indices_with_id(line_id).next(),
        _ => story.history().find_line_index(line_id),
    };
    let Some(line) = line else {
        return;
    };

    match &violation.unsafe_step {
        Some(unsafe_step) => chain.add_step_with_text(line, unsafe_step.describe_step(story.names())),
        None => chain.add_step(line),
    }
}

/// Adds the latest committed write that `server` lacks, and the fault that has kept it from that
/// server. Adds nothing if there is no such fault.
fn add_missed_write(chain: &mut CauseChain<'_>, server: NodeId, before_line: usize) {
    let story = chain.story;
    let missed_write = story
        .history()
        .recent_requests(before_line)
        .find(|request| request.is_committed() && !request.holders.contains(&server));

    if let Some(write) = missed_write
        && let Some(leader) = write.server()
        && let Some(append_line) = chain.find_line(write.lines.appended)
        && let Some(fault) = story
            .line_facts(append_line)
            .faults
            .blocking_faults(leader, server)
            .next()
    {
        chain.add_cause(fault.origin);
        chain.add_cause(Some(write.lines.sent));
    }
}

/// Adds the steps in which a leader brings a follower's log up to date, and their causes.
fn add_log_repair_steps(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    repair: &LogRepairSummary,
    passed_lines: usize,
) {
    let story = chain.story;
    chain.add_causes_of_line(row.first_line_index);

    let has_deleted_entries = !repair.deleted.labelled_entries.is_empty();
    if has_deleted_entries
        && let Some((_, win_line)) = subject::election_wins_before(story, row.first_line_index + 1).next()
    {
        chain.add_step_with_root_cause(win_line);
    }

    chain.add_step_with_causes(row.first_line_index);
    chain.add_step_with_causes(row.deciding_line_index(passed_lines));
    add_snapshot_steps(chain, row, repair.follower, passed_lines);
}

/// If a repair has used a snapshot, adds its steps: the leader takes the snapshot and sends it, and
/// the follower installs it.
fn add_snapshot_steps(chain: &mut CauseChain<'_>, row: &StoryRow, follower: NodeId, passed_lines: usize) {
    let story = chain.story;
    let mut row_lines = row
        .line_indices
        .iter()
        .copied()
        .filter(|line| *line < passed_lines);
    let Some(send_line) = row_lines.find(|line| story[*line].made == Some(Made::Sending { follower })) else {
        return;
    };

    let leader = story[send_line].node;
    let snapshot_line = (0..send_line)
        .rfind(|line| story[*line].node == leader && story.line_facts(*line).event == StoryEvent::Snapshot);
    // The search continues after `send_line`.
    let install_line =
        row_lines.find(|line| matches!(story.line_facts(*line).event, StoryEvent::Installed { .. }));

    for line in [snapshot_line, Some(send_line), install_line]
        .into_iter()
        .flatten()
    {
        chain.add_step(line);
    }
}

/// Adds the latest membership change, and the line at which the new server appears.
fn explain_new_server(chain: &mut CauseChain<'_>, deciding_line: usize) {
    chain.add_last_membership_change(deciding_line + 1);
    chain.add_step_with_causes(deciding_line);
}
