//! Explains why an election has begun, and why it has a winner or none.

use raft_consensus::Rule;
use raft_simulator::explain::phrases::join_with_and;
use raft_simulator::explain::story::{ElectionSummary, StoryRow};
use raft_simulator::explain::{
    ClusterOutlook, ElectionFailure, ElectionFailureKind, NoLeaderReason, StoryEvent,
};
use raft_simulator::playground::{RoleView, ServerNames};

use super::chain::CauseChain;
use crate::cluster::story::Story;
use crate::describe::situation::describe_no_leader_reason;

/// Adds the steps that have led to an election, and returns the verdict on it, if there is one.
pub(super) fn add_election_steps_and_get_verdict(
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

        // The winner's campaign names only the last failure, and an earlier one can be about a log.
        if let Some(line) = (row.first_line_index..win_line).rfind(|line| blames_old_log(story, *line)) {
            chain.add_step(line);
        }
        return describe_removed_candidate(election, outlook, story.names());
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
    chain.set_deciding_step(campaign_line);

    let verdict = match election.failure() {
        Some(failure) => {
            add_election_faults_and_get_verdict(chain, election, failure, campaign_line, outlook)
        }
        None => predict_defeat_by_old_log(election, outlook, story.names()),
    };
    let no_leader_reason = outlook.explain_missing_leader(story.history(), passed_lines);
    if !row.is_open_after(passed_lines) || no_leader_reason != Some(NoLeaderReason::OldLogs) {
        return verdict;
    }

    // Random timeouts would not help here, so a tie is not worth a word.
    add_faults_blocking_newest_log(chain, outlook);
    let reason = describe_no_leader_reason(NoLeaderReason::OldLogs, story.names());
    let is_tie = election
        .failure()
        .is_some_and(|failure| failure.kind == ElectionFailureKind::Split);
    match verdict {
        Some(verdict) if !is_tie => Some(format!("{verdict} {reason}.")),
        _ => Some(format!("{reason} (§5.4.1).")),
    }
}

/// Adds the faults that keep the running server with the newest log from a majority.
fn add_faults_blocking_newest_log(chain: &mut CauseChain<'_>, outlook: &ClusterOutlook<'_>) {
    let running_nodes = outlook.cluster.nodes.iter().filter(|node| node.is_up());
    if let Some(node) = running_nodes.max_by_key(|node| node.log.last_position()) {
        chain.add_causes(outlook.find_reachable_voters(node).origins);
    }
}

/// True if a line is a timeout whose step says that a candidate's log was too old.
fn blames_old_log(story: &Story, line: usize) -> bool {
    let Some(timeout) = story.line_facts(line).cause.timeout_reasons() else {
        return false;
    };
    let failure_kind = timeout.failure.map(|failure| failure.kind);
    timeout.silence.is_none() && failure_kind == Some(ElectionFailureKind::OldLog)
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
        timeout.is_some_and(|timeout| timeout.failure == election.failure())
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
        ElectionFailureKind::Removed => describe_removed_candidate(election, outlook, names),
        _ if !step_names_failure => Some(format!(
            "There is no winner, because {}.",
            failure.format_reason(names)
        )),
        ElectionFailureKind::Split => Some(add_causes_of_tie_and_get_verdict(chain, election, campaign_line)),
        ElectionFailureKind::ShortTimeout(_) | ElectionFailureKind::SlowNetwork => {
            Some("A timeout must be much longer than a round trip (§5.6).".to_owned())
        }
        _ => None,
    }
}

/// Adds the commands that have given the candidates of a tie the same timeouts. Returns e.g.
/// `Raft relies on random timeouts to break such a tie (§5.2), but those of S1 and S3 are equal: 200 ms.`
fn add_causes_of_tie_and_get_verdict(
    chain: &mut CauseChain<'_>,
    election: &ElectionSummary,
    campaign_line: usize,
) -> String {
    let principle = "Raft relies on random timeouts to break such a tie (§5.2)";
    let campaign = chain.story.line_facts(campaign_line);
    let Some(similar) = campaign
        .faults
        .find_similar_timeouts(election.candidates.keys().copied())
    else {
        return format!("{principle}.");
    };
    chain.add_causes(similar.origins);

    let names = chain.story.names();
    let timeouts = if similar.servers.len() == campaign.lifelines.len() {
        "here all".to_owned()
    } else {
        format!(
            "those of {}",
            join_with_and(similar.servers.iter().map(|id| names.of(*id)))
        )
    };
    let [min_ms, max_ms] = [similar.range.min(), similar.range.max()].map(|timeout| timeout.as_millis());
    if min_ms == max_ms {
        format!("{principle}, but {timeouts} are equal: {min_ms} ms.")
    } else {
        format!("{principle}, but {timeouts} are too close: {min_ms}–{max_ms} ms.")
    }
}

/// Returns e.g. `S4 was removed and doesn't know it, so …` if a removed server forced the election.
fn describe_removed_candidate(
    election: &ElectionSummary,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<String> {
    let name = names.of(election.outsider?);
    let mut verdict = format!("{name} was removed and doesn't know it, so it keeps forcing elections.");

    let settings = &outlook.cluster.settings;
    if !settings.protections.check_quorum && settings.rules.keeps(Rule::PromiseRunOut) {
        verdict.push_str(" CheckQuorum would stop that.");
    }
    Some(verdict)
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
